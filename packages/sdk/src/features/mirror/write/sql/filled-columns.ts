/**
 * A null in a column that `row` returns again, or under another name, may be an edit of the team.
 * But the column may also be new, or dropped and added again, and then it needs its value. Names
 * can't tell these apart, so a record has PostgreSQL's numbers of the columns that were filled.
 */
import type { Filled, RowRecord } from '../rows/decision.js';
import type { Description } from './target-columns.js';

/** Adds the columns that `row` now `returns` to the record's, and removes the `reset` ones. */
export function filledAfter(
  { oid, columns }: Description, before: RowRecord | undefined,
  returns: readonly string[] = [], reset: readonly string[] = [],
): Filled {
  // A copy of the table has other numbers, and a record of 0.7 has none.
  const known = before?.filled?.oid === oid ? before.filled.names : undefined;
  const names = columns.filter(({ name }) => !reset.includes(name)).flatMap(({ name, number }) => {
    const hasValue = returns.includes(name) || (!known && before?.columns[name] !== undefined);
    const lastName = hasValue ? name : known?.[number];
    return lastName === undefined ? [] : [[number, lastName] as const];
  });
  return { oid, names: Object.fromEntries(names) };
}

/** The name under which the mirror has last filled this very column, if it ever has. */
export function filledAs(
  description: Description, name: string, record: RowRecord,
): string | undefined {
  const column = description.columns.find((one) => one.name === name);
  return column && filledAfter(description, record).names[column.number];
}
