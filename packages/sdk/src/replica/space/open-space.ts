/**
 * An open space (a part of the data that is synchronised as a whole) with everything that
 * machine.ts must know about it: its data in memory (`SpaceReplica`), the writer of its records on
 * disk, and if its data moves or is stuck. *Own* updates were made in this browser or program.
 */
import type { AppDefinition } from '../../model/index.js';
import {
  isTabOf, OxbowError, PageStaging, tabId, updateKey,
  type ReplicaId, type SpaceId, type Summary, type Update, type UpdateId,
} from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { IdentityLoss, ReplicaChanges, SpaceOwner, StoredUpdate } from '../disk/changes.js';
import type { CheckpointSource, Content } from '../disk/layout.js';
import type { SpaceDamage, SpaceReading } from '../disk/layout-reading.js';
import { pageEndOf, withPageEnds, type PageEnd } from '../disk/page-ends.js';
import type { Identity } from '../identity/identity.js';
import type { Neighbours } from '../log/layers.js';
import type { Change, PersistOp, ReplicaOutputs, WriteAhead } from '../primitives/outputs.js';
import type { Stall } from '../primitives/stall.js';
import { KnownRight } from './known-right.js';
import { SpaceReplica } from './space.js';
import { ownCommits, withinRoom, withoutRows } from '../identity/own-commits.js';

/** The role of this tab among the tabs of one browser. */
export interface Place {
  /** The number of this tab. Each tab makes updates under a replica id with its number. */
  readonly tabNumber: number;
  /** True if this tab writes to the disk, also for the other tabs. */
  readonly isLeaderTab: boolean;
}

/** Turns changes of the space into writes to disk (layout.ts). */
interface Records extends ReplicaChanges {
  readonly hasChanges: boolean;
  readonly needsCheckpoint: boolean;
  takeAhead(): WriteAhead[];
  take(): readonly PersistOp[];
  lastBeyond(keptChars: number): number;
  issuedBy(replica: ReplicaId): number;
  readonly lastIssued: readonly UpdateId[];
  maybeCheckpoint(source: CheckpointSource, budgetChars: number): readonly PersistOp[];
  postpone(ops: readonly PersistOp[]): readonly PersistOp[];
  startOver(content: Content): void;
  pageEndsChanged(ends: readonly PageEnd[]): void;
  noteAdded(ops: readonly PersistOp[]): void;
  readonly added: readonly string[];
  erase(): void;
}

export interface OpenSpaceConfig<A extends AppDefinition> {
  readonly app: A;
  readonly space: SpaceId;
  /**
   * If the space was stored under another replica id, its waiting updates get new ids under this
   * one.
   */
  readonly replica: ReplicaId;
  readonly user: string | null;
  /** Default: the only tab, which writes to the disk. */
  readonly place?: Place | undefined;
  readonly dev: boolean;
  /** Set if the app has mutations that write to several spaces. */
  readonly neighbours?: Neighbours | undefined;
  readonly identity: Identity;
  readonly reading: SpaceReading;
  readonly owner: Pick<SpaceOwner, 'endTurnSoon' | 'report'>
    & { readonly out: Pick<ReplicaOutputs, 'saved' | 'conflicted'> };
  readonly now: number;
}

