/**
 * Copies the spaces of a new group out of the states of its sources (regrouper.ts). Every node does
 * that for itself. The results are equal on all nodes, like the states from which they are made.
 *
 * A space keeps everything: its rows, their past, its newest commits, and the ledger, which keeps
 * updates from being executed twice. Only its number changes, because each state numbers its spaces
 * from 1. The keys of its records contain the number, and checksums cover the keys, so the
 * checksums change, too.
 *
 * The copy is made in rounds, and each round adds only the commits that have come since the last
 * one. Clients wait only for the round after the seals. A round may be cut off at any `yield`.
 */
import {
  appliedEntry, decodeEntry, invariant, type CommitEntry, type SpaceId,
} from '@oxbow/sdk/internal';
import { MapRows } from '../cluster/placement/map-app.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import type { MovedSpaces } from '../space/store/moved-spaces.js';
import type { StorePlace } from '../space/store/state-store.js';
import {
  entryKey, formerKey, isSpaceKey, metaKey, OF_SPACE, renumbered, rowKey, spaceKey, spaceOf, SPACES,
  spanOf,
} from '../store/records/store-keys.js';
import { loadSpace } from '../store/records/store-load.js';
import {
  damaged, openRecord, readSpaceRecord, sealBytes, sealOf, sealOfBytes,
  type PutRecord, type RecordView, type SpaceRecord,
} from '../store/records/store-records.js';
import { formerOf, writeRun } from '../store/records/store-writes.js';
import { readUnsettled } from '../store/records/unsettled-records.js';
import { spaceOfRecord } from '../transactions/log-records.js';
import { CopiedPast, type SourcePast } from './copied-past.js';

export interface CopyPlan {
  /** The new group. */
  readonly group: number;
  readonly sources: readonly number[];
  /** See `Intention.counts`. */
  readonly counts: readonly number[];
  /** Whether the new group gets the space from this source. */
  readonly isTaken: (space: SpaceId, source: number) => boolean;
  /** Set for the last round: the states of all sources must include the seal with this number. */
  readonly seal?: number | undefined;
}

export type RoundEnd =
  /** The copy has all commits that the sources had, apart from the spaces after `counts`. */
  | 'prepared'
  /** The copy is complete. */
  | 'copied'
  /** The state of a source lacks its seal, or spaces that were counted. Try again. */
  | 'behind'
  /** A source has deleted the spaces. This node must get them from other members of the group. */
  | 'gone'
  /** Delete the copy, and begin a new one. */
  | 'outdated';

/** The unfinished state of the new group. `view` has what earlier rounds have put. */
export interface CopyTarget {
  readonly view: RecordView;
  readonly put: PutRecord;
  /** Called before the copy of a space is deleted. It may have rows that an operator has erased. */
  readonly dropped: () => void;
}

/** The driver runs `read` on a snapshot of the source's state, before it continues the round. */
export interface SourceReading {
  readonly source: number;
  readonly read: (view: RecordView, place: StorePlace) => Generator<undefined, void>;
}

interface Found {
  readonly space: SpaceId;
  readonly record: SpaceRecord;
}

interface Copying {
  readonly view: RecordView;
  readonly past: SourcePast;
  readonly target: CopyTarget;
}

/** How many records are read or written before other work gets its turn. */
const AT_ONCE = 64;

/** One copy, through all its rounds. */
export class SpaceCopies {
  readonly #past = new CopiedPast();

  /** The log of the new group continues above this timestamp. 0: the sources have none. */
  get timestampUs(): number {
    return this.#past.timestampUs;
  }

  /** Errors of the readings: `store-damaged`. */
  *round(plan: CopyPlan, target: CopyTarget): Generator<SourceReading, RoundEnd> {
    const { sources, counts, seal } = plan;
    const copiedPast = this.#past;
    const round: { spaces: number; end?: RoundEnd } = { spaces: 0 };
    /** The places of those sources that have got spaces since they were counted. */
    const grown = new Set<number>();
    const reading = (at: number, isLate: boolean): SourceReading => ({
      source: sources[at] ?? 0,
      *read(view, place) {
        const [source, count] = [sources[at] ?? 0, counts[at] ?? 0];
        const past = copiedPast.of(at, view, place);
        const found = past === undefined
          ? 'outdated' : yield* spacesToCopy(view, plan, source, count);
        if (typeof found === 'string') round.end = found;
        if (typeof found === 'string' || past === undefined) return;
        if (found.length > 0) past.count();
        for (const one of found) {
          if (one.record.number > count) grown.add(at);
          if (one.record.number > count !== isLate) continue;
          round.spaces += 1;
          yield* copySpace(one, round.spaces, { view, past, target });
        }
      },
    });
    for (const at of sources.keys()) {
      yield reading(at, false);
      if (round.end !== undefined) return round.end;
    }
    if (seal === undefined) return 'prepared';
    for (const at of [...grown]) {
      yield reading(at, true);
      if (round.end !== undefined) return round.end;
    }
    const key = metaKey('spaces');
    target.put(key, sealBytes(key, String(round.spaces)));
    copiedPast.finish(target.put);
    return 'copied';
  }
}

