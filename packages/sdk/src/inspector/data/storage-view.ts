/** What the store holds, its health, and when it was last written. */
import type { StorageHealth } from '../../api/health.js';
import type { Inspection } from '../../api/inspection.js';
import { COLLECTIONS, type Collection, type Store } from '../../drivers/storage/storage.js';
import {
  leaderTabView, type LeaderTabView, type StoreView,
} from '../../features/tabs/leader-tab-view.js';
import type { OxbowError } from '../../protocol/index.js';

/** The health and the contents of the replica's store. */
export interface StorageView extends StorageHealth, StoreView {
  /** How many of your updates exist only on this device. */
  readonly unsynced: number;
  /** How many of these are not on its disk yet. */
  readonly unsaved: number;
}

/** The records in the store by space. Records that belong to no space have an empty name. */
export interface StoreContents {
  readonly spaces: readonly {
    readonly space: string;
    readonly collections: Readonly<Record<Collection, Amount>>;
  }[];
}

/** How many records a collection has, and how large they are. */
export interface Amount {
  readonly records: number;
  /** The length of all keys and values in UTF-16 code units. */
  readonly chars: number;
}

/**
 * `seen` is the description of the store by the tab that has the disk. Undefined if this is that
 * tab, or if it has not answered yet.
 */
export function storageOf(inspection: Inspection, seen: LeaderTabView | undefined): StorageView {
  const { health } = inspection;
  const { store } = seen ?? leaderTabView(inspection);
  return { ...health.storage, ...store, unsynced: health.unsynced, unsaved: health.unsaved };
}

const ALL = { from: '', to: '\uffff' };
const NOTHING: Amount = { records: 0, chars: 0 };
const EMPTY: Readonly<Record<Collection, Amount>> = {
  meta: NOTHING, updates: NOTHING, entries: NOTHING, pages: NOTHING,
};

/**
 * Reads the whole store once, which takes as long as opening it. Errors: `store-closed`,
 * `store-lost`, `store-failed`.
 */
export async function contentsOf({ host }: Inspection): Promise<StoreContents> {
  const [store, end] = await new Promise<readonly [Store | undefined, () => void]>((resolve) => {
    host.beside((opened, close) => resolve([opened, close]));
  });
  try {
    return await countedIn(store);
  } finally {
    end();
  }
}

async function countedIn(store: Store | undefined): Promise<StoreContents> {
  const bySpace = new Map<string, Readonly<Record<Collection, Amount>>>();
  for (const collection of store === undefined ? [] : COLLECTIONS) {
    const records = await new Promise<readonly (readonly [string, string])[]>((resolve, reject) => {
      store?.read(collection, ALL, (read) => {
        if (read.ok) resolve(read.value);
        else reject(read.error satisfies OxbowError);
      });
    });
    for (const [key, value] of records) {
      const space = key.includes('\u0000') ? key.slice(0, key.indexOf('\u0000')) : '';
      const amounts = bySpace.get(space) ?? EMPTY;
      const { records: count, chars } = amounts[collection];
      const amount = { records: count + 1, chars: chars + key.length + value.length };
      bySpace.set(space, { ...amounts, [collection]: amount });
    }
  }
  const spaces = [...bySpace].map(([space, collections]) => ({ space, collections }));
  return { spaces: spaces.sort((a, b) => (a.space < b.space ? -1 : 1)) };
}
