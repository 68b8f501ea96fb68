/**
 * Decides what an import stores for one row of its file, and what that row claims. This needs the
 * app's schemas and migrations, so it runs at the leader, under the watchdog for the app's code.
 */
import {
  FILE_TABLE, FORM_TABLE, formIn, keyOfRow, migrateRow, MIGRATION_TABLE, OUTCOME_TABLE, OxbowError,
  PARTNER_TABLE, TRANSACTED_TABLE, type AppDefinition, type Row, type SpaceId, type TableShape,
} from '@oxbow/sdk/internal';
import { RECOVERED_TABLE } from '../ledger/recovered.js';
import { wasStopped, type AppCode } from '../running/app-code.js';
import { STARTS_KEY } from '../running/old-pages.js';
import { OVERTAKEN_TABLE } from '../shown/overtaken.js';
import { badLine } from './bad-line.js';
import { constraintClaims, keyClaim, type Claim } from './claims.js';
import type { RowItem } from './export-lines.js';
import { effectOfPlain, mustMigrate, type PlainRules, type RowEffect } from './plain-rows.js';
import { withWorkspaceSchema } from './workspace-schemas.js';

export interface RowRules extends PlainRules {
  /** The version of the app that wrote the rows. Default: that of the server. */
  readonly version?: number | undefined;
  /** The last step that the rows have had, if an export of one space says so. */
  readonly statedVersion?: number | undefined;
}

/** The server's own tables, whose names begin with a dot, as far as a group's file has them. */
export const OWN_TABLES: readonly string[] =
  [FORM_TABLE, MIGRATION_TABLE, OUTCOME_TABLE, OVERTAKEN_TABLE, TRANSACTED_TABLE];

/** True for rows that make sense only on the server that the file comes from. */
export function isLeftOut({ table, key }: RowItem): boolean {
  if (key === undefined) return false;
  // This server has none of the bytes that these rows speak of.
  if (table === FILE_TABLE) return true;
  // These rows name commits of the history that the file comes from.
  if (table === PARTNER_TABLE || table === RECOVERED_TABLE) return true;
  return table === MIGRATION_TABLE && key === STARTS_KEY;
}

/**
 * Why an import passes over a row of the app. After a release has removed a table or changed its
 * key, the old rows stay stored, so an export has them.
 */
export type Omission = 'table-removed' | 'key-changed' | 'table-emptied';

export class RowReader {
  readonly #space: SpaceId;
  readonly #rules: RowRules;
  readonly #app: AppDefinition;
  readonly #code: AppCode;

  constructor(space: SpaceId, rules: RowRules, app: AppDefinition, code: AppCode) {
    this.#space = space;
    this.#rules = rules;
    this.#app = app;
    this.#code = code;
  }

  /** In a file that somebody has written, such a row is a mistake instead. */
  omissionOf({ table, key, row }: RowItem): Omission | undefined {
    const { origin, isUnchecked } = this.#rules;
    if (origin !== 'exported' || key !== undefined || table.startsWith('.')) return undefined;
    const shape = this.#app.shapes.get(table);
    if (shape === undefined) return 'table-removed';
    return isUnchecked === true && !hasKey(shape, row) ? 'key-changed' : undefined;
  }

  /**
   * A row of a group's export is taken as it is. For a plain row, the app gives key and schema.
   * Errors: `import-invalid`.
   */
  effectOf(item: RowItem, number: number): RowEffect {
    const { table, key, row } = item;
    if (key !== undefined) return this.#understood({ table, key, row }, number);
    const { dates, isUnchecked = false, origin } = this.#rules;
    const declared = this.#app.shapes.get(table);
    const shape = declared && origin !== 'exported' ? withWorkspaceSchema(declared, this.#app) : declared;
    const version = this.#versionOf(item);
    // The schema describes a row after its last step, and an older app may have had another one.
    const isOlder = origin === 'exported' ? version < this.#app.version : hasStepAfter(shape, version);
    const rules = { dates, origin, isUnchecked: isUnchecked || isOlder };
    return this.#asApp(table, number, () => {
      const effect = effectOfPlain(item, number, shape, rules);
      if (shape !== undefined && isOlder && origin !== 'exported' && !isUnchecked) {
        mustMigrate(shape, effect.row, number, { from: version, to: this.#app.version });
      }
      return effect;
    });
  }

  claimsOf(item: RowItem, effect: RowEffect, number: number): readonly Claim[] {
    const key = keyClaim(effect.table, effect.key, number);
    const constraints = this.#app.constraintsByTable?.get(effect.table);
    if (constraints === undefined || this.#rules.isUnchecked === true) return [key];
    const row = this.#migrated(constraints.shape, item, effect.row, number);
    return row === undefined ? [key] : [key, ...constraintClaims(constraints, row, number)];
  }

  /** Returns the row as it will be after its steps, or undefined if that cannot be known. */
  #migrated(shape: TableShape, item: RowItem, row: Row, number: number): Row | undefined {
    const version = this.#versionOf(item);
    if (!hasStepAfter(shape, version)) return row;
    // The file of a group doesn't say on each line which steps the row has had.
    if (item.key !== undefined) return undefined;
    return this.#asApp(shape.name, number, () => {
      try {
        return migrateRow(shape, row, version, this.#app.version);
      } catch {
        // The space will list the row as failed, and report the error of its step.
        return undefined;
      }
    });
  }

  #versionOf({ version }: RowItem): number {
    return version ?? this.#rules.version ?? this.#app.version;
  }

  #understood(effect: RowEffect, number: number): RowEffect {
    const { table } = effect;
    if (table.startsWith('.') && !OWN_TABLES.includes(table)) {
      throw badLine(number, `has a row of '${table}', which this server does not know. Update the server.`);
    }
    if (table === FORM_TABLE && formIn([effect])?.version !== this.#rules.version) {
      throw badLine(number, 'names no version of the app.');
    }
    return effect;
  }

  #asApp<T>(table: string, number: number, run: () => T): T {
    const ran = this.#code.run({ what: 'import', space: this.#space, name: table }, run);
    if (ran.kind === 'done') return ran.result;
    // This ends the whole check, because each further line could hold up the group as long.
    throw new OxbowError('import-invalid', `Line ${number} has a row whose schema or migration ${wasStopped(ran)}`);
  }
}

function hasKey(shape: TableShape, row: Row): boolean {
  try {
    keyOfRow(shape, row);
    return true;
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'bad-key') return false;
    throw error;
  }
}

const hasStepAfter = (shape: TableShape | undefined, version: number): boolean =>
  [...shape?.steps.keys() ?? []].some((step) => step > version);
