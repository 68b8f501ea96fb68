/** The page in which the benchmark prepares a search. */
import { indexedDb, memory, openReplica, server, type Replica, type Space } from '@oxbow/sdk';
import { prepareSearch, ranked } from '@oxbow/sdk/search';
import { app, type Page } from './search-app.js';

let replica: Replica<typeof app>;
let wiki: Space<typeof app>;

const searchPage = {
  /** Loads the space from the server into IndexedDB. */
  async load(url: string): Promise<void> {
    replica = await openReplica({ app, storage: indexedDb('wiki'), dev: false, sync: [server(url, { token: 'dev:ann' })] });
    await (await replica.open('wiki')).read(() => undefined, { timeoutMs: 120_000 });
    await replica.close({ discard: true });
  },
  async openStored(): Promise<void> {
    replica = await openReplica({ app, storage: indexedDb('wiki'), dev: false });
    wiki = await replica.open('wiki');
  },
  async writeUnsent(json: string): Promise<void> {
    const pages = JSON.parse(json) as Page[];
    replica = await openReplica({ app, storage: memory(), dev: false });
    wiki = await replica.open('wiki');
    for (let at = 0; at < pages.length; at += 100) await wiki.mutate.put(pages.slice(at, at + 100)).until('saved');
  },
  /** Returns the number of pages. The search would build whatever is still missing. */
  async prepareAndSearch(): Promise<number> {
    await prepareSearch(wiki, 'page', 'byWord');
    await new Promise((resolve) => setTimeout(resolve));
    if (wiki.query((tx) => ranked(tx.page.index('byWord').search('function return'))).length === 0) throw new Error('nothing was found');
    return wiki.query((tx) => tx.page.scan().count());
  },
};

declare global {
  interface Window { searchPage: typeof searchPage }
}
window.searchPage = searchPage;
