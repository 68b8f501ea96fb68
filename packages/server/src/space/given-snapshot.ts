/**
 * Keeps an old copy of a space's rows for clients that were disconnected while they received it.
 *
 * The problem: a client that receives all rows does not learn what became of its own updates that
 * are already included in them. Usually none are, because the client sends its updates only after
 * the server has started to send the rows. But if the connection breaks in between, those updates
 * are committed by the time the client connects again. A new copy of the rows would include them.
 * So this client gets the old copy again, as long as the server still has all commits after it.
 */
import { limits, profileOf, tabId, type ReplicaId, type Tables } from '@oxbow/sdk/internal';
import type { LedgerCopy } from './ledger/ledger.js';
import type { SpaceHead } from './store/state-store.js';

/** All data of a space after one of its commits. It does not change. */
export interface StateSnapshot {
  readonly head: SpaceHead;
  readonly ledger: LedgerCopy;
  readonly tables: Tables;
  /**
   * The number of a commit. For all later updates whose authors may not know the result, `tables`
   * also contains the result.
   */
  readonly outcomesSince: number;
  /**
   * The number of the commit that last deleted data of this space. A client that has fewer commits
   * still has deleted rows.
   */
  readonly deletedCsn?: number | undefined;
  /** The same, or the later commit that has erased only the history. */
  readonly erasedCsn?: number | undefined;
  /** See `BaseSnapshot.returningCsn`. */
  readonly returningCsn?: number | undefined;
  /** The timestamp of the last commit, if it has one. */
  readonly timestampUs?: number | undefined;
}

export class GivenSnapshot {
  #given: StateSnapshot | undefined;

  /**
   * Remembers this copy, unless there is an older one already. The oldest is the best one, because
   * it includes the fewest updates.
   */
  note(snapshot: StateSnapshot): void {
    this.#given ??= snapshot;
  }

  /** Returns the old copy if updates of this client were committed after it. */
  for(replica: ReplicaId): StateSnapshot | undefined {
    const given = this.#given;
    return given && hasWrittenSince(given, replica) ? given : undefined;
  }

  /** Call this before an update of that replica is executed. */
  changing(replica: ReplicaId): void {
    this.#given?.ledger.keep(replica);
  }

  /**
   * Drops the copy if the server will soon delete the commits after it. A client needs time to
   * receive the rows, and then needs these commits.
   */
  letGo(firstKeptCsn: number, csn: number): void {
    if (this.#given === undefined) return;
    const at = this.#given.head.csn;
    if (at - firstKeptCsn < csn - at) this.#given = undefined;
  }
}

/** True if updates from a tab of this replica's profile were committed after the copy. */
export const hasWrittenSince = ({ ledger }: StateSnapshot, replica: ReplicaId): boolean =>
  tabIdsOf(replica).some((id) => ledger.hasWrittenSince(id));

/** Returns the ids of all tabs of a replica's browser profile. */
export function tabIdsOf(replica: ReplicaId): ReplicaId[] {
  const profile = profileOf(replica);
  return Array.from({ length: limits.tabsMax }, (_, tabNumber) => tabId(profile, tabNumber));
}
