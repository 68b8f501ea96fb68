/**
 * Writes executed commits to the replicated log. All commits of a turn (one round of the server's
 * work) share one slot, that is, one entry of the log. A slot is chosen when a majority of the
 * servers has it on disk.
 *
 * The server does not wait for that before it proposes the next slots, up to a limit. But a slot
 * costs each member about as much as several commits do. So under load, new commits wait briefly
 * for the slots in flight, and then share one (as in Nagle's algorithm). Chosen slots are passed to
 * the database. When they are on its disk, the log may delete them.
 */
import {
  encodeBatch, invariant, limits as protocolLimits, type AppDefinition, type CommitEntry,
  type SpaceId,
} from '@oxbow/sdk/internal';
import { PARTS_MARK } from '../../log/log-format.js';
import { encodeErasure, type Erasure } from '../../space/store/erasure.js';
import { batchOfErasure, readPayload } from '../../space/store/slot-payload.js';
import type { SpaceEntries } from '../../space/store/state-store.js';
import {
  encodeLogEntry, spaceOfRecord, type TransactionRecord,
} from '../../transactions/log-records.js';
import type { NodeBudgets } from '../parts/budgets.js';
import type { Utf8 } from '../parts/config.js';
import { BATCH_HEAD_CHARS } from '../../log/limits.js';
import type { NodeLimits } from '../../clients/limits.js';
import type { GroupOutputs } from '../parts/outputs.js';

/** The commits of one space that are executed and not proposed yet. */
interface Waiting {
  entries: CommitEntry[];
  chars: number[];
  /** What the same slot must say about transactions. */
  records?: NewRecord[];
  /** See `SpaceEntries.loan`. */
  loan?: string;
}

/**
 * Commits that are executed and not proposed yet, in the order of the log. Usually they become one
 * slot.
 */
interface Bundle {
  spaces: Map<SpaceId, Waiting>;
  /** How much space they take in a slot. */
  chars: number;
  /**
   * True if an update in it writes to several spaces. Its commits must not be split over several
   * slots, so such a bundle is never larger than a slot.
   */
  hasParts: boolean;
  /** True if it says something about transactions. Then `hasParts` is true, too. */
  hasRecords: boolean;
  /** True if later commits must go into another bundle (`seal`). */
  isSealed?: boolean;
}

/** A commit that must be written to the log. */
export interface NewCommit {
  readonly space: SpaceId;
  readonly entry: CommitEntry;
  /** The length of the commit as text. */
  readonly chars: number;
}

/** A space that another node has lent for one update, with its commit unless it was only read. */
export interface NewLoan {
  readonly space: SpaceId;
  readonly fence: string;
  readonly commit: NewCommit | undefined;
}

interface NewRecord {
  readonly record: TransactionRecord;
  readonly chars: number;
}

/** A slot that is proposed and not chosen yet. */
interface Flight {
  readonly tag: number;
  readonly batches: readonly SpaceEntries[];
  readonly entries: number;
  readonly chars: number;
  readonly bytes: number;
  /** When the first of its commits was executed. */
  readonly sinceMs: number;
}

export interface ChosenSlot {
  readonly batches: readonly SpaceEntries[];
  /**
   * When the first of its commits was executed. Undefined if another server has proposed the slot,
   * or this one before it became the leader again.
   */
  readonly sinceMs: number | undefined;
  /** True if this server has proposed commits in the slot, and the slot was chosen without them. */
  readonly isVoid: boolean;
}

/** A load comes in waves. So a group counts as loaded for this long after each of them. */
const LOADED_MS = 50;

