/**
 * Whether a row has a duplicate depends on all other rows of its space, but `check` sees only a few
 * lines at a time, and remembers nothing. So it answers with what each row claims, and the command
 * compares the claims of the whole file (cli/import/claim-list.ts).
 */
import { keyOfRow, type TableShape } from '@oxbow/sdk/model';
import { OxbowError, type Row } from '@oxbow/sdk/protocol';
import type { RowEffect } from './plain-rows.js';

export interface Claim {
  readonly kind: 'key';
  readonly line: number;
  readonly table: string;
  /** The text of the key. */
  readonly value: string;
}

export function claimsOf({ table, key }: RowEffect, line: number): readonly Claim[] {
  return [{ kind: 'key', line, table, value: key }];
}

/** A refused row still claims its key, so that one run shows both of its mistakes. */
export function keyClaimOf(
  shape: TableShape | undefined, row: Row, line: number,
): readonly Claim[] {
  if (shape === undefined) return [];
  try {
    return [{ kind: 'key', line, table: shape.name, value: keyOfRow(shape, row) }];
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'bad-key') return [];
    throw error;
  }
}
