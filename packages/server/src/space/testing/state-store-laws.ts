/**
 * The tests that every database implementation (state-store.ts) must pass. The test file of an
 * implementation calls `stateStoreLaws` with functions that open and delete a database.
 */
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Effect, Row, SpaceId } from '@oxbow/sdk/internal';
import { runs } from '../../../../../test/chance.js';
import { coverageEffect } from '../ledger/outcomes.js';
import type { Erased } from '../store/erasure.js';
import {
  SpaceTooLarge, type GroupStore, type SpaceEntries, type StateStore,
} from '../store/state-store.js';
import {
  apply, close, committing, delivering, dropping, entry, gone, holding, load, mustLoad, opened, part, purge,
  put, sortedLedger, space, unsettled, type DecodedSpace,
} from './store-calls.js';

export interface StoreUnderTest<Store = StateStore> {
  /** The first call creates a database. Later calls open the same one again after it was closed. */
  open(): Store;
  destroy(): void;
}

export interface LawOptions {
  /**
   * How many of its newest commits a space keeps, and their size. The limits are small, so that the
   * tests reach them.
   */
  readonly keptEntriesMax: number;
  readonly keptCharsMax: number;
}

const SPACE = space('team-1');

/** For a database of which each node has a copy. */
export function stateStoreLaws(
  name: string,
  make: (options: LawOptions) => StoreUnderTest,
): void {
  groupStoreLaws(name, make);
  describe(name, () => {
    let under: StoreUnderTest;
    beforeEach(() => {
      under = make({ keptEntriesMax: 5, keptCharsMax: 100_000 });
    });
    afterEach(() => under.destroy());

    test('a deleted space has no rows, old commits or users, and its next commit gets a higher number', async () => {
      const store = under.open();
      await apply(store, 1, [{
        space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] }), entry(2, { replica: 'r2', seq: 1 })],
      }, { space: space('other'), entries: [entry(1, { effects: [put('b', { n: 1 })] })] }]);
      const other = await mustLoad(store, space('other'));
      await apply(store, 2, [erasing('space')]);
      const { head, deleted, rows, ledger, entries } = await mustLoad(store, SPACE);
      expect(head).toEqual({ csn: 4, at: 5_000, lamport: 13 });
      expect(deleted).toEqual({ csn: 4, at: 5_000 });
      expect(rows).toEqual([]);
      expect(entries.map(({ csn, effects }) => [csn, effects])).toEqual([[4, []]]);
      expect(ledger.map(({ replica, seq, user }) => [replica, seq, user]).sort())
        .toEqual([['lifter', 1, null], ['r1', 1, '*'], ['r2', 1, '*']]);
      await apply(store, 3, [{ space: SPACE, entries: [entry(5, { seq: 2, effects: [put('c', { n: 5 })] })] }]);
      const again = await mustLoad(store, SPACE);
      expect([again.rows, again.deleted]).toEqual([[{ table: 'item', key: 'c', row: { n: 5 } }], deleted]);
      expect(await mustLoad(store, space('other'))).toEqual(other);
      await close(store);
    });

    test('a deletion keeps the history in which it happened, also after later commits', async () => {
      const store = under.open();
      await apply(store, 1, [{ space: SPACE, entries: [entry(1)] }]);
      const erasure = { space: SPACE, what: 'space', at: 5_000, history: 'restored' } as const;
      await apply(store, 2, [{ space: SPACE, entries: [], erasure }]);
      await apply(store, 3, [{ space: SPACE, entries: [entry(4, { seq: 2 })] }]);
      const { deleted } = await mustLoad(store, SPACE);
      expect(deleted).toEqual({ csn: 3, at: 5_000, history: 'restored' });
      await close(store);
    });

    test('if the history of a space is deleted, its rows, its ledger and one commit stay', async () => {
      const store = under.open();
      await apply(store, 1, [{
        space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] }), entry(2, { effects: [put('a', { n: 2 })] })],
      }]);
      await apply(store, 2, [erasing('history')]);
      const { head, rows, ledger, entries } = await mustLoad(store, SPACE);
      expect([head.csn, rows, entries.map(({ csn }) => csn)]).toEqual([3, [{ table: 'item', key: 'a', row: { n: 2 } }], [3]]);
      expect(ledger).toContainEqual({ replica: 'r1', seq: 2, user: 'ann' });
      await close(store);
    });

    test('deleting a space that was never written does not create it', async () => {
      const store = under.open();
      await apply(store, 1, [erasing('space')]);
      expect(await load(store, SPACE)).toBeUndefined();
      await close(store);
    });

    test('a space that has moved to another group leaves nothing but its name and number', async () => {
      const store = under.open();
      const both = ['one', 'two'].map((name) =>
        ({ space: space(name), entries: [entry(1, { effects: [put('a', { n: 1 })] })] }));
      await apply(store, 1, [...both, { space: SPACE, entries: [entry(1, { effects: [put('b', { n: 1 })] })] }]);
      const other = await mustLoad(store, SPACE);
      const moved = both.map((batch) => ({ space: batch.space, entries: [], isMoved: true as const }));
      await apply(store, 2, moved);
      await apply(store, 3, moved);
      // The new space must not get the number of an old one.
      await apply(store, 4, [{ space: space('new'), entries: [entry(1, { effects: [put('c', { n: 1 })] })] }]);
      await close(store);
      const second = under.open();
      expect((await opened(second)).appliedSlot).toBe(4);
      expect([await load(second, space('one')), await load(second, space('two'))]).toEqual([undefined, undefined]);
      expect(await mustLoad(second, SPACE)).toEqual(other);
      expect((await mustLoad(second, space('new'))).rows.map(({ key }) => key)).toEqual(['c']);
      await close(second);
    });

    test('the store keeps a transaction until it is settled, also after it is opened again', async () => {
      const [home, fresh] = [space('home'), space('fresh')];
      const effects = [put('a', { text: 'ä€', at: new Date(5), set: new Set([1]) })];
      const [one, two] = [holding(SPACE, home, 2, effects), holding(fresh, home, 1, effects)];
      const [first, second] = [committing(home, '8/1', { [SPACE]: 2 }), committing(home, '8/2', { [fresh]: 1 })];
      const store = under.open();
      expect(await unsettled(store)).toEqual([]);
      await apply(store, 1, [
        { space: SPACE, entries: [entry(1)], records: [one] }, { space: fresh, entries: [], records: [two] },
        { space: home, entries: [entry(1), entry(2)], records: [first, second] },
      ]);
      expect(await load(store, fresh)).toBeUndefined();
      await close(store);
      const again = under.open();
      expect(await unsettled(again)).toEqual([two, first, second, one]);
      await apply(again, 2, [{ space: SPACE, entries: [part(home, 2, effects)] }]);
      await apply(again, 3, [{ space: home, entries: [entry(3)], records: [delivering(home, '8/1')] }]);
      expect(await unsettled(again)).toEqual([two, second]);
      await apply(again, 4, [{ space: fresh, entries: [], records: [dropping(fresh, home)] }]);
      await apply(again, 5, [{ space: fresh, entries: [entry(1)], records: [delivering(home, '8/2')] }]);
      expect(await unsettled(again)).toEqual([]);
      await close(again);
    });

    test('two purges at once both succeed', async () => {
      const store = under.open();
      await apply(store, 1, [{ space: SPACE, entries: [entry(1)] }]);
      await Promise.all([purge(store), purge(store)]);
      expect((await mustLoad(store, SPACE)).head.csn).toBe(1);
      await close(store);
    });

    test('a purge changes no data, and keeps everything that is applied while it runs', async () => {
      const store = under.open();
      await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] })] }]);
      const purged = purge(store);
      const later = [2, 3, 4].map((n) =>
        apply(store, n, [{ space: SPACE, entries: [entry(n, { effects: [put(`a${n}`, { n })] })] }]));
      await Promise.all([purged, ...later]);
      await apply(store, 5, [{ space: SPACE, entries: [entry(5, { effects: [gone('a')] })] }]);
      await close(store);
      const second = under.open();
      expect((await opened(second)).appliedSlot).toBe(5);
      expect((await mustLoad(second, SPACE)).rows.map(({ key }) => key)).toEqual(['a2', 'a3', 'a4']);
      await close(second);
    });
  });
}

