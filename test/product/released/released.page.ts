/**
 * The page of released.browser.test.ts. It has a replica in IndexedDB, with or without `tabs()`. It
 * can also export everything that the browser stores for the site, and write it back.
 */
import { indexedDb, openReplica, server, tabs, type Replica } from '@oxbow/sdk';
import { app } from './app.js';
import { Author } from './author.js';
import { contentsOf, type Contents } from './contents.js';
import { readDatabase, writeDatabase, type StoredDatabase } from './stored-database.js';

/** Everything that a browser stores for a site: the database, and the entries of `localStorage`. */
export interface StoredSite {
  readonly database: StoredDatabase;
  readonly localStorage: Readonly<Record<string, string>>;
}

export interface PageOptions {
  readonly name: string;
  readonly urls: readonly string[];
  readonly withTabs: boolean;
  readonly offline?: boolean;
}

let replica: Replica<typeof app>;
let author: Author;
let authorName: string;

const releasedPage = {
  open: async ({ name, urls, withTabs, offline = false }: PageOptions): Promise<void> => {
    const sync = [server(urls, { token: `dev:${name}` }), ...(withTabs ? [tabs()] : [])];
    replica = await openReplica({ app, storage: indexedDb('rooms'), sync, offline });
    author = await Author.open(name, replica);
    authorName = name;
  },
  bookOnline: (): Promise<void> => author.bookOnline(),
  clash: (): Promise<void> => author.clash(),
  writeOffline: (): Promise<void> => author.writeOffline(),
  contents: (): Promise<Contents> => contentsOf(replica, authorName),
  goOnline: (): void => replica.goOnline(),
  close: (): Promise<void> => replica.close({ discard: true }),
  stored: async (): Promise<StoredSite> => (
    { database: await readDatabase('oxbow/rooms'), localStorage: { ...localStorage } }
  ),
  fill: async ({ database, localStorage: entries }: StoredSite): Promise<void> => {
    await writeDatabase(database);
    for (const [key, value] of Object.entries(entries)) localStorage.setItem(key, value);
  },
};

export type ReleasedPage = typeof releasedPage;

Object.assign(globalThis, { releasedPage });
