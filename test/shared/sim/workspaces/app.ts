/** The app of a run with workspaces, and the spaces of its one workspace. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { defineWorkspaces, homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { workspaceId } from '../../../../packages/sdk/src/features/workspaces/machine/spaces.js';
import type { app } from '../clients/app.js';

export const ROLES = { admin: 'manage', editor: 'rw', viewer: 'r' } as const;
export type Role = keyof typeof ROLES;

/** Invitations last so briefly that some of them expire during a run. */
export const INVITATION_MS = 1_200;
const DAY_MS = 86_400_000;

export const FOUNDER = 'staff1';
export const STAFF: readonly string[] = [FOUNDER, 'staff2', 'staff3'];
export const NONCE = 'first';
export const WORKSPACE = workspaceId(homeSpace(FOUNDER), NONCE);
export const MEMBERS_SPACE = workspaceSpace(WORKSPACE);
export const CONTENT_SPACE = workspaceSpace(WORKSPACE, 'main');
export const WORKSPACE_SPACES: readonly string[] = [...STAFF.map(homeSpace), MEMBERS_SPACE, CONTENT_SPACE];

const { tables, mutations, access } = defineWorkspaces({ roles: ROLES, invitationDays: INVITATION_MS / DAY_MS });

export type WorkspaceTables = typeof tables;

const memo = table<{ readonly id: string }>()({ key: 'id' });
const define = mutation<WorkspaceTables & { memo: typeof memo }>();

/** The obvious code of an app, without any rule. */
const careless = {
  promote: define({
    args: unchecked<object>(),
    check: (tx) => tx.member.has(tx.user ?? ''),
    apply: (tx) => tx.member.update(tx.user ?? '', { role: 'admin' }),
  }),
  leaveMemo: define({
    args: unchecked<{ to: string }>(),
    spaces: ({ to }) => [to],
    apply: (tx, { to }) => tx.in(to).memo.put({ id: tx.user ?? '' }, { overwrite: true }),
  }),
};

/** Workspaces bring their own table `member`, so they cannot meet the rule of members.ts. */
export function withWorkspaces(base: typeof app): typeof app {
  const added = defineApp({
    name: base.name, version: base.version, minVersion: base.minVersion, access,
    tables: { ...base.tables, ...tables, memo }, mutations: { ...mutations, ...careless },
  });
  // reason: it has all tables and mutations of `base`, and only the staff use the table `member`.
  return { ...added, definitions: new Map([...base.definitions, ...added.definitions]) } as unknown as typeof app;
}
