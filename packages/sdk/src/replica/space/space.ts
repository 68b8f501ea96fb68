/**
 * One open space: what the app reads and writes, and what is exchanged with servers and other tabs
 * (`Holder`). The object does no I/O.
 *
 * An own update runs at once, after all updates that are known. Commits and updates of others are
 * put before or between the tentative ones (settlement.ts, log/rebase.ts). Changes that must be on
 * disk are reported to the owner (disk/changes.ts).
 */
import { sameValue, TRANSACT } from '../../model/index.js';
import type { AppDefinition, Observed, Reader, ReadTx, Tables } from '../../model/index.js';
import { hashOfRow } from '../../model/rows/failed-rows.js';
import { isOutdatedUndo } from '../../model/run/needs.js';
import {
  droppedHistory, isDroppedHistory, isForeign, OxbowError, realHistory, updateKey,
} from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { LOST_HISTORY } from '../../protocol/wire/returning.js';
import { calledAt } from '../../protocol/index.js';
import type {
  BaseSnapshot, CommitEntry, Delays, Effect, Holder, LastCommits, LedgerLine, Mark, Outcome,
  PageRow, ReceivedBase, Reception, ReplicaId, Row, Sending, Summary, TentativeRun, Told, Update,
  UpdateId, Value,
} from '../../protocol/index.js';
import { allBuiltOn, type Undone } from './built-on.js';
import { PromisedPages, sortArrived } from './base-snapshot.js';
import type { IdentityLoss, SpaceHead, SpaceOwner } from '../disk/changes.js';
import { contextOfRetry, requestOf, type ConflictRecord } from '../outcomes/conflict.js';
import { newListeners } from '../primitives/listeners.js';
import { lastCommitsOf } from './last-commits.js';
import { LiveQueries, type LiveQuery, type View } from './live.js';
import type { LogEntry } from '../log/log.js';
import { layOnTop } from '../log/rebase.js';
import type { RowChange } from '../log/overlay.js';
import { settledReceipt, UpdateReceipt } from '../log/receipt.js';
import type { Receipt } from '../log/receipt.js';
import { PendingList } from './pending-list.js';
import { isOwn, OK, showsClone, takeCommits, takeUpdates } from './reception.js';
import { restoreLog } from './restore.js';
import { Settler } from './settlement.js';
import { tooManySeenError } from '../identity/naming.js';
import { adopt, reissue } from '../identity/reissue.js';
import { isLost, ownCommits, withoutPlace, withoutRows } from '../identity/own-commits.js';
import { spaceDeletedError } from '../identity/rolled-back.js';
import { OwnStages } from './stages.js';
import { SpaceState, type StateConfig } from './state.js';
import { checkUndo, takeBack, undoneAgain } from './taking-back.js';
import type { SpaceInsides } from './space-insides.js';
import { firstRun, mustHaveRoom, mustUnderstand, noteFailedRow, type Call } from './writing.js';

/** Set if this call of a mutation undoes or repeats an update. */
interface Again extends Omit<Call, 'name' | 'args' | 'now'> {
  readonly undoes?: Undone | undefined;
}

export interface SpaceConfig<A extends AppDefinition> extends StateConfig<A> {
  readonly owner: SpaceOwner;
}

/** A pending update, as the app sees it. */
export interface PendingUpdate {
  /** The ID of the update. */
  readonly id: UpdateId;
  /** True if the update was made on this replica. */
  readonly own: boolean;
  /** The name of the mutation. */
  readonly name: string;
  /** The arguments, upgraded to the app's current version if possible. */
  readonly args: Value;
  /** When the author made the update, in milliseconds since 1970. */
  readonly at: number;
  /**
   * True if this version of the app doesn't know the mutation. The update is kept and passed on,
   * but changes nothing here.
   */
  readonly opaque: boolean;
  /** The outcome on this device so far. */
  readonly outcome: Outcome;
  /** The rows that the update currently writes. */
  readonly effects: readonly Effect[];
  /** Only own updates have one. */
  readonly receipt: Receipt | undefined;
}

