/**
 * One space that a client has opened. The code of the sync protocol (`Exchange`) is the same at
 * clients and servers. Through this object, it reads the commits for the client, and passes on the
 * client's updates. The server decides the order of commits itself, so it accepts no commits from
 * others.
 */
import {
  bareEntry, byReplica, cutPages, formRowOf, hasPrivateDetails, isDroppedHistory, isForeign,
  isOfKey, isTabOf, limits, OUTCOME_TABLE, profileOf, publicEntry, realHistory, TRANSACTED_TABLE,
  type BaseSnapshot, type CommitEntry, type Holder, type LedgerLine, type Mark, type PageRow,
  type Reception, type RecoveryInfo, type ReplicaId, type Row, type SnapshotPage, type Summary,
  type TentativeRun, type Told, type Update,
} from '@oxbow/sdk/internal';
import type { SpaceActor } from '../space/actor.js';
import type { Reader } from '../space/begun-snapshots.js';
import type { Author } from '../space/ledger/author.js';
import { ANY_USER } from '../space/store/erasure.js';
import { tabIdsOf, type StateSnapshot } from '../space/given-snapshot.js';
import { sinceOnThisServer } from '../space/ledger/outcomes.js';
import { entryFor, outcomeRowFor, type Addressee } from '../space/ledger/addressee.js';
import type { SharedPages } from '../space/shared-pages.js';
import { withoutWorkIds } from '../space/ledger/work-ids.js';
import type { AwaitedSpaces } from './awaited-spaces.js';
import type { GroupContext } from './parts/config.js';
import type { Group } from './group.js';
import { UPDATE_WAITS } from './predecessors.js';
import { RECOVERY_WAITS } from './recovery/replay-order.js';

const OK: Reception = { kind: 'ok' };
const GAP: Reception = { kind: 'gap' };
/**
 * The update was not executed yet, because it needs other spaces that are being read, or waits for
 * other groups.
 */
const WAITS: Reception = { kind: 'ok' };
const NOT_PRIMARY: Reception = {
  kind: 'refused',
  code: 'not-primary',
  message: 'Cannot take commits: they are made here. Send updates only.',
};
const NONE: readonly never[] = [];
/**
 * A client may have imported updates from a file without knowing that they are committed. The
 * server then sends it all rows again. This is how often it does so for one client. Some clients do
 * not understand the answer and would ask for ever.
 */
const EXTRA_BASES_MAX = 16;
/** Enough commits to fill one message, although most clients get them without arguments. */
const DECODED_CHARS_MAX = 2 * limits.messageCharsTarget;

export interface FeedClient {
  /** See `ROWS_FIRST`. */
  readonly takesRowsFirst: boolean;
  /** Returns the client as the author of updates, with its present rights. */
  author(): Author;
  /** The right that is in effect. */
  right(): 'r' | 'rw';
  /** See `RightWatch.isInDoubt`. */
  isInDoubt(): boolean;
  /** The author of an update that the client brings for another replica, if it is signed. */
  authorOf(update: Update): Author | undefined;
  /** False if the id was made from a key, and nothing proves that this user owns it. */
  owns(replica: ReplicaId, user: string | null): boolean;
  /** True if the client passes commits on to other replicas, and needs signatures for that. */
  isCertified(): boolean;
  /** Tells the client that the author must bring the update with this signature. */
  giveBack(signature: string): void;
  /** The other spaces that the client's next update needs. */
  readonly awaited: AwaitedSpaces;
}