/** In the order of their numbers, because all nodes must give them the same new ones. */
function* spacesToCopy(
  view: RecordView, { isTaken, seal }: CopyPlan, source: number, count: number,
): Generator<undefined, readonly Found[] | 'behind' | 'gone'> {
  if (countSpaces(view) < count) return 'behind';
  if (seal !== undefined) {
    const rows = new MapRows();
    rows.take((yield* loadSpace(view, MAP_SPACE))?.rows ?? []);
    if (rows.seal < seal) return 'behind';
    const isOpen = readUnsettled(view).some((record) => isTaken(spaceOfRecord(record), source));
    invariant(!isOpen, 'a space moves only when its transactions are settled');
  }
  const found: Found[] = [];
  for (const one of spacesIn(view)) {
    yield;
    if (!isTaken(one.space, source)) continue;
    if (one.record.isMoved === true) return 'gone';
    found.push(one);
  }
  return found.sort((a, b) => a.record.number - b.record.number);
}

function* copySpace(found: Found, number: number, copying: Copying): Generator<undefined, void> {
  const { space, record } = found;
  const { view, put, dropped } = copying.target;
  const before = formerOf(view).space(space);
  yield;
  if (before?.csn === record.csn) return;
  // If the commits in between are deleted, an operator may have erased rows, too.
  const hasCommits = before !== undefined && before.csn < record.csn &&
    before.first <= record.first && record.first <= before.csn;
  if (hasCommits) return yield* addCommits(found, before, copying);
  // A round that was cut off may have left records without the one that describes the space.
  const left = [...OF_SPACE, 'former' as const].flatMap((kind) => {
    const { start, end } = spanOf(kind, number);
    return Array.from(view.range(start, end), ({ key }) => Buffer.from(key));
  });
  if (left.length > 0) dropped();
  for (const key of before === undefined ? left : [spaceKey(space), ...left]) put(key, null);
  yield* copyRecords(found, number, copying);
}

function* addCommits(
  { space, record }: Found, before: SpaceRecord, { view, past, target }: Copying,
): Generator<undefined, void> {
  const entries: CommitEntry[] = [];
  const changed = new Map<string, Buffer>();
  const { end } = spanOf('entry', record.number);
  for (const { key, value } of view.range(entryKey(record.number, before.csn + 1), end)) {
    const entry = decodeEntry(openRecord(key, value));
    entries.push(entry);
    for (const row of past.isKept ? appliedEntry(entry).rows : []) {
      const place = rowKey(record.number, row.table, row.key);
      changed.set(place.toString('latin1'), place);
    }
    yield;
  }
  for (const row of changed.values()) {
    const span = { start: formerKey(row, 0), end: formerKey(row, Infinity) };
    yield* past.copy(span, before.number, target.put);
  }
  const bounds = {
    keptEntriesMax: record.csn - record.first + 1, keptCharsMax: Infinity, factor: 1, isExact: true,
  };
  const run = { batches: [{ space, entries }], spaces: 0 };
  let after = before;
  yield* writeRun(run, formerOf(target.view), bounds, (key, value) => {
    if (value !== null && isSpaceKey(key)) after = readSpaceRecord(key, value.toString());
    target.put(key, value);
  });
  const isWhole = after.csn === record.csn && after.count === record.count &&
    after.first === record.first && after.chars === record.chars;
  if (!isWhole) throw damaged('the newest commits of the space do not match its records');
}

function* copyRecords(
  { space, record }: Found, number: number, { view, past, target: { put } }: Copying,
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
  yield* past.copy(spanOf('former', record.number), number, put);
  const key = spaceKey(space);
  put(key, sealBytes(key, JSON.stringify({ ...record, number, sum })));
}

/** How many spaces the state has ever had. Errors: `store-damaged`. */
export function countSpaces(view: RecordView): number {
  const key = metaKey('spaces');
  const value = view.get(key);
  return value === undefined ? 0 : Number(openRecord(key, value));
}

/** Whether the state has any space apart from the map. Errors: `store-damaged`. */
export function* hasSpaces(view: RecordView): Generator<undefined, boolean> {
  yield;
  for (const { space } of spacesIn(view)) if (space !== MAP_SPACE) return true;
  return false;
}

/** How much is deleted in one transaction. Other commits wait for its end. */
const RECORDS_MAX = 20_000;
const SPACES_MAX = 500;

/**
 * Finds old copies of spaces that another group has now. The result is small enough for one
 * transaction. If there are none left, it has no spaces. Errors: `store-damaged`.
 */
export function* findOldCopies(
  view: RecordView, isOld: (space: SpaceId) => boolean,
): Generator<undefined, MovedSpaces> {
  const spaces: SpaceId[] = [];
  let records = 0;
  for (const { space, record } of spacesIn(view)) {
    yield;
    if (record.isMoved === true || space === MAP_SPACE || !isOld(space)) continue;
    const isMuch = records >= RECORDS_MAX || spaces.length >= SPACES_MAX;
    if (isMuch) return { spaces, isLast: false };
    spaces.push(space);
    records += record.count + record.csn - record.first;
  }
  return { spaces, isLast: true };
}

function* spacesIn(view: RecordView): Generator<Found> {
  for (const { key, value } of view.range(SPACES.start, SPACES.end)) {
    // reason: the store writes such a key only for a valid name.
    yield { space: spaceOf(key) as SpaceId, record: readSpaceRecord(key, value) };
  }
}
