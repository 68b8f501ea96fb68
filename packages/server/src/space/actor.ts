/**
 * One open space. It executes updates one after the other, and gives each commit its number. Its
 * tables in memory are ahead of the replicated log: clients are told of a commit only when a
 * majority of the servers has it on disk ("chosen"). (Terry et al., SOSP'95 §4.1 describes such a
 * primary server. Here a commit must also be on disk first.)
 */
import { Refusals, execute, formIn, isNewer, refusalByNeeds } from '@oxbow/sdk/model';
import type {
  AppDefinition, Execution, Guard, Reader, ReadSet, Standing, Tables,
} from '@oxbow/sdk/model';
import {
  ALREADY_RUN, hasRun, OtherSpaces, remembering, TRANSACT, transactApp, workIdOf,
} from '@oxbow/sdk/several-spaces';
import {
  encodeEffects, encodeEntry, invariant, limits as protocolLimits, MadeEntry, OxbowError,
} from '@oxbow/sdk/protocol';
import type {
  CommitEntry, Effect, LedgerLine, Mark, Outcome, Parts, PlaceOfUpdate, ReplicaId, SpaceId, Update,
  UpdateId, VersionVector,
} from '@oxbow/sdk/protocol';
import { BATCH_HEAD_CHARS } from '../log/limits.js';
import { ACCESS_FAILED, Inquiry } from './access-rule.js';
import type { AccessRule, RuleFailure } from './access-rule.js';
import { wasStopped, type AppCode, type Stopped } from './app-code.js';
import { includesWrite } from './right.js';
import type { Ask, Right } from './right.js';
import type { Rejection, Visit } from '../transactions/message.js';
import { ANY_USER, isMadeBefore, SPACE_DELETED } from './erasure.js';
import type { Deletion } from './erasure.js';
import type { Made } from '../transactions/message.js';
import { GivenSnapshot } from './given-snapshot.js';
import type { StateSnapshot } from './given-snapshot.js';
import { IMPORT, importMarkOf } from './import-mark.js';
import { IndexedRows, tablesWithoutIndexes } from './indexed-rows.js';
import { KeptLog } from './kept-log.js';
import type { KeptLogBounds } from './kept-log.js';
import { Ledger, type Stamped } from './ledger.js';
import { birthEffects, isAhead, isBehind, LIFT, LIFTER, pieces } from './lift.js';
import { Outcomes, OUTCOMES } from './outcomes.js';
import { PART } from './part-entry.js';
import { Reissued } from './reissued.js';
import { serverContext, type Uptime } from './server-context.js';
import { FILES, SpaceFiles } from './space-files.js';
import { LEDGER_LINE_BYTES, SpaceSize } from './space-size.js';
import type { SizeBounds } from './space-size.js';
import type { SpaceHead, StoredSpace } from './state-store.js';

/** The client that sends an update, with its present rights. */
export interface Author {
  readonly replica: ReplicaId;
  readonly user: string | null;
  /** `Claims.payload` of the author, never of a replica that only brings the update. */
  readonly payload?: string | undefined;
  readonly mayWrite: boolean;
  /**
   * Another replica brings the update, and the author is known by a certificate. Others may have
   * built on the update, so it gets its place in the order even if it is rejected. Default: false.
   */
  readonly isCertified?: boolean;
  /** For such an update: the time of the author's update before it, as the author has signed it. */
  readonly afterAt?: number | undefined;
  /** For such an update: its signature, by which the replica that brings it knows it. */
  readonly signature?: string;
  /** Set if updates of other spaces have decided the outcome of this one (predecessors.ts). */
  readonly refusal?: Outcome;
  /** Returns true if the user has written as much as is allowed at present. Default: false. */
  readonly hasUsedQuota?: () => boolean;
  /**
   * Returns the right to a space that the update uses. Without `ask`, the app's `access` adds
   * nothing. Default: none.
   */
  readonly rightTo?: (space: SpaceId, ask?: Ask) => Right;
  /** True if the author may write to the space without the app's mutations. Default: false. */
  readonly hasAll?: (space: SpaceId) => boolean;
}

/** Gives a space access to other spaces, for updates that write to several. */
export interface Neighbours {
  /**
   * Returns another space, or undefined if it is not open. If another group may change the space at
   * any moment, it is only returned with `evenHeld`.
   */
  actorOf(space: SpaceId, evenHeld: boolean): SpaceActor | undefined;
  /**
   * Returns the names of the servers that cannot read such updates in the log, or have not said
   * that they can.
   */
  outdatedNodes(): readonly string[];
}

export type Intake =
  | ({ readonly kind: 'executed' } & Executed)
  /** The update was executed before. */
  | { readonly kind: 'duplicate' }
  /**
   * An earlier update is missing here. It is from the same replica, or from another one whose
   * update the author had already seen.
   */
  | { readonly kind: 'gap' }
  /** A part of an index was built that the update needs. Try it again in a later turn. */
  | { readonly kind: 'indexing' }
  /** These spaces must be opened first. The update was not executed. */
  | { readonly kind: 'spaces-missing'; readonly spaces: readonly SpaceId[] }
  | {
      readonly kind: 'refused'; readonly code: string; readonly message: string;
      /** How long the author should wait before the next attempt. Default: some minutes. */
      readonly retryMs?: number | undefined;
    };

/** A commit that has its number, but is not chosen yet. */
export interface Executed {
  readonly entry: CommitEntry;
  /** The length of the commit as text. */
  readonly chars: number;
  /** The work of its mutation: the number of reads, writes and scanned rows. */
  readonly steps: number;
  /**
   * The commits in other spaces to which the update has written. All of them must be in the same
   * log entry.
   */
  readonly parts?: readonly ExecutedPart[] | undefined;
  /** The length of the rows that the update writes in other groups. Default: 0. */
  readonly charsElsewhere?: number | undefined;
}

export interface ExecutedPart extends Executed {
  readonly actor: SpaceActor;
}

/** What an update does in one space of another group. */
export type PartElsewhere = Pick<Execution, 'effects' | 'reads'>;

/** What other groups have sent for an update that also uses their spaces. */
export interface Elsewhere {
  /** Returns the rows of a space in another group. Undefined: the space belongs to this group. */
  readonly rowsOf: (space: SpaceId) => Reader | undefined;
  /** Set if another group has refused the update for good. */
  readonly rejection?: Rejection | undefined;
  /** True if the run may lack some of these rows. Then its mistakes are not reported. */
  readonly isUnwatched?: boolean;
}

/** An update that has run and has changed nothing yet. */
export interface Trial {
  /** The number that its commit will get. */
  readonly csn: number;
  /** The spaces of this group that it has used, with its own. */
  readonly here: readonly SpaceId[];
  readonly elsewhere: ReadonlyMap<SpaceId, PartElsewhere>;
  readonly visitTo: (space: SpaceId) => Visit;
  /**
   * Executes the update. None of the spaces in `here` may have changed since it ran. `parts` has
   * the numbers of the commits in other groups, and `timestampUs` is the timestamp of them all.
   */
  commit(parts: Parts, timestampUs: number): Executed;
}

export interface ActorBounds extends KeptLogBounds, SizeBounds {
  readonly replicasPerSpaceMax: number;
  readonly replicasPerUserMax: number;
  /**
   * A replica is one copy of the data at a client. For each user, only the replicas that wrote last
   * are active (ledger.ts).
   */
  readonly replicasActiveMax: number;
  /** The size of one commit that the server makes itself. */
  readonly liftCharsMax: number;
}

