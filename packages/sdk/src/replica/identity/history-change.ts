/**
 * What happens to a device's own work when its rows are replaced by those of another history, after
 * a restore, a failover or a takeover. `Settler.replace` takes these steps in the order in which
 * they stand here. See docs/internals/identity.md.
 */
import { OUTCOME_TABLE, outcomeIn } from '../../model/index.js';
import { rowHash } from '../../model/rows/row-hash.js';
import { forEachUsedRow } from '../../model/run/inserted-rows.js';
import {
  byReplica, highest, isRecoveringHistory, ledgerLineOf, realHistory, updateKey,
} from '../../protocol/index.js';
import type {
  CommitEntry, EditedRow, LedgerLine, Outcome, OxbowError, ReplicaId, Update, UpdateId,
} from '../../protocol/index.js';
import { isSameOutcome, mayReturn, remarkKey } from '../../protocol/wire/returning.js';
import type { ReplicaChanges } from '../disk/changes.js';
import type { Layers } from '../log/layers.js';
import { Ledger } from '../log/ledger.js';
import type { LogEntry } from '../log/log.js';
import {
  conflictRecord, type ConflictRecord, type Conflicts, type FinalOutcome, type Settlement,
} from '../outcomes/conflict.js';
import type { UndoRecord, Undos } from '../outcomes/undo.js';
import { insertsOf, withLostRows } from './lost-inserts.js';
import {
  isLost, lastToReturn, ownCommits, priorAt, timeUsAfter, withinRoom, withoutRows, withPlace,
  type Committer,
} from './own-commits.js';
import { dated } from './reissue.js';
import {
  boundedLost, forgottenError, inDoubt, isFull, isOwnCommit, isThereAfter, rolledBack,
  tooManyLostError, unverifiedError, type ComparedIds, type LostUpTo, type RolledBack,
} from './rolled-back.js';

/** The part of `SpaceState` that another history affects. */
interface State extends Committer {
  readonly layers: Layers;
  readonly ledger: Ledger;
  readonly conflicts: Conflicts;
  readonly undos: Undos;
  readonly erasedCsn: number;
  readonly deletedCsn: number;
  readonly isLeaderTab: boolean;
}

interface Owner {
  readonly changes: ReplicaChanges;
  report(error: OxbowError): void;
}

interface Settler {
  setRecoverableCommits(entries: readonly CommitEntry[]): void;
  putConflict(record: ConflictRecord): void;
  putUndo(record: UndoRecord): void;
}

export class HistoryChange {
  readonly #state: State;
  readonly #owner: Owner;
  readonly #settler: Settler;
  /** The history for which `recovery-unverified` was reported. */
  #unverifiedIn: string | undefined;
  /** The inserts that the present history lacks, for the spaces that get it after this one. */
  #lostInserts: readonly EditedRow[] = [];

  constructor(state: State, owner: Owner, settler: Settler) {
    this.#state = state;
    this.#owner = owner;
    this.#settler = settler;
  }

  /** Notes in the pending updates what they follow, before they meet another history. */
  preparePending(next: string, lost: ReturnType<LostUpTo> = []): void {
    const state = this.#state;
    const { layers: { log }, space, history } = state;
    const last = lastToReturn(state, state.csn);
    const prior = priorAt(state, last);
    // Updates from a file have gone ahead of ours so far, but cannot in another history.
    const imported = new Map<ReplicaId, number>();
    for (const entry of log.entries) {
      if (!entry.isAwaited) continue;
      const update = dated(entry.update, state);
      let { context } = update;
      const allLost = [...lost, ...imported, ...byReplica(context.lost ?? {})];
      if (allLost.length > 0) context = { ...context, lost: boundedLost(allLost) };
      if (!entry.own) imported.set(entry.firstId.replica, entry.firstId.seq);
      if (isRecoveringHistory(next) && context.was === undefined) {
        const us = timeUsAfter(state);
        const after = { ...context.spaces, [space]: last };
        const was = { history: realHistory(history), at: state.at, us, after, prior };
        context = { ...context, was };
      }
      entry.update = { ...update, context };
      this.#owner.changes.updateAdded({ update: entry.update });
    }
  }

