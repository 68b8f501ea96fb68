/** The app of 20 tables in Oxbow. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import type { Comment, Issue } from '../large/tracker.js';
import { CHILDREN, partOf, type Notice } from './rows.js';

const child = () => table<Comment>()({ key: 'id', indexes: { byIssue: ['issue', 'at'] } });

export const app = defineApp({
  name: 'tables', version: 1,
  tables: {
    issue: table<Issue>()({
      key: 'id',
      indexes: { byModified: ['modified'], byNumber: ['number'], byAssignee: ['assignee', 'modified'], byState: ['state', 'modified'] },
    }),
    notice: table<Notice>()({ key: 'id', indexes: { byUser: ['user', 'at'] } }),
    ...Object.fromEntries(CHILDREN.map((name) => [name, child()])) as object,
  },
  mutations: {
    fill: mutation({
      args: unchecked<{ name: string; from: number; to: number }>(),
      apply(tx, { name, from, to }, { space }) {
        const rows: { put(row: object): void } = Reflect.get(tx, name);
        for (let n = from; n < to; n++) {
          const row = partOf(space, name, n);
          if (row !== undefined) rows.put(row);
        }
      },
    }),
    rename: mutation({
      args: unchecked<{ id: string; title: string }>(),
      apply: (tx, { id, title }) => void tx.issue.update(id, { title }),
    }),
  },
});
