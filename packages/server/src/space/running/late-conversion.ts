/**
 * While a row waits for a corrected step, `unique` and `references` know it only by its stored
 * values, so that it doesn't block its whole table. Users may meanwhile have taken the value that
 * the step will give it, or deleted the row that it will name. Its conversion is therefore checked
 * like an update, which is blamed only for the fields that it changes.
 */
import {
  fieldText, hasValue, OxbowError, uniqueClaim, type KeyText, type Reader, type Row,
  type TableConstraints,
} from '@oxbow/sdk/internal';

export const hasDeclaredConstraints = (constraints: TableConstraints | undefined): boolean =>
  constraints !== undefined && constraints.unique.length + constraints.references.length > 0;

/** Returns why the row must stay as it is for now. `rows` still has the `old` row. */
export function obstacleToConversion(
  { shape, unique, references }: TableConstraints, rows: Reader,
  { key, old, row }: { readonly key: KeyText; readonly old: Row; readonly row: Row },
): OxbowError | undefined {
  for (const index of unique) {
    const claim = uniqueClaim(index, row);
    if (claim === undefined || claim === uniqueClaim(index, old)) continue;
    // No key text has a char above the surrogates.
    const twins = rows.scan(shape.name, index.name, { from: claim, to: `${claim}\uE000` }, false);
    for (const twin of twins) {
      if (twin.key === key || uniqueClaim(index, twin.row) === undefined) continue;
      return obstacle(`have the same values as another row in the unique index '${index.name}'. Change or delete one of them`);
    }
  }
  for (const { field, target } of references) {
    const named = fieldText(row[field]);
    if (!hasValue(row, field) || named === fieldText(old[field])) continue;
    if (rows.row(target, named) !== undefined) continue;
    return obstacle(`name a row of '${target}' that doesn't exist, in its field '${field}'. Add that row, or delete this one`);
  }
  return undefined;
}

const obstacle = (what: string): OxbowError =>
  new OxbowError('bad-migration', `After its step, the row would ${what}. It is tried again when its space next loads.`);
