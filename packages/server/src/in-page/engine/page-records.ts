/**
 * How the data of a primary lies in a store of the SDK. All records are in one collection, so that
 * one range has a whole space:
 *
 * | key                         | value                                       |
 * | --------------------------- | ------------------------------------------- |
 * | `#place`                    | the format, the history and the last slot   |
 * | `#note`                     | a text of the store's owner                 |
 * | `#space` name               | the head of the space                       |
 * | `/` name `\0e` csn          | one of the newest commits                   |
 * | `/` name `\0l` replica      | a line of the ledger                        |
 * | `/` name `\0r` table `\0` … | a row, under its key or the hash of the key |
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import {
  COVERAGE_KEY, decodeEntry, decodeRows, encodeEntry, encodeRow, errorMessage, limits,
  OUTCOME_TABLE, OxbowError, type CommitEntry, type KeyText, type LedgerLine, type SpaceId,
} from '@oxbow/sdk/internal';
import { firstUncoveredCsn } from '../../space/ledger/outcomes.js';
import type { SpaceHead, StoredSpace } from '../../space/store/state-store.js';
import type { SpaceChanges } from '../../store/records/state-changes.js';
import type { RecentBounds } from '../../store/records/store-writes.js';
import { utf8 } from './utf8.js';

export const PAGE_FORMAT = 1;

export interface Place {
  readonly format: number;
  /** Undefined: no history has begun. */
  readonly history?: string | undefined;
  readonly slot: number;
  readonly timestampUs?: number | undefined;
}

/** All committed data of a space. `entries` ends with the commit of `head`, or is empty. */
export interface SpaceImage
  extends Pick<StoredSpace<CommitEntry>, 'head' | 'rows' | 'ledger' | 'entries'> {
  readonly space: SpaceId;
}

export type Pair = readonly [key: string, value: string];
/** A value of null deletes the record. */
export type Write = readonly [key: string, value: string | null];

export const PLACE_KEY = '#place';
export const NOTE_KEY = '#note';
export const HEAD_PREFIX = '#space ';
export const SMALL_RECORDS = { from: '#', to: '$' };
export const ALL_SPACES = { from: '/', to: '0' };

const prefixOf = (space: SpaceId): string => `/${space}\0`;
export const rangeOf = (space: SpaceId) => ({ from: prefixOf(space), to: `/${space}\u0001` });
export const entriesOf = (space: SpaceId) =>
  ({ from: `${prefixOf(space)}e`, to: `${prefixOf(space)}f` });

const entryKey = (space: SpaceId, csn: number): string =>
  `${prefixOf(space)}e${String(csn).padStart(16, '0')}`;

function rowKey(space: SpaceId, table: string, key: KeyText): string {
  const start = `${prefixOf(space)}r${table}\0`;
  if (start.length + key.length < limits.storeKeyUnitsMax) return `${start}=${key}`;
  // JSON keeps lone surrogates apart, which UTF-8 would not.
  return `${start}#${bytesToHex(sha256(utf8.encode(JSON.stringify(key))))}`;
}

export function coverageOf(space: SpaceId) {
  const from = rowKey(space, OUTCOME_TABLE, COVERAGE_KEY);
  return { from, to: `${from}\0` };
}

const headWrite = (space: SpaceId, { csn, at, lamport }: SpaceHead): Write =>
  [HEAD_PREFIX + space, JSON.stringify({ csn, at, lamport })];

const lineWrite = (space: SpaceId, line: LedgerLine): Write =>
  [`${prefixOf(space)}l${line.replica}`, JSON.stringify(line)];

export function writesOfImage({ space, head, rows, ledger, entries }: SpaceImage): Write[] {
  return [
    headWrite(space, head),
    ...rows.map(({ table, key, row }): Write => [rowKey(space, table, key), encodeRow([key, row])]),
    ...ledger.map((line) => lineWrite(space, line)),
    ...entries.map((entry): Write => [entryKey(space, entry.csn), encodeEntry(entry)]),
  ];
}

export interface KeptCommits {
  /** The length of each one, the oldest first. */
  readonly sizes: readonly number[];
  /** See `firstUncoveredCsn`. */
  readonly uncoveredCsn?: number | undefined;
}

/**
 * Writes new commits, and deletes the oldest ones until the rest is within the bounds, or until the
 * next one is not covered. Returns what is kept afterwards.
 */
export function writeChanges(
  { space, head, rows, ledger, entries }: SpaceChanges, before: KeptCommits,
  bounds: RecentBounds, writes: Write[],
): KeptCommits {
  writes.push(headWrite(space, head));
  for (const [table, changed] of rows) {
    for (const [key, { text }] of changed) writes.push([rowKey(space, table, key), text]);
  }
  for (const line of ledger.values()) writes.push(lineWrite(space, line));
  for (const { csn, text } of entries) writes.push([entryKey(space, csn), text]);
  const coverage = rows.get(OUTCOME_TABLE)?.get(COVERAGE_KEY);
  const uncoveredCsn = coverage ? firstUncoveredCsn(coverage.text) : before.uncoveredCsn;
  const kept = before.sizes.concat(entries.map(({ text }) => text.length));
  let chars = kept.reduce((sum, size) => sum + size, 0);
  while (kept.length > 1 && (kept.length > bounds.keptEntriesMax || chars > bounds.keptCharsMax)) {
    const oldest = head.csn + 1 - kept.length;
    if (oldest === uncoveredCsn) break;
    writes.push([entryKey(space, oldest), null]);
    chars -= kept.shift() ?? 0;
  }
  return { sizes: kept, uncoveredCsn };
}

/** `pairs`: all records in `rangeOf(space)`. Errors: `primary-damaged`. */
export function readSpace(
  space: SpaceId, head: SpaceHead, pairs: readonly Pair[],
): StoredSpace<CommitEntry> {
  const start = prefixOf(space).length;
  const rows: StoredSpace['rows'][number][] = [];
  const ledger: LedgerLine[] = [];
  const entries: CommitEntry[] = [];
  let entriesChars = 0;
  try {
    for (const [name, value] of pairs) {
      if (name[start] === 'e') {
        entries.push(decodeEntry(value));
        entriesChars += value.length;
      } else if (name[start] === 'l') {
        // reason: only `lineWrite` writes under such a key.
        ledger.push(JSON.parse(value) as LedgerLine);
      } else {
        const [found] = decodeRows(`[${value}]`);
        if (found === undefined) throw new Error('a row is empty');
        const table = name.slice(start + 1, name.indexOf('\0', start));
        rows.push({ table, key: found[0], row: found[1] });
      }
    }
    if (!endsAt(entries, head.csn)) throw new Error('commits are missing');
  } catch (cause) {
    throw damaged(`the space '${space}'`, cause);
  }
  // The ledger has the last Lamport counter of each replica, which is also its highest.
  const lamport = ledger.reduce((most, line) => Math.max(most, line.lamport ?? 0), head.lamport);
  return { head: { ...head, lamport }, rows, ledger, entries, entriesChars };
}

/** True if the commits have no gaps, and the last one has this number. */
export const endsAt = (entries: readonly CommitEntry[], csn: number): boolean =>
  entries.every((entry, at) => entry.csn === csn + 1 - entries.length + at);

export const damaged = (what: string, cause: unknown): OxbowError => new OxbowError(
  'primary-damaged',
  `The primary cannot read ${what} in its database (${errorMessage(cause)}). ` +
    'Let the deputy take over.',
  { cause },
);
