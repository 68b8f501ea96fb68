/**
 * A space is written to a simulated disk, and must come back as it was, also after crashes and
 * damage. The committed rows are stored in pages. New commits are stored beside them as entries.
 */
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { defineApp, Tables } from '../../model/index.js';
import {
  cutPages, ledgerLineOf, OxbowError, tabId, updateKey,
  type BaseSnapshot, type CommitEntry, type Effect, type LedgerLine, type ReplicaId, type Update,
  type UpdateId,
} from '../../protocol/index.js';
import { pageEndsMax } from '../../protocol/data/limits.js';
import type { SpaceHead, StoredReplicaSpace, StoredUpdate } from './changes.js';
import type { ConflictRecord } from '../outcomes/conflict.js';
import type { PersistOp } from '../primitives/outputs.js';
import type { Content, LayoutBounds, SpaceLayout } from './layout.js';
import { readSpace, type SpaceReading } from './layout-reading.js';
import {
  headKey, pageEndsKey, pageKey, pagesKey, sealed, spaceRange, unsealed,
  type Records, type StoredRecords,
} from './store-keys.js';

const SPACE = 'team-42';
const REPLICAS = ['me', 'ann', 'bob', 'cid'].map((name) => name as ReplicaId);
const [ME, ANN] = ['me', 'ann'] as [ReplicaId, ReplicaId];
const TABLES = ['a', 'b', 'unknown'];
const BOUNDS: LayoutBounds = {
  pageCharsMin: 120, pageCharsTarget: 240, pageCharsMax: 480, rowsPerPageMax: 8,
  checkpointEntriesMin: 3, checkpointCharsMin: 1000, largeTablePages: 3, pagesPerWriteMax: 2,
  pagesPerCheckpoint: 16, foldEntriesMin: Infinity, foldCharsMin: Infinity,
};
/** A few pages make a space large enough for folds. */
const FOLDING: LayoutBounds = { ...BOUNDS, checkpointEntriesMin: 4, pagesPerCheckpoint: 1, foldEntriesMin: 2 };
const app = defineApp({ name: 'layout', version: 1, tables: {}, mutations: {} });

type Collection = PersistOp['collection'];

/** A simulated disk. */
class Disk {
  readonly #records = new Map<Collection, Map<string, string>>();

  write(ops: readonly PersistOp[]): void {
    for (const op of ops) {
      if (op.kind === 'put') this.records(op.collection).set(op.key, op.value);
      else this.records(op.collection).delete(op.key);
    }
  }

  clear(): void {
    this.#records.clear();
  }

  records(collection: Collection): Map<string, string> {
    const records = this.#records.get(collection) ?? new Map<string, string>();
    this.#records.set(collection, records);
    return records;
  }

  read(space = SPACE): StoredRecords {
    const { from, to } = spaceRange(space);
    const of = (collection: Collection): Records =>
      [...this.records(collection)].filter(([key]) => key >= from && key < to).sort(([a], [b]) => (a < b ? -1 : 1));
    return { meta: of('meta'), updates: of('updates'), entries: of('entries'), pages: of('pages') };
  }

  /** Changes the first record that `which` picks. Returns whether there was one. */
  damage(collection: Collection, which: (keys: string[]) => string | undefined, how: (text: string) => string): boolean {
    const records = this.records(collection);
    const key = which([...records.keys()]);
    const text = key === undefined ? undefined : records.get(key);
    if (key === undefined || text === undefined) return false;
    records.set(key, how(text));
    return true;
  }
}

/** What must be on disk, in plain maps. */
class Model {
  history = 'h1';
  csn = 0;
  replica: ReplicaId = ME;
  tables = new Tables(app);
  ledgerLines = new Map<ReplicaId, LedgerLine>();
  /** All commits since a server last sent all committed rows at once. */
  entries: CommitEntry[] = [];
  trimmed = 0;
  updates = new Map<string, StoredUpdate>();
  conflicts = new Map<string, ConflictRecord>();

  copy(): Model {
    const copy = Object.assign(new Model(), this);
    copy.tables = this.tables.clone();
    copy.ledgerLines = new Map(this.ledgerLines);
    copy.entries = [...this.entries];
    copy.updates = new Map(this.updates);
    copy.conflicts = new Map(this.conflicts);
    return copy;
  }

  get head(): SpaceHead {
    const { history, csn, replica } = this;
    return { history: csn === 0 ? '' : history, csn, at: csn * 10, lamport: csn * 2, replica };
  }

  get base(): Tables {
    return this.tables;
  }

  ledger(): LedgerLine[] {
    return [...this.ledgerLines.values()];
  }
}

class Rig {
  readonly disk = new Disk();
  readonly #bounds: LayoutBounds;
  layout: SpaceLayout;
  model = new Model();
  saved = new Model();
  seq = 0;

  constructor(bounds = BOUNDS) {
    this.#bounds = bounds;
    this.layout = this.restore().layout;
  }

