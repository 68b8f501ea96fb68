/** Erasing workspaces and users on other kinds of server. workspace-life.test.ts has the rest. */
import { join } from 'node:path';
import { eraseUser } from '@oxbow/sdk/backend';
import { expect, onTestFinished, test } from 'vitest';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { tablesWith } from '../../servers/postgres/tables.js';
import { roles } from './workspace-app.js';
import { endOf, serveHere, startSite } from './workspace-site.js';

type Site = Awaited<ReturnType<typeof startSite>>;
const PATIENT = { timeout: 90_000, interval: 500 };

/** `stored` says which of the texts the server has anywhere. */
async function mustErase(site: Site, stored: (texts: string[]) => Promise<string[]>): Promise<void> {
  site.maintain();
  const [ann, bob] = [await site.person('ann'), await site.person('bob')];
  const [party, trip] = [await ann.found('Party'), await ann.found('Trip')];
  for (const id of [party, trip]) await bob.accept(await ann.invite(id, 'viewer'));
  await bob.found('Diary');
  const texts = ['Note of Party', 'File of Party', 'Name of bob', 'Note of Diary', 'File of Diary', 'File of Trip'];
  await expect.poll(() => stored(texts), PATIENT).toEqual(texts);

  expect(await endOf(bob.home.mutate.leaveWorkspace({ workspace: trip }))).toBe('applied');
  expect(await endOf(ann.home.mutate.deleteWorkspace({ workspace: party }))).toBe('applied');
  await expect.poll(bob.notices, PATIENT).toEqual([{ reason: 'deleted', name: 'Party' }]);
  await eraseUser(site.backend, 'bob', { ...site.access, roles });
  await expect.poll(() => stored(texts), PATIENT).toEqual(['File of Trip']);
}

test('a deleted workspace and an erased user are in no table of a database', async () => {
  const database = await SharedPostgres.join();
  onTestFinished(() => database.close());
  await mustErase(await startSite(() => serveHere({ engine: database.url })), async (texts) => {
    const found: string[] = [];
    for (const text of texts) if ((await tablesWith(database.url, text)).length > 0) found.push(text);
    return found;
  });
}, 240_000);

test('a deleted workspace and an erased user are on no disk of a cluster with partitions', async () => {
  const site = await startSite(async (folder) => {
    const nodes = await Nodes.start({
      folder, app: await bundledApp(folder, 'workspace-app'), count: 3,
      auth: ['--jwt-secret-file', join(folder, 'jwt-secret')],
      flags: ['--partitions', '--history', '1h', '--admin-token-file', join(folder, 'admin-token')],
    });
    const close = async () => void await Promise.all(nodes.numbers.map((node) => nodes.signal(node, 'SIGKILL')));
    return { url: nodes.urls[0] ?? '', close };
  });
  await mustErase(site, async (texts) => site.onDisk(...texts));
}, 240_000);
