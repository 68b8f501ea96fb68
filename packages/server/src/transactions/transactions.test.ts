import { describe, expect, it } from 'vitest';
import { formEffect, type ReplicaId, type SpaceId } from '@oxbow/sdk/internal';
import { isAtLength, runs, seeds } from '../../../../test/chance.js';
import { FORM } from './fetched-rows.js';
import { transactionLimits } from './limits.js';
import type { TransactionRecord } from './log-records.js';
import type { CommitMessage } from './message.js';
import { RandomGroups } from './testing/random-groups.js';
import type { Counts } from './testing/random-groups.js';
import { seenApp } from './testing/seen-app.js';
import { TestRows } from './testing/test-rows.js';
import { TestWorld } from './testing/test-world.js';
import { Transactions } from './transactions.js';
import { Unsettled } from './unsettled.js';

const SEEDS = runs(40);

describe('updates over spaces of several groups', () => {
  it('are committed in all spaces or in none, in one order, while messages get lost and leaders are replaced', () => {
    const sum = playedAll(SEEDS, false);
    // Make sure that all these things happened often. Otherwise the test would prove nothing.
    expect(sum.overGroups).toBeGreaterThan(SEEDS * 20);
    expect(sum.reads).toBeGreaterThan(SEEDS * 20);
    expect(sum.newLeaders).toBeGreaterThan(SEEDS * 3);
  });

  it('need these messages if nothing goes wrong', () => {
    const world = new TestWorld(1, transactionLimits, { groups: 3, spaces: 3 });
    const [home, other, third] = world.spaces;
    if (home === undefined) throw new Error('there is no space');
    const update = world.newUpdate(home, { key: 'x', how: 'append', writes: ['s0', 's1'], reads: ['s2'] });
    world.ask(update);
    while (update.toldMs === undefined || !world.isQuiet) {
      world.step();
      world.ask(update);
    }
    const between = (space: string | undefined): string[] => world.sent.filter((line) => line.includes(`${space}`));
    expect(between(other)).toEqual([
      's0 > s1 read', 's1 > s0 rows', 's0 > s1 prepare', 's1 > s0 vote', 's0 > s1 outcome', 's1 > s0 delivered',
    ]);
    // The third space was only read, so it has nothing to confirm.
    expect(between(third)).toEqual([
      's0 > s2 read', 's2 > s0 rows', 's0 > s2 prepare', 's2 > s0 vote', 's0 > s2 outcome',
    ]);
  });

  it.each([
    ['nothing', false, ['prepare', 'outcome']],
    ['the version of the rows, if its guess was wrong', true, ['prepare', 'outcome', 'read', 'prepare', 'outcome']],
  ])('that only write elsewhere read %s', (_what, isNewer, kinds) => {
    const world = new TestWorld(1, transactionLimits, { groups: 2, spaces: 2 });
    const other = world.groupOf('s1');
    if (isNewer) other.anyLeader.rows.space('s1' as SpaceId).tables.apply([formEffect({ version: 1 })]);
    const update = world.newUpdate('s0' as SpaceId, { key: 'x', how: 'post', writes: ['s0', 's1'], reads: [] });
    for (; update.toldMs === undefined || !world.isQuiet; world.step()) world.ask(update);
    expect(world.sent.filter((line) => line.startsWith('s0'))).toEqual(kinds.map((kind) => `s0 > s1 ${kind}`));
    expect(other.chosen.csnOf('s1' as SpaceId)).toBe(1);
  });

  it('succeed although others write to the same rows all the time', () => {
    const world = new TestWorld(1, transactionLimits, { groups: 3, spaces: 6 });
    const [home] = world.spaces;
    if (home === undefined) throw new Error('there is no space');
    const large = world.newUpdate(home, { key: 'x', how: 'append', writes: world.spaces, reads: [] });
    while (large.toldMs === undefined && world.now < transactionLimits.giveUpMs) {
      world.ask(large);
      for (const space of world.spaces) {
        if (world.random() < 0.1) world.ask(world.newUpdate(space, { key: 'x', how: 'append', writes: [space], reads: [] }));
      }
      world.step();
    }
    expect(large.toldMs).toBeDefined();
  });
});

describe('updates over lent spaces', () => {
  it('are committed in all spaces or in none, in one order, while loans are taken back and nodes are taken over', () => {
    const count = SEEDS / 2;
    const sum = playedAll(count, true);
    expect(sum.overGroups).toBeGreaterThan(count * 20);
    expect(sum.takenBack).toBeGreaterThan(count * 3);
    // Fences are so rare that a few seeds may have none.
    if (isAtLength) expect(sum.fenced).toBeGreaterThan(count / 4);
  });

  it('leave no fence behind', () => {
    const world = new TestWorld(1, { ...transactionLimits, fenceIdleMs: 500 }, { groups: 2, spaces: 2 }, true);
    const update = world.newUpdate('s0' as SpaceId, { key: 'x', how: 'append', writes: ['s1'], reads: [] });
    for (; update.toldMs === undefined; world.step()) world.ask(update);
    expect(world.shared?.fences.size).toBe(1);
    while (world.now < 1_000) world.step();
    expect(world.shared).toMatchObject({ fences: { size: 0 }, counts: { takenBack: 0 } });
  });
});

