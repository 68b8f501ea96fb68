/**
 * A client whose app no longer uses `peers()` cannot prove that it owned its former replica id. The
 * commits of its reissued updates must not name that id, or anybody could displace the updates that
 * peers have shown them. But a peer may still bring the originals. So these commits name a stand-in
 * for the id, which means nothing to clients, and by which the server recognizes a repeat from the
 * same user.
 */
import { isOfKey, type ReplicaId, type Update, type UpdateId } from '@oxbow/sdk/internal';

/** Replaces the version of the UUID, which is 8 in an id that was made from a key. */
const withVersion = ({ replica, seq }: UpdateId, version: string): UpdateId =>
  // reason: one letter or digit is replaced by another.
  ({ replica: `${replica.slice(0, 14)}${version}${replica.slice(15)}` as ReplicaId, seq });

export const standInFor = (id: UpdateId): UpdateId => withVersion(id, 'u');

/** The id for which this one stands in, or else the id itself. */
export function claimedId(id: UpdateId): UpdateId {
  const claimed = id.replica[14] === 'u' ? withVersion(id, '8') : id;
  return isOfKey(claimed.replica) ? claimed : id;
}

/** The update with the stand-in for its first id, or the reverse. Undefined: it has neither. */
export function twinOf(update: Update): Update | undefined {
  const { id, formerly: first = id } = update;
  if (isOfKey(first.replica)) return { ...update, formerly: standInFor(first) };
  if (first.replica[14] !== 'u') return undefined;
  const formerly = withVersion(first, '8');
  return isOfKey(formerly.replica) ? { ...update, formerly } : undefined;
}

/**
 * The update with the first id that its author has named. That is unproved, so use it only where a
 * false id cannot take anything from its real owner.
 */
export const asClaimed = (update: Update): Update =>
  (update.formerly?.replica[14] === 'u' ? twinOf(update) ?? update : update);
