/**
 * The page of the tests with several tabs. It has a replica, with or without `tabs()`, and
 * functions that the test calls.
 */
import {
  destroyStorage, indexedDb, openReplica, OxbowError, server, tabs, type Replica, type Space,
} from '@oxbow/sdk';
import { tabsApp } from './tabs-app.js';

let replica: Replica<typeof tabsApp> | undefined;
let space: Space<typeof tabsApp> | undefined;
const receipts = new Map<string, ReturnType<Space<typeof tabsApp>['mutate']['add']>>();

// A frozen page cannot be asked, so other tabs read this.
document.addEventListener('freeze', () => localStorage.setItem(`frozen ${location.search}`, 'yes'));
document.addEventListener('resume', () => localStorage.removeItem(`frozen ${location.search}`));

function mustSpace(): Space<typeof tabsApp> {
  if (space === undefined) throw new Error('open first');
  return space;
}

function mustReplica(): Replica<typeof tabsApp> {
  if (replica === undefined) throw new Error('open first');
  return replica;
}

const tabsPage = {
  /**
   * Opens the replica. With `isAlone`, the page does not use `tabs()`, and waits until no other
   * page has the store open.
   */
  open: async (url: string, store: string, isAlone = false): Promise<string> => {
    const sync = [server(url, { token: 'dev:ann' }), ...(isAlone ? [] : [tabs()])];
    const storage = indexedDb(store, { waitForLock: isAlone });
    replica = await openReplica({ app: tabsApp, storage, sync });
    space = await replica.open('team', { wait: false });
    return replica.id;
  },
  /** Adds a word. Returns the stage of the update right after the call. */
  add: (id: string): string => {
    const receipt = mustSpace().mutate.add({ id });
    receipts.set(id, receipt);
    return receipt.stage;
  },
  stage: (id: string): string => receipts.get(id)?.stage ?? 'none',
  words: (): string[] => mustSpace().query((tx) => tx.word.all().map(({ id, times }) => `${id}*${times}`)),
  pending: (): string[] => mustSpace().pending().map(({ receipt }) => receipt?.stage ?? 'foreign'),
  /**
   * Adds a word in another space, which only this tab has open. Resolves when the update is saved.
   */
  addElsewhere: async (name: string, id: string): Promise<void> => {
    const other = await mustReplica().open(name, { wait: false });
    await other.mutate.add({ id }).until('saved');
  },
  /** The text of the file with all unsynced updates. */
  exported: async (): Promise<string> =>
    new TextDecoder().decode(await mustReplica().exportUnsynced()),
  keep: (): Promise<boolean> => mustReplica().keepStorage(),
  persisted: (): boolean | undefined => mustReplica().health.storage.persisted,
  storage: (): string => mustReplica().health.storage.status,
  offline: (): void => replica?.goOffline(),
  online: (): void => replica?.goOnline(),
  isOffline: (): boolean => replica?.offline ?? true,
  right: (): string | undefined => mustSpace().right,
  isOpen: (): boolean => space !== undefined,
  close: async (): Promise<void> => replica?.close({ discard: true }),
  /** Closes the replica and deletes its store. Returns `done`, or the code of the error. */
  signOut: async (store: string): Promise<string> => {
    await mustReplica().close({ discard: true });
    try {
      await destroyStorage(indexedDb(store));
      return 'done';
    } catch (error) {
      return error instanceof OxbowError ? error.code : String(error);
    }
  },
  /** The locks that a new tab would see. Once the site's data is cleared, that needs a frame. */
  locks: async (): Promise<string[]> => {
    const frame = document.documentElement.appendChild(document.createElement('iframe'));
    const { held = [] } = await (frame.contentWindow ?? window).navigator.locks.query();
    frame.remove();
    return held.map(({ name }) => name ?? '').sort();
  },
};

export type TabsPage = typeof tabsPage;

Object.assign(globalThis, { tabsPage });
