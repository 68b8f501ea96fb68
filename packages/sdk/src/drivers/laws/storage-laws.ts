/**
 * The tests that every storage driver must pass, as a list for any test runner, also one in a
 * browser or on a phone. So they report failures by ordinary errors.
 */
import { OxbowError } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import { COLLECTIONS } from '../storage/storage.js';
import type { Collection, Done, Storage, Store, StoreOp } from '../storage/storage.js';

/** Gives the conformance tests access to the driver under test. */
export interface StorageBench {
  /** The `kind` of the driver's stores. */
  readonly kind: string;
  /**
   * Returns a driver for a store with this name. The same name always means the same store. Stores
   * are empty at first.
   */
  storage(place: string): Storage;
  /**
   * Changes the store with this name as if newer code had written it. Absent if stores do not
   * outlive the code.
   */
  writtenByNewerCode?(place: string): Promise<void>;
}

/** One conformance test for a storage driver. */
export interface StorageLaw {
  readonly name: string;
  run(bench: StorageBench): Promise<void>;
}

type Pair = readonly [key: string, value: string];

/** A range with all keys. The upper bound sorts after every allowed key. */
const ALL = { from: '', to: '\uffff'.repeat(limits.storeKeyUnitsMax + 1) };

/**
 * Code units that drivers have sorted wrongly in the past: control chars, Latin letters,
 * surrogates, the last code units below U+10000.
 */
const ODD_KEYS = [
  '', '\u0000', '\u0000\u0000', '\u0001', ' ', '"', '0', '10', '2', 'A', 'B', 'a', 'a\u0000', 'a\u0000b', 'aa',
  'b', '~', '\u007f', '\u0080', 'ß', 'é', 'e\u0301', '\u07ff', '\u0800', 'ÿ', '中', '\ud7ff', '😀', '😀a', '𝒳',
  '\ud83d', '\ude00', '\ue000', '\ufdd0', '\ufeff', '\ufffd', '\ufffe', '\uffff', '\uffffa',
];