  restore(replica = ME): SpaceReading {
    return readSpace(SPACE, this.disk.read(), { replica, bounds: this.#bounds });
  }

  get held(): Content {
    const { model } = this;
    return {
      head: model.head,
      tentative: [...model.updates.values()].map(({ update }) => update),
      snapshot: () => snapshotOf(model),
      conflicts: () => [...model.conflicts.values()],
      insides: { state: { undos: { list: [] } } },
    };
  }

  commit(replica: ReplicaId, effects: readonly Effect[], atLeast = 0): void {
    const { model } = this;
    const seq = Math.max(atLeast, (model.ledgerLines.get(replica)?.seq ?? 0) + 1);
    const entry: CommitEntry = {
      csn: model.csn + 1, at: model.csn * 10, id: { replica, seq }, lamport: model.csn + 1,
      user: `user of ${replica}`, outcome: { kind: 'applied' }, effects,
      body: { context: { csn: 0, vector: {} }, name: 'put', version: 1, args: { at: new Date(seq) }, at: seq },
    };
    model.csn++;
    model.tables.apply(effects);
    model.ledgerLines.set(replica, ledgerLineOf(entry));
    model.entries.push(entry);
    this.layout.entriesCommitted([entry]);
    this.layout.headChanged(model.head);
  }

  addUpdate(replica: ReplicaId, vector: Record<string, number> = { peer: 3 }): void {
    const id = { replica, seq: ++this.seq };
    const update: Update = {
      id, lamport: id.seq, context: { csn: 0, vector }, name: 'book', version: 2,
      args: { when: new Date(id.seq), big: 10n, text: '😀' }, at: id.seq,
    };
    const stored = id.seq % 3 === 0
      ? { update: { ...update, formerly: { replica: ANN, seq: 1 } } }
      : { update };
    this.model.updates.set(`${replica}/${id.seq}`, stored);
    this.layout.updateAdded(stored);
  }

  removeUpdate(n: number): void {
    const found = [...this.model.updates][n % Math.max(1, this.model.updates.size)];
    if (found === undefined) return;
    const { id } = found[1].update;
    this.model.updates.delete(found[0]);
    this.layout.updateRemoved(id);
    // A replica removes an own update only when the server has committed it.
    if (id.replica === this.model.replica) this.commit(id.replica, [], id.seq);
  }

  putConflict(n: number): void {
    const record = conflict(n);
    this.model.conflicts.set(String(n), record);
    this.layout.conflictPut(record);
  }

  removeConflict(n: number): void {
    this.model.conflicts.delete(String(n));
    this.layout.conflictRemoved(conflict(n).id);
  }

  trim(n: number): void {
    const { model } = this;
    model.trimmed = Math.max(model.trimmed, model.csn - (n % 6));
    this.layout.entriesTrimmed(model.trimmed, []);
  }

  replaceBase(history: string, csn: number, effects: readonly Effect[]): void {
    const { model } = this;
    if (history === model.history) model.csn += csn;
    else Object.assign(model, { history, csn: csn + 1 });
    model.tables.apply(effects);
    const seq = Math.max(100 + csn, model.ledgerLines.get(ANN)?.seq ?? 0);
    model.ledgerLines.set(ANN, { replica: ANN, seq, user: null });
    model.entries = [];
    model.trimmed = model.csn;
    this.layout.baseReplaced(snapshotOf(model));
    this.layout.headChanged(model.head);
  }

  reissue(): void {
    const replica = this.model.replica === ME ? ANN : ME;
    this.model.replica = replica;
    this.layout.headChanged(this.model.head);
  }

  flush(): void {
    this.disk.write(this.layout.take());
    this.saved = this.model.copy();
    this.verify();
  }

  /** Writes in slices, and crashes after so many of them. With fewer, the write is completed. */
  flushInSlices(crashAfter: number): void {
    const ahead = this.layout.takeAhead();
    for (const ops of ahead.slice(0, crashAfter)) this.disk.write(ops());
    if (ahead.length < crashAfter) return this.flush();
    const { stored, layout, damage } = this.restore();
    expect(damage).toBeUndefined();
    // The blank main record of a first load has the newest replica id.
    if (this.saved.csn === 0 && stored) this.saved.replica = stored.head.replica;
    this.disk.write(layout.take());
    this.crash();
  }

  /**
   * Replaces the disk by an empty one. `isLate`: a write that had begun before still arrives on the
   * new disk.
   */
  renewDisk(isLate: boolean): void {
    const { model } = this;
    const underWay = this.layout.take();
    this.disk.clear();
    this.removeUpdate(0);
    model.entries = [];
    model.trimmed = model.csn;
    this.layout.startOver(this.held);
    if (isLate) this.disk.write(underWay);
    this.flush();
  }

  checkpoint(budgetChars: number): void {
    this.flush();
    const ops = this.layout.maybeCheckpoint(this.model, budgetChars);
    this.disk.write(ops);
    this.verify();
  }

  /** The disk has no room for a checkpoint, which the layout hears only after `meanwhile`. */
  failCheckpoint(budgetChars: number, meanwhile: () => void): void {
    this.flush();
    const ops = this.layout.maybeCheckpoint(this.model, budgetChars);
    meanwhile();
    this.disk.write(this.layout.postpone(ops));
    this.verify();
  }

  crash(): void {
    this.model = this.saved.copy();
    this.layout = this.restore().layout;
    this.verify();
  }

  /** The disk must return the model as of the last write. */
  verify(): void {
    const { stored, damage, layout } = this.restore();
    expectEqual({ damage, hasChanges: layout.hasChanges }, { damage: undefined, hasChanges: false });
    if (stored === undefined) expectEqual(this.disk.read().meta, []);
    else expectSame(stored, this.saved);
  }
}

const commitsOf = (stored: StoredReplicaSpace | undefined): CommitEntry[] =>
  [...stored?.folded?.all ?? [], ...stored?.entries ?? []];

function expectSame(stored: StoredReplicaSpace, model: Model): void {
  expectEqual(stored.head, model.head);
  const loaded = new Tables(app);
  for (const { table, pages } of stored.tables) {
    for (const [key, row] of pages.flatMap((page) => page.pairs())) {
      if (loaded.row(table, key) !== undefined) throw new Error(`${table} ${key} came twice`);
      loaded.apply([{ table, key, row }]);
    }
  }
  expectEqual(dump(loaded), dump(model.tables));
  expectEqual(byReplica(stored.ledger), byReplica(model.ledger()));
  const kept = model.entries.filter(({ csn }) => csn > model.trimmed);
  const entries = commitsOf(stored);
  expectEqual(entries.slice(entries.length - kept.length), kept);
  expectEqual(model.entries.slice(model.entries.length - entries.length), entries);
  expectSameTentative(stored, model);
}

function expectSameTentative(stored: StoredReplicaSpace, model: Model): void {
  const byId = (a: { readonly id: UpdateId }, b: { readonly id: UpdateId }): number =>
    updateKey(a.id) < updateKey(b.id) ? -1 : 1;
  const byUpdate = (a: StoredUpdate, b: StoredUpdate): number => byId(a.update, b.update);
  expectEqual([...stored.updates].sort(byUpdate), [...model.updates.values()].sort(byUpdate));
  expectEqual([...stored.conflicts].sort(byId), [...model.conflicts.values()].sort(byId));
}

/** Node compares many times faster than vitest. Vitest only creates the report. */
function expectEqual(actual: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(actual, expected)) expect(actual).toEqual(expected);
}

const dump = (tables: Tables): unknown => tables.names().map((name) => [name, [...tables.rows(name)]]);

const byReplica = (lines: readonly LedgerLine[]): LedgerLine[] =>
  [...lines].sort((a, b) => (a.replica < b.replica ? -1 : 1));

function snapshotOf(model: Model): BaseSnapshot {
  const { history, csn, at, lamport } = model.head;
  const tables = model.tables.clone();
  return {
    history, csn, at, lamport,
    ledger: model.ledger(),
    *pages() {
      for (const name of tables.names()) yield* cutPages(name, tables.rows(name), BOUNDS);
    },
  };
}

const conflict = (n: number): ConflictRecord => ({
  id: { replica: ME, seq: n + 1 }, csn: n, at: n, name: 'book', version: 1, askedAt: 5,
  args: n % 2 === 0 ? undefined : { day: new Date(n), people: new Map([['ann', 1n]]) },
  attempt: [{ table: 'a', key: 'k', row: { id: 'k', when: new Date(n) } }],
  outcome: [
    { kind: 'unknown' } as const,
    { kind: 'rolled-back', was: { kind: 'alternative', index: 1 } } as const,
    { kind: 'merged' } as const,
    { kind: 'alternative', index: 2 } as const,
    { kind: 'rejected', code: 'room-full', detail: { room: new Set(['blue']) } } as const,
    { kind: 'rejected', code: 'room-full' } as const,
  ][n % 6] ?? { kind: 'applied' },
  effects: [{ table: 'a', key: 'k', row: null }],
  obstacles: [{ id: { replica: ANN, seq: 3 }, csn: 2, user: 'ann', name: undefined }].slice(n % 2),
  refused: [{ replica: ME, seq: n + 2 }].slice(n % 2),
});

// Random histories

type Step = (rig: Rig) => void;

const effect: fc.Arbitrary<Effect> = fc.record({
  table: fc.constantFrom(...TABLES),
  key: fc.nat(40).map((n) => `k${String(n).padStart(3, '0')}`),
  row: fc.option(fc.record({ n: fc.nat(9), text: fc.string({ maxLength: 60 }), when: fc.option(fc.constant(new Date(7))) }),
    { freq: 3 }),
});
const effects = fc.uniqueArray(effect, { maxLength: 6, selector: ({ table, key }) => table + key });
const replicas = fc.constantFrom(...REPLICAS);
const nat = fc.nat(30);

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 8, arbitrary: fc.tuple(replicas, effects).map(([who, rows]): Step => (rig) => rig.commit(who, rows)) },
  { weight: 3, arbitrary: fc.constantFrom(ME, ANN).map((who): Step => (rig) => rig.addUpdate(who)) },
  { weight: 1, arbitrary: nat.map((n): Step => (rig) => rig.removeUpdate(n)) },
  { weight: 1, arbitrary: nat.map((n): Step => (rig) => rig.putConflict(n)) },
  { weight: 1, arbitrary: nat.map((n): Step => (rig) => rig.removeConflict(n)) },
  { weight: 1, arbitrary: nat.map((n): Step => (rig) => rig.trim(n)) },
  {
    weight: 1,
    arbitrary: fc.tuple(fc.constantFrom('h1', 'h2'), nat, effects)
      .map(([history, csn, rows]): Step => (rig) => rig.replaceBase(history, csn, rows)),
  },
  { weight: 1, arbitrary: fc.constant<Step>((rig) => rig.reissue()) },
  { weight: 3, arbitrary: fc.constant<Step>((rig) => rig.flush()) },
  { weight: 4, arbitrary: fc.constantFrom(1, 300, 100_000).map((chars): Step => (rig) => rig.checkpoint(chars)) },
  {
    weight: 3,
    arbitrary: fc.tuple(fc.constantFrom(1, 100_000), nat)
      .map(([chars, n]): Step => (rig) => rig.failCheckpoint(chars, () => rig.trim(n))),
  },
  { weight: 2, arbitrary: fc.constant<Step>((rig) => rig.crash()) },
  {
    weight: 1,
    arbitrary: fc.tuple(nat, effects, fc.integer({ min: 1, max: 6 })).map(([csn, rows, slices]): Step => (rig) => {
      rig.replaceBase('h2', csn, rows);
      rig.flushInSlices(slices);
    }),
  },
  { weight: 1, arbitrary: fc.boolean().map((isLate): Step => (rig) => rig.renewDisk(isLate)) },
);

