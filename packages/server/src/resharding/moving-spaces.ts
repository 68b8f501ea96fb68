/**
 * When an existing cluster is divided into partitions, the spaces of each partition move from group
 * 0 to a group of their own (resharding/division.ts). This file copies them out of the state of
 * group 0. Every node does that for itself. The results are equal on all nodes, like the states
 * from which they are made.
 *
 * A space keeps everything: its rows, its newest commits, and the ledger, which keeps updates from
 * being executed twice. Only its number changes, because each state numbers its spaces from 1. The
 * keys of its records contain the number, and checksums cover the keys, so the checksums change,
 * too.
 *
 * Nobody can write to a space while `copySpaces` copies it. So `prepareSpaces` copies it before
 * that, and `copySpaces` only adds the commits that have come since.
 */
import { decodeEntry, invariant, type CommitEntry, type SpaceId } from '@oxbow/sdk/protocol';
import { MapRows } from '../cluster/placement/map-app.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { PartitionMap, type PartitionRow } from '../cluster/placement/partition-map.js';
import type { MovedSpaces } from '../space/moved-spaces.js';
import { spaceOfWord } from '../transactions/log-words.js';
import {
  entryKey, isSpaceKey, metaKey, OF_SPACE, renumbered, spaceKey, spaceOf, SPACES, spanOf,
} from '../store/records/store-keys.js';
import { loadSpace } from '../store/records/store-load.js';
import {
  damaged, openRecord, readSpaceRecord, sealBytes, sealOf, sealOfBytes,
  type PutRecord, type RecordView, type SpaceRecord,
} from '../store/records/store-records.js';
import { formerOf, writeRun } from '../store/records/store-writes.js';
import { readUnsettled } from '../store/records/unsettled-records.js';

/** Writes a record into the state of a group. `value` null deletes it. */
export type PutInGroup = (group: number, key: Buffer, value: Buffer | null) => void;

/** What `prepareSpaces` has written for a partition. */
export interface PreparedCopy extends RecordView {
  /** Called before the copy of a space is deleted, because it is too old. */
  readonly dropped?: () => void;
}

export interface MovedGroups {
  /** The states of these groups are complete. */
  readonly copied: ReadonlySet<number>;
  /**
   * Group 0 has deleted the spaces of these groups already. This node must get them from other
   * members of the groups.
   */
  readonly gone: ReadonlySet<number>;
}

interface Found {
  readonly space: SpaceId;
  readonly record: SpaceRecord;
}

/** How many records are read or written before other work gets its turn. */
const AT_ONCE = 64;

/**
 * Copies the spaces of these groups. `view`: the state of group 0, which includes the map of the
 * partitions. If a group is not in this map yet, the state may also lack the last commits of its
 * spaces. Such groups are left out of the result. `preparedFor` returns what `prepareSpaces` has
 * written for the partition. Errors: `store-damaged`.
 */
export function* copySpaces(
  view: RecordView, groups: ReadonlySet<number>, put: PutInGroup,
  preparedFor: (row: PartitionRow) => PreparedCopy | undefined = () => undefined,
): Generator<undefined, MovedGroups> {
  const map = yield* mapIn(view);
  const found = new Map<number, Found[]>();
  const prepared = new Map<number, PreparedCopy | undefined>();
  for (const row of map.rows) {
    if (!groups.has(row.group)) continue;
    found.set(row.group, []);
    prepared.set(row.group, preparedFor(row));
  }
  for (const word of readUnsettled(view)) {
    const isMoving = found.has(map.groupOf(spaceOfWord(word)));
    invariant(!isMoving, 'a space moves only when its transactions are settled');
  }
  const gone = new Set<number>();
  for (const { space, record } of spacesIn(view)) {
    yield;
    const group = map.groupOf(space);
    if (record.isMoved === true) gone.add(group);
    else found.get(group)?.push({ space, record });
  }
  for (const [group, spaces] of found) {
    if (gone.has(group)) continue;
    yield* copyAll(view, spaces, (key, value) => put(group, key, value), prepared.get(group));
  }
  const asked = [...found.keys()];
  return {
    copied: new Set(asked.filter((group) => !gone.has(group))),
    gone: new Set(asked.filter((group) => gone.has(group))),
  };
}

/**
 * Copies the spaces of partitions that are still in group 0. Clients may write to them meanwhile.
 * `put` gets the number of the partition instead of that of a group. Errors: `store-damaged`.
 */
export function* prepareSpaces(
  view: RecordView, partitions: ReadonlySet<number>, put: PutInGroup,
): Generator<undefined, void> {
  const map = yield* mapIn(view);
  const found = new Map([...partitions].map((partition): [number, Found[]] => [partition, []]));
  for (const one of spacesIn(view)) {
    yield;
    const partition = map.partitionOf(one.space);
    const isHere = partition !== undefined && one.record.isMoved !== true;
    if (isHere) found.get(partition)?.push(one);
  }
  for (const [partition, spaces] of found) {
    yield* copyAll(view, spaces, (key, value) => put(partition, key, value));
  }
}

function* copyAll(
  view: RecordView, spaces: Found[], put: PutRecord, prepared?: PreparedCopy,
): Generator<undefined, void> {
  // All nodes must give the same numbers. New spaces come last, so those of a prepared copy keep
  // their numbers.
  spaces.sort((a, b) => a.record.number - b.record.number);
  for (const [at, one] of spaces.entries()) {
    const isDone = prepared !== undefined && (yield* bringUpToDate(view, one, prepared, put));
    if (!isDone) yield* copySpace(view, one, at + 1, put);
  }
  const key = metaKey('spaces');
  put(key, sealBytes(key, String(spaces.length)));
}