export class OpenSpace<A extends AppDefinition = AppDefinition> {
  readonly space: SpaceId;
  readonly replica: SpaceReplica<A>;
  /**
   * The rows that have arrived while a server sends all committed rows. If the connection is lost,
   * they stay here, and only the rest is sent on the next one.
   */
  readonly staging = new PageStaging();
  /**
   * When a server first said that the user has no right to the space. A new connection does not
   * change it.
   */
  forbiddenMs: number | undefined;
  /**
   * What that server said, perhaps on an earlier connection. Unset when a server opens the space.
   */
  forbidden: Stall | undefined;
  /** True if `forbidden` is from the last leader tab, which may not have finished deleting. */
  isRefusalInherited = false;
  readonly right: KnownRight;
  /** What was found to be unreadable or missing on disk. */
  damage: OxbowError | undefined;
  /**
   * The number of this tab. The tab makes updates under this number only when it knows all earlier
   * ones.
   */
  readonly tabNumber: number;
  /** If another tab writes to the disk: conflicts that the user has acknowledged in this tab. */
  readonly acknowledged = new Map<string, UpdateId>();
  /**
   * When data last arrived or was accepted, in ms since the replica started. Also set when updates
   * begin to wait, and when a connection opens.
   */
  movedMs = 0;
  /** True if a server had more commits when it last said so, and none has arrived since. */
  isBehind = false;
  /** True if the space must wait for its turn on the next link. See `SyncLink.end`. */
  isPaced = false;
  /** When the last link ended that had brought the space up to date, or refused it. */
  servedMs = 0;
  wasRefused = false;
  /** True while the space is on no link, because the app has closed it (unasked-spaces.ts). */
  isDetached = false;
  /** How often the store was replaced by an empty one. Extensions then save their records again. */
  stores = 0;
  /** How many chars of recent commits stay at least. The extension for peers raises it. */
  keptChars: number = limits.keptChars;
  /** The simulation lowers it, because its logs are short. */
  gatherRunsMin: number = limits.gatherRunsMin;
  /** An extension needs the commits after this one, however large they are. */
  neededCsn = Infinity;
  #layout: Records;
  readonly #owner: OpenSpaceConfig<A>['owner'];
  /** What the space had when `takeNews` was called last. */
  #shown: Summary;
  /** For each tab of this browser, its newest update that was not handed to the disk yet. */
  #newest = new Map<ReplicaId, UpdateId>();
  /** True if the user has acknowledged a conflict, and that was not handed to the disk yet. */
  #isAcknowledged = false;
  /** How many own updates have left the log, and for how many of them the disk knows that. */
  readonly #outcomes = { known: 0, saved: 0 };
  /** Records of extensions that were not handed to the disk yet. */
  #added: Change[] = [];
  /** The next four fields hold what the owner was told last. */
  #hasConflicts: boolean | undefined;
  #hasUnsettled: boolean | undefined;
  #hasUnsynced: boolean | undefined;
  #hasUnsaved = false;
  /**
   * True if the store was replaced, or belonged to another tab. A list outside the store names the
   * spaces with conflicts, or own updates that are not committed. It may be out of date now.
   */
  #isStoreNew = false;
  /**
   * Own updates may need new ids: `now`, or `when-known`, as soon as we know which of them are
   * committed.
   */
  #reissue: 'no' | 'when-known' | 'now' = 'no';
  /**
   * True if own updates that were sent may still be on their way to the server. Then the server may
   * soon know more of them than it has said.
   */
  #areSentUnderWay = false;
  #progress = { csn: -1, count: 0, chars: 0, isLoaded: false };
  /**
   * How many connections have opened since data last moved. Only counted while own updates wait, or
   * commits are missing.
   */
  #links = 0;

  constructor(config: OpenSpaceConfig<A>) {
    const { app, space, replica, user, dev, reading, owner, now, place } = config;
    const { tabNumber, isLeaderTab } = place ?? { tabNumber: 0, isLeaderTab: true };
    this.space = space;
    this.tabNumber = tabNumber;
    this.right = new KnownRight(space);
    this.#layout = isLeaderTab ? reading.layout : UNKEPT;
    this.#owner = owner;
    this.replica = new SpaceReplica({
      app, space, replica, user, dev, isLeaderTab,
      tabNumber: isLeaderTab ? tabNumber : undefined,
      neighbours: config.neighbours, identity: config.identity,
      stored: reading.stored, owner: this.#asOwner(),
    });
    // That an own update is missing is noticed only when they are put in order. So `reading` does
    // not tell it.
    const isKnown = this.replica.lost !== 'damaged' || reading.stored?.head.lost !== undefined;
    const damage = reading.damage ?? (isKnown ? undefined : UPDATES_MISSING);
    this.damage = damage && damageError(space, damage);
    if (!isKnown) this.#layout.headChanged(this.replica.head);
    if (this.replica.lost !== undefined) this.#reissue = 'when-known';
    this.#shown = this.replica.summary();
    if (place?.isLeaderTab === true) this.notePageEnd(this.replica.replica);
    this.noteProgress(now);
  }

