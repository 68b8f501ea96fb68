/** The tracker with Oxbow, which gets its rows from a real server. */
import { indexedDb, openReplica, server, tabs, type Replica, type Space } from '@oxbow/sdk';
import { app } from './app.js';
import { install } from './page.js';
import { renamesOf } from './tracker.js';

const EDITS = 500;
const EDITED_ISSUES = 15_000;

let replica: Replica<typeof app>;
let space: Space<typeof app>;

async function sync(): Promise<void> {
  replica.goOnline();
  await space.read(() => undefined, { timeoutMs: 900_000 });
  // An update is saved after everything that came before it.
  await space.mutate.fill({ from: 0, to: 0 }).until('saved');
}

install({
  async open(url) {
    replica = await openReplica({ app, user: 'ann', dev: false, offline: true, storage: indexedDb('tracker'), sync: [server(url, { token: 'dev:ann' }), tabs()] });
    space = await replica.open('team');
  },
  sync,
  catchUp: sync,
  newest: async (count) => space.query((tx) => tx.issue.index('byModified').reverse().limit(count).all()),
  thread: async (id) => space.query((tx) => [tx.issue.get(id), ...tx.comment.index('byIssue').get(id).all()] as const),
  commentCounts: async (ids) => space.query((tx) => ids.map((id) => tx.comment.index('byIssue').get(id).count())),
  async edit() {
    replica.goOffline();
    for (const rename of renamesOf(EDITED_ISSUES, 2 * EDITS)) await space.mutate.rename(rename).until('saved');
  },
  close: () => replica.close({ discard: true }),
});
