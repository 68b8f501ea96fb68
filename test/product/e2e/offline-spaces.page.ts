/** The page of offline-spaces.browser.long.test.ts. */
import { destroyStorage, indexedDb, openReplica, server, tabs, type Replica } from '@oxbow/sdk';
import { keepOffline, type OfflineSpaces } from '@oxbow/sdk/offline';
import { wikiApp } from './offline-spaces-app.js';

let replica: Replica<typeof wikiApp>;
let kept: OfflineSpaces;
const reports: string[] = [];

const wiki = {
  reports,
  async start(url: string, offline: boolean): Promise<void> {
    replica = await openReplica({
      app: wikiApp, storage: indexedDb('wiki'), offline, dev: false,
      sync: [server(url, { token: 'dev:bob' }), tabs()], onReport: ({ code }) => reports.push(code),
    });
  },
  keep(count: number): void {
    kept = keepOffline(replica, Array.from({ length: count }, (_, n) => `page/${n}`));
  },
  signOut: () => destroyStorage(indexedDb('wiki')),
  progress: () => kept.get(),
  whenCurrent: () => kept.whenCurrent(),
  setOnline: (isOnline: boolean) => (isOnline ? replica.goOnline() : replica.goOffline()),
  async textsOf(name: string): Promise<string[]> {
    const space = await replica.open(name, { wait: false });
    const texts = space.query((tx) => tx.block.all().map(({ text }) => text));
    space.close();
    return texts;
  },
};

export type WikiPage = typeof wiki;
Object.assign(globalThis, { wiki });
