/**
 * Workspaces on rights from rows. A founder and a guest must write their row in `member` before
 * that row gives them a right. So they call the mutation in their own home, and `access` gives
 * strangers the right `w` to the members' space while it is empty or has an invitation, but only
 * for the mutations of this file. The content lies in other spaces, which a stranger never reaches.
 *
 * Those who give up their right, by leaving or deleting, also call the mutation in their home. In
 * the members' space they would never receive the commit.
 */
import { mutation, reject, type ReadTx, type Rejection, type Tx } from '../../../model/index.js';
import { builtIn, markMutations, type DefineBuiltIn } from './built-in.js';
import { fields, isName, isToken } from './fields.js';
import { addToHome, HOMES_PER_UPDATE_MAX, removeFromHome } from './homes.js';
import { defineInvitations, mustBeHome, revokeAllOf } from './invitations.js';
import {
  isLastManager, isRoleOf, manages, mayChangeMember, memberRight, mustHaveManager, mustManage,
  type Roles,
} from './roles.js';
import {
  homeSpace, isHomeSpace, isJoinableId, isWorkspaceId, membersSpaceOf, workspaceId, workspaceOf,
  workspaceSpace,
} from './spaces.js';
import { workspaceTables, type WorkspaceRow } from './tables.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';

const ofWorkspace = fields<{ workspace: string }>({ workspace: isJoinableId });
const areHomes = (homes: unknown): boolean =>
  Array.isArray(homes) && homes.length <= HOMES_PER_UPDATE_MAX && homes.every(isHomeSpace);

/** These parts of a mutation make it wait for the device's earlier work in the workspace. */
const givesUpWorkspace = {
  endsAccessTo: (other: string, { workspace }: { workspace: string }) =>
    membersSpaceOf(other) === workspaceSpace(workspace),
};
const givesUpRole = {
  endsAccessTo: (other: string, _args: unknown, home: string) => membersSpaceOf(other) === home,
};

/** The options of {@link defineWorkspaces}. */
export interface WorkspacesOptions<Role extends string> {
  /** The roles that members can have. A founder gets the first role that has `manage`. */
  readonly roles: Roles<Role>;
  /** How long an invitation can be accepted. Default: 7. */
  readonly invitationDays?: number;
  /**
   * The names of your own mutations that may read and write the home of any user. Each of them must
   * check whose home that is. Default: none.
   */
  readonly reachHomes?: readonly string[];
}

/**
 * Returns the tables, mutations and `access` rule that add workspaces to an app.
 *
 * Errors: `bad-app`.
 *
 * @example
 * ```ts
 * const workspaces = defineWorkspaces({
 *   roles: { admin: 'manage', member: 'rw', viewer: 'r' },
 * });
 *
 * defineApp({
 *   name: 'notes',
 *   version: 1,
 *   access: workspaces.access,
 *   tables: { ...workspaces.tables, note },
 *   mutations: { ...workspaces.mutations, write },
 * });
 * ```
 */