export const storageLaws: readonly StorageLaw[] = [
  law('a new store is empty, and marked as fresh', async (bench) => {
    const store = await opened(bench, 'new');
    equal(store.kind, bench.kind, 'kind');
    equal(store.fresh, true, 'fresh');
    for (const collection of COLLECTIONS) equal(await read(store, collection), [], collection);
    await closed(store);
  }),

  law('all records are there after reopening, and the store is no longer marked as fresh', async (bench) => {
    const first = await opened(bench, 'reopen');
    await write(first, COLLECTIONS.map((collection) => put(collection, 'k', `of ${collection}`)));
    await closed(first);
    const second = await opened(bench, 'reopen');
    equal(second.fresh, false, 'fresh');
    for (const collection of COLLECTIONS) {
      equal(await read(second, collection), [['k', `of ${collection}`]], collection);
    }
    await closed(second);
  }),

  law('a write to one store does not appear in another', async (bench) => {
    const one = await opened(bench, 'one');
    const two = await opened(bench, 'two');
    await write(one, [put('meta', 'k', '1')]);
    equal(await read(two, 'meta'), [], 'the other place');
    await closed(one);
    await closed(two);
  }),

  law('keys are returned in the order of their code units, whatever chars they contain', async (bench) => {
    const store = await opened(bench, 'order');
    const shuffled = [...ODD_KEYS].reverse();
    await write(store, shuffled.map((key) => put('pages', key, JSON.stringify(key))));
    const expected = [...ODD_KEYS].sort().map((key): Pair => [key, JSON.stringify(key)]);
    equal(await read(store, 'pages'), expected, 'all keys');
    await closed(store);
  }),

  law('a range includes its lower bound and not its upper bound', async (bench) => {
    const store = await opened(bench, 'range');
    await write(store, ODD_KEYS.map((key) => put('entries', key, 'v')));
    const sorted = [...ODD_KEYS].sort();
    for (const [from, to] of pairsOf(['', 'a', 'a\u0000', 'b', '\u0001', '😀', '\ue000', '\uffff'])) {
      const expected = sorted.filter((key) => key >= from && key < to);
      const keys = (await read(store, 'entries', { from, to })).map(([key]) => key);
      equal(keys, expected, `from ${JSON.stringify(from)} to ${JSON.stringify(to)}`);
    }
    await closed(store);
  }),

  law('an empty or reversed range returns no records', async (bench) => {
    const store = await opened(bench, 'empty-range');
    await write(store, [put('meta', 'b', 'v')]);
    equal(await read(store, 'meta', { from: 'b', to: 'b' }), [], 'empty');
    equal(await read(store, 'meta', { from: 'c', to: 'a' }), [], 'reversed');
    await closed(store);
  }),

  law('the operations of one write are done in their order', async (bench) => {
    const store = await opened(bench, 'ops-order');
    await write(store, [put('meta', 'a', '1'), put('meta', 'a', '2'), remove('meta', 'a'), put('meta', 'b', '1')]);
    await write(store, [put('meta', 'a', '3'), remove('meta', 'b'), put('meta', 'b', '2'), remove('meta', 'none')]);
    equal(await read(store, 'meta'), [['a', '3'], ['b', '2']], 'meta');
    await closed(store);
  }),

  law('a write that is refused leaves nothing behind', async (bench) => {
    const store = await opened(bench, 'atomic');
    await write(store, [put('meta', 'a', 'old')]);
    const long = 'k'.repeat(limits.storeKeyUnitsMax + 1);
    const ops = [put('meta', 'a', 'new'), put('updates', 'u', '1'), put('pages', long, 'v'), remove('meta', 'a')];
    await refused('store-key-too-long', result((done) => store.write(ops, done)));
    equal(await read(store, 'meta'), [['a', 'old']], 'meta');
    equal(await read(store, 'updates'), [], 'updates');
    await closed(store);
  }),

  law('a key of the maximum length can be stored, whatever chars it contains', async (bench) => {
    const store = await opened(bench, 'long-key');
    const keys = ['\u0000', 'k', 'é', '中', '\uffff'].map((char) => char.repeat(limits.storeKeyUnitsMax));
    await write(store, keys.map((key) => put('pages', key, 'v')));
    equal((await read(store, 'pages')).map(([key]) => key), keys, 'keys');
    await closed(store);
  }),

  law('a write without operations succeeds', async (bench) => {
    const store = await opened(bench, 'no-ops');
    await write(store, []);
    await closed(store);
  }),

  law('callbacks are never called before the call has returned', async (bench) => {
    const storage = bench.storage('turns');
    const store = await later<Store>((done) => storage.open(done));
    await later<void>((done) => store.write([put('meta', 'a', '1')], done));
    await later((done) => store.read('meta', ALL, done));
    await later((done) => store.read('meta', { from: 'b', to: 'a' }, done));
    await later<void>((done) => store.close(done));
    await refused('store-closed', laterResult((done) => store.read('meta', ALL, done)));
  }),

  law('jobs that are started together are done in order, and reads see the writes before them', async (bench) => {
    const store = await opened(bench, 'concurrent');
    const finished: number[] = [];
    const seen: string[] = [];
    const jobs: Promise<unknown>[] = [];
    for (let n = 0; n < 40; n++) {
      jobs.push(write(store, [put('meta', 'n', String(n))]).then(() => finished.push(n * 2)));
      jobs.push(read(store, 'meta').then((pairs) => {
        seen.push(pairs[0]?.[1] ?? 'none');
        finished.push(n * 2 + 1);
      }));
    }
    await Promise.all(jobs);
    equal(finished, Array.from({ length: 80 }, (_, n) => n), 'order of completion');
    equal(seen, Array.from({ length: 40 }, (_, n) => String(n)), 'what the reads saw');
    await closed(store);
  }),

  law('values of any size and script are read as they were written', async (bench) => {
    const store = await opened(bench, 'values');
    const values = [
      '', ' ', '\u0000', '\u00010000', '\ufeffa', '😀 中 é "\\', `x${'😀'.repeat(300_000)}`,
      ...[63, 64, 65, 1024, 3000].map((kib) => 'x中"😀'.repeat((kib * 1024) / 5)),
    ];
    await write(store, values.map((value, at) => put('pages', String(100 + at), value)));
    await closed(store);
    const again = await opened(bench, 'values');
    equal((await read(again, 'pages')).map(([, value]) => value), values, 'values');
    await closed(again);
  }),

  law('one write can have ten thousand operations, and one read returns as many records', async (bench) => {
    const store = await opened(bench, 'many');
    const keys = Array.from({ length: 10_000 }, (_, n) => String(n).padStart(6, '0'));
    await write(store, keys.map((key) => put('updates', key, `value ${key}`)));
    equal((await read(store, 'updates')).map(([key]) => key), keys, 'keys');
    await write(store, keys.filter((_, n) => n % 2 === 0).map((key) => remove('updates', key)));
    equal((await read(store, 'updates')).length, 5_000, 'what is left');
    await closed(store);
  }),

  law('a short value replaces a long one whole', async (bench) => {
    const store = await opened(bench, 'shorter');
    await write(store, [put('pages', 'k', 'x'.repeat(1_000_000))]);
    await write(store, [put('pages', 'k', 'y')]);
    equal(await read(store, 'pages'), [['k', 'y']], 'pages');
    await closed(store);
  }),

  law('a closed store refuses all jobs, and closing twice does no harm', async (bench) => {
    const store = await opened(bench, 'closed');
    const last = write(store, [put('meta', 'last', '1')]);
    const closing = closed(store);
    await refused('store-closed', result((done) => store.write([put('meta', 'late', '1')], done)));
    await last;
    await closing;
    await closed(store);
    await refused('store-closed', result((done) => store.read('meta', ALL, done)));
    const again = await opened(bench, 'closed');
    equal(await read(again, 'meta'), [['last', '1']], 'what was asked for before the close');
    await closed(again);
  }),

  law('a store can be opened again only after it was closed', async (bench) => {
    const store = await opened(bench, 'in-use');
    await refused('store-in-use', result<Store>((done) => bench.storage('in-use').open(done)));
    await closed(store);
    await closed(await opened(bench, 'in-use'));
  }),

  law('the number of waiting jobs is limited', async (bench) => {
    const store = await opened(bench, 'busy');
    const outcomes = Array.from({ length: limits.storeJobsMax + 10 }, () =>
      result((done) => store.read('meta', ALL, done)).then((got) => (got.ok ? 'ok' : got.error.code)));
    const settled = await Promise.all(outcomes);
    equal(settled.filter((outcome) => outcome === 'store-busy').length > 0, true, 'some are refused');
    equal(settled.filter((outcome) => outcome === 'ok').length >= limits.storeJobsMax, true, 'the others are done');
    equal(await read(store, 'meta'), [], 'the store goes on');
    await closed(store);
  }),

  law('a destroyed store is new when it is opened again, and an open store cannot be destroyed', async (bench) => {
    const store = await opened(bench, 'destroyed');
    await write(store, [put('meta', 'a', '1')]);
    const storage = bench.storage('destroyed');
    await refused('store-in-use', result<void>((done) => mustDestroy(storage, done)));
    equal(await read(store, 'meta'), [['a', '1']], 'still there');
    await closed(store);
    await value(result<void>((done) => mustDestroy(storage, done)));
    await value(result<void>((done) => mustDestroy(storage, done)));
    const again = await opened(bench, 'destroyed');
    equal(again.fresh, true, 'fresh');
    equal(await read(again, 'meta'), [], 'meta');
    await closed(again);
  }),
];

