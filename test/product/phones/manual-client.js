/**
 * Runs a client of docs/frameworks/phones.md as it is written there, through a sign-out and, if the
 * library has one, a reload of the page. It prints the rows that each login has found.
 */
import * as sdk from '@oxbow/sdk';
import { sqlite } from '@oxbow/sdk/sqlite';
import { importsIn } from 'library';
import { album as app } from '../../features/files/album-app.js';

const [, , folder, recipe, reloads] = process.argv;
const imports = importsIn(folder);
const found = [];

function loadPage(name) {
  const defineClient = (options) => sdk.defineClient({ ...options, name, offline: true, fallbackToMemory: false });
  const scope = { ...imports, app, sqlite, defineClient };
  return new Function(...Object.keys(scope), `${recipe}; return client;`)(...Object.values(scope));
}

async function logIn(client, user, id) {
  const team = await (await client.open(user)).open('team');
  found.push(team.query((tx) => tx.page.all().map((page) => page.id)));
  await team.mutate.put({ id }).until('saved');
}

let client = loadPage('first');
await logIn(client, 'ann', 'discarded');
await client.signOut('ann', { discard: true });
await logIn(client, 'ann', 'kept');
await logIn(client, 'ben', 'his');
if (reloads === 'true') client = loadPage('second');
await logIn(client, 'ann', 'last');
process.stdout.write(JSON.stringify(found), () => process.exit());
