/**
 * Checks two promises. Today's code opens everything that released builds have stored, and clients
 * of the last release work with today's server. Each folder beside this file has the data of one
 * released build, and is named after its commit (write.ts).
 */
import 'fake-indexeddb/auto';
import { IDBFactory } from 'fake-indexeddb';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { restoreData } from '../../../packages/server/src/backup/backup-data.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { app } from './app.js';
import { Author } from './author.js';
import { buildsWith } from './accounts-scene.js';
import { isInThisRun, LAST_RELEASE, releasedSdk } from './builds.js';
import { contentsOf, rowsOf } from './contents.js';
import { COMMITS, committedRows, conflictsOf, homeRows, storedContents } from './expected.js';
import { unpackFolder } from './packed-folder.js';
import type { StoredSite } from './released.page.js';
import { startCluster, startNode, type Servers } from './servers.js';
import { writeDatabase } from './stored-database.js';

type Replica = sdk.Replica<typeof app>;
type Sdk = typeof sdk & { readonly app: typeof app };

const WAIT = { timeout: 20_000, interval: 20 };
const ALL = ['ann', 'bob', 'cem'];
/** Before a first download, the server stores the outcomes of rejected bookings in one commit. */
const OF_OUTCOMES = 1;

let folder = '';
/**
 * Replicas and servers that a test has started. They are closed after the test, the last one first.
 */
let started: { close(): Promise<void> }[] = [];
/** The errors that today's replicas reported. */
let reports: sdk.OxbowError[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-released-'));
  [started, reports] = [[], []];
  indexedDB = new IDBFactory();
});
afterEach(async () => {
  for (const one of started.reverse()) await one.close();
  rmSync(folder, { recursive: true, force: true });
  expect(reports).toEqual([]);
});