export class Pipeline {
  readonly #limits: NodeLimits;
  readonly #utf8: Utf8;
  readonly #outputs: Pick<GroupOutputs, 'propose' | 'apply' | 'trim'>;
  /**
   * True if no bundle may outgrow a slot. It would be split space by space, and a commit could
   * overtake the one in another space that has given or ended a right.
   */
  readonly #keepsOrder: boolean;
  #bundles: Bundle[] = [];
  #waitingSinceMs = 0;
  #dueMs = Infinity;
  /** When `batchingEntriesMin` was last reached. */
  #loadedMs = -Infinity;
  /**
   * Operators' requests to delete data. Each is proposed after the earlier commits of its space.
   */
  #erasures: Erasure[] = [];
  /** Slots that are proposed and not chosen yet, in the order in which they were proposed. */
  #flights: Flight[] = [];
  #nextTag = 1;
  #bytesInFlight = 0;
  /** How many commits and transaction records were added, and how many of them are chosen. */
  #added = 0;
  #chosenOfAdded = 0;
  /** The number and total size of all commits that are executed and not chosen yet. */
  #entries = 0;
  #chars = 0;
  /** Has the total size of such commits in all groups of the node. */
  readonly #ofNode: Pick<NodeBudgets, 'charsInFlight'>;
  // The last slot that is in the database, and the last chosen slot. The first is never higher than
  // the second.
  #appliedSlot: number;
  #chosenSlot: number;

  constructor(
    { limits, utf8, appliedSlot, app }: {
      limits: NodeLimits; utf8: Utf8; appliedSlot: number; app?: Pick<AppDefinition, 'access'>;
    },
    outputs: Pick<GroupOutputs, 'propose' | 'apply' | 'trim'>,
    ofNode: Pick<NodeBudgets, 'charsInFlight'> = { charsInFlight: 0 },
  ) {
    this.#ofNode = ofNode;
    this.#keepsOrder = app?.access !== undefined;
    this.#limits = limits;
    this.#utf8 = utf8;
    this.#outputs = outputs;
    this.#appliedSlot = appliedSlot;
    this.#chosenSlot = appliedSlot;
  }

  get entriesInFlight(): number {
    return this.#entries;
  }

  get slotsInFlight(): number {
    return this.#flights.length;
  }

  get chosenSlot(): number {
    return this.#chosenSlot;
  }

  /** How many commits and transaction records were added until now. */
  get added(): number {
    return this.#added;
  }

  /** True if the first `added` of them are chosen. */
  hasChosen(added: number): boolean {
    return this.#chosenOfAdded >= added;
  }

  get slotsUnapplied(): number {
    return this.#chosenSlot - this.#appliedSlot;
  }

  /** True if no more updates may be executed until a slot is chosen or written to the database. */
  get isFull(): boolean {
    const { entriesInFlightMax, charsInFlightMax, slotsUnappliedMax } = this.#limits;
    // A group with nothing in flight always goes on, however busy the others are.
    const areCharsFull = this.#chars > 0 && this.#ofNode.charsInFlight >= charsInFlightMax;
    return this.#entries >= entriesInFlightMax || areCharsFull ||
      this.slotsUnapplied >= slotsUnappliedMax;
  }

