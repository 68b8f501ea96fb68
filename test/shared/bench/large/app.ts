/** The tracker as an app of Oxbow. */
import { defineApp, mutation, table, unchecked, type Tx } from '@oxbow/sdk';
import { commentOf, issueOf, type Comment, type Issue } from './tracker.js';

const tables = {
  issue: table<Issue>()({
    key: 'id',
    indexes: { byModified: ['modified'], byNumber: ['number'], byAssignee: ['assignee', 'modified'], byState: ['state', 'modified'] },
  }),
  comment: table<Comment>()({ key: 'id', indexes: { byIssue: ['issue', 'at'] } }),
};
type TrackerTx = Tx<typeof tables>;

export const app = defineApp({
  name: 'tracker', version: 1, tables,
  mutations: {
    fill: mutation({
      args: unchecked<{ from: number; to: number }>(),
      apply(tx: TrackerTx, { from, to }) {
        for (let n = from; n < to; n++) {
          tx.issue.put(issueOf(n), { overwrite: true });
          tx.comment.put(commentOf(n), { overwrite: true });
        }
      },
    }),
    rename: mutation({
      args: unchecked<{ id: string; title: string }>(),
      apply: (tx: TrackerTx, { id, title }) => void tx.issue.update(id, { title }),
    }),
    say: mutation({ args: unchecked<Comment>(), apply: (tx: TrackerTx, comment) => void tx.comment.put(comment, { overwrite: true }) }),
  },
});
