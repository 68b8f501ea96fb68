/**
 * The tests that every database implementation must pass if it keeps the past of its rows. The test
 * file of an implementation calls `pastLaws` with functions that open and delete a database.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterEach, describe, expect, test } from 'vitest';
import type { Effect, Row, SpaceId } from '@oxbow/sdk/internal';
import { runs } from '../../../../../test/chance.js';
import type { SpaceEntries, StateStore } from '../store/state-store.js';
import type { StateChunk, StateExport, StateImport } from '../../snapshots/state-transfer.js';
import {
  apply, close, committing, entry, gone, holding, part, put, readPast, space, taking,
} from './store-calls.js';

export interface PastStoreUnderTest {
  /**
   * The first call creates a database. Later calls open the same one again after it was closed.
   * `historyMs`: how long the past is kept. Default: a day.
   */
  open(historyMs?: number): StateStore;
  destroy(): void;
}

export const DAY_MS = 24 * 3_600_000;
const SPACE = space('team-1');
/** The timestamp of the first log entry, in microseconds since 1970. */
const FIRST = 1_700_000_000_000_000;

/** All rows of the space as they were, by table and key. */
async function rowsAt(store: StateStore, name: SpaceId, atUs: number): Promise<Record<string, Row | null>> {
  const rows: Record<string, Row | null> = {};
  let next: string | undefined;
  do {
    const found = await readPast(store, name, atUs, next);
    if (found.kind !== 'rows') throw new Error(`the past is ${found.kind}`);
    for (const { table, key, row } of found.rows) rows[`${table}/${key}`] = row;
    next = found.next;
  } while (next !== undefined);
  return rows;
}