/** Without `max`, fast-check would stop at ten steps. */
const history = fc.array(step, { maxLength: 80, size: 'max' });

function play(steps: readonly Step[], rig = new Rig()): Rig {
  for (const one of steps) one(rig);
  rig.flush();
  return rig;
}

describe('a space on disk', () => {
  test('is read back as it was written, also after a crash or after its pages were rewritten', async () => {
    await fc.assert(fc.property(history, (steps) => {
      play(steps);
    }), { numRuns: runs(200) });
  });

  test('loses no waiting updates and no conflicts if one of its pages of committed rows is damaged', async () => {
    const damage = fc.constantFrom<(text: string) => string>(
      (text) => text.slice(0, -1), () => '', (text) => text.replace(/.$/, '?'), (text) => `x${text}`,
      (text) => text.replace('k0', 'k1'), (text) => text.split('\n')[0] ?? '', (text) => text.replace(/\d/, '_'),
    );
    await fc.assert(fc.property(history, fc.nat(), damage, (steps, n, how) => {
      const rig = play(steps);
      rig.commit(rig.model.replica, [{ table: 'a', key: 'k000', row: { n: 1 } }]);
      rig.replaceBase('h3', 3, [{ table: 'a', key: 'k001', row: { n: 1 } }]);
      rig.flush();
      let isSame = true;
      rig.disk.damage('pages', (keys) => keys[n % keys.length], (text) => {
        isSame = how(text) === text;
        return how(text);
      });
      const { stored, damage: found, layout } = rig.restore();
      if (isSame) return;
      expect(found).toMatchObject({ base: true, identity: false });
      expect(found?.keys).toHaveLength(1);
      if (stored === undefined) throw new Error('nothing was restored');
      expectSameTentative(stored, rig.model);
      const { replica } = rig.model;
      expect(stored.head).toMatchObject({ history: '', csn: 0, replica, lost: 'base-lost' });
      expect([...stored.ledger, ...stored.tables, ...stored.entries]).toEqual([]);
      rig.disk.write(layout.take());
      const again = rig.restore();
      expect(again.damage).toBeUndefined();
      expect(again.stored).toEqual({ ...stored, tables: expect.anything() });
    }), { numRuns: runs(150) });
  });
});