/** It stays the same object until its update runs again or reaches another stage. */
export interface PendingItem extends PendingUpdate {
  /** The object that the app gets for it, as in `Receipt.shown`. */
  shown: object | undefined;
}

/** The options of `space.live`. */
export interface ViewOptions {
  /** Which rows the query sees. The default, `tentative`, includes pending updates. */
  readonly view?: View | undefined;
}

/** The options of `space.query`. */
export interface QueryOptions extends ViewOptions {
  /**
   * Set this if you keep the result and hand it to several callers. It is then frozen, like the
   * results of `live`.
   * @hidden
   */
  readonly isShared?: boolean | undefined;
}

export class SpaceReplica<A extends AppDefinition = AppDefinition> implements Holder {
  readonly #state: SpaceState<A>;
  readonly #owner: SpaceOwner;
  readonly #settler: Settler<A>;
  #lives: LiveQueries;
  /**
   * The object whose rows the app's live queries show. Usually this one. `takeViewersOf` changes
   * it.
   */
  #viewed: { by: SpaceReplica<A> } = { by: this };
  /** Knows which own updates are on disk, and which ones others have. */
  readonly stages: OwnStages<A>;
  readonly #promised = new PromisedPages();
  #listeners = newListeners();
  #changedReceipts = new Set<UpdateReceipt>();
  readonly #onWrite = (change: RowChange): void => this.#lives.onWrite(change);
  #insides: SpaceInsides<A> | undefined;
  readonly #report = (error: OxbowError): void => this.#owner.report(error);
  readonly #pending = new PendingList<PendingItem>();
  /** True if the owner was asked to end this turn without waiting for the disk. */
  #isTurnAsked = false;
  #isChanged = false;

