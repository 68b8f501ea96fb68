/** The list of the rows whose migration has failed, while a migration changes it. */
import {
  FAILED_KEY, failedRowsOf, hashOfRow, MIGRATION_TABLE, type Effect, type FailedRow, type KeyText,
  type Reader, type Row,
} from '@oxbow/sdk/internal';

/** If more rows of a space fail, the step is wrong. The list must also fit into a commit. */
export const FAILED_ROWS_MAX = 1_000;
const KEY_CHARS_MAX = 128 * 1024;

export class FailureList {
  readonly #entries = new Map<string, FailedRow>();
  #isChanged = false;

  constructor(rows: Pick<Reader, 'row'>) {
    for (const entry of failedRowsOf(rows)) this.#entries.set(`${entry[0]} ${entry[1]}`, entry);
  }

  /** Returns undefined if the row has not failed, or was replaced since. */
  versionOf(table: string, key: KeyText, row: Row): number | undefined {
    const entry = this.#entries.get(`${table} ${key}`);
    return entry !== undefined && entry[3] === hashOfRow(row) ? entry[2] : undefined;
  }

  /** Returns false if the list is too long now. */
  add(table: string, key: KeyText, row: Row, version: number): boolean {
    this.#entries.set(`${table} ${key}`, [table, key, version, hashOfRow(row)]);
    this.#isChanged = true;
    let chars = 0;
    for (const name of this.#entries.keys()) chars += name.length;
    return this.#entries.size <= FAILED_ROWS_MAX && chars <= KEY_CHARS_MAX;
  }

  remove(table: string, key: KeyText): void {
    if (this.#entries.delete(`${table} ${key}`)) this.#isChanged = true;
  }

  /** What the next commit must write to store the changes. */
  takeEffects(): readonly Effect[] {
    if (!this.#isChanged) return [];
    this.#isChanged = false;
    const row = this.#entries.size === 0 ? null : { rows: [...this.#entries.values()] };
    return [{ table: MIGRATION_TABLE, key: FAILED_KEY, row }];
  }
}
