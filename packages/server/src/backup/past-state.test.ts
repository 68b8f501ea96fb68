import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { CommitEntry, Effect, SpaceId } from '@oxbow/sdk/internal';
import { randomFor } from '../../../../test/chance.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import type { SpaceEntries, StateStore } from '../space/store/state-store.js';
import {
  apply, close, committing, entry, gone, holding, load, mustLoad, opened, put, sorted, space,
} from '../space/testing/store-calls.js';
import type { StoreOptions } from '../store/lmdb/lmdb-store.js';
import { openLmdbStore } from '../store/lmdb/state-file.js';
import { restoreData } from './backup-data.js';
import { backupBytes } from './backup-file.js';
import { mergeStates } from './merged-state.js';
import { pastWanted } from './past-state.js';

const START_MS = Date.UTC(2026, 0, 2);
/** The timestamp of the nth step of a test. Steps are a second apart. */
const usOf = (step: number): number => (START_MS + step * 1_000) * 1_000 + 1;
const TEAM = space('team');

let folder = '';
let stores: StateStore[] = [];
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-past-'));
});
afterEach(async () => {
  for (const store of stores) await close(store);
  stores = [];
  fs.rmSync(folder, { recursive: true, force: true });
});

function storeIn(path: string, options: Partial<StoreOptions> = {}): StateStore {
  const store = openLmdbStore({ path, applyDelayMs: 0, historyMs: 3_600_000, ...options });
  stores.push(store);
  return store;
}

/** One group of a server. */
class Group {
  readonly store: StateStore;
  readonly #counts = new Map<string, number>();
  #slot = 0;

  constructor(options: Partial<StoreOptions> = {}) {
    this.store = storeIn(fs.mkdtempSync(join(folder, 'state-')), options);
  }

  next(step: number, name: SpaceId, effects: readonly Effect[], replica = 'r1'): CommitEntry {
    const made = entry(this.count(name), { effects, replica, seq: this.count(`${name} ${replica}`) });
    const at = START_MS + step * 1_000;
    return { ...made, at, madeAt: at - 5, timestampUs: usOf(step) };
  }

  commit(step: number, name: SpaceId, effects: readonly Effect[], replica?: string): Promise<void> {
    return this.write(step, { space: name, entries: [this.next(step, name, effects, replica)] });
  }

  erase(step: number, name: SpaceId, what: 'space' | 'history'): Promise<void> {
    this.count(name, what === 'space' ? 2 : 1);
    const erasure = { space: name, what, at: START_MS + step * 1_000 };
    return this.write(step, { space: name, entries: [], erasure });
  }

  write(step: number, batch: SpaceEntries): Promise<void> {
    return apply(this.store, ++this.#slot, [batch], usOf(step));
  }

  count(name: string, more = 1): number {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + more);
    return this.#counts.get(name) ?? 0;
  }

  async snapshot(): Promise<StateExport> {
    await opened(this.store);
    return new Promise((resolve, reject) => this.store.exportState((snapshot, error) =>
      (snapshot === undefined ? reject(error ?? new Error('none')) : resolve(snapshot)), true));
  }
}

/** Backs the groups up as they were at this step, and restores them. */
async function restoredAt(step: number, [zero, ...others]: [Group, ...Group[]], only?: SpaceId) {
  const past = pastWanted(usOf(step), START_MS + 1_000_000, only);
  const { snapshot, caution } = await mergeStates(
    [await zero.snapshot(), ...await Promise.all(others.map((group) => group.snapshot()))], { past });
  const data = fs.mkdtempSync(join(folder, 'restored-'));
  await restoreData({ name: 'past', bytes: backupBytes(snapshot, { takenAt: '' }) }, data);
  return { caution, store: storeIn(join(data, 'state')) };
}

const rowsIn = async (store: StateStore, name: SpaceId): Promise<string> =>
  (await mustLoad(store, name)).rows.map(({ key, row }) => `${key}=${String(row['n'])}`).join(' ');

