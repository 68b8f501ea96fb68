/**
 * Finds out what became of the updates that were made here, when a server sends all committed rows
 * at once (a *base*). Usually each outcome comes with its commit, but then the single commits are
 * not sent. Instead, the base has a row for each outcome other than `applied`
 * (model/rows/outcome-row.ts). An update without such a row was applied.
 *
 * That only holds if we have made all updates under our replica id. If a copy of this replica has
 * made some, the server may have told the copy an outcome, and then the row is gone. Peers
 * can also bring updates of both copies, so that the last one is ours and an earlier one is not.
 * The server then rejects the first update that follows one of the other copy with
 * `replica-cloned`, and the rows tell nothing about our updates before that number.
 * A file can continue the other copy's numbers too, and the server can't detect that. So updates
 * that came from a file prove nothing about the ones before them.
 */
import { OUTCOME_TABLE, outcomeIn } from '../../model/index.js';
import type { SettledOutcome, Tables } from '../../model/index.js';
import { isRival } from '../../protocol/index.js';
import type {
  LedgerLine, Mark, ReplicaId, Update, UpdateId, VersionVector,
} from '../../protocol/index.js';
import { COVERAGE_KEY, isLaterTime, latestTimeKey } from '../../protocol/wire/latest-time.js';
import type { Conflicts } from '../outcomes/conflict.js';
import type { OwnIds } from '../identity/own-ids.js';
import type { RecentLog } from '../log/recent-log.js';
import type { Ledger } from '../log/ledger.js';
import type { LogEntry, TentativeLog } from '../log/log.js';

export interface BaseFacts {
  /** The new rows. */
  readonly tables: Tables;
  /** For each replica, the number of its last committed update. */
  readonly ledger: readonly LedgerLine[];
  /**
   * True if the rows tell the outcome of every update that was committed since the last commit that
   * we knew.
   */
  readonly isComplete: boolean;
  /** The last commit that we knew, unless the rows are of another history. */
  readonly knownCsn?: number | undefined;
  /** The same as `ledger`, before the new rows came. */
  readonly before: Ledger;
  /** The result of `summaryOf` before the new rows came. */
  readonly earlier: BaseSummary;
  /** The updates that had no commit until now. */
  readonly log: TentativeLog;
}

const APPLIED: SettledOutcome = { csn: 0, outcome: { kind: 'applied' } };

export class SettledByBase {
  readonly #facts: BaseFacts;
  /**
   * For our replica ids whose last committed update is ours: the number after which we know every
   * outcome now. Each tab has its own id.
   */
  readonly #knownAfter = new Map<ReplicaId, number>();

  constructor(facts: BaseFacts) {
    this.#facts = facts;
    for (const { replica, seq, lamport, madeAt } of facts.ledger) {
      const newest = facts.log.get({ replica, seq });
      if (newest?.own !== true || lamport === undefined || madeAt === undefined) continue;
      if (isRival(newest.update, { seq, lamport, madeAt })) continue;
      const own = facts.log.of(replica);
      if (mayHaveTwin(newest.update, own)) continue;
      const fork = own.findLast(({ update }) =>
        this.isSkipped(update.id) || this.#isUnprovenBeforeImport(update));
      this.#knownAfter.set(replica, fork?.update.id.seq ?? 0);
    }
  }

  /** True if a file has brought the next number, and no row shows that this one is ours. */
  #isUnprovenBeforeImport({ id, at }: Update): boolean {
    const { tables } = this.#facts;
    const next = outcomeIn(tables, { ...id, seq: id.seq + 1 });
    return next?.madeAt !== undefined && !next.isFromPeer && outcomeIn(tables, id)?.madeAt !== at;
  }