const put = (key: string, n = 0): Effect => ({ table: 'a', key, row: { n, text: 'x'.repeat(30) } });
const keys = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, n) => `k${String(from + n).padStart(3, '0')}`);

function rigWithPages(bounds = BOUNDS): Rig {
  const rig = new Rig(bounds);
  rig.replaceBase('h1', 4, keys(0, 60).map((key) => put(key)));
  rig.addUpdate(ME);
  rig.flush();
  expect(rig.disk.records('pages').size).toBeGreaterThan(8);
  return rig;
}

describe('rewriting the pages of committed rows on disk', () => {
  test('does not begin while only few commits are missing in the pages, or while other changes wait for the disk', () => {
    const rig = rigWithPages();
    rig.commit(ANN, [put('k001', 1)]);
    rig.flush();
    expect(rig.layout.needsCheckpoint).toBe(false);
    expect(rig.layout.maybeCheckpoint(rig.model, 1e6)).toEqual([]);
    for (const n of [1, 2, 3]) rig.commit(ANN, [put('k001', n)]);
    expect(rig.layout.needsCheckpoint).toBe(true);
    expect(rig.layout.maybeCheckpoint(rig.model, 1e6)).toEqual([]);
    rig.flush();
    expect(rig.layout.maybeCheckpoint(rig.model, 1e6)).not.toEqual([]);
  });

  test('writes only pages whose rows have changed', () => {
    const rig = rigWithPages();
    const before = new Map(rig.disk.records('pages'));
    for (const n of [1, 2, 3]) rig.commit(ANN, [put('k010', n), put('k050', n)]);
    rig.checkpoint(1e6);
    const after = rig.disk.records('pages');
    const gone = [...before].filter(([key, text]) => after.get(key) !== text).map(([, text]) => text);
    const isTouched = (text: string): boolean => /"k010"|"k050"|"ann"/.test(text);
    expect(gone.length).toBeLessThanOrEqual(3);
    expect(gone.every(isTouched)).toBe(true);
    expect([...after].filter(([key]) => !before.has(key)).every(([, text]) => isTouched(text))).toBe(true);
    expect(rig.layout.needsCheckpoint).toBe(false);
  });

  test('writes only a few pages at a time, until all are up to date', () => {
    const rig = rigWithPages();
    for (const key of keys(0, 60)) rig.commit(ANN, [put(key, 1)]);
    rig.flush();
    let rounds = 0;
    while (rig.layout.needsCheckpoint && rounds < 100) {
      const ops = rig.layout.maybeCheckpoint(rig.model, 1);
      expect(ops.filter((op) => op.kind === 'put' && op.collection === 'pages').length).toBeLessThanOrEqual(4);
      rig.disk.write(ops);
      rig.verify();
      rounds++;
    }
    expect(rounds).toBeGreaterThan(8);
    expect(rounds).toBeLessThan(100);
  });

  test('ends even if commits have written rows that equal the old ones', () => {
    const rig = rigWithPages();
    const before = [...rig.disk.records('pages').keys()];
    for (let n = 0; n < 3; n++) rig.commit(ANN, [put('k030')]);
    rig.checkpoint(1e6);
    expect(rig.layout.needsCheckpoint).toBe(false);
    rig.trim(0);
    rig.flush();
    expect(rig.disk.records('entries').size).toBe(0);
    const rewritten = before.filter((key) => !rig.disk.records('pages').has(key));
    expect(rewritten).toHaveLength(1);
  });

  test('deletes a stored commit only when it is also gone from the list of recent commits', () => {
    const rig = rigWithPages();
    for (const n of [1, 2, 3, 4]) {
      rig.commit(ANN, [put('k001', n)]);
      rig.flush();
    }
    rig.checkpoint(1e6);
    expect(rig.disk.records('entries').size).toBe(4);
    rig.trim(1);
    rig.flush();
    expect(rig.disk.records('entries').size).toBe(1);
    rig.commit(ANN, [put('k001', 9)]);
    rig.trim(0);
    rig.flush();
    expect(rig.disk.records('entries').size).toBe(1);
  });

  test('keeps a record with several commits until none of them is needed', () => {
    const rig = rigWithPages();
    for (const n of [1, 2, 3, 4]) rig.commit(ANN, [put('k001', n)]);
    rig.checkpoint(1e6);
    expect(rig.disk.records('entries').size).toBe(1);
    rig.trim(1);
    rig.flush();
    expect(rig.disk.records('entries').size).toBe(1);
    expect(commitsOf(rig.restore().stored)).toHaveLength(4);
    rig.trim(0);
    rig.flush();
    expect(rig.disk.records('entries').size).toBe(0);
  });

  test('joins a page that has lost most of its rows with the next page', () => {
    const rig = rigWithPages();
    const before = rig.disk.records('pages').size;
    for (const [n, key] of keys(0, 60).entries()) {
      if (n % 5 !== 0) rig.commit(ANN, [{ table: 'a', key, row: null }]);
    }
    rig.flush();
    for (let n = 0; n < 100 && rig.layout.needsCheckpoint; n++) rig.checkpoint(1);
    expect(rig.layout.needsCheckpoint).toBe(false);
    expect(rig.disk.records('pages').size).toBeLessThanOrEqual(before / 2);
  });
});

