/**
 * Marks the tables and mutations of workspaces as Oxbow's own, which their plain names don't show.
 * `oxbow check` would otherwise ask the app's author about schemas that they didn't write, and the
 * server couldn't tell which mutations may reach the homes of other users.
 */
import type { MutationOf, MutationOptions } from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';
import type { Roles } from './roles.js';
import { isHomeSpace } from './spaces.js';

/** Like `DefineMutation`, except that the results need no `server.authorize`. */
export type DefineBuiltIn<T> = <S = undefined>(options: MutationOptions<T, S>) => MutationOf<T, S>;

export const builtIn = <T extends object>(table: T): T => Object.assign(table, { isBuiltIn: true });

/**
 * Each mutation carries the roles and the limit for homes, because an app may pick some. Errors:
 * `bad-app`.
 */
export function markMutations(
  mutations: object, roles: Roles, reachHomes: readonly string[] = [],
): void {
  if (!Array.isArray(reachHomes)) {
    throw new OxbowError('bad-app', 'Give `reachHomes` as a list of the names of your mutations.');
  }
  const allowsWriteOnly = (space: string, mutation?: string): boolean =>
    !isHomeSpace(space) || reachHomes.includes(mutation);
  // A mutation is a function that returns its definition.
  for (const mutation of Object.values(mutations)) {
    Object.assign(mutation(), { isBuiltIn: true, allowsWriteOnly, roles });
  }
}
