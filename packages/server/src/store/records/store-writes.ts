/**
 * Turns several entries of the log into the records that a state store must write or delete. All
 * kinds of stores use this. However the entries were grouped, the records must be the same in the
 * end, because the nodes compare the digests of their states. Only the number of kept commits may
 * differ (`sharedOf`).
 *
 * The records of a space are its rows, its newest commits, and its ledger. The ledger has a line
 * for each replica, which says which of its updates was executed last.
 */
import {
  COVERAGE_KEY, FORM_TABLE, invariant, OUTCOME_TABLE, type LedgerLine, type SpaceId,
} from '@oxbow/sdk/internal';
import { firstUncoveredCsn } from '../../space/ledger/outcomes.js';
import { ANY_USER, deletionBy, erasureEntry, type Erasure } from '../../space/store/erasure.js';
import { SERVER_REPLICA } from '../../space/running/migrate.js';
import { keptFactorOf } from '../../space/store/recent-log.js';
import type { SpaceEntries } from '../../space/store/state-store.js';
import { gatherChanges, type SpaceChanges } from './state-changes.js';
import {
  entryKey, ledgerKey, metaKey, OF_SPACE, rowKey, spaceKey, spanOf, tableOf, type KeySpan,
} from './store-keys.js';
import {
  damaged, matches, openRecord, readSpaceRecord, sealBytes, SEAL_CHARS, sealOf, sealOfBytes,
  type PutRecord, type RecordView, type SpaceRecord,
} from './store-records.js';
import { writeUnsettled } from './unsettled-records.js';

/** The records as they were before the present write. */
export interface Former {
  /** Lists the records whose keys are in this range. */
  range(span: KeySpan): Iterable<{ readonly key: Buffer; readonly value: string }>;
  /** The value of the record with this key. */
  value(key: Buffer): string | undefined;
  /** Only the checksum of the record with this key. Undefined: there is no such record. */
  seal(key: Buffer): number | undefined;
  space(space: SpaceId): SpaceRecord | undefined;
}

export interface RecentBounds {
  readonly keptEntriesMax: number;
  readonly keptCharsMax: number;
  /** What both are multiplied by. By default that depends on the size of the space. */
  readonly factor?: number;
  /** True if even commits are deleted whose outcomes are not in the rows yet. Default: false. */
  readonly isExact?: boolean;
}

export interface Run {
  readonly batches: readonly SpaceEntries[];
  /** How many spaces exist. */
  readonly spaces: number;
}

/**
 * Yields between small pieces of work, so that other work gets its turn. Returns the new spaces, in
 * order. Errors: `invariant`, `store-damaged`, `bad-message`.
 */
export function* writeRun(
  { batches, spaces }: Run, former: Former, bounds: RecentBounds, put: PutRecord,
): Generator<undefined, SpaceId[]> {
  const created: SpaceId[] = [];
  writeUnsettled(batches, viewOf(former), put);
  const erasure = batches[0]?.erasure;
  if (erasure !== undefined) {
    invariant(batches.length === 1, 'an erasure is written alone');
    yield* erase(erasure, former, put);
    return created;
  }
  if (batches[0]?.isMoved === true) {
    for (const { space } of batches) yield* dropMoved(space, former, put);
    return created;
  }
  for (const change of yield* gatherChanges(batches)) {
    const before = former.space(change.space);
    if (before === undefined) created.push(change.space);
    invariant(
      change.entries[0]?.csn === (before?.csn ?? 0) + 1,
      'entries continue where the stored space ends',
    );
    const number = before?.number ?? spaces + created.length;
    new SpaceWrite(number, before, former, put).write(change, bounds);
    yield;
  }
  if (created.length > 0) {
    const key = metaKey('spaces');
    put(key, sealBytes(key, String(spaces + created.length)));
  }
  return created;
}

/**
 * Returns the numbers of spaces after a call of `writeRun`, which has returned `created`. `spaces`:
 * how many spaces existed before.
 */
export function numbersOf(
  former: Former, created: readonly SpaceId[], spaces: number,
): (space: SpaceId) => number | undefined {
  const fresh = new Map(created.map((space, at) => [space, spaces + at + 1]));
  return (space) => fresh.get(space) ?? former.space(space)?.number;
}

/** For records that are read one by one, and not during the same write. */
export const formerOf = (view: RecordView): Former => ({
  range: ({ start, end }) => view.range(start, end),
  value: (key) => view.get(key),
  seal: (key) => {
    const value = view.get(key);
    return value === undefined ? undefined : sealOf(value);
  },
  space: (space) => {
    const key = spaceKey(space);
    const value = view.get(key);
    return value === undefined ? undefined : readSpaceRecord(key, value);
  },
});