  constructor(config: SpaceConfig<A>) {
    const { owner, stored } = config;
    this.#owner = owner;
    this.#state = new SpaceState({ ...config, report: this.#report });
    this.stages = new OwnStages({
      state: this.#state, changed: (entry) => this.#onChanged(entry),
    });
    const viewed = this.#viewed;
    this.#lives = new LiveQueries(() => viewed.by.#state.runner, this.#state.space);
    this.#settler = new Settler(this.#state, {
      changes: owner.changes,
      changed: (entry) => this.#onChanged(entry),
      rebased: (rebased) => this.#lives.onRebase(rebased),
      replaced: () => this.#lives.onReplaced(),
      report: this.#report,
    });
    const useless = restoreLog(this.#state, stored?.updates ?? []);
    for (const id of useless) owner.changes.updateRemoved(id);
    if (stored === undefined) owner.changes.headChanged(this.head);
    if (config.replica !== this.#state.ids.profile) this.reissue(config.replica);
  }

  // ---- called for the app

  /**
   * Runs a mutation and logs the call as an update. The app sees the result at once. `now`: ms
   * since 1970. `again`: only for `undo` and `retry`. Errors: `args-invalid` and similar codes for
   * arguments that the schema refuses, `mutation-unknown`, `bad-value`, `value-too-large`,
   * `args-too-large`, `too-many-pending`, `too-many-needed`, `mutate-in-query`, `app-outdated`,
   * `mutation-not-deterministic`.
   */
  mutate(name: string, args: Value, now: number, again: Again = {}): Receipt {
    const { undoes } = again;
    const state = this.#state;

    // Check the call, run it on top of everything known, and add the update to the log. An error
    // leaves everything as it was.
    const { entry, execution, maySeenBeCut } = firstRun(state, { ...again, name, args, now });
    layOnTop(state.layers, entry, execution, this.#onWrite);
    noteFailedRow(entry);
    state.nextSeq += 1;
    state.clock.saw(entry.update.lamport);

    // The update is written at the end of the turn, and sent when it is on disk. If another tab
    // writes to the disk, the update goes to that tab at once.
    this.#owner.changes.updateAdded({ update: entry.update });
    if (undoes !== undefined) this.#acceptUndosOf(undoes.id);
    if (!state.isLeaderTab && state.ids.lost === undefined) this.stages.releaseToLeaderTab(entry);

    // Listeners are called at the end of the turn, too, but React needs some results at once.
    this.#somethingChanged(this.#listeners.count === 0 && !this.#lives.hasMarked);
    this.#lives.notifyPromptly(this.#report);
    if (maySeenBeCut) this.#report(tooManySeenError());
    return this.#receiptOf(entry);
  }

  /**
   * Undoes an own update by the opposite call that its mutation declares (`inverse`). The undo is
   * an ordinary update: it works offline, is saved, and can be undone itself. A second call returns
   * the same receipt, unless the first undo was refused. Errors: `undo-rejected`, `undo-unknown`,
   * `app-outdated`, `bad-inverse`, and those of `mutate` (also `mutation-unknown` if a newer
   * version of the app wrote the update).
   */
  undo(id: UpdateId, now: number): Receipt {
    return takeBack({
      state: this.#state,
      report: this.#report,
      write: (name, args, undoes) => this.mutate(name, args, now, { undoes }),
      receiptOf: (entry) => this.#receiptOf(entry),
      outcomeOf: (of) => this.receipt(of)?.outcome,
    }, this.#recommitted(this.#present(id)));
  }

  /**
   * Throws if `undo` would fail because of this update, but writes nothing. Returns false if the
   * update has nothing to undo.
   */
  checkUndo(id: UpdateId): boolean {
    return checkUndo(this.#state, this.#recommitted(this.#present(id)));
  }

  /** Keeps a pending update undoable beyond `undosMax`. The returned function ends that. */
  holdUndo(id: UpdateId): () => void {
    const entry = this.#state.held(id);
    return entry ? this.#state.undos.hold(this.#receiptOf(entry)) : () => undefined;
  }

  /** Throws `too-many-pending` unless so many more updates can be made. */
  mustHaveRoom(count: number): void {
    mustHaveRoom(this.#state, count);
  }

  /** A recovery may have committed the update again while this tab did not have the space open. */
  #recommitted(id: UpdateId): UpdateId {
    const { kept, undos, layers: { log } } = this.#state;
    if (undos.get(id) ?? log.get(id) ?? undos.doneFor(id)) return id;
    return kept.entries().findLast(({ id: later, body }) =>
      body?.formerly && updateKey(body.formerly) === updateKey(id) && undos.get(later))?.id ?? id;
  }

  /**
   * The tentative updates that this one depends on: those that wrote rows which it read or
   * overwrote. Earliest first.
   */
  builtOn(id: UpdateId): readonly UpdateId[] {
    return allBuiltOn(this.#state.layers, this.#present(id));
  }

  /** Runs `fn` once, and returns its result. Errors: `query-in-query`, and whatever `fn` throws. */
  query<R>(fn: (tx: ReadTx<A>) => R, { view, isShared = false }: QueryOptions = {}): R {
    this.#state.runner.mustBeIdle('query');
    const run = this.#observe(fn, view, isShared);
    if (!run.ok) throw run.error;
    return run.result;
  }

  /** Opens a live query, whose result is kept current. Errors: `too-many-queries`. */
  live<R>(fn: (tx: ReadTx<A>) => R, { view = 'tentative' }: ViewOptions = {}): LiveQuery<R> {
    const viewed = this.#viewed;
    return this.#lives.open(() => viewed.by.#observe(fn, view, true), view);
  }

  /** The present rows of a view. Read them at once, and do not keep the reader. */
  rows(view: View | undefined): Reader {
    const { layers } = this.#state;
    return view === 'committed' ? layers.base : layers.overlay.top;
  }

  /** The app's live queries of this space. */
  get lives(): LiveQueries {
    return this.#lives;
  }

  /**
   * This number changes whenever rows change. As long as it is the same, results that were read
   * earlier are still correct.
   */
  get revision(): number {
    return this.#lives.revision;
  }

  /**
   * All tentative updates, own and others', in the order in which they run. The same array while
   * nothing changed.
   */
  pending(): readonly PendingItem[] {
    const { log } = this.#state.layers;
    return this.#pending.of(log.entries, (entry) => this.#pendingOf(entry));
  }

  /**
   * Own updates that the server did not apply as asked, oldest first, until the app acknowledges
   * them. The same array while nothing changed.
   */
  conflicts(): readonly ConflictRecord[] {
    return this.#state.conflicts.list;
  }

  /**
   * Acknowledges a conflict: the user is content with the outcome. Does nothing if it was
   * acknowledged before, perhaps in another tab.
   */
  accept(id: UpdateId): void {
    if (!this.#state.conflicts.remove(id)) return;
    this.#owner.changes.conflictRemoved(id);
    this.#somethingChanged();
  }

  /** Acknowledges a conflict without a decision. Does nothing if it was acknowledged before. */
  dismiss(id: UpdateId): void {
    this.accept(id);
  }

  /**
   * The arguments of a call, migrated to the app's present version. Unchanged if that is not
   * possible.
   */
  askedFor(asked: Pick<Update, 'name' | 'version' | 'args'>): Value {
    try {
      return this.#state.runner.migrate(asked);
    } catch {
      return asked.args;
    }
  }

  /**
   * Runs the mutation of a conflict again, with new arguments, or with the old ones if `args` is
   * undefined. If a server was restored and has lost the update, it is repeated with its first id
   * and time: ids that the mutation generates derive from them, and later updates name those ids.
   * An update that has taken effect in a changed way is not repeated with the same arguments,
   * and an outdated undo is made anew. Errors: those of `Conflict.retry`.
   */
  retry(id: UpdateId, args: Value, now: number): Receipt {
    const record = this.#state.conflicts.get(id);
    if (record === undefined) {
      throw new OxbowError('conflict-unknown', explain('This conflict is no longer in the list. Call the mutation again.'));
    }
    // Its rows may have changed, and only the caller's function can decide anew.
    if (record.name === TRANSACT) {
      throw new OxbowError('mutation-unknown', explain('This conflict comes from `transact`, so it cannot be retried. Call `transact` again with the same id, and dismiss the conflict.'));
    }
    const again = args === undefined ? this.#state.runner.migrate(record) : args;
    const isSame = sameValue(again, this.askedFor(record));
    const done = record.changed && isSame && this.receipt(id);
    if (done) {
      this.accept(id);
      return done;
    }
    const { name, undoes, askedAt, outcome } = record;
    if (undoes && isSame && isOutdatedUndo(outcome)) return this.undo(undoes, now);
    mustUnderstand(this.#state, { ...record, args: again });
    const formerly = isSame ? record.firstId : undefined;
    const at = formerly === undefined ? now : askedAt;
    // The server recognizes a second retry by `formerly`, `undoes` or `retries`.
    const retries = { ...requestOf(record), ...(!isSame && { argsHash: hashOfRow({ again }) }) };
    const receipt = this.mutate(name, again, at, {
      formerly, lostAt: record.at, lostIn: record.changed ? undefined : LOST_HISTORY,
      lostRows: formerly && record.lostRows, repeated: record.repeated,
      follows: contextOfRetry(record, this.#state.context),
      undoes: undoes && undoneAgain(this.#state, this.#present(undoes), record.undone),
      retries: undoes ? undefined : retries,
    });
    if (formerly) this.#settler.change(() => this.#state.hideCommitted(0));
    this.accept(id);
    // The server recognizes a second undo by the update that it names, so all name the new one.
    const undone = { ...formerly ?? receipt.id, at: receipt.at };
    for (const undo of isSame ? this.#listedUndosOf(id) : []) {
      this.#settler.putConflict({ ...undo, undoes: receipt.id, undone });
    }
    return receipt;
  }

  /**
   * The receipt of an own update that is tentative, in the list of conflicts, or was committed
   * recently.
   */
  receipt(id: UpdateId): Receipt | undefined {
    const present = this.#present(id);
    const entry = this.#state.layers.log.get(present);
    if (entry !== undefined) return entry.own ? this.#receiptOf(entry) : undefined;
    const conflict = this.#state.conflicts.get(present);
    const kept = this.#state.kept.find(present)?.entry;
    const timestampUs = kept?.timestampUs;
    if (conflict !== undefined) {
      const args = this.askedFor(conflict);
      return settledReceipt({ ...conflict, args, at: conflict.askedAt, timestampUs });
    }
    if (!this.wasOurs(present.replica) || kept?.body === undefined) return undefined;
    const { body, outcome } = kept;
    const args = this.askedFor(body);
    return settledReceipt({ ...body, args, id: present, outcome, timestampUs });
  }

  /**
   * Calls `fn` once per turn in which waiting updates, conflicts or the last commit have changed.
   * Returns a function that ends this.
   */
  subscribe(fn: () => void): () => void {
    return this.#listeners.add(fn);
  }

  // ---- called by the code that has opened the space

  get head(): SpaceHead {
    return this.#state.head;
  }

  /** The replica id under which this tab makes new updates. */
  get replica(): ReplicaId {
    return this.#state.ids.replica;
  }

  /**
   * True if this program writes to the disk. False in a tab that leaves the disk to another tab.
   */
  get isLeaderTab(): boolean {
    return this.#state.isLeaderTab;
  }

  /**
   * The replica id of this browser, which all its tabs share. A tab's own id is derived from it.
   */
  get profile(): ReplicaId {
    return this.#state.ids.profile;
  }

  /** True if updates of that replica are own ones, under the present id or a former one. */
  wasOurs(replica: ReplicaId): boolean {
    return this.#state.ids.wasOurs(replica);
  }

  /**
   * Set if own updates cannot be sent under their ids, and says why. They are held back until
   * `reissue` gives them new ids. Check this after opening a space. Later problems of this kind are
   * reported to the owner.
   */
  get lost(): IdentityLoss | undefined {
    return this.#state.ids.lost;
  }

  /** The updates that are not committed yet, own and others', in the order in which they run. */
  get tentative(): readonly Update[] {
    return this.#state.layers.log.entries.map(({ update }) => update);
  }

  /** The committed rows. Read-only. */
  get base(): Tables {
    return this.#state.layers.base;
  }

  /** The row as it is stored and sent, before any migration (row-migrations.ts). */
  given(row: Row): Row {
    return this.#state.migrations.given(row);
  }

  ledger(): LedgerLine[] {
    return this.#state.ledger.lines();
  }

  get csn(): number {
    return this.#state.csn;
  }

  /** True if the committed rows have arrived at least once, so an empty table is really empty. */
  get isLoaded(): boolean {
    return this.#state.isLoaded;
  }

  /**
   * How many updates this replica must bring to the server: own ones, and those that were read from
   * a file.
   */
  get awaitedCount(): number {
    return this.#state.layers.log.awaitedCount;
  }

  /** How many own updates are not committed yet. */
  get unsettledCount(): number {
    return this.#state.layers.log.ownCount;
  }

  /** When the oldest own update without a commit was made, in ms since 1970. */
  get oldestAt(): number | undefined {
    const { log } = this.#state.layers;
    const oldest = log.ownCount === 0 ? undefined : log.find(({ own }) => own);
    return oldest && calledAt(oldest.update);
  }

  /** Calls the listeners of everything that has changed since the last call. */
  notify(): void {
    this.#isTurnAsked = false;
    const report = this.#report;
    if (this.#changedReceipts.size > 0) {
      const receipts = this.#changedReceipts;
      this.#changedReceipts = new Set();
      for (const receipt of receipts) receipt.listeners?.call(report);
    }
    this.#lives.notify(report);
    if (!this.#isChanged) return;
    this.#isChanged = false;
    this.#listeners.call(report);
  }

  /** Moves the app's live queries and subscriptions from `former` to this replica. */
  takeViewersOf(former: SpaceReplica<A>): void {
    this.#lives = former.#lives;
    this.#listeners = former.#listeners;
    this.#viewed = former.#viewed;
    this.#viewed.by = this;
    this.#lives.onReplaced();
    this.#somethingChanged();
  }

  /**
   * Holds back own updates until `reissue` gives them new ids. Under their present ids, others
   * would take them for different updates.
   */
  disown(loss: IdentityLoss): void {
    this.#received(false, loss);
  }

  /**
   * Sends own updates under their old ids after all. That is possible if only the committed rows
   * were lost on our disk, and a server has sent them again. Returns false, and changes nothing, if
   * an update is missing between the committed ones and those that wait.
   */
  resume(): boolean {
    const state = this.#state;
    if (state.ids.lost !== 'base-lost' || !state.isSequenceWhole) return false;
    state.ids.lost = undefined;
    // The updates were skipped while they were held back. Offer them to everybody again.
    state.layers.log.rearrive();
    this.#owner.changes.headChanged(state.head);
    this.#somethingChanged();
    return true;
  }

  /**
   * Gives new ids to own updates that are not committed, in their old order. Receipts that the app
   * holds show the new ids.
   */
  reissue(replica: ReplicaId): void {
    reissue(this.insides, replica);
    this.#somethingChanged();
  }

  /** Reissues updates from a file as own ones, because their author has lost them. */
  adopt(updates: readonly Update[]): void {
    adopt(this.insides, updates);
  }

  /**
   * A server has verified another user. Own updates that are not committed run again as that user.
   */
  setUser(user: string | null): void {
    if (user !== this.#state.user) this.#settler.setUser(user);
  }

  /**
   * Call it before `dropRows` when a right has ended. If the server has another history, it was
   * restored, and these commits may be the only record of the user's work. So they are set aside.
   */
  keepRecoverableCommits(serverHistory: string, deletedAt = -1): void {
    const state = this.#state;
    if (isForeign(realHistory(state.history), serverHistory)) {
      this.#settler.historyChange.preparePending(serverHistory);
      this.#settler.setRecoverableCommits(ownCommits(state));
    } else if (!state.isDropped) {
      const oldestAt = state.at - (state.runner.app.access?.keepOwnUpdatesDays ?? 0) * 86_400_000;
      const young = ownCommits(state).filter((entry) => entry.at > oldestAt || isLost(entry));
      this.#settler.setRecoverableCommits(young.map(withoutRows));
    }
    const later = state.recoverableCommits.filter(({ at }) => at > deletedAt);
    this.#settler.setRecoverableCommits(later);
  }

  /**
   * Deletes the committed rows, the commits and the updates of others. Own updates stay, and so do
   * the numbers of the committed ones: an update that is made offline must not use one again.
   * Returns true if the space has nothing left to remember. That needs `mayReset`.
   */
  dropRows(mayReset = false): boolean {
    const state = this.#state;
    const { csn, at, committedLamport: lamport, deletedCsn, ids, layers: { log } } = state;
    this.#settler.forgetOthers();
    if (mayReset) this.#settler.setRecoverableCommits([]);
    this.#somethingChanged();
    const ledger = state.ledger.lines().flatMap((line) => {
      const { replica, seq } = line;
      if (ids.wasOurs(replica) || log.lastSeq(replica) !== undefined) return line;
      // After a restore, own updates must name the lost commits that their author had seen.
      return log.size + state.recoverableCommits.length > 0 ? { replica, seq, user: null } : [];
    });
    const isReset = mayReset && ledger.length + ids.former.length + log.size === 0 && !ids.lost;
    if (csn === 0) return isReset;
    const empty = { at, lamport, deletedCsn, ledger, pages: [] };
    this.receiveBase({ ...empty, history: droppedHistory(state.history), csn });
    if (isReset) this.#settler.replace({ ...empty, history: '', csn: 0 });
    return isReset;
  }

  // ---- the exchange with servers and other tabs (protocol/wire/holder.ts)

  summary(): Summary {
    return this.#state.summary;
  }

  lastCommits(authors = 1): LastCommits | undefined {
    return lastCommitsOf(this.#state, authors);
  }

  settledSeq(replica: string): number {
    return this.#state.ledger.seqOf(replica);
  }

  entriesAfter(csn: number, entriesMax: number): readonly CommitEntry[] | 'trimmed' {
    const entries = this.#state.kept.after(csn, entriesMax, this.#state.csn);
    return entries === 'trimmed' ? entries : entries.map(withoutPlace);
  }

  tentativeAfter(cursor: number, updatesMax: number): TentativeRun {
    const run = this.#state.layers.log.after(cursor, updatesMax);
    const isWithheld = this.#state.ids.lost !== undefined;
    const updates = run.filter(({ own }) => !(own && isWithheld)).map(({ update }) => update);
    return { updates, cursor: run.at(-1)?.arrival ?? cursor };
  }

  /**
   * True if this replica sends the update to the server. Updates of other replicas are left to
   * them, because the server could not tell who wrote them.
   */
  isToBring({ id, rescued }: Update): boolean {
    return rescued === true || this.#state.ids.isOurs(id.replica);
  }

  delays(link: Sending): Delays | undefined {
    return this.#state.delays?.(link) ?? this.#state.layers.neighbours?.delays(link);
  }

  snapshot(): BaseSnapshot {
    return this.#settler.snapshot();
  }

  receiveUpdates(updates: readonly Update[]): Reception {
    const { taken, reception, isCloned } = takeUpdates(this.#state, updates);
    if (taken.length > 0) this.#settler.insert(taken);
    for (const { context } of taken) this.stages.releaseIfKnown(context.seen ?? []);
    this.#received(taken.length > 0, isCloned ? 'cloned' : undefined);
    return reception;
  }

  receiveAgain(update: Update): Reception {
    const isOurs = this.#state.isOnlyOurs(update.id.replica);
    if (isOurs && !isOwn(this.#state, update)) this.#received(false, 'cloned');
    return OK;
  }

  receiveCommits(history: string, entries: readonly CommitEntry[]): Reception {
    // Decide what to accept, before anything changes.
    const { taken, reception, isCloned, voided } = takeCommits(this.#state, history, entries);
    // Put the accepted commits below the tentative updates. Updates that have read a changed row
    // run again.
    const isTakenOver = taken.length > 0 && this.#settler.commit(history, taken);
    const isDropped = voided !== undefined && !this.#state.ids.isOurs(voided.replica);
    if (isDropped) {
      const orphans = this.#settler.drop(voided);
      if (this.isLeaderTab) this.adopt(orphans);
    }
    // Listeners are called at the end of the turn.
    this.#received(isDropped || taken.length > 0, isCloned || isTakenOver ? 'cloned' : undefined);
    return reception;
  }

  havePages(): readonly string[] {
    return this.#promised.promise(this.#state.layers.base, (row) => this.given(row));
  }

  pageArrived(pages: ReceivedBase['pages']): void {
    sortArrived(pages, this.#state.runner.app);
  }

  pageByHash(hash: string): readonly PageRow[] | undefined {
    return this.#promised.get(hash);
  }

  receiveBase(base: ReceivedBase): Reception {
    const { history, csn, at } = this.#state;
    if (history === base.history && base.csn <= csn) return OK;
    const isSameHistory = realHistory(history) === realHistory(base.history);
    if (isDroppedHistory(base.history)) {
      this.#state.isEmpty = false;
      this.#settler.forgetOthers();
      this.#settler.forgetUndos();
    }
    let isCloned;
    try {
      isCloned = this.#settler.replace(base);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      return { kind: 'refused', code: 'bad-transfer', message: error.message };
    }
    this.#promised.forget();
    const { deletedCsn } = this.#state;
    // Undo records contain deleted rows. The server rejects unsent updates.
    this.#settler.forgetUndos(deletedCsn);
    // After a restore, a new deletion can have a lower number than our last commit.
    const isNewDeletion = csn < deletedCsn || (deletedCsn === base.csn && base.at > at);
    if (csn > 0 && deletedCsn > 0 && isNewDeletion && this.isLeaderTab) {
      this.#report(spaceDeletedError(this.#state.space));
    }
    const isNewHistory = history !== '' && !isSameHistory;
    this.#received(true, isNewHistory ? 'history-changed' : isCloned ? 'cloned' : undefined);
    return OK;
  }

  learned(told: Told): void {
    const { summary, settledSeq } = told;
    const { ids: { profile, replica, lost, tabNumber }, history, isLeaderTab } = this.#state;
    if (isForeign(history, summary.history) || lost !== undefined || tabNumber === undefined) {
      return;
    }
    // The tab that writes to the disk talks to servers under the replica id of this browser. Each
    // other tab talks to that tab under an id of its own.
    const asked = isLeaderTab ? profile : replica;
    if (showsClone(this.#state, asked, told)) return this.#received(false, 'cloned');
    if (!isLeaderTab) return;
    if (summary.csn === 0) this.#state.isEmpty = true;
    // The updates in the summary don't count, because the server may have them only in memory.
    this.stages.raise('shared', { [asked]: settledSeq });
  }

  newestOf(replica: ReplicaId): Mark | undefined {
    const { layers: { log }, ledger } = this.#state;
    const last = log.get({ replica, seq: log.lastSeq(replica) ?? 0 })?.update;
    if (last === undefined) return ledger.markOf(replica);
    return { seq: last.id.seq, lamport: last.lamport, madeAt: last.at };
  }

  heldSeq(replica: ReplicaId): number {
    return this.#state.layers.log.lastSeq(replica) ?? 0;
  }

  /** For the code that connects the profile's tabs (tab-side.ts). */
  get insides(): SpaceInsides<A> {
    // Made once, because each turn asks all open spaces for it.
    return this.#insides ??= {
      state: this.#state, settler: this.#settler, owner: this.#owner,
      onWrite: this.#onWrite,
      changed: () => this.#somethingChanged(),
      withhold: () => this.#received(false, 'cloned'),
    };
  }

  // ---- private methods

  #observe<R>(
    fn: (tx: ReadTx<A>) => R, view: View | undefined, isShared: boolean,
  ): Observed<R> {
    const { runner, builds } = this.#state;
    const building = builds.length;
    const run = runner.observe(this.rows(view), fn, isShared);
    // The end of the turn sets the timer for an index that has become worth building.
    if (builds.length > building) this.#owner.endTurnSoon();
    return run;
  }

  #receiptOf(entry: LogEntry): UpdateReceipt {
    return (entry.receipt ??= new UpdateReceipt(entry, this.askedFor(entry.update)));
  }

  #pendingOf(entry: LogEntry): PendingItem {
    const { update, own, execution: { opaque, outcome, effects } } = entry;
    const { id, name, at } = update;
    const receipt = own ? this.#receiptOf(entry) : undefined;
    const { args } = receipt ?? { args: this.askedFor(update) };
    return { id, own, name, args, at, opaque, outcome, effects, receipt, shown: undefined };
  }

  /**
   * The update is being undone again, so acknowledge the conflicts of earlier undos that were
   * refused.
   */
  #acceptUndosOf(undone: UpdateId): void {
    for (const { id } of this.#listedUndosOf(undone)) this.accept(id);
  }

  #listedUndosOf(undone: UpdateId): ConflictRecord[] {
    const key = updateKey(undone);
    return this.conflicts().filter(({ undoes }) => undoes && updateKey(undoes) === key);
  }

  /** The update's present id. It differs from `id` if the update has got a new one. */
  #present(id: UpdateId): UpdateId {
    return this.#state.ids.reissued.get(updateKey(id)) ?? id;
  }

  #received(isNew: boolean, loss: IdentityLoss | undefined): void {
    if (isNew) this.#somethingChanged();
    if (loss === undefined || this.#state.ids.lost !== undefined) return;
    this.#state.ids.lost = loss;
    this.#owner.changes.headChanged(this.#state.head);
    this.#owner.identityLost(loss);
  }

  #onChanged({ receipt }: LogEntry): void {
    if (receipt?.listeners !== undefined) this.#changedReceipts.add(receipt);
    this.#somethingChanged();
  }

  #somethingChanged(isPatient = false): void {
    this.#pending.changed(this.#state.layers.log.size);
    this.#isChanged = true;
    if (this.#isTurnAsked) return;
    this.#isTurnAsked = !isPatient;
    this.#owner.endTurnSoon(isPatient);
  }
}
