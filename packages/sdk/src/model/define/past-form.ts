/**
 * Shows rows of the past in the form of the app that runs. The server migrates only the present
 * rows of a space, so its past keeps rows of older versions.
 */
import { OxbowError, type KeyText, type PageRow, type Row } from '../../protocol/index.js';
import { failedRowsOf, failedVersion } from '../rows/failed-rows.js';
import type { Reader } from '../rows/reader.js';
import { Tables } from '../rows/tables.js';
import type { AppDefinition } from './definition.js';
import { formAt, formOf, hasSteps, migrateRow } from './form.js';
import { droppedStep } from './steps-run.js';

/** The rows of a space at a past moment. */
export interface PastRows {
  readonly rows: Tables;
  /** The row that records the present form of the space. */
  readonly form: Row | undefined;
}

/**
 * `failed` is called for each row that could not be migrated. That row stays as it was. Reading a
 * table throws `bad-migration` if the app has dropped a step that its rows would need.
 */
export function inPresentForm(
  app: AppDefinition, { rows, form }: PastRows, failed: (error: OxbowError) => void,
): Reader {
  const { version, from = version } = formOf(rows);
  const isOld = hasSteps(app, Math.min(version, from)) || failedRowsOf(rows).length > 0;
  const shown = isOld ? migrated(app, rows, failed) : rows;
  return withoutDroppedSteps(app, { rows, form }, shown);
}

/** The second half of `inPresentForm`, for a caller that has made `shown` itself. */
export function withoutDroppedSteps(
  app: AppDefinition, { rows, form }: PastRows, shown: Reader,
): Reader {
  const { version, from = version } = formOf(rows);
  const dropped = new Map(rows.names().filter((table) => app.shapes.has(table))
    .map((table) => [table, droppedStep(form, app, table, from)]));
  const readerOf = (table: string): Reader => {
    const step = dropped.get(table);
    if (step === undefined) return shown;
    throw new OxbowError(
      'bad-migration',
      `At that moment the rows of '${table}' were of version ${from} of the app, and its \`migrate\` ` +
        `step to version ${step} is gone. Put the step back, or read a later moment.`,
    );
  };
  return {
    row: (table, key) => readerOf(table).row(table, key),
    scan: (table, index, range, reverse) => readerOf(table).scan(table, index, range, reverse),
  };
}

function migrated(app: AppDefinition, rows: Tables, failed: (error: OxbowError) => void): Tables {
  const shown = new Tables(app);
  for (const [table, shape] of app.shapes) {
    shown.load(table, Array.from(rows.rows(table), ([key, row]): PageRow => {
      try {
        return [key, migrateRow(shape, row, versionOfRow(rows, table, key, row), app.version)];
      } catch (cause) {
        const problem = `A row of '${table}' could not be migrated. It stays as it was.`;
        failed(new OxbowError('bad-migration', problem, { cause }));
        return [key, row];
      }
    }));
  }
  return shown;
}

/** Like `formAt`, but also right for a row whose migration has failed. */
export function versionOfRow(
  rows: Pick<Reader, 'row'>, table: string, key: KeyText, row: Row,
): number {
  return failedVersion(failedRowsOf(rows), table, key, row) ?? formAt(formOf(rows), table, key);
}