const viewOf = (former: Former): RecordView => ({
  get: (key) => former.value(key),
  range: (start, end) => former.range({ start, end }),
});

/**
 * Erases a space, or only what was deleted or overwritten in it. Does nothing if nobody has ever
 * written to the space.
 */
function* erase(erasure: Erasure, former: Former, put: PutRecord): Generator<undefined, void> {
  const { space, what } = erasure;
  const before = former.space(space);
  if (before === undefined) return;
  const { number } = before;
  const ownKey = ledgerKey(number, SERVER_REPLICA);
  const ownLine = former.value(ownKey);
  const entry = erasureEntry(
    erasure, before, ownLine === undefined ? undefined : readLine(ownKey, ownLine));
  for (const { key } of former.range(spanOf('entry', number))) put(key, null);
  yield;
  yield* erasePast(number, former, put);
  const left = what === 'space' ? yield* eraseRows(number, former, put) : before;
  const deleted = what === 'space' ? deletionBy(erasure, entry) : before.deleted;
  const bare: SpaceRecord = {
    ...before, count: left.count, sum: left.sum, first: entry.csn, chars: 0, deleted,
  };
  const [change] = yield* gatherChanges([{ space, entries: [entry] }]);
  invariant(change !== undefined, 'an entry changes its space');
  new SpaceWrite(number, bare, former, put).write(change, ONE_ENTRY);
}

/** Deletes the former values of all rows of a space (former-rows.ts). */
function* erasePast(number: number, former: Former, put: PutRecord): Generator<undefined, void> {
  let done = 0;
  for (const { key } of former.range(spanOf('former', number))) {
    done += 1;
    if (done % ERASED_AT_ONCE === 0) yield;
    put(key, null);
  }
}

const ONE_ENTRY: RecentBounds = { keptEntriesMax: 1, keptCharsMax: Infinity };
/** How many records are erased before other work gets its turn. */
const ERASED_AT_ONCE = 256;

/**
 * Another group has the space now. Deletes all its records here, except the one that describes the
 * space.
 */
function* dropMoved(space: SpaceId, former: Former, put: PutRecord): Generator<undefined, void> {
  const before = former.space(space);
  if (before === undefined || before.isMoved === true) return;
  const { csn, at, lamport, number } = before;
  let done = 0;
  for (const kind of OF_SPACE) {
    for (const { key } of former.range(spanOf(kind, number))) {
      done += 1;
      if (done % ERASED_AT_ONCE === 0) yield;
      put(key, null);
    }
  }
  yield* erasePast(number, former, put);
  const left: SpaceRecord = {
    csn, at, lamport, number, first: 0, chars: 0, count: 0, sum: 0, isMoved: true,
  };
  const key = spaceKey(space);
  put(key, sealBytes(key, JSON.stringify(left)));
}

/**
 * Deletes the rows of a space. One row stays, which says to which version of the app the rows
 * belong. The ledger stays, too, but without the names of users. It keeps old updates from being
 * executed again.
 */
function* eraseRows(
  number: number, former: Former, put: PutRecord,
): Generator<undefined, Pick<SpaceRecord, 'count' | 'sum'>> {
  let [done, count, sum] = [0, 0, 0];
  for (const { key, value } of former.range(spanOf('row', number))) {
    done += 1;
    if (done % ERASED_AT_ONCE === 0) yield;
    if (tableOf(key) !== FORM_TABLE) {
      put(key, null);
      continue;
    }
    count += 1;
    sum = (sum + sealOf(value)) >>> 0;
  }
  for (const { key, value } of former.range(spanOf('ledger', number))) {
    done += 1;
    if (done % ERASED_AT_ONCE === 0) yield;
    const line = readLine(key, value);
    const isOurs = line.replica === SERVER_REPLICA;
    const bare = JSON.stringify({ ...line, user: ANY_USER });
    const kept = isOurs ? Buffer.from(value) : sealBytes(key, bare);
    if (!isOurs) put(key, kept);
    count += 1;
    sum = (sum + sealOfBytes(kept)) >>> 0;
  }
  return { count, sum };
}

/** Errors: `store-damaged`. */
const readLine = (key: Buffer, value: string): LedgerLine =>
  // reason: the checksum proves that the store wrote this text.
  JSON.parse(openRecord(key, value)) as LedgerLine;

