/** The page of files.browser.long.test.ts and files-peers.browser.long.test.ts. */
import {
  destroyStorage, indexedDb, openReplica, server, tabs, warnBeforeUnload, type Replica,
} from '@oxbow/sdk';
import { files, type Files } from '@oxbow/sdk/files';
import { peers } from '@oxbow/sdk/peers';
import { album, type Album } from '../../features/files/album-app.js';

let opened: { replica: Replica<Album>; photos: Files<Album> } | undefined;
const reports: string[] = [];

function must(): NonNullable<typeof opened> {
  if (opened === undefined) throw new Error('No replica is open on this page');
  return opened;
}

/** Random, because browsers compress what they store. */
function noise(size: number): Blob {
  const part = (): Uint8Array<ArrayBuffer> => crypto.getRandomValues(new Uint8Array(65_536));
  return new Blob(Array.from({ length: Math.ceil(size / 65_536) }, part)).slice(0, size);
}

async function digestOf(content: Blob | Response): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest('SHA-256', await content.arrayBuffer())).join();
}

const page = {
  reports,
  must,
  async open(user: string, url: string, offline: boolean, hasPeers = false): Promise<void> {
    const replica = await openReplica({
      app: album, storage: indexedDb(user, { persist: false }), offline,
      sync: [server(url, { token: `dev:${user}` }), tabs(), ...hasPeers ? [peers()] : []],
      onReport: ({ code }) => reports.push(code),
    });
    warnBeforeUnload(replica, { while: 'unsynced' });
    opened = { replica, photos: files(await replica.open('team', { wait: false })) };
  },
  async add(size: number): Promise<{ id: string; digest: string }> {
    const blob = noise(size);
    return { id: await must().photos.add(blob), digest: await digestOf(blob) };
  },
  async name(photo: string): Promise<void> {
    (await must().replica.open('team', { wait: false })).mutate.put({ id: photo, photo });
  },
  /** Reads the file through its URL. */
  async digest(id: string): Promise<string> {
    const { url, release } = await must().photos.url(id, { timeoutMs: 30_000 });
    return digestOf(await fetch(url)).finally(release);
  },
  wouldWarn: (): boolean => !dispatchEvent(new Event('beforeunload', { cancelable: true })),
  async signOut(user: string): Promise<string[]> {
    await must().replica.close({ discard: true });
    await destroyStorage(indexedDb(user));
    return (await indexedDB.databases()).flatMap(({ name = '' }) => (name.includes(user) ? name : []));
  },
};

export type FilesPage = typeof page;
Object.assign(globalThis, { album: page });
