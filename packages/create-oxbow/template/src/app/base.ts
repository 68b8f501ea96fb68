/** The parts that app.ts builds on: workspaces with roles and links, files, and backend tasks. */
import { mutation } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import { defineWorkspaces, workspaceRights, workspaceSpace } from '@oxbow/sdk/workspaces';
import * as z from 'zod';
import { withShareLinks } from '../sharing/links.ts';

export const ROLES = { admin: 'manage', member: 'rw', viewer: 'r' } as const;
export type Role = keyof typeof ROLES;

const workspaces = withShareLinks(defineWorkspaces({ roles: ROLES }));

/** Changes the user's own name in a list of members. A guest gets their name when they sign up. */
const setMemberName = mutation<typeof workspaces.tables>()({
  args: z.object({ name: z.string().trim().min(1).max(100) }),
  check: (tx) => tx.member.has(tx.user ?? ''),
  apply: (tx, { name }) => tx.member.update(tx.user ?? '', { name }),
  // The list of members gives rights, so a mutation that writes to it must say who may call it.
  server: { authorize: (tx) => tx.member.has(tx.user ?? '') },
});

export const base = {
  name: 'oxbow-app',
  tables: { ...workspaces.tables, ...coordination.tables },
  mutations: { ...workspaces.mutations, ...coordination.mutations, setMemberName },
  // After a restore, even a removed member's device can then send their recent work again.
  access: { ...workspaces.access, keepOwnUpdatesDays: 7 },
  files: { bytesMax: 10_000_000 },
};

/** A space is a set of rows that is synced as a whole. This one holds a workspace's own data. */
export function teamSpace(workspace: string): string {
  return workspaceSpace(workspace, 'team');
}

/** Mutations queue tasks for the backend in this space, which users cannot read. */
export const OUTBOX = 'outbox';

/** The rights in a user's token. Access to a workspace depends on its list of members. */
export function rightsOf(user: string) {
  return { ...workspaceRights(user), [OUTBOX]: 'w' as const };
}
