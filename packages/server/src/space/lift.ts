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
import type { AppDefinition, Form, Tables } from '@oxbow/sdk/model';
import { encodeRow, OxbowError } from '@oxbow/sdk/protocol';
import type { Effect, ReplicaId, Row } from '@oxbow/sdk/protocol';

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

/**
 * Returns what the first commit of a new space must write besides its own rows: the version of the
 * app. It writes nothing if the app never had a migration.
 */
export const birthEffects = (app: AppDefinition): readonly Effect[] =>
  hasSteps(app, 1) ? [formEffect({ version: app.version })] : [];

export interface LiftParts {
  readonly app: AppDefinition;
  readonly tables: Tables;
  /** The approximate size of the rows in one commit, as JSON text. */
  readonly charsMax: number;
  /** Called for each row that could not be converted. The row stays as it was. */
  readonly failed: (error: OxbowError) => void;
}

/**
 * Returns the converted rows in several parts, one for each commit. The caller must write each part
 * before it asks for the next one. The last part records that all rows are converted.
 */
export function* pieces(parts: LiftParts): Generator<readonly Effect[], void, undefined> {
  const { app, tables } = parts;
  let form = formOf(tables);
  if (!hasSteps(app, Math.min(form.version, form.from ?? form.version))) return;
  // If a server with another version of the app has converted only some of the rows, first complete
  // that. Otherwise there could be rows of three versions.
  if (form.until !== undefined) {
    yield* lifted(parts, form, form.version);
    form = { version: form.version };
  }
  if (hasSteps(app, form.version)) yield* lifted(parts, form, app.version);
}

function* lifted(
  { app, tables, charsMax, failed }: LiftParts, form: Form, to: number,
): Generator<readonly Effect[], void, undefined> {
  const { version, from = version } = form;
  const ran = stepsRunAfter(formRowOf(tables), app, from, to);
  let effects: Effect[] = [];
  let chars = 0;
  // Read from a copy of the tables, because the caller changes them between the parts.
  const standing = tables.clone();
  for (const [name, shape] of [...app.shapes].sort(([a], [b]) => (a < b ? -1 : 1))) {
    for (const [key, row] of standing.rows(name)) {
      if (formAt(form, name, key) === to) continue;
      const fresh = tryLift(() => liftRow(shape, row, from, to), failed);
      if (fresh === undefined || fresh === row) continue;
      const { length } = encodeRow([key, fresh]);
      effects.push({ table: name, key, row: fresh });
      chars += length;
      if (chars < charsMax && effects.length < modelLimits.writesMax - 1) continue;
      yield [...effects, formEffect({ version: to, from, until: [name, key], ran })];
      effects = [];
      chars = 0;
    }
  }
  yield [...effects, formEffect({ version: to, ran })];
}

function tryLift(lift: () => Row, failed: (error: OxbowError) => void): Row | undefined {
  try {
    return lift();
  } catch (cause) {
    const message = cause instanceof Error ? cause.message : String(cause);
    failed(new OxbowError('bad-migration', message, { cause }));
    return undefined;
  }
}