describe('a space with many pages', () => {
  test('keeps its former pages and no others if a crash interrupts their replacement', () => {
    const rig = rigWithPages();
    const before = rig.disk.read();
    rig.replaceBase('h1', 5, keys(0, 60).map((key) => put(key, 1)));
    rig.flushInSlices(4);
    expect(rig.disk.read().pages).toEqual(before.pages);
  });

  test('writes no page ahead while the directory on disk still lists damaged ones under the same numbers', () => {
    const rig = rigWithPages();
    rig.disk.damage('pages', ([first]) => first, () => '');
    rig.layout = rig.restore().layout;
    rig.replaceBase('h1', 5, []);
    expect(rig.layout.takeAhead()).toEqual([]);
  });

  test('waits for more commits before it rewrites them', () => {
    const rig = new Rig();
    rig.replaceBase('h1', 4, keys(0, 400).map((key) => put(key)));
    rig.flush();
    const factor = Math.floor((rig.disk.records('pages').size - 2) / 16);
    expect(factor).toBeGreaterThan(2);
    for (let n = 0; n < factor * BOUNDS.checkpointEntriesMin; n++) {
      expect([rig.layout.needsCheckpoint, rig.restore().layout.needsCheckpoint]).toEqual([false, false]);
      rig.commit(ANN, []);
      rig.flush();
    }
    expect(rig.layout.needsCheckpoint).toBe(true);
  });
});