/** The rules that also hold for a database without operators and other groups. */
export function groupStoreLaws(
  name: string,
  make: (options: LawOptions) => StoreUnderTest<GroupStore>,
): void {
  describe(name, () => {
    let under: StoreUnderTest<GroupStore>;
    beforeEach(() => {
      under = make({ keptEntriesMax: 5, keptCharsMax: 100_000 });
    });
    afterEach(() => under.destroy());

    test('a new store is at slot 0, contains no space, and keeps its id when it is opened again', async () => {
      const first = under.open();
      const at = await opened(first);
      expect(at.appliedSlot).toBe(0);
      expect(at.history).not.toBe('');
      expect(await load(first, SPACE)).toBeUndefined();
      await close(first);
      const second = under.open();
      expect(await opened(second)).toEqual(at);
      await close(second);
    });

    test('a store returns the rows, ledger, entries, head and slot that were applied, also after it is opened again', async () => {
      const entries = [
        entry(1, { effects: [put('a', { n: 1 }), put('b', { n: 2 })] }),
        {
          ...entry(2, { effects: [put('a', { n: 3 }), gone('b')], replica: 'r2', seq: 7, user: null }),
          madeAt: 5,
        },
      ];
      const first = under.open();
      await apply(first, 4, [{ space: SPACE, entries }]);
      const before = await mustLoad(first, SPACE);
      expect(before.head).toEqual({ csn: 2, at: 1002, lamport: 12 });
      expect(before.rows).toEqual([{ table: 'item', key: 'a', row: { n: 3 } }]);
      expect(sortedLedger(before)).toEqual([
        { replica: 'r1', seq: 1, user: 'ann' }, { replica: 'r2', seq: 7, user: null, lamport: 12, madeAt: 5 },
      ]);
      expect(before.entries).toEqual(entries);
      await close(first);
      const second = under.open();
      expect((await opened(second)).appliedSlot).toBe(4);
      expect(await mustLoad(second, SPACE)).toEqual(before);
      await close(second);
    });

    test('the highest timestamp of the log is still known when the store is opened again', async () => {
      const first = under.open();
      await apply(first, 3, [], 1_700_000_000_000_000);
      await apply(first, 4, [{ space: SPACE, entries: [entry(1)] }], 1_700_000_000_000_005);
      await apply(first, 5, [], 0);
      await close(first);
      const second = under.open();
      expect((await opened(second)).timestampUs).toBe(1_700_000_000_000_005);
      await close(second);
    });

    test('a loaded space has the highest Lamport counter of its commits, even if the last commit has a lower one', async () => {
      const first = under.open();
      const by = (replica: string, csn: number, lamport: number) =>
        ({ ...entry(csn, { replica, seq: 1 }), lamport, madeAt: 5 });
      await apply(first, 1, [{ space: SPACE, entries: [by('r1', 1, 50), by('r2', 2, 16)] }]);
      expect((await mustLoad(first, SPACE)).head).toEqual({ csn: 2, at: 1002, lamport: 50 });
      await apply(first, 2, [{ space: SPACE, entries: [by('r3', 3, 17)] }]);
      await close(first);
      const second = under.open();
      expect((await mustLoad(second, SPACE)).head).toEqual({ csn: 3, at: 1003, lamport: 50 });
      await close(second);
    });

    test('a load includes every earlier apply, even if that has not called back yet', async () => {
      const store = under.open();
      const answers = [1, 2, 3].map((n) =>
        apply(store, n, [{ space: SPACE, entries: [entry(n, { effects: [put('a', { n })] })] }]));
      expect((await mustLoad(store, SPACE)).rows).toEqual([{ table: 'item', key: 'a', row: { n: 3 } }]);
      await Promise.all(answers);
      await close(store);
    });

    test('a space that takes more memory than the caller allows is not loaded, and the error contains its size', async () => {
      const store = under.open();
      const rows = (name: string, text: string) =>
        [0, 1, 2].map((n) => put(`${name}${n}`, { text: text.repeat(1_000) }));
      const write = (slot: number, name: string, text: string) =>
        apply(store, slot, [{ space: SPACE, entries: [entry(slot, { effects: rows(name, text) })] }]);
      const load = (bytesMax: number): Promise<unknown> => new Promise((resolve) => {
        store.load(SPACE, (stored, error) => resolve(error ?? stored?.rows.length), bytesMax);
      });
      await write(1, 'a', 'x');
      const first = await load(2_000);
      if (!(first instanceof SpaceTooLarge)) throw new Error(`loaded: ${String(first)}`);
      expect(first.bytes).toBeGreaterThan(3_000);
      expect(await load(first.bytes)).toBe(3);
      await write(2, 'b', 'y');
      expect(await load(first.bytes)).toEqual(expect.objectContaining({ bytes: 2 * first.bytes }));
      expect(await load(2_000)).toEqual(expect.objectContaining({ bytes: 2 * first.bytes }));
      expect(await load(2 * first.bytes)).toBe(6);
      await close(store);
    });

    test('apply calls back in order, and never before it has returned', async () => {
      const store = under.open();
      const answered: number[] = [];
      const all = [1, 2, 3, 4].map((n) =>
        apply(store, n, [{ space: SPACE, entries: [entry(n)] }]).then(() => answered.push(n)));
      expect(answered).toEqual([]);
      await Promise.all(all);
      expect(answered).toEqual([1, 2, 3, 4]);
      await close(store);
    });

    test('a commit stays beyond the limits until it is covered, also after the store is opened again', async () => {
      const covering = (csn: number, through: number) =>
        entry(csn, { effects: [coverageEffect({ since: 0, through })] });
      const oldestIn = async (store: GroupStore) => (await mustLoad(store, SPACE)).entries[0]?.csn;
      const first = under.open();
      await opened(first);
      const entries = [entry(1), entry(2), ...[3, 4, 5, 6, 7].map((csn) => covering(csn, 1))];
      await apply(first, 1, [{ space: SPACE, entries }]);
      expect(await oldestIn(first)).toBe(2);
      await close(first);

      const second = under.open();
      await opened(second);
      await apply(second, 2, [{ space: SPACE, entries: [entry(8)] }]);
      expect(await oldestIn(second)).toBe(2);
      await apply(second, 3, [{ space: SPACE, entries: [covering(9, 9)] }]);
      expect(await oldestIn(second)).toBe(5);
      await close(second);
    });

    test('the kept log is limited in entries and characters, has no gaps, and ends with the newest commit', async () => {
      const store = under.open();
      for (let n = 1; n <= 12; n++) await apply(store, n, [{ space: SPACE, entries: [entry(n)] }]);
      expect(csns(await mustLoad(store, SPACE))).toEqual([8, 9, 10, 11, 12]);
      const wide = (csn: number) => entry(csn, { effects: [put('w', { text: 'x'.repeat(40_000) })] });
      await apply(store, 13, [{ space: SPACE, entries: [wide(13), wide(14), wide(15)] }]);
      expect(csns(await mustLoad(store, SPACE))).toEqual([14, 15]);
      const huge = entry(16, { effects: [put('w', { text: 'x'.repeat(200_000) })] });
      await apply(store, 14, [{ space: SPACE, entries: [huge] }]);
      expect(csns(await mustLoad(store, SPACE))).toEqual([16]);
      await close(store);
    });

    test('keys and values are returned unchanged, even if they are unusual or very long', async () => {
      const rows: Record<string, Row> = {
        ordinary: { n: 1, text: 'ä€😀', none: null, list: [1, [2]], nested: { deep: true } },
        'with\u0000zero': { date: new Date(5), map: new Map([['k', 1n]]), set: new Set([1]) },
        ['k'.repeat(4_096)]: { long: 1 },
        [`${'k'.repeat(4_095)}l`]: { long: 2 },
        ['😀'.repeat(1_000)]: { long: 3 },
        '': { empty: true },
      };
      const effects = Object.entries(rows).map(([key, row]) => put(key, row));
      const other = put('ordinary', { table: 2 }, 'items');
      const store = under.open();
      await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: [...effects, other] })] }]);
      const stored = await mustLoad(store, SPACE);
      const found = stored.rows.filter(({ table }) => table === 'item');
      expect(Object.fromEntries(found.map(({ key, row }) => [key, row]))).toEqual(rows);
      expect(stored.rows.filter(({ table }) => table === 'items')).toHaveLength(1);
      await apply(store, 2, [{
        space: SPACE,
        entries: [entry(2, { effects: Object.keys(rows).map((key) => gone(key)) })],
      }]);
      expect((await mustLoad(store, SPACE)).rows).toEqual([
        { table: 'items', key: 'ordinary', row: { table: 2 } },
      ]);
      await close(store);
    });

    test('spaces are separate, even if one name begins with another', async () => {
      const store = under.open();
      const names = ['a', 'a/b', 'ab', 'b'].map(space);
      await apply(store, 1, names.map((name) => ({
        space: name, entries: [entry(1, { effects: [put('k', { name })] })],
      })));
      for (const name of names) {
        expect((await mustLoad(store, name)).rows).toEqual([{ table: 'item', key: 'k', row: { name } }]);
      }
      expect(await load(store, space('a/'))).toBeUndefined();
      await close(store);
    });

    test('after random commits and restarts, the store has the same rows as a simple model', async () => {
      await fc.assert(
        fc.asyncProperty(histories, async (steps) => {
          under.destroy();
          under = make({ keptEntriesMax: 5, keptCharsMax: 100_000 });
          await compare(under, steps);
        }),
        { numRuns: runs(40) },
      );
    });
  });
}

