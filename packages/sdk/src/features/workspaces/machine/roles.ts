/** What the role of a member allows. These rules work with any table `member` that has roles. */
import { reject, type Rejection } from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';

/**
 * What each role may do: `r` can read, `rw` can also write, and `manage` can also change the
 * members.
 */
export type Roles<Role extends string = string> = Readonly<Record<Role, 'r' | 'rw' | 'manage'>>;

/** The `tx` of a space with members. */
export interface MembersTx {
  readonly member: { get(user: string): { readonly role: string } | undefined };
}

export const manages = (roles: Roles, role: string | undefined): boolean =>
  role !== undefined && Object.hasOwn(roles, role) && roles[role] === 'manage';

/** True if the user manages, and nobody else among the members does. */
export function isLastManager(
  roles: Roles, members: readonly { readonly user: string; readonly role: string }[], user: string,
): boolean {
  const managers = members.filter(({ role }) => manages(roles, role));
  return managers.length === 1 && managers[0]?.user === user;
}

function allowed(roles: Roles, tx: MembersTx, user: string | null): Roles[string] | undefined {
  const role = user === null ? undefined : tx.member.get(user)?.role;
  return role !== undefined && Object.hasOwn(roles, role) ? roles[role] : undefined;
}

/**
 * Returns a member's right, for use in `access.right`. Returns undefined if the user is not a
 * member or their role is unknown.
 */
export function memberRight(roles: Roles, tx: MembersTx, user: string): 'r' | 'rw' | undefined {
  const right = allowed(roles, tx, user);
  return right === 'manage' ? 'rw' : right;
}

/** Rejects with `managers-only` unless the user is a manager. Use it in `check` or `authorize`. */
export function mustManage(roles: Roles, tx: MembersTx, user: string | null): true | Rejection {
  return allowed(roles, tx, user) === 'manage' || reject('managers-only');
}

/**
 * Whether the author of the update may change the membership of `user`. Managers cannot change
 * their own (`own-membership`), so a workspace never loses its last manager.
 */
export function mayChangeMember(
  roles: Roles, tx: MembersTx & { readonly user: string | null }, user: string,
): true | Rejection {
  return tx.user === user ? reject('own-membership') : mustManage(roles, tx, tx.user);
}

export const isRoleOf = <Role extends string>(roles: Roles<Role>) =>
  (role: unknown): role is Role => typeof role === 'string' && Object.hasOwn(roles, role);

/** Returns the first role that manages. Errors: `bad-app`. */
export function mustHaveManager<Role extends string>(roles: Roles<Role>): Role {
  const all = Object.keys(roles ?? {}).filter(isRoleOf(roles));
  const manager = all.find((role) => roles[role] === 'manage');
  const areRights = all.every((role) => ['r', 'rw', 'manage'].includes(roles[role]));
  if (manager !== undefined && areRights) return manager;
  throw new OxbowError('bad-app', "Give `roles` with 'r', 'rw' and at least one 'manage'.");
}