  #addChars(by: number): void {
    this.#chars += by;
    this.#ofNode.charsInFlight += by;
  }

  /** True if all commits are in the log and in the database. */
  get isIdle(): boolean {
    return this.#entries === 0 && this.slotsUnapplied === 0;
  }

  /** Adds a commit. `chars` is its length as text. */
  add(space: SpaceId, entry: CommitEntry, chars: number, now: number): void {
    // The commit may belong to an update of another group. Only a batch with the mark for parts
    // may have `of` (log/log-format.ts).
    if (entry.of !== undefined) return this.addTogether([{ space, entry, chars }], now);
    const last = this.#unsealed;
    const isOpen = last !== undefined &&
      ((!last.hasParts && !this.#keepsOrder) ||
        (this.#hasRoom(last, chars, 1) && !isClosed(last, space)));
    this.#addTo(isOpen ? last : this.#newBundle(now), { space, entry, chars });
  }

  /**
   * Adds all commits of an update that writes to several spaces. They share a slot of the log, so
   * that either all of them count or none. `record`: what the same slot must say about a
   * transaction. It may also come without commits. `loans` always come with a record.
   */
  addTogether(
    own: readonly NewCommit[], now: number, record?: TransactionRecord,
    loans: readonly NewLoan[] = NO_LOANS,
  ): void {
    const last = this.#unsealed;
    const commits = loans.length === 0
      ? own : [...own, ...loans.flatMap(({ commit }) => commit ?? [])];
    const news =
      record && { record, chars: encodeLogEntry({ records: [record], batches: [] }).length };
    const chars = commits.reduce((sum, commit) => sum + commit.chars, news?.chars ?? 0);
    const isOpen = last !== undefined &&
      this.#hasRoom(last, chars, own.length + loans.length + 1) &&
      !loans.some(({ space }) => last.spaces.has(space)) &&
      !commits.some(({ space }) => isClosed(last, space)) &&
      (record === undefined || !isClosed(last, spaceOfRecord(record)));
    const bundle = isOpen ? last : this.#newBundle(now);
    bundle.hasParts = true;
    for (const commit of commits) this.#addTo(bundle, commit);
    for (const { space, fence } of loans) this.#waitingIn(bundle, space).loan = fence;
    if (news !== undefined) this.#addRecord(bundle, news);
  }

  /**
   * Makes sure that the next commit is not chosen before an earlier one of another space. A bundle
   * without parts may be split over several slots, space by space.
   */
  seal(): void {
    const last = this.#bundles.at(-1);
    if (last?.hasParts === false) last.isSealed = true;
  }

  get #unsealed(): Bundle | undefined {
    const last = this.#bundles.at(-1);
    return last?.isSealed === true ? undefined : last;
  }

  #newBundle(now: number): Bundle {
    if (this.#bundles.length === 0) this.#waitingSinceMs = now;
    const bundle: Bundle = { spaces: new Map(), chars: 0, hasParts: false, hasRecords: false };
    this.#bundles.push(bundle);
    return bundle;
  }

  /**
   * Returns true if these commits fit into the bundle, even if each of them belongs to another
   * space.
   */
  #hasRoom(bundle: Bundle, chars: number, commits: number): boolean {
    const headChars = commits * (BATCH_HEAD_CHARS + 1);
    return bundle.chars + chars + headChars <= this.#slotChars &&
      bundle.spaces.size + commits <= protocolLimits.spacesPerBatchMax;
  }

  /**
   * How many characters fit into a slot. In UTF-8, a JavaScript character takes at most three
   * bytes.
   */
  get #slotChars(): number {
    return Math.floor(this.#limits.payloadBytesMax / 3);
  }

  #addTo(bundle: Bundle, { space, entry, chars }: NewCommit): void {
    const waiting = this.#waitingIn(bundle, space);
    waiting.entries.push(entry);
    waiting.chars.push(chars);
    this.#count(bundle, chars);
  }

  #addRecord(bundle: Bundle, news: NewRecord): void {
    const waiting = this.#waitingIn(bundle, spaceOfRecord(news.record));
    (waiting.records ??= []).push(news);
    bundle.hasRecords = true;
    this.#count(bundle, news.chars);
  }

  #waitingIn(bundle: Bundle, space: SpaceId): Waiting {
    const known = bundle.spaces.get(space);
    if (known !== undefined) return known;
    const waiting: Waiting = { entries: [], chars: [] };
    bundle.spaces.set(space, waiting);
    bundle.chars += BATCH_HEAD_CHARS;
    return waiting;
  }

  #count(bundle: Bundle, chars: number): void {
    bundle.chars += chars + 1;
    this.#added += 1;
    this.#entries += 1;
    this.#addChars(chars);
  }

  /**
   * Adds a request to delete data. The caller must add no commits of the same space until the
   * request is chosen.
   */
  erase(erasure: Erasure): void {
    this.#erasures.push(erasure);
    this.#entries += 1;
  }

  /** True if something waits to be proposed for one of these spaces. */
  isToPropose(isMeant: (space: SpaceId) => boolean): boolean {
    return this.#bundles.some(({ spaces }) => [...spaces.keys()].some(isMeant)) ||
      this.#erasures.some(({ space }) => isMeant(space));
  }

  /** Proposes the waiting commits, as far as the limits allow. Returns the number of slots. */
  propose(now: number): number {
    const { slotsInFlightMax, bytesInFlightMax, payloadBytesMax } = this.#limits;
    const first = this.#nextTag;
    this.#dueMs = this.#heldUntil(now);
    if (this.#dueMs < Infinity) return 0;
    for (;;) {
      const [bundle] = this.#bundles;
      if (bundle === undefined || this.#flights.length >= slotsInFlightMax) break;
      // The size of this slot is not known yet, so assume the largest one.
      const isRoom = this.#bytesInFlight + payloadBytesMax <= bytesInFlightMax;
      if (!isRoom && this.#flights.length > 0) break;
      const { batches, entries, chars } = this.#takeFrom(bundle);
      invariant(!bundle.hasParts || bundle.spaces.size === 0, 'parts of an update share a slot');
      if (bundle.spaces.size === 0) this.#bundles.shift();
      const payload = this.#utf8.encode(textOf(batches, bundle));
      invariant(payload.length <= payloadBytesMax, 'a payload keeps to its limit');
      this.#fly({ batches, entries, chars, sinceMs: this.#waitingSinceMs }, payload);
    }
    if (this.#erasures.length === 0) return this.#nextTag - first;
    const isDue = ({ space }: Erasure): boolean =>
      !this.#bundles.some(({ spaces }) => spaces.has(space));
    const due = this.#erasures.filter(isDue);
    this.#erasures = this.#erasures.filter((erasure) => !isDue(erasure));
    for (const erasure of due) {
      const batches = [batchOfErasure(erasure)];
      this.#fly({ batches, entries: 1, chars: 0, sinceMs: erasure.at }, encodeErasure(erasure));
    }
    return this.#nextTag - first;
  }

  /** When to call `propose` again, even if no slot is chosen until then. */
  get dueMs(): number {
    return this.#dueMs;
  }

  /**
   * Until when the waiting commits wait for more. `Infinity`: they are not held. A transaction is
   * never held, because it keeps spaces locked, and neither are commits before an erasure.
   */
  #heldUntil(now: number): number {
    const { batchingEntriesMin, batchingMsMax } = this.#limits;
    if (this.#entries >= batchingEntriesMin) this.#loadedMs = now;
    const [bundle] = this.#bundles;
    if (bundle === undefined || this.#flights.length === 0) return Infinity;
    const isUrgent = bundle.hasRecords || this.#bundles.length > 1 || this.#erasures.length > 0;
    // The clock may have been set back.
    if (isUrgent || this.isFull || Math.abs(now - this.#loadedMs) > LOADED_MS) return Infinity;
    const isDue = Math.abs(now - this.#waitingSinceMs) >= batchingMsMax;
    return isDue ? Infinity : this.#waitingSinceMs + batchingMsMax;
  }

  #fly(flight: Omit<Flight, 'tag' | 'bytes'>, payload: Uint8Array): void {
    const tag = this.#nextTag++;
    const { batches, entries, chars, sinceMs } = flight;
    this.#flights.push({ tag, batches, entries, chars, bytes: payload.length, sinceMs });
    this.#bytesInFlight += payload.length;
    this.#outputs.propose(payload, tag, batches);
  }

  /**
   * Called when the next slot is chosen. `payload` is undefined if the slot changes nothing; it is
   * counted all the same. Errors: `log-newer`, and `bad-message` if this version cannot read the
   * payload.
   */
  chosen(slot: number, payload: Uint8Array | undefined, tag: number | undefined): ChosenSlot {
    invariant(slot === this.#chosenSlot + 1, 'slots are chosen in order, without gaps');
    this.#chosenSlot = slot;
    const flight = tag === undefined ? undefined : this.#land(tag);
    const batches = payload === undefined
      ? NOTHING : flight?.batches ?? readPayload(payload, this.#utf8);
    this.#outputs.apply(slot, batches, payload);
    const isVoid = flight !== undefined && payload === undefined;
    return { batches, sinceMs: isVoid ? undefined : flight?.sinceMs, isVoid };
  }

  /**
   * Called when the database was replaced by a copy from another server, which includes everything
   * up to `slot`. Late answers about the old data are ignored.
   */
  stateReplaced(slot: number): void {
    invariant(slot >= this.#chosenSlot, 'a state is replaced by a newer one');
    this.#chosenSlot = slot;
    this.#appliedSlot = slot;
  }

  /** Called when the database has everything up to `slot` on disk. */
  applied(slot: number): void {
    invariant(slot <= this.#chosenSlot, 'only chosen slots are applied');
    if (slot <= this.#appliedSlot) return;
    this.#appliedSlot = slot;
    this.#outputs.trim(slot);
  }

  /**
   * Called when another server has become the leader. Commits that are not chosen yet are dropped.
   */
  forget(): void {
    this.#bundles = [];
    this.#dueMs = Infinity;
    this.#flights = [];
    this.#erasures = [];
    this.#bytesInFlight = 0;
    this.#entries = 0;
    this.#chosenOfAdded = this.#added;
    this.#addChars(-this.#chars);
  }

  #land(tag: number): Flight | undefined {
    const at = this.#flights.findIndex((flight) => flight.tag === tag);
    const [flight] = at < 0 ? [] : this.#flights.splice(at, 1);
    if (flight === undefined) return undefined;
    this.#bytesInFlight -= flight.bytes;
    this.#entries -= flight.entries;
    // A control entry that deletes data may overtake earlier commits, so it is not counted.
    if (flight.batches[0]?.erasure === undefined) this.#chosenOfAdded += flight.entries;
    this.#addChars(-flight.chars);
    return flight;
  }

  /**
   * Removes all commits from a bundle, or as many as fit into a slot. The rest is moved to a new
   * map. In JavaScript engines, a map that grows and shrinks all the time keeps old entries in
   * memory.
   */
  #takeFrom(bundle: Bundle): { batches: SpaceEntries[]; entries: number; chars: number } {
    const batches: SpaceEntries[] = [];
    const rest = new Map<SpaceId, Waiting>();
    let isFull = false;
    let room = this.#slotChars;
    let entries = 0;
    let chars = 0;
    for (const [space, waiting] of bundle.spaces) {
      isFull ||= batches.length >= protocolLimits.spacesPerBatchMax;
      // `#slotChars` assumes the worst about each char, so one longer entry may still fit alone.
      const least = batches.length === 0 ? (waiting.chars[0] ?? 0) + 1 : 0;
      const free = Math.max(least, room - BATCH_HEAD_CHARS);
      const part = isFull ? NO_PART : takeWithin(waiting.chars, free);
      if (part.count < waiting.entries.length) {
        isFull = true;
        rest.set(space, waiting);
      }
      const { records, loan } = waiting;
      if (part.count === 0 && records === undefined && loan === undefined) continue;
      const isAll = part.count === waiting.entries.length;
      const taken = isAll ? waiting.entries : waiting.entries.splice(0, part.count);
      if (loan !== undefined) batches.push({ space, entries: taken, loan });
      else if (records === undefined) batches.push({ space, entries: taken });
      else {
        batches.push({ space, entries: taken, records: records.map(({ record }) => record) });
        entries += records.length;
        for (const record of records) chars += record.chars;
      }
      room -= part.chars + part.count + BATCH_HEAD_CHARS;
      entries += part.count;
      chars += part.chars;
      if (!isAll) waiting.chars.splice(0, part.count);
    }
    bundle.spaces = rest;
    // The text around each commit is not subtracted, so the rest counts as a little larger than it
    // is.
    bundle.chars -= chars;
    invariant(entries > 0, 'a slot has room for at least one entry');
    return { batches, entries, chars };
  }
}

const NO_LOANS: readonly NewLoan[] = [];
const NOTHING: readonly SpaceEntries[] = [];

/**
 * True if nothing more of this space may get into the bundle. In a slot, the record `prepared`
 * takes effect after everything else. A borrowed space has only the commit of its one loan.
 */
function isClosed({ hasRecords, spaces }: Bundle, space: SpaceId): boolean {
  const waiting = hasRecords ? spaces.get(space) : undefined;
  if (waiting?.loan !== undefined) return true;
  return waiting?.records?.some(({ record }) => record.word === 'prepared') === true;
}

function textOf(
  batches: readonly SpaceEntries[], { hasRecords, hasParts: areTogether }: Bundle,
): string {
  if (!hasRecords) return areTogether ? PARTS_MARK + encodeBatch(batches) : encodeBatch(batches);
  return encodeLogEntry({
    records: batches.flatMap(({ records = NO_RECORDS }) => records),
    batches: batches.filter(({ entries }) => entries.length > 0),
  });
}

const NO_RECORDS: readonly TransactionRecord[] = [];

const NO_PART = { count: 0, chars: 0 };

/** Returns how many of the first texts fit into `room`, with a comma for each. */
function takeWithin(sizes: readonly number[], room: number): { count: number; chars: number } {
  let chars = 0;
  let count = 0;
  for (const size of sizes) {
    if (chars + size + count + 1 > room) break;
    chars += size;
    count += 1;
  }
  return { count, chars };
}