export class SpaceFeed implements Holder {
  readonly keepsOrder = true;
  readonly #actor: SpaceActor;
  readonly #group: Group;
  readonly #node: GroupContext;
  readonly #history: string;
  readonly #client: FeedClient;
  readonly #addressee: Addressee;
  readonly #reader: Reader;
  /**
   * True if a client that has nothing must get the rows, because the commits from before it came
   * would show rows that were deleted or overwritten since.
   */
  readonly #beginsWithRows: boolean;
  /** The client has got no earlier commits than those after this one from this feed. */
  #sentAfterCsn = Infinity;
  /**
   * The replicas of which the client had tentative updates when it last opened the space, or has
   * brought some since. With all rows it must learn which of these are committed.
   */
  #held: readonly ReplicaId[] = NONE;
  /**
   * True if the client must get all rows next, although the commits that it lacks are still in
   * memory.
   */
  #isBaseOwed = false;
  #basesLeft = EXTRA_BASES_MAX;
  /**
   * The number of the last commit when the client was last promised all rows. A client that refuses
   * everything does not get them again before there is a new commit.
   */
  #owedAtCsn = 0;
  /** The last update that has gone back to the client to wait for its old place. */
  #recovering: Update['id'] | undefined;
  /** The last one that has gone back to wait for the updates of peers. */
  #behindPeers: Update | undefined;
  #isToldOfRecovery = false;
  #leftOver: readonly Update[] = NONE;

  constructor(actor: SpaceActor, group: Group, node: GroupContext, client: FeedClient) {
    this.#actor = actor;
    this.#group = group;
    this.#node = node;
    this.#history = node.config.history;
    this.#client = client;
    this.#beginsWithRows = client.takesRowsFirst && actor.chosenCsn > 0;
    const { user, replica: own } = client.author();
    this.#reader = { user, replica: own };
    const isHere = (replica: ReplicaId): boolean =>
      isTabOf(profileOf(own), replica) || this.#held.includes(replica);
    const owns = (replica: ReplicaId): boolean =>
      actor.admission.hasWritten(replica, user) && (user !== null || isHere(replica));
    this.#addressee = { user, owns };
  }

