/**
 * The log of *tentative* updates: calls of mutations that the server has not committed yet. They
 * stand in the order of their *stamps*. A stamp is a counter and the id of the replica that made
 * the update, so all replicas have the updates in the same order. Bayou keeps one such list and
 * rolls the data back and forth along it. Here the list only holds the order, and the overlay
 * (overlay.ts) holds the rows that each update has written. *Own* updates were made in this browser
 * or program.
 *
 * The log keeps three orders:
 *
 * - Updates run in the order of their stamps.
 * - The updates of each replica are also listed by sequence number, which shows gaps.
 * - Updates are passed on to others in the order in which they arrived here. An update is accepted
 *   only after everything that its author had seen, so no receiver gets it too early. A receiver
 *   that has the first n of them can continue from there, even if a later update was inserted in
 *   the middle of the stamp order.
 *
 * A device may return with hundreds of thousands of updates, so code that runs for each batch of
 * commits must not read `entries`, which copies the list.
 */
import { sameValue } from '../../model/index.js';
import type { Execution, ParsedArgs } from '../../model/index.js';
import { awaitedMax } from '../../protocol/data/limits.js';
import type { SeenUpdate } from '../../protocol/data/seen-update.js';
import { explain } from '../../protocol/data/explain.js';
import { byReplica, highest, invariant, updateKey } from '../../protocol/index.js';
import type {
  CommitEntry, Context, Effect, KeyText, Outcome, ReplicaId, SpaceId, Update, UpdateId,
  VersionVector,
} from '../../protocol/index.js';
import { inCausalOrder } from './causal-order.js';
import { EntryList, isLeft } from './entry-list.js';
import { hasLowerStamp } from './lamport-clock.js';
import type { FinalOutcome, Stage, UpdateReceipt } from './receipt.js';
import { hashOf } from '../primitives/key-hash.js';
import { seek } from '../primitives/seek.js';

/** The execution of an update that has not run yet. */
const NOT_RUN: Execution = {
  outcome: { kind: 'applied' },
  effects: [],
  reads: { keys: new Map(), ranges: [] },
  opaque: false,
};

/** One tentative update, with the result of its latest run. */
export class LogEntry {
  /**
   * Complete only when the entry is in the log, because the first run shows which other updates
   * this one depends on.
   */
  update: Update;
  readonly own: boolean;
  /**
   * True if this entry only shows what an update of another space does in this one (joint-log.ts).
   */
  readonly isPart: boolean = false;
  /** Only such a part has it: the space in which the update was made. */
  declare readonly home?: SpaceId;
  /** Position in the log. When the update runs, it sees the updates with a lower rank. */
  rank = 0;
  /**
   * The user who made the update, as verified by the server. Null until a commit of the same
   * replica names the user.
   */
  user: string | null;
  /** The result of `parseArgs`, kept so that the arguments are parsed once. */
  parsed: ParsedArgs | undefined;
  execution: Execution = NOT_RUN;
  /**
   * The row that the update has read, if it has read only one. Each batch of changes checks every
   * update in the log, and for a single row that check is quick.
   */
  onlyRead: { readonly table: string; readonly key: KeyText } | undefined;
  /** The hash of that row's key, with which most checks need not load the key from memory. */
  onlyReadHash = 0;
  /** What the first run wrote: what the user asked for. */
  attempt: readonly Effect[] = NOT_RUN.effects;
  stage: Stage = 'local';
  /** The outcome at the server. Set when the stage becomes `committed`. */
  final: FinalOutcome | undefined;
  /** See `CommitEntry.timestampUs`. Set when the commit arrives. */
  timestampUs: number | undefined;
  /**
   * Position in the order in which updates are passed on to other replicas. 0: not to be passed on
   * yet.
   */
  arrival = 0;
  /**
   * True if the update was removed from the log. The entry itself stays until the end of the
   * present batch of changes, because others are still compared with it.
   */
  removed = false;
  #stale = true;
  /** The `watched` set of the log that has this entry. */
  watchedIn: Set<LogEntry> | undefined;
  receipt: UpdateReceipt | undefined;
  /**
   * The outcome of the latest run if the mutation was not called, because this update depends on a
   * refused one or `repeats` a commit.
   */
  refusal: Outcome | undefined;
  /** The rows that the latest run was not allowed to change (missed-rows.ts). */
  missed: readonly number[] | undefined;
  /** Set if the update is already committed under another id, so that it must change no row. */
  repeats: Pick<CommitEntry, 'id' | 'outcome'> | undefined;
  /** Earlier own updates that touched the same data and were refused by the server. */
  refusedBelow: UpdateId[] | undefined;
  /**
   * Set if the update also writes to other spaces: those of them that are open. Their logs have an
   * entry for it, too (joint-log.ts).
   */
  partsIn: ReadonlySet<SpaceId> | undefined;
  /**
   * True if the update writes to several spaces, and its commit has arrived in another space, but
   * not here. Until then the update must not run again, because it would find the rows that it has
   * written itself.
   */
  isDecided: boolean | undefined;