type Step = 'reopen' | readonly { readonly space: number; readonly effects: readonly Effect[] }[];

const effect: fc.Arbitrary<Effect> = fc
  .tuple(fc.constantFrom('item', 'note'), fc.constantFrom('a', 'b', 'c'), fc.option(fc.nat(9)))
  .map(([table, key, n]) => ({ table, key, row: n === null ? null : { n } }));
const histories: fc.Arbitrary<readonly Step[]> = fc.array(
  fc.oneof(
    { weight: 1, arbitrary: fc.constant<Step>('reopen') },
    {
      weight: 8,
      arbitrary: fc.array(
        fc.record({ space: fc.nat(2), effects: fc.array(effect, { maxLength: 4 }) }),
        { minLength: 1, maxLength: 4 },
      ),
    },
  ),
  { maxLength: 12 },
);

async function compare(under: StoreUnderTest<GroupStore>, steps: readonly Step[]): Promise<void> {
  let store = under.open();
  let slot = 0;
  const model = new Map<SpaceId, { csn: number; rows: Map<string, Row> }>();
  for (const step of steps) {
    if (step === 'reopen') {
      await close(store);
      store = under.open();
      expect((await opened(store)).appliedSlot).toBe(slot);
      continue;
    }
    const batches: SpaceEntries[] = step.map(({ space: index, effects }) => {
      const name = space(`s${index}`);
      const state = model.get(name) ?? { csn: 0, rows: new Map<string, Row>() };
      model.set(name, state);
      for (const { table, key, row } of effects) {
        if (row === null) state.rows.delete(`${table}/${key}`);
        else state.rows.set(`${table}/${key}`, row);
      }
      state.csn += 1;
      return { space: name, entries: [entry(state.csn, { effects })] };
    });
    slot += 1;
    await apply(store, slot, batches);
  }
  for (const [name, { csn, rows }] of model) {
    const stored = await mustLoad(store, name);
    expect(stored.head.csn).toBe(csn);
    expect(csns(stored).at(-1)).toBe(csn);
    expect(stored.entries.length).toBe(Math.min(csn, 5));
    const found = stored.rows.map(({ table, key, row }) => [`${table}/${key}`, row] as const);
    expect(new Map(found)).toEqual(rows);
  }
  await close(store);
}

const erasing = (what: Erased): SpaceEntries =>
  ({ space: SPACE, entries: [], erasure: { space: SPACE, what, at: 5_000 } });

const csns = (stored: DecodedSpace): number[] => stored.entries.map(({ csn }) => csn);