describe('folding the commits of a space with many pages', () => {
  const storedJson = (rig: Rig, key: string) => JSON.parse(unsealed(rig.disk.records('meta').get(key)) ?? '');
  const foldKeys = (rig: Rig): string[] =>
    (storedJson(rig, pagesKey(SPACE)).folds ?? []).map((page: number) => pageKey(SPACE, page));

  /** One row was changed three times, one was deleted, and one was added to a new table. */
  function rigWithFold(): Rig {
    const rig = rigWithPages(FOLDING);
    for (const n of [1, 2, 3]) rig.commit(ANN, [put('k001', n)]);
    rig.commit(ANN, [{ table: 'a', key: 'k030', row: null }, { table: 'b', key: 'k', row: { when: new Date(7) } }]);
    rig.checkpoint(1e6);
    expect(foldKeys(rig)).toHaveLength(1);
    return rig;
  }

  test('gives the same rows after any history, with crashes and a full disk', async () => {
    await fc.assert(fc.property(history, (steps) => {
      play(steps, rigWithFold());
    }), { numRuns: runs(200) });
  });

  test('rewrites no page, stores only the last version of a row, and lets the commits go', () => {
    const before = [...rigWithPages(FOLDING).disk.records('pages')];
    const rig = rigWithFold();
    rig.trim(0);
    rig.flush();
    const pages = [...rig.disk.records('pages')];
    expect(pages.slice(0, -1)).toEqual(before);
    expect(pages.at(-1)?.[1].match(/"n":\d/g)).toEqual(['"n":3']);
    expect(rig.disk.records('entries').size).toBe(0);
  });

  test('lets a start parse neither the folded rows nor their commits', () => {
    const rig = rigWithFold();
    using parse = vi.spyOn(JSON, 'parse');
    const { stored } = rig.restore();
    const parsedRows = () => parse.mock.calls.filter(([text]) => text.includes('"n":3'));
    expect(parsedRows()).toEqual([]);
    stored?.tables[0]?.pages[0]?.pairs();
    expect(parsedRows()).toHaveLength(1);
  });

  test('raises the version of the layout only with the first fold', () => {
    expect(storedJson(rigWithPages(FOLDING), headKey(SPACE)).layout).toBe(3);
    const rig = rigWithFold();
    rig.crash();
    rig.commit(ANN, []);
    rig.flush();
    expect(storedJson(rig, headKey(SPACE)).layout).toBe(4);
  });

  test('deletes a fold once the pages have its rows, even if the program restarts after each small write', () => {
    const rig = rigWithFold();
    const [first] = foldKeys(rig);
    for (const key of [...keys(0, 60), ...keys(0, 30)]) {
      rig.commit(ANN, [put(key, 5)]);
      rig.checkpoint(1_500);
      rig.crash();
    }
    expect(foldKeys(rig)).not.toContain(first);
    rig.replaceBase('h1', 5, []);
    rig.flush();
    expect(foldKeys(rig)).toEqual([]);
    expect(rig.disk.records('pages').size).toBe(storedJson(rig, pagesKey(SPACE)).pages.length);
  });

  test.each(['damaged', 'missing'])('loses the committed rows, but no update, if a fold is %s', (fault) => {
    const rig = rigWithFold();
    const [key = ''] = foldKeys(rig);
    if (fault === 'missing') rig.disk.records('pages').delete(key);
    else rig.disk.damage('pages', () => key, (text) => text.replace('"n":3', '"n":4'));
    const { stored, damage } = rig.restore();
    expect(damage).toEqual({ keys: [key], base: true, identity: false });
    expect(stored?.updates).toEqual([...rig.model.updates.values()]);
  });
});

test('if the server sends all rows again, pages that are already on disk are not written again', () => {
  const rig = rigWithPages();
  rig.replaceBase('h1', 5, [put('k030', 7)]);
  const pagePuts = rig.layout.take().filter((op) => op.kind === 'put' && op.collection === 'pages');
  expect(pagePuts.length).toBeLessThanOrEqual(3);
});

test('after the server was restored, its new commits replace stored rows, even if those have a higher commit number', () => {
  const rig = rigWithPages();
  rig.replaceBase('h1', 50, []);
  for (const n of [1, 2, 3]) rig.commit(ANN, [put('k001', n)]);
  rig.checkpoint(1e6);
  rig.replaceBase('h2', 2, []);
  rig.flush();
  for (const n of [4, 5]) rig.commit(ANN, [put('k001', n)]);
  rig.flush();
  rig.crash();
  expect(rig.model.tables.row('a', 'k001')).toMatchObject({ n: 5 });
});

test('an update that is added and removed before the next write is not written to disk', () => {
  const rig = new Rig();
  rig.addUpdate(ME);
  rig.removeUpdate(0);
  for (const n of [1, 2, 3]) rig.commit(ANN, [put('k001', n)]);
  const ops = rig.layout.take();
  expect(ops.filter((op) => op.key === headKey(SPACE))).toHaveLength(1);
  expect(ops.filter((op) => op.kind === 'put' && op.collection === 'updates')).toEqual([]);
  expect(rig.layout.take()).toEqual([]);
});

test('spaces whose names begin alike do not read each other\'s records', () => {
  const rig = new Rig();
  rig.addUpdate(ME);
  rig.flush();
  for (const name of [`${SPACE}2`, SPACE.slice(0, -1), `${SPACE}!`, `${SPACE}~`]) {
    expect(Object.values(rig.disk.read(name)).flat()).toEqual([]);
  }
});