/** `isTimed`: the store expects a timestamp with each log entry. */
export function pastLaws(name: string, make: () => PastStoreUnderTest, isTimed = false): void {
  describe(`the past of ${name}`, () => {
    let under: PastStoreUnderTest | undefined;
    afterEach(() => under?.destroy());
    const begin = (historyMs?: number): StateStore => {
      under = make();
      return under.open(historyMs);
    };

    test('each moment shows the rows that were there at that time', async () => {
      await fc.assert(fc.asyncProperty(histories, async (steps) => {
        const tested = make();
        try {
          await compare(tested, steps);
        } finally {
          tested.destroy();
        }
      }), { numRuns: runs(25) });
    }, 60_000);

    test('a large space is read page by page', async () => {
      const store = begin();
      const keys = Array.from({ length: 300 }, (_, at) => `k${String(at).padStart(3, '0')}`);
      const text = 'x'.repeat(1_000);
      await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: keys.map((key) => put(key, { text })) })] }], FIRST);
      await apply(store, 2, [{ space: SPACE, entries: [entry(2, { effects: keys.map(gone) })] }], FIRST + 10);
      const first = await readPast(store, SPACE, FIRST);
      expect(first.kind === 'rows' && first.rows.length).toBeLessThan(100);
      expect(Object.keys(await rowsAt(store, SPACE, FIRST))).toEqual(keys.map((key) => `item/${key}`));
      expect(await rowsAt(store, SPACE, FIRST + 10)).toEqual({});
      await close(store);
    });

    test('a row with many former values is read at each moment, and so are its neighbours', async () => {
      const store = begin();
      const slots = Array.from({ length: 20 }, (_, at) => at + 1);
      await Promise.all(slots.map((n) => {
        const keys = n % 10 === 1 ? ['a', 'b', 'b2', 'c'] : ['b', 'c'];
        const effects = keys.map((key) => put(key, { n }));
        return apply(store, n, [{ space: SPACE, entries: [entry(n, { effects })] }], FIRST + n);
      }));
      for (const n of slots) {
        const rare = { n: n > 10 ? 11 : 1 };
        expect(await rowsAt(store, SPACE, FIRST + n))
          .toEqual({ 'item/a': rare, 'item/b': { n }, 'item/b2': rare, 'item/c': { n } });
      }
      await close(store);
    });

    test('an update over several groups counts from its own timestamp, not from that of each log entry', async () => {
      const store = begin();
      const [home, other] = [space('home'), space('other')];
      await apply(store, 1, [
        { space: home, entries: [entry(1, { seq: 1, effects: [put('a', { n: 1 })] })], records: [committing(home, '1', { other: 1 })] },
      ], 50);
      await apply(store, 2, [{ space: other, entries: [], records: [holding(other, home, 1, [put('a', { n: 1 })])] }], 60);
      await apply(store, 3, [
        { space: other, entries: [part(home, 1, [put('a', { n: 1 })])], records: [taking(other, home, 7)] },
      ], 70);
      // `committing` gives the transaction the timestamp 7.
      for (const name of [home, other]) {
        expect(await rowsAt(store, name, 6)).toEqual({});
        expect(await rowsAt(store, name, 7)).toEqual({ 'item/a': { n: 1 } });
      }
      await close(store);
    });

    if (isTimed) {
      test('the past begins after the last log entry without a timestamp', async () => {
        const store = begin();
        await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] })] }]);
        expect(await readPast(store, SPACE, FIRST)).toEqual({ kind: 'missing', sinceUs: Infinity });
        await Promise.all([2, 3].map((slot) =>
          apply(store, slot, [{ space: SPACE, entries: [entry(slot, { effects: [put('a', { n: slot })] })] }], FIRST + slot)));
        expect(await readPast(store, SPACE, FIRST + 1)).toEqual({ kind: 'missing', sinceUs: FIRST + 2 });
        expect(await rowsAt(store, SPACE, FIRST + 2)).toEqual({ 'item/a': { n: 2 } });
        expect(await rowsAt(store, SPACE, FIRST + 3)).toEqual({ 'item/a': { n: 3 } });
        await close(store);
      });
    } else {
      test('without timestamps, the time of the commits counts', async () => {
        const store = begin();
        // `entry` makes commits at 1,001 and 1,002 ms.
        await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] })] }]);
        await apply(store, 2, [{ space: SPACE, entries: [entry(2, { effects: [put('a', { n: 2 })] })] }]);
        expect(await rowsAt(store, SPACE, 1_000_999)).toEqual({});
        expect(await rowsAt(store, SPACE, 1_001_999)).toEqual({ 'item/a': { n: 1 } });
        expect(await rowsAt(store, SPACE, 1_002_999)).toEqual({ 'item/a': { n: 2 } });
        await close(store);
      });

      test('a moment that was read does not change, although the clock is set back', async () => {
        const store = begin();
        await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] })] }]);
        expect(await rowsAt(store, SPACE, 5_000_999)).toEqual({ 'item/a': { n: 1 } });
        await apply(store, 2, [{ space: SPACE, entries: [entry(2, { effects: [put('a', { n: 2 })] })] }]);
        expect(await rowsAt(store, SPACE, 5_000_999)).toEqual({ 'item/a': { n: 1 } });
        await close(store);
      });
    }

    for (const what of ['space', 'history'] as const) {
      test(`after an operator has deleted the ${what}, nothing from before can be read`, async () => {
        const store = begin();
        await apply(store, 1, [{ space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] })] }], FIRST);
        await apply(store, 2, [{ space: SPACE, entries: [entry(2, { effects: [put('a', { n: 2 })] })] }], FIRST + 10);
        const erasure = { space: SPACE, what, at: 5_000 };
        await apply(store, 3, [{ space: SPACE, entries: [], erasure }], FIRST + 20);
        expect(await readPast(store, SPACE, FIRST + 19)).toEqual({ kind: 'missing', sinceUs: FIRST + 20 });
        const left = what === 'space' ? {} : { 'item/a': { n: 2 } };
        expect(await rowsAt(store, SPACE, FIRST + 20)).toEqual(left);
        await close(store);
      });
    }

    test('what is older than the kept time cannot be read', async () => {
      const store = begin(1);
      for (let slot = 1; slot <= 10; slot++) {
        await apply(store, slot, [{ space: SPACE, entries: [entry(slot, { effects: [put('a', { n: slot })] })] }], FIRST + slot * 1_000);
        // The past grows old only while the server runs.
        await sleep(3);
      }
      expect(await readPast(store, SPACE, FIRST + 5_000)).toMatchObject({ kind: 'missing' });
      expect(await rowsAt(store, SPACE, FIRST + 9_500)).toEqual({ 'item/a': { n: 9 } });
      await close(store);
    });

    test('a date that is years ahead deletes nothing, and the past goes on when the time has come back', async () => {
      let store = begin();
      const [hourUs, wrong] = [3_600e6, FIRST + 1_000 * DAY_MS * 1_000];
      const times = [FIRST, FIRST + 10, wrong, wrong + 10, FIRST + hourUs, FIRST + hourUs + 10];
      for (const [n, timestampUs] of times.entries()) {
        const effects = [put('a', { n }), put(`of-${n}`, {})];
        await apply(store, n + 1, [{ space: SPACE, entries: [entry(n + 1, { effects })] }], timestampUs);
      }
      await close(store);
      store = under?.open() ?? store;
      for (const n of [0, 1, 4, 5]) {
        const rows = await rowsAt(store, SPACE, times[n] ?? 0);
        expect([rows['item/a'], Object.keys(rows).length]).toEqual([{ n }, n + 2]);
      }
      // Two commits were made in this hour, and nobody knows when.
      expect(await readPast(store, SPACE, FIRST + 11)).toEqual({ kind: 'missing', sinceUs: FIRST + hourUs });
      await close(store);
    });

    test('an update over several groups stays readable if its part was written under the wrong date', async () => {
      const store = begin();
      const [home, effects] = [space('home'), [put('a', { n: 1 })]];
      const [decided, wrong, back] = [FIRST + 20, FIRST + 1_000 * DAY_MS * 1_000, FIRST + 3_600e6];
      await apply(store, 1, [{ space: SPACE, entries: [], records: [holding(SPACE, home, 1, effects)] }], FIRST);
      await apply(store, 2, [{ space: home, entries: [entry(1, { effects })] }], wrong);
      await apply(store, 3, [
        { space: SPACE, entries: [part(home, 1, effects)], records: [taking(SPACE, home, decided)] },
      ], wrong + 10);
      await apply(store, 4, [{ space: home, entries: [entry(2, { effects })] }], back);
      expect(await rowsAt(store, SPACE, decided - 1)).toEqual({});
      expect(await rowsAt(store, SPACE, decided)).toEqual({ 'item/a': { n: 1 } });
      expect(await readPast(store, SPACE, decided + 1)).toEqual({ kind: 'missing', sinceUs: back });
      await close(store);
    });

    test('each commit of a log entry counts from its own timestamp', async () => {
      const store = begin();
      const entries = [1, 2, 3].map((n) => ({ ...entry(n, { effects: [put('a', { n })] }), timestampUs: FIRST + n }));
      await apply(store, 1, [{ space: SPACE, entries }], FIRST + 10);
      expect(await rowsAt(store, SPACE, FIRST)).toEqual({});
      for (const n of [1, 2, 3]) expect(await rowsAt(store, SPACE, FIRST + n)).toEqual({ 'item/a': { n } });
      await close(store);
    });

    test.each([true, false])('a copy has the past if the receiver wants it (%s)', async (withPast) => {
      const source = begin();
      for (const slot of [1, 2]) {
        await apply(source, slot, [{ space: SPACE, entries: [entry(slot, { effects: [put('a', { n: slot })] })] }], FIRST + slot);
      }
      const receiver = make();
      const target = receiver.open();
      await copy(source, target, withPast);
      if (withPast) expect(await rowsAt(target, SPACE, FIRST + 1)).toEqual({ 'item/a': { n: 1 } });
      else expect(await readPast(target, SPACE, FIRST + 1)).toMatchObject({ kind: 'missing' });
      await close(source);
      await close(target);
      receiver.destroy();
    });

    test('a store that keeps no past says so, and later knows that commits are missing', async () => {
      const first = begin(0);
      await apply(first, 1, [{ space: SPACE, entries: [entry(1, { effects: [put('a', { n: 1 })] })] }], FIRST);
      expect(await readPast(first, SPACE, FIRST - 1)).toEqual({ kind: 'off' });
      await close(first);
      const second = under?.open() ?? first;
      expect(await readPast(second, SPACE, FIRST - 1)).toMatchObject({ kind: 'missing' });
      await close(second);
    });
  });
}

