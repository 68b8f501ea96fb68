/** The tables of workspaces. spaces.ts says which space has which rows. */
import { table } from '../../../model/index.js';
import { invitationTable } from './invitations.js';

/** A workspace, as a row in its members' space and in each member's home space. */
export interface WorkspaceRow {
  readonly id: string;
  readonly name: string;
  /** Set in the members' space once a manager has deleted it, until the backend erases it. */
  readonly isDeleted?: true;
}

/** One member of a workspace, as a row of the `member` table. */
export interface MemberRow<Role> {
  readonly user: string;
  /** A display name only. Users choose it themselves, so two of them may have the same one. */
  readonly name: string;
  readonly role: Role;
}

/**
 * The row that a workspace leaves behind in a former member's home space. It lets your app tell the
 * user what happened, and lets `eraseUser` find the histories that still contain their name.
 */
export interface FormerWorkspaceRow {
  readonly id: string;
  /** Absent if the user has left, or has called `dismissNotice`. */
  readonly notice?: { readonly reason: 'removed' | 'deleted'; readonly name: string };
}

export const workspaceTables = <Role extends string>() => ({
  workspace: table<WorkspaceRow>()({ key: 'id' }),
  formerWorkspace: table<FormerWorkspaceRow>()({ key: 'id' }),
  member: table<MemberRow<Role>>()({ key: 'user' }),
  invitation: invitationTable<Role>(),
});

export type WorkspaceTables<Role extends string = string> =
  ReturnType<typeof workspaceTables<Role>>;
