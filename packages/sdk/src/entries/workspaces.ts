/** Workspaces with members, roles and invitation links: docs/features/workspaces.md. */
export {
  acceptInvitation, createInvitation, foundWorkspace, renameWorkspace,
} from '../features/workspaces/calls.js';
export { defineWorkspaces } from '../features/workspaces/machine/definition.js';
export type { WorkspacesOptions } from '../features/workspaces/machine/definition.js';
export type {
  FormerWorkspaceRow, MemberRow, WorkspaceRow,
} from '../features/workspaces/machine/tables.js';
export { defineInvitations, invitationTable } from '../features/workspaces/machine/invitations.js';
export type {
  Guest, InvitationRow, InvitationsOptions,
} from '../features/workspaces/machine/invitations.js';
export { mayChangeMember, memberRight, mustManage } from '../features/workspaces/machine/roles.js';
export type { Roles } from '../features/workspaces/machine/roles.js';
export {
  homeSpace, membersSpaceOf, workspaceId, workspaceRights, workspaceSpace,
} from '../features/workspaces/machine/spaces.js';
