/** The tables of workspaces. spaces.ts says which space has which rows. */
import { table } from '../../../model/index.js';
import { invitationTable } from './invitations.js';

/** Stands in the members' space, and in the home of each member. */
export interface WorkspaceRow {
  readonly id: string;
  readonly name: string;
  /** Set in the members' space once a manager has deleted it, until the backend erases it. */
  readonly isDeleted?: true;
}

export interface MemberRow<Role> {
  readonly user: string;
  /** Only for display: users choose it, and two may choose the same. */
  readonly name: string;
  readonly role: Role;
}

/**
 * Stands in the home of a former member. It lets the app tell the user what has happened, and it
 * lets `eraseUser` find the histories that still have the user's name.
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