export function defineWorkspaces<Role extends string>(options: WorkspacesOptions<Role>) {
  mustKnowOptions('defineWorkspaces', options, {
    roles: true, invitationDays: true, reachHomes: true,
  }, 'bad-app');
  const { roles } = options;
  const founder = mustHaveManager(roles);
  const tables = workspaceTables<Role>();
  type Tables = typeof tables;
  const define: DefineBuiltIn<Tables> = mutation<Tables>();

  /** `tx` is that of the new member's home. */
  function join(tx: Tx<Tables>, workspace: WorkspaceRow, name: string, role: Role): void {
    const members = tx.in(workspaceSpace(workspace.id)).member;
    const user = tx.user ?? '';
    if (!members.has(user)) members.put({ user, name, role });
    addToHome(tx, workspace);
  }

  const invitations = defineInvitations({
    ...options,
    join: (tx: Tx<Tables>, { workspace: id, name, role }) => {
      const workspace = tx.in(workspaceSpace(id)).workspace.get(id);
      return workspace === undefined ? reject('forbidden') : join(tx, workspace, name, role);
    },
    rejoin: (tx, id) => {
      const workspace = tx.in(workspaceSpace(id)).workspace.get(id);
      if (workspace !== undefined) addToHome(tx, workspace);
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

    // Managers call these in the members' space.

    setRole: define({
      args: fields<{ user: string; role: Role }>({ user: isToken, role: isRoleOf(roles) }),
      check: (tx, { user }) => mayChangeMember(roles, tx, user),
      apply: (tx, { user, role }) => {
        if (!tx.member.has(user)) return reject('no-such-member');
        if (!manages(roles, role)) revokeAllOf(tx, user);
        return tx.member.update(user, { role });
      },
    }),
    stepDown: define({
      ...givesUpRole,
      args: fields<{ role: Role }>({
        role: (role) => isRoleOf(roles)(role) && !manages(roles, role),
      }),
      check: (tx) => mustManage(roles, tx, tx.user),
      apply: (tx, { role }) => {
        const user = tx.user ?? '';
        if (isLastManager(roles, tx.member.all(), user)) return reject('last-manager');
        revokeAllOf(tx, user);
        return tx.member.update(user, { role });
      },
    }),
    removeMember: define({
      args: fields<{ user: string }>({ user: isToken }),
      spaces: ({ user }) => [homeSpace(user)],
      check: (tx, { user }) => mayChangeMember(roles, tx, user),
      apply: (tx, { user }, { space }) => {
        tx.member.delete(user);
        revokeAllOf(tx, user);
        removeFromHome(tx.in(homeSpace(user)), space.slice(1, -1), 'removed');
      },
    }),
    renameWorkspace: define({
      args: fields<{ name: string }>({ name: isName }),
      check: (tx) => mustManage(roles, tx, tx.user),
      apply: (tx, { name }, { space }) => {
        const id = space.slice(1, -1);
        tx.workspace.put({ ...tx.workspace.get(id), id, name });
      },
    }),

    // Users call these in their homes.

    leaveWorkspace: define({
      ...givesUpWorkspace,
      args: ofWorkspace,
      spaces: ({ workspace }) => [workspaceSpace(workspace)],
      check: mustBeHome,
      apply: (tx, { workspace }): Rejection | void => {
        const there = tx.in(workspaceSpace(workspace));
        const user = tx.user ?? '';
        if (there.member.has(user) && there.workspace.get(workspace)?.isDeleted !== true) {
          if (isLastManager(roles, there.member.all(), user)) return reject('last-manager');
          there.member.delete(user);
          revokeAllOf(there, user);
        }
        return removeFromHome(tx, workspace, 'left');
      },
    }),
    deleteWorkspace: define({
      ...givesUpWorkspace,
      args: ofWorkspace,
      spaces: ({ workspace }) => [workspaceSpace(workspace)],
      check: mustBeHome,
      apply: (tx, { workspace }) => removeFromHome(tx, workspace, 'left'),
      // The device need not have the members' space, so the server decides.
      server: {
        authorize: (tx, { workspace }) =>
          mustManage(roles, tx.in(workspaceSpace(workspace)), tx.user),
        after: (tx, { workspace: id }) => {
          // The members stay, so that the backend finds their homes.
          const { workspace } = tx.in(workspaceSpace(id));
          workspace.put({ id, name: workspace.get(id)?.name ?? '', isDeleted: true });
        },
      },
    }),
    dismissNotice: define({
      args: ofWorkspace,
      apply: (tx, { workspace: id }) => {
        if (tx.formerWorkspace.has(id)) tx.formerWorkspace.put({ id }, { overwrite: true });
      },
    }),

    // `renameWorkspace()` and `maintainWorkspaces()` call this one.

    refreshHomes: define({
      args: fields<{ workspace: string; homes: string[] }>({
        workspace: isJoinableId, homes: areHomes,
      }),
      spaces: ({ workspace, homes }) => [workspaceSpace(workspace), ...homes],
      apply: (tx, { workspace: id, homes }) => {
        const there = tx.in(workspaceSpace(id));
        const workspace = there.workspace.get(id);
        const membersHomes = new Set(there.member.all().map(({ user }) => homeSpace(user)));
        for (const home of homes) {
          if (workspace === undefined || workspace.isDeleted) removeFromHome(tx.in(home), id, 'deleted');
          else if (membersHomes.has(home)) addToHome(tx.in(home), workspace);
          else removeFromHome(tx.in(home), id, 'removed');
        }
      },
      server: {
        authorize: (tx, { workspace }, { isBackend }) =>
          isBackend || tx.in(workspaceSpace(workspace)).member.has(tx.user ?? ''),
      },
    }),
  };

  const access = {
    // The rule doesn't read `formerWorkspace`, but a rewind must treat it like `workspace`.
    tables: ['workspace', 'formerWorkspace', 'member', 'invitation'] as const,
    from: membersSpaceOf,
    right(
      tx: ReadTx<Tables>, user: string, space: string, mutationName?: string,
    ): 'r' | 'rw' | 'w' | undefined {
      const id = workspaceOf(membersSpaceOf(space)) ?? '';
      const isMembersSpace = space === workspaceSpace(id);
      // Viewers can leave, too, and so can those whose home lists a workspace by mistake.
      if (isMembersSpace && mutationName === 'leaveWorkspace') return 'w';
      const workspace = tx.workspace.get(id);
      if (workspace?.isDeleted) return undefined;
      if (tx.member.has(user)) return memberRight(roles, tx, user);
      // Strangers write here only from their homes. For anything else they get no answer, so that
      // an app can add its own readers with `??`.
      if (!isMembersSpace || !Object.hasOwn(mutations, mutationName ?? '')) return undefined;
      if (workspace !== undefined) return invitations.guestRight(tx, space, mutationName);
      // Only founding needs a derived id, so an imported workspace can keep the one that it had.
      return isWorkspaceId(id) ? 'w' : undefined;
    },
  };
  Object.values(tables).forEach(builtIn);
  markMutations(mutations, roles, options.reachHomes);
  return { roles, tables, mutations, access };
}