export interface ActorConfig {
  readonly app: AppDefinition;
  readonly guard?: Guard | undefined;
  readonly limits: ActorBounds;
  readonly code: AppCode;
  /** Returns the timestamp for a new commit. Default: commits have none. */
  readonly timestamp?: () => number | undefined;
  /** See `NodeConfig.date`. */
  readonly date?: (() => number) | undefined;
  /** See `NodeConfig.uptime`. */
  readonly uptime?: Uptime | undefined;
  /** If this is undefined, updates can write to this space only. */
  readonly neighbours?: Neighbours;
  /** Undefined: the app has no `access`. `executed` is called after each commit. */
  readonly access?: {
    readonly rule: AccessRule;
    executed(space: SpaceId, entry: CommitEntry): void;
  } | undefined;
}

/**
 * The name of a commit that changes nothing. Names of mutations contain no dot, so no mutation can
 * have this name.
 */
const STEP = '.step';
const REWIND = '.rewind';
const EMPTY_HEAD: SpaceHead = { csn: 0, at: 0, lamport: 0 };
const DUPLICATE: Intake = { kind: 'duplicate' };
const GAP: Intake = { kind: 'gap' };
const INDEXING: Intake = { kind: 'indexing' };
const NO_EFFECTS: CommitEntry['effects'] = [];

/** What an update does. `steps` is undefined if no mutation has run. */
interface Decision extends Pick<CommitEntry, 'outcome' | 'effects'> {
  readonly steps?: number | undefined;
  /** What to write to other spaces. */
  readonly parts?: readonly DecidedPart[] | undefined;
  /** If this is set, nothing is decided yet, because these spaces must be opened first. */
  readonly missing?: readonly SpaceId[] | undefined;
  /** If this is true, nothing is decided yet either. See `Intake`. */
  readonly isIndexing?: boolean | undefined;
  /** The other spaces of this group that the update has used. Each of them may still reject it. */
  readonly visited?: readonly VisitedPart[] | undefined;
  /** The other spaces that a `Trial` has used, of this group and of others. */
  readonly here?: readonly SpaceId[] | undefined;
  readonly elsewhere?: Trial['elsewhere'] | undefined;
  /** To be logged if the decision counts. */
  readonly failure?: RuleFailure | undefined;
  /** True if the author may not write here, and so must not reach the readers with arguments. */
  readonly isUnentitled?: boolean | undefined;
}
interface DecidedPart {
  readonly actor: SpaceActor;
  readonly effects: readonly Effect[];
}
interface VisitedPart extends DecidedPart {
  readonly visit: Visit;
}
/** When a commit is made: `now` by the wall clock in ms, and its timestamp. */
interface CommitTime extends Pick<CommitEntry, 'timestampUs'> {
  readonly now: number;
}
/** A commit that is prepared and has not changed any table yet. */
interface Draft {
  readonly entry: CommitEntry;
  readonly update: Update;
}
/** All commits of an update in this group. */
interface Plan extends Draft {
  readonly user: string | null;
  readonly chars: number;
  readonly steps: number;
  readonly parts: readonly PartDraft[];
  /** False: the commits are too large, so the update is rejected. */
  readonly isWhole: boolean;
}
const FORBIDDEN: Decision = {
  outcome: { kind: 'rejected', code: 'forbidden' }, effects: NO_EFFECTS, isUnentitled: true,
};

export class SpaceActor {
  readonly space: SpaceId;
  readonly files: SpaceFiles;
  readonly #config: ActorConfig;
  readonly #tables = tablesWithoutIndexes();
  /** The same rows, as the app's code reads them. */
  readonly #rows: IndexedRows;
  readonly #size: SpaceSize;
  readonly #ledger: Ledger;
  readonly #kept: KeptLog;
  readonly #refusals: Refusals;
  readonly #reissued: Reissued;
  readonly #outcomes: Outcomes;
  readonly #deleted: Deletion | undefined;
  /** The number and time of the last executed commit. */
  #head: SpaceHead;
  // The number of the last chosen commit. It is never above `head.csn`.
  #chosenCsn: number;
  /** The commits that are executed and not chosen yet. */
  readonly #inFlight: CommitEntry[] = [];
  /**
   * A copy of the rows that was made before all its commits were chosen. Clients can get it when
   * the last of them is.
   */
  #held: StateSnapshot | undefined;
  readonly #given = new GivenSnapshot();
  /**
   * A copy of the present rows. All clients that ask for one share it, because the list of replicas
   * in it may be long.
   */
  #latest: StateSnapshot | undefined;
  #isImporting: boolean;
  #isBehind: boolean;

  constructor(space: SpaceId, config: ActorConfig, stored: StoredSpace | undefined) {
    this.space = space;
    this.#config = config;
    this.#head = stored?.head ?? EMPTY_HEAD;
    this.#chosenCsn = this.#head.csn;
    this.#deleted = stored?.deleted;
    this.#ledger = new Ledger(stored?.ledger ?? [], config.limits.replicasActiveMax);
    this.#rows = new IndexedRows(config.app, this.#tables, config.code);
    if (stored !== undefined) fill(this.#tables, stored.rows);
    const mark = importMarkOf(this.#tables);
    this.#isImporting = mark !== undefined && mark.endCsn === undefined;
    const { entries, entriesChars } = keptOf(stored, mark?.endCsn);
    this.#kept = new KeptLog(config.limits, entries, this.#head.csn, entriesChars);
    this.#refusals = new Refusals({
      ledger: stored?.ledger ?? [],
      older: () => this.#keptEntries(),
      settledSeq: (replica) => this.#ledger.executedSeq(replica),
      isAnothers: (replica, user) => this.#ledger.isAnothers(replica, user),
    });
    this.#reissued = new Reissued({
      stored: entries,
      present: () => [...this.#keptEntries(), ...this.#inFlight],
      executedSeq: (replica) => this.#ledger.executedSeq(replica),
    });
    this.#size = new SpaceSize(config.app, config.limits, this.#tables, stored?.rows ?? []);
    this.files = new SpaceFiles(this.#tables);
    if (isAhead(config.app, this.#tables)) throw ahead(space, config.app.version);
    this.#isBehind = this.#head.csn > 0 && !this.#isImporting && isBehind(config.app, this.#tables);
    this.#outcomes = new Outcomes({
      tables: this.#tables, bounds: config.limits, entries, csn: this.#head.csn,
    });
  }

