/**
 * The page of durability.long.test.ts. It has a replica in IndexedDB, and functions that the test
 * calls.
 */
import { indexedDb, openReplica, server, tabs, warnBeforeUnload } from '@oxbow/sdk';
import type { Replica, Space, StorageHealth } from '@oxbow/sdk';
import { keepOffline, type OfflineSpaces } from '@oxbow/sdk/offline';
import { notes } from './notes-app.js';

type App = typeof notes;

const reports: string[] = [];
let replica: Replica<App> | undefined;
let space: Space<App> | undefined;
let downloads: OfflineSpaces | undefined;

export interface Opening {
  readonly server?: string;
  readonly user?: string;
  readonly warn?: boolean;
  /** If true, the page uses `tabs()`, and shares its store with the other tabs of the profile. */
  readonly tabs?: boolean;
}

const page = {
  open: async (name: string, options: Opening = {}): Promise<void> => {
    const token = `dev:${options.user ?? 'ann'}`;
    replica = await openReplica({
      app: notes, storage: indexedDb(name, { waitForLock: true }), dev: true,
      sync: [
        ...(options.server === undefined ? [] : [server(options.server, { token })]),
        ...(options.tabs === true ? [tabs()] : []),
      ],
      onReport: (error) => reports.push(error.code),
    });
    if (options.warn === true) warnBeforeUnload(replica);
    space = await replica.open('team', { wait: false });
  },

  /** Writes a note for each id. Resolves when all of these updates have reached the stage. */
  write: async (ids: readonly string[], stage: 'local' | 'saved' | 'committed', text = 'x'): Promise<void> => {
    const receipts = ids.map((id) => mustSpace().mutate.write({ id, text }));
    await Promise.all(receipts.map((receipt) => receipt.until(stage)));
  },

  /** Makes an update that becomes a conflict. */
  refuse: async (id: string, text: string): Promise<void> => {
    await mustSpace().mutate.refuse({ id, text }).until('decided');
  },
  conflicts: (): number => mustSpace().conflicts.length,

  /** Like `write`, in another space, which is closed afterwards. */
  writeIn: async (name: string, id: string, stage: 'saved' | 'committed', text = 'x'): Promise<void> => {
    const other = await mustReplica().open(name, { wait: false });
    await other.mutate.write({ id, text }).until(stage);
    other.close();
  },

  countsIn: async (name: string): Promise<string[]> => (await mustReplica().open(name, { wait: false }))
    .query((tx) => tx.count.all().map(({ id, value }) => `${id}:${value}`)),

  keepOffline: (names: readonly string[]): void => {
    downloads = keepOffline(mustReplica(), names);
  },
  downloaded: (): number => downloads?.get().available ?? 0,
  downloadStall: (): string | undefined => downloads?.get().stalled?.code,

  goOffline: (): void => mustReplica().goOffline(),

  /** How often each note was written. */
  counts: (view: 'tentative' | 'committed' = 'tentative'): string[] =>
    mustSpace().query((tx) => tx.count.all().map(({ id, value }) => `${id}:${value}`), { view }),

  storage: (): StorageHealth => mustReplica().health.storage,
  unsaved: (): number => mustReplica().health.unsaved,
  unsynced: (): number => mustReplica().health.unsynced,
  stalled: (): string | undefined => mustSpace().health.stalled?.code,
  pending: (): number => mustSpace().pending().length,
  damage: (): string | undefined => mustSpace().health.damage?.code,
  damageText: (): string | undefined => mustSpace().health.damage?.message,
  keep: (): Promise<boolean> => mustReplica().keepStorage(),
  exportUnsynced: async (): Promise<string> =>
    new TextDecoder().decode(await mustReplica().exportUnsynced()),
  /** Returns the number of imported updates for each space. */
  importUnsynced: async (file: string): Promise<Readonly<Record<string, number>>> => {
    const imported = await mustReplica().importUnsynced(new TextEncoder().encode(file), { signedOnly: false });
    return Object.fromEntries(Object.entries(imported).map(([of, { length }]) => [of, length]));
  },
  reports: (): readonly string[] => reports,
  close: (): Promise<void> => mustReplica().close({ discard: true }),
};

function mustReplica(): Replica<App> {
  if (replica === undefined) throw new Error('No replica is open on this page');
  return replica;
}

function mustSpace(): Space<App> {
  if (space === undefined) throw new Error('No space is open on this page');
  return space;
}

export type DurabilityPage = typeof page;
Object.assign(globalThis, { durability: page });
