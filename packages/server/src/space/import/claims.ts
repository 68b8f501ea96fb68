/**
 * Whether a row has a duplicate, or names a row that doesn't exist, depends on all other rows of
 * its space. But `check` sees only a few lines at a time, and remembers nothing. So it answers with
 * what each row claims, and the command compares the claims (cli/import/claim-sorter.ts).
 */
import {
  fieldText, hasValue, keyOfRow, OxbowError, sha256, uniqueClaim, type KeyText, type Row,
  type TableConstraints, type TableShape,
} from '@oxbow/sdk/internal';

/** A row holds a key or the values of a unique index, or it refers to the key of another row. */
export type Claim = { readonly line: number; readonly table: string; readonly value: string } & (
  | { readonly kind: 'key' }
  | { readonly kind: 'unique'; readonly index: string }
  | { readonly kind: 'reference'; readonly field: string; readonly target: string }
);

const VALUE_CHARS_MAX = 100;

/** Indexed texts have any length. No key text begins with U+0000, so none looks like a hash. */
const short = (text: string): string =>
  (text.length > VALUE_CHARS_MAX ? `\0${sha256(text)}` : text);

export const keyClaim = (table: string, key: KeyText, line: number): Claim =>
  ({ kind: 'key', line, table, value: short(key) });

/** A refused row still claims its key, so that the rows that refer to it are not blamed. */
export function claimsOfRefused(
  shape: TableShape | undefined, row: Row, line: number,
): readonly Claim[] {
  try {
    return shape === undefined ? [] : [keyClaim(shape.name, keyOfRow(shape, row), line)];
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'bad-key') return [];
    throw error;
  }
}

export function constraintClaims(
  { shape: { name: table }, unique, references }: TableConstraints, row: Row, line: number,
): readonly Claim[] {
  const claims: Claim[] = [];
  for (const index of unique) {
    const held = uniqueClaim(index, row);
    if (held === undefined) continue;
    claims.push({ kind: 'unique', line, table, index: index.name, value: short(held) });
  }
  for (const { field, target } of references) {
    if (!hasValue(row, field)) continue;
    const value = short(fieldText(row[field]));
    claims.push({ kind: 'reference', line, table, field, target, value });
  }
  return claims;
}
