/** What app.ts builds on: workspaces with roles, files, and work for the backend. */
import { coordination } from '@oxbow/sdk/backend';
import { defineWorkspaces, workspaceRights, workspaceSpace } from '@oxbow/sdk/workspaces';

export const ROLES = { admin: 'manage', member: 'rw', viewer: 'r' } as const;
const workspaces = defineWorkspaces({ roles: ROLES });

export const base = {
  name: 'oxbow-app',
  tables: { ...workspaces.tables, ...coordination.tables },
  mutations: { ...workspaces.mutations, ...coordination.mutations },
  access: workspaces.access,
  files: { bytesMax: 10e6 },
};

/** A space is the data that is shared as a whole. This one has the app's rows of a workspace. */
export const teamSpace = (workspace: string) => workspaceSpace(workspace, 'team');
/** Mutations add the backend's work to this space. Users cannot read it. */
export const OUTBOX = 'outbox';
export const rightsOf = (user: string) => ({ ...workspaceRights(user), [OUTBOX]: 'w' as const });
