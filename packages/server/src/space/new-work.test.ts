import { defineApp, keyText, table, Tables, type Effect } from '@oxbow/sdk/internal';
import { describe, expect, it } from 'vitest';
import { datedHistory, withRecovery } from './ledger/history-ids.js';
import { NewWork } from './new-work.js';
import { KEPT_MS, Overtaken } from './shown/overtaken.js';

const app = defineApp({ name: 'test', version: 1, tables: { cell: table<{ id: string }>()({ key: 'id' }) }, mutations: {} });
const BEGUN = 1_700_000_000_000;
const recoveryAt = (ms: number): string => withRecovery(datedHistory(ms, 'test'), 'recover');
const put = (id: string, value: number): Effect => ({ table: 'cell', key: keyText(id), row: { id, value } });

function space() {
  const rows = new Tables(app);
  const overtaken = new Overtaken(rows);
  const newWork = new NewWork(rows, overtaken, recoveryAt(BEGUN));
  const commit = (effect: Effect, now = BEGUN, madeIn?: string): number => {
    const records = newWork.recording(madeIn, [effect], { csn: 1, now }, (more) => overtaken.using(more, [effect], undefined, now));
    rows.apply([effect, ...records]);
    return records.length;
  };
  return { commit, isTold: (id: string, now = BEGUN, madeIn = 'lost') => newWork.isReplacedBy(madeIn, [put(id, 0)], now) };
}

describe('the record of new work', () => {
  it('lists a row once, even a deleted one', () => {
    const { commit, isTold } = space();
    expect([commit(put('a', 1)), commit({ ...put('a', 1), row: null })]).toEqual([2, 0]);
    expect([isTold('a'), isTold('b')]).toEqual([true, false]);
  });

  it('stops growing after a week, and then covers all rows of a space with new work', () => {
    const { commit, isTold } = space();
    const later = BEGUN + KEPT_MS + 1;
    expect(isTold('c', later)).toBe(false);
    expect([commit(put('a', 1), later), commit(put('b', 1), later), isTold('c', later)]).toEqual([1, 0, true]);
  });

  it('does the same when its list is full', () => {
    const { commit, isTold } = space();
    for (let row = 0; row < 10_000; row++) commit(put(`${row}`, 1));
    expect(isTold('c')).toBe(false);
    commit(put('a', 1));
    expect([commit(put('b', 1)), isTold('c')]).toEqual([0, true]);
  });

  it('counts the work of an earlier recovery as newer than what that recovery had lost', () => {
    const { commit, isTold } = space();
    const first = recoveryAt(BEGUN - 1_000);
    commit(put('a', 1), BEGUN, first);
    expect([isTold('a'), isTold('a', BEGUN, first)]).toEqual([true, false]);
  });
});
