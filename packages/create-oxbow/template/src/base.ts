/** What app.ts builds on: workspaces with roles, files, and work for the backend. */
import { coordination } from '@oxbow/sdk/backend';
import { defineWorkspaces, workspaceRights, workspaceSpace } from '@oxbow/sdk/workspaces';

export const ROLES = { admin: 'manage', member: 'rw', viewer: 'r' } as const;
export type Role = keyof typeof ROLES;

const workspaces = defineWorkspaces({ roles: ROLES });

export const base = {
  name: 'oxbow-app',
  tables: { ...workspaces.tables, ...coordination.tables },
  mutations: { ...workspaces.mutations, ...coordination.mutations },
  access: workspaces.access,
  files: { bytesMax: 10_000_000 },
};

/** A space is data that is shared as a whole. This one has the app's rows of a workspace. */
export function teamSpace(workspace: string): string {
  return workspaceSpace(workspace, 'team');
}

/** Mutations add the backend's work to this space. Users cannot read it. */
export const OUTBOX = 'outbox';

/** The rights in a user's token. The rows of each workspace decide about its spaces. */
export function rightsOf(user: string) {
  return { ...workspaceRights(user), [OUTBOX]: 'w' as const };
}
