/**
 * Compares a blind put with the present row field by field. The server can give a pending update
 * other values than its author was shown, in `server.after` or by running it on other rows. The
 * commit is then the author's own, so the list of writers can't show that a later put erases them.
 *
 * Keeping such a value instead would store a row that no check has seen, and that isn't the one
 * which the mutation has put. So the update is rejected.
 */
import {
  fieldOf, fieldsOfBoth, hasHash, hashOfField, invariant, sameValue, type BlindPut,
  type ReplacedRow, type Row,
} from '@oxbow/sdk/internal';

/** True if the put drops a value that its author never saw, or sets it back to one that it saw. */
export function erasesUnseenValue(put: BlindPut, present: Row, seen: ReplacedRow): boolean {
  const [, , , , shown, earlier] = seen;
  if (shown === undefined) return false;
  const wasSeen = (row: Row, name: string): boolean => {
    const hash = hashOfField(row, name);
    return hasHash(shown, hash) || hasHash(earlier, hash);
  };
  const row = rowOf(put);
  return fieldsChangedBy(put, present).some((name) =>
    !wasSeen(present, name) && (fieldOf(row, name) === undefined || wasSeen(row, name)));
}

/** True if each value that the put replaces is provably the one that its author saw last. */
export function replacesOnlyShown(put: BlindPut, present: Row, seen: ReplacedRow): boolean {
  const [, , , , shown] = seen;
  return shown !== undefined
    && fieldsChangedBy(put, present).every((name) => hasHash(shown, hashOfField(present, name)));
}

/** It leaves out the fields that an `update` has set, because those are written on purpose. */
function fieldsChangedBy(put: BlindPut, present: Row): string[] {
  const row = rowOf(put);
  return fieldsOfBoth(present, row).filter((name) => put.rewritten?.includes(name) !== true
    && !sameValue(fieldOf(row, name), fieldOf(present, name)));
}

function rowOf({ row }: BlindPut): Row {
  invariant(row !== null, 'a deletion is no put');
  return row;
}