  /**
   * Compares the old history with the `next` one, whose ledger is `lines`. The `own` commits are
   * left out, because they become conflicts. Our other ones can come again from a file unnoticed.
   */
  lostUnlisted(next: string, lines: readonly LedgerLine[], own: readonly CommitEntry[]): LostUpTo {
    if (isRecoveringHistory(next)) return () => [];
    const { ledger, kept, ids } = this.#state;
    const after = new Ledger(lines);
    const isGone = ({ replica, seq }: UpdateId): boolean =>
      seq > after.seqOf(replica) && replica !== 'lifter';
    const listed = new Set(own.map(({ id }) => updateKey(id)));
    const lastUnlisted = ({ replica, seq }: UpdateId): UpdateId => {
      while (ids.wasOurs(replica) && listed.has(updateKey({ replica, seq }))) seq -= 1;
      return { replica, seq };
    };
    const lasts = ledger.lines().map(lastUnlisted).filter(isGone);
    const commits = kept.entries().filter(({ id }) => isGone(id) && !ids.wasOurs(id.replica));
    return (upTo) => {
      // The ledger also counts the later commits, so take back those that are still kept.
      const ends = new Map<ReplicaId, number>();
      const firsts: UpdateId[] = [];
      for (const { id, csn, of, body } of commits) {
        if (csn <= upTo && body?.formerly) firsts.push(body.formerly);
        if (csn > upTo && !of && !ends.has(id.replica)) ends.set(id.replica, id.seq - 1);
      }
      const earlier = lasts.map(({ replica, seq }) => ({ replica, seq: ends.get(replica) ?? seq }));
      const all = [...earlier.filter(isGone), ...firsts];
      return byReplica(highest(all.map(({ replica, seq }) => [replica, seq])));
    };
  }

  /** The first IDs of the `own` commits that `next` lacks, which the pending updates have seen. */
  lostOwn(
    next: string, lines: readonly LedgerLine[], own: readonly CommitEntry[],
  ): ReturnType<LostUpTo> {
    if (isRecoveringHistory(next)) return [];
    const after = new Ledger(lines);
    const gone = own.filter(({ id }) => id.seq > after.seqOf(id.replica));
    const firstIds = gone.map(({ id, body }) => body?.formerly ?? id);
    return byReplica(highest(firstIds.map(({ replica, seq }) => [replica, seq])));
  }

  /** Finds the own commits that the new history lacks. `before` is the `former` one's ledger. */
  findLost(
    own: readonly CommitEntry[], before: Ledger, former: string, lostUpTo?: LostUpTo,
  ): RolledBack {
    const { ledger: after, layers: { base: tables }, user, ids, history } = this.#state;
    const isKnown = (replica: ReplicaId): boolean => ids.wasOurs(replica);
    // Own commits may outlast their replica id in the list of former ones.
    const older = new Set(own.flatMap((one) =>
      (isOwnCommit(one, isKnown, user) || one.body?.rescued ? [] : one.id.replica)));
    const gone = rolledBack({
      before, after, tables, user, kept: own, isOwn: (id) => isKnown(id) || older.has(id),
      returns: isRecoveringHistory(history) ? mayReturn : undefined, lostUpTo, former,
      ...this.#compareIds(own, before),
    });
    const { space, layers: { runner } } = this.#state;
    return { ...gone, records: withLostRows(gone.records, own, space, runner.app) };
  }

