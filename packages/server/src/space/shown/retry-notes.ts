/**
 * Marks the commits of updates that retry a lost commit, for lost-rows.ts. A commit's own fields
 * can't tell: a reissued update has a first ID too, and the part in another space has no body.
 */
import {
  LOST_HISTORY, remembering, TRANSACTED_TABLE, type CommitEntry, type Effect, type Reader,
  type SpaceId, type Update,
} from '@oxbow/sdk/internal';
import type { LostCommit } from '../../transactions/message.js';

/** Only the commit's effects are ever read, so all retries share one row. */
const ID = '.used.retry';

/** Undefined unless the update retries a lost commit. */
export function lostCommitOf({ context }: Update, home: SpaceId): LostCommit | undefined {
  const at = context.dates?.[home];
  return context.histories?.[home] === LOST_HISTORY && at !== undefined ? { home, at } : undefined;
}

/** What such a retry adds to its effects in each of its spaces. */
export const retryNote = (
  rows: Reader, lost: LostCommit | undefined, now: number,
): readonly Effect[] => (lost === undefined ? [] : remembering(rows, ID, now, { lostAt: lost.at }));

/** The lost commit that this commit of `space` repeats, if any. */
export function repeatedBy({ effects, of }: CommitEntry, space: SpaceId): LostCommit | undefined {
  const at = effects.map(({ table, row }) => (table === TRANSACTED_TABLE ? row?.['lostAt'] : null))
    .find((date) => typeof date === 'number');
  return at === undefined ? undefined : { home: of?.space ?? space, at };
}