/** Copies the whole state of a store to another one. */
async function copy(from: StateStore, to: StateStore, withPast: boolean): Promise<void> {
  const snapshot = await called<StateExport>((done) => from.exportState(done, withPast));
  const { bytes } = await called<StateChunk>((done) => snapshot.read(undefined, Infinity, done));
  const digest = await called<string>((done) => snapshot.digest(done));
  const { slot, cluster } = snapshot.head;
  const taking = await called<StateImport>((done) => to.importState({ slot, cluster, base: undefined }, done));
  await called<true>((done) => taking.write(bytes, (error) => done(true, error)));
  await called<true>((done) => taking.finish(digest, (error) => done(true, error)));
  snapshot.close();
}

const called = <T>(call: (done: (value: T | undefined, error?: Error) => void) => void): Promise<T> =>
  new Promise((resolve, reject) => {
    call((value, error) => {
      if (value === undefined || error !== undefined) reject(error ?? new Error('no answer'));
      else resolve(value);
    });
  });

type Step = 'reopen' | readonly { readonly space: number; readonly effects: readonly Effect[] }[];

const effect: fc.Arbitrary<Effect> = fc
  .tuple(fc.constantFrom('item', 'note'), fc.constantFrom('a', 'ab', 'b'), fc.option(fc.nat(9)))
  .map(([table, key, n]) => ({ table, key, row: n === null ? null : { n } }));
