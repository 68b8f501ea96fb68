/**
 * The data of one open space in memory: the committed rows, the log of tentative updates, the rows
 * that these have written, and how far the space has come. Listeners and live queries are not part
 * of it.
 */
import { isAboutForm } from '../../model/define/form.js';
import { OUTCOME_TABLE, outcomeIn, Refusals, reissuedSeqIn, Tables } from '../../model/index.js';
import { APPLIED, standingWith } from '../../model/run/needs.js';
import { indexesOf } from '../../model/rows/tables.js';
import { isDroppedHistory, OxbowError, updateKey } from '../../protocol/index.js';
import type { AppDefinition, Standing } from '../../model/index.js';
import type {
  CommitEntry, Context, LedgerLine, Mark, ReplicaId, Row, SpaceId, Summary, Update, UpdateId,
} from '../../protocol/index.js';
import { COVERAGE_KEY } from '../../protocol/wire/latest-time.js';
import { isReissued } from '../../protocol/wire/returning.js';
import type {
  IdentityLoss, SpaceHead, StoredReplicaSpace, StoredTable,
} from '../disk/changes.js';
import type { RecoveryInfo } from '../../protocol/wire/message.js';
import { LAYOUT_BOUNDS } from '../disk/layout.js';
import type { PageEnd } from '../disk/page-ends.js';
import { PagedTable, type IndexBuilds } from '../disk/paged-table.js';
import type { UnreadCommits } from '../disk/stored-commits.js';
import type { Committer } from '../identity/own-commits.js';
import { OwnIds } from '../identity/own-ids.js';
import { Conflicts } from '../outcomes/conflict.js';
import { RecentLog } from '../log/recent-log.js';
import { LamportClock } from '../log/lamport-clock.js';
import { keptCommitsWith } from '../log/kept-by-id.js';
import { Ledger } from '../log/ledger.js';
import { RowMigrations } from '../log/row-migrations.js';
import { isSameWish, TentativeLog } from '../log/log.js';
import type { LogEntry } from '../log/log.js';
import { Overlay } from '../log/overlay.js';
import type { Identity } from '../identity/identity.js';
import type { Layers, Neighbours } from '../log/layers.js';
import type { LeaderReports } from './leader-reports.js';
import type { Holding } from './reception.js';
import { Runner } from '../log/runner.js';
import type { BaseSummary } from './settled-by-base.js';
import { Undos } from '../outcomes/undo.js';

export interface StateConfig<A extends AppDefinition> {
  readonly app: A;
  readonly space: SpaceId;
  /** The replica id of the profile. The id of each tab is derived from it (tab-ids.ts). */
  readonly replica: ReplicaId;
  /**
   * The number of this tab in the profile. Undefined: the tab has no number yet, and makes no
   * updates. Default: 0.
   */
  readonly tabNumber?: number | undefined;
  /**
   * True if this program writes to the disk of the profile. Then it sends own updates only when
   * they are on disk. If another tab writes to the disk, own updates go to that tab at once.
   * Default: true.
   */
  readonly isLeaderTab?: boolean;
  /** The user in whose name own updates run. */
  readonly user: string | null;
  /** Check and report more. */
  readonly dev: boolean;
  readonly report?: ((error: OxbowError) => void) | undefined;
  /** Set if the app has mutations that write to several spaces. */
  readonly neighbours?: Neighbours | undefined;
  /** Set if the replica has other spaces, whose updates must draw other random numbers. */
  readonly identity?: Identity | undefined;
  readonly stored?: StoredReplicaSpace | undefined;
}

/** The number of the last update that the tab with this number has made, according to the disk. */
function issuedAt(tabNumber: number | undefined, stored: StoredReplicaSpace | undefined): number {
  if (stored === undefined || tabNumber === undefined) return 0;
  return tabNumber === 0 ? stored.issued : stored.issuedBySeat?.[tabNumber] ?? 0;
}

