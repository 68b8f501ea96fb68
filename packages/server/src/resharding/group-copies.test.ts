import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { CommitEntry, SpaceId } from '@oxbow/sdk/internal';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { silentLogger } from '../drivers/process/log.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { coverageEffect } from '../space/ledger/outcomes.js';
import type { SpaceEntries, StateStore } from '../space/store/state-store.js';
import { apply, close, entry, gone, load, mustLoad, opened, put, readPast, space } from '../space/testing/store-calls.js';
import type { LmdbStore } from '../store/lmdb/lmdb-store.js';
import { StateFile, type StateFileOptions } from '../store/lmdb/state-file.js';
import { GroupCopies } from './group-copies.js';
import { findOldCopies, type CopyPlan, type RoundEnd } from './space-copies.js';

const STILL = space('one/still');
const BUSY = space('one/busy');
const WILD = space('one/wild');
const ERASED = space('two/erased');
const OTHER = space('two/other');
const KEPT = space('kept');
const LATE = [space('one/late'), space('two/late')] as const;
const NEW = 3;
const PLAN: CopyPlan = { group: NEW, sources: [1, 2], counts: [4, 2], isTaken: (one) => one.includes('/') && one !== MAP_SPACE };
const SEAL: SpaceEntries = { space: MAP_SPACE, entries: [entry(1, { effects: [put('seal', { id: 'seal', seal: 7 }, 'seal')] })] };

const changes = (from: number, count: number): CommitEntry[] => Array.from({ length: count }, (_, i) =>
  entry(from + i, { replica: `r${from + i}`, effects: [put('a', { n: from + i }), gone(`b${from + i - 1}`), put(`b${from + i}`, { n: i })] }));

/** The files of one node, with the sources 1 and 2. */
class Disk {
  abandoned = 0;
  readonly folder = mkdtempSync(join(tmpdir(), 'oxbow-copies-'));
  readonly states: StateFile;
  readonly one: LmdbStore;
  readonly two: LmdbStore;
  readonly copies: GroupCopies;

  constructor(options: Partial<StateFileOptions> = {}) {
    this.states = new StateFile({
      kind: 'partitions', path: this.folder, applyDelayMs: 1, keptEntriesMax: 3, ...options,
      abandoned: () => (this.abandoned += 1),
    });
    [this.one, this.two] = [this.states.store(1), this.states.store(2)];
    this.copies = new GroupCopies({ system: this.states, states: this.states, logger: silentLogger });
    disks.push(this);
  }

  async fill(): Promise<this> {
    const batches = (...spaces: SpaceId[]): SpaceEntries[] => spaces.map((one) => ({ space: one, entries: changes(1, 4) }));
    await apply(this.one, 1, batches(STILL, KEPT, BUSY, WILD), 100);
    await apply(this.two, 1, batches(ERASED, OTHER), 110);
    return this;
  }

  async change(): Promise<void> {
    await apply(this.one, 2, [
      { space: BUSY, entries: changes(5, 2) },
      // More commits than the state keeps.
      { space: WILD, entries: changes(5, 9) },
      { space: LATE[0], entries: changes(1, 2) },
    ], 200);
    await apply(this.two, 2, [{ space: LATE[1], entries: changes(1, 1) }], 210);
    await apply(this.two, 3, [{ space: ERASED, entries: [], erasure: { space: ERASED, what: 'space', at: 9 } }], 220);
  }

  async seal(): Promise<void> {
    await apply(this.one, 5, [SEAL], 310);
    await apply(this.two, 5, [SEAL], 300);
  }

  round(seal?: number): Promise<RoundEnd | undefined> {
    return new Promise((done) => this.copies.copy({ ...PLAN, seal }, done));
  }
}

const disks: Disk[] = [];
afterEach(async () => {
  for (const { states, folder } of disks.splice(0)) {
    for (const group of [1, 2, NEW]) {
      const store = states.opened(group);
      if (store !== undefined) await close(store);
    }
    await new Promise<void>((done) => states.close(done));
    rmSync(folder, { recursive: true, force: true });
  }
});

