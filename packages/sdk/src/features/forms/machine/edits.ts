/**
 * An edit names the fields that a user has changed, with their old and new values. A form that sent
 * its whole row would overwrite what teammates have changed since it opened, and one that compared
 * with `===` would take every date and list for changed, because they are copied on the way.
 */
import { sameValue } from '../../../model/values/same.js';
import { isRecord } from '../../../protocol/data/any-realm.js';

/** Some fields of `Values`. An empty field is null, because arguments can't carry `undefined`. */
export type EditedFields<Values> = {
  [Field in keyof Values]?: undefined extends Values[Field]
    ? Exclude<Values[Field], undefined> | null
    : Values[Field];
};

/** A change to some fields of a row. Swap `from` and `to` to get the edit that undoes it. */
export interface Edit<Values> {
  /** What the user saw in the fields that they changed. */
  readonly from: EditedFields<Values>;
  /** What the user changed those fields to. */
  readonly to: EditedFields<Values>;
}

/** What a user has typed into one row, and the server has rejected. */
export interface UnsavedEdit<Values, C> extends Edit<Values> {
  /** The ID of the row. */
  readonly id: string;
  /** The conflicts that hold this typing. Dismiss them once it is saved or discarded. */
  readonly conflicts: readonly C[];
}

/** A field may have the name of an inherited property, such as `constructor`. */
export const valueIn = (fields: object, name: string): unknown =>
  (Object.hasOwn(fields, name) ? Reflect.get(fields, name) : undefined) ?? null;

const differ = (one: object, other: object, name: string): boolean =>
  !sameValue(valueIn(one, name), valueIn(other, name));

/**
 * Returns the fields of `values` that differ from the row that the user has `seen`. Dates, lists
 * and objects are compared by their contents, and the order of a list counts. A missing field
 * equals null, and `undefined` becomes null, so a field that can be empty must be nullable.
 *
 * @example
 * ```ts
 * const job = { id: 'a', title: 'Cake', tags: ['food'] };
 * editOf(job, { title: 'Pie', tags: ['food'] });
 * // { from: { title: 'Cake' }, to: { title: 'Pie' } }
 * ```
 */
export function editOf<Row extends object, Values extends object>(
  seen: Row, values: Values & { readonly [Field in keyof Row]?: Row[Field] | undefined },
): Edit<Pick<Row, keyof Values & keyof Row>>;
export function editOf(seen: object, values: object): Edit<object> {
  const changed = Object.keys(values).filter((name) => differ(seen, values, name));
  const changedIn = (fields: object): object =>
    Object.fromEntries(changed.map((name) => [name, valueIn(fields, name)]));
  return { from: changedIn(seen), to: changedIn(values) };
}

/**
 * Returns the names of the edited fields that somebody else has changed, so that `row` no longer
 * has what the user saw. That includes a field which already has the new value, because undoing the
 * edit would then undo the other person's too.
 *
 * @example
 * ```ts
 * if (clashingFields(job, edit).length > 0) return reject('changed');
 * ```
 */
export function clashingFields<Fields extends object>(
  row: object, edit: { readonly from: object; readonly to: Fields },
): (keyof Fields & string)[];
export function clashingFields(row: object, { from, to }: Edit<object>): string[] {
  return Object.keys(to).filter((name) => differ(row, from, name));
}

/** The part of a `Conflict` that says what was typed, and what became of it. */
interface Attempt {
  readonly args: unknown;
  readonly outcome: { readonly kind: string };
}

/**
 * Collects the typing in rejected edits, with one result for each row. Pass the conflicts of the
 * mutations whose arguments are `{ id, from, to }`, oldest first as in `space.conflicts`. Each
 * field gets its oldest `from` and its newest `to`. Other conflicts are left out.
 *
 * @example
 * ```ts
 * const edits = team.conflicts.filter(({ name }) => name === 'edit');
 * const unsaved = unsavedEdits(edits).find(({ id }) => id === job.id);
 * ```
 */
export function unsavedEdits<C extends Attempt>(
  conflicts: readonly C[],
): UnsavedEdit<Record<string, unknown>, C>[] {
  const byRow = new Map<string, EditOfRow & { conflicts: C[] }>();
  for (const conflict of conflicts) {
    const { args, outcome } = conflict;
    if (outcome.kind !== 'rejected' || !isEditOfRow(args)) continue;
    const edit = byRow.get(args.id) ?? { id: args.id, from: {}, to: {}, conflicts: [] };
    edit.from = { ...args.from, ...edit.from };
    edit.to = { ...edit.to, ...args.to };
    edit.conflicts.push(conflict);
    byRow.set(args.id, edit);
  }
  return [...byRow.values()];
}

export interface EditOfRow {
  id: string;
  from: Record<string, unknown>;
  to: Record<string, unknown>;
}

export function isEditOfRow(args: unknown): args is EditOfRow {
  if (!isObject(args)) return false;
  const hasFields = isObject(valueIn(args, 'from')) && isObject(valueIn(args, 'to'));
  return hasFields && typeof valueIn(args, 'id') === 'string';
}

export const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && isRecord(value);
