/** Invitation links, for any app whose members' spaces have a table `member` with roles. */
import {
  mutation, reject, table, type MutationContext, type ReadTx, type Rejection,
  type ServerContext,
} from '../../../model/index.js';
import { isRecoveringHistory, OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { builtIn, markMutations, type DefineBuiltIn } from './built-in.js';
import { fields, isName, isToken } from './fields.js';
import { isRoleOf, mustHaveManager, mustManage, type MembersTx, type Roles } from './roles.js';
import {
  homeSpace, invitationId, isJoinableId, membersSpaceOf, workspaceSpace,
} from './spaces.js';

/** An open invitation, as a row of the `invitation` table. */
export interface InvitationRow<Role> {
  readonly id: string;
  readonly role: Role;
  /** The manager who created it. */
  readonly by: string | null;
  /** When it expires, in milliseconds since 1970 on the server's clock. */
  readonly endsAt: number;
  /** The server's history in which it was made. Without one, it survives a restore. */
  readonly history?: string;
}

/** Someone who has accepted a valid invitation but is not a member yet. */
export interface Guest<Role> {
  /** The id of the workspace. */
  readonly workspace: string;
  readonly user: string;
  /** The display name that the guest chose. */
  readonly name: string;
  readonly role: Role;
}

/** The options of {@link defineInvitations}. */
export interface InvitationsOptions<Role extends string, AppTx> {
  readonly roles: Roles<Role>;
  /** How long an invitation can be accepted. Default: 7. */
  readonly invitationDays?: number;
  /**
   * The names of your own mutations that may read and write the home of any user. Each of them must
   * check whose home that is. Default: none.
   */
  readonly reachHomes?: readonly string[];
  /** Writes the member's rows. It runs on the server, and `tx` is that of the guest's home. */
  readonly join: (tx: AppTx, guest: Guest<Role>) => Rejection | void;
  /** Runs instead of `join` if the guest is a member already. It can repair the guest's home. */
  readonly rejoin?: (tx: AppTx, workspace: string) => void;
}

/** An app's declarations can spell out a type alias, but they couldn't name an interface here. */
type InvitationsTx = {
  readonly invitation: { all(): readonly InvitationRow<unknown>[]; delete(id: string): void };
};

const INVITATIONS_MAX = 100;
const DAY_MS = 86_400_000;

/**
 * Defines the table of invitations, which your app must name `invitation`. A rewind leaves it as it
 * is, because used and revoked links must not work again.
 */
export const invitationTable = <Role>() =>
  builtIn(table<InvitationRow<Role>>()({ key: 'id', rewind: false }));

/**
 * A restore ends all invitations, because nobody knows which were used after the backup. In a
 * recovery, they still admit the guests who had accepted them before the loss.
 */
function hasEnded(invitation: InvitationRow<unknown>, context: ServerContext): boolean {
  const { history } = context.recovered ?? context;
  return invitation.endsAt <= context.serverNow || (invitation.history ?? history) !== history;
}

/** Call it when a user stops managing, who could otherwise come back with a link. */
export const revokeAllOf = (tx: InvitationsTx, user: string): void => {
  for (const { id, by } of tx.invitation.all()) if (by === user) tx.invitation.delete(id);
};

export const mustBeHome = (
  { user }: { readonly user: string | null }, _args: unknown, { space }: MutationContext,
): true | Rejection => (user !== null && space === homeSpace(user)) || reject('home-only');

// reason: the app has a table `member`, whose other fields only the app knows.
const membersIn = (tx: object): MembersTx => tx as MembersTx;

/**
 * Returns the mutations `createInvitation`, `revokeInvitation` and `acceptInvitation`. Use it if
 * your app has its own membership tables instead of using `defineWorkspaces`.
 *
 * Errors: `bad-app`.
 */
export function defineInvitations<Role extends string, AppTx>(
  options: InvitationsOptions<Role, AppTx>,
) {
  mustKnowOptions('defineInvitations', options, {
    roles: true, invitationDays: true, reachHomes: true, join: true, rejoin: true,
  }, 'bad-app');
  const { roles, join, rejoin, invitationDays = 7 } = options;
  mustHaveManager(roles);
  if (!(invitationDays > 0)) throw new OxbowError('bad-app', 'Give `invitationDays` above 0.');
  type Tables = { invitation: ReturnType<typeof invitationTable<Role>> };
  const define: DefineBuiltIn<Tables> = mutation<Tables>();
  const mutations = {
    createInvitation: define({
      args: fields<{ id: string; role: Role }>({ id: isToken, role: isRoleOf(roles) }),
      check: (tx) => mustManage(roles, membersIn(tx), tx.user),
      apply: (tx, { id, role }) =>
        tx.invitation.put({ id, role, by: tx.user, endsAt: tx.now + invitationDays * DAY_MS }),
      server: {
        after: (tx, { id }, context) => {
          const { serverNow, recovered } = context;
          const { history } = recovered ?? context;
          const endsAt = Math.min(serverNow, recovered?.at ?? Infinity) + invitationDays * DAY_MS;
          tx.invitation.update(id, history === undefined ? { endsAt } : { endsAt, history });
          const mayGuestsReturn = isRecoveringHistory(context.history ?? '');
          for (const old of tx.invitation.all()) {
            const isUseless = mayGuestsReturn ? old.endsAt <= serverNow : hasEnded(old, context);
            if (isUseless) tx.invitation.delete(old.id);
          }
          return tx.invitation.scan().count() > INVITATIONS_MAX ? reject('too-many-invitations') : undefined;
        },
      },
    }),
    revokeInvitation: define({
      args: fields<{ id: string }>({ id: isToken }),
      check: (tx) => mustManage(roles, membersIn(tx), tx.user),
      apply: (tx, { id }) => tx.invitation.delete(id),
    }),
    acceptInvitation: define({
      args: fields<{ workspace: string; secret: string; memberName: string }>({
        workspace: isJoinableId, secret: isToken, memberName: isName,
      }),
      spaces: ({ workspace }) => [workspaceSpace(workspace)],
      check: mustBeHome,
      // The guest's device cannot read the invitation, so only the server can decide.
      apply: () => undefined,
      server: {
        after: (tx, { workspace, secret, memberName: name }, context) => {
          const [there, user] = [tx.in(workspaceSpace(workspace)), tx.user ?? ''];
          // reason: a transaction has all tables of the app.
          const home = tx as AppTx;
          // A member who opens a link keeps the role, and leaves the link to its guest.
          if (membersIn(there).member.get(user) !== undefined) return rejoin?.(home, workspace);
          const invitation = there.invitation.get(invitationId(secret));
          // A stranger also gets `forbidden` if there is no invitation at all.
          if (!invitation || hasEnded(invitation, context)) return reject('forbidden');
          // A rewind may have taken the role from the manager who has made the link.
          if (mustManage(roles, membersIn(there), invitation.by) !== true) return reject('forbidden');
          there.invitation.delete(invitation.id);
          return join(home, { workspace, user, name, role: invitation.role });
        },
      },
    }),
  };
  markMutations(mutations, roles, options.reachHomes);
  return {
    mutations,
    /**
     * The answer of `access.right` for a stranger: `w` for `acceptInvitation` alone, to a members'
     * space with an invitation. Pass on the last two parameters of `right`. Errors: `bad-app`.
     */
    guestRight(
      tx: Pick<ReadTx<Tables>, 'invitation'>, ...asked: [space: string, via: string | undefined]
    ): 'w' | undefined {
      if (asked.length < 2) {
        throw new OxbowError('bad-app', 'Pass the fourth parameter of `access.right` on: guestRight(tx, space, via).');
      }
      const [space, via] = asked;
      if (via !== 'acceptInvitation' || space !== membersSpaceOf(space)) return undefined;
      return tx.invitation.scan().none() ? undefined : 'w';
    },
    /** Call it when a user stops managing, who could otherwise come back with a link. */
    revokeAllOf,
  };
}