describe('the stored list with the last update of each earlier web page', () => {
  /** The user opens the next web page, which reads the space from disk. That writes nothing. */
  const nextPage = (rig: Rig): void => {
    const { layout } = rig.restore();
    expect(layout.hasChanges).toBe(false);
    rig.layout = layout;
  };
  const ends = (rig: Rig): readonly number[] | undefined =>
    rig.restore().stored?.pageEnds?.map(({ seq }) => seq);
  /**
   * The first page has made the own updates 1 and 2, and the second page has made update 4. The
   * third page has just opened.
   */
  function thirdPage(): Rig {
    const rig = new Rig();
    for (const who of [ME, ME, ANN]) rig.addUpdate(who);
    rig.flush();
    nextPage(rig);
    rig.addUpdate(ME);
    rig.flush();
    nextPage(rig);
    return rig;
  }

  test('names the last update of each page, also when the server has committed it', () => {
    const rig = thirdPage();
    for (let committed = 0; committed < 3; committed++) rig.removeUpdate(0);
    rig.flush();
    expect(ends(rig)).toEqual([2, 4]);
  });

  test('is written again when the store was deleted', () => {
    const rig = thirdPage();
    rig.renewDisk(false);
    expect(ends(rig)).toEqual([2, 4]);
  });

  test('forgets the oldest page when it is full', () => {
    const rig = thirdPage();
    for (let page = 0; page < pageEndsMax; page++) {
      rig.addUpdate(ME);
      rig.flush();
      nextPage(rig);
    }
    expect(ends(rig)).toHaveLength(pageEndsMax);
    expect(ends(rig)?.at(-1)).toBe(4 + pageEndsMax);
  });

  test('begins anew when its record is damaged', () => {
    const rig = thirdPage();
    rig.disk.damage('meta', () => pageEndsKey(SPACE), () => 'gone');
    expect(rig.restore().damage).toEqual({ keys: [pageEndsKey(SPACE)], base: false, identity: false });
    expect(ends(rig)).toEqual([4]);
  });
});

describe('a space with damaged records on disk', () => {
  test('loses its committed rows and its replica id, but no updates, if the main record is damaged', () => {
    const rig = rigWithPages();
    rig.disk.damage('meta', () => headKey(SPACE), () => 'gone');
    const { stored, damage, layout } = rig.restore('other' as ReplicaId);
    expect(damage).toEqual({ keys: [headKey(SPACE)], base: true, identity: true });
    expect(stored?.head.replica).toBe(ME);
    expect(stored?.updates).toEqual([...rig.model.updates.values()]);
    rig.disk.write(layout.take());
    expect(rig.restore().damage).toBeUndefined();
  });

  test('loses its committed rows if the list of their pages is missing', () => {
    const rig = rigWithPages();
    rig.disk.records('meta').delete(pagesKey(SPACE));
    expect(rig.restore().damage).toEqual({ keys: [pagesKey(SPACE)], base: true, identity: false });
  });

  test('loses its committed rows if one page of them is missing', () => {
    const rig = rigWithPages();
    const [key = ''] = rig.disk.records('pages').keys();
    rig.disk.records('pages').delete(key);
    expect(rig.restore().damage).toEqual({ keys: [key], base: true, identity: false });
  });

  test('loses its committed rows if a damaged commit was not in the pages yet, and otherwise only that commit and older ones', () => {
    const rig = rigWithPages();
    for (const n of [1, 2, 3, 4]) {
      rig.commit(ANN, [put('k001', n)]);
      rig.flush();
    }
    rig.checkpoint(1e6);
    rig.commit(ANN, [put('k001', 5)]);
    rig.flush();
    const entries = [...rig.disk.records('entries').keys()];
    rig.disk.damage('entries', () => entries[1], () => 'gone');
    const older = rig.restore();
    expect(older.damage).toEqual({ keys: [entries[1]], base: false, identity: false });
    expect(commitsOf(older.stored).map(({ csn }) => csn)).toEqual([3, 4, 5].map((n) => rig.model.csn - 5 + n));
    rig.disk.damage('entries', () => entries[4], () => 'gone');
    expect(rig.restore().damage).toMatchObject({ base: true, identity: false });
  });

  test('needs a new replica id if an own update is damaged, but not for an update of another replica', () => {
    for (const [who, identity] of [[ME, true], [ANN, false]] as const) {
      const rig = new Rig();
      for (let n = 0; n < 3; n++) {
        rig.addUpdate(who);
        rig.flush();
      }
      rig.disk.damage('updates', (ids) => ids[2], (text) => text.slice(1));
      const { stored, damage, layout } = rig.restore();
      expect(damage).toMatchObject({ base: false, identity });
      expect(stored?.updates.map(({ update }) => update.id.seq)).toEqual([1, 2]);
      rig.disk.write(layout.take());
      expect(rig.restore().damage).toBeUndefined();
    }
  });

  test('needs a new replica id if an own update builds on one of another tab whose record is missing', () => {
    const rig = new Rig();
    const otherTab = tabId(ME, 1);
    rig.addUpdate(ME);
    rig.flush();
    rig.addUpdate(otherTab);
    rig.flush();
    rig.addUpdate(ME, { [otherTab]: 2 });
    rig.flush();
    expect(rig.restore().damage).toBeUndefined();
    const records = rig.disk.records('updates');
    records.delete([...records.keys()].find((key) => key.includes(otherTab)) ?? '');
    expect(rig.restore().damage).toMatchObject({ base: false, identity: true });
  });

  test('loses only the conflict whose record is damaged', () => {
    const rig = new Rig();
    for (const n of [0, 1, 2]) rig.putConflict(n);
    rig.flush();
    rig.disk.damage('meta', (all) => all.find((key) => key.includes('conflict')), (text) => `${text} `);
    const { stored, damage } = rig.restore();
    expect(damage).toMatchObject({ base: false, identity: false });
    expect(stored?.conflicts).toHaveLength(2);
  });
});

