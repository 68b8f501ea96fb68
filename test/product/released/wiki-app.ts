/**
 * The fourth app with which released builds have written data. It has workspaces, ranks and shared
 * text, which came with version 0.4. Never change it, because that data must still fit.
 */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { place } from '@oxbow/sdk/order';
import { textMutation, textTable } from '@oxbow/sdk/text';
import { defineWorkspaces } from '@oxbow/sdk/workspaces';

const workspaces = defineWorkspaces({ roles: { admin: 'manage', member: 'rw', viewer: 'r' } });

const tables = {
  ...workspaces.tables,
  page: table<{ readonly id: string; readonly rank: string }>()({ key: 'id', indexes: { byRank: ['rank'] } }),
  body: textTable(),
};

export const wiki = defineApp({
  name: 'wiki',
  version: 1,
  access: workspaces.access,
  tables,
  mutations: {
    ...workspaces.mutations,
    /** Adds a page or moves it. Without `after`, the page goes to the end. */
    placePage: mutation({
      args: unchecked<{ readonly id: string; readonly after?: string | null }>(),
      apply: (tx, placement) => tx.page.put({ id: placement.id, rank: place(tx.page, 'byRank', [], placement) }),
    }),
    write: textMutation<typeof tables>()({ table: 'body', allow: (tx, id) => tx.page.has(id) }),
  },
});