test('a backup of a moment has the rows, ledgers and commits that the groups had then', async () => {
  const groups: [Group, Group] = [new Group(), new Group()];
  const names = ['a', 'b', 'c', 'late', 'later'].map(space);
  const groupOf = (name: SpaceId): Group => (names.indexOf(name) % 2 === 0 ? groups[0] : groups[1]);
  const keys = ['k', 'k1', 'k2', 'é', 'x'.repeat(2_000), `${'x'.repeat(2_000)}y`];
  const draws = randomFor('past');
  const random = (count: number): number => draws.uint32() % count;
  const seen = new Map<number, unknown[]>();
  for (let step = 1; step <= 90; step++) {
    const name = names[random(Math.min(names.length, 1 + Math.floor(step / 12)))] ?? TEAM;
    const effects = [...new Set([random(6), random(6)])].map((at) => keys[at] ?? '')
      .map((key) => (random(3) === 0 ? gone(key) : put(key, { n: step }, random(4) === 0 ? 'other' : 'item')));
    await groupOf(name).commit(step, name, effects, `r${random(1 + Math.floor(step / 15))}`);
    if (step % 18 === 0 || step === 1) {
      seen.set(step, await Promise.all(names.map((one) => load(groupOf(one).store, one))));
    }
  }
  expect(seen.get(18)).toContain(undefined);
  for (const [step, then] of seen) {
    const { store, caution } = await restoredAt(step, groups);
    expect(await Promise.all(names.map((name) => load(store, name))), `step ${step}`).toEqual(then);
    expect(caution).toBeUndefined();
  }
  const { store } = await restoredAt(54, groups, space('c'));
  expect(await Promise.all(names.map((name) => load(store, name))))
    .toEqual(seen.get(54)?.map((stored, at) => (at === 2 ? stored : undefined)));
});

test('if the kept commits do not reach back to the moment, the ledger still goes back to it', async () => {
  const group = new Group({ keptEntriesMax: 3 });
  for (const [at, replica] of ['r1', 'r2', 'r1', 'r1', 'r3', 'r1'].entries()) {
    await group.commit(at + 1, TEAM, [put(replica, { n: at + 1 })], replica);
  }
  const { store } = await restoredAt(2, [group]);
  expect(await rowsIn(store, TEAM)).toBe('r1=1 r2=2');
  const { ledger, entries, head } = sorted(await mustLoad(store, TEAM));
  expect(ledger.map(({ replica, seq }) => `${replica}/${seq}`)).toEqual(['lifter/1', 'r1/1', 'r2/1']);
  expect(entries).toMatchObject([{ csn: 3, effects: [], id: { replica: 'lifter' } }]);
  expect(head.at).toBe(START_MS + 2_000);
  await apply(store, 7, [{ space: TEAM, entries: [entry(4, { seq: 2, effects: [put('r1', { n: 7 })] })] }]);
  expect(await rowsIn(store, TEAM)).toBe('r1=7 r2=2');
});

test('data that was erased after the moment does not come back, and the backup names those spaces', async () => {
  const group = new Group();
  const [deleted, forgetful] = [space('deleted'), space('forgetful')];
  for (const name of [TEAM, deleted, forgetful]) await group.commit(1, name, [put('a', { n: 1 })]);
  for (const name of [TEAM, deleted, forgetful]) await group.commit(3, name, [put('a', { n: 3 })]);
  await group.erase(4, deleted, 'space');
  await group.erase(5, forgetful, 'history');
  const afterDeletion = await mustLoad(group.store, deleted);
  for (const name of [deleted, forgetful]) await group.commit(6, name, [put('a', { n: 6 })]);

  const { store, caution } = await restoredAt(2, [group]);
  expect(caution).toMatch(/right after that: 'deleted', 'forgetful'\.$/);
  expect(await Promise.all([TEAM, deleted, forgetful].map((name) => rowsIn(store, name)))).toEqual(['a=1', '', 'a=3']);
  expect(await mustLoad(store, deleted)).toMatchObject({
    deleted: afterDeletion.deleted, entries: afterDeletion.entries,
    ledger: [{ replica: 'lifter', seq: 1 }, { replica: 'r1', seq: 2, user: '*' }],
  });
  await expect(restoredAt(2, [group], forgetful)).rejects.toMatchObject({
    code: 'history-missing', message: expect.stringContaining("'forgetful' was erased at 2026-01-02T00:00:05") as string,
  });
  expect((await restoredAt(5, [group])).caution).toBeUndefined();
});

