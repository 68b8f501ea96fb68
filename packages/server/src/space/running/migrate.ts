/**
 * Converts the rows of a space when the app has a new version with migrations. This happens before
 * any other change to the space. The server writes the converted rows with ordinary commits. So
 * every server and every client gets the same rows, whatever version of the app it runs itself.
 *
 * Each commit also records which rows are converted. So no row is converted twice, and if the
 * server fails, the next one can continue. In the same way, a later turn continues a migration for
 * which one turn had no time.
 *
 * A row whose step fails stays as it is, and is listed so that a corrected step can reach it.
 */
import {
  encodeRow, formEffect, formOf, formRowOf, hasSteps, modelLimits, OxbowError, PRIMARY,
  stepsRunAfter, withRows, type AppDefinition, type Effect, type FailedRow, type Form,
  type KeyText, type Reader, type ReplicaId, type Row, type SpaceId, type Tables,
  type TableShape,
} from '@oxbow/sdk/internal';
import type { AppCode } from './app-code.js';
import { ConvertedFields } from './converted-fields.js';
import { FailureList } from './failure-list.js';
import { hasDeclaredConstraints, obstacleToConversion } from './late-conversion.js';
import { reviewedMigration, type LeftToSchema } from './left-to-schema.js';

/**
 * The id under which the server makes these commits. No client can write under this id.
 *
 * reason: any text can be a replica id.
 */
export const SERVER_REPLICA = 'lifter' as ReplicaId;
/**
 * The name of a commit with converted rows. Names of mutations contain no dot, so no mutation can
 * have this name.
 */
export const MIGRATION = '.lift';

/**
 * True if the rows were written by a newer version of the app than this server has. Only a newer
 * server may then change the space.
 */
export const isAhead = (app: AppDefinition, tables: Tables): boolean =>
  formOf(tables).version > app.version;

/** True if the app has a migration that some of the rows still need. */
export function isBehind(app: AppDefinition, tables: Reader): boolean {
  const { version, from = version } = formOf(tables);
  return hasSteps(app, Math.min(version, from));
}

/**
 * The version of the app's rows, which is that of its last step. If spaces recorded the app's own
 * version, rolling back any release would close those that were created under it.
 */
export const lastStep = ({ shapes }: AppDefinition): number =>
  Math.max(1, ...[...shapes.values()].flatMap(({ steps }) => [...steps.keys()]));

/** Only the app knows whether old pages can read what a step returns, so by default they can't. */
export const minVersionOf = (app: AppDefinition): number => app.minVersion ?? lastStep(app);

/** The form of rows of this version. A page that has all their steps cannot misread them. */
function formFor(app: AppDefinition, version: number): Form {
  const minVersion = Math.min(minVersionOf(app), lastStep(app), version);
  return minVersion > 1 ? { version, minVersion } : { version };
}

/** The `minVersion` of rows that have had all steps. Undefined if every page may write them. */
export const minVersionOfRows = (app: AppDefinition): number | undefined =>
  formFor(app, lastStep(app)).minVersion;

/** True if the space records another `minVersion` than the app has. Clients read it there. */
export function hasOtherMinVersion(app: AppDefinition, tables: Tables): boolean {
  const { version, minVersion } = formOf(tables);
  return minVersion !== formFor(app, version).minVersion;
}

/**
 * Returns what the first commit of a new space must write besides its own rows: their version. It
 * writes nothing if the app never had a migration.
 */
export const birthEffects = (app: AppDefinition): readonly Effect[] =>
  hasSteps(app, 1) ? [formEffect(formFor(app, lastStep(app)))] : [];

export interface MigrationParts {
  readonly app: AppDefinition;
  readonly code: AppCode;
  readonly space: SpaceId;
  readonly tables: Tables;
  /** The same rows with their indexes. Without them, no conversion is checked for constraints. */
  readonly indexed?: Reader | undefined;
  /** The approximate size of the rows in one commit, as JSON text. */
  readonly charsMax: number;
  /** Called for each row that could not be converted. The row stays as it was. */
  readonly failed: (error: OxbowError, table: string, key: KeyText) => void;
  /** Called for each batch with a row that the schema has changed. It is converted all the same. */
  readonly leftToSchema?: ((left: LeftToSchema) => void) | undefined;
  /** The rows that have failed before. Each is taken from this list when it is tried again. */
  readonly untried: FailedRow[];
  /** Asked after each row. */
  readonly isTimeUp: () => boolean;
  /** Must apply the effects to `tables`. Each call is one commit. */
  readonly write: (effects: readonly Effect[]) => void;
}

/** `paused`: the time was up. `stopped`: the watchdog has stepped in, or too many rows fail. */
export type MigrationEnd = 'done' | 'paused' | 'stopped';

/** Converts rows, beginning after those that are converted already. */
export function migrate(parts: MigrationParts): MigrationEnd {
  const { app, tables } = parts;
  let form = formOf(tables);
  // If a server with another version of the app has converted only some of the rows, first complete
  // that. Otherwise there could be rows of three versions.
  if (form.until !== undefined) {
    const end = migrateTo(parts, form, form.version);
    if (end !== 'done') return end;
    form = { version: form.version };
  }
  if (hasSteps(app, form.version)) {
    const end = migrateTo(parts, form, lastStep(app));
    if (end !== 'done') return end;
  }
  const end = retry(parts);
  if (end === 'done' && hasOtherMinVersion(app, tables)) {
    const ran = formRowOf(tables)?.['ran'];
    const next = formFor(app, formOf(tables).version);
    parts.write([formEffect(ran === undefined ? next : { ...next, ran: Object(ran) })]);
  }
  return end;
}