/**
 * A transaction that writes to two spaces, when its home has asked for the vote of the other group.
 * `records` has what the home writes to its log.
 */
function preparing(isToPropose = (): boolean => false) {
  const [home, other] = ['home', 'other'] as SpaceId[] as [SpaceId, SpaceId];
  const said: CommitMessage[] = [];
  const records: TransactionRecord[] = [];
  const unused = (): never => {
    throw new Error('not needed here');
  };
  const transactions = new Transactions({
    limits: transactionLimits, app: 1, tables: seenApp, random: () => 0, timestamp: (least) => least + 1, isToPropose,
    send: (_to, message) => said.push(message), propose: (record) => records.push(record), prove: unused,
    isOpen: unused, rowsOf: unused, whyNot: unused, completed: unused, nextCsn: unused,
    commitPart: unused,
  }, '1', new Unsettled());
  const effects = [{ table: 'item', key: 'a', row: { id: 'a' } }];
  const part = { effects, reads: { keys: new Map<string, Set<string>>(), ranges: [] } };
  transactions.begin({
    home, id: { replica: 'r1' as ReplicaId, seq: 1 }, refuse: unused, end: () => undefined,
    run: () => ({
      csn: 1, here: [home], elsewhere: new Map([[other, part]]), commit: (record) => records.push(record),
    }),
  }, 0);
  const [prepare] = said;
  if (prepare === undefined) throw new Error('nothing was said');
  const { transaction } = prepare;
  const vote = { kind: 'vote', transaction, space: other, csn: 4, timestamp: 1 } as const;
  return { transactions, transaction, home, other, vote, records };
}

it('a space is in use from its first vote until all other groups have confirmed the commit', () => {
  const { transactions, transaction, home, other, vote, records } = preparing();
  const isUsed = (): boolean => transactions.isUsing((space) => space === home);
  const found = [isUsed()];
  transactions.receive(vote, 0);
  found.push(isUsed());
  transactions.chosen({ records: records.splice(0), batches: [] }, 0);
  found.push(isUsed());
  transactions.receive({ kind: 'delivered', transaction, space: other }, 0);
  found.push(isUsed());
  transactions.chosen({ records: records.splice(0), batches: [] }, 0);
  expect([...found, isUsed()]).toEqual([true, true, true, true, false]);
});

it('a transaction gets its timestamp only after all earlier commits of its spaces, although the log is full', () => {
  let isFull = true;
  const { transactions, vote, records } = preparing(() => isFull);
  transactions.receive(vote, 0);
  transactions.tick(1);
  expect(records).toEqual([]);
  isFull = false;
  transactions.tick(2);
  expect(records).toMatchObject([{ word: 'committed', parts: { other: 4 } }]);
});

describe('a space that executes nothing while a mutation runs elsewhere', () => {
  const { firmMs, repeatMs, giveUpMs } = transactionLimits;

  function participant() {
    const space = 'other' as SpaceId;
    const rows = new TestRows([space]);
    const said: CommitMessage[] = [];
    const unused = (): never => {
      throw new Error('not needed here');
    };
    const transactions = new Transactions({
      limits: transactionLimits, app: 1, tables: seenApp, send: (_to, message) => said.push(message),
      rowsOf: () => rows.space(space).tables, random: unused, timestamp: unused, isToPropose: unused,
      propose: unused, prove: unused, isOpen: unused, whyNot: unused, completed: unused,
      nextCsn: unused, commitPart: unused,
    }, '1', new Unsettled());
    const update = { replica: 'r1' as ReplicaId, seq: 1 };
    const transaction = { home: 'home' as SpaceId, update, attempt: 'former/4' };
    const read = (key: string, now: number): void => {
      const wants = [{ table: FORM.table, key }];
      transactions.receive({ kind: 'read', transaction, space, app: 1, wants, isFirm: true }, now);
    };
    const isHeldAt = (now: number): boolean => {
      transactions.tick(now);
      return transactions.isHeld(space);
    };
    return { said, read, isHeldAt };
  }

  it('becomes free although a home that hears no answer repeats its question', () => {
    const { said, read, isHeldAt } = participant();
    for (let now = 0; now < giveUpMs; now += repeatMs) {
      read('a', now);
      expect(isHeldAt(now)).toBe(now < firmMs);
      expect(said.splice(0)).toMatchObject([{ kind: 'rows' }]);
    }
  });

  it('waits anew when the mutation asks for other rows', () => {
    const { read, isHeldAt } = participant();
    read('a', 0);
    read('b', repeatMs);
    expect(isHeldAt(firmMs)).toBe(true);
    expect(isHeldAt(repeatMs + firmMs)).toBe(false);
  });
});

function playedAll(count: number, lends: boolean): Counts {
  const sum = { updates: 0, overGroups: 0, reads: 0, newLeaders: 0, takenBack: 0, fenced: 0 };
  for (const seed of seeds(count)) {
    const counts = played(seed, lends);
    for (const key of Object.keys(sum) as (keyof Counts)[]) sum[key] += counts[key];
  }
  return sum;
}

function played(seed: number, lends: boolean): Counts {
  try {
    return new RandomGroups(seed, lends).run();
  } catch (error) {
    throw new Error(`Seed ${seed} of ${import.meta.url}`, { cause: error });
  }
}