export class SpaceState<A extends AppDefinition> implements Holding {
  readonly space: SpaceId;
  readonly runner: Runner<A>;
  readonly layers: Layers;
  readonly kept: RecentLog;
  /** Background work, such as the indexes of large tables. Each tick does one slice. */
  readonly builds: IndexBuilds = [];
  #recoverableCommits: Pick<UnreadCommits, 'all'>;
  /** Set during a recovery (stored-spaces/recovery.ts). It includes `Neighbours.delays`. */
  delays: Neighbours['delays'] | undefined;
  /** What the server has last said about its recovery. */
  recovery: RecoveryInfo | undefined;
  /** The result of `access.from`, once it was needed. */
  ruleSpace?: string;
  /** Returns the replica's open spaces. */
  others: (() => Iterable<Committer>) | undefined;
  /** The commit with which the earlier ones were last erased, as far as this run has heard. */
  erasedCsn = 0;
  readonly migrations: RowMigrations;
  readonly conflicts: Conflicts;
  readonly undos: Undos;
  readonly dev: boolean;
  readonly ids: OwnIds;
  readonly identity: Identity | undefined;
  isLeaderTab: boolean;
  readonly reports: LeaderReports = { saved: {}, everSaved: {}, rescued: [] };
  /**
   * What we know of the outcomes of own updates from the last time when a server sent all committed
   * rows at once.
   */
  byBase: BaseSummary = { after: {}, others: [] };
  /**
   * How many own updates had another outcome than `applied` and are not in the list of conflicts.
   */
  unlisted = 0;
  user: string | null;
  ledger: Ledger;
  refusals: Refusals;
  /** The commits whose outcomes the last snapshot has told, which may exceed its coverage row. */
  baseCoverage: Row | undefined;
  history: string;
  /** True if the server has said that nothing was ever committed. */
  isEmpty = false;
  csn: number;
  /** When the last commit was made, in ms since 1970. */
  at: number;
  /** The highest Lamport counter among the commits. */
  committedLamport: number;
  /**
   * The csn at which the space was last deleted on the server. 0: never deleted. A server tells it
   * when it sends all committed rows at once.
   */
  deletedCsn = 0;
  readonly clock = new LamportClock();
  /** The number of the next own update. */
  nextSeq = 1;
  /** The last update of each earlier web page (disk/page-ends.ts). */
  pageEnds: readonly PageEnd[];
  /** The users of peers, as their certificates name them. */
  readonly signers = new Map<ReplicaId, string>();
  /**
   * The last result of `context`, and the values that it depends on. If they are unchanged, it is
   * returned again.
   */
  #context: {
    readonly of: Context; readonly replica: ReplicaId;
    readonly revision: number; readonly saves: number;
  } | undefined;
  /**
   * The last result of `summary`, and the values that it depends on. If they are unchanged, it is
   * returned again.
   */
  #summary: {
    readonly of: Summary; readonly revision: number; readonly lost: IdentityLoss | undefined;
    readonly profile: ReplicaId; readonly nextProfile: ReplicaId | undefined;
  } | undefined;

  constructor(config: StateConfig<A>) {
    const { app, space, replica, user, dev, stored, report = () => undefined } = config;
    const { neighbours } = config;
    this.space = space;
    this.dev = dev;
    this.identity = config.identity;
    this.user = user;
    this.migrations = new RowMigrations(app, report);
    this.runner = new Runner({ app, space, dev, report, migrations: this.migrations });
    const head = stored?.head;
    this.ids = new OwnIds(head ?? { replica }, 'tabNumber' in config ? config.tabNumber : 0);
    this.isLeaderTab = config.isLeaderTab ?? true;
    this.history = head?.history ?? '';
    this.csn = head?.csn ?? 0;
    this.at = head?.at ?? 0;
    this.committedLamport = head?.lamport ?? 0;
    this.clock.saw(this.committedLamport);
    this.nextSeq = issuedAt(this.ids.tabNumber, stored) + 1;
    this.pageEnds = stored?.pageEnds ?? [];
    this.kept = new RecentLog(stored);
    this.#recoverableCommits = stored?.recoverableCommits ?? { all: [] };
    for (const commits of [stored?.folded, stored?.older, stored?.recoverableCommits]) {
      if (commits === undefined) continue;
      const isFolded = commits === stored?.folded;
      commits.onDamage = () => {
        // An own commit that is missing after the older ones would count as applied.
        if (isFolded) this.kept.older = [];
        report(new OxbowError(
          'store-damaged', `Some old commits of space '${space}' cannot be read. The rest was kept.`));
      };
      if (isFolded || commits.readSlice()) this.builds.push(() => commits.readSlice());
    }
    this.ledger = new Ledger(stored?.ledger ?? []);
    this.conflicts = new Conflicts(stored?.conflicts ?? []);
    this.undos = new Undos(stored?.undos ?? []);
    this.layers = {
      runner: this.runner,
      log: neighbours?.log ?? new TentativeLog(),
      base: this.#tablesOf(stored?.tables ?? []),
      overlay: new Overlay(app, () => this.layers.base),
      standingOf: (id, neededBy) => this.#standingOf(id, neededBy),
      hasRun: (id) => id.seq <= reissuedSeqIn(this.layers.base, id.replica) || this.isCommitted(id),
      neighbours,
    };
    this.kept.unreturning = head?.unreturning;
    this.kept.baseUs = head?.baseUs;
    this.refusals = this.refusalsSince(stored?.ledger ?? [], () => this.kept.entries());
  }

  /**
   * Creates the object that knows which updates were refused, so that updates that depend on them
   * are refused, too. `ledger`: the last committed update of each replica until now. `older`: the
   * commits until now that are still kept.
   */
  refusalsSince(ledger: readonly LedgerLine[], older: () => Iterable<CommitEntry>): Refusals {
    return new Refusals({
      ledger, older,
      settledSeq: (replica) => this.ledger.seqOf(replica),
      isAnothers: (replica, user) => this.ledger.isAnothers(replica, user),
    });
  }

  /**
   * Own commits from before the rows were last replaced or dropped, because a server may lose them.
   * They are apart from `kept`, in which no own commit may be missing.
   */
  get recoverableCommits(): readonly CommitEntry[] {
    return this.#recoverableCommits.all;
  }

  set recoverableCommits(all: readonly CommitEntry[]) {
    this.#recoverableCommits = { all };
  }

  get head(): SpaceHead {
    const { history, csn, at, committedLamport: lamport, kept: { unreturning, baseUs } } = this;
    const { profile: replica, lost, former, anew, moved } = this.ids;
    return {
      history, csn, at, lamport, replica, ...(unreturning && { unreturning }),
      ...(baseUs && { baseUs }), ...(moved.size > 0 && { moved: [...moved] }),
      ...(lost !== undefined && { lost }), ...(former.length > 0 && { former, anew }),
    };
  }

  /**
   * What the author of the next own update has seen. It is sent with the update. The same object
   * while nothing changed.
   */
  get context(): Context {
    const { csn, ids: { replica }, layers: { log } } = this;
    const { revision, saves } = log;
    const last = this.#context;
    const isSame = last?.of.csn === csn && last.replica === replica
      && last.revision === revision && last.saves === saves;
    if (isSame) return last.of;
    const of = { csn, vector: log.seen(replica), ...log.ofOthers() };
    this.#context = { of, replica, revision, saves };
    return of;
  }

  /**
   * What this replica has, to be told to others. Own updates that must not be sent are left out.
   * The same object while nothing changed.
   */
  get summary(): Summary {
    const { history, csn, ids: { lost, profile, nextProfile }, layers: { log } } = this;
    const { revision } = log;
    const last = this.#summary;
    const isSame = last?.of.history === history && last.of.csn === csn
      && last.revision === revision && last.lost === lost
      && last.profile === profile && last.nextProfile === nextProfile;
    if (isSame) return last.of;
    const isLeftOut = (id: ReplicaId): boolean => lost !== undefined && this.ids.isOurs(id);
    const of = { history, csn, vector: log.vector(isLeftOut) };
    this.#summary = { of, revision, lost, profile, nextProfile };
    return of;
  }

  /** True from when the rows were dropped until a server has sent them again. */
  get isDropped(): boolean {
    return isDroppedHistory(this.history);
  }

  get isLoaded(): boolean {
    return this.isEmpty || (this.history !== '' && !this.isDropped);
  }

  userOf(replica: ReplicaId): string | null {
    if (this.ids.isOurs(replica)) return this.user;
    return this.ledger.userOf(replica) ?? this.signers.get(replica) ?? null;
  }

  /**
   * The user who made an update, as far as known. Updates that were read from a file belong to the
   * present user, because nobody else can read such a file.
   */
  authorOf({ isAwaited }: LogEntry): string | null {
    return isAwaited ? this.user : null;
  }

  /** The highest number of an update of that replica that is committed or in the log. */
  knownSeq(replica: ReplicaId): number {
    return Math.max(this.ledger.seqOf(replica), this.layers.log.lastSeq(replica) ?? 0);
  }

  /**
   * The Lamport counter of the next own update. It must be higher than that of our last committed
   * update, or the server takes us for a copy. So look that one up, too: rows that were stored by
   * earlier releases may have a counter that is too low.
   */
  get nextLamport(): number {
    return this.clock.next(this.settledMark(this.ids.replica)?.lamport);
  }

  settledMark(replica: ReplicaId): Mark | undefined {
    return this.ledger.markOf(replica);
  }

  settledSeq(replica: ReplicaId): number {
    return this.ledger.seqOf(replica);
  }

  held(id: UpdateId): LogEntry | undefined {
    return this.layers.log.get(id);
  }

  /**
   * True if no own update is missing between the committed ones, those in the log and the next new
   * one.
   */
  get isSequenceWhole(): boolean {
    const lastByReplica = new Map<ReplicaId, number>();
    for (const { own, update: { id } } of this.layers.log.entries) {
      if (!own) continue;
      const last = lastByReplica.get(id.replica) ?? this.settledSeq(id.replica);
      if (id.seq !== last + 1) return false;
      lastByReplica.set(id.replica, id.seq);
    }
    const last = lastByReplica.get(this.ids.replica) ?? this.settledSeq(this.ids.replica);
    return last + 1 === this.nextSeq;
  }

  isFormer(replica: ReplicaId): boolean {
    return this.isLeaderTab && !this.ids.isOurs(replica) && this.ids.wasOurs(replica);
  }

  /**
   * True if we know every update that was made under that id, unless a copy of this replica exists.
   */
  isOnlyOurs(replica: ReplicaId): boolean {
    return this.isLeaderTab ? this.ids.isOurs(replica) : replica === this.ids.replica;
  }

  /** Finds an update in the log that has got a new id here. `firstId`: the id that it had first. */
  reissueOf(firstId: UpdateId): LogEntry | undefined {
    const id = this.ids.reissued.get(updateKey(firstId));
    const entry = id && this.layers.log.get(id);
    return entry?.removed === false ? entry : undefined;
  }

  /**
   * Finds the pending updates that the recent commits after `csn` contain under other ids. From now
   * on they have the outcome of that commit and change no row, as on the server. They stay in the
   * log, because the updates that follow them could not be accepted or passed on without them.
   */
  hideCommitted(csn: number): void {
    const { log } = this.layers;
    for (const { entry: { id, body, user, outcome } } of this.kept.since(csn)) {
      if (body === undefined) continue;
      for (const held of body.formerly ? log.withFirstId(body.formerly) : log.reissuesOf(id)) {
        const isSame = isSameWish(body, held.update) && (held.user ?? user) === user;
        if (!isSame || held.repeats !== undefined) continue;
        held.repeats = { id, outcome };
        held.stale = true;
      }
    }
  }

  /** Finds the own update in the log that had this id first. */
  ownBy(firstId: UpdateId): LogEntry | undefined {
    return this.layers.log.withFirstId(firstId).find(({ own }) => own);
  }

  firstOwns(): LogEntry[] {
    return this.layers.log.firstOwns();
  }

  /** The own update in the log that undoes the given one. */
  undoOf(id: UpdateId): LogEntry | undefined {
    return this.layers.log.undosOf(id).find(({ own }) => own);
  }

  /** True if the update was undone, and that undo was not undone in turn. */
  isTakenBack(id: UpdateId): boolean {
    const by = this.undoOf(id);
    return by !== undefined && !this.isTakenBack(by.update.id);
  }

  #standingOf(id: UpdateId, neededBy?: LogEntry): Standing {
    const held = this.layers.log.get(id);
    // An update can only depend on updates before it. If the log has an update with that id after
    // it, that is a different one: the author has lost the right one in a crash, and has used its
    // number again.
    const isAnother = held !== undefined && neededBy !== undefined && held.rank > neededBy.rank;
    const needs = neededBy?.update.needs;
    if (held && !isAnother) return standingWith(id, held.execution.outcome, needs);
    const standing = this.refusals.standingOf(id, needs);
    // An imported undo may be here before its update, whose outcome is then still open.
    if (standing === 'changed' && !this.isCommitted(id)) return 'stands';
    if (standing !== 'unknown' || !neededBy) return standing;
    if (!neededBy.own || !needs?.undoes) {
      return held ? standing : this.#standingByRows(id, neededBy.update);
    }
    // The server remembers more outcomes than a device does after a snapshot or a restart. Until it
    // has decided, an undo stays as it was shown, so that no part of its step comes back.
    return neededBy.refusal ?? this.conflicts.get(id) ? 'unknown' : 'stands';
  }

  /** True if a commit has settled this id, or the update that had it before a reissue. */
  isCommitted(id: UpdateId): boolean {
    return id.seq <= this.settledSeq(id.replica) || this.ids.moved.has(updateKey(id))
      || keptCommitsWith(id, this).length > 0;
  }

  /**
   * Does what the server does when the commit of a needed update is gone. It keeps a row for each
   * outcome other than `applied` until the author has seen it (model/rows/outcome-row.ts), so only
   * for the author's own next updates does a missing row prove anything. A reissued update is not
   * one of those, because its replica may have seen the outcome before it got its ID.
   */
  #standingByRows(id: UpdateId, neededBy: Update): Standing {
    const { id: waiting, needs, context } = neededBy;
    const { base, log } = this.layers;
    const seq = this.ledger.seqOf(id.replica);
    const isSameAuthor = id.replica === waiting.replica;
    // If an update waits under a settled number, the rows tell what became of a copy's updates.
    const isCopied = log.get({ ...id, seq }) !== undefined || (isSameAuthor && waiting.seq <= seq);
    if (id.seq > seq || isCopied) return 'unknown';
    const outcome = outcomeIn(base, id)?.outcome ?? APPLIED;
    const covers = ({ since = Infinity, importCsn = since, through = -1 }: Row = {}): boolean =>
      Math.min(Number(since), Number(importCsn)) <= context.csn
      && this.kept.after(Number(through), 0, this.csn) !== 'trimmed';
    const isKnown = outcome.kind !== 'applied' || (isSameAuthor && !isReissued(neededBy, this.space)
      && (covers(this.baseCoverage) || covers(base.row(OUTCOME_TABLE, COVERAGE_KEY))));
    return isKnown ? standingWith(id, outcome, needs) : 'unknown';
  }

  get foreignCount(): number {
    return this.layers.log.size - this.layers.log.ownCount;
  }

  #tablesOf(stored: readonly StoredTable[]): Tables {
    const tables = new Tables(this.runner.app);
    const load = ({ table, pages }: StoredTable): void => {
      const indexes = indexesOf(this.runner.app, table);
      const isPaged = pages.length >= LAYOUT_BOUNDS.largeTablePages;
      if (!this.migrations.leavesAlone(table)) {
        tables.load(table, this.migrations.rows(table, pages.flatMap((page) => page.pairs())));
      } else if (isPaged) tables.set(table, PagedTable.of(indexes, pages, this.builds));
      else tables.loadAsleep(table, pages);
    };
    for (const one of stored) if (isAboutForm(one.table)) load(one);
    this.migrations.begin(tables);
    for (const one of stored) if (!isAboutForm(one.table)) load(one);
    return tables;
  }
}
