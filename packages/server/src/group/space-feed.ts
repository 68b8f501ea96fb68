/**
 * One space that a client has opened. The code of the sync protocol (`Exchange`) is the same at
 * clients and servers. Through this object, it reads the commits for the client, and passes on the
 * client's updates. The server decides the order of commits itself, so it accepts no commits from
 * others.
 */
import { formRowOf, OUTCOME_TABLE } from '@oxbow/sdk/model';
import {
  byReplica, cutPages, isDroppedHistory, isForeign, isSeatOf, limits as protocolLimits, profileOf,
  realHistory, seatId,
} from '@oxbow/sdk/protocol';
import type {
  BaseSnapshot, CommitEntry, Holder, LedgerLine, Mark, PageRow, Reception, ReplicaId, Row,
  SnapshotPage, Summary, TentativeRun, Told, Update,
} from '@oxbow/sdk/protocol';
import { TRANSACTED_TABLE } from '@oxbow/sdk/several-spaces';
import type { SpaceActor } from '../space/actor.js';
import type { Author } from '../space/author.js';
import { ANY_USER } from '../space/erasure.js';
import type { StateSnapshot } from '../space/given-snapshot.js';
import { entryFor, outcomeRowFor, publicEntry, type Addressee } from '../space/private-details.js';
import { ifReadable } from '../space/stored-commits.js';
import { withoutWorkIds } from '../space/work-ids.js';
import type { AwaitedSpaces } from './awaited-spaces.js';
import type { GroupContext } from './parts/config.js';
import type { Group } from './group.js';
import { UPDATE_WAITS } from './predecessors.js';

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
  /**
   * Replicas whose updates the client has imported from a file. These updates are committed, but
   * the client does not know that: the server does not list replicas that have not written for
   * long.
   */
  #untold: Set<ReplicaId> | undefined;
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
  #leftOver: readonly Update[] = NONE;
  #isClientAhead = false;

  constructor(actor: SpaceActor, group: Group, node: GroupContext, client: FeedClient) {
    this.#actor = actor;
    this.#group = group;
    this.#node = node;
    this.#history = node.config.history;
    this.#client = client;
    const { user } = client.author();
    this.#addressee = { user, owns: (replica) => actor.admission.hasWritten(replica, user) };
  }

  /**
   * True if the client has more commits of this history than the server. The server was then reset
   * to older data.
   */
  get isClientAhead(): boolean {
    return this.#isClientAhead;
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

  receiveAgain(update: Update): Reception {
    return this.#receive(update, this.#client.author());
  }

  #receive(update: Update, client: Author): Reception {
    const author = this.#client.authorOf(update) ?? client;
    const { replica } = update.id;
    const isCarried = !isSeatOf(author.replica, replica);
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
        return OK;
      case 'gap':
        return GAP;
      case 'refused':
        return this.#maybeGiveBack(intake, author);
      case 'spaces-missing':
        return this.#client.awaited.open(intake.spaces) ?? WAITS;
      case 'waits':
        return this.#client.awaited.wait(this.#actor.space, intake.wait) ?? WAITS;
    }
  }

  /**
   * The client may only carry an update whose predecessor is missing. It cannot bring that one, and
   * its own updates must not wait for the author.
   */
  #maybeGiveBack(refusal: Reception, { signature }: Author): Reception {
    const isWaiting = refusal.kind === 'refused' && refusal.code === UPDATE_WAITS;
    if (!isWaiting || signature === undefined) return refusal;
    this.#client.giveBack(signature);
    return GAP;
  }

  get right(): 'r' | 'rw' {
    return this.#client.right();
  }

  get givesWhole(): boolean {
    return this.#client.isCertified();
  }

  get givesRowsFirst(): boolean {
    const { firstLoadCommitCharsMax: charsMax } = this.#node.config.limits;
    return this.#client.takesRowsFirst && this.#actor.keptChars > charsMax;
  }

  summary(): Summary {
    const { chosenCsn, inFlight } = this.#actor;
    return { history: this.#history, csn: chosenCsn, vector: inFlight };
  }

  settledSeq(replica: ReplicaId): number {
    return this.#actor.chosenSeq(replica);
  }

  entriesAfter(csn: number, maxEntries: number): readonly CommitEntry[] | 'trimmed' {
    if (this.#client.isInDoubt()) return NONE;
    if (this.#isBaseOwed && csn < this.#actor.chosenCsn) return 'trimmed';
    const entries = this.#actor.entriesAfter(csn, maxEntries);
    if (entries === 'trimmed') return entries;
    const unreadable = entries.findLast(hasUnreadableRows);
    if (unreadable === undefined) return entries.map((entry) => this.#told(entry));
    // The client gets all rows instead.
    this.#group.spaces.commitUnreadable(this.#actor, unreadable.csn);
    return 'trimmed';
  }

  /** A certified client must get the same commit that the server signs, or more. */
  #told(whole: CommitEntry): CommitEntry {
    const { app } = this.#node.config;
    const entry = this.#givesWorkIds ? whole : withoutWorkIds(whole);
    if (this.#client.isCertified() && publicEntry(entry, app) === entry) return entry;
    return entryFor(entry, this.#addressee);
  }

  get #givesWorkIds(): boolean {
    return this.#node.config.certifier?.isOfGroup === true;
  }

  newestOf(replica: ReplicaId): Mark | undefined {
    return this.#actor.newestOf(replica);
  }

  /** A server has no tentative updates: clients hear of an update only when it is committed. */
  tentativeAfter(cursor: number): TentativeRun {
    return { updates: NONE, cursor };
  }

  snapshot(theirHistory = ''): BaseSnapshot | undefined {
    if (this.#client.isInDoubt()) return undefined;
    const author = this.#client.author();
    const { replica } = author;
    if (this.#actor.mustCompleteSnapshot && this.#group.isHeld(this.#actor.space)) {
      this.#group.tellWhenFree(this.#actor.space);
      return undefined;
    }
    const outcomes = this.#actor.completeSnapshot(this.#node.turn.now);
    if (outcomes.length > 0) this.#group.add(this.#actor, outcomes);
    // The space may still have an older copy of its rows for this client. Do not use it if the
    // client needs a newer one.
    const state = this.#actor.snapshots.for(
      this.#isBaseOwed || isDroppedHistory(theirHistory) ? undefined : replica);
    if (state === undefined) return undefined;
    this.#isBaseOwed = false;
    // If the server was restored from a backup, the client must check which of its updates are
    // committed, under any id. For this, it needs the list of all replicas that have ever written,
    // including the retired ones.
    const wanted = isForeign(this.#history, realHistory(theirHistory))
      ? undefined : [...seatsOf(replica), ...this.#untold ?? []];
    const told = new Set(state.ledger.map((line) => line.replica));
    const retired = this.#actor.retiredLines(state, wanted)
      .filter((line) => !told.has(line.replica));
    const ledger = [...state.ledger, ...retired];
    const names = [...state.tables.names()]
      .filter((table) => table !== TRANSACTED_TABLE || this.#givesWorkIds);
    return baseOf({ ...state, ledger }, { history: this.#history, names }, author, this.#addressee);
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
    if (history !== this.#history) return;
    if (csn > this.#actor.chosenCsn) {
      this.#isClientAhead = true;
      return;
    }
    const own = profileOf(this.#client.author().replica);
    const untold = byReplica(vector).filter(([replica, seq]) => this.#actor.isRetired(replica)
      && !isSeatOf(own, replica) && seq <= this.#actor.chosenSeq(replica));
    if (untold.length > 0) this.#tellSettled(untold.map(([replica]) => replica));
  }

  /**
   * Called when the client refuses commits of a replica that the server has not listed to it. The
   * client then gets all rows again, with a list that includes that replica. Returns false if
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
   * The client has imported an old file with updates of a retired replica. Nobody has told the
   * client that these updates are committed, so it would wait for them for ever. It gets all rows
   * again, with a list that includes the replica. The client only accepts rows that are newer than
   * its own, so the space first makes an empty commit.
   */
  #tellSettled(replicas: readonly ReplicaId[]): void {
    if (this.#basesLeft === 0 || !this.#client.author().mayWrite) return;
    this.#basesLeft -= 1;
    this.#untold ??= new Set();
    for (const replica of replicas) this.#untold.add(replica);
    this.#isBaseOwed = true;
    this.#group.step(this.#actor);
  }
}

/** The rows of a large stored commit are decoded only when they are first read. */
const hasUnreadableRows = (entry: CommitEntry): boolean =>
  ifReadable(() => entry.effects) === undefined;

/** Returns the ids of all tabs of a replica's browser profile. */
function seatsOf(replica: ReplicaId): ReplicaId[] {
  const profile = profileOf(replica);
  return Array.from({ length: protocolLimits.seatsMax }, (_, seat) => seatId(profile, seat));
}

/**
 * When a space is deleted, the server forgets which user each replica belongs to. In the list for a
 * client, its own replicas belong to its own user.
 */
function withUser(line: LedgerLine, { replica, user }: Author): LedgerLine {
  if (line.user !== ANY_USER) return line;
  return { ...line, user: isSeatOf(replica, line.replica) ? user : null };
}

const refused = (code: string, message: string): Reception => ({ kind: 'refused', code, message });

function baseOf(
  { head, ledger, tables, outcomesSince, deletedCsn }: StateSnapshot,
  { history, names }: { readonly history: string; readonly names: readonly string[] },
  author: Author, to: Addressee,
): BaseSnapshot {
  return {
    ...head,
    history,
    outcomesSince,
    deletedCsn,
    ledger: deletedCsn === undefined ? ledger : ledger.map((line) => withUser(line, author)),
    *pages(): Generator<SnapshotPage, void, undefined> {
      for (const table of names) {
        const rows: Iterable<PageRow> = tables.rows(table);
        yield* cutPages(table, table !== OUTCOME_TABLE ? rows
          : Array.from(rows, ([key, row]): PageRow => [key, outcomeRowFor(row, to)]));
      }
    },
  };
}
