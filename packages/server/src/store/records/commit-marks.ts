/**
 * With `--history`, a store remembers which update each commit was for as long as it keeps former
 * rows, which is often longer than it keeps the commit. A backup of a past moment needs that to
 * take the ledger back, so that the authors of all later updates learn of their loss.
 *
 * A mark is stored as the former value "there was no such row", with everything in the row's key.
 * So it expires, travels and is erased with the other former values. Where a stored state has no
 * marks, such a backup can't report the commits that have been trimmed.
 */
import type { ReplicaId, UpdateId } from '@oxbow/sdk/internal';
import { rowBytesOf, rowKey, rowOfFormer, tableOf } from './store-keys.js';

/** The marks come before all real tables, and reads of the past begin at `AFTER_MARKS`. */
export const MARK_TABLE = '!';
export const AFTER_MARKS = '#';

export interface CommitMark extends UpdateId {
  readonly csn: number;
}

/** The statement `trim` makes the same key for PostgreSQL. */
export const markKey = (space: number, { csn, replica, seq }: CommitMark): Buffer =>
  rowKey(space, MARK_TABLE, `${csn} ${replica} ${seq}`);

/** Takes the key of a former value. Undefined: it belongs to a real row. */
export function markIn(key: Buffer): CommitMark | undefined {
  if (tableOf(key) !== MARK_TABLE) return undefined;
  const [csn, replica, seq] = rowBytesOf(rowOfFormer(key)).toString().split(' ');
  // reason: the store has written the id of a replica there.
  return { csn: Number(csn), replica: replica as ReplicaId, seq: Number(seq) };
}
