/**
 * Workspaces on rights from rows. A founder and a guest must write their row in `member` before
 * that row gives them a right. So they call the mutation in their own home, and `access` gives
 * strangers the right `w` to the members' space while it is empty or has an invitation. The content
 * lies in other spaces, to which a stranger never has a right.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import {
  mutation, reject, table, type CheckTx, type MutationContext, type ReadTx, type Rejection, type Tx,
} from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';
import { mayChangeMember, memberRight, mustManage, type Roles } from './roles.js';
import {
  homeSpace, invitationId, isWorkspaceId, membersSpaceOf, workspaceId, workspaceSpace,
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

export interface InvitationRow<Role> {
  readonly id: string;
  readonly role: Role;
  /** The manager who has made it. */
  readonly by: string | null;
  /** In ms since 1970, by the server's clock. */
  readonly endsAt: number;
}

export interface WorkspacesOptions<Role extends string> {
  /** A founder gets the first role that has `manage`. */
  readonly roles: Roles<Role>;
  /** How long an invitation can be accepted. Default: 7. */
  readonly invitationDays?: number;
}

const INVITATIONS_MAX = 100;
const NAME_CHARS_MAX = 100;
const TOKEN_CHARS_MAX = 256;
const DAY_MS = 86_400_000;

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
  const { roles, invitationDays = 7 } = options;
  const isRole = (role: unknown): role is Role => typeof role === 'string' && Object.hasOwn(roles, role);
  const founder = Object.keys(roles ?? {}).filter(isRole).find((role) => roles[role] === 'manage');
  if (founder === undefined || !Object.values(roles).every(isRight) || !(invitationDays > 0)) {
    throw new OxbowError(
      'bad-app',
      "defineWorkspaces takes `roles` with 'r', 'rw' and at least one 'manage', and `invitationDays` above 0.",
    );
  }
  const tables = {
    workspace: table<WorkspaceRow>()({ key: 'id' }),
    member: table<MemberRow<Role>>()({ key: 'user' }),
    invitation: table<InvitationRow<Role>>()({ key: 'id' }),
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

  /** Otherwise a manager could keep a link, and come back with it. */
  function revokeInvitationsOf(tx: Tx<Tables>, user: string): void {
    for (const { id, by } of tx.invitation.all()) if (by === user) tx.invitation.delete(id);
  }

  const mustBeHome = (tx: CheckTx<Tables>, _args: unknown, { space }: MutationContext) =>
    (tx.user !== null && space === homeSpace(tx.user)) || reject('home-only');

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
    createInvitation: define({
      args: fields<{ id: string; role: Role }>({ id: isToken, role: isRole }),
      check: (tx) => mustManage(roles, tx, tx.user),
      apply: (tx, { id, role }) =>
        tx.invitation.put({ id, role, by: tx.user, endsAt: tx.now + invitationDays * DAY_MS }),
      server: {
        after: (tx, { id }, { serverNow }) => {
          tx.invitation.update(id, { endsAt: serverNow + invitationDays * DAY_MS });
          for (const old of tx.invitation.all()) {
            if (old.endsAt <= serverNow) tx.invitation.delete(old.id);
          }
          return tx.invitation.scan().count() > INVITATIONS_MAX ? reject('too-many-invitations') : undefined;
        },
      },
    }),
    revokeInvitation: define({
      args: fields<{ id: string }>({ id: isToken }),
      check: (tx) => mustManage(roles, tx, tx.user),
      apply: (tx, { id }) => tx.invitation.delete(id),
    }),
    acceptInvitation: define({
      args: fields<{ workspace: string; secret: string; memberName: string }>({
        workspace: isWorkspaceId, secret: isToken, memberName: isName,
      }),
      spaces: ({ workspace }) => [workspaceSpace(workspace)],
      check: mustBeHome,
      // The guest's device cannot read the invitation, so only the server can decide.
      apply: () => undefined,
      server: {
        after: (tx, { workspace: id, secret, memberName }, { serverNow }) => {
          const there = tx.in(workspaceSpace(id));
          // A member who opens a link keeps the role, and leaves the link to its guest.
          if (there.member.has(tx.user ?? '')) return undefined;
          const workspace = there.workspace.get(id);
          const invitation = there.invitation.get(invitationId(secret));
          // A stranger also gets `forbidden` if there is no invitation at all.
          if (!workspace || !invitation || invitation.endsAt <= serverNow) return reject('forbidden');
          there.invitation.delete(invitation.id);
          return join(tx, workspace, memberName, invitation.role);
        },
      },
    }),
    setRole: define({
      args: fields<{ user: string; role: Role }>({ user: isToken, role: isRole }),
      check: (tx, { user }) => mayChangeMember(roles, tx, user),
      apply: (tx, { user, role }) => {
        if (!tx.member.has(user)) return reject('no-such-member');
        if (roles[role] !== 'manage') revokeInvitationsOf(tx, user);
        return tx.member.update(user, { role });
      },
    }),
    removeMember: define({
      args: fields<{ user: string }>({ user: isToken }),
      spaces: ({ user }) => [homeSpace(user)],
      check: (tx, { user }) => mayChangeMember(roles, tx, user),
      apply: (tx, { user }, { space }) => {
        tx.member.delete(user);
        revokeInvitationsOf(tx, user);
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
      return !tx.workspace.has(id) || !tx.invitation.scan().none() ? 'w' : undefined;
    },
  };
  return { roles, tables, mutations, access };
}

const isRight = (right: unknown): boolean => right === 'r' || right === 'rw' || right === 'manage';
const isName = (name: unknown): boolean =>
  typeof name === 'string' && name.trim() !== '' && name.length <= NAME_CHARS_MAX;
const isToken = (text: unknown): boolean =>
  typeof text === 'string' && text !== '' && text.length <= TOKEN_CHARS_MAX;

/** A schema for an object whose fields pass these tests. */
const fields = <Args>(
  tests: Record<keyof Args & string, (value: unknown) => boolean>,
): StandardSchemaV1<Args, Args> => ({
  '~standard': {
    version: 1,
    vendor: 'oxbow',
    validate(value) {
      const issues = Object.entries<(value: unknown) => boolean>(tests)
        .filter(([field, test]) => !test(Object(value)[field]))
        .map(([field]) => ({ path: [field], message: 'is missing, empty, too long or unknown' }));
      // reason: each field has passed its test.
      return issues.length > 0 ? { issues } : { value: value as Args };
    },
  },
});
