/** Outdated undos and retries beside 0.10, the last release that recognizes neither. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { Nodes } from '../../servers/cluster/nodes.js';
import { hotelApp } from '../../features/spaces/hotel-app.js';
import { Stage } from '../../shared/stage/stage.js';

const BUILD = join(import.meta.dirname, '54f7f68c');
const ANNS = { room: 'blue', guest: 'ann' };

/** Bob books and undoes that offline, and Ann's booking commits first. */
async function race(bobsSdk: typeof sdk, urls: readonly string[]) {
  const open = (of: typeof sdk, user: string) => of.openReplica({
    app: hotelApp(of), storage: of.memory(), sync: [of.server([...urls], { token: `dev:${user}` })],
  });
  const ann = await open(sdk, 'ann');
  const bob = await open(bobsSdk, 'bob');
  try {
    const anns = await ann.open('team');
    const bobs = await bob.open('team');
    await bobs.read(() => 0);
    bob.goOffline();
    const undo = bobs.mutate.book({ room: 'blue', guest: 'bob' }).undo();
    await anns.mutate.book(ANNS).until('committed');
    bob.goOnline();
    const outcome = await undo.until('committed');
    const conflicts = bobs.conflicts.map(({ name, changed }) => [name, changed]);
    return { outcome, conflicts, bookings: await anns.read((tx) => tx.booking.all()) };
  } finally {
    await Promise.all([ann.close(), bob.close()]);
  }
}

test('the server rejects the outdated undo of a page of 0.10', async () => {
  const stage = await Stage.start(hotelApp(sdk));
  expect(await race(await import(join(BUILD, 'client.mjs')), [stage.url])).toMatchObject({
    outcome: { kind: 'rejected', code: 'undo-outdated' },
    conflicts: [['book', undefined], ['cancel', undefined]],
    bookings: [ANNS],
  });
});

async function startOlderServer(): Promise<Nodes> {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-undo-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  const app = join(folder, 'app.mjs');
  const contents = `import * as sdk from '@oxbow/sdk/internal';
    import { hotelApp } from '../../features/spaces/hotel-app.ts';
    export default hotelApp(sdk);`;
  await build({
    stdin: { contents, resolveDir: import.meta.dirname }, outfile: app,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return Nodes.start({ folder, command: join(BUILD, 'server.mjs'), app, count: 1, isAlone: true });
}

test('a page tells its user that a server of 0.10 has applied an outdated undo', async () => {
  const nodes = await startOlderServer();
  try {
    expect(await race(sdk, nodes.urls)).toMatchObject({
      outcome: { kind: 'applied' },
      conflicts: [['book', undefined], ['cancel', 'undo']],
    });
  } finally {
    await nodes.signal(0, 'SIGTERM');
  }
});

test('a server of 0.10 accepts a retry that names its conflict', async () => {
  const nodes = await startOlderServer();
  const sync = [sdk.server([...nodes.urls], { token: 'dev:bob' })];
  const bob = await sdk.openReplica({ app: hotelApp(sdk), storage: sdk.memory(), sync });
  try {
    const team = await bob.open('team');
    await team.mutate.book(ANNS).until('committed');
    await team.mutate.book({ room: 'blue', guest: 'bob' }).until('committed');
    const [conflict] = team.conflicts;
    if (conflict?.name !== 'book') return expect.unreachable();
    const retry = conflict.retry({ room: 'green', guest: 'bob' });
    expect(await retry.until('committed')).toEqual({ kind: 'applied' });
  } finally {
    await bob.close();
    await nodes.signal(0, 'SIGTERM');
  }
});
