/**
 * The commit in a space with what an update of another space has written to it. Usually the leader
 * makes it (actor.ts). A backup needs this function, because it contains no spaces that still wait
 * for such a commit (backup/settled-states.ts).
 */
import { limits, type CommitEntry, type LedgerLine } from '@oxbow/sdk/internal';
import type { Prepared } from '../../transactions/log-records.js';
import { SERVER_REPLICA } from '../running/migrate.js';
import type { SpaceHead } from './state-store.js';

/** The name of such a commit. Names of mutations contain no dot, so no mutation can have it. */
export const PART = '.part';

export interface PartPlace {
  /** The last commit in the space. Undefined: there is none. */
  readonly before: SpaceHead | undefined;
  /** Says how many commits the server itself has made in the space. */
  readonly line: LedgerLine | undefined;
  /** The time of the update, in milliseconds since 1970. */
  readonly at: number;
}

export function partEntry(
  { transaction: { home, update }, csn, homeCsn, effects }: Prepared,
  { before, line, at: madeAt }: PartPlace,
): CommitEntry {
  const at = Math.max(madeAt, before?.at ?? 0);
  return {
    csn, at, id: { replica: SERVER_REPLICA, seq: (line?.seq ?? 0) + 1 },
    lamport: Math.min((before?.lamport ?? 0) + 1, limits.lamportMax),
    user: null, outcome: { kind: 'applied' }, effects,
    body: { context: { csn: csn - 1, vector: {} }, name: PART, version: 1, args: null, at },
    of: { space: home, csn: homeCsn, id: update },
  };
}
