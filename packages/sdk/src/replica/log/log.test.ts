/** A long queue drains in linear time only if commits leave the rest of the log alone. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { defineApp, mutation, OUTCOME_TABLE, table, unchecked } from '../../model/index.js';
import type { Update } from '../../protocol/index.js';
import { committed, foreign, OneSpace, replicaId } from '../testing/one-space.js';
import { LogEntry, TentativeLog } from './log.js';

const tables = { item: table<{ id: string }>()({ key: 'id' }) };
const declared = mutation<typeof tables>();
const app = defineApp({
  name: 'queue', version: 1, tables,
  mutations: {
    put: declared({ args: unchecked<string>(), apply: (tx, id) => tx.item.put({ id }) }),
    copy: declared({
      args: unchecked<string>(),
      ifNeededIsRefused: 'reject',
      apply: (tx, id) => tx.item.put({ id: `copy of ${tx.item.get(id)?.id}` }),
    }),
  },
});

const applied = (csn: number, update: Update) =>
  committed(csn, update, { effects: [{ table: 'item', key: `${update.args}`, row: { id: update.args } }] });

function present<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('a value is missing');
  return value;
}

function logOf(count: number) {
  const log = new TentativeLog();
  const add = (seq: number) => {
    const entry = new LogEntry(foreign(['me', seq, seq], ['put', seq]), true, 'ann');
    log.push(entry);
    return entry;
  };
  return { log, add, entries: Array.from({ length: count }, (_, i) => add(i + 1)) };
}

test('commits that write what was expected neither copy nor walk the pending updates', () => {
  const one = new OneSpace(app);
  for (let i = 0; i < 1000; i++) one.mutate('put', `${i}`);
  one.mutate('copy', '999');
  one.write();
  const wholeLists = vi.spyOn(TentativeLog.prototype, 'entries', 'get');
  onTestFinished(() => { wholeLists.mockRestore(); });
  one.ownUpdates().slice(0, 300).forEach((update, i) => {
    const commit = applied(i + 1, update);
    const ofServer = { table: OUTCOME_TABLE, key: 'coverage', row: { since: 0, through: i } };
    one.commit(i % 100 === 0 ? { ...commit, effects: [...commit.effects, ofServer] } : commit);
    one.endTurn();
    expect(one.space.awaitedCount).toBe(1000 - i);
    expect(one.space.oldestAt).toBe(update.at + 1);
  });
  expect(wholeLists).not.toHaveBeenCalled();
  expect(one.space.pending().map(({ id }) => id.seq)).toEqual(Array.from({ length: 701 }, (_, i) => i + 301));
});

test('an update is rejected when one that it needs is refused, even if no row changes', () => {
  const one = new OneSpace(app);
  const theirs = foreign(['r', 1, 1], ['put', 'a']);
  one.mutate('put', 'a');
  one.mutate('copy', 'a');
  one.write();
  const [mine] = one.ownUpdates();
  one.commit(applied(1, theirs), committed(2, present(mine), { outcome: { kind: 'rejected', code: 'no' } }));
  expect(one.space.pending().map(({ outcome }) => outcome.kind)).toEqual(['rejected']);
});

test('an update that was marked as stale runs again with the next batch, even if no row changes', () => {
  const one = new OneSpace(app);
  one.mutate('put', 'a');
  one.mutate('put', 'b');
  one.write();
  const { log } = one.space.insides.state.layers;
  const second = present(log.entries[1]);
  second.stale = true;
  one.commit(applied(1, present(one.ownUpdates()[0])));
  expect([second.stale, log.watched.size]).toEqual([false, 0]);
});

test('updates are passed on from any cursor while the first ones leave', () => {
  const { log, entries } = logOf(100);
  for (const entry of entries) log.release(entry);
  for (let gone = 1; gone <= 100; gone++) {
    log.remove(present(entries[gone - 1]));
    log.compact();
    for (const cursor of [0, gone, 50, 99, 100]) {
      const from = Math.max(cursor, gone);
      expect(log.after(cursor, 3)).toEqual(entries.slice(from, from + 3));
    }
    expect([log.size, log.firstOwns()]).toEqual([100 - gone, entries.slice(gone, gone + 1)]);
  }
});

test('a sequence number that is used again does not inherit the stage of its former update', () => {
  const { log, add, entries } = logOf(3);
  for (const entry of entries) log.ascend(entry, 'saved');
  expect([log.through('saved'), log.through('shared')]).toEqual([{ me: 3 }, {}]);
  log.remove(present(entries[2]));
  log.compact();
  const again = add(3);
  expect(log.through('saved')).toEqual({ me: 2 });
  expect(log.lacking('saved', again.update.id)).toEqual([again]);
});

describe('the updates of another device that a context names', () => {
  const replica = replicaId('r');

  /** The device has made three updates, and then taken over two that its copy has made. */
  function logWithUpdatesOfCopy() {
    const originals = [1, 2, 3].map((seq) => ({ ...foreign(['r', seq, seq], ['put', seq]), at: 10 }));
    const adopted = [4, 5].map((seq) =>
      ({ ...foreign(['r', seq, seq], ['put', seq]), at: 20, formerly: { replica, seq: seq - 3 } }));
    const log = new TentativeLog();
    log.insert([...originals, ...adopted].map((update) => new LogEntry(update, false, null)));
    return log;
  }

  test('include the last one of each run of first IDs', () => {
    const seen = logWithUpdatesOfCopy().ofOthers()?.seen;
    expect(seen).toEqual([{ replica, seq: 2, at: 20 }, { replica, seq: 3, at: 10 }]);
  });

  test('are those that remain after the last ones were dropped', () => {
    const log = logWithUpdatesOfCopy();
    expect(log.ofOthers()?.seen).toContainEqual({ replica, seq: 2, at: 20 });
    for (const entry of log.from({ replica, seq: 4 }).reverse()) log.remove(entry);
    log.compact();
    expect(log.ofOthers()?.seen).toEqual([{ replica, seq: 3, at: 10 }]);
  });
});
