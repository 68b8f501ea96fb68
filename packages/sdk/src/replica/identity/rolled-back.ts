/**
 * Finds updates of this user that a server has lost because it was restored from a backup. The
 * commits after the backup are gone there. The user was told that these updates are done, and
 * nothing would ever tell otherwise (etcd #16028: caches never notice a restore). They are not
 * repeated automatically, because only the user knows whether they are still wanted. So they go
 * into the list of conflicts.
 */
import { OxbowError } from '../../protocol/index.js';
import type { CommitEntry, ReplicaId } from '../../protocol/index.js';
import type { ConflictRecord } from '../outcomes/conflict.js';
import type { Ledger } from '../log/ledger.js';

export interface RolledBack {
  /** One for each lost update that is still known here, in commit order. */
  readonly records: readonly ConflictRecord[];
  /** How many more updates were lost, of which we know only that they existed. */
  readonly forgotten: number;
}

export interface Restored {
  /** The recent commits from before the restore, each with its update. */
  readonly kept: readonly CommitEntry[];
  /** For each replica, the number of its last committed update before the restore. */
  readonly before: Ledger;
  /** The same after the restore. */
  readonly after: Ledger;
  /**
   * True if updates of that replica were made here, under the present replica id or a former one.
   */
  readonly isOwn: (replica: ReplicaId) => boolean;
  readonly user: string | null;
}

export function rolledBack({ kept, before, after, isOwn, user }: Restored): RolledBack {
  let forgotten = 0;
  for (const { replica, seq } of before.lines()) {
    if (isOwn(replica)) forgotten += Math.max(0, seq - after.seqOf(replica));
  }
  const records: ConflictRecord[] = [];
  for (const entry of kept) {
    const { id, body } = entry;
    if (!isOwnCommit(entry, isOwn, user) || id.seq <= after.seqOf(id.replica)) continue;
    if (isOwn(id.replica)) forgotten--;
    // A peer may have brought the update to the other side of a split, under its first id.
    const first = body?.formerly;
    const hasFirst = (ledger: Ledger): boolean =>
      first !== undefined && first.seq <= ledger.seqOf(first.replica);
    if (hasFirst(after) && !hasFirst(before)) continue;
    const record = recordOf(entry);
    if (record !== undefined) records.push(record);
  }
  return { records, forgotten };
}

/**
 * True also if a copy of this replica has had the update committed under a new id, or if `user` has
 * imported it from a file, because the device that made it may be gone.
 */
export const isOwnCommit = (
  { id, body, user: author }: CommitEntry, isOwn: Restored['isOwn'], user: string | null,
): boolean =>
  isOwn(id.replica) || (body?.formerly !== undefined && isOwn(body.formerly.replica))
    || (body?.rescued === true && author === user);

/** Refused updates have changed nothing, so nobody misses them. */
function recordOf({ id, at, outcome, effects, body }: CommitEntry): ConflictRecord | undefined {
  if (body === undefined || outcome.kind === 'rejected') return undefined;
  const { name, version, args, at: askedAt, needs, formerly: firstId = id } = body;
  return {
    id, csn: 0, at, name, version, args, askedAt,
    attempt: effects.filter(({ table }) => table[0] !== '.'),
    outcome: { kind: 'rolled-back', was: outcome }, effects: [],
    obstacles: [], refused: [], undoes: needs?.undoes, firstId,
  };
}

export const forgottenError = (count: number): OxbowError => new OxbowError(
  'updates-rolled-back',
  `A restored server has lost ${count} of your updates that are not listed as conflicts. Check your data.`,
);

export const spaceDeletedError = (space: string): OxbowError => new OxbowError(
  'space-deleted',
  `Space '${space}' was deleted. Any unsent updates are in its \`conflicts\`.`,
);
