import type * as sdk from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { FIRST_EUROS } from '../cluster/account-app.js';
import { bundledApp } from '../cluster/bundled-app.js';
import { Nodes } from '../cluster/nodes.js';
import { Scene, settled } from '../../product/released/accounts-scene.js';
import { bundledAccounts } from '../../product/released/accounts-servers.js';
import type { app } from '../../product/released/app.js';
import { Author } from '../../product/released/author.js';
import { releasedSdk } from '../../product/released/builds.js';
import { rowsOf } from '../../product/released/contents.js';
import { balancesAfter, balancesAt, COMMITTED, EARNED, fill, grant, make, WAITING } from '../../product/released/payments.js';
import { Accounts, forThisTest, PATIENT, startDatabase, temporaryFolder } from './accounts.js';

test('20 nodes start at once on an empty database, share the partitions evenly, and commit', async () => {
  const database = await forThisTest(PostgresServer.start({ settings: { max_connections: 200 } }));
  const accounts = await Accounts.start(database.url, { count: 20 });
  const { nodes } = accounts;
  const ring = await accounts.spread('ring', nodes.numbers.length);
  // Each gift comes through one node, has its home on a second one, and goes to a third one.
  await Promise.all(ring.map(async (from, i) => {
    const client = await accounts.client(`owner-${i}`, [nodes.url((i + 7) % ring.length)]);
    const gift = (await client.open(from)).mutate.give({ to: [ring[(i + 1) % ring.length] ?? ''], euros: i + 1 });
    expect(await gift.until('committed')).toEqual({ kind: 'applied' });
  }));
  expect(Object.values(await accounts.money(ring))).toEqual(ring.map((_, i) => FIRST_EUROS + (i === 0 ? 19 : -1)));
}, 300_000);

test.for(['SIGTERM', 'SIGKILL'] as const)('commits go on in all spaces after one of two nodes gets %s', async (signal) => {
  const accounts = await Accounts.start((await startDatabase()).url, { count: 2 });
  const client = await accounts.client('ann');
  const opened = await Promise.all(accounts.names.map((space) => client.open(space)));
  let [round, longestMs, isOver] = [0, 0, false];
  const writing = (async () => {
    for (; !isOver; round++) {
      const sinceMs = performance.now();
      await Promise.all(opened.map((space) =>
        space.mutate.append({ to: [space.id], from: [], list: `${round}`, value: `${round}` }).until('decided')));
      if (round > 0) longestMs = Math.max(longestMs, performance.now() - sinceMs);
    }
  })();
  await expect.poll(() => round, PATIENT).toBeGreaterThan(10);
  await accounts.nodes.signal(0, signal);
  await accounts.atRest();
  isOver = true;
  await writing;
  process.stdout.write(`After ${signal}, the longest wait for a commit was ${Math.round(longestMs)} ms.\n`);
  for (const space of opened) {
    const lists = await space.read((tx) => tx.list.all(), { timeoutMs: PATIENT.timeout });
    expect(lists.map(({ values }) => values.length)).toEqual(Array(round).fill(1));
  }
});

test('clients of the last release sync through different nodes, also after one of them has stopped', async () => {
  const { url } = await startDatabase();
  const folder = temporaryFolder();
  const nodes = await Nodes.start({ folder, app: await bundledApp(folder, 'booking-app'), count: 2, engine: url });
  onTestFinished(() => nodes.stop());
  const old = await releasedSdk<typeof sdk & { readonly app: typeof app }>();
  const open = (user: string, urls: readonly string[]) => forThisTest(old.openReplica({
    app: old.app, storage: old.memory(), sync: [old.server(urls, { token: `dev:${user}`, preferFirst: true })],
  }));
  const [eve, bob] = [await open('eve', nodes.urls), await open('bob', [nodes.url(1)])];
  const author = await Author.open('eve', eve);
  const bookEverywhere = (hour: number) => Promise.all(Array.from({ length: 8 }, async (_, i) => {
    const [hers, his] = [await eve.open(`team-${i}`), await bob.open(`team-${i}`)];
    expect(await author.book(hers, { id: `eve-${hour}`, hour }).until('committed')).toEqual({ kind: 'applied' });
    await expect.poll(() => rowsOf(his, 'committed'), PATIENT).toHaveLength(hour);
  }));
  await bookEverywhere(1);
  await nodes.signal(0, 'SIGTERM');
  await bookEverywhere(2);
});

test('a client of the last release writes to spaces on several nodes, and reads their past', async () => {
  const { url } = await startDatabase();
  const scene = new Scene();
  const nodes = await Nodes.start({
    folder: scene.folder, app: await bundledAccounts(scene.folder), count: 2, engine: url, flags: ['--history', '1d'],
  });
  scene.atEnd(() => nodes.stop());
  const bank = await scene.client(nodes.urls, { isReleased: true });
  const earnedAt = await fill(bank);
  bank.goOffline();
  for (const payment of WAITING) await make(bank, payment);
  await nodes.signal(0, 'SIGTERM');
  await settled(bank);
  expect(await grant(bank)).toBe('repeated');
  expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...WAITING]));
  expect(await balancesAt(bank, earnedAt)).toEqual(balancesAfter(EARNED));
});
