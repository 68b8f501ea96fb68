/**
 * Marks the commits of updates that retry a lost commit, for lost-rows.ts. A commit's own fields
 * can't tell: a reissued update has a first ID too, and the part in another space has no body.
 */
import {
  LOST_HISTORY, remembering, TRANSACTED_TABLE, type CommitEntry, type Effect, type Reader,
} from '@oxbow/sdk/internal';

interface Call {
  /** The history that the update names for this space. */
  readonly history: string | undefined;
  readonly madeAt: number;
}

/** Only the commit's effects are ever read, so all retries share one row. */
const ID = '.used.retry';

/** What the commit of an update adds to its effects. It is nothing for all but these retries. */
export function retryNote(rows: Reader, call: Call | undefined, now: number): readonly Effect[] {
  if (call?.history !== LOST_HISTORY) return [];
  return remembering(rows, ID, now, { retryMadeAt: call.madeAt });
}

/** The time of the lost update that this commit repeats. Undefined for any other commit. */
export function retryMadeAt({ effects }: CommitEntry): number | undefined {
  return effects.map(({ table, row }) => (table === TRANSACTED_TABLE ? row?.['retryMadeAt'] : null))
    .find((madeAt) => typeof madeAt === 'number');
}
