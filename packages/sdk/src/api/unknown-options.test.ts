import { expect, onTestFinished, test } from 'vitest';
import { feed, work } from '../entries/backend.js';
import { files } from '../entries/files.js';
import { undoStack } from '../entries/undo.js';
import { watch } from '../entries/watch.js';
import {
  defineApp, defineClient, indexedDb, memory, mutation, openReplica, server, table, tabs,
} from '../index.js';

const app = defineApp({
  name: 'test', version: 1, files: {},
  tables: { item: table<{ id: string }>()({ key: 'id' }) },
  mutations: { add: mutation({ apply: (tx) => tx.item.put({ id: 'a' }) }) },
});

async function opened() {
  const replica = await openReplica({ app, storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  return { replica, space: await replica.open('team') };
}

type Call = (parts: Awaited<ReturnType<typeof opened>>, options: object) => unknown;

test.each<[name: string, wrong: string, nearest: string, call: Call]>([
  ['openReplica', 'onreport', 'onReport', (_, more) => openReplica({ app, storage: memory(), ...more })],
  ['defineClient', 'tokenURL', 'tokenUrl', (_, more) => defineClient({ app, ...more })],
  ['server', 'getToken', 'token', (_, more) => server('ws://127.0.0.1/sync', more)],
  ['indexedDb', 'persistent', 'persist', (_, more) => indexedDb('test', more)],
  ['tabs', 'drivers', 'driver', (_, more) => tabs(more)],
  ['replica.open', 'abortSignal', 'signal', ({ replica }, more) => replica.open('team', more)],
  ['replica.sync', 'timeout', 'timeoutMs', ({ replica }, more) => replica.sync(more)],
  ['replica.close', 'discards', 'discard', ({ replica }, more) => replica.close(more)],
  ['replica.read', 'timeout', 'timeoutMs', ({ replica }, more) => replica.read(['team'], () => 1, more)],
  ['replica.spaces', 'limits', 'limit', ({ replica }, more) => replica.spaces('*', more)],
  ['space.query', 'veiw', 'view', ({ space }, more) => space.query(() => 1, more)],
  ['space.live', 'veiw', 'view', ({ space }, more) => space.live(() => 1, more)],
  ['across.query', 'veiw', 'view', ({ replica }, more) => replica.across([]).query(() => 1, more)],
  ['receipt.until', 'timeoutMs', 'signal', ({ space }, more) => space.mutate.add().until('saved', more)],
  ['files.add', 'type', 'signal', ({ space }, more) => files(space).add(new Uint8Array(1), more)],
  ['watch', 'startWith', 'startsWith', ({ space }, more) => watch(space, 'item', more)],
  ['undoStack', 'limits', 'limit', ({ space }, more) => undoStack(space, more)],
  ['work', 'attemptsMax', 'attempts', ({ space }, more) => work(space, {}, more)],
  ['feed', 'space', 'spaces', ({ replica }, more) => feed(replica, { name: 'a', spaces: '*', ...more }, () => 1)],
])('%s refuses the option %s, and suggests %s', async (name, wrong, nearest, call) => {
  const parts = await opened();
  await expect(Promise.resolve().then(() => call(parts, { [wrong]: 1 }))).rejects.toMatchObject({
    code: 'bad-argument',
    message: `${name} has no option \`${wrong}\`. Correct or remove it. The nearest known name is \`${nearest}\`.`,
  });
});

test('a client keeps its own options from the replica that it opens', async () => {
  const client = defineClient({ app, name: 'own-options', token: () => 't', tokenUrl: '/token', storage: memory });
  const replica = await client.open('ann');
  onTestFinished(() => replica.close({ discard: true }));
  expect(replica.user).toBe('ann');
});