  constructor(update: Update, own: boolean, user: string | null) {
    this.update = update;
    this.own = own;
    this.user = user;
  }

  /** True if the update must run again even if nothing that it has read has changed. */
  get stale(): boolean {
    return this.#stale;
  }

  set stale(isStale: boolean) {
    this.#stale = isStale;
    if (isStale || this.update.needs) this.watchedIn?.add(this);
    else this.watchedIn?.delete(this);
  }

  /** True if this replica must bring the update to the server. */
  get isAwaited(): boolean {
    return this.own || this.update.rescued === true;
  }

  /** The first id that the author gave to the update. */
  get firstId(): UpdateId {
    return this.update.formerly ?? this.update.id;
  }

  get outcome(): FinalOutcome {
    return this.final ?? this.execution.outcome;
  }

  /**
   * Stores the result of a run. `written`: its effects, as the overlay has them. Parts that equal
   * the former result stay the same objects. Returns true if anything differs.
   */
  ran(execution: Execution, written = execution.effects): boolean {
    const before = this.execution;
    const isFirst = before === NOT_RUN;
    this.stale = false;
    this.onlyRead = onlyReadOf(execution);
    if (this.onlyRead !== undefined) this.onlyReadHash = hashOf(this.onlyRead.key);
    if (isFirst) this.attempt = written;
    const isOutcomeSame = !isFirst && sameValue(before.outcome, execution.outcome);
    const areEffectsSame = !isFirst && sameEffects(before.effects, written);
    const outcome = isOutcomeSame ? before.outcome : execution.outcome;
    const effects = areEffectsSame ? before.effects : written;
    const isChanged = outcome !== execution.outcome || effects !== execution.effects;
    this.execution = isChanged ? { ...execution, outcome, effects } : execution;
    return !isOutcomeSame || !areEffectsSame;
  }
}

function onlyReadOf({ reads: { keys, ranges } }: Execution): LogEntry['onlyRead'] {
  if (keys.size !== 1 || ranges.length > 0) return undefined;
  for (const [table, texts] of keys) {
    if (texts.size === 1) for (const key of texts) return { table, key };
  }
  return undefined;
}

function sameEffects(a: readonly Effect[], b: readonly Effect[]): boolean {
  return a.length === b.length && a.every(({ table, key, row }, i) => {
    const other = b[i];
    return other?.key === key && other.table === table && sameValue(other.row, row, true);
  });
}

/** The ends of the runs of consecutive first ids: the last one of each replica, and the others. */
interface Runs {
  readonly last: Map<ReplicaId, SeenUpdate>;
  readonly earlier: SeenUpdate[];
}

function extendRuns({ last, earlier }: Runs, { own, firstId, update: { at } }: LogEntry): void {
  if (own) return;
  const before = last.get(firstId.replica);
  if (before && before.seq + 1 !== firstId.seq) earlier.push(before);
  last.set(firstId.replica, { ...firstId, at });
}

/**
 * The updates of one replica that are in the log. Their sequence numbers have no gaps, unless the
 * disk was damaged.
 */
