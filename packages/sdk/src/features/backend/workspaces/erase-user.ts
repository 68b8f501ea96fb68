/** Erases what the workspaces know about a user, for the deletion of an account. */
import { v4 as uuid } from 'uuid';
import type { Replica } from '../../../api/replica.js';
import { reject, type AppDefinition } from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { removeFromHome } from '../../workspaces/machine/homes.js';
import { revokeAllOf } from '../../workspaces/machine/invitations.js';
import { isLastManager, mustHaveManager, type Roles } from '../../workspaces/machine/roles.js';
import { homeSpace, workspaceSpace } from '../../workspaces/machine/spaces.js';
import type { MemberRow } from '../../workspaces/machine/tables.js';
import { deleteSpace, forgetHistory, type ServerAccess } from '../erasing/erase.js';
import { WorkspaceBackend } from './workspace-backend.js';

/** Options of `eraseUser`. */
export interface EraseUserOptions extends ServerAccess {
  /** The roles that you gave to `defineWorkspaces`. */
  readonly roles: Roles;
}

/**
 * Erases a user. It removes them from all workspaces, erases their name from the history of the
 * member lists, and deletes their home space and every workspace in which they are the only member.
 * What they wrote in shared workspaces stays. The replica needs the right `all` to every space.
 *
 * If this would leave other members without a manager, it changes nothing and rejects with
 * `last-manager`. After any other failure, call it again. It can also fail with the errors of
 * `deleteSpace`.
 *
 * @example
 * ```ts
 * await eraseUser(replica, 'u7', { url, token, roles });
 * ```
 */
export async function eraseUser<A extends AppDefinition>(
  replica: Replica<A>, user: string, options: EraseUserOptions,
): Promise<void> {
  mustKnowOptions('eraseUser', options, { url: true, token: true, signal: true, roles: true });
  const { roles, ...server } = { ...options };
  const backend = WorkspaceBackend.of(replica, server);
  if (typeof user !== 'string' || user === '') {
    throw new OxbowError('bad-argument', 'Expected the id of a user, as in `sub` of a token.');
  }
  mustHaveManager(roles);
  const home = homeSpace(user);
  const ids = await backend.replica.read([home], (tx) => {
    const { workspace, formerWorkspace } = tx.in(home);
    return [...workspace.all(), ...formerWorkspace.all()].map(({ id }) => id);
  });

  const needingManager: string[] = [];
  for (const id of ids) {
    const { workspace, members } = await backend.read(id);
    if (workspace === undefined || workspace.isDeleted) continue;
    if (isNeeded(roles, members, user)) needingManager.push(workspace.name);
  }
  if (needingManager.length > 0) throw lastManager(needingManager);

  for (const id of ids) {
    await leave(backend, id, user, roles);
    const { workspace, members } = await backend.read(id);
    if (workspace?.isDeleted) await backend.eraseWorkspace(id, members);
    else if (workspace !== undefined) await forgetHistory(server, workspaceSpace(id));
  }
  // The home goes last, because another attempt would need its lists.
  await deleteSpace(server, home);
}

const isNeeded = (roles: Roles, members: readonly MemberRow<string>[], user: string): boolean =>
  members.length > 1 && isLastManager(roles, members, user);

/** Removes the member, or marks the workspace as deleted if it has no other. */
async function leave(
  { replica }: WorkspaceBackend, id: string, user: string, roles: Roles,
): Promise<void> {
  const [home, space] = [homeSpace(user), workspaceSpace(id)];
  let name = id;
  const done = await replica.transact([home, space], { id: uuid() }, (tx) => {
    const there = tx.in(space);
    const workspace = there.workspace.get(id);
    const members = there.member.all();
    if (workspace === undefined || workspace.isDeleted || !there.member.has(user)) return undefined;
    name = workspace.name;
    // Another manager may have left since the first look.
    if (isNeeded(roles, members, user)) return reject('last-manager');
    if (members.length === 1) {
      there.workspace.put({ ...workspace, isDeleted: true });
    } else {
      there.member.delete(user);
      revokeAllOf(there, user);
    }
    return removeFromHome(tx.in(home), id, 'left');
  });
  if (done.kind === 'rejected') throw lastManager([name]);
}

const lastManager = (names: readonly string[]): OxbowError => new OxbowError(
  'last-manager',
  `Nobody else manages ${names.map((name) => `“${name}”`).join(', ')}. First give that role to another member, or delete the workspace.`,
);
