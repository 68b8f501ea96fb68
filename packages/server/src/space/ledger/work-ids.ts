/**
 * The ids of `transact` are rows of a space, but only the one who commits looks at them. So clients
 * get commits and rows without them. A group without a server is the exception: its deputy takes
 * over with what it has got as a client.
 */
import { copyCommit, TRANSACTED_TABLE, type CommitEntry, type Effect } from '@oxbow/sdk/internal';

/** All clients share one copy of a commit, so that its text and its signature are made once. */
const copies = new WeakMap<CommitEntry, CommitEntry>();

const isWorkId = ({ table }: Effect): boolean => table === TRANSACTED_TABLE;

export function withoutWorkIds(entry: CommitEntry): CommitEntry {
  if (!entry.effects.some(isWorkId)) return entry;
  const copy = copies.get(entry)
    ?? copyCommit(entry, { effects: entry.effects.filter((effect) => !isWorkId(effect)) });
  copies.set(entry, copy);
  return copy;
}