test('a store that a newer version of this SDK has written is refused', () => {
  const rig = rigWithPages();
  const head = sealed(JSON.stringify({ layout: 5, anything: true }));
  rig.disk.write([{ kind: 'put', collection: 'meta', key: headKey(SPACE), value: head }]);
  expect(() => rig.restore()).toThrowError(OxbowError);
  expect(() => rig.restore()).toThrowError(/found layout 5, this one knows 4/);
});

describe('updates that are written to disk together', () => {
  const rigWithPack = (): Rig => {
    const rig = new Rig();
    for (let n = 0; n < 5; n++) rig.addUpdate(ANN);
    rig.flush();
    expect(rig.disk.records('updates').size).toBe(1);
    return rig;
  };
  const removed = (rig: Rig, seq: number): PersistOp[] => {
    rig.model.updates.delete(`${ANN}/${seq}`);
    rig.layout.updateRemoved({ replica: ANN, seq });
    const ops = rig.layout.take();
    rig.disk.write(ops);
    rig.saved = rig.model.copy();
    rig.verify();
    return ops.filter(({ collection }) => collection === 'updates');
  };

  test('share a record, which is rewritten when some of them are removed, and deleted with the last one', () => {
    const rig = rigWithPack();
    expect(removed(rig, 1)).toMatchObject([{ kind: 'delete' }, { kind: 'put' }]);
    expect(removed(rig, 3)).toMatchObject([{ kind: 'put' }]);
    rig.crash();
    for (const seq of [2, 5]) expect(removed(rig, seq)).toContainEqual(expect.objectContaining({ kind: 'put' }));
    expect(removed(rig, 4)).toMatchObject([{ kind: 'delete' }]);
    expect(rig.disk.records('updates').size).toBe(0);
  });

  test('are stored once, and can be removed, even if they are reported again', () => {
    const rig = rigWithPack();
    for (const stored of [...rig.model.updates.values()].slice(0, 2)) {
      rig.layout.updateAdded(stored);
      rig.layout.updateAdded(stored);
    }
    rig.flush();
    for (const stored of rig.model.updates.values()) rig.layout.updateAdded(stored);
    removed(rig, 1);
    for (const seq of [2, 3, 4, 5]) removed(rig, seq);
    expect(rig.disk.records('updates').size).toBe(0);
  });

  test('are stored once after an empty disk has replaced the old one, even if an earlier write arrives late', () => {
    const rig = new Rig();
    for (let n = 0; n < 3; n++) rig.addUpdate(ANN);
    rig.renewDisk(true);
    rig.crash();
    for (const seq of [2, 3]) removed(rig, seq);
    expect(rig.disk.records('updates').size).toBe(0);
  });

  test('can be added again after they were removed', () => {
    const rig = rigWithPack();
    const [first] = rig.model.updates.values();
    if (first === undefined) throw new Error('there is none');
    removed(rig, 1);
    removed(rig, 2);
    rig.model.updates.set(`${ANN}/1`, first);
    rig.layout.updateAdded(first);
    rig.flush();
    rig.crash();
    for (const seq of [1, 3, 4, 5]) removed(rig, seq);
    expect(rig.disk.records('updates').size).toBe(0);
  });

  test('use several records if there are many of them', () => {
    const rig = new Rig();
    for (let n = 0; n < 200; n++) rig.addUpdate(ME);
    rig.flush();
    const sizes = [...rig.disk.records('updates').values()].map(({ length }) => length);
    expect(sizes.length).toBeGreaterThan(2);
    expect(Math.max(...sizes)).toBeLessThan(9 * 1024);
  });
});

test('a space that got a new replica id still has that id after its main record was lost', () => {
  const rig = new Rig();
  rig.commit(ME, [put('k001')]);
  rig.reissue();
  rig.addUpdate(ANN);
  rig.flush();
  expect(rig.layout.hasChanges).toBe(false);
  const [page = ''] = rig.disk.records('pages').keys();
  rig.disk.records('pages').delete(page);
  rig.disk.records('meta').set(pagesKey(SPACE), 'gone');
  expect(rig.restore().stored).toMatchObject({ head: { replica: ANN }, ledger: [] });
  rig.disk.records('meta').delete(headKey(SPACE));
  expect(rig.restore().stored?.head.replica).toBe(ANN);
});

