/**
 * Compares a blind put with the present row field by field. The server can give a pending update
 * other values than its author was shown, in `server.after` or by running it on other rows. The
 * commit is then the author's own, so the list of writers can't show that a later put erases them.
 *
 * The put keeps such a value unless it changes that field, as an `update` would. This happens while
 * the mutation runs, so that the schema, the constraints and `server.after` see the row that is
 * stored. The list of earlier values is short, so a seen value can pass for an unseen one. The put
 * then only fails to repeat the change of a rejected update, which its author gets as a conflict.
 */
import {
  fieldOf, fieldsOfBoth, hasHash, hashOfField, hashOfRemoval, invariant, rowHash, sameValue,
  type BlindPut, type ReplacedRow, type Row, type UnseenFields, type Update,
} from '@oxbow/sdk/internal';

/** Returns undefined for most updates, because they replace no pending row. */
export function unseenFieldsOf({ context: { replaced } }: Update): UnseenFields | undefined {
  if (replaced?.some(([, , , , shown]) => shown !== undefined) !== true) return undefined;
  return (space, put, readPresent) => {
    const name = rowHash(space, put.table, put.key);
    const [, , , , shown, earlier] = replaced.find(([named]) => named === name) ?? [];
    const present = shown && readPresent();
    if (present === undefined) return undefined;
    const row = rowOf(put);
    const wasSeen = (field: string): boolean => {
      const hash = hashOfField(present, field);
      return hasHash(shown, hash) || hasHash(earlier, hash);
    };
    const isLeftAsShown = (field: string): boolean => (fieldOf(row, field) === undefined
      ? !hasHash(shown, hashOfRemoval(field)) : hasHash(shown, hashOfField(row, field)));
    const kept = fieldsChangedBy(put, present)
      .filter((field) => !wasSeen(field) && isLeftAsShown(field));
    if (kept.length === 0) return undefined;
    return Object.fromEntries(kept.map((field) => [field, fieldOf(present, field)]));
  };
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