/** Only for drivers whose stores can be opened by another version of the code. */
export const newerStoreLaw: StorageLaw = law(
  'a store that newer code has written cannot be opened, and is left unchanged',
  async (bench) => {
    await bench.writtenByNewerCode?.('newer');
    await refused('store-newer', result<Store>((done) => bench.storage('newer').open(done)));
    await refused('store-newer', result<Store>((done) => bench.storage('newer').open(done)));
  },
);

/**
 * Returns the conformance tests that a storage driver has to pass.
 *
 * @example
 * ```ts
 * for (const law of lawsFor(bench)) {
 *   test(law.name, () => law.run(bench));
 * }
 * ```
 */
export function lawsFor(bench: StorageBench): readonly StorageLaw[] {
  return bench.writtenByNewerCode === undefined ? storageLaws : [...storageLaws, newerStoreLaw];
}

function law(name: string, run: (bench: StorageBench) => Promise<void>): StorageLaw {
  return { name, run };
}

// Short functions for these tests and for the drivers' own tests.

export const put = (collection: Collection, key: string, text: string): StoreOp => ({
  kind: 'put',
  collection,
  key,
  value: text,
});

export const remove = (collection: Collection, key: string): StoreOp => ({ kind: 'delete', collection, key });

type Result<T> = Parameters<Done<T>>[0];

export const result = <T>(call: (done: Done<T>) => void): Promise<Result<T>> =>
  new Promise((resolve) => call(resolve));

export async function value<T>(promise: Promise<Result<T>>): Promise<T> {
  const got = await promise;
  if (!got.ok) throw got.error;
  return got.value;
}

export const openStore = (storage: Storage): Promise<Store> =>
  value(result<Store>((done) => storage.open(done)));

export const read = (store: Store, collection: Collection, range = ALL): Promise<readonly Pair[]> =>
  value(result<readonly Pair[]>((done) => store.read(collection, range, done)));

export const write = (store: Store, ops: readonly StoreOp[]): Promise<void> =>
  value(result<void>((done) => store.write(ops, done)));

export const closed = (store: Store): Promise<void> =>
  value(result<void>((done) => store.close(done)));

export async function refused(
  code: string, promise: Promise<Result<unknown>>,
): Promise<OxbowError> {
  const got = await promise;
  if (got.ok) throw new Error(`Expected '${code}', but it was done`);
  if (!(got.error instanceof OxbowError)) throw new Error(`Expected '${code}', got ${String(got.error)}`);
  equal(got.error.code, code, `code of: ${got.error.message}`);
  return got.error;
}

const opened = (bench: StorageBench, place: string): Promise<Store> =>
  openStore(bench.storage(place));

function laterResult<T>(call: (done: Done<T>) => void): Promise<Result<T>> {
  return new Promise((resolve, reject) => {
    let hasReturned = false;
    call((got) => (hasReturned ? resolve(got) : reject(new Error('The callback was called before the call returned'))));
    hasReturned = true;
  });
}

const later = <T>(call: (done: Done<T>) => void): Promise<T> => value(laterResult(call));

function mustDestroy(storage: Storage, done: Done<void>): void {
  if (storage.destroy === undefined) throw new Error('This driver cannot destroy');
  storage.destroy(done);
}

function pairsOf(items: readonly string[]): (readonly [string, string])[] {
  return items.flatMap((from) => items.map((to) => [from, to] as const));
}

function equal(actual: unknown, expected: unknown, what: string): void {
  const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (got !== wanted) throw new Error(`${what}: got ${cut(got)}, expected ${cut(wanted)}`);
}

const cut = (text: string): string => (text.length > 300 ? `${text.slice(0, 300)}…` : text);
