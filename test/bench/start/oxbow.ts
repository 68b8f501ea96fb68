/** The start of the app with Oxbow, which gets its rows from a real server. */
import { indexedDb, openReplica, server, tabs, type Replica, type Space } from '@oxbow/sdk';
import { installSteps, rest } from '../large/page.js';
import { app } from './app.js';
import { LISTED, screenOf, USER } from './rows.js';

let replica: Replica<typeof app>;
let space: Space<typeof app>;

installSteps({
  async open(url) {
    replica = await openReplica({ app, user: 'ann', dev: false, offline: true, storage: indexedDb('tables'), sync: [server(url, { token: 'dev:ann' }), tabs()] });
    space = await replica.open('team');
    return space.query((tx) => {
      const issues = tx.issue.index('byModified').reverse().limit(LISTED).all();
      const people = issues.map(({ assignee }) => tx.person.get(assignee));
      return screenOf(issues, people, tx.issue.index('byAssignee').get(USER).count());
    });
  },
  async sync() {
    replica.goOnline();
    await space.read(() => undefined, { timeoutMs: 900_000 });
  },
  rest,
  close: () => replica.close(),
});