const digestOf = (store: StateStore): Promise<string | undefined> => new Promise((resolve, reject) => {
  store.exportState((snapshot?: StateExport, error?: Error) => {
    if (snapshot === undefined) return reject(error ?? new Error('no snapshot'));
    snapshot.sharedDigest((hex, why) => {
      snapshot.close();
      if (why === undefined) resolve(hex);
      else reject(why);
    });
  });
});

test('all nodes get the same copy of several sources, whenever they prepared it, and it takes the next commit', async () => {
  const digests = new Set<string | undefined>();
  for (const [when, keptEntriesMax] of [['before', 3], ['after', 3], ['never', 2]] as const) {
    const disk = await new Disk({ keptEntriesMax }).fill();
    if (when === 'before') expect(await disk.round()).toBe('prepared');
    await disk.change();
    if (when === 'after') expect(await disk.round()).toBe('prepared');
    expect(disk.abandoned).toBe(0);
    await disk.seal();
    expect(await disk.round(7)).toBe('copied');
    // The file must be written anew, because it may still have rows of the erased space.
    expect(disk.abandoned > 0).toBe(when === 'before');
    const store = disk.states.store(NEW);
    expect(await opened(store)).toMatchObject({ appliedSlot: 1, isBound: false, timestampUs: 310 });
    for (const one of [STILL, BUSY, WILD, ERASED, OTHER, ...LATE]) {
      expect(await load(store, one), one).toEqual(await mustLoad(one.startsWith('one') ? disk.one : disk.two, one));
    }
    expect([await load(store, KEPT), await load(store, MAP_SPACE)]).toEqual([undefined, undefined]);
    await apply(store, 2, [{ space: STILL, entries: changes(5, 1) }, { space: space('new'), entries: changes(1, 1) }]);
    expect((await mustLoad(store, STILL)).head.csn).toBe(5);
    digests.add(await digestOf(store));
  }
  expect(digests.size).toBe(1);
});

test('a copy is not complete before all sources have the seal, nor after one has deleted its spaces', async () => {
  const disk = new Disk();
  expect(await disk.round(), 'without the counted spaces').toBe('behind');
  await disk.fill();
  await apply(disk.one, 4, [SEAL]);
  expect(await disk.round(7)).toBe('behind');
  await apply(disk.two, 4, [SEAL]);
  expect(await disk.round(8)).toBe('behind');
  const old = await disk.one.read((view) => findOldCopies(view, (one) => PLAN.isTaken(one, 1)));
  expect(old).toEqual({ spaces: [BUSY, STILL, WILD], isLast: true });
  await apply(disk.one, 5, [{ space: BUSY, entries: [], isMoved: true }]);
  expect((await disk.one.read((view) => findOldCopies(view, (one) => PLAN.isTaken(one, 1)))).spaces).toEqual([STILL, WILD]);
  expect(await disk.round(7)).toBe('gone');
  expect(await disk.states.stored()).toEqual([1, 2]);
});

test('the new group has the past of its sources, also what came after the early copy', async () => {
  const disk = await new Disk({ historyMs: 1_000_000 }).fill();
  await disk.round();
  await disk.change();
  await disk.seal();
  expect(await disk.round(7)).toBe('copied');
  const store = disk.states.store(NEW);
  for (const one of [STILL, BUSY, WILD, ERASED, ...LATE]) {
    for (const atUs of [50, 150, 205, 250]) {
      const source = one.startsWith('one') ? disk.one : disk.two;
      expect(await readPast(store, one, atUs), `${one} at ${atUs}`).toEqual(await readPast(source, one, atUs));
    }
  }
  expect(await readPast(store, BUSY, 150)).toMatchObject({ rows: [{ row: { n: 4 } }, { key: expect.stringContaining('b4') as unknown }] });
  expect(await readPast(store, ERASED, 150)).toEqual({ kind: 'missing', sinceUs: 220 });
});

