/** The start of the app with Oxbow, which gets its rows from a real server. */
import { indexedDb, openReplica, server, tabs, type Replica, type Space } from '@oxbow/sdk';
import { installSteps, rest } from '../large/page.js';
import { app } from './app.js';
import { LISTED_ISSUES, LISTED_NOTICES, screenOf, USER } from './rows.js';

/** The first screen needs only the space `first`, but the device also stores the `others`. */
export function startWith(first: string, ...others: readonly string[]): void {
  let replica: Replica<typeof app>;
  let space: Space<typeof app>;

  async function sync(): Promise<void> {
    replica.goOnline();
    for (const one of [space, ...await Promise.all(others.map((name) => replica.open(name)))]) {
      await one.read(() => undefined, { timeoutMs: 900_000 });
    }
  }

  installSteps({
    async open(url) {
      replica = await openReplica({ app, user: 'ann', dev: false, offline: true, storage: indexedDb('tables'), sync: [server(url, { token: 'dev:ann' }), tabs()] });
      space = await replica.open(first);
      return space.query((tx) => screenOf(
        tx.issue.index('byModified').reverse().limit(LISTED_ISSUES).all(),
        tx.notice.index('byUser').get(USER).reverse().limit(LISTED_NOTICES).all(),
      ));
    },
    sync,
    catchUp: sync,
    rest,
    close: () => replica.close({ discard: true }),
  });
}
