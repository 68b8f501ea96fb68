/** Lets devices share spaces without any server: `@oxbow/sdk/group`. */
import { Group, type GroupOptions } from '../features/group/group.js';

export type { InviteOptions } from '../features/group/admission.js';
export type { Group, GroupOptions } from '../features/group/group.js';
export type { GroupState } from '../features/group/group-state.js';
export type {
  PrimaryCode, PrimaryServer, PrimaryStore, ServeEvents, ServeOptions, SpaceImage, SpaceRights,
} from '../features/group/primary-code.js';
export type { GroupMember } from '../features/group/roster.js';
export type { TakeOverOptions } from '../features/group/take-over.js';

/**
 * Lets devices share spaces without any server. One device, the *primary*, runs the server's code
 * and makes updates final. Put the result in `sync` along with `peers()`, and leave out `server()`.
 * `name` is shown in `health.links`.
 *
 * Errors from `openReplica`: `peers-missing`, `bad-argument`.
 *
 * @example
 * ```ts
 * const trip = group('trip', { primary: () => import('@oxbow/server/in-page') });
 * const replica = await openReplica({
 *   app,
 *   storage: indexedDb('trip'),
 *   sync: [trip, tabs(), peers()],
 * });
 * await trip.found({ user: 'ann' });
 * ```
 */
export function group(name: string, options: GroupOptions): Group {
  return new Group(name, options);
}
