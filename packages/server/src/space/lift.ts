/**
 * Converts the rows of a space when the app has a new version with migrations. This happens before
 * any other change to the space. The server writes the converted rows with ordinary commits. So
 * every server and every client gets the same rows, whatever version of the app it runs itself.
 *
 * Each commit also records which rows are converted. So no row is converted twice, and if the
 * server fails, the next one can continue.
 */
import {
  formAt, formEffect, formOf, formRowOf, hasSteps, liftRow, modelLimits, stepsRunAfter,
} from '@oxbow/sdk/model';
import type { AppDefinition, Form, Tables, TableShape } from '@oxbow/sdk/model';
import { encodeRow, OxbowError } from '@oxbow/sdk/protocol';
import type { Effect, KeyText, ReplicaId, Row, SpaceId } from '@oxbow/sdk/protocol';
import type { AppCode } from './app-code.js';

/**
 * The id under which the server makes these commits. No client can write under this id.
 *
 * reason: any text can be a replica id.
 */
export const LIFTER = 'lifter' as ReplicaId;
/**
 * The name of a commit with converted rows. Names of mutations contain no dot, so no mutation can
 * have this name.
 */
export const LIFT = '.lift';

/**
 * True if the rows were written by a newer version of the app than this server has. Only a newer
 * server may then change the space.
 */
export const isAhead = (app: AppDefinition, tables: Tables): boolean =>
  formOf(tables).version > app.version;

/** True if the app has a migration that some of the rows still need. */
export function isBehind(app: AppDefinition, tables: Tables): boolean {
  const { version, from = version } = formOf(tables);
  return hasSteps(app, Math.min(version, from));
}

/**
 * Returns what the first commit of a new space must write besides its own rows: the version of the
 * app. It writes nothing if the app never had a migration.
 */
export const birthEffects = (app: AppDefinition): readonly Effect[] =>
  hasSteps(app, 1) ? [formEffect({ version: app.version })] : [];

export interface LiftParts {
  readonly app: AppDefinition;
  readonly code: AppCode;
  readonly space: SpaceId;
  readonly tables: Tables;
  /** The approximate size of the rows in one commit, as JSON text. */
  readonly charsMax: number;
  /** Called for each row that could not be converted. The row stays as it was. */
  readonly failed: (error: OxbowError) => void;
}

/**
 * Returns the converted rows in several parts, one for each commit. The caller must write each part
 * before it asks for the next one. The last part records that all rows are converted. It is
 * missing if a migration had to be stopped: the other rows then wait for a corrected app.
 */
export function* pieces(parts: LiftParts): Generator<readonly Effect[], void, undefined> {
  const { app, tables } = parts;
  let form = formOf(tables);
  // If a server with another version of the app has converted only some of the rows, first complete
  // that. Otherwise there could be rows of three versions.
  if (form.until !== undefined) {
    if (!(yield* lifted(parts, form, form.version))) return;
    form = { version: form.version };
  }
  if (hasSteps(app, form.version)) yield* lifted(parts, form, app.version);
}

/** Returns false if a migration was stopped. */
function* lifted(
  parts: LiftParts, form: Form, to: number,
): Generator<readonly Effect[], boolean, undefined> {
  const { app, tables, charsMax, failed } = parts;
  const { version, from = version } = form;
  const ran = stepsRunAfter(formRowOf(tables), app, from, to);
  let effects: Effect[] = [];
  let chars = 0;
  // Read from a copy of the tables, because the caller changes them between the parts.
  const standing = tables.clone();
  for (const [name, shape] of [...app.shapes].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const rows = [...standing.rows(name)].filter(([key]) => formAt(form, name, key) !== to);
    for (let at = 0; at < rows.length;) {
      const batch = liftBatch(parts, shape, rows.slice(at, at + BATCH_ROWS), [from, to]);
      if (batch.length === 0) return false;
      at += batch.length;
      for (const [key, fresh] of batch) {
        if (fresh instanceof OxbowError) failed(fresh);
        if (fresh === undefined || fresh instanceof OxbowError) continue;
        effects.push({ table: name, key, row: fresh });
        chars += encodeRow([key, fresh]).length;
        if (chars < charsMax && effects.length < modelLimits.writesMax - 1) continue;
        yield [...effects, formEffect({ version: to, from, until: [name, key], ran })];
        effects = [];
        chars = 0;
      }
    }
  }
  yield [...effects, formEffect({ version: to, ran })];
  return true;
}

/** Guarding each row on its own would cost more than most migrations. */
const BATCH_ROWS = 64;

/** Undefined: the row stays as it is. */
type Lifted = readonly [key: KeyText, fresh: Row | OxbowError | undefined];

/** If the migration is stopped, this returns the rows that it had done. */
function liftBatch(
  { code, space }: LiftParts, shape: TableShape, rows: readonly (readonly [KeyText, Row])[],
  [from, to]: readonly [number, number],
): readonly Lifted[] {
  const done: Lifted[] = [];
  code.run({ what: 'migration', space, name: shape.name }, () => {
    for (const [key, row] of rows.slice(done.length)) {
      try {
        const fresh = liftRow(shape, row, from, to);
        done.push([key, fresh === row ? undefined : fresh]);
      } catch (cause) {
        const message = cause instanceof Error ? cause.message : String(cause);
        done.push([key, new OxbowError('bad-migration', message, { cause })]);
      }
    }
  });
  return done;
}
