/**
 * The rows whose `migrate` step has failed, and which are therefore older than the rest of their
 * space. The server lists them in one hidden row, and tries them again when it loads the space.
 *
 * An entry counts only while its row has the listed hash. So whatever replaces or deletes the row
 * settles it without writing to the list, even on a server that doesn't know the list.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { hashOfRows } from '../../protocol/wire/returning.js';
import { keyText } from '../values/key.js';
import type { Reader } from './reader.js';
import type { TableShape } from './table-shape.js';

/** Unlike `.form`, this table differs from space to space, and is erased with the space's rows. */
export const MIGRATION_TABLE = '.migration';
export const FAILED_KEY: KeyText = keyText('failed');

export type FailedRow = readonly [table: string, key: KeyText, version: number, hash: number];

/** The rows that a device has failed to migrate ahead of its server, each with its table. */
export const hasFailedHere = new WeakMap<Row, TableShape>();

export const failedRowsIn = (list: Row | null | undefined): readonly FailedRow[] =>
  (Array.isArray(list?.['rows']) ? list['rows'] : []);

export const failedRowsOf = (rows: Pick<Reader, 'row'>): readonly FailedRow[] =>
  failedRowsIn(rows.row(MIGRATION_TABLE, FAILED_KEY));

export const hashOfRow = (row: Row): number => hashOfRows([{ table: '', key: '', row }]);

/** The version at which this row was left behind. Returns undefined for all other rows. */
export function failedVersion(
  failed: readonly FailedRow[], table: string, key: KeyText, row: Row,
): number | undefined {
  const found = failed.find((one) => one?.[1] === key && one[0] === table);
  return found !== undefined && found[3] === hashOfRow(row) ? found[2] : undefined;
}