  /** The row that says how the present rows were migrated. Undefined if they never were. */
  get formRow(): Row | undefined {
    return formRowOf(this.#actor.rows);
  }

  /** Returns true if the client's replica has written here for another user. */
  isAnothers(): boolean {
    return this.#actor.admission.isAnothers(this.#client.author());
  }

  cannotSettle(update: Update, author: Author): boolean {
    return this.#actor.admission.cannotSettle(update, author);
  }

  hasWritten(replica: ReplicaId, user: string | null): boolean {
    return this.#actor.admission.hasWritten(replica, user);
  }

  /**
   * Returns the updates of the last message that must wait. Either the turn has no time for them,
   * or the first of them needs spaces that are not open.
   */
  takeLeftOver(): readonly Update[] {
    const updates = this.#leftOver;
    this.#leftOver = NONE;
    return updates;
  }

  receiveUpdates(updates: readonly Update[]): Reception {
    const author = this.#client.author();
    for (const [i, update] of updates.entries()) {
      if (this.#node.turn.isSpent(author.user)) {
        this.#leftOver = updates.slice(i);
        return OK;
      }
      const reception = this.#receive(update, author);
      if (reception === WAITS) {
        this.#leftOver = updates.slice(i);
        return OK;
      }
      if (reception !== OK) return reception;
    }
    return OK;
  }

  /**
   * True once if the client should be asked for its updates again: the one that had to wait may run
   * now, or the recovery has ended.
   */
  takeTurn(): boolean {
    const { space, peers } = this.#actor;
    const [id, update] = [this.#recovering, this.#behindPeers];
    const isTurn = (this.#isToldOfRecovery && this.recovery === undefined)
      || (id !== undefined && this.#group.replayOrder?.takeTurn(space, id) === true)
      || (update !== undefined && peers.awaitedBy(update).length === 0);
    if (isTurn) this.#recovering = this.#behindPeers = undefined;
    return isTurn;
  }

  get recovery(): RecoveryInfo | undefined {
    const info = this.#group.replayOrder?.infoFor(this.#actor.space);
    this.#isToldOfRecovery = info !== undefined;
    return info;
  }

  get actor(): SpaceActor {
    return this.#actor;
  }

  /** Like `receiveUpdates`, for a call over HTTP. `waits`: pass the same update again later. */
  receiveCall(update: Update, call: Author['call']): Reception | 'waits' {
    const reception = this.#receive(update, { ...this.#client.author(), call });
    return reception === WAITS ? 'waits' : reception;
  }

  receiveAgain(update: Update): Reception {
    return this.#receive(update, this.#client.author());
  }

  #receive(update: Update, client: Author): Reception {
    const author = this.#client.authorOf(update) ?? client;
    const { replica } = update.id;
    const isCarried = !isTabOf(author.replica, replica);
    if (isCarried && !this.#actor.admission.mayCarry(update, author)) {
      return refused('foreign-replica', `Cannot take updates of '${replica}' from '${author.replica}': each replica brings its own, those of its tabs, and out of files those of the same user.`);
    }
    const { user } = author;
    // The space itself refuses the id of another user, with a code that says so.
    if (!this.#client.owns(replica, user) && !this.#actor.admission.isAnothers({ replica, user })) {
      return isCarried
        ? refused('foreign-replica', `Nothing proves that '${replica}' is a replica of this user. Import the file with a replica that uses peers().`)
        // With this code, the client sends its updates again under a new id.
        : refused('replica-cloned', `The client has not shown the key of '${replica}'. Write under a fresh replica id.`);
    }
    const refusal = this.#client.awaited.takeRefusal(this.#actor.space);
    if (refusal !== undefined) return this.#maybeGiveBack(refusal, author);
    const intake = this.#group.execute(this.#actor, update, author);
    switch (intake.kind) {
      case 'executed':
        // The spaces are no longer needed. Later updates may need others.
        this.#client.awaited.letGo();
        return OK;
      case 'duplicate':
        if (isCarried && update.rescued === true) this.#noteSettled(replica);
        return OK;
      case 'gap':
        return GAP;
      case 'refused':
        if (intake.code === RECOVERY_WAITS) this.#recovering = update.id;
        else if (this.#actor.peers.awaitedBy(update).length > 0) this.#behindPeers = update;
        return this.#maybeGiveBack(intake, author);
      case 'spaces-missing':
        return this.#client.awaited.open(intake.spaces) ?? WAITS;
      case 'waits':
        return this.#client.awaited.wait(this.#actor.space, intake.wait) ?? WAITS;
    }
  }

  /**
   * The client may only carry an update whose predecessor is missing. Its own updates must not wait
   * long for the author. But after an outage, that predecessor is usually a moment away.
   */
  #maybeGiveBack(refusal: Reception, { signature }: Author): Reception {
    const isWaiting = refusal.kind === 'refused'
      && (refusal.code === UPDATE_WAITS || refusal.code === RECOVERY_WAITS);
    if (!isWaiting || signature === undefined) return refusal;
    const mayArrive = refusal.code === UPDATE_WAITS
      && this.#actor.peers.mayCarriedWait(signature, this.#node.turn.elapsedMs);
    if (mayArrive) return refusal;
    this.#client.giveBack(signature);
    return GAP;
  }

  get right(): 'r' | 'rw' {
    return this.#client.right();
  }

  /** A certified client passes the commit on, so it gets the signed form if that will do. */
  shortened(entry: CommitEntry): CommitEntry {
    if (!this.#client.isCertified()) return bareEntry(entry);
    return hasPrivateDetails(entry) ? entry : publicEntry(entry);
  }

  summary(): Summary {
    const { chosenCsn, inFlight } = this.#actor;
    return { history: this.#history, csn: chosenCsn, vector: inFlight };
  }

  settledSeq(replica: ReplicaId): number {
    return this.#actor.chosenSeq(replica);
  }

  entriesAfter(
    csn: number, maxEntries: number, maxChars = DECODED_CHARS_MAX,
  ): readonly CommitEntry[] | 'trimmed' {
    if (this.#client.isInDoubt()) return NONE;
    if (this.#isBaseOwed && csn < this.#actor.chosenCsn) return 'trimmed';
    if (csn === 0 && this.#beginsWithRows) return 'trimmed';
    const entries = this.#actor.entriesAfter(csn, maxEntries, maxChars);
    if (entries === 'trimmed') return entries;
    this.#sentAfterCsn = Math.min(this.#sentAfterCsn, csn);
    return entries.map((entry) => this.#told(entry));
  }

  /**
   * Commits that the client wants only for its peers, the newest one first. A peer that lags needs
   * them to take the client's updates. A viewer makes none, so it gets no commits from before its
   * rows.
   */
  newestBetween(wanted: number, before: number): readonly CommitEntry[] {
    if (this.#client.isInDoubt()) return NONE;
    const after = this.right === 'rw' ? wanted : Math.max(wanted, this.#sentAfterCsn);
    const entries: CommitEntry[] = [];
    for (let csn = before - 1; csn > after && entries.length < limits.signedCommitsAtOnce; csn--) {
      const kept = this.#actor.entriesAfter(csn - 1, 1);
      const entry = kept === 'trimmed' ? undefined : kept[0];
      if (entry === undefined) break;
      entries.push(this.#told(entry));
    }
    return entries;
  }

  #told(entry: CommitEntry): CommitEntry {
    return entryFor(this.#isOfGroup ? entry : withoutWorkIds(entry), this.#addressee);
  }

  get #isOfGroup(): boolean {
    return this.#node.config.certifier?.isOfGroup === true;
  }

  newestOf(replica: ReplicaId): Mark | undefined {
    return this.#actor.newestOf(replica);
  }

  /** A server has no tentative updates: clients hear of an update only when it is committed. */
  tentativeAfter(cursor: number): TentativeRun {
    return { updates: NONE, cursor };
  }

  snapshot(theirHistory = '', begunCsn?: number): BaseSnapshot | undefined {
    if (this.#client.isInDoubt()) return undefined;
    const author = this.#client.author();
    const { begun } = this.#actor.snapshots;
    const mayResume = begunCsn !== undefined && !this.#isBaseOwed;
    const state = (mayResume ? begun.find(author, begunCsn) : undefined)
      ?? this.#newSnapshot(author, theirHistory);
    if (state === undefined) return undefined;
    begun.note(author, state);
    this.#isBaseOwed = false;
    const ledger = state.ledger.lines(this.#replicasFor(author, theirHistory));
    const names = [...state.tables.names()]
      .filter((table) => table !== TRANSACTED_TABLE || this.#isOfGroup);
    const outcomesSince = theirHistory === this.#history
      ? sinceOnThisServer(state.tables, state.outcomesSince) : state.outcomesSince;
    const parts = { history: this.#history, names, ledger, shared: this.#node.budgets.pages };
    return baseOf({ ...state, outcomesSince }, parts, author, this.#addressee);
  }

  #newSnapshot({ replica }: Author, theirHistory: string): StateSnapshot | undefined {
    if (this.#actor.mustCompleteSnapshot && this.#group.isHeld(this.#actor.space)) {
      this.#group.tellWhenFree(this.#actor.space);
      return undefined;
    }
    const outcomes = this.#actor.completeSnapshot(this.#node.turn.now);
    if (outcomes.length > 0) this.#group.add(this.#actor, outcomes);
    // The space may still have an older copy of its rows for this client. Do not use it if the
    // client needs a newer one.
    const { snapshots } = this.#actor;
    if (this.#isBaseOwed || isDroppedHistory(theirHistory)) return snapshots.for();
    return theirHistory === '' ? snapshots.forNewcomer(this.#reader) : snapshots.for(replica);
  }

  delivered(): void {
    this.#actor.snapshots.begun.end(this.#reader);
  }

  /** The replicas whose lines of the ledger the client gets with all rows. Undefined: all. */
  #replicasFor(author: Author, theirHistory: string): readonly ReplicaId[] | undefined {
    // After a restore, the client must check which of its updates are committed, under any id. And
    // in a group without a server it may take over, and must then run no update a second time.
    if (this.#isOfGroup || isForeign(this.#history, realHistory(theirHistory))) return undefined;
    return [...this.#usualFor(author), ...this.#held];
  }

  #usualFor({ replica, user }: Author): readonly ReplicaId[] {
    // A client with peers, whose id is made from a key, decides by itself whether the update of
    // another device is new.
    const { writers } = this.#actor;
    return [...isOfKey(replica) ? writers.active() : writers.listedTo(user), ...tabIdsOf(replica)];
  }

  receiveCommits(): Reception {
    return NOT_PRIMARY;
  }

  receiveBase(): Reception {
    return NOT_PRIMARY;
  }

  havePages(): readonly string[] {
    return NONE;
  }

  pageByHash(): undefined {
    return undefined;
  }

  learned({ summary: { history, csn, vector } }: Told): void {
    this.#held = byReplica(vector).map(([replica]) => replica);
    if (history !== this.#history && history !== '') return;
    const settled = byReplica(vector).flatMap(([replica, seq]) =>
      (seq <= this.#actor.chosenSeq(replica) ? replica : []));
    if (settled.length > 0 && this.#wouldMiss(settled, csn)) this.#tellSettled();
  }

  /** The client brings an update from a file, and this replica has brought it before. */
  #noteSettled(replica: ReplicaId): void {
    if (this.#held.includes(replica) || this.#held.length >= limits.vectorReplicasMax) return;
    this.#held = [...this.#held, replica];
    if (this.#wouldMiss([replica], 0)) this.#tellSettled();
  }

  /**
   * True if a client with the commits up to `csn` would never hear that its updates of these
   * replicas are committed. Its rows may have come with a list that lacked them, also in a bundle.
   */
  #wouldMiss(settled: readonly ReplicaId[], csn: number): boolean {
    const { writers, replicas } = this.#actor;
    if (this.#isOfGroup || writers.listedTo(null).length > replicas) return false;
    const { keptEntriesMax } = this.#node.config.limits;
    const coming = csn === 0 ? 'trimmed' : this.#actor.entriesAfter(csn, keptEntriesMax);
    const told = new Set(coming === 'trimmed'
      ? this.#usualFor(this.#client.author()) : coming.map(({ id }) => id.replica));
    return settled.some((replica) => !told.has(replica));
  }

  /**
   * Called when the client refuses a commit that doesn't follow the last one that it knows of that
   * replica. The client then gets all rows again, with a new list of replicas. Returns false if
   * nothing has changed since the last time.
   */
  oweBase(): boolean {
    const { chosenCsn } = this.#actor;
    if (chosenCsn <= this.#owedAtCsn) return false;
    this.#owedAtCsn = chosenCsn;
    this.#isBaseOwed = true;
    return true;
  }

  /**
   * The client has got updates of a replica that is not listed, from an old file or from a peer.
   * Nobody has told the client that they are committed, so it would wait for them for ever. It gets
   * all rows again, with a list that includes the replica. The client only accepts rows that are
   * newer than its own, so the space first makes an empty commit. A client that may only read must
   * not cause a write, and waits for the next commit.
   */
  #tellSettled(): void {
    if (this.#basesLeft === 0) return;
    this.#basesLeft -= 1;
    this.#isBaseOwed = true;
    if (this.#client.author().mayWrite) this.#group.step(this.#actor);
  }
}

/**
 * When a space is deleted, the server forgets which user each replica belongs to. In the list for a
 * client, its own replicas belong to its own user.
 */
function withUser(line: LedgerLine, { replica, user }: Author): LedgerLine {
  if (line.user !== ANY_USER) return line;
  return { ...line, user: isTabOf(replica, line.replica) ? user : null };
}

const refused = (code: string, message: string): Reception => ({ kind: 'refused', code, message });

function baseOf(
  { head, tables, outcomesSince, deletedCsn, erasedCsn, returningCsn, timestampUs }: StateSnapshot,
  { history, names, ledger, shared }: {
    readonly history: string; readonly names: readonly string[];
    readonly ledger: readonly LedgerLine[]; readonly shared: SharedPages;
  },
  author: Author, to: Addressee,
): BaseSnapshot {
  return {
    ...head,
    history,
    outcomesSince,
    deletedCsn,
    erasedCsn,
    returningCsn,
    timestampUs,
    ledger: deletedCsn === undefined ? ledger : ledger.map((line) => withUser(line, author)),
    *pages(): Generator<SnapshotPage, void, undefined> {
      for (const table of names) {
        const rows: Iterable<PageRow> = tables.rows(table);
        yield* table !== OUTCOME_TABLE ? shared.cut(table, rows) : cutPages(
          table, Array.from(rows, ([key, row]): PageRow => [key, outcomeRowFor(row, to)]));
      }
    },
  };
}
