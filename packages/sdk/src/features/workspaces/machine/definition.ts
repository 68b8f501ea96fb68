/**
 * Workspaces on rights from rows. A founder and a guest must write their row in `member` before
 * that row gives them a right. So they call the mutation in their own home, and `access` gives
 * strangers the right `w` to the members' space while it is empty or has an invitation. The content
 * lies in other spaces, to which a stranger never has a right.
 */
import {
  mutation, reject, table, type ReadTx, type Rejection, type Tx,
} from '../../../model/index.js';
import { fields, isName, isToken } from './fields.js';
import { defineInvitations, invitationTable, mustBeHome } from './invitations.js';
import { isRoleOf, mayChangeMember, memberRight, mustHaveManager, type Roles } from './roles.js';
import {
  homeSpace, isWorkspaceId, membersSpaceOf, workspaceId, workspaceSpace,
} from './spaces.js';

/** Stands in the members' space, and in the home of each member. */
export interface WorkspaceRow {
  readonly id: string;
  readonly name: string;
}

export interface MemberRow<Role> {
  readonly user: string;
  /** Only for display: users choose it, and two may choose the same. */
  readonly name: string;
  readonly role: Role;
}

export interface WorkspacesOptions<Role extends string> {
  /** A founder gets the first role that has `manage`. */
  readonly roles: Roles<Role>;
  /** How long an invitation can be accepted. Default: 7. */
  readonly invitationDays?: number;
}

/**
 * Returns the tables, mutations and `access` that give an app workspaces. Errors: `bad-app`.
 *
 * @example
 * const workspaces = defineWorkspaces({ roles: { admin: 'manage', member: 'rw', viewer: 'r' } });
 * defineApp({
 *   name: 'notes', version: 1, access: workspaces.access,
 *   tables: { ...workspaces.tables, note },
 *   mutations: { ...workspaces.mutations, write },
 * });
 */
export function defineWorkspaces<Role extends string>(options: WorkspacesOptions<Role>) {
  const { roles } = options;
  const founder = mustHaveManager(roles);
  const tables = {
    workspace: table<WorkspaceRow>()({ key: 'id' }),
    member: table<MemberRow<Role>>()({ key: 'user' }),
    invitation: invitationTable<Role>(),
  };
  type Tables = typeof tables;
  const define = mutation<Tables>();

  /** `tx` is that of the new member's home. */
  function join(tx: Tx<Tables>, workspace: WorkspaceRow, name: string, role: Role): void {
    const members = tx.in(workspaceSpace(workspace.id)).member;
    const user = tx.user ?? '';
    if (!members.has(user)) members.put({ user, name, role });
    tx.workspace.put(workspace);
  }

  const invitations = defineInvitations({
    ...options,
    join: (tx: Tx<Tables>, { workspace: id, name, role }) => {
      const workspace = tx.in(workspaceSpace(id)).workspace.get(id);
      return workspace === undefined ? reject('forbidden') : join(tx, workspace, name, role);
    },
  });

  const mutations = {
    foundWorkspace: define({
      args: fields<{ nonce: string; name: string; memberName: string }>({
        nonce: isToken, name: isName, memberName: isName,
      }),
      spaces: ({ nonce }, { space }) => [workspaceSpace(workspaceId(space, nonce))],
      check: mustBeHome,
      apply: (tx, { nonce, name, memberName }, { space }): Rejection | void => {
        const workspace = { id: workspaceId(space, nonce), name };
        const founded = tx.in(workspaceSpace(workspace.id)).workspace;
        if (founded.has(workspace.id)) return reject('workspace-exists');
        founded.put(workspace);
        return join(tx, workspace, memberName, founder);
      },
    }),
    ...invitations.mutations,
    setRole: define({
      args: fields<{ user: string; role: Role }>({ user: isToken, role: isRoleOf(roles) }),
      check: (tx, { user }) => mayChangeMember(roles, tx, user),
      apply: (tx, { user, role }) => {
        if (!tx.member.has(user)) return reject('no-such-member');
        if (roles[role] !== 'manage') invitations.revokeAllOf(tx, user);
        return tx.member.update(user, { role });
      },
    }),
    removeMember: define({
      args: fields<{ user: string }>({ user: isToken }),
      spaces: ({ user }) => [homeSpace(user)],
      check: (tx, { user }) => mayChangeMember(roles, tx, user),
      apply: (tx, { user }, { space }) => {
        tx.member.delete(user);
        invitations.revokeAllOf(tx, user);
        tx.in(homeSpace(user)).workspace.delete(space.slice(1, -1));
      },
    }),
  };

  const access = {
    from: membersSpaceOf,
    right(tx: ReadTx<Tables>, user: string, space: string): 'r' | 'rw' | 'w' | undefined {
      if (tx.member.has(user)) return memberRight(roles, tx, user);
      const id = space.slice(1, -1);
      if (!isWorkspaceId(id) || space !== workspaceSpace(id)) return undefined;
      return tx.workspace.has(id) ? invitations.guestRight(tx, space) : 'w';
    },
  };
  return { roles, tables, mutations, access };
}