function migrateTo(parts: MigrationParts, form: Form, to: number): MigrationEnd {
  const { app, tables, charsMax, failed, isTimeUp, write } = parts;
  const { version, from = version, until: [lastTable, lastKey] = ['', undefined] } = form;
  const next = { ...formFor(app, to), ran: stepsRunAfter(formRowOf(tables), app, from, to) };
  const failures = new FailureList(tables);
  const converted = new ConvertedFields(tables);
  let effects: Effect[] = [];
  let chars = 0;
  const commit = (progress?: Pick<Form, 'from' | 'until'>): void => {
    const lists = [...failures.takeEffects(), ...converted.takeEffects()];
    write([...effects, ...lists, formEffect({ ...next, ...progress })]);
    effects = [];
    chars = 0;
  };
  for (const [name, shape] of [...app.shapes].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (name < lastTable) continue;
    const versionOf = (key: KeyText, row: Row): number =>
      failures.versionOf(name, key, row) ?? from;
    // Constraints can be checked only once all other rows are converted.
    const isLeftToRetry = (key: KeyText, row: Row): boolean =>
      hasDeclaredConstraints(app.constraintsByTable?.get(name))
      && failures.versionOf(name, key, row) !== undefined;
    let rows = rowsAfter(tables, name, name === lastTable ? lastKey : undefined);
    while (rows.length > 0) {
      const batch = migrateBatch(parts, shape, rows, { versionOf, to });
      const [reached] = batch.at(-1) ?? [];
      if (reached === undefined) return 'stopped';
      for (const [key, old, fresh] of batch) {
        if (fresh === old) continue;
        // A failed row is written as it is, because a device may show it converted by its own step.
        let row = old;
        if (fresh instanceof OxbowError) {
          failed(fresh, name, key);
          if (!failures.add(name, key, old, versionOf(key, old))) return 'stopped';
        } else if (!isLeftToRetry(key, old)) {
          failures.remove(name, key);
          converted.add(name, old, fresh);
          row = fresh;
        }
        effects.push({ table: name, key, row });
        chars += encodeRow([key, row]).length;
        const isFull = chars >= charsMax || effects.length >= modelLimits.writesMax - 1;
        if (isFull) commit({ from, until: [name, key] });
      }
      if (isTimeUp()) {
        commit({ from, until: [name, reached] });
        return 'paused';
      }
      rows = rowsAfter(tables, name, reached);
    }
  }
  commit();
  return 'done';
}

/** Gives the rows that have failed before to the app's present steps, which may be corrected. */
function retry(parts: MigrationParts): MigrationEnd {
  const { app, tables, indexed, untried, charsMax, failed, isTimeUp, write } = parts;
  const failures = new FailureList(tables);
  const converted = new ConvertedFields(tables);
  const to = formOf(tables).version;
  const effects: Effect[] = [];
  let chars = 0;
  for (let next = untried.pop(); next !== undefined; next = untried.pop()) {
    const [table, key] = next;
    const [shape, old] = [app.shapes.get(table), tables.row(table, key)];
    const from = old && failures.versionOf(table, key, old);
    if (old === undefined || from === undefined) failures.remove(table, key);
    else if (shape !== undefined) {
      const [done] = migrateBatch(parts, shape, [[key, old]], { versionOf: () => from, to });
      if (done === undefined) return 'stopped';
      const constraints = app.constraintsByTable?.get(table);
      let [, , row] = done;
      if (constraints && indexed && !(row instanceof OxbowError)) {
        const rows = withRows(app, indexed, effects);
        row = obstacleToConversion(constraints, rows, { key, old, row }) ?? row;
      }
      if (row instanceof OxbowError) failed(row, table, key);
      else if (row !== old) {
        failures.remove(table, key);
        converted.add(table, old, row);
        effects.push({ table, key, row });
        chars += encodeRow([key, row]).length;
      }
    }
    if (chars >= charsMax || isTimeUp()) break;
  }
  effects.push(...failures.takeEffects(), ...converted.takeEffects());
  if (effects.length > 0) write(effects);
  return untried.length > 0 ? 'paused' : 'done';
}

/** Watching each row on its own would cost more than most migrations. */
const BATCH_ROWS = 64;

type KeyedRow = readonly [key: KeyText, row: Row];

/** The rows of the next batch. Undefined: it is the first one of the table. */
function rowsAfter(tables: Tables, table: string, after: KeyText | undefined): readonly KeyedRow[] {
  const rows: KeyedRow[] = [];
  for (const { key, row } of tables.scan(table, PRIMARY, { from: after ?? '', to: undefined }, false)) {
    if (key !== after && rows.push([key, row]) === BATCH_ROWS) break;
  }
  return rows;
}

/** `fresh` is the same object as `old` if the row needs no step. */
type Migrated = readonly [key: KeyText, old: Row, fresh: Row | OxbowError];

/** If the time is up or the migration is stopped, this returns the rows that it had done. */
function migrateBatch(
  { code, space, isTimeUp, leftToSchema }: MigrationParts,
  shape: TableShape, rows: readonly KeyedRow[],
  { versionOf, to }: { versionOf: (key: KeyText, row: Row) => number; to: number },
): readonly Migrated[] {
  const done: Migrated[] = [];
  let firstLeft: LeftToSchema | undefined;
  code.run({ what: 'migration', space, name: shape.name }, () => {
    for (const [key, row] of rows.slice(done.length)) {
      if (done.length > 0 && isTimeUp()) return;
      try {
        const { migrated, left } = reviewedMigration(shape, row, versionOf(key, row), to);
        firstLeft ??= left;
        done.push([key, row, migrated]);
      } catch (cause) {
        const message = cause instanceof Error ? cause.message : String(cause);
        done.push([key, row, new OxbowError('bad-migration', message, { cause })]);
      }
    }
  });
  if (firstLeft !== undefined) leftToSchema?.(firstLeft);
  return done;
}
