/**
 * Runs a cluster with 256 partitions in real processes, and clients that write to several accounts
 * at once. The accounts are in different partitions, which are led by different nodes. Meanwhile,
 * nodes are killed without warning. Every update must happen in all its accounts or in none, and
 * all updates must have one order.
 *
 * It runs one round. `OXBOW_FAULT_ROUNDS=30 npx vitest run
 * test/servers/cluster/transactions.test.ts` runs more, and `SEED` changes the random choices.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { planTable } from '../../../packages/server/src/cluster/placement/plan.js';
import { partitionOf } from '../../../packages/server/src/cluster/placement/space-hash.js';
import { randomFor, SEED } from '../../chance.js';
import { bundledApp } from './bundled-app.js';
import { kills, type Fault } from './faults.js';
import { nameOf, Nodes } from './nodes.js';
import { Books, Teller } from './teller.js';
import { CLIENTS, underFire, urlsFor } from './trial.js';

const ROUNDS = Number(process.env.OXBOW_FAULT_ROUNDS ?? 1);
const ACCOUNTS = ['ann', 'cem', 'dia', 'bob', 'eve', 'fay'].map((person) => `account/${person}`);

let folder = '';
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'oxbow-transactions-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it('updates over six accounts in three groups are whole and have one order, while nodes are killed', async () => {
  const nodes = await Nodes.start({
    folder, app: await bundledApp(folder, 'account-app'), flags: ['--partitions', '--history', '1h'],
  });
  try {
    expect(ACCOUNTS.slice(0, 3).map((account) => leaderOf(account, nodes)).sort()).toEqual([0, 1, 2]);
    const books = new Books(ACCOUNTS);
    const tellers = await Promise.all(CLIENTS.map((name, i) =>
      Teller.open(name, urlsFor(i, nodes.urls), { books, random: randomFor(name) })));
    await underFire({ nodes, faults: [killLeaders, ...kills], rounds: ROUNDS, seed: SEED }, tellers);
    const at = books.pasts[0]?.at ?? Date.now();
    for (const teller of tellers) await teller.readPast(at);
    const found = books.pasts.filter((past) => past.at === at).map(({ money }) => money);
    expect(found, 'everybody sees the same past').toEqual(found.map(() => found[0]));
    for (const teller of tellers) expect(await teller.findFault()).toBeUndefined();
    await Promise.all(tellers.map((teller) => teller.close()));
  } finally {
    await nodes.stop();
  }
}, 120_000 + ROUNDS * 60_000);

const PARTITIONS = 256;
// reason: the name of a space is text, and these are valid.
const partitionIn = (space: string): number => partitionOf(space as Parameters<typeof partitionOf>[0], PARTITIONS);

/** The node that leads the account, unless another one has taken over. */
function leaderOf(account: string, nodes: Nodes): number {
  const names = nodes.numbers.map((node) => ({ name: nameOf(node) }));
  const table = planTable({ nodes: names, partitions: PARTITIONS, copies: names.length });
  return names.findIndex(({ name }) => name === table[partitionIn(account)]?.[0]);
}

/** Kills the leader of an account, and a moment later that of another account. */
const killLeaders: Fault = {
  name: 'kill the leaders of two accounts',
  async run(nodes, random) {
    for (const node of new Set(ACCOUNTS.slice(0, 2).map((account) => leaderOf(account, nodes)))) {
      await sleep(1_000 * random());
      await nodes.signal(node, 'SIGKILL');
      await sleep(500 * random());
      nodes.spawn(node);
    }
  },
};