  /**
   * Compares each replica's last update in the new history with the one that we know under its
   * number. An id is forked if they differ, or if it is ours and we have never used that number,
   * and unproven if a time is missing. Other tabs know less than the leader tab, which decides.
   */
  #compareIds(own: readonly CommitEntry[], before: Ledger): ComparedIds {
    const { ledger, conflicts, layers: { log }, ids, isLeaderTab } = this.#state;
    const times = new Map<string, number | undefined>();
    for (const { id, askedAt } of conflicts.list) times.set(updateKey(id), askedAt);
    for (const line of [...own.map(ledgerLineOf), ...before.lines()]) {
      times.set(updateKey(line), line.madeAt);
    }
    const forked: ReplicaId[] = [];
    const unproven: ReplicaId[] = [];
    for (const line of ledger.lines()) {
      const { replica, seq, madeAt } = line;
      const at = times.get(updateKey(line)) ?? log.get(line)?.update.at;
      if (at !== undefined && madeAt !== undefined) {
        if (at !== madeAt) forked.push(replica);
      } else if (isLeaderTab) {
        const isNeverMade = at === undefined && ids.isOurs(replica) && seq > before.seqOf(replica);
        (isNeverMade ? forked : unproven).push(replica);
      }
    }
    return { forked, unproven };
  }

  /** Keeps the own commits that the new rows include, and marks those that must return. */
  setAside(own: readonly CommitEntry[], gone: RolledBack | undefined): void {
    const { csn, erasedCsn } = this.#state;
    const young = new Set(withinRoom(this.#state, own).filter((entry) => entry.csn > erasedCsn));
    this.#settler.setRecoverableCommits(own.flatMap((entry) => {
      const { id, body } = entry;
      const was = body?.context.was;
      const returns = gone?.returning.has(entry) ?? isLost(entry);
      const isIncluded = !gone || (!gone.isGone(id) && entry.csn <= csn);
      if (!returns && !(isIncluded && young.has(entry))) return [];
      const isMarked = was === undefined || returns === isLost(entry);
      return withoutRows(isMarked ? entry : withPlace(entry, { ...was, isLost: returns }));
    }));
  }

  /** Brings the list of lost updates in line with the new rows, even within one history. */
  updateConflicts(before: Ledger, gone: RolledBack | undefined): void {
    const { ledger: after, layers: { base: tables }, user } = this.#state;
    const isThere = isThereAfter({ before, after, tables, user });
    if (gone !== undefined) this.#rollBack(gone, before);
    this.dropRolledBack((record) => {
      const isBack = isThere(record.firstId ?? record.id, record.askedAt);
      if (isBack === undefined) this.#settler.putConflict(inDoubt(record));
      return isBack === true;
    });
    if (gone?.hasOtherRun) this.#reportUnverified();
  }

  /**
   * Lets the pending edits of a row depend on its lost insert, as they would on a pending one,
   * because somebody else may take the key now. In a recovery, the server reviews them instead.
   */
  nameLostInserts(own: readonly CommitEntry[], { records }: RolledBack): void {
    const { space, history, layers: { log, neighbours, runner } } = this.#state;
    const lost = new Set(records.map(({ id }) => updateKey(id)));
    this.#lostInserts = insertsOf(own.filter(({ id }) => lost.has(updateKey(id))), space, true);
    if (log.size === 0) return;
    const edits = new Map<number, EditedRow[]>();
    for (const insert of [...this.#lostInserts, ...neighbours?.insertsAtRisk(history) ?? []]) {
      edits.set(insert.row, [...edits.get(insert.row) ?? [], insert]);
    }
    if (edits.size === 0) return;
    for (const entry of log.entries.filter(({ isAwaited }) => isAwaited)) {
      const { update, execution } = entry;
      const named = new Set(execution.inserted);
      for (const { row } of update.edits ?? []) named.add(row);
      const more: EditedRow[] = [];
      forEachUsedRow(execution, space, runner.app, (of, table, key, isReference) => {
        const row = rowHash(of, table, key);
        if (named.has(row)) return;
        for (const edit of edits.get(row) ?? []) more.push({ ...edit, isReference });
      });
      if (more.length === 0) continue;
      entry.update = { ...update, edits: [...update.edits ?? [], ...more] };
      this.#owner.changes.updateAdded({ update: entry.update });
    }
  }

  /**
   * The own inserts that the history `next` may lack. If this space hasn't got that history yet,
   * that is all of them, and the server tells which ones it has.
   */
  insertsAtRisk(next: string): readonly EditedRow[] {
    const { space, history } = this.#state;
    if (realHistory(history) === realHistory(next)) return this.#lostInserts;
    return isRecoveringHistory(next) ? [] : insertsOf(ownCommits(this.#state), space, false);
  }

  /**
   * A server was restored from a backup and has lost own updates that were committed. Lists them as
   * conflicts, so that the user can repeat them.
   */
  #rollBack({ records, forgotten, mayLackMore, isGone, isKept }: RolledBack, before: Ledger): void {
    const { undos, isLeaderTab, csn, deletedCsn, layers: { log } } = this.#state;
    undos.rollBack(isGone);
    // A newer backup, or the end of a split, may bring back what an earlier history had lost. But a
    // number that was in use while the update was listed belongs to the update of a copy.
    this.dropRolledBack(({ id }) => isKept(id) && id.seq > before.seqOf(id.replica));
    for (const record of records) {
      this.#settler.putConflict(record);
      const { undoes: id, undone, name, version, args } = record;
      // The arguments of an undo may contain rows that were deleted since.
      if (id === undefined || deletedCsn > 0) continue;
      this.#settler.putUndo({ id, undone, csn, name, version, args });
    }
    for (const { id } of undos.forget((one) => isGone(one.id))) this.#owner.changes.undoRemoved(id);
    // Only the tab that writes to the disk reports this. Other tabs may have started later, and
    // know less.
    if (!isLeaderTab) return;
    if (forgotten > 0 || mayLackMore) this.#owner.report(forgottenError(forgotten));
    const toSend = [...records, ...log.entries.map(({ update }) => update.context)];
    if (toSend.some(({ lost }) => isFull(lost))) this.#owner.report(tooManyLostError());
  }

  /**
   * Tells how an own update that has just been settled compares with what its user was shown.
   * Returns undefined for an ordinary update, and for one whose outcome speaks for itself.
   */
  compare(update: Update, outcome: FinalOutcome): ConflictRecord['changed'] | 'same' {
    if (outcome.kind === 'rejected' || outcome.kind === 'unknown') return undefined;
    const remark = this.#remarkOn(update);
    if (remark === 'result' || remark === 'order') return remark;
    if (remark === 'unverified') this.#reportUnverified();
    const before = update.context.was?.outcome;
    return before && (isSameOutcome(before, outcome) ? 'same' : 'result');
  }

  /**
   * The author of an imported update may be gone, or may never have saved it. So the device that
   * has imported it lists the conflict too, which the update's receipt would not show.
   */
  listIfImportedLate(entry: LogEntry, settled: Settlement): void {
    if (!entry.isAwaited || settled.outcome.kind === 'unknown') return;
    if (this.#remarkOn(entry.update) === 'order') this.listOnce(entry, settled, 'order');
  }

  #remarkOn(update: Update): unknown {
    return this.#state.layers.base.row(OUTCOME_TABLE, remarkKey(update))?.['remark'];
  }

  #reportUnverified(): void {
    const { space, history, isLeaderTab } = this.#state;
    if (!isLeaderTab || this.#unverifiedIn === history) return;
    this.#unverifiedIn = history;
    this.#owner.report(unverifiedError(space));
  }

  /** Lists a conflict in place of the one that an earlier recovery has left for the update. */
  listOnce(entry: LogEntry, settled: Settlement, changed: ConflictRecord['changed']): void {
    const { conflicts } = this.#state;
    const { id, at, context } = entry.update;
    // The leader tab may have sent this conflict already, or even a newer one.
    const earlier = context.was && conflicts.list.find((one) =>
      one.changed && one.askedAt === at && one.at < settled.at && one !== conflicts.get(id)
        && updateKey(one.firstId ?? one.id) === updateKey(entry.firstId));
    if (earlier) {
      conflicts.remove(earlier.id);
      this.#owner.changes.conflictRemoved(earlier.id);
    }
    // The user still has to learn of a changed result.
    const news = changed === 'order' ? earlier?.changed ?? changed : changed;
    this.#settler.putConflict(conflictRecord(entry, settled, news));
  }

  /**
   * The user must not be offered to repeat an update that has taken effect after all, but still has
   * to learn if it was not applied as asked. `commit` is set if it has come back with one.
   */
  dropRolledBack(isBack: (record: ConflictRecord) => boolean, commit?: CommitEntry): void {
    const { conflicts } = this.#state;
    for (const record of conflicts.list) {
      if (record.outcome.kind !== 'rolled-back' || !isBack(record)) continue;
      conflicts.remove(record.id);
      this.#owner.changes.conflictRemoved(record.id);
      const outcome = commit?.outcome ?? this.#outcomeInRows(record.id, record.outcome.was);
      if (outcome?.kind !== 'merged' && outcome?.kind !== 'alternative') continue;
      const { firstId, lost, seen, ...asked } = record;
      this.#settler.putConflict({ ...asked, id: commit?.id ?? record.id, outcome });
    }
  }

  /** The server deletes a stored outcome once its author has seen it, so `shown` stands in. */
  #outcomeInRows(id: UpdateId, shown: Outcome): Outcome | undefined {
    const { ledger, layers: { base } } = this.#state;
    if (id.seq > ledger.seqOf(id.replica)) return undefined;
    return outcomeIn(base, id)?.outcome ?? shown;
  }
}