class Held {
  /** The lowest sequence number. Until `compact`, that update may have left the log already. */
  first: number;
  /** By sequence number, and in that order. */
  readonly entries = new Map<number, LogEntry>();
  last: number;
  /** Updates up to this number may be passed on. 0: none. */
  released = 0;
  /** Updates of another profile up to this number can be settled whoever brings them. 0: none. */
  signed = 0;
  /** The contexts of our updates have named updates up to this number. */
  named = 0;
  /** Made when `firstIds` is first read, and again after an update has left. */
  #runs: Runs | undefined;
  /** The last results of `through`. */
  readonly #through = { saved: 0, shared: 0 };

  constructor(first: number) {
    this.first = first;
    this.last = first - 1;
  }

  get(seq: number): LogEntry | undefined {
    return this.entries.get(seq);
  }

  /**
   * Names the updates of other devices by the last one of each run of consecutive first ids. An
   * update can't stand for an earlier run, which may come from a copy of its device.
   */
  get firstIds(): readonly SeenUpdate[] {
    if (this.#runs === undefined) {
      this.#runs = { last: new Map(), earlier: [] };
      for (const entry of this.entries.values()) extendRuns(this.#runs, entry);
    }
    return [...this.#runs.last.values(), ...this.#runs.earlier.slice(0, awaitedMax)];
  }

  /** The last update that has reached the stage together with all earlier ones. 0: none. */
  through(stage: Reached): number {
    let found = this.#through[stage];
    for (let seq = Math.max(found + 1, this.first); seq <= this.last; seq++) {
      const its = this.get(seq)?.stage;
      if (its === stage || its === 'shared') found = seq;
      else if (its !== undefined) break;
    }
    this.#through[stage] = found;
    return found < this.first ? 0 : found;
  }

  /** The sequence number of the last update that is on disk. All earlier ones are on disk, too. */
  get lastSaved(): number {
    let seq = this.last;
    while (this.get(seq)?.stage === 'local') seq -= 1;
    return seq;
  }

  add(entry: LogEntry): void {
    const { seq } = entry.update.id;
    invariant(seq > this.last, explain('updates of a replica come in sequence'));
    this.entries.set(seq, entry);
    if (this.#runs) extendRuns(this.#runs, entry);
    this.last = seq;
  }

  /** Removes the first update or the last one. */
  remove(seq: number): void {
    this.entries.delete(seq);
    this.#runs = undefined;
    // The updates just before the last one may be missing, too.
    while (this.entries.size > 0 && !this.entries.has(this.last)) this.last -= 1;
    this.released = Math.min(this.released, this.last);
    this.signed = Math.min(this.signed, this.last);
    this.named = Math.min(this.named, this.last);
    this.#through.saved = Math.min(this.#through.saved, this.last);
    this.#through.shared = Math.min(this.#through.shared, this.last);
  }

  compact(): void {
    while (this.first < this.last && !this.entries.has(this.first)) this.first += 1;
  }
}

/** The stages that an own update reaches while it is in the log. */
export type Reached = 'saved' | 'shared';

export class TentativeLog {
  /** In stamp order, with strictly ascending ranks. */
  #entries = new EntryList<LogEntry>();
  /**
   * The updates that may have to run again although no row has changed: stale ones, and those that
   * depend on other updates.
   */
  readonly watched = new Set<LogEntry>();
  /** For the hash of an edited row, the updates that have inserted it in some run of theirs. */
  readonly standIns = new Map<number, Set<LogEntry>>();
  /** Grows whenever an update runs, except for the first run of a new own one. */
  reruns = 0;
  /** The updates of each replica, by sequence number. */
  readonly #held = new Map<ReplicaId, Held>();
  /** The updates that have got new ids, by their first ones. */
  readonly #renamed = new Map<string, readonly LogEntry[]>();
  /** The undos, by the ids of the updates that they undo. */
  readonly #undos = new Map<string, readonly LogEntry[]>();
  /** For each replica, the highest number that an update in the log may build on. */
  readonly #seenSeqs = new Map<ReplicaId, number>();
  /** Updates that may be passed on, ordered by `arrival`. */
  #outbox = new EntryList<LogEntry>();
  #arrivals = 0;
  #removals = 0;
  #ownCount = 0;
  #awaitedCount = 0;
  /** How many own updates are in each stage. */
  readonly #ownAt: Record<Stage, number> = { local: 0, saved: 0, shared: 0, committed: 0 };
  #revision = 0;
  #saves = 0;

  /** This number changes whenever `vector` may return another result. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Grows when own updates are saved. If neither this number nor `revision` has changed, `seen`
   * returns the same result as before.
   */
  get saves(): number {
    return this.#saves;
  }

  get entries(): readonly LogEntry[] {
    return this.#entries.all;
  }

  /** The same updates, each after those that its author had seen (causal-order.ts). */
  get inCausalOrder(): readonly LogEntry[] {
    if (this.size === this.#ownCount) return this.entries;
    return inCausalOrder(this.entries, (id) => this.get(id));
  }

  /** Like `entries.find`, but without a copy. */
  find(isWanted: (entry: LogEntry) => boolean): LogEntry | undefined {
    return this.#entries.find(isWanted);
  }

  /** The updates of this space, and those of others that also write to it (joint-log.ts). */
  get all(): readonly LogEntry[] {
    return this.entries;
  }

  get size(): number {
    return this.#entries.array.length - this.#entries.start;
  }

  /** How many updates in the log were made in this browser or program. */
  get ownCount(): number {
    return this.#ownCount;
  }

  /** How many updates in the log this replica must bring to the server. */
  get awaitedCount(): number {
    return this.#awaitedCount;
  }

  get(id: UpdateId): LogEntry | undefined {
    return this.#held.get(id.replica)?.get(id.seq);
  }

  /** The updates that had this id first. Copies of a replica give one id to several. */
  withFirstId(id: UpdateId): readonly LogEntry[] {
    const held = this.get(id);
    const renamed = this.reissuesOf(id);
    return held === undefined || held.update.formerly ? renamed : [held, ...renamed];
  }

  /** The updates that had this id first, and have another one now. */
  reissuesOf(id: UpdateId): readonly LogEntry[] {
    // Each commit asks, and most logs have no reissues, so they need not build the key.
    return this.#renamed.size === 0 ? [] : this.#renamed.get(updateKey(id)) ?? [];
  }

  noteSeen(id: UpdateId): void {
    if (!this.wasSeen(id)) this.#seenSeqs.set(id.replica, id.seq);
  }

  /** True if the author of an update in the log may have seen this one. */
  wasSeen({ replica, seq }: UpdateId): boolean {
    return seq <= (this.#seenSeqs.get(replica) ?? 0);
  }

  /** The updates that undo this one, in stamp order. */
  undosOf(id: UpdateId): readonly LogEntry[] {
    return [...this.#undos.get(updateKey(id)) ?? []].sort((a, b) => a.rank - b.rank);
  }

  /**
   * The highest sequence number of that replica's updates in the log. Undefined if there are none.
   */
  lastSeq(replica: ReplicaId): number | undefined {
    return this.#held.get(replica)?.last;
  }

  countOf(replica: ReplicaId): number {
    return this.#held.get(replica)?.entries.size ?? 0;
  }

  /** All updates of that replica in the log, in sequence. */
  of(replica: ReplicaId): LogEntry[] {
    return [...this.#held.get(replica)?.entries.values() ?? []];
  }

  /** The first own update of each replica, in stamp order. */
  firstOwns(): LogEntry[] {
    return [...this.#held.values()].flatMap((held) => {
      let seq = held.first;
      while (seq <= held.last && !held.get(seq)?.own) seq += 1;
      return held.get(seq) ?? [];
    }).sort((a, b) => a.rank - b.rank);
  }

  /** For each tab, the sequence number up to which its updates in the log have that stage. */
  through(stage: Reached): VersionVector {
    const vector: Record<ReplicaId, number> = {};
    for (const [replica, held] of this.#held) {
      const seq = held.through(stage);
      if (seq > 0) vector[replica] = seq;
    }
    return vector;
  }

  /** That update and the earlier ones of its replica, from the first that lacks the stage. */
  lacking(stage: Reached, { replica, seq: lastSeq }: UpdateId): LogEntry[] {
    const held = this.#held.get(replica);
    const entries: LogEntry[] = [];
    if (held === undefined) return entries;
    const from = Math.max(held.first, held.through(stage) + 1);
    for (let seq = from; seq <= Math.min(held.last, lastSeq); seq++) {
      const entry = held.get(seq);
      if (entry !== undefined) entries.push(entry);
    }
    return entries;
  }

  /**
   * For each replica, the first of its updates that only its author can bring to the server. Such
   * updates have come in a bundle.
   */
  firstsOnlyShown(): LogEntry[] {
    return [...this.#held.values()].flatMap((held) => {
      let seq = Math.max(held.first, held.signed + 1);
      while (seq < held.last && held.get(seq) === undefined) seq += 1;
      const first = held.get(seq);
      return first === undefined || first.isAwaited ? [] : first;
    });
  }

  /** That update and the later ones of its replica, in sequence. */
  from({ replica, seq }: UpdateId): LogEntry[] {
    return this.of(replica).filter(({ update: { id } }) => id.seq >= seq);
  }

  /** For each replica the highest sequence number that may be passed on. */
  vector(isLeftOut: (replica: ReplicaId) => boolean): VersionVector {
    const vector: Record<ReplicaId, number> = {};
    for (const [replica, held] of this.#held) {
      if (held.released > 0 && !isLeftOut(replica)) vector[replica] = held.released;
    }
    return vector;
  }

  /** Another replica's updates up to this one are signed, so others can bring them, too. */
  noteSigned({ replica, seq }: UpdateId): void {
    const held = this.#held.get(replica);
    if (held === undefined || held.signed >= seq) return;
    held.signed = seq;
    this.#saves += 1;
  }

  /**
   * An update lists the updates that its author had seen, and is accepted only after them. This
   * returns the list for the next update of the tab `by`: for each other tab of this browser, the
   * number of its last update that is on disk.
   *
   * Unsaved updates of other tabs are left out. This tab forgets them when another tab takes over
   * the disk, and an update that had named them might wait for them for ever.
   *
   * Updates of other replicas are listed if they are signed, because then anybody can bring them to
   * the server. Each one is listed only once, since the later updates of `by` imply it.
   *
   * Other updates of other users are left out. They come from a file, and their authors may never
   * send them, or may have lost them. If we send updates from a file to the server ourselves, they
   * go before ours.
   */
  seen(by: ReplicaId): VersionVector {
    const vector: Record<ReplicaId, number> = {};
    for (const [replica, held] of this.#held) {
      const newest = held.get(held.last);
      if (replica === by || newest === undefined) continue;
      if (!newest.own) {
        if (held.signed > held.named) vector[replica] = held.signed;
        continue;
      }
      const seq = held.lastSaved;
      if (seq >= held.first) vector[replica] = seq;
    }
    return vector;
  }

  /** What a context says of other devices, without `awaited` if its vector says the same. */
  ofOthers(): Pick<Context, 'awaited' | 'seen'> | undefined {
    if (this.size === this.#ownCount) return undefined;
    const unnamed = [...this.#held].filter(([, held]) =>
      held.get(held.last)?.own === false && held.named < held.last);
    if (unnamed.length === 0) return undefined;
    const lastOf = (all: typeof unnamed): SeenUpdate[] =>
      all.flatMap(([, { firstIds }]) => firstIds).slice(0, awaitedMax);
    const seen = lastOf(unnamed);
    const notBrought = unnamed.filter(([, held]) => held.get(held.last)?.isAwaited === false);
    const areInVector = notBrought.every(([replica, { signed, last, firstIds }]) =>
      signed === last && firstIds.every((first) => first.replica === replica));
    if (areInVector) return { seen };
    return { awaited: highest(lastOf(notBrought).map(({ replica, seq }) => [replica, seq])), seen };
  }

  /** How many own updates only this replica has, and how many of those are not even on its disk. */
  get unshared(): { readonly unsynced: number; readonly unsaved: number } {
    return { unsynced: this.#ownAt.local + this.#ownAt.saved, unsaved: this.#ownAt.local };
  }

  /**
   * Moves an own update to the next stage on its way to the server. No other code may change the
   * stage of an update in the log.
   */
  ascend(entry: LogEntry, stage: Reached): void {
    if (stage === 'saved') this.#saves += 1;
    this.#count(entry, -1);
    entry.stage = stage;
    this.#count(entry, 1);
  }

  /** From now on this replica must bring another one's update to the server. */
  rescue(entry: LogEntry): void {
    this.#count(entry, -1);
    entry.update = { ...entry.update, rescued: true };
    this.#count(entry, 1);
  }

  /** Own updates that may not be passed on yet, in stamp order. */
  unreleasedOwn(): LogEntry[] {
    return this.entries.filter(({ own, arrival, removed }) => own && arrival === 0 && !removed);
  }

  /** Adds a new update of this replica. It must have the highest stamp, and `ran` must follow. */
  push(entry: LogEntry): void {
    const top = this.#entries.array.at(-1);
    invariant(top === undefined || isBelow(top, entry), explain('an own update has the highest stamp'));
    entry.rank = top === undefined ? 0 : top.rank + 1;
    this.#entries.array.push(entry);
    this.#hold(entry);
    this.#noteNamed(entry.update.context.vector);
  }

  #noteNamed(vector: VersionVector): void {
    for (const [replica, seq] of byReplica(vector)) {
      const held = this.#held.get(replica);
      if (held === undefined || held.signed === 0) continue;
      held.named = seq;
      this.#saves += 1;
    }
  }

  /**
   * Inserts updates in stamp order, and numbers all entries anew. Entries that were removed in this
   * batch are numbered, too, because others are still compared with them.
   */
  insert(arrived: readonly LogEntry[]): void {
    if (arrived.length === 0) return;
    this.#revision += 1;
    const fresh = [...arrived].sort((a, b) => (isBelow(a, b) ? -1 : 1));
    // For each replica, stamp order is also the order of the sequence numbers.
    for (const entry of fresh) {
      this.#hold(entry);
      this.watched.add(entry);
    }
    this.#entries = new EntryList(merged(this.entries, fresh));
    this.entries.forEach((entry, i) => { entry.rank = i; });
  }

  /**
   * From now on the update may be passed on to other replicas. Must be called for the updates that
   * it depends on first.
   */
  release(entry: LogEntry): void {
    if (entry.arrival > 0 || entry.removed) return;
    this.#revision += 1;
    this.#arrivals += 1;
    entry.arrival = this.#arrivals;
    this.#outbox.array.push(entry);
    const { replica, seq } = entry.update.id;
    const held = this.#held.get(replica);
    if (held !== undefined) held.released = seq;
  }

  /**
   * Stops passing on these updates for now. They must be the last updates of their replicas,
   * ordered by sequence number.
   */
  withdraw(entries: readonly LogEntry[]): void {
    this.#revision += 1;
    for (const entry of entries) {
      entry.arrival = 0;
      const { replica, seq } = entry.update.id;
      const held = this.#held.get(replica);
      if (held !== undefined) held.released = Math.min(held.released, seq - 1);
    }
    this.#outbox = new EntryList(this.#outbox.all.filter(({ arrival }) => arrival > 0));
  }

  /**
   * Lets all updates that may be passed on count as newly arrived, so that they are offered to
   * everybody again.
   */
  rearrive(): void {
    this.#revision += 1;
    const released = this.inCausalOrder.filter(({ arrival, removed }) => arrival > 0 && !removed);
    for (const entry of released) entry.arrival = ++this.#arrivals;
    this.#outbox = new EntryList(released);
  }

  /**
   * The updates of that replica that may not be passed on yet, up to the sequence number
   * `throughSeq`, in sequence.
   */
  unreleased(replica: ReplicaId, throughSeq: number): LogEntry[] {
    const held = this.#held.get(replica);
    const entries: LogEntry[] = [];
    if (held === undefined) return entries;
    // Go down from the last update, and stop at the first one that may be passed on: all below it
    // may be passed on, too.
    for (let seq = Math.min(held.last, throughSeq); ; seq--) {
      const entry = held.get(seq);
      if (entry === undefined || entry.arrival > 0) return entries.reverse();
      entries.push(entry);
    }
  }

  /**
   * Removes the first or the last update of a replica. The entry keeps its rank and its place in
   * `entries` until `compact`.
   */
  remove(entry: LogEntry): void {
    invariant(!entry.removed, explain('an entry leaves the log once'));
    const wasWatched = this.watched.delete(entry);
    invariant(wasWatched || !entry.update.needs, explain('needs are known when an update enters the log'));
    for (const { row } of this.standIns.size > 0 ? entry.update.edits ?? [] : []) {
      const entries = this.standIns.get(row);
      if (entries?.delete(entry) && entries.size === 0) this.standIns.delete(row);
    }
    entry.watchedIn = undefined;
    entry.removed = true;
    this.#revision += 1;
    this.#removals += 1;
    this.#count(entry, -1);
    this.#noteNames(entry);
    const { replica, seq } = entry.update.id;
    const held = this.#held.get(replica);
    if (held === undefined) return;
    held.remove(seq);
    if (held.entries.size === 0) this.#held.delete(replica);
  }

  /** Must be called at the end of a batch of changes. Drops the entries that were removed. */
  compact(): void {
    if (this.#removals === 0) return;
    this.#entries.compact(this.#removals);
    this.#outbox.compact(this.#removals);
    this.#removals = 0;
    for (const held of this.#held.values()) held.compact();
  }

  /** Updates that arrived after `cursor`, in order of arrival. */
  after(cursor: number, entriesMax: number): readonly LogEntry[] {
    const { array, start } = this.#outbox;
    const isOld = (at: number): boolean => (array[start + at]?.arrival ?? Infinity) <= cursor;
    const first = start + seek(array.length - start, isOld);
    return array.slice(first, first + entriesMax);
  }

  #count({ own, stage, isAwaited }: LogEntry, by: 1 | -1): void {
    if (isAwaited) this.#awaitedCount += by;
    if (!own) return;
    this.#ownCount += by;
    this.#ownAt[stage] += by;
  }

  /** Must be called when the entry comes into the log, and when it leaves. */
  #noteNames(entry: LogEntry): void {
    const { formerly, needs, context } = entry.update;
    for (const [replica, seq] of byReplica(context.vector)) this.noteSeen({ replica, seq });
    if (formerly !== undefined) listUnder(this.#renamed, formerly, entry);
    if (needs?.undoes !== undefined) listUnder(this.#undos, needs.undoes, entry);
  }

  #hold(entry: LogEntry): void {
    entry.watchedIn = this.watched;
    this.#count(entry, 1);
    this.#noteNames(entry);
    const { replica, seq } = entry.update.id;
    let held = this.#held.get(replica);
    if (held === undefined) {
      held = new Held(seq);
      this.#held.set(replica, held);
    }
    held.add(entry);
  }
}

/**
 * True if both are the same call of a mutation. Equal ids do not prove that, because a replica that
 * lost its memory may use a sequence number again.
 */
export const isSameWish = (a: Pick<Update, 'name' | 'at'>, b: Pick<Update, 'name' | 'at'>): boolean =>
  a.name === b.name && a.at === b.at;

/** Adds the entry to the list of that id, and drops the entries that have left the log. */
function listUnder(lists: Map<string, readonly LogEntry[]>, id: UpdateId, entry: LogEntry): void {
  const key = updateKey(id);
  const all = [...lists.get(key) ?? [], entry].filter(isLeft);
  if (all.length === 0) lists.delete(key);
  else lists.set(key, all);
}

/** Merges two lists that are in stamp order. */
export function merged(
  kept: readonly LogEntry[], fresh: readonly LogEntry[], isLower = isBelow,
): LogEntry[] {
  const all: LogEntry[] = [];
  let next = 0;
  for (const entry of kept) {
    for (let add = fresh[next]; add !== undefined && isLower(add, entry); add = fresh[next]) {
      all.push(add);
      next += 1;
    }
    all.push(entry);
  }
  return all.concat(fresh.slice(next));
}

const isBelow = (a: LogEntry, b: LogEntry): boolean => hasLowerStamp(a.update, b.update);