  /**
   * Converts rows that an older version of the app has written, before anything else is executed
   * (lift.ts). `failed` is called for each row that cannot be converted. If a migration had to be
   * stopped, `mustLift` stays true.
   */
  lift(now: number, failed: (error: OxbowError) => void): readonly Executed[] {
    const { app, code, limits: { liftCharsMax: charsMax } } = this.#config;
    const done: Executed[] = [];
    if (!this.mustLift) return done;
    const { space } = this;
    for (const effects of pieces({ app, code, space, tables: this.#tables, charsMax, failed })) {
      // Only the newest commits are kept in memory, and they contain the results of their updates.
      // Each new commit may push an old one out. So first store the results that clients may not
      // know yet.
      done.push(...this.keepOutcomes(now), this.#commitOwn(LIFT, effects, now));
    }
    this.#isBehind = isBehind(app, this.#tables);
    return done;
  }

  /** An empty space needs nothing: its first commit will record the version of its rows. */
  get mustLift(): boolean {
    return this.#isBehind;
  }

  /**
   * Makes a commit that changes no row. A client can then get all rows again, because they count as
   * newer.
   */
  step(now: number): Executed {
    return this.#commitOwn(STEP, NO_EFFECTS, now);
  }

  commitRewind(effects: readonly Effect[], now: number): Executed {
    return this.#commitOwn(REWIND, effects, now);
  }

  /** Writes `.file` rows. */
  commitFiles(effects: readonly Effect[], now: number): Executed {
    return this.#commitOwn(FILES, effects, now);
  }

  /**
   * True if this object has commits of an import, which no client may see (import-mark.ts). After
   * the import, the space must be read from disk again.
   */
  get isImporting(): boolean {
    return this.#isImporting;
  }

  get hasEndedImport(): boolean {
    return this.#isImporting && importMarkOf(this.#tables)?.endCsn !== undefined;
  }

  get hasAppRows(): boolean {
    return this.#size.hasAppRows;
  }

  commitImport(effects: readonly Effect[], now: number): Executed {
    this.#isImporting = true;
    return this.#commitOwn(IMPORT, effects, now);
  }

  /** Makes a commit from which every store derives this line. Undefined: none is needed. */
  commitLedgerLine(line: LedgerLine, now: number): Executed | undefined {
    if (!this.#ledger.skipTo(line)) return undefined;
    const { replica, seq, user, lamport = 1, madeAt } = line;
    const time = this.#timeOf(now);
    const entry: CommitEntry = {
      csn: this.nextCsn, at: this.atOf(time.now), timestampUs: time.timestampUs,
      id: { replica, seq }, lamport, user, outcome: { kind: 'applied' }, effects: NO_EFFECTS,
      ...(madeAt !== undefined && { madeAt }),
    };
    const done = { entry, chars: encodeEntry(entry).length, steps: 0 };
    return this.#executed(done, { id: entry.id, lamport, at: madeAt ?? 0 }, user);
  }

  hasRoomFor(effects: readonly Effect[]): boolean {
    return this.#size.whyFull(effects) === undefined;
  }

  /** The commit with which the space was last deleted. 0: it never was. */
  get deletedCsn(): number {
    return this.#deleted?.csn ?? 0;
  }

  /**
   * Stores the results of updates that their authors may not know yet, if the commits with these
   * results will soon be deleted (outcomes.ts).
   */
  keepOutcomes(now: number): readonly Executed[] {
    return this.#outcomes.isDue && !this.#isImporting ? this.#writeOutcomes(now) : [];
  }

  /**
   * Prepares a copy of the rows for clients. It first stores all results of updates that their
   * authors may not know yet, so that the copy contains them.
   */
  completeSnapshot(now: number): readonly Executed[] {
    if (!this.mustCompleteSnapshot) return [];
    const done = this.#writeOutcomes(now);
    this.#held = this.#take();
    return done;
  }

  /** True if `completeSnapshot` would make commits. */
  get mustCompleteSnapshot(): boolean {
    return this.#held === undefined && !this.#outcomes.isWritten;
  }

  #writeOutcomes(now: number): readonly Executed[] {
    const done: Executed[] = [];
    do {
      done.push(this.#commitOwn(OUTCOMES, this.#outcomes.take(this.#head.csn + 1), now));
    } while (!this.#outcomes.isWritten);
    return done;
  }

  /** Makes a commit that no client has asked for. */
  #commitOwn(name: string, effects: readonly Effect[], now: number): Executed {
    return this.#executedOwn(this.#draftOwn(name, effects, this.#timeOf(now)));
  }

  #executedOwn({ entry, update }: Draft): Executed {
    return this.#executed({ entry, chars: encodeEntry(entry).length, steps: 0 }, update, null);
  }

  #draftOwn(
    name: string, effects: readonly Effect[], time: CommitTime, of?: PlaceOfUpdate,
  ): Draft {
    const seq = this.#ledger.executedSeq(LIFTER) + 1;
    const update: Update = {
      id: { replica: LIFTER, seq },
      lamport: Math.min(this.#head.lamport + 1, protocolLimits.lamportMax),
      context: { csn: this.#chosenCsn, vector: {} }, name, version: this.#config.app.version,
      args: { part: seq }, at: Math.max(0, Math.trunc(time.now)),
    };
    const decision: Decision = { outcome: { kind: 'applied' }, effects };
    return { entry: this.#entryOf(update, { user: null, decision, time, of }), update };
  }

  /** The number of the last commit that clients may know. */
  get chosenCsn(): number {
    return this.#chosenCsn;
  }

  get entriesInFlight(): number {
    return this.#head.csn - this.#chosenCsn;
  }

  /** For each replica, the number of its last update, if that is executed and not chosen yet. */
  get inFlight(): VersionVector {
    return this.#ledger.inFlight;
  }

  chosenSeq(replica: ReplicaId): number {
    return this.#ledger.chosenSeq(replica);
  }

  /** Describes the last update of this replica that was executed here, chosen or not. */
  newestOf(replica: ReplicaId): Mark | undefined {
    return this.#ledger.newestOf(replica);
  }

  entriesAfter(csn: number, maxEntries: number): readonly CommitEntry[] | 'trimmed' {
    return csn >= this.#chosenCsn ? [] : this.#kept.after(csn, maxEntries);
  }

  /**
   * Returns true if a user may send an update that another browser profile has written, for example
   * after importing it from a file. That profile must belong to the same user, or be unknown here.
   * The update keeps its id, so it is executed only once, even if both send it.
   */
  mayCarry(update: Update, { user }: Author): boolean {
    return !this.#ledger.isAnothers(update.id.replica, user) && !this.#ledger.isRival(update);
  }

  /** Returns true if the replica has written here for another user. */
  isAnothers({ replica, user }: Pick<Author, 'replica' | 'user'>): boolean {
    return this.#ledger.isAnothers(replica, user);
  }

  /**
   * Returns true if an update that another replica brings must go back to its author. The refusal
   * of `intake` would also stop the updates of the replica that brings it.
   */
  cannotSettle(update: Update, author: Author): boolean {
    const { replica } = update.id;
    if (this.isAnothers(author) || isNewer(update, this.#config.app)) return true;
    return !this.#ledger.has(replica)
      && this.#newcomerObstacle(replica, { ...author, mayWrite: true }) !== undefined;
  }

  /** Returns true if the replica has written here for this user. */
  hasWritten(replica: ReplicaId, user: string | null): boolean {
    return this.#ledger.ownerOf(replica) === user;
  }

  /** Executes an update, or returns why not. `now` is the time in milliseconds since 1970. */
  intake(update: Update, author: Author, now: number): Intake {
    const objection = this.#objection(update, author);
    if (objection !== undefined) return objection;
    const code = this.#rejectionOf(update, author, now);
    return code === undefined
      ? this.#execute(update, author, now) : this.#reject(update, code, author, now);
  }

  /** True if `intake` would give the update a commit, as far as this space is concerned. */
  isNext(update: Update, author: Author): boolean {
    return this.#objection(update, author) === undefined;
  }

  /** Why the update is not executed now. */
  #objection(update: Update, author: Author): Intake | undefined {
    const { replica, seq } = update.id;
    // All tabs of a browser profile belong to the same user.
    if (this.#ledger.isAnothers(replica, author.user) ||
      (replica !== author.replica && this.#ledger.isAnothers(author.replica, author.user))) {
      return refused('replica-not-yours', `Replica '${replica}' has written here for another user. Write under a fresh replica id.`);
    }
    if (replica === LIFTER) return refused('replica-not-yours', `Nobody writes as '${LIFTER}'.`);
    if (author.isCertified !== true && this.#ledger.isRival(update)) {
      return refused(REPLICA_CLONED, CLONED);
    }
    const executed = this.#ledger.executedSeq(replica);
    if (seq <= executed) return DUPLICATE;
    if (seq > executed + 1) return GAP;
    return this.#obstacle(update, author);
  }

  /**
   * Returns true if the author did not know that the data of this space was deleted. The update
   * must then be rejected.
   *
   * If the author has never received a commit, the update may have been made before or after the
   * deletion. It counts as made before, if its replica wrote to the space then and has not since,
   * or if the author's clock says so. An update that is sent again under a new id still has the
   * time of its first attempt, which decides.
   */
  #isForDeleted({ id, context, formerly, at }: Update, now: number): boolean {
    const deleted = this.#deleted;
    if (deleted === undefined) return false;
    if (context.csn >= deleted.csn) return formerly !== undefined && at < deleted.at;
    return context.csn > 0 || this.#ledger.isFromBeforeDeletion(id.replica)
      || isMadeBefore(deleted, { at }, now);
  }

  #visitTo(space: SpaceId, update: Update): Visit {
    return { made: this.#madeFor(space, update), workId: workIdOf(this.space, update) };
  }

  /** Returns what shows when an update of this space was made, for another space that it uses. */
  #madeFor(space: SpaceId, { context, formerly, needs, at }: Update): Made {
    const { undoes } = needs ?? {};
    // An undo brings back rows from before the update that it undoes, so it is as old as that one.
    if (undoes !== undefined) return { at: this.#commitOf(undoes)?.at ?? 0 };
    // An update that is sent again under a new id has a new context, and the time of the first.
    if (formerly !== undefined) return { at };
    const seen = this.#kept.after(context.csn - 1, 1);
    return { csn: context.spaces?.[space], at, afterAt: seen === 'trimmed' ? 0 : seen[0]?.at };
  }

  #commitOf(id: UpdateId): CommitEntry | undefined {
    const isIt = ({ id: { replica, seq } }: CommitEntry): boolean =>
      replica === id.replica && seq === id.seq;
    return this.#inFlight.findLast(isIt) ?? this.#kept.find(id);
  }

  /** Why this space rejects an update of another one. `effects`: the result of `partEffects`. */
  whyNot(
    effects: readonly Effect[], { made, workId }: Visit, now: number,
  ): Rejection['why'] | undefined {
    if (workId !== undefined && hasRun(this.#tables, workId)) return 'repeated';
    if (this.#deleted && made && isMadeBefore(this.#deleted, made, now)) return 'deleted';
    return this.#size.whyFull(effects);
  }

  /** What the next commit writes if an update of another space has these effects here. */
  partEffects(effects: readonly Effect[], { workId }: Visit, now: number): readonly Effect[] {
    if (effects.length === 0) return effects;
    const ids = workId === undefined ? [] : remembering(this.#tables, workId, now);
    return this.#completed([...effects, ...ids]);
  }

  /**
   * Returns the code with which the update is rejected without running it. Undefined: it must run.
   */
  #rejectionOf(update: Update, { afterAt }: Author, now: number): string | undefined {
    if (this.#isForDeleted(update, now)) return SPACE_DELETED;
    const last = this.#ledger.newestOf(update.id.replica);
    const followsRival = afterAt !== undefined && last !== undefined && last.madeAt !== afterAt;
    return followsRival || this.#ledger.isRival(update) ? REPLICA_CLONED : undefined;
  }

  /**
   * Rejects an update without running it. Its arguments are not stored, because they may contain
   * deleted data.
   */
  #reject(given: Update, code: string, { user }: Author, now: number): Intake {
    // The update of a copy only fills its number, for those that others have built on it. With
    // another time, the copy does not take the commit for its own, and sends the update again.
    const update = code === REPLICA_CLONED ? { ...given, at: given.at === 0 ? 1 : 0 } : given;
    const decision: Decision = { outcome: { kind: 'rejected', code }, effects: NO_EFFECTS };
    const time = this.#timeOf(now);
    const entry = withoutArgs(this.#entryOf(update, { user, decision, time }), update);
    const isUnaware = code === SPACE_DELETED && update.context.csn === 0
      && this.#ledger.isFromBeforeDeletion(update.id.replica);
    const owner = isUnaware ? ANY_USER : user;
    const done = { entry, chars: encodeEntry(entry).length, steps: 0 };
    return { kind: 'executed', ...this.#executed(done, update, owner) };
  }

  /** Called when these commits are chosen. They are the oldest ones that were not chosen yet. */
  chosen(entries: readonly CommitEntry[]): void {
    for (const entry of entries) {
      invariant(entry.csn === this.#chosenCsn + 1, 'entries are chosen in their order');
      invariant(entry.csn <= this.#head.csn, 'what is chosen was executed here');
      this.#chosenCsn = entry.csn;
      this.#ledger.choose(entry.id);
      this.#kept.push(entry, encodeEntry(entry).length);
    }
    this.#inFlight.splice(0, entries.length);
    this.#given.letGo(this.#kept.firstCsn, this.#chosenCsn);
  }

  /**
   * Returns a copy of all rows that contains only chosen commits. Returns undefined if there is
   * none now; ask again after the next call of `chosen`. If possible, the `receiver` gets a copy
   * from before its own last updates. It then receives their commits separately, and learns their
   * results.
   */
  snapshot(receiver?: ReplicaId): StateSnapshot | undefined {
    const given = receiver && this.#given.for(receiver, () => this.#take().ledger);
    const snapshot = given ?? this.#present();
    if (snapshot !== undefined) this.#given.note(snapshot);
    return snapshot;
  }

  #present(): StateSnapshot | undefined {
    if (this.entriesInFlight === 0 && this.#outcomes.isWritten) return this.#take();
    this.#held ??= this.#take();
    return this.#held.head.csn <= this.#chosenCsn ? this.#held : undefined;
  }

  /**
   * Drops a copy that was kept for clients. They have asked for it by now, and it would keep old
   * rows in memory.
   */
  releaseSnapshot(): void {
    if (this.#held !== undefined && this.#held.head.csn <= this.#chosenCsn) this.#held = undefined;
  }

  #take(): StateSnapshot {
    return (this.#latest ??= {
      head: this.#head, ledger: this.#ledger.activeLines(), tables: this.#tables.clone(),
      replicaCount: this.#ledger.size, outcomesSince: this.#outcomes.since,
      deletedCsn: this.#deleted?.csn,
    });
  }

  /**
   * Called when a replica writes that was retired. Copies of the rows also contain the list of
   * active replicas, which is now outdated.
   */
  #forgetSnapshots(): void {
    this.#held = undefined;
    this.#given.forget();
  }

  /**
   * Returns what the server knows about retired replicas; by default, about all of them. A copy of
   * the rows lists only active replicas, so these lines are sent with the copy `of`.
   */
  retiredLines(of: StateSnapshot, replicas?: Iterable<ReplicaId>): readonly LedgerLine[] {
    return this.#ledger.retiredLines(of.replicaCount, replicas);
  }

  isRetired(replica: ReplicaId): boolean {
    return this.#ledger.isRetired(replica);
  }

  /** The number of replicas that have ever written to the space. */
  get replicas(): number {
    return this.#ledger.size;
  }

  /**
   * How full the space is. At 1, it accepts no more rows, or no more replicas. The value is above 1
   * if an operator has lowered the limit since.
   */
  get fullness(): number {
    const { replicasPerSpaceMax } = this.#config.limits;
    const replicas = Math.max(
      this.#ledger.size / this.#replicasMax, this.#ledger.activeCount / replicasPerSpaceMax);
    return Math.max(this.#size.fullness, replicas);
  }

  /** The memory that the space takes, without its newest commits. */
  get bytes(): number {
    return this.#size.bytes + LEDGER_LINE_BYTES * this.#ledger.size;
  }

  /** The size of the newest commits, which are kept in memory. */
  get keptChars(): number {
    return this.#kept.chars;
  }

  halveKeptLog(): void {
    this.#kept.halve();
    this.#given.letGo(this.#kept.firstCsn, this.#chosenCsn);
  }

  #keptEntries(): readonly CommitEntry[] {
    const entries = this.#kept.after(this.#kept.firstCsn - 1, Infinity);
    invariant(entries !== 'trimmed', 'what is kept reaches back to its first');
    return entries;
  }

  #obstacle(update: Update, author: Author): Intake | undefined {
    const { context, lamport, id } = update;
    if (isNewer(update, this.#config.app)) {
      return refused('update-newer', `'${update.name}' was written by a newer version of the app: update the server first. It waits.`);
    }
    if (context.csn > this.#chosenCsn) {
      return refused('context-ahead', `The update's author knew ${context.csn} commits, here are ${this.#chosenCsn}: the server was set back. Give its state a new history.`);
    }
    for (const replica in context.vector) {
      if (!Object.hasOwn(context.vector, replica)) continue;
      // reason: `for…in` gives the keys as plain texts, without their type.
      const other = replica as ReplicaId;
      if (other !== id.replica && (context.vector[other] ?? 0) > this.#ledger.executedSeq(other)) {
        return GAP;
      }
    }
    if (lamport > protocolLimits.lamportMaxAt(this.#head.csn)) {
      return refused('lamport-jump', 'The Lamport counter of an update is out of all proportion.');
    }
    if (author.hasUsedQuota?.() === true) return refused('user-quota-used', QUOTA_USED);
    const isKnown = this.#ledger.has(id.replica) || author.isCertified === true;
    return isKnown ? undefined : this.#newcomerObstacle(id.replica, author);
  }

  /**
   * Returns why a replica may not write to this space for the first time. If a user has lost the
   * right to write, updates of their known browser profiles are not refused here, but get a
   * rejection that is stored. A user who never had the right must not make the server store
   * anything.
   */
  #newcomerObstacle(replica: ReplicaId, author: Author): Intake | undefined {
    if (!author.mayWrite && !this.#ledger.knowsProfile(replica)) {
      return refused('forbidden', `You may read '${this.space}' but not write to it. Ask for the right.`);
    }
    if (this.#ledger.size >= this.#replicasMax) {
      return refused('too-many-replicas', `${this.#ledger.size} replicas have written to '${this.space}', and the server has no memory for more. Write from one replica whose store is kept.`);
    }
    // Anybody can invent replica ids, so some are always left for other users.
    const { replicasPerSpaceMax, replicasPerUserMax } = this.#config.limits;
    const left = replicasPerSpaceMax - this.#ledger.activeCount;
    const own = this.#ledger.activeCountOf(author.user);
    // The limit for one user does not apply to users without a name, because they may be many
    // people.
    if (own < left && (author.user === null || own < replicasPerUserMax)) return undefined;
    return refused('too-many-replicas', `${own} replicas of yours have written to '${this.space}', of ${replicasPerUserMax} at most, and there is room for ${left} more of all users. Keep their stores, or split the space.`);
  }

  /**
   * How many replicas may ever write to the space. The server remembers each of them. This may take
   * half of the memory that a space may take.
   */
  get #replicasMax(): number {
    return this.#config.limits.spaceBytesMax / 2 / LEDGER_LINE_BYTES;
  }

  #execute(update: Update, author: Author, now: number): Intake {
    const decision = this.#decide(update, author, now);
    const { missing } = decision;
    if (missing !== undefined) return { kind: 'spaces-missing', spaces: missing };
    if (decision.isIndexing === true) return INDEXING;
    const writesElsewhere = (decision.parts ?? []).length > 0;
    const outdated = writesElsewhere ? this.#config.neighbours?.outdatedNodes() ?? [] : [];
    if (outdated.length > 0) {
      const message = `'${update.name}' writes to several spaces. Update these servers first: ${outdated.join(', ')}. It waits.`;
      return refused('nodes-outdated', message, protocolLimits.reconnectMsMax);
    }
    this.#maybeReport(decision);
    const plan = this.#plan(update, author.user, decision, now);
    const { entry, chars, steps, parts } = this.#commit(plan);
    return { kind: 'executed', entry, chars, steps, parts };
  }

  /**
   * Runs an update that uses spaces of other groups, and changes nothing. Returns `spaces-missing`
   * if spaces of this group must be opened first, and undefined if `intake` can answer without
   * other groups.
   */
  try(
    update: Update, author: Author, now: number, elsewhere: Elsewhere,
  ): Trial | (Intake & { readonly kind: 'spaces-missing' }) | undefined {
    if (this.#objection(update, author) !== undefined) return undefined;
    if (this.#rejectionOf(update, author, now) !== undefined) return undefined;
    // A run may lack rows of other groups, and then fail for no fault of the mutation. So the guard
    // watches only one more run, with the rows that have counted in the end.
    const decision = this.#decide(update, author, now, { ...elsewhere, isUnwatched: true });
    const { missing, here = [], elsewhere: used = new Map<SpaceId, PartElsewhere>() } = decision;
    if (missing !== undefined) return { kind: 'spaces-missing', spaces: missing };
    const plan = this.#plan(update, author.user, decision, now);
    const parts = plan.isWhole ? used : withoutEffects(used);
    return {
      csn: plan.entry.csn, here: [this.space, ...here], elsewhere: parts,
      visitTo: (space) => this.#visitTo(space, update),
      commit: (csns, timestampUs) => {
        this.#maybeReport(decision);
        if (this.#config.guard !== undefined) this.#decide(update, author, now, elsewhere);
        return {
          ...this.#commit(decidedAs(plan, csns, timestampUs)),
          charsElsewhere: charsWrittenIn(parts),
        };
      },
    };
  }

  /** Prepares the commits of an update. All steps that can fail are here. */
  #plan(update: Update, user: string | null, decision: Decision, now: number): Plan {
    const time = this.#timeOf(now);
    const drafts = this.#draftParts(update.id, decision, time);
    const told = toldOf(update, this.#config.app, decision);
    const { steps = 0, elsewhere } = decision;
    const entry = this.#entryOf(told, { user, decision, time, parts: partsIn(drafts, elsewhere) });
    // With `...fitting` in the result, an update took a sixth more processor time.
    const { entry: made, chars, isWhole } = this.#fitting(entry, update, drafts, elsewhere);
    return { entry: made, chars, isWhole, update, user, steps, parts: isWhole ? drafts : [] };
  }

  #commit({ entry, chars, steps, update, user, parts: drafts }: Plan): Executed {
    const parts = drafts.map((draft) =>
      ({ actor: draft.actor, ...draft.actor.#executedOwn(draft) }));
    const executed = this.#executed({ entry, chars, steps }, update, user);
    return parts.length === 0 ? executed : { ...executed, parts };
  }

  /** Commits what an update of another group has written to this space. */
  commitPart(effects: readonly Effect[], of: PlaceOfUpdate, time: CommitTime): Executed {
    return this.#executedOwn(this.#draftOwn(PART, effects, time, of));
  }

  /** Makes the same commit and changes nothing, so that another node can write it. */
  draftPart(effects: readonly Effect[], of: PlaceOfUpdate, now: number): CommitEntry {
    return this.#draftOwn(PART, effects, this.#timeOf(now), of).entry;
  }

  /** Executes a result of `draftPart`. The space must not have changed since. */
  commitDraft(entry: CommitEntry): Executed {
    const { csn, id, lamport, body } = entry;
    invariant(csn === this.nextCsn && body !== undefined, 'a draft is the next commit');
    return this.#executedOwn({ entry, update: { ...body, id, lamport } });
  }

  /**
   * Returns what the next commit writes if an update has these effects. The first commit of a space
   * also records the version of its rows, even if its update is rejected. Later ones clear the
   * marks of the files that they name.
   */
  #completed(effects: readonly Effect[]): readonly Effect[] {
    if (this.nextCsn > 1) return this.files.withMarksCleared(effects, this.#head.at);
    if (formIn(effects) !== undefined) return effects;
    const birth = birthEffects(this.#config.app);
    return birth.length === 0 ? effects : [...effects, ...birth];
  }

  /** The present rows. They include commits that the log has not chosen yet. */
  get rows(): Reader {
    return this.#rows;
  }

  /** The number of the next commit. */
  get nextCsn(): number {
    return this.#head.csn + 1;
  }

  /** Prepares the commits in other spaces. */
  #draftParts(id: UpdateId, { parts = [] }: Decision, time: CommitTime): readonly PartDraft[] {
    const of = { space: this.space, csn: this.#head.csn + 1, id };
    return parts.map(({ actor, effects }) =>
      ({ actor, ...actor.#draftOwn(PART, effects, time, of) }));
  }

  #executed(done: Executed, update: Stamped, user: string | null): Executed {
    const { entry } = done;
    this.#latest = undefined;
    if (this.#ledger.isRetired(update.id.replica)) this.#forgetSnapshots();
    this.#size.change(entry.effects);
    this.files.change(entry.effects);
    this.#tables.apply(entry.effects);
    this.#rows.apply(entry.effects);
    this.#ledger.execute(update, user);
    this.#refusals.note(entry);
    this.#reissued.note(entry);
    this.#outcomes.note(entry, done.chars);
    this.#inFlight.push(entry);
    const lamport = Math.max(this.#head.lamport, update.lamport);
    this.#head = { csn: entry.csn, at: entry.at, lamport };
    this.#config.access?.executed(this.space, entry);
    return done;
  }

  /**
   * Decides with the rights that the author has at this place in the log. The rows from which the
   * app's `access` takes them count as read by the update.
   */
  #decide(update: Update, author: Author, now: number, elsewhere?: Elsewhere): Decision {
    const { access } = this.#config;
    const { rightTo } = author;
    if (access === undefined || rightTo === undefined) {
      return this.#decideAs(update, author, now, elsewhere);
    }
    const inquiry = new Inquiry(access.rule, (space) =>
      (space === this.space ? this.#rows : this.#rowsOf(space, elsewhere)));
    const entitled: Author = {
      ...author,
      mayWrite: rightTo(this.space, inquiry.ask) === 'rw',
      rightTo: (space) => rightTo(space, inquiry.ask),
    };
    let decision = this.#decideAs(update, entitled, now, elsewhere);
    const { missing, failure, reads } = inquiry;
    if (missing !== undefined) return { ...FORBIDDEN, missing: [missing] };
    if (decision.missing !== undefined || decision.isIndexing === true) return decision;
    if (failure !== undefined) {
      const detail = { space: failure.space };
      const { isUnentitled } = decision;
      decision = instead(
        decision, { ...rejected({ code: ACCESS_FAILED, detail }), failure, isUnentitled });
    }
    return elsewhere === undefined ? decision : this.#alsoReading(decision, reads);
  }

  /** Adds the rule spaces to the spaces that a transaction holds and checks. */
  #alsoReading(decision: Decision, ruleReads: Inquiry['reads']): Decision {
    const here = new Set(decision.here);
    const elsewhere = new Map(decision.elsewhere);
    for (const [space, reads] of ruleReads) {
      if (space === this.space) continue;
      if (this.#config.neighbours?.actorOf(space, true) !== undefined) here.add(space);
      else elsewhere.set(space, withReads(elsewhere.get(space), reads));
    }
    return { ...decision, here: [...here], elsewhere };
  }

  #maybeReport({ failure }: Decision): void {
    if (failure !== undefined) this.#config.access?.rule.report(failure);
  }

  /** The rows of another space. Undefined if the update must wait for them. */
  #rowsOf(space: SpaceId, elsewhere: Elsewhere | undefined): Reader | undefined {
    const actor = this.#config.neighbours?.actorOf(space, elsewhere !== undefined);
    return actor === undefined ? elsewhere?.rowsOf(space) : actor.#rows;
  }

  #decideAs(update: Update, author: Author, now: number, elsewhere?: Elsewhere): Decision {
    const { user, mayWrite, hasAll } = author;
    const outcome = this.#reissued.outcomeOf(update, user)
      ?? this.#outcomes.earlierOf(update, user);
    const isUnentitled = !mayWrite || this.#isBarred(this.space, author);
    if (outcome !== undefined) return { outcome, effects: NO_EFFECTS, isUnentitled };
    if (isUnentitled) return FORBIDDEN;
    if (update.name === TRANSACT && hasAll?.(this.space) !== true) return forbiddenIn(this.space);
    if (elsewhere?.rejection !== undefined) return rejectedBy(elsewhere.rejection);
    const decision = this.#run(update, author, now, elsewhere);
    const { parts = [], missing, visited = [] } = decision;
    if (missing !== undefined || decision.isIndexing === true) return decision;
    const isReadOnly = (space: SpaceId): boolean =>
      !mayWriteTo(space, author) || this.#isBarred(space, author);
    const readOnly = parts.find(({ actor }) => isReadOnly(actor.space))?.actor.space ??
      writtenIn(decision.elsewhere).find(isReadOnly);
    if (readOnly !== undefined) return instead(decision, forbiddenIn(readOnly));
    const refusedBy = ({ space }: SpaceActor, why: Rejection['why']): Decision =>
      instead(decision, { steps: decision.steps, ...rejectedBy({ space, why }) });
    for (const { actor, effects, visit } of visited) {
      const why = actor.whyNot(effects, visit, now);
      if (why !== undefined) return refusedBy(actor, why);
    }
    const full = this.#size.whyFull(decision.effects);
    return full === undefined ? decision : refusedBy(this, full);
  }

  #isBarred(space: SpaceId, { hasAll }: Author): boolean {
    return space === this.#config.app.backendsSpace && hasAll?.(space) !== true;
  }

  #timeOf(now: number): CommitTime {
    return { now: this.#config.date?.() ?? now, timestampUs: this.#config.timestamp?.() };
  }

  /** The clock may be set back, but the times of commits never go back. */
  atOf(now: number): number {
    return Math.max(Math.trunc(now), this.#head.at);
  }

  #entryOf(
    update: Update,
    { user, decision: { outcome, effects: decided }, time: { now, timestampUs }, parts, of }: {
      readonly user: string | null; readonly decision: Decision; readonly time: CommitTime;
      readonly parts?: Parts | undefined; readonly of?: PlaceOfUpdate | undefined;
    },
  ): CommitEntry {
    const { id, lamport } = update;
    const csn = this.#head.csn + 1;
    const effects = this.#completed(decided);
    const at = this.atOf(now);
    return new MadeEntry({
      csn, at, timestampUs, id, lamport, user, outcome, effects, body: update, parts, of,
    });
  }

  #run(
    given: Update, author: Author, now: number, elsewhere?: Elsewhere,
  ): Decision {
    const { user, rightTo, hasAll, refusal: decided } = author;
    const { app, neighbours, code } = this.#config;
    const guard = elsewhere?.isUnwatched === true ? undefined : this.#config.guard;
    const { formerly } = given;
    // New rows get keys that are calculated from the first id of the update. Ignore that id if it
    // belongs to another user, so that nobody can produce the keys of another user's rows.
    let update = formerly !== undefined && this.#isAnothers(formerly, user)
      ? { ...given, formerly: undefined } : given;
    const isTransact = given.name === TRANSACT;
    // The server must remember this id for a certain time. Use its own clock for that, because the
    // author's may be wrong.
    if (isTransact) update = { ...update, at: Math.trunc(now) };
    const side = 'server';
    const refusal = decided ??
      refusalByNeeds(update.needs, (id) => this.standingOf(id, update) ?? 'unknown');
    const { space } = this;
    const { name, id } = given;
    const context = app.definitions.get(name)?.server && serverContext({
      space, serverNow: this.atOf(this.#config.date?.() ?? now),
      isBackend: hasAll?.(space) === true, uptime: this.#config.uptime?.(),
    }, author.payload);
    const definition = isTransact ? transactApp(app) : app;
    const run = (dev: boolean): Execution => execute(definition, this.#rows, {
      update, user, side, dev, refusal, guard, space, serverContext: context,
      parsed: isTransact || !dev ? undefined : guard?.parse(update),
      others: neighbours && new OtherSpaces({
        home: space,
        rowsOf: (other) => this.#rowsOf(other, elsewhere),
        isForbidden: (other) => (isTransact
          ? hasAll?.(other) !== true
          : other !== space && (rightTo?.(other) ?? 'none') === 'none'),
      }),
    });
    const call = { what: 'mutation', space, user, name, id } as const;
    // A transaction holds spaces of other groups, so it does not wait for an index.
    const attempt = elsewhere === undefined ? code.attempt(call, run) : code.run(call, run);
    if (attempt.kind === 'indexing') return { ...FORBIDDEN, isIndexing: true };
    if (attempt.kind === 'stopped') return rejectedAsStopped(attempt);
    const ran = attempt.result;
    const { outcome, steps, missing, parts } = ran;
    const decision = { outcome, effects: ran.effects, steps, missing };
    if (parts === undefined) return decision;
    // Any space of a `transact` may have its id, even one that the work does not touch this time.
    const used = [...parts].filter(([, part]) => isTransact || isUsed(part));
    const visited: VisitedPart[] = [];
    for (const [other, { effects }] of used) {
      const actor = neighbours?.actorOf(other, elsewhere !== undefined);
      if (actor === undefined) continue;
      const visit = this.#visitTo(other, given);
      visited.push({ actor, visit, effects: actor.partEffects(effects, visit, now) });
    }
    const written = visited.filter(({ effects }) => effects.length > 0);
    if (elsewhere === undefined) return { ...decision, parts: written, visited };
    const here = visited.map(({ actor }) => actor.space);
    return {
      ...decision, parts: written, visited, here,
      elsewhere: new Map(used.filter(([other]) => !here.includes(other))),
    };
  }

  #isAnothers(first: UpdateId, user: string | null): boolean {
    const isHere = first.seq <= this.#ledger.executedSeq(first.replica);
    return (isHere && this.#ledger.isAnothers(first.replica, user))
      || this.#reissued.isAnothers(first, user);
  }

  /**
   * Returns whether an earlier update has applied, on which `neededBy` depends. The author may know
   * an update that has never arrived here, for example from a file, or from before the server was
   * restored from a backup. Then the result is undefined. `neededBy` is undefined for an update of
   * another space.
   */
  standingOf(
    id: UpdateId & { readonly at?: number | undefined }, neededBy?: Update,
  ): Standing | undefined {
    const isHere = id.seq <= this.#ledger.executedSeq(id.replica) || this.#reissued.has(id, id.at);
    if (!isHere) return undefined;
    const standing = this.#refusals.standingOf(id);
    return standing === 'unknown' ? this.#outcomes.standingOf(id, neededBy) : standing;
  }

  /**
   * Returns the commit, or a rejection in its place if the commit is too large for a message or
   * cannot be encoded. An update that writes to several spaces is also rejected if its commits are
   * together too large for a log entry.
   */
  #fitting(
    entry: CommitEntry, update: Update, parts: readonly Draft[], elsewhere?: Trial['elsewhere'],
  ): Pick<Plan, 'entry' | 'chars' | 'isWhole'> {
    try {
      const { length } = encodeEntry(entry);
      let chars = length;
      for (const part of parts) chars += encodeEntry(part.entry).length + 1 + BATCH_HEAD_CHARS;
      for (const { effects } of elsewhere?.values() ?? []) {
        chars += encodeEffects(effects).length + ELSEWHERE_HEAD_CHARS;
        if (update.name === TRANSACT) chars += ID_ROWS_CHARS;
      }
      if (chars > protocolLimits.entryCharsMax) throw TOO_LARGE;
      return { entry, chars: length, isWhole: true };
    } catch {
      const small: CommitEntry = {
        ...withoutArgs(entry, update),
        outcome: { kind: 'rejected', code: 'limit-exceeded' },
        effects: entry.csn === 1 ? birthEffects(this.#config.app) : NO_EFFECTS,
      };
      return { entry: small, chars: encodeEntry(small).length, isWhole: false };
    }
  }
}

interface PartDraft extends Draft {
  readonly actor: SpaceActor;
}

/**
 * What surrounds the rows of an update in the log of another group: the names of the spaces, the
 * update and the transaction.
 */
const ELSEWHERE_HEAD_CHARS = 2 * 1024;
/** Room for the rows with which another group stores an id of `transact`, and deletes old ones. */
const ID_ROWS_CHARS = 8 * 1024;

/**
 * Returns the number of the commit in each of the other spaces. The update's own commit contains
 * this list. In other groups, these numbers are not known yet. So it has the longest ones, and the
 * size of the commit can be checked.
 */
function partsIn(
  drafts: readonly PartDraft[], elsewhere: Trial['elsewhere'] | undefined,
): Parts | undefined {
  const outside = writtenIn(elsewhere);
  if (drafts.length + outside.length === 0) return undefined;
  const parts: Record<SpaceId, number> = {};
  for (const { actor, entry } of drafts) parts[actor.space] = entry.csn;
  for (const space of outside) parts[space] = Number.MAX_SAFE_INTEGER;
  return parts;
}

/**
 * Adds what the groups have decided together: the numbers of the commits in other groups, and the
 * timestamp of all commits.
 */
function decidedAs(plan: Plan, known: Parts, decidedUs: number): Plan {
  const { parts } = plan.entry;
  const hasOthers = Object.keys(known).length > 0;
  const entry = stamped(plan.entry, decidedUs, hasOthers ? { ...parts, ...known } : parts);
  return {
    ...plan, entry, chars: encodeEntry(entry).length,
    parts: plan.parts.map((draft) => ({ ...draft, entry: stamped(draft.entry, decidedUs) })),
  };
}

/** The commit with the timestamp of its transaction. */
export function stamped(entry: CommitEntry, decidedUs: number, parts?: Parts): CommitEntry {
  const { csn, at, id, lamport, user, outcome, effects, body, of } = entry;
  invariant(body !== undefined, 'a commit that is being made has its update');
  // Without clocks, the groups only count. That is no timestamp.
  const timestampUs = entry.timestampUs === undefined ? undefined : decidedUs;
  return new MadeEntry({
    csn, at, timestampUs, id, lamport, user, outcome, effects, body, parts, of,
  });
}

const NOWHERE: readonly never[] = [];

/** The spaces of other groups to which an update writes. */
const writtenIn = (elsewhere: Trial['elsewhere'] | undefined): readonly SpaceId[] =>
  (elsewhere === undefined ? NOWHERE
    : [...elsewhere].flatMap(([space, { effects }]) => (effects.length > 0 ? [space] : [])));

/** The length of the rows that an update writes to spaces of other groups. */
function charsWrittenIn(elsewhere: Trial['elsewhere']): number {
  let chars = 0;
  for (const { effects } of elsewhere.values()) {
    if (effects.length > 0) chars += encodeEffects(effects).length;
  }
  return chars;
}

const isUsed = ({ effects, reads: { keys, ranges } }: PartElsewhere): boolean =>
  effects.length > 0 || keys.size > 0 || ranges.length > 0;

function withReads(part: PartElsewhere | undefined, reads: ReadSet): PartElsewhere {
  if (part === undefined) return { effects: NO_EFFECTS, reads };
  const keys = new Map(part.reads.keys);
  for (const [table, more] of reads.keys) {
    keys.set(table, new Set([...keys.get(table) ?? [], ...more]));
  }
  return { ...part, reads: { keys, ranges: [...part.reads.ranges, ...reads.ranges] } };
}

const withoutEffects = (elsewhere: Trial['elsewhere']): Trial['elsewhere'] =>
  new Map([...elsewhere].map(([space, { reads }]) => [space, { effects: NO_EFFECTS, reads }]));

/** Replaces a decision by a rejection. The rows that led to it must still be the same later. */
const instead = ({ here, elsewhere }: Decision, rejection: Decision): Decision =>
  (elsewhere === undefined ? rejection
    : { ...rejection, here, elsewhere: withoutEffects(elsewhere) });

const mayWriteTo = (space: SpaceId, { rightTo }: Author): boolean =>
  includesWrite(rightTo?.(space) ?? 'none');

const forbiddenIn = (space: SpaceId): Decision => rejected({ code: 'forbidden', detail: { space } });

/** One of the update's spaces has refused it for good. */
function rejectedBy({ space, why }: Rejection): Decision {
  if (why === 'too-large') return rejected({ code: 'limit-exceeded' });
  if (why === 'repeated') return rejected({ code: ALREADY_RUN });
  if (why === 'deleted') return rejected({ code: SPACE_DELETED, detail: { space } });
  const message = why === 'full' ? `'${space}' is full. Delete what is not needed, then try again.`
    : `'${space}' is full of the ids of \`transact\`, which the server keeps for seven days. ` +
      'Spread the calls over more spaces, or give the server more memory.';
  return rejected({ code: 'space-full', detail: { message } });
}

const rejected = (why: { readonly code: string; readonly detail?: object }): Decision =>
  ({ outcome: { kind: 'rejected', ...why }, effects: NO_EFFECTS });

const rejectedAsStopped = (stopped: Stopped): Decision =>
  rejected({ code: 'limit-exceeded', detail: { message: `The mutation ${wasStopped(stopped)}` } });

const TOO_LARGE = new Error('too large');

/**
 * The update as its commit has it. If it uses other spaces, its arguments may contain their rows.
 * Users who can read this space may have no right to see these, and deleting such a space could not
 * erase them here. An unknown mutation may be of this kind, and `transact` is. An author without
 * the right to write gets no arguments into the space either.
 */
function toldOf(update: Update, app: AppDefinition, { isUnentitled }: Decision): Update {
  const { name, args, context: { csn, vector, spaces } } = update;
  const mutation = app.definitions.get(name);
  const hasArgs = mutation !== undefined && mutation.spaces === undefined && isUnentitled !== true;
  if (hasArgs && spaces === undefined) return update;
  return { ...update, context: { csn, vector }, args: hasArgs ? args : null };
}

const withoutArgs = (
  { csn, at, timestampUs, id, lamport, user, outcome, effects }: CommitEntry, update: Update,
): CommitEntry => {
  const { name, version, at: madeAt } = update;
  const context = { csn: update.context.csn, vector: update.context.vector };
  const body = { context, name, version, at: madeAt, args: null };
  return { csn, at, timestampUs, id, lamport, user, outcome, effects, body };
};

const ahead = (space: SpaceId, version: number): OxbowError =>
  new OxbowError(
    'app-older',
    `The rows of '${space}' are of a newer version of the app than ${version}: update this server.`,
  );

const REPLICA_CLONED = 'replica-cloned';
const CLONED =
  'Another copy of this replica has written here under the same numbers. Write under a fresh replica id.';

const QUOTA_USED =
  'You have written as much as this server takes from one user in an hour. What you write is kept here and sent a little later.';

const refused = (code: string, message: string, retryMs?: number): Intake =>
  ({ kind: 'refused', code, message, retryMs });

/** The stored commits, without those before `firstCsn`. */
function keptOf(stored: StoredSpace | undefined, firstCsn = 0) {
  const { entries: all = [], entriesChars } = stored ?? {};
  if ((all[0]?.csn ?? 0) >= firstCsn) return { entries: all, entriesChars };
  const entries = all.filter(({ csn }) => csn >= firstCsn);
  return { entries, entriesChars: entries.reduce((sum, one) => sum + encodeEntry(one).length, 0) };
}

/**
 * Databases return the rows in the order of table and key, and rows in this order can be read fast.
 * Rows in any other order are added one by one.
 */
function fill(tables: Tables, rows: StoredSpace['rows']): void {
  const isOrdered = rows.every((row, i) => {
    const before = rows[i - 1];
    return before === undefined || before.table < row.table ||
      (before.table === row.table && before.key < row.key);
  });
  if (!isOrdered) return tables.apply(rows);
  for (let from = 0; from < rows.length; ) {
    const table = rows[from]?.table ?? '';
    let to = from;
    while (rows[to]?.table === table) to += 1;
    tables.load(table, rows.slice(from, to).map(({ key, row }) => [key, row] as const));
    from = to;
  }
}
