/**
 * Remembers which fields the steps of a space have converted. A page shows a row whose step has
 * failed with its old values, so an update that was made on that row may carry them in its
 * arguments. After the correction, they would overwrite converted values, such as euros over cents.
 */
import {
  keyText, MIGRATION_TABLE, sameValue, type AppDefinition, type Effect, type Reader, type Row,
} from '@oxbow/sdk/internal';

const CONVERTED_KEY = keyText('converted');
/** Only rows whose field names are data can reach this. Then every field counts as converted. */
const CHARS_MAX = 64 * 1024;

const nameOf = (table: string, field: string): string => `${table} ${field}`;

const changedFields = (old: Row, row: Row): readonly string[] =>
  Object.keys({ ...old, ...row }).filter((field) => !sameValue(old[field], row[field]));

/** The list while a migration adds to it. */
export class ConvertedFields {
  readonly #names: Set<string>;
  #chars: number;
  #isChanged = false;

  constructor(rows: Reader) {
    const stored = rows.row(MIGRATION_TABLE, CONVERTED_KEY);
    const names = namesIn(stored);
    this.#names = new Set(names);
    this.#chars = stored !== undefined && names === undefined ? Infinity : names?.join('').length ?? 0;
  }

  add(table: string, old: Row, converted: Row): void {
    for (const field of changedFields(old, converted)) {
      const name = nameOf(table, field);
      if (this.#chars > CHARS_MAX || this.#names.has(name)) continue;
      this.#names.add(name);
      this.#chars += name.length;
      this.#isChanged = true;
    }
  }

  /** What the next commit must write to store the changes. */
  takeEffects(): readonly Effect[] {
    if (!this.#isChanged) return [];
    this.#isChanged = false;
    const row = { fields: this.#chars > CHARS_MAX ? 'all' : [...this.#names] };
    return [{ table: MIGRATION_TABLE, key: CONVERTED_KEY, row }];
  }
}

const namesIn = (row: Row | undefined): readonly string[] | undefined =>
  (Array.isArray(row?.['fields']) ? row['fields'] : undefined);

/** Without a list, as in a space that an older server has migrated, every field counts. */
export function changesConvertedField(
  { shapes }: AppDefinition, rows: Reader, effects: readonly Effect[],
): boolean {
  const names = namesIn(rows.row(MIGRATION_TABLE, CONVERTED_KEY));
  return effects.some(({ table, key, row }) => {
    const old = shapes.get(table)?.steps.size ? rows.row(table, key) : undefined;
    if (old === undefined || row === null) return false;
    return changedFields(old, row).some((field) => names?.includes(nameOf(table, field)) ?? true);
  });
}