class SpaceWrite {
  readonly #number: number;
  readonly #before: SpaceRecord | undefined;
  readonly #former: Former;
  readonly #put: PutRecord;
  #count: number;
  #sum: number;

  constructor(
    number: number, before: SpaceRecord | undefined, former: Former, put: PutRecord,
  ) {
    this.#number = number;
    this.#before = before;
    this.#former = former;
    this.#put = put;
    this.#count = before?.count ?? 0;
    this.#sum = before?.sum ?? 0;
  }

  write(change: SpaceChanges, bounds: RecentBounds): void {
    for (const [table, rows] of change.rows) {
      for (const [key, row] of rows) this.#counted(rowKey(this.#number, table, key), row.text);
    }
    for (const line of change.ledger.values()) {
      this.#counted(ledgerKey(this.#number, line.replica), JSON.stringify(line));
    }
    const { first, chars } = this.#entries(change, bounds);
    const { csn, at, lamport } = change.head;
    const record: SpaceRecord = {
      csn, at, lamport, number: this.#number, first, chars, count: this.#count, sum: this.#sum,
      deleted: this.#before?.deleted,
    };
    const key = spaceKey(change.space);
    this.#put(key, sealBytes(key, JSON.stringify(record)));
  }

  #counted(key: Buffer, text: string | null): void {
    const seal = this.#before === undefined ? undefined : this.#former.seal(key);
    if (seal !== undefined) this.#count -= 1;
    this.#sum = (this.#sum - (seal ?? 0)) >>> 0;
    if (text === null) {
      if (seal !== undefined) this.#put(key, null);
      return;
    }
    const value = sealBytes(key, text);
    this.#count += 1;
    this.#sum = (this.#sum + sealOfBytes(value)) >>> 0;
    this.#put(key, value);
  }

  /**
   * Stores the new commits. Then deletes the oldest ones until the rest is within its limits, or
   * until the next one is not covered.
   */
  #entries(
    change: SpaceChanges,
    { keptEntriesMax, keptCharsMax, factor = keptFactorOf(this.#count), isExact }: RecentBounds,
  ): { first: number; chars: number } {
    const { entries, head } = change;
    const firstNew = entries[0]?.csn ?? head.csn;
    const newChars = entries.reduce((sum, { text }) => sum + text.length, 0);
    let chars = newChars + (this.#before?.chars ?? 0);
    let first = this.#before?.first ?? firstNew;
    const isTooMuch = (): boolean =>
      head.csn - first + 1 > factor * keptEntriesMax || chars > factor * keptCharsMax;
    const uncovered = isTooMuch() && !isExact ? this.#firstUncoveredCsn(change) : undefined;
    while (first < head.csn && first !== uncovered && isTooMuch()) {
      const length = first < firstNew
        ? this.#forget(first) : entries[first - firstNew]?.text.length ?? 0;
      chars = length === undefined ? newChars + this.#storedCharsAfter(first) : chars - length;
      first += 1;
    }
    for (const { csn, text } of entries) {
      if (csn < first) continue;
      const key = entryKey(this.#number, csn);
      this.#put(key, sealBytes(key, text));
    }
    return { first, chars };
  }

  /** A damaged coverage keeps no commit, so that the space stays within its limits. */
  #firstUncoveredCsn({ rows }: SpaceChanges): number | undefined {
    const written = rows.get(OUTCOME_TABLE)?.get(COVERAGE_KEY);
    if (written !== undefined) return firstUncoveredCsn(written.text);
    const key = rowKey(this.#number, OUTCOME_TABLE, COVERAGE_KEY);
    const value = this.#former.value(key);
    const isSound = value !== undefined && matches(key, value);
    return isSound ? firstUncoveredCsn(value.slice(SEAL_CHARS)) : undefined;
  }

  /** Deletes a commit, and returns its length. Undefined: it was damaged, so that is not known. */
  #forget(csn: number): number | undefined {
    const key = entryKey(this.#number, csn);
    const value = this.#former.value(key);
    if (value === undefined) throw damaged('an entry of the kept log is missing');
    this.#put(key, null);
    return matches(key, value) ? value.length - SEAL_CHARS : undefined;
  }

  #storedCharsAfter(csn: number): number {
    const { end } = spanOf('entry', this.#number);
    let chars = 0;
    for (const { value } of this.#former.range({ start: entryKey(this.#number, csn + 1), end })) {
      chars += value.length - SEAL_CHARS;
    }
    return chars;
  }
}
