/**
 * Takes a snapshot back to a moment in the past, for `--at` (point-in-time recovery).
 *
 * - Rows get their former values (store/records/former-rows.ts). All commits of an update have the
 *   same timestamp, so an update over several spaces stays whole.
 * - Later commits are left out, and so are spaces whose first commit is later.
 * - The ledger is taken back by the kept commits, and by the marks of those that are no longer kept
 *   (store/records/commit-marks.ts). Clients that meet the restored server then find their later
 *   updates missing, and report them as rolled back.
 * - Erased data never comes back. Such a space is taken back only as far as its erasure.
 */
import {
  decodeEntry, encodeEntry, ledgerLineOf, OxbowError,
  type LedgerLine, type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { ANY_USER, erasureEntry } from '../space/store/erasure.js';
import { SERVER_REPLICA } from '../space/running/migrate.js';
import type { SpaceHead } from '../space/store/state-store.js';
import { markIn, type CommitMark } from '../store/records/commit-marks.js';
import { NO_ROW } from '../store/records/former-rows.js';
import type { PastTimeline } from '../store/records/past-timeline.js';
import type { TravellingRecord } from '../store/records/state-chunks.js';
import {
  csnOf, entryKey, ledgerKey, momentOf, replicaOf, rowOfFormer, spaceNumberOf, spaceOf,
  type SpaceRecordKind,
} from '../store/records/store-keys.js';
import {
  readSpaceRecord, sealBytes, textOf, type SpaceRecord,
} from '../store/records/store-records.js';
import { isDate } from '../time/timestamps.js';
import { inParallel } from './in-parallel.js';
import type { RecordPages, StateRecords } from './state-records.js';

export interface PastWanted {
  /** The moment, in microseconds since 1970. */
  readonly atUs: number;
  /** The time before the snapshots were taken. They may lack later commits. */
  readonly askedUs: number;
  /** Undefined: all spaces. */
  readonly space?: SpaceId | undefined;
}

/** `nowMs`: the time before the snapshots are taken. */
export const pastWanted = (atUs: number, nowMs: number, space?: SpaceId): PastWanted =>
  ({ atUs, askedUs: nowMs * 1_000 + 999, space });

export interface PastStates {
  readonly states: readonly StateRecords[];
  /** Names the spaces that could not be taken back to the moment. */
  readonly caution: string | undefined;
}

/** Returns the states in the same order. Errors: `bad-moment`, `history-off`, `history-missing`. */
export async function statesAt(
  states: readonly StateRecords[], { atUs, askedUs, space }: PastWanted,
): Promise<PastStates> {
  const pasts = await inParallel(states, async (state) =>
    new PastState(state, atUs, await state.timeline()));
  // The time of a cluster may be ahead of this machine's clock.
  const presentUs = pasts.reduce((us, past) => Math.max(us, past.lastUs), askedUs);
  if (atUs > presentUs) throw ahead(atUs, presentUs);
  await inParallel(pasts, (past) => past.plan());
  const lacking = pasts.filter((past) => past.isLacking);
  if (lacking.some(({ sinceUs }) => sinceUs === Infinity)) throw notKept(atUs);
  if (lacking.length > 0) throw tooEarly(atUs, Math.max(...lacking.map(({ sinceUs }) => sinceUs)));
  const erased = pasts.flatMap((past) => past.erased);
  if (erased[0] === undefined) return { states: pasts, caution: undefined };
  if (space !== undefined) throw erasedLater(space, erased[0].atUs);
  return { states: pasts, caution: erasedCaution(erased.map(({ name }) => name).sort()) };
}

/** What is needed of a kept commit. */
interface Kept extends SpaceHead {
  /** Undefined: the commit is an erasure, or an older server has made it. */
  readonly timestampUs: number | undefined;
  readonly line: LedgerLine;
  readonly chars: number;
}

/** The first commit of a replica after the moment. */
type Undone = Pick<Kept, 'csn' | 'line'>;

/** Where the commits of a space end at the moment. */
interface Cut {
  readonly head: SpaceHead & Pick<SpaceRecord, 'chars'> & { readonly first?: number };
  /** The lines of the ledger that were others. Null: the replica had not written yet. */
  readonly lines: ReadonlyMap<ReplicaId, LedgerLine | null>;
  /** A space needs one kept commit. If all are later, this one takes the place of the first. */
  readonly standIn?: { readonly text: string; readonly replacesCsn: number };
}

/** A record that replaces the one with its key. Null: there is no such record. */
interface Change {
  readonly key: Buffer;
  readonly text: string | null;
}

class PastState implements StateRecords {
  readonly isCounted = false;
  /** The spaces whose past was erased after the moment. */
  readonly erased: { readonly name: string; readonly atUs: number }[] = [];
  readonly #present: StateRecords;
  readonly #atUs: number;
  readonly #timeline: PastTimeline | undefined;
  /** The moment on the timeline. Undefined: the former values do not reach back to it. */
  readonly #position: number | undefined;
  /** By the number of each space that was ever erased: the position at which its past begins. */
  readonly #starts = new Map<number, number>();
  /** By the number of each space that has changed since the moment. Null: it is newer. */
  readonly #cuts = new Map<number, Cut | null>();

  constructor(present: StateRecords, atUs: number, timeline: PastTimeline | undefined) {
    this.#present = present;
    this.#atUs = atUs;
    this.#timeline = timeline;
    const position = timeline?.positionOf(atUs);
    const isKept = typeof position === 'number' && position >= (timeline?.since ?? Infinity);
    this.#position = isKept ? position : undefined;
  }

  /** The time of the last commit, if the state knows it. */
  get lastUs(): number {
    return this.#timeline === undefined ? 0 : this.#timeline.last - this.#timeline.shiftUs;
  }

  /** The first time after the moment that can be read. */
  get sinceUs(): number {
    if (this.#timeline === undefined) return Infinity;
    const position = this.#timeline.positionOf(this.#atUs);
    const afterGapUs = typeof position === 'number' ? 0 : position.sinceUs;
    return Math.max(afterGapUs, this.#timeline.timeOf(this.#timeline.since));
  }

  /** A state in which nothing has changed since the moment needs no former values. */
  get isLacking(): boolean {
    return this.#position === undefined && this.#cuts.size > 0;
  }

  /** Reads what has changed since the moment. Call this first. */
  async plan(): Promise<void> {
    const marks = await this.#readFormer();
    const ownLines = new Map<number, LedgerLine>();
    const undone = new Map<number, Undone[]>();
    for await (const { key, value } of each(this.#present.records('ledger'))) {
      const [number, replica] = [spaceNumberOf(key), replicaOf(key)];
      const mark = marks.get(number)?.get(replica);
      if (replica !== SERVER_REPLICA && mark === undefined) continue;
      // reason: the checksum proves that the store wrote this text.
      const line = JSON.parse(textOf(value)) as LedgerLine;
      if (replica === SERVER_REPLICA) ownLines.set(number, line);
      if (mark === undefined) continue;
      if (!undone.has(number)) undone.set(number, []);
      undone.get(number)?.push({ csn: mark.csn, line: { ...line, seq: mark.seq } });
    }
    const deletions = new Map<number, number>();
    for await (const { key, value } of each(this.#present.records('space'))) {
      const { number, deleted } = readSpaceRecord(key, value.toString());
      if (deleted !== undefined) deletions.set(number, deleted.csn);
      const atUs = this.#momentIn(number);
      if (atUs !== this.#atUs) this.erased.push({ name: spaceOf(key), atUs });
    }
    for await (const { number, kept } of keptBySpace(this.#present.records('entry'))) {
      const count = kept.findLastIndex((commit, at) => this.#isBefore(number, commit, at)) + 1;
      if (count === kept.length) continue;
      this.#cuts.set(number, cutAfter(count, kept, {
        atMs: Math.floor(this.#momentIn(number) / 1_000),
        deletedCsn: deletions.get(number), ownLine: ownLines.get(number),
        marked: undone.get(number) ?? [],
      }));
    }
  }

  /** Fills `#starts`, and returns the first mark after the moment by space and replica. */
  async #readFormer(): Promise<ReadonlyMap<number, ReadonlyMap<string, CommitMark>>> {
    const marks = new Map<number, Map<string, CommitMark>>();
    if (this.#position === undefined) return marks;
    for await (const { key, value } of each(this.#present.records('former'))) {
      const [number, untilUs] = [spaceNumberOf(key), momentOf(key)];
      if (untilUs === 0) this.#starts.set(number, Number(textOf(value)));
      const isLater = untilUs > Math.max(this.#position, this.#starts.get(number) ?? 0);
      const mark = isLater ? markIn(key) : undefined;
      if (mark === undefined) continue;
      const firsts = marks.get(number) ?? new Map<string, CommitMark>();
      if (mark.csn < (firsts.get(mark.replica)?.csn ?? Infinity)) firsts.set(mark.replica, mark);
      marks.set(number, firsts);
    }
    return marks;
  }

  /** The moment to which this space is taken back. */
  #momentIn(number: number): number {
    const start = this.#starts.get(number) ?? 0;
    const isLater = this.#position !== undefined && start > this.#position;
    return isLater ? this.#timeline?.timeOf(start) ?? start : this.#atUs;
  }

  /** `index`: the place of the commit among the kept ones. */
  #isBefore(number: number, { timestampUs, at, line }: Kept, index: number): boolean {
    const isErasure = index === 0 && timestampUs === undefined && line.replica === SERVER_REPLICA;
    if (isErasure && this.#starts.has(number)) return true;
    const us = timestampUs ?? at * 1_000;
    // If the server had left a wrong date by the moment, commits with that date are older.
    const hasReturned = this.#position !== undefined && this.#position > this.#atUs;
    return us <= this.#momentIn(number) || (hasReturned && us > this.lastUs);
  }

  records(kind: SpaceRecordKind): RecordPages {
    const present = this.#present.records(kind);
    if (this.#position === undefined) return present;
    switch (kind) {
      case 'space': return mapped(present, (record) => this.#space(record));
      case 'entry': return mapped(present, (record) => this.#entry(record));
      case 'ledger': return changed(present, this.#lines());
      case 'row': return changed(present, this.#rows());
      case 'former': return present;
    }
  }

  timeline(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  #space({ key, value }: TravellingRecord): TravellingRecord | undefined {
    const record = readSpaceRecord(key, value.toString());
    const cut = this.#cuts.get(record.number);
    if (cut === null) return undefined;
    return { key, value: sealBytes(key, JSON.stringify({ ...record, ...cut?.head })) };
  }

  #entry(record: TravellingRecord): TravellingRecord | undefined {
    const { key } = record;
    const cut = this.#cuts.get(spaceNumberOf(key));
    if (cut === undefined) return record;
    if (cut === null) return undefined;
    const { head, standIn } = cut;
    if (standIn?.replacesCsn !== csnOf(key)) return csnOf(key) > head.csn ? undefined : record;
    const moved = entryKey(spaceNumberOf(key), head.csn);
    return { key: moved, value: sealBytes(moved, standIn.text) };
  }

  *#lines(): Generator<Change> {
    for (const [number, cut] of this.#cuts) {
      const changes = [...cut?.lines ?? []].map(([replica, line]) =>
        ({ key: ledgerKey(number, replica), text: line && JSON.stringify(line) }));
      yield* changes.sort((a, b) => a.key.compare(b.key));
    }
  }

  /** For each row, the first value that was replaced after the moment. */
  async *#rows(): AsyncGenerator<Change> {
    let last: Buffer | undefined;
    for await (const { key, value } of each(this.#present.records('former'))) {
      if (momentOf(key) <= (this.#position ?? Infinity)) continue;
      const row = rowOfFormer(key);
      if (last?.equals(row) === true) continue;
      last = row;
      const text = textOf(value);
      yield { key: row, text: text === NO_ROW ? null : text };
    }
  }
}

interface CutSpace {
  /** The moment, in milliseconds since 1970. */
  readonly atMs: number;
  /** The commit that deleted the space. */
  readonly deletedCsn: number | undefined;
  /** The present line of the server's own commits. */
  readonly ownLine: LedgerLine | undefined;
  readonly marked: readonly Undone[];
}

/** `count`: how many of the kept commits were made up to the moment. Null: the space is newer. */
function cutAfter(
  count: number, kept: readonly Kept[], { atMs, deletedCsn, ownLine, marked }: CutSpace,
): Cut | null {
  const [earlier, nextKept] = [kept.slice(0, count), kept[count]];
  if (nextKept === undefined) return null;
  const trimmed = count > 0 ? [] : marked.filter(({ csn }) => csn < nextKept.csn);
  const later = [...trimmed.sort((a, b) => a.csn - b.csn), ...kept.slice(count)];
  const next = { ...nextKept, ...later[0] };
  if (next.csn === 1) return null;
  const known = new Map(earlier.map(({ line }) => [line.replica, line]));
  // A line that is older than the deletion had lost its user.
  const isAfterDeletion = kept[0]?.csn === deletedCsn || next.csn - 1 === deletedCsn;
  const lines = new Map<ReplicaId, LedgerLine | null>();
  for (const { line: { replica, seq, user } } of later) {
    if (lines.has(replica)) continue;
    const older = { replica, seq: seq - 1, user: isAfterDeletion ? ANY_USER : user };
    lines.set(replica, known.get(replica) ?? (seq > 1 ? older : null));
  }
  const last = earlier.at(-1);
  if (last !== undefined) {
    const chars = earlier.reduce((sum, commit) => sum + commit.chars, 0);
    return { head: { csn: last.csn, at: last.at, lamport: last.lamport, chars }, lines };
  }
  // To clients, the space looks as if its history had been forgotten at the moment.
  const entry = erasureEntry(
    { what: 'history', at: atMs }, { csn: next.csn - 1, at: atMs, lamport: next.lamport - 1 },
    lines.has(SERVER_REPLICA) ? lines.get(SERVER_REPLICA) ?? undefined : ownLine);
  const { csn, at, lamport } = entry;
  const standIn = { text: encodeEntry(entry), replacesCsn: nextKept.csn };
  lines.set(SERVER_REPLICA, ledgerLineOf(entry));
  return { head: { csn, at, lamport, first: csn, chars: standIn.text.length }, lines, standIn };
}

async function* keptBySpace(
  entries: RecordPages,
): AsyncGenerator<{ readonly number: number; readonly kept: readonly Kept[] }> {
  let space: { readonly number: number; readonly kept: Kept[] } | undefined;
  for await (const { key, value } of each(entries)) {
    const number = spaceNumberOf(key);
    if (space?.number !== number) {
      if (space !== undefined) yield space;
      space = { number, kept: [] };
    }
    const text = textOf(value);
    const entry = decodeEntry(text);
    const { csn, at, lamport, timestampUs } = entry;
    const line = ledgerLineOf(entry);
    space.kept.push({ csn, at, lamport, timestampUs, line, chars: text.length });
  }
  if (space !== undefined) yield space;
}

async function* each(pages: RecordPages): AsyncGenerator<TravellingRecord> {
  for await (const records of pages) yield* records;
}

async function* mapped(
  pages: RecordPages, map: (record: TravellingRecord) => TravellingRecord | undefined,
): RecordPages {
  for await (const records of pages) yield records.flatMap((record) => map(record) ?? []);
}

const PAGE_BYTES = 1024 * 1024;

const isLower = (record: TravellingRecord, { key }: Change): boolean => record.key.compare(key) < 0;

/** A merge join. The changes are in key order, too. */
async function* changed(
  pages: RecordPages, changes: Iterator<Change> | AsyncIterator<Change>,
): RecordPages {
  const records = each(pages);
  let [record, change] = [await records.next(), await changes.next()];
  let page: TravellingRecord[] = [];
  let bytes = 0;
  const add = ({ key, value }: TravellingRecord): void => {
    page.push({ key, value });
    bytes += key.length + value.length;
  };
  for (;;) {
    if (record.done !== true && (change.done === true || isLower(record.value, change.value))) {
      add(record.value);
      record = await records.next();
    } else if (change.done !== true) {
      const { key, text } = change.value;
      if (text !== null) add({ key, value: sealBytes(key, text) });
      if (record.done !== true && record.value.key.equals(key)) record = await records.next();
      change = await changes.next();
    } else return yield page;
    if (bytes < PAGE_BYTES) continue;
    yield page;
    [page, bytes] = [[], 0];
  }
}

/** A moment in ISO 8601, with microseconds unless it is a date. `--at` reads this form. */
export function momentText(us: number): string {
  const text = new Date(Math.floor(us / 1_000)).toISOString();
  return isDate(us) ? text : `${text.slice(0, -1)}${String(us % 1_000).padStart(3, '0')}Z`;
}

const ahead = (atUs: number, presentUs: number): OxbowError => new OxbowError(
  'bad-moment',
  `${momentText(atUs)} is in the future: the server's time is ${momentText(presentUs)}. ` +
    'Check the date and its time zone, or leave out --at for the present.',
);

const notKept = (atUs: number): OxbowError => new OxbowError(
  'history-off',
  `The server has not kept the rows as they were at ${momentText(atUs)}. Use a backup of that time. ` +
    'To keep the past from now on, start all nodes with --history, and with this version.',
);

const tooEarly = (atUs: number, sinceUs: number): OxbowError => new OxbowError(
  'history-missing',
  `The server knows the past only from ${momentText(sinceUs)} on, and not at ${momentText(atUs)}. ` +
    'Give a later moment, or use a backup of that time. To keep more, raise --history.',
);

const erasedLater = (space: string, atUs: number): OxbowError => new OxbowError(
  'history-missing',
  `The past of '${space}' was erased at ${momentText(atUs)}. Give a later moment.`,
);

/** How many spaces a caution names. The first line of a backup has no room for more. */
const NAMES_MAX = 5;

function erasedCaution(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? [`${names.length - NAMES_MAX} more`] : [];
  const all = [...names.slice(0, NAMES_MAX).map((name) => `'${name}'`), ...more].join(', ');
  return 'These spaces were deleted or had their history erased after the moment, so they are as they were ' +
    `right after that: ${all}.`;
}
