/**
 * Guards the tables from which the app's `access` takes its rights. Whoever can write to a space
 * can call every mutation there, so one without a rule would let any member remove the owner. Only
 * a run shows which tables a mutation writes, and only the server knows all of an app's rules.
 */
import {
  OxbowError, type AppDefinition, type Effect, type Execution, type ReadSet, type SpaceId,
} from '@oxbow/sdk/internal';

/** Returns a table that `access.right` has read although `access.tables` doesn't name it. */
export function unnamedTableIn(app: AppDefinition, { keys, ranges }: ReadSet): string | undefined {
  const isUnnamed = (table: string): boolean => !givesRights(app, table) && app.shapes.has(table);
  for (const table of keys.keys()) if (isUnnamed(table)) return table;
  return ranges.find(({ table }) => isUnnamed(table))?.table;
}

export const givesRights = ({ access }: AppDefinition, table: string): boolean =>
  access?.tables.includes(table) === true;

/**
 * Returns the mistake if a mutation without `server.authorize` has written to such a table. A
 * backend may do that, because it could write the same rows with `transact`.
 */
export function unguardedWrite(
  app: AppDefinition, { name, space: home }: { readonly name: string; readonly space: SpaceId },
  ran: Execution, hasAll?: (space: SpaceId) => boolean,
): OxbowError | undefined {
  const definition = app.access && app.definitions.get(name);
  // The mutations of workspaces have their own checks, and leave `authorize` to the app.
  if (!definition || definition.isBuiltIn || definition.server?.authorize) return undefined;
  const guardedIn = (space: SpaceId, effects: readonly Effect[]): Effect | undefined =>
    effects.find(({ table }) => givesRights(app, table) && hasAll?.(space) !== true);
  let write = guardedIn(home, ran.effects);
  for (const [space, { effects }] of ran.parts ?? []) write ??= guardedIn(space, effects);
  return write && new OxbowError(
    'authorize-missing',
    `'${name}' writes to '${write.table}', which is in access.tables, so any user who can call it could change rights. ` +
      'Give the mutation a server.authorize that says who may do that.',
  );
}
