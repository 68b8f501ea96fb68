/**
 * Runs in Hermes, which has neither sockets nor files. So the server is the tests' own, in the same
 * program, and the stores are in memory. Prints what it saw as one line of JSON.
 */
/* global print */
import * as sdk from '@oxbow/sdk';
import { sqlite } from '@oxbow/sdk/sqlite';
import { lawsFor } from '@oxbow/sdk/storage';
import { TestServer } from '../../../packages/sdk/src/host/testing/test-server.js';
import * as serverModel from '../../../packages/sdk/src/model/index.js';

const roomsOf = ({ defineApp, mutation, reject, table, unchecked, words }) => defineApp({
  name: 'rooms',
  version: 1,
  tables: { booking: table()({ key: 'id', indexes: { byRoom: ['room'], byWord: [words('title')] } }) },
  mutations: {
    book: mutation({
      args: unchecked(),
      check: (tx, { room }) => tx.booking.index('byRoom').get(room).none(),
      apply: (tx, { id, room, title, at }) => tx.booking.put({ id, room, title, at }, { overwrite: true }),
      alternatives: ({ orElse = [], ...booking }) => orElse.map((room) => ({ ...booking, room })),
      merge: () => reject('room-taken'),
    }),
  },
});

async function play() {
  const [app, server, reports] = [roomsOf(sdk), new TestServer(roomsOf(serverModel)), []];
  const link = sdk.memoryTransport({ clock: { soon: queueMicrotask }, accept: server.accept });
  const open = (storage, offline) => sdk.openReplica({
    app, storage, sync: [link], offline, dev: true, onReport: ({ code }) => reports.push(code),
  });
  const book = (space, id, more) =>
    space.mutate.book({ id, room: 'blue', title: `Café ${id}`, at: new Date(5), ...more });

  const disk = sdk.memory();
  const before = await open(disk, true);
  const offline = await before.open('team');
  book(offline, 'moved', { orElse: ['red'] });
  const refused = book(offline, 'refused');
  const stop = new AbortController();
  const aborted = refused.until('decided', { signal: stop.signal }).catch(({ name }) => name);
  stop.abort();
  await refused.until('saved');
  const exported = (await before.exportUnsynced()).length > 0;
  await before.close({ discard: true });

  const other = await open(sdk.memory());
  await book(await other.open('team'), 'first').until('decided');
  const after = await open(disk);
  after.wake();
  const team = await after.open('team');
  const found = team.live((tx) => tx.booking.index('byWord').get('cafe').all());
  await book(team, 'last', { room: 'green' }).until('decided');
  const rows = found.get().map(({ id, room, at }) => `${id} ${room} ${at.getTime()}`).sort();
  const stored = await after.stored();
  await Promise.all([after, other].map((one) => one.close({ discard: true })));

  const places = new Map();
  const bench = { kind: 'memory', storage: (place) => places.get(place) ?? places.set(place, sdk.memory()).get(place) };
  for (const law of lawsFor(bench)) await law.run(bench);
  return { rows, stored, exported, aborted: await aborted, reports, sqlite: await sqliteCalls() };
}

/** The last two statements that a write sends to a database. */
async function sqliteCalls() {
  const calls = [];
  const storage = sqlite({ getAllAsync: async () => [], runAsync: async (_sql, values) => calls.push(values) });
  const { value: store } = await new Promise((done) => storage.open(done));
  await new Promise((done) => store.write([{ kind: 'put', collection: 'meta', key: 'é 😀', value: '\0' }], done));
  return calls.at(-2);
}

play().then((seen) => print(JSON.stringify(seen)), (error) => print(error.stack));
