/** Constraints beside 0.10, the last release that doesn't know them. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import * as sdk from '@oxbow/sdk/node';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { Nodes } from '../../servers/cluster/nodes.js';
import { app, roomsApp } from '../../features/spaces/rooms-app.js';
import { Stage } from '../../shared/stage/stage.js';

const BUILD = join(import.meta.dirname, '54f7f68c');
const command = join(BUILD, 'server.mjs');

/** Bundles today's SDK with an app of rooms-app.ts. */
async function bundled(expression: string) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-constraints-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  const file = join(folder, 'app.mjs');
  const contents = `import { app, appWithJobs, roomsApp } from '../../features/spaces/rooms-app.ts';\nexport default ${expression};`;
  await build({
    stdin: { contents, resolveDir: import.meta.dirname }, outfile: file,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return { folder, file };
}

test.each([
  ['as it is', 'app'],
  ['with server rules', 'appWithJobs'],
  ['spread into another object', '{ ...app }'],
])('a server of 0.10 refuses a bundle with constraints %s', async (_name, expression) => {
  const { folder, file } = await bundled(expression);
  const serve = [command, 'serve', '--app', file, '--data', join(folder, 'data'), '--port', '0', '--dev-auth'];
  await expect(promisify(execFile)(process.execPath, serve, { timeout: 60_000 }))
    .rejects.toMatchObject({ stderr: expect.stringContaining('server-rules-missing') });
});

test('a server of 0.10 enforces `insert` in a bundle without constraints', async () => {
  const { folder, file } = await bundled('roomsApp(false)');
  const nodes = await Nodes.start({ folder, command, app: file, count: 1, isAlone: true });
  const replica = await sdk.openReplica({
    app: roomsApp(false), storage: sdk.memory(), sync: [sdk.server(nodes.urls, { token: 'dev:ann' })],
  });
  try {
    const { mutate } = await replica.open('team');
    const outcomes = await Promise.all([mutate.addRoom('blue'), mutate.addRoom('blue')].map((one) => one.until('committed')));
    expect(outcomes).toEqual([{ kind: 'applied' }, { kind: 'rejected', code: 'key-in-use', detail: { table: 'room' } }]);
  } finally {
    await replica.close();
    await nodes.signal(0, 'SIGTERM');
  }
});

test('a page of 0.10 syncs with a server that has constraints, and gets ordinary rejections', async () => {
  type Booking = sdk.RowOf<typeof app, 'booking'>;
  const old: typeof sdk = await import(join(BUILD, 'client.mjs'));
  const oldApp = old.defineApp({
    name: 'rooms',
    version: 1,
    tables: {
      room: old.table<{ id: string }>({ key: 'id' }),
      booking: old.table<Booking>({ key: 'id', indexes: { bySlot: ['room', 'hour'] } }),
    },
    mutations: {
      book: old.mutation({
        args: old.unchecked<Booking & { orElse?: string[] }>(),
        apply: (tx, { orElse: _, ...row }) => tx.booking.put(row),
      }),
    },
  });
  const stage = await Stage.start(app);
  const ann = await (await stage.device('ann')).open('team');
  for (const room of ['blue', 'red']) ann.mutate.addRoom(room);
  await ann.mutate.book({ id: 'first', room: 'blue', hour: 9 }).until('committed');
  const page = await old.openReplica({ app: oldApp, user: 'bob', storage: old.memory(), sync: [old.server(stage.url, { token: 'bob' })] });
  try {
    const bob = await page.open('team');
    const receipts = [
      bob.mutate.book({ id: 'free', room: 'blue', hour: 10 }),
      bob.mutate.book({ id: 'twin', room: 'blue', hour: 9 }),
      bob.mutate.book({ id: 'second choice', room: 'blue', hour: 9, orElse: ['red'] }),
    ];
    await Promise.all(receipts.map((receipt) => receipt.until('committed')));
    expect(bob.conflicts.map(({ outcome }) => ('code' in outcome ? outcome.code : outcome.kind))).toEqual(['not-unique', 'alternative']);
    const rows = await ann.read((tx) => tx.booking.all());
    expect(rows.map(({ id }) => id)).toEqual(['first', 'free', 'second choice']);
    expect(bob.query((tx) => tx.booking.all())).toEqual(rows);
  } finally {
    await page.close();
  }
});
