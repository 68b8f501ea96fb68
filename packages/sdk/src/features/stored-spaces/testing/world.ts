/** Devices with tabs, a server and a manual clock, for the tests of stored spaces. */
import { COLLECTIONS, type Storage, type Store } from '../../../drivers/storage/storage.js';
import { memory } from '../../../drivers/storage/storage-memory.js';
import { MemoryTabs } from '../../../drivers/testing/memory-tabs.js';
import { memoryTransport } from '../../../drivers/transport/transport-memory.js';
import { promised } from '../../../host/promised.js';
import { ManualClock, seededEntropy } from '../../../host/testing/manual-clock.js';
import { TestServer } from '../../../host/testing/test-server.js';
import { defineApp, mutation, table, unchecked } from '../../../model/index.js';
import type { SpaceId } from '../../../protocol/index.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import { assertReplicaAfterTurns } from '../../../replica/testing/invariants.js';
import { TabHost } from '../../tabs/tab-host.js';
import { forget } from '../forget.js';
import { discard, StoredSpaces } from '../stored-spaces.js';
import { stored } from '../stored.js';

export const app = defineApp({
  name: 'notes',
  version: 1,
  tables: { note: table<{ id: string; text?: string }>()({ key: 'id' }) },
  mutations: {
    put: mutation({
      args: unchecked<{ id: string; text?: string }>(),
      check: (_, { id }) => id !== 'refused',
      apply: (tx, note) => tx.note.put(note),
      inverse: ({ id }, { before }) => ({ name: 'put', args: before.note.get(id) ?? { id } }),
    }),
  },
  access: { tables: [], from: (space) => space.split('/')[0] ?? space, right: () => 'rw' },
});
export type Room = SpaceReplica<typeof app>;
type Shared = Storage & Required<Pick<Storage, 'share' | 'sharedName'>>;

// reason: test data may use any text as an id.
export const id = (name: string) => name as SpaceId;
export const ids = (room: Room) => room.query((tx) => tx.note.all().map((note) => note.id));

export function world() {
  const clock = new ManualClock();
  const server = new TestServer(app);
  const reports: string[] = [];
  let seed = 0;
  const pass = async (ms = 100): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 50) {
      clock.pass(50);
      // Each answer of the memory store comes in a later microtask.
      for (let i = 0; i < 30; i++) {
        clock.settle();
        await Promise.resolve();
      }
    }
  };
  const awaited = async <T>(promise: Promise<T>): Promise<T> => {
    const both = Promise.allSettled([promise, pass()]);
    return both.then(() => promise);
  };
  const device = () => {
    // reason: a memory storage can be shared.
    const storage = memory() as Shared;
    const tabs = new MemoryTabs();
    const tab = async () => {
      const host = new TabHost({
        app, clock, storage, entropy: seededEntropy(++seed), dev: true,
        transports: [memoryTransport({ clock, accept: server.accept })],
        onReport: ({ code }) => reports.push(code),
      }, tabs.tab((task) => void clock.after(0, task)), storage);
      const unsyncedAtStart = await awaited(promised<void>((done) => host.start(done))
        .then(() => host.unshared.unsynced));
      assertReplicaAfterTurns(host.machine);
      StoredSpaces.of(host);
      const open = (name = 'room') => awaited(promised<Room>((done) => host.open(name, done)));
      return {
        host, open, unsyncedAtStart,
        put: async (note: string, name = 'room', text = '') => {
          const receipt = (await open(name)).mutate('put', { id: note, text }, clock.now());
          await pass();
          return receipt;
        },
        close: (name = 'room') => {
          host.closeSpace(id(name));
          return pass();
        },
        forget: (name = 'room') => awaited(promised<void>((done) => forget(host, id(name), done))),
        discard: async (name = 'room') => {
          const discarded = promised<void>((done) => discard(host, id(name), done));
          await Promise.allSettled([discarded, pass(500)]);
          return discarded;
        },
        stored: () => awaited(promised<SpaceId[]>((done) => stored(host, done))),
        end: () => awaited(promised<void>((done) => host.close(done))),
      };
    };
    /** All records of the spaces. */
    const disk = async (): Promise<string> => {
      const store = await promised<Store>((done) => storage.share(done));
      const all = await Promise.all(COLLECTIONS.map((collection) => promised<readonly unknown[]>(
        (done) => store.read(collection, { from: '!', to: '~' }, done))));
      await promised<void>((done) => store.close(done));
      return all.flat().join('\n');
    };
    return { tab, disk, storage };
  };
  /** Another device writes a row with the text `secret`. */
  const fill = async (...names: string[]): Promise<void> => {
    const other = await device().tab();
    for (const name of names) await other.put('theirs', name, 'secret');
    await other.end();
  };
  return { clock, server, reports, pass, device, fill };
}