  /**
   * The replica id under which the server, or the tab that we are connected to, knows our updates.
   */
  get self(): ReplicaId {
    const { replica: { profile, isLeaderTab } } = this;
    return isLeaderTab ? profile : tabId(profile, this.tabNumber);
  }

  /**
   * From now on, `layout` writes the changes to the disk. Earlier changes are on disk already,
   * except `unsaved`.
   */
  keepIn(layout = UNKEPT, unsaved: readonly Update[] = []): void {
    this.#layout = layout;
    this.#isStoreNew = true;
    this.#newest.clear();
    for (const update of unsaved) this.#noteNewest({ update });
  }

  /** From now on changes go neither to a disk nor to another tab. */
  rest(): void {
    this.keepIn();
    this.replica.insides.state.isLeaderTab = true;
  }

  /** Holds back own updates until the server has said again which of them it has. */
  withhold(loss: IdentityLoss): void {
    if (this.replica.lost === undefined) this.replica.disown(loss);
    else this.#layout.headChanged(this.replica.head);
    this.#reissue = 'when-known';
    this.#areSentUnderWay = true;
  }

  /**
   * Must be called when a tab begins to make updates under this replica id. Notes the last update
   * that an earlier tab or page has made under it (page-ends.ts).
   */
  notePageEnd(replica: ReplicaId): void {
    const { state } = this.replica.insides;
    const last = state.held({ replica, seq: state.knownSeq(replica) });
    const mark = state.settledMark(replica);
    const end = last === undefined ? mark && { replica, ...mark } : pageEndOf(last.update);
    const ends = withPageEnds(state.pageEnds, end === undefined ? [] : [end]);
    if (ends === state.pageEnds) return;
    state.pageEnds = ends;
    this.#layout.pageEndsChanged(ends);
  }

  /**
   * The last number that the disk knows to be used under this id. After damage, neither the log nor
   * the committed rows may show it.
   */
  issuedBy(replica: ReplicaId): number {
    return this.#layout.issuedBy(replica);
  }