const histories: fc.Arbitrary<readonly Step[]> = fc.array(
  fc.oneof(
    { weight: 1, arbitrary: fc.constant<Step>('reopen') },
    {
      weight: 8,
      arbitrary: fc.array(
        fc.record({ space: fc.nat(1), effects: fc.array(effect, { maxLength: 3 }) }),
        { minLength: 1, maxLength: 3 },
      ),
    },
  ),
  { maxLength: 12 },
);

async function compare(under: PastStoreUnderTest, steps: readonly Step[]): Promise<void> {
  let store = under.open();
  let slot = 0;
  const csns = new Map<SpaceId, number>();
  const rows = new Map<SpaceId, Record<string, Row>>();
  const seen: { readonly atUs: number; readonly name: SpaceId; readonly rows: Record<string, Row> }[] = [];
  let written: Promise<unknown>[] = [];
  for (const step of steps) {
    if (step === 'reopen') {
      await Promise.all(written.splice(0));
      await close(store);
      store = under.open();
      continue;
    }
    slot += 1;
    const atUs = FIRST + slot * 10;
    const batches = new Map<SpaceId, SpaceEntries['entries'][number][]>();
    for (const { space: index, effects } of step) {
      const name = space(`s${index}`);
      const csn = (csns.get(name) ?? 0) + 1;
      csns.set(name, csn);
      const now = { ...rows.get(name) };
      for (const { table, key, row } of effects) {
        if (row === null) delete now[`${table}/${key}`];
        else now[`${table}/${key}`] = row;
      }
      rows.set(name, now);
      batches.set(name, [...batches.get(name) ?? [], entry(csn, { effects })]);
    }
    // Several log entries may share a transaction, so do not wait for each.
    written = [...written, apply(store, slot, [...batches].map(([name, entries]) => ({ space: name, entries })), atUs)];
    for (const [name, now] of rows) seen.push({ atUs, name, rows: now });
  }
  await Promise.all(written);
  for (const { atUs, name, rows: were } of seen) {
    expect(await rowsAt(store, name, atUs)).toEqual(were);
    expect(await rowsAt(store, name, atUs + 9)).toEqual(were);
  }
  await close(store);
}
