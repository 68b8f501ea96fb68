/**
 * Tells whether an old page had already received migrated rows when it made an update. Such a page
 * may have misread them, whereas its earlier work is sound, however late it arrives. An update
 * names the last commit that its author had, so a space remembers where each migration began.
 */
import {
  formOf, formRowOf, isBuiltIn, keyText, MIGRATION_TABLE, type AppDefinition, type Effect,
  type Reader, type SpaceId, type UpdateBody,
} from '@oxbow/sdk/internal';
import { minVersionOf } from './migrate.js';

export const STARTS_KEY = keyText('starts');

/** The first commit with rows of a version. `at` is 0 if the space began with such rows. */
type Start = readonly [version: number, csn: number, at: number];

function startsOf(rows: Reader): readonly Start[] {
  const listed = rows.row(MIGRATION_TABLE, STARTS_KEY)?.['starts'];
  if (Array.isArray(listed)) return listed;
  // Only a space that began with a `minVersion` has one without this list.
  const { version, minVersion } = formOf(rows);
  return minVersion === undefined ? [] : [[version, 1, 0]];
}

/** What the commit with this number and date must write, if it is the first of its version. */
export function startEffects(rows: Reader, start: Start): readonly Effect[] {
  const starts = startsOf(rows);
  if (starts.some(([version]) => version >= start[0])) return [];
  return [{ table: MIGRATION_TABLE, key: STARTS_KEY, row: { starts: [...starts, start] } }];
}

/** A space that an update uses. */
export interface UsedSpace {
  readonly space: SpaceId;
  readonly rows: Reader;
  readonly isHome: boolean;
}

/** True if the author had rows of a newer version than their own. */
export function hadMigratedRows(
  { app = 1, context, formerly }: UpdateBody, { space, rows, isHome }: UsedSpace,
): boolean {
  const form = formOf(rows);
  if (form.version <= app) return false;
  const wasMigrated = formRowOf(rows)?.['ran'] !== undefined;
  const [, csn = wasMigrated ? Infinity : 1, at = 0] =
    startsOf(rows).find(([version]) => version > app) ?? [];
  // The `csn` of a reissued update is that of the reissue.
  const known = context.spaces?.[space] ?? (isHome && formerly === undefined ? context.csn : 0);
  // After a restore, the same numbers belong to other commits.
  const knownAt = formerly === undefined ? undefined : context.dates?.[space];
  return known >= csn && (knownAt === undefined || (at > 0 && knownAt >= at));
}

export const isBelowMinVersion = (
  { app: version = 1, name }: UpdateBody, app: AppDefinition,
): boolean => version < app.version && version < minVersionOf(app) && !isBuiltIn(name);

/** For an update below the app's `minVersion`: true if it must be rejected. */
export function mayHaveMisread(update: UpdateBody, used: UsedSpace): boolean {
  const { app = 1, context: { was } } = update;
  // A commit that a device brings back after a restore was judged when it was first made.
  if (was?.csns) return was.outcome?.kind === 'rejected' && was.outcome.code === 'app-outdated';
  return app < (formOf(used.rows).minVersion ?? 1) && hadMigratedRows(update, used);
}