  get hasChanges(): boolean {
    return this.#layout.hasChanges || this.#added.length > 0
      || (this.right.isOutdated && this.#layout !== UNKEPT);
  }

  /**
   * Writes records of an extension together with the next changes of the space. If `saved` is set,
   * the write does not wait for more.
   */
  save(change: Change): void {
    this.#layout.noteAdded(change.ops);
    if (this.#layout !== UNKEPT) this.#added.push(change);
  }

  /** The keys of the records that extensions have saved. */
  get addedKeys(): readonly string[] {
    return this.#layout.added;
  }

  /**
   * Deletes what has come from others, also the records of extensions. The write does not wait for
   * more changes. `forgotten`: set if the app forgets the space, and called after the write.
   */
  dropRows(forgotten?: () => void): void {
    this.staging.clear();
    this.right.value = undefined;
    const isReset = this.replica.dropRows(forgotten !== undefined);
    const ops = this.#layout.added.map((key): PersistOp =>
      ({ kind: 'delete', collection: 'meta', key }));
    this.save({ ops, saved: forgotten ?? nothing });
    if (isReset) this.#layout.erase();
  }

  get hasOwnChanges(): boolean {
    return this.#newest.size > 0 || this.#isAcknowledged
      || this.#added.some(({ saved }) => saved !== undefined);
  }

  /** True while the outcome of an own update is not on disk. */
  get hasUnsavedOutcomes(): boolean {
    return this.#outcomes.saved < this.#outcomes.known;
  }

  /** True if own updates need new ids. */
  get needsReissue(): boolean {
    return this.#reissue !== 'no';
  }

  /**
   * True if own updates must get new ids at once, although we do not know yet which of them are
   * committed.
   */
  get isReissueForced(): boolean {
    return this.#reissue === 'now';
  }

  /**
   * Returns true once after own updates had to be held back. The connections must then be opened
   * anew, so that updates that were sent before cannot arrive later.
   */
  takeLinkDoubt(): boolean {
    const isDoubtful = this.#areSentUnderWay;
    this.#areSentUnderWay = false;
    return isDoubtful;
  }

  /** True while updates must reach the server, or acknowledgements the tab with the disk. */
  get hasWork(): boolean {
    return this.replica.awaitedCount > 0 || this.acknowledged.size > 0;
  }

  get isWaiting(): boolean {
    return this.replica.unsettledCount > 0;
  }

  /**
   * Must be called when a connection has opened. The time without a connection does not count as a
   * time without progress, unless many connections come and go in vain.
   */
  linked(now: number): void {
    if (this.replica.isLoaded && !this.isWaiting && !this.isBehind) this.#links = 0;
    if (this.#links++ < limits.vainLinksMax) this.movedMs = now;
  }

  get needsCheckpoint(): boolean {
    return this.#layout.needsCheckpoint;
  }

  /** Everything that changed since the last call, as one atomic change. */
  takeChanges(maySlice: boolean): Change {
    const newest = [...this.#newest.values()];
    this.#newest.clear();
    this.#isAcknowledged = false;
    const outcomes = this.#outcomes.known;
    const added = this.#added;
    this.#added = [];
    return {
      ahead: maySlice ? this.#layout.takeAhead() : [],
      ops: this.right.addTo(this.#layout.take()).concat(...added.map(({ ops }) => ops)),
      saved: () => {
        this.#outcomes.saved = outcomes;
        if (this.#isStoreNew && (newest.length > 0 || this.#hasConflicts === true)) {
          this.#isStoreNew = false;
          this.#hasUnsettled = undefined;
          this.#hasConflicts = undefined;
        }
        if (newest.length > 0) {
          this.replica.stages.saved(newest);
          this.#owner.out.saved(this.space, newest);
        }
        for (const change of added) change.saved?.();
      },
    };
  }

  /**
   * Rewrites some pages of committed rows on the disk. Returns no operations if too little has
   * changed.
   */
  checkpoint(): Change {
    const ops = this.#layout.maybeCheckpoint(this.replica, limits.checkpointTurnChars);
    if (ops.length === 0) return { ops, saved: undefined };
    // The same write deletes the commits, because it may be the last one before the store closes.
    this.trimLog();
    const all = [...ops, ...this.#layout.take()];
    return { ops: all, saved: undefined, postpone: () => this.#layout.postpone(all) };
  }

  /**
   * Drops the recent commits that take too much room, up to `csn`. Commits that the author of a
   * waiting update has not seen stay, because they may be the cause of its conflict.
   */
  trimLog(csn = this.#layout.lastBeyond(this.keptChars)): void {
    const { state, settler } = this.replica.insides;
    const seen = state.firstOwns().map(({ update }) => update.context.csn);
    settler.trim(Math.min(csn, this.neededCsn, ...seen));
  }

  /** Trimming needs all own commits, so it waits until the background work has read them. */
  trimLogAfterStart(): void {
    const { builds } = this.replica.insides.state;
    if (builds.length === 0) return this.trimLog();
    builds.push(() => {
      this.trimLog();
      return false;
    });
  }

  /** The disk was replaced by an empty one. */
  startOver(): void {
    // The new store gets rows instead of commits, but a restore may still ask for the own ones.
    const { state, settler } = this.replica.insides;
    settler.setRecoverableCommits(withinRoom(state, ownCommits(state)).map(withoutRows));
    this.#layout.startOver(this.replica);
    this.stores += 1;
    this.right.stored = undefined;
    this.#isStoreNew = true;
    for (const update of this.replica.tentative) this.#noteNewest({ update });
  }

  /** The disk fails, so send own updates although they are not saved. */
  releaseUnsaved(): void {
    if (this.#layout !== UNKEPT) this.replica.stages.releaseUnsaved();
  }

  /**
   * Returns true if one of these facts has changed since the last call: some own updates exist only
   * on this device, and some are not even on its disk. Also calls `unsettled` if it has changed
   * whether some own updates are not committed. That is a callback because a store writes it down
   * while the page waits.
   */
  takeUnshared(unsettled: (isSo: boolean) => void): boolean {
    const { hasUnsettled, unshared: { unsynced, unsaved } } = this.replica.stages;
    const [hasUnsynced, hasUnsaved] = [unsynced > 0, unsaved > 0];
    if (hasUnsettled !== this.#hasUnsettled) unsettled(hasUnsettled);
    const isNews = hasUnsynced !== this.#hasUnsynced || hasUnsaved !== this.#hasUnsaved;
    this.#hasUnsettled = hasUnsettled;
    this.#hasUnsynced = hasUnsynced;
    this.#hasUnsaved = hasUnsaved;
    return isNews;
  }

  /** Tells the owner if the space has got its first conflict or lost its last one. */
  noteConflicts(): void {
    const hasConflicts = this.replica.conflicts().length > 0;
    if (hasConflicts !== this.#hasConflicts) this.#owner.out.conflicted(this.space, hasConflicts);
    this.#hasConflicts = hasConflicts;
  }

  /** True if the space has got something since the last call that others may lack. */
  takeNews(): boolean {
    const shown = this.#shown;
    this.#shown = this.replica.summary();
    return shown !== this.#shown;
  }

  /**
   * Gives new ids to own updates at the end of the turn, even if we do not know which of them are
   * committed.
   */
  forceReissue(): void {
    this.#reissue = 'now';
  }

  /**
   * We know now which own updates are committed. Returns true if the others can be sent under their
   * old ids. That needs the last update of every tab, because a server would wait for ever for a
   * lost one that another tab has built on.
   */
  resume(): boolean {
    const { state } = this.replica.insides;
    const hasAllLast = this.#layout.lastIssued
      .every(({ replica, seq }) => seq <= state.knownSeq(replica));
    if (hasAllLast && this.replica.resume()) {
      this.#reissue = 'no';
      return true;
    }
    // Without the committed rows, a missing update looked like a committed one.
    if (this.replica.lost === 'base-lost' && !this.isReissueForced) {
      this.damage = damageError(this.space, UPDATES_MISSING);
      this.#owner.report(this.damage);
    }
    return false;
  }

  reissue(replica: ReplicaId): void {
    this.#reissue = 'no';
    this.#areSentUnderWay = false;
    this.#newest.clear();
    this.replica.reissue(replica);
  }

  /**
   * Returns true if data has arrived or was accepted, or if the space has begun to wait for that.
   * The time without progress then starts anew.
   */
  noteProgress(now: number): boolean {
    const { csn, isLoaded, awaitedCount: count } = this.replica;
    const { chars, isOutrun } = this.staging;
    const before = this.#progress;
    const hasCome = csn !== before.csn || (chars !== before.chars && !isOutrun);
    if (csn !== before.csn) this.isBehind = false;
    // Rows that were dropped can come back under the same commit number.
    if (!hasCome && count === before.count && isLoaded === before.isLoaded) return false;
    this.#progress = { csn, count, chars, isLoaded };
    if (hasCome || count < before.count || before.count === 0) this.moved(now);
    return true;
  }

  moved(now: number): void {
    this.movedMs = now;
    this.#links = 0;
  }

  #asOwner(): SpaceOwner {
    const owner = this.#owner;
    return {
      changes: this.#watched(),
      // The app is told at once when the first unsaved change is made.
      endTurnSoon: (isPatient = false) => owner.endTurnSoon(isPatient && this.#hasUnsaved),
      identityLost: (loss) => this.#onLost(loss),
      report: (error) => owner.report(error),
    };
  }

  #onLost(loss: IdentityLoss): void {
    this.#owner.endTurnSoon();
    // The server was restored from a backup. It accepts nothing that was sent before, and the rows
    // that it has sent tell which own updates are committed. So there is nothing to wait for.
    if (loss === 'history-changed' && this.replica.isLeaderTab) return this.forceReissue();
    this.#reissue = 'when-known';
    this.#areSentUnderWay = true;
  }

  /** Passes all changes to the code that writes them to disk, and notes the newest own updates. */
  #watched(): ReplicaChanges {
    return {
      updateAdded: (stored) => {
        this.#noteNewest(stored);
        this.#layout.updateAdded(stored);
      },
      updateRemoved: (id) => {
        if (this.#layout !== UNKEPT && this.#isOwn(id)) this.#outcomes.known++;
        this.#layout.updateRemoved(id);
      },
      entriesCommitted: (entries) => this.#layout.entriesCommitted(entries),
      entriesTrimmed: (throughCsn, older) => this.#layout.entriesTrimmed(throughCsn, older),
      baseReplaced: (snapshot) => this.#layout.baseReplaced(snapshot),
      conflictPut: (record) => this.#layout.conflictPut(record),
      conflictRemoved: (id) => {
        if (this.#layout === UNKEPT) this.acknowledged.set(updateKey(id), id);
        else this.#isAcknowledged = true;
        this.#layout.conflictRemoved(id);
      },
      undoPut: (record) => this.#layout.undoPut(record),
      undoRemoved: (id) => this.#layout.undoRemoved(id),
      recoverableCommitsReplaced: (former, entries) =>
        this.#layout.recoverableCommitsReplaced(former, entries),
      headChanged: (head) => this.#layout.headChanged(head),
    };
  }

  /** Undefined while this object is being created. Only own updates can get new ids then. */
  get #created(): SpaceReplica<A> | undefined {
    return this.replica;
  }

  #isOwn({ replica }: UpdateId): boolean {
    return this.#created === undefined || isTabOf(this.#created.profile, replica);
  }

  #noteNewest({ update: { id } }: StoredUpdate): void {
    if (!this.#isOwn(id)) return;
    const own = this.#created;
    // An earlier update is written again when it is marked as overtaken.
    const noted = this.#newest.get(id.replica);
    if (noted !== undefined && noted.seq > id.seq && own?.insides.state.held(noted)) return;
    this.#newest.set(id.replica, id);
  }
}

const nothing = (): void => undefined;

/** Ignores all changes. Used in a tab that leaves the disk to another tab. */
const UNKEPT: Records = {
  hasChanges: false, needsCheckpoint: false,
  take: () => [], takeAhead: () => [], maybeCheckpoint: () => [], postpone: () => [],
  startOver: nothing, pageEndsChanged: nothing,
  updateAdded: nothing, updateRemoved: nothing,
  entriesCommitted: nothing, entriesTrimmed: nothing, lastBeyond: () => 0, issuedBy: () => 0,
  baseReplaced: nothing, headChanged: nothing,
  conflictPut: nothing, conflictRemoved: nothing,
  undoPut: nothing, undoRemoved: nothing, recoverableCommitsReplaced: nothing,
  noteAdded: nothing, added: [], lastIssued: [], erase: nothing,
};

const UPDATES_MISSING: SpaceDamage = { keys: [], base: false, identity: true };

export function damageError(space: SpaceId, damage: SpaceDamage): OxbowError {
  const base = damage.base ? ' The committed data is fetched again.' : '';
  const own = damage.identity ? ' Updates of yours that were not sent may be lost.' : '';
  const conflicts = damage.conflicts ? ' Conflicts that you had not dismissed are gone.' : '';
  const { length } = damage.keys;
  const records = length > 0
    ? `${length} records of space '${space}' cannot be read.`
    : `Records of space '${space}' are missing.`;
  const problem = records + base + own + conflicts;
  return new OxbowError('store-damaged', `${problem} The rest was kept.`);
}