test('an update that only its home has committed yet is in all its spaces from its timestamp on, and in none before', async () => {
  const groups: [Group, Group] = [new Group(), new Group()];
  const [home, other] = groups;
  const held = space('held');
  await home.commit(1, TEAM, [put('money', { n: 10 })]);
  await other.commit(1, held, [put('money', { n: 0 })]);
  await other.write(2, { space: held, entries: [], records: [holding(held, TEAM, 2, [put('money', { n: 3 })])] });
  await home.write(3, {
    space: TEAM, entries: [home.next(3, TEAM, [put('money', { n: 7 })])],
    records: [{ ...committing(TEAM, '1', { held: 2 }), timestamp: usOf(3) }],
  });
  await home.commit(5, TEAM, [put('z', { n: 5 })]);
  for (const [step, money] of [[2, ['money=10', 'money=0']], [3, ['money=7', 'money=3']]] as const) {
    const { store } = await restoredAt(step, groups);
    expect([await rowsIn(store, TEAM), await rowsIn(store, held)]).toEqual(money);
  }
});

test('commits with a wrong date in the future count as earlier than a moment after the server has left that date', async () => {
  const group = new Group();
  await group.commit(1, TEAM, [put('a', { n: 1 })]);
  await group.commit(100_000, TEAM, [put('a', { n: 2 })]);
  await group.commit(20, space('other'), []);
  await group.commit(22, TEAM, [put('a', { n: 3 })]);
  const { store } = await restoredAt(21, [group]);
  expect(await mustLoad(store, TEAM)).toMatchObject({ rows: [{ row: { n: 2 } }], ledger: [{ seq: 2 }] });
});

test('a moment in the future is refused, and so is one that a group has not kept', async () => {
  const [keeping, plain] = [new Group(), new Group({ historyMs: 0 })];
  await keeping.commit(1, TEAM, [put('a', { n: 1 })]);
  await plain.commit(3, space('other'), [put('a', { n: 1 })]);
  await expect(restoredAt(1_001, [keeping])).rejects.toMatchObject({
    code: 'bad-moment', message: expect.stringContaining('is in the future') as string,
  });
  await expect(restoredAt(2, [keeping, plain])).rejects.toMatchObject({
    code: 'history-off', message: expect.stringContaining('--history') as string,
  });
  // Nothing has changed since, so no past is needed.
  expect(await rowsIn((await restoredAt(3, [keeping, plain])).store, space('other'))).toBe('a=1');
});

test('a moment from before --history was switched on is refused with the first one that is known', async () => {
  const path = join(folder, 'state');
  const made = new Group();
  const commit = (store: StateStore, step: number): Promise<void> => apply(
    store, step, [{ space: TEAM, entries: [made.next(step, TEAM, [put('a', { n: step })])] }], usOf(step));
  const before = openLmdbStore({ path, applyDelayMs: 0 });
  for (const step of [1, 2]) await commit(before, step);
  await close(before);
  const group = Object.assign(new Group(), { store: storeIn(path, { isTimed: true }) });
  await commit(group.store, 3);
  await expect(restoredAt(1, [group])).rejects.toMatchObject({
    code: 'history-missing', message: expect.stringContaining('only from 2026-01-02T00:00:02.000001Z on') as string,
  });
  expect(await rowsIn((await restoredAt(2, [group])).store, TEAM)).toBe('a=2');
});