describe.each(buildsWith('node.gz').filter(isInThisRun))('the data that build %s stored:', (build) => {
  const stored = (name: string): string => join(import.meta.dirname, build, name);

  async function browserStore(dump: string): Promise<sdk.Storage> {
    // reason: `write.ts` has written the file in this form.
    const { database } = JSON.parse(readFileSync(stored(dump), 'utf8')) as StoredSite;
    await writeDatabase(database);
    return sdk.indexedDb('rooms');
  }
  function fileStore(): sdk.Storage {
    unpackFolder(stored('file-replica.gz'), join(folder, 'replica'));
    return sdk.file(join(folder, 'replica'));
  }
  function node(packed = 'node.gz'): Promise<Servers> {
    unpackFolder(stored(packed), join(folder, 'node'));
    return running(startNode(join(folder, 'node')));
  }

  test.each([
    ['an IndexedDB store', 'ann', () => browserStore('browser.json')],
    ['an IndexedDB store that tabs share', 'bob', () => browserStore('browser-tabs.json')],
    ['a file store', 'cem', () => fileStore()],
  ])('%s opens whole, and its unsent updates are committed once', async (_, name, storage) => {
    const { urls } = await node();
    const before = ALL.slice(0, ALL.indexOf(name));
    const store = await storage();
    const replica = await open(name, store, urls);
    const held = await contentsOf(replica, name);
    expect(held).toEqual({ replica: replica.id, ...storedContents(name, before) });

    replica.goOnline();
    await sent(replica, name);
    const now = await contentsOf(replica, name);
    const others = ALL.filter((other) => other !== name);
    expect(now.team).toMatchObject({
      csn: ALL.length * COMMITS + 3,
      committed: committedRows(others, [name]),
      shown: committedRows(others, [name]),
      conflicts: conflictsOf(name, before.length * COMMITS),
      receipts: held.team.receipts.map((receipt) => receipt.replace('saved', 'committed')),
    });
    expect(now.home).toMatchObject({ csn: 1, committed: homeRows(name), receipts: ['1 book committed applied'] });
    await replica.close({ discard: true });

    expect(await rowsAt(urls, 'team')).toEqual(now.team.committed);
    expect(await rowsAt(urls, `home-of-${name}`)).toEqual(now.home.committed);
    expect(await contentsOf(await open(name, store), name)).toEqual(now);
  });

  test.each([['stopped', 'node.gz'], ['killed', 'node-killed.gz']])(
    'a server that was %s starts with all rows, and its next commit has the next number', async (_, packed) => {
      const { urls } = await node(packed);
      expect(await rowsAt(urls, 'team')).toEqual(committedRows(ALL));
      expect(await commitOne(urls)).toBe(ALL.length * COMMITS + OF_OUTCOMES + 1);
    },
  );

  test('a cluster of three starts with all rows, and goes on when one node is closed', async () => {
    unpackFolder(stored('cluster.gz'), folder);
    const { urls, all } = await running(startCluster(folder));
    expect(await rowsAt(urls, 'team')).toEqual(committedRows(['eve']));
    expect(await commitOne(urls)).toBe(COMMITS + OF_OUTCOMES + 1);
    await all[0]?.close();
    expect(await rowsAt(urls, 'team')).toHaveLength(committedRows(['eve']).length + 1);
  });

  test('a backup can be restored, and a replica from before the restore loses nothing', async () => {
    const report = await restoreData(stored('node.backup'), join(folder, 'restored'));
    expect(report).toMatchObject({ spaces: 1, caution: undefined });
    const { urls } = await running(startNode(join(folder, 'restored')));
    expect(await rowsAt(urls, 'team')).toEqual(committedRows(ALL));
    const replica = await open('cem', fileStore(), urls);
    replica.goOnline();
    await sent(replica, 'cem');
    const { team } = await contentsOf(replica, 'cem');
    expect(team.committed).toEqual(committedRows(['ann', 'bob'], ['cem']));
    expect(team.conflicts).toEqual(conflictsOf('cem', 2 * COMMITS));
  });

  test('a bundle shows the rows, and the updates that its author had not sent', async () => {
    const team = await (await open('fay', sdk.memory())).open('team');
    await team.importBundle(readFileSync(stored('team.bundle')));
    expect(team.summary().csn).toBe(ALL.length * COMMITS);
    expect(rowsOf(team, 'committed')).toEqual(committedRows(ALL));
    expect(rowsOf(team, 'tentative')).toEqual(committedRows(['ann', 'bob'], ['cem']));
  });

  test('exported updates are committed once, although their author sends them, too', async () => {
    const { urls } = await node();
    const elsewhere = await open('cem', sdk.memory(), urls);
    elsewhere.goOnline();
    const taken = await elsewhere.importUnsynced(readFileSync(stored('unsynced.oxbow')), { signedOnly: false });
    for (const receipt of Object.values(taken).flat()) {
      expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
    }
    const author = await open('cem', fileStore(), urls);
    author.goOnline();
    await sent(author, 'cem');
    const { team, home } = await contentsOf(author, 'cem');
    expect(team.csn).toBe(ALL.length * COMMITS + OF_OUTCOMES + 3);
    expect(team.committed).toEqual(committedRows(['ann', 'bob'], ['cem']));
    expect(home.committed).toEqual(homeRows('cem'));
  });

  if (build !== LAST_RELEASE) return;

  test('a client of that build sends its updates to a new server, and learns their outcomes', async () => {
    const released = await releasedSdk<Sdk>();
    const { urls } = await node();
    fileStore();
    const replica = await released.openReplica({
      app: released.app, storage: released.file(join(folder, 'replica')),
      sync: [released.server(urls, { token: 'dev:cem' })],
    });
    started.push({ close: () => replica.close({ discard: true }) });
    await sent(replica, 'cem');
    const author = await Author.open('cem', replica);
    const team = await replica.open('team');
    const again = author.book(team, { id: 'cem-6', hour: 9 });
    expect(await again.until('committed')).toEqual({ kind: 'rejected', code: 'room-taken', detail: { room: 'cem' } });
    expect(await team.read((tx) => tx.booking.get('cem-1')?.edits, { timeoutMs: WAIT.timeout })).toBe(1);
    expect(rowsOf(team, 'committed')).toEqual(committedRows(['ann', 'bob'], ['cem']));
    expect(await rowsAt(urls, 'team')).toEqual(committedRows(['ann', 'bob'], ['cem']));
  });

  test('a client of that build follows a busy space over one link', async () => {
    const released = await releasedSdk<Sdk>();
    const { urls } = await node();
    const transport = released.server(urls, { token: 'dev:cem' });
    const welcomes: string[] = [];
    const replica = await released.openReplica({
      app: released.app, storage: released.memory(),
      sync: [{
        ...transport,
        connect: (events, address) => transport.connect({
          opened: (link) => events.opened(link),
          closed: (reason) => events.closed(reason),
          received: (frame) => {
            if (frame.startsWith('{"kind":"welcome"')) welcomes.push(frame);
            events.received(frame);
          },
        }, address),
      }],
    });
    started.push({ close: () => replica.close({ discard: true }) });
    const read = await replica.open('busy');
    await read.read(() => undefined, { timeoutMs: WAIT.timeout });
    const writer = await open('gus', sdk.memory(), urls);
    writer.goOnline();
    const [author, written] = [await Author.open('gus', writer), await writer.open('busy')];
    for (let hour = 0; hour < 20; hour++) await author.book(written, { id: `gus-${hour}`, hour }).until('committed');
    await expect.poll(() => rowsOf(read, 'committed'), WAIT).toHaveLength(20);
    // It would have ended the link at a frame that it cannot read.
    expect(welcomes.map((frame) => frame.includes('quiet'))).toEqual([true]);
  });

  test('a client of that build opens a store that today\'s code has changed, and sends everything', async () => {
    const { urls } = await node();
    const today = await open('cem', fileStore());
    const written = (await Author.open('cem', today)).book(await today.open('team'), { id: 'cem-7', hour: 20 });
    await written.until('saved');
    await today.close({ discard: true });

    const released = await releasedSdk<Sdk>();
    const replica = await released.openReplica({
      app: released.app, storage: released.file(join(folder, 'replica')),
      sync: [released.server(urls, { token: 'dev:cem' })],
    });
    started.push({ close: () => replica.close({ discard: true }) });
    await sent(replica, 'cem');
    expect(await rowsAt(urls, 'team')).toHaveLength(committedRows(['ann', 'bob'], ['cem']).length + 1);
  });

  test('a store goes on with peers(), and a client of that build goes on with it without peers()', async () => {
    unpackFolder(stored('node.gz'), join(folder, 'node'));
    const file = join(folder, 'peers.json');
    addPeersKey(file);
    const { urls } = await running(startNode(join(folder, 'node'), {}, { file }));
    const today = await sdk.openReplica({
      app, storage: fileStore(), onReport: (error) => reports.push(error),
      sync: [sdk.server(urls, { token: 'dev:cem' }), peers({ keys: sdk.keysFile(join(folder, 'keys')) })],
    });
    started.push({ close: () => today.close({ discard: true }) });
    await sent(today, 'cem');
    await expect.poll(() => today.peers.isCertified, WAIT).toBe(true);
    today.goOffline();
    await (await Author.open('cem', today)).book(await today.open('team'), { id: 'cem-7', hour: 20 }).until('saved');
    await today.close({ discard: true });

    // The store's id was made from a key now, and a replica without that key cannot prove it.
    const released = await releasedSdk<Sdk>();
    const replica = await released.openReplica({
      app: released.app, storage: released.file(join(folder, 'replica')),
      sync: [released.server(urls, { token: 'dev:cem' })],
    });
    started.push({ close: () => replica.close({ discard: true }) });
    await sent(replica, 'cem');
    expect(await rowsAt(urls, 'team')).toHaveLength(committedRows(['ann', 'bob'], ['cem']).length + 1);
  });

  test('a client of that build shows what a backend wrote to several spaces at once, and goes on', async () => {
    const released = await releasedSdk<Sdk>();
    unpackFolder(stored('node.gz'), join(folder, 'node'));
    const { urls } = await running(startNode(join(folder, 'node'), { keptEntriesMax: 8 }));
    const client = async (storage: sdk.Storage, offline = false): Promise<Replica> => {
      const sync = [released.server(urls, { token: 'dev:cem' })];
      const replica = await released.openReplica({ app: released.app, storage, sync, offline });
      started.push({ close: () => replica.close({ discard: true }) });
      return replica;
    };
    fileStore();
    const storage = released.file(join(folder, 'replica'));
    const replica = await client(storage);
    await sent(replica, 'cem');

    const backend = await open('gus', sdk.memory(), urls);
    backend.goOnline();
    const row = { id: 'both', room: 'gus', hour: 1, title: 'in two spaces', edits: 0, day: new Date(0), guests: new Set(['ann']) };
    const spaces = ['team', 'zoo'];
    expect(await backend.transact(spaces, { id: 'both' }, (tx) => {
      for (const space of spaces) tx.in(space).booking.put(row);
    })).toEqual({ kind: 'applied', result: undefined });

    const titleIn = async (of: Replica, space: string): Promise<string | undefined> =>
      (await of.open(space)).query((tx) => tx.booking.get(row.id)?.title);
    // A client without data gets all rows of the first space at once, not single commits.
    const newcomer = await client(released.memory());
    for (const of of [replica, newcomer]) {
      for (const space of spaces) await expect.poll(() => titleIn(of, space), WAIT).toBe(row.title);
    }
    const author = await Author.open('cem', replica);
    const team = await replica.open('team');
    expect(await author.book(team, { id: 'cem-7', hour: 15 }).until('committed')).toEqual({ kind: 'applied' });
    const rows = rowsOf(team, 'committed');
    expect(await rowsAt(urls, 'team')).toEqual(rows);
    await replica.close();
    const again = await client(storage, true);
    expect(rowsOf(await again.open('team'), 'committed')).toEqual(rows);
    expect(await titleIn(again, 'zoo')).toBe(row.title);
  });

  test('a client of that build can receive all rows at once, and goes on', async () => {
    const released = await releasedSdk<Sdk>();
    const { urls } = await running(startNode(join(folder, 'node'), { keptEntriesMax: 8 }));
    const storage = released.file(join(folder, 'replica'));
    const sync = [released.server(urls, { token: 'dev:cem' })];
    const opened = async (): Promise<Replica> => {
      const replica = await released.openReplica({ app: released.app, storage, sync, offline: true });
      started.push({ close: () => replica.close({ discard: true }) });
      return replica;
    };
    const book = (author: Author, team: sdk.Space<typeof app>, from: number): void => {
      // There are two bookings for each hour, so the server refuses every second one.
      for (let i = from; i < from + 40; i++) author.book(team, { id: `cem-${i}`, hour: Math.floor(i / 2) });
    };
    let replica = await opened();
    let team = await replica.open('team');
    book(await Author.open('cem', replica), team, 0);
    replica.goOnline();
    await expect.poll(() => team.pending().length, WAIT).toBe(0);
    const rows = rowsOf(team, 'committed');
    await replica.close({ discard: true });

    replica = await opened();
    team = await replica.open('team');
    expect(rowsOf(team, 'committed')).toEqual(rows);
    book(await Author.open('cem', replica), team, 40);
    replica.goOnline();
    await expect.poll(() => team.pending().length, WAIT).toBe(0);
    expect(rowsOf(team, 'committed')).toHaveLength(40);
    // There were 80 bookings. The server has made further commits, to store the outcomes of the
    // refused ones.
    expect(team.summary().csn).toBeGreaterThan(80);
    expect(await rowsAt(urls, 'team')).toEqual(rowsOf(team, 'committed'));
  });
});

