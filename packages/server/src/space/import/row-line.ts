/**
 * A row as one line of JSON that people can read: `{"table":"event","row":{…}}`. If JSON loses
 * something, or a text looks like a date, the line also has `types` (typed-json.ts in the SDK).
 * The first line has the `appVersion` of the rows, because an idle space isn't migrated yet. A row
 * that lacks a step which the rest of its space has had also has its own `version`.
 */
import {
  FAILED_KEY, FIRST_FORM, FORM_TABLE, formAt, formOf, MIGRATION_TABLE, OxbowError, withTypes,
  type KeyText, type Row,
} from '@oxbow/sdk/internal';
import { IMPORT_TABLE, importMarkOf, SPACE_IMPORTING } from '../store/import-mark.js';
import { FailureList } from '../running/failure-list.js';

/** Takes the row of `IMPORT_TABLE`. Errors: `space-importing`. */
export function mustHaveEnded(mark: Row): void {
  if (importMarkOf({ row: () => mark })?.endCsn !== undefined) return;
  throw new OxbowError(SPACE_IMPORTING.code, 'The import of this space has not ended, so an export could lack rows. ' +
    'Let `oxbow space import` finish, or run it again.');
}

/** Writes the lines of `oxbow space export`. It must get the server's own tables first. */
export class SpaceLines {
  #isFirst = true;
  #form = FIRST_FORM;
  #failures: FailureList | undefined;

  /** Returns an empty text for a row that isn't the app's. Errors: `space-importing`. */
  lineOf(table: string, key: KeyText, row: Row): string {
    if (table === IMPORT_TABLE) mustHaveEnded(row);
    if (table === FORM_TABLE) this.#form = formOf({ row: () => row });
    if (table === MIGRATION_TABLE && key === FAILED_KEY) {
      this.#failures = new FailureList({ row: () => row });
    }
    if (table.startsWith('.')) return '';
    const version = this.#failures?.versionOf(table, key, row) ?? formAt(this.#form, table, key);
    const versions = {
      ...(version < this.#form.version && { version }),
      ...(this.#isFirst && { appVersion: this.#form.version }),
    };
    this.#isFirst = false;
    return `${rowLine(table, row, undefined, versions)}\n`;
  }
}

/** `key`: only for an export that also has the server's own tables, whose rows lack their keys. */
export function rowLine(table: string, row: Row, key?: KeyText, versions: object = {}): string {
  const { json, types, hasDateText } = withTypes(row);
  const line = { table, key, row: json, ...versions };
  return JSON.stringify(types.length > 0 || hasDateText ? { ...line, types } : line);
}