  /** True if the server has used up this number without running any update. */
  isSkipped(id: UpdateId): boolean {
    const { outcome } = outcomeIn(this.#facts.tables, id) ?? {};
    return outcome?.kind === 'rejected' && outcome.code === 'replica-cloned';
  }

  /** True if the update's number is settled, but its time shows that it was another update's. */
  isLaterThanAll({ id, at }: Update, last: Mark): boolean {
    const { tables, knownCsn = -1 } = this.#facts;
    // If the last committed update is ours, no copy has gone on without us.
    if (id.seq > last.seq || this.#knownAfter.has(id.replica)) return false;
    const { timesSince = Infinity } = tables.row(OUTCOME_TABLE, COVERAGE_KEY) ?? {};
    const { madeAt = 0 } = tables.row(OUTCOME_TABLE, latestTimeKey(id.replica)) ?? {};
    return Number(timesSince) <= knownCsn && isLaterTime(at, Math.max(last.madeAt, Number(madeAt)));
  }

  /** Undefined if the outcome cannot be told from the new rows. */
  outcomeOf(id: UpdateId): SettledOutcome | undefined {
    if (id.seq <= (this.#knownAfter.get(id.replica) ?? Infinity)) return undefined;
    const settled = outcomeIn(this.#facts.tables, id);
    const held = this.#facts.log.get(id);
    // The row may tell the outcome of another update with the same number, because a replica may
    // use a number again after a crash.
    const isOther = settled?.madeAt !== undefined && held !== undefined &&
      held.update.at !== settled.madeAt;
    if (isOther) return undefined;
    if (settled !== undefined && settled.outcome.kind !== 'applied') return settled;
    return this.#facts.isComplete ? APPLIED : undefined;
  }

  /**
   * For each replica a number. We do not know the outcomes of its updates up to that number.
   * `ledger` must include our former ids, which the server may no longer list.
   */
  unknownIn(ledger: readonly LedgerLine[]): readonly LedgerLine[] {
    const { isComplete, before } = this.#facts;
    if (!isComplete) return ledger;
    return ledger.map((line) => {
      const { replica, user } = line;
      const fork = this.#knownAfter.get(replica);
      if (fork === undefined) return line;
      return { replica, user, seq: Math.max(fork, before.seqOf(replica)) };
    });
  }

  /** What `appliedAfter` must know about these rows later. */
  get summary(): BaseSummary {
    const { ledger, before, earlier } = this.#facts;
    const after: Record<ReplicaId, number> = {};
    const others = [...earlier.others];
    for (const { replica, seq: last } of ledger) {
      const first = before.seqOf(replica);
      let seq = last;
      for (; seq > first; seq--) {
        const settled = this.outcomeOf({ replica, seq });
        if (settled === undefined) break;
        if (settled.outcome.kind !== 'applied') others.push({ replica, seq });
      }
      after[replica] = seq > first ? seq : earlier.after[replica] ?? first;
    }
    return { after, others };
  }
}

/**
 * An imported or retried update keeps its time, so a copy can end with the same one after different
 * updates. Only those that moved to a new replica id together are the same in all copies.
 */
const mayHaveTwin = ({ id, formerly, context }: Update, own: readonly LogEntry[]): boolean =>
  formerly !== undefined && (formerly.replica === id.replica || context.isUnsure === true
    || own.some(({ update }) => update.id.seq < id.seq && !update.formerly));

export interface BaseSummary {
  /**
   * For each replica a number. We know the outcomes of all its committed updates with a higher
   * number.
   */
  readonly after: VersionVector;
  /** Updates that were made here and were not applied as asked. */
  readonly others: readonly UpdateId[];
}

/** What a space knows of committed updates. */
interface SettledHere {
  readonly byBase: BaseSummary;
  readonly conflicts: Pick<Conflicts, 'get' | 'list'>;
  readonly kept: Pick<RecentLog, 'entries'>;
  readonly ids: OwnIds;
  settledSeq(replica: ReplicaId): number;
}

/**
 * Returns a number for each tab of this browser. Every committed update of that tab with a higher
 * number was applied, or is in the list of conflicts. `asking`: the replica id of the tab that gets
 * this answer. It is always included.
 */
export function appliedAfter(state: SettledHere, asking?: ReplicaId): VersionVector {
  const after: Record<ReplicaId, number> = { ...state.byBase.after };
  const isListed = (id: UpdateId): boolean => state.conflicts.get(id) !== undefined;
  for (const id of state.byBase.others) {
    if (!isListed(id)) after[id.replica] = Math.max(after[id.replica] ?? 0, id.seq);
  }
  for (const { id, outcome } of state.kept.entries()) {
    const { replica, seq } = id;
    if (!state.ids.isOurs(replica)) continue;
    if (outcome.kind === 'applied' || isListed(id)) after[replica] ??= seq - 1;
    else after[replica] = Math.max(after[replica] ?? 0, seq);
  }
  if (asking !== undefined) after[asking] ??= state.settledSeq(asking);
  return after;
}

/**
 * Call it before commits are dropped, because other tabs may still ask for their outcomes. An
 * update whose conflict the user later dismisses or retries must not count as applied then.
 */
export function summaryOf(state: SettledHere): BaseSummary {
  const after = appliedAfter(state);
  const others = state.conflicts.list.flatMap(({ id }) => (id.replica in after ? id : []));
  return { after, others };
}