/** Completes the copy. The new group then gets commits at 400 and 500. */
async function begun(disk: Disk): Promise<LmdbStore> {
  expect(await disk.round(7)).toBe('copied');
  const store = disk.states.store(NEW);
  await opened(store);
  await apply(store, 2, [{ space: BUSY, entries: changes(5, 1) }], 400);
  await apply(store, 3, [{ space: BUSY, entries: changes(6, 1) }], 500);
  return store;
}

test('a node that copies late keeps the first commits of the new group under their own time', async () => {
  const disk = await new Disk({ historyMs: 1_000_000, isTimed: true }).fill();
  await disk.seal();
  await apply(disk.one, 6, [{ space: KEPT, entries: changes(5, 1) }], 900);
  const store = await begun(disk);
  for (const [atUs, n] of [[399, 4], [400, 5], [499, 5], [500, 6]] as const) {
    expect(await readPast(store, BUSY, atUs), `at ${atUs}`).toMatchObject({ rows: [{ row: { n } }, {}] });
  }
});

test('if the past of a late copy begins after the first commits of the new group, it begins with them all', async () => {
  const disk = await new Disk({ historyMs: 1_000_000, isTimed: true }).fill();
  await disk.seal();
  // After a commit without a timestamp, the past begins with the next entry.
  await apply(disk.one, 6, [{ space: KEPT, entries: changes(5, 1) }]);
  await apply(disk.one, 7, [{ space: KEPT, entries: changes(6, 1) }], 900);
  const store = await begun(disk);
  const found = await readPast(store, BUSY, 500);
  const sinceUs = found.kind === 'missing' ? found.sinceUs : 500;
  expect(await readPast(store, BUSY, sinceUs)).toMatchObject({ rows: [{ row: { n: 6 } }, {}] });
});

test('a source without spaces takes no past from the spaces of the others', async () => {
  const disk = new Disk({ historyMs: 1_000_000, isTimed: true });
  await apply(disk.one, 1, [{ space: BUSY, entries: changes(1, 4) }], 100);
  await apply(disk.one, 2, [{ space: BUSY, entries: changes(5, 1) }, SEAL], 200);
  // The first seal has no timestamp, so the past of this source begins with the second one.
  await apply(disk.two, 1, [SEAL]);
  await apply(disk.two, 2, [{ space: MAP_SPACE, entries: [entry(2)] }], 300);
  expect(await new Promise((done) => disk.copies.copy({ ...PLAN, counts: [1, 0], seal: 7 }, done))).toBe('copied');
  expect(await readPast(disk.states.store(NEW), BUSY, 150)).toMatchObject({ rows: [{ row: { n: 4 } }, {}] });
});

test('a large copy goes on when the file is written anew meanwhile', async () => {
  const disk = await new Disk().fill();
  const text = 'x'.repeat(20_000);
  await apply(disk.one, 2, [{
    space: BUSY,
    entries: Array.from({ length: 40 }, (_, i) => entry(5 + i, { effects: Array.from({ length: 16 }, (_row, k) => put(`k${i}-${k}`, { text })) })),
  }]);
  await disk.seal();
  const first = disk.round();
  expect(await new Promise((done) => disk.states.purge(done))).toBeUndefined();
  await first;
  expect(await disk.round(7)).toBe('copied');
  expect((await mustLoad(disk.states.store(NEW), BUSY)).rows).toHaveLength(642);
});

test('a copy keeps the same commits as its source, even if the source has lost one that was not covered', async () => {
  const disk = await new Disk().fill();
  expect(await disk.round()).toBe('prepared');
  await apply(disk.one, 2, [{ space: BUSY, entries: changes(5, 1) }], 200);
  const coverage = coverageEffect({ since: 0, through: 1 });
  await apply(disk.one, 3, [{ space: BUSY, entries: [entry(6, { effects: [coverage] })] }], 210);
  await disk.seal();
  expect(await disk.round(7)).toBe('copied');
  const { entries } = await mustLoad(disk.states.store(NEW), BUSY);
  expect(entries.map(({ csn }) => csn)).toEqual([4, 5, 6]);
});
