/**
 * Six people in six spaces give each other money, while their server is killed again and again. A
 * gift changes two spaces. It must happen in both or in none, so the sum of all money must always
 * stay the same.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { memory, openReplica, OxbowError, server } from '@oxbow/sdk/node';
import { startServer, type ServerProcess } from '../../../packages/server/src/cli/testing/server-process.js';
import { app, FIRST_MONEY, moneyIn } from '../../../packages/server/src/drivers/testing/test-app.js';
import { freePort } from '../../product/e2e/processes.js';

const PEOPLE = ['ann', 'bob', 'cal', 'dan', 'eve', 'fay'];
const HOMES = PEOPLE.map((person) => `home/${person}`);
const KILLS = 5;
/** How many gifts each person makes before the server is killed. */
const GIFTS = 8;

let data = '';
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-killed-'));
});
afterEach(() => rmSync(data, { recursive: true, force: true }));

const sum = (money: readonly number[]): number => money.reduce((all, one) => all + one, 0);
const replicaOf = (url: string, user: string) =>
  openReplica({ app, storage: memory(), sync: [server(url, { token: `dev:${user}` })] });
type Replica = Awaited<ReturnType<typeof replicaOf>>;

/** Reads how much money each person has, as of one moment. Tries again while there is no server. */
async function snapshot(reader: Replica): Promise<readonly number[]> {
  for (;;) {
    try {
      return await reader.read(HOMES, (tx) => HOMES.map((home) => moneyIn(tx.in(home))));
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code !== 'read-unavailable') throw error;
    }
  }
}

test(`the sum of six accounts is right in every snapshot, although the server is killed ${KILLS} times`, async () => {
  const port = String(await freePort());
  const start = (): Promise<ServerProcess> => startServer(data, ['--dev-auth', '--port', port]);
  let node = await start();
  const replicas = await Promise.all(PEOPLE.map((person) => replicaOf(node.url, person)));
  const homes = await Promise.all(replicas.map((replica, i) => replica.open(HOMES[i] ?? '')));
  const reader = await replicaOf(node.url, 'reader');
  const expected = HOMES.map(() => FIRST_MONEY);

  /** Each person gives money to each of the others in turn. */
  const giveAll = () => homes.flatMap((home, from) =>
    Array.from({ length: GIFTS }, (_, i) => {
      const to = (from + 1 + (i % (HOMES.length - 1))) % HOMES.length;
      const amount = 1 + ((from + i) % 7);
      return { from, to, amount, receipt: home.mutate.give({ to: HOMES[to] ?? '', amount }) };
    }));

  for (let kill = 0; kill < KILLS; kill++) {
    const gifts = giveAll();
    const settled = gifts.map(({ receipt }) => receipt.until('decided'));
    // Wait for the first commit. Most of the gifts have no outcome yet when the server is killed.
    await Promise.race(settled);
    await node.end('SIGKILL');
    node = await start();
    const during = await snapshot(reader);
    expect(sum(during), during.join()).toBe(sum(expected));
    const outcomes = await Promise.all(settled);
    gifts.forEach(({ from, to, amount }, i) => {
      if (outcomes[i]?.kind !== 'applied') return;
      expected[from] = (expected[from] ?? 0) - amount;
      expected[to] = (expected[to] ?? 0) + amount;
    });
    expect(outcomes.some(({ kind }) => kind === 'applied')).toBe(true);
    expect(await snapshot(reader)).toEqual(expected);
  }

  // Start the server once more. A new client must read the same sums from what is on the server's
  // disk.
  await node.end('SIGKILL');
  node = await start();
  const late = await replicaOf(node.url, 'late');
  expect(await snapshot(late)).toEqual(expected);
  await Promise.all([...replicas, reader, late].map((replica) => replica.close({ discard: true })));
  expect(await node.end('SIGTERM')).toBe(0);
});