/** Opens a replica with today's SDK. It is offline until `goOnline` is called. */
async function open(user: string, storage: sdk.Storage, urls?: readonly string[]): Promise<Replica> {
  const replica = await sdk.openReplica({
    app, storage, offline: true, fallbackToMemory: false,
    sync: urls === undefined ? [] : [sdk.server(urls, { token: `dev:${user}` })],
    onReport: (error) => reports.push(error),
  });
  started.push({ close: () => replica.close({ discard: true }) });
  return replica;
}

async function running(starting: Promise<Servers>): Promise<Servers> {
  const servers = await starting;
  started.push(servers);
  return servers;
}

/** Resolves when all updates of the author have an outcome. */
async function sent(replica: Replica, name: string): Promise<void> {
  for (const space of ['team', `home-of-${name}`]) {
    const opened = await replica.open(space);
    await expect.poll(() => opened.pending().length, WAIT).toBe(0);
  }
}

/** Returns the rows that a new client receives from the server. */
async function rowsAt(urls: readonly string[], name: string): Promise<string[]> {
  const replica = await open('gus', sdk.memory(), urls);
  replica.goOnline();
  const space = await replica.open(name);
  await space.read(() => undefined, { timeoutMs: WAIT.timeout });
  const rows = rowsOf(space, 'committed');
  await replica.close({ discard: true });
  return rows;
}

/** Makes one booking. Returns the number of its commit. */
async function commitOne(urls: readonly string[]): Promise<number> {
  const replica = await open('gus', sdk.memory(), urls);
  replica.goOnline();
  const author = await Author.open('gus', replica);
  const team = await replica.open('team');
  expect(await author.book(team, { id: 'gus-1', hour: 9 }).until('committed')).toEqual({ kind: 'applied' });
  const { csn } = team.summary();
  await replica.close({ discard: true });
  return csn;
}