/**
 * Adds the newest commits to a prepared copy of the space. Returns false if there is none, or if
 * the commits between are deleted. An operator may then have erased rows, too. So this deletes the
 * prepared copy.
 */
function* bringUpToDate(
  view: RecordView, { space, record }: Found, prepared: PreparedCopy, put: PutRecord,
): Generator<undefined, boolean> {
  const former = formerOf(prepared);
  const before = former.space(space);
  if (before === undefined) return false;
  if (before.csn === record.csn) return true;
  if (record.first > before.csn) {
    prepared.dropped?.();
    let done = 0;
    for (const kind of OF_SPACE) {
      for (const { key } of former.range(spanOf(kind, before.number))) {
        put(Buffer.from(key), null);
        done += 1;
        if (done % AT_ONCE === 0) yield;
      }
    }
    return false;
  }
  const entries: CommitEntry[] = [];
  const [start, { end }] = [entryKey(record.number, before.csn + 1), spanOf('entry', record.number)];
  for (const { key, value } of view.range(start, end)) {
    entries.push(decodeEntry(openRecord(key, value)));
    yield;
  }
  const bounds = { keptEntriesMax: record.csn - record.first + 1, keptCharsMax: Infinity };
  let after = before;
  yield* writeRun({ batches: [{ space, entries }], spaces: 0 }, former, bounds, (key, value) => {
    if (value !== null && isSpaceKey(key)) after = readSpaceRecord(key, value.toString());
    put(key, value);
  });
  const isWhole = after.csn === record.csn && after.count === record.count &&
    after.first === record.first && after.chars === record.chars;
  if (!isWhole) throw damaged('the newest commits of the space do not match its records');
  return true;
}

function* copySpace(
  view: RecordView, { space, record }: Found, number: number, put: PutRecord,
): Generator<undefined, void> {
  const former = { count: 0, sum: 0, entries: 0 };
  let sum = 0;
  let done = 0;
  for (const kind of OF_SPACE) {
    const { start, end } = spanOf(kind, record.number);
    for (const { key, value } of view.range(start, end)) {
      const copy = renumbered(key, number);
      const sealed = sealBytes(copy, openRecord(key, value));
      put(copy, sealed);
      done += 1;
      if (done % AT_ONCE === 0) yield;
      if (kind === 'entry') {
        former.entries += 1;
        continue;
      }
      former.count += 1;
      former.sum = (former.sum + sealOf(value)) >>> 0;
      sum = (sum + sealOfBytes(sealed)) >>> 0;
    }
  }
  const isWhole = former.count === record.count && former.sum === record.sum &&
    former.entries === record.csn - record.first + 1;
  if (!isWhole) throw damaged('records of the space are missing');
  const key = spaceKey(space);
  put(key, sealBytes(key, JSON.stringify({ ...record, number, sum })));
}

/**
 * For each partition that is still in group 0, by its number: how many bytes its spaces take.
 * Partitions without spaces are left out. Errors: `store-damaged`.
 */
export function* measureSpaces(
  view: RecordView,
): Generator<undefined, ReadonlyMap<number, number>> {
  const map = yield* mapIn(view);
  const sizes = new Map<number, number>();
  const left: (readonly [partition: number, space: number])[] = [];
  for (const { space, record: { number } } of spacesIn(view)) {
    yield;
    const partition = map.partitionOf(space);
    if (partition !== undefined && map.groupOf(space) === 0) left.push([partition, number]);
  }
  for (const [partition, number] of left) {
    let bytes = sizes.get(partition) ?? 0;
    for (const kind of OF_SPACE) {
      const { start, end } = spanOf(kind, number);
      let done = 0;
      for (const { key, value } of view.range(start, end)) {
        bytes += key.length + value.length;
        done += 1;
        if (done % AT_ONCE === 0) yield;
      }
    }
    sizes.set(partition, bytes);
  }
  return sizes;
}

/**
 * Whether the state has any space apart from the map of the partitions. Errors: `store-damaged`.
 */
export function* hasSpaces(view: RecordView): Generator<undefined, boolean> {
  yield;
  for (const { space } of spacesIn(view)) if (space !== MAP_SPACE) return true;
  return false;
}

/**
 * Finds old copies in group 0 of spaces that another group has now. The result is small enough for
 * one transaction. If there are none left, it has no spaces. Errors: `store-damaged`.
 */
export function* findOldCopies(view: RecordView): Generator<undefined, MovedSpaces> {
  const map = yield* mapIn(view);
  const spaces: SpaceId[] = [];
  let records = 0;
  for (const { space, record } of spacesIn(view)) {
    yield;
    if (record.isMoved === true || map.groupOf(space) === 0) continue;
    const isMuch = records >= RECORDS_MAX || spaces.length >= SPACES_MAX;
    if (isMuch) return { spaces, isLast: false };
    spaces.push(space);
    records += record.count + record.csn - record.first;
  }
  return { spaces, isLast: true };
}
/** How much is deleted in one transaction. Other commits wait for its end. */
const RECORDS_MAX = 20_000;
const SPACES_MAX = 500;

function* mapIn(view: RecordView): Generator<undefined, PartitionMap> {
  const stored = yield* loadSpace(view, MAP_SPACE);
  const rows = new MapRows();
  rows.take(stored?.rows ?? []);
  return new PartitionMap(rows.map ?? { partitions: 1, rows: [], together: ['*'] });
}

function* spacesIn(view: RecordView): Generator<Found> {
  for (const { key, value } of view.range(SPACES.start, SPACES.end)) {
    // reason: the store writes such a key only for a valid name.
    yield { space: spaceOf(key) as SpaceId, record: readSpaceRecord(key, value) };
  }
}
