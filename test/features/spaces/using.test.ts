/** `using` closes what it has declared, also if the block throws. */
import { defineApp, memory, mutation, openReplica, table, unchecked } from '@oxbow/sdk/node';
import { testServer } from '@oxbow/server/testing';
import { expect, test } from 'vitest';

const app = defineApp({
  name: 'notes', version: 1,
  tables: { note: table<{ id: string }>()({ key: 'id' }) },
  mutations: { add: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.note.insert({ id }) }) },
});

test('a live query, a space and a replica close at the end of their blocks', async () => {
  const replica = await openReplica({ app, storage: memory() });
  const space = await replica.open('notes');
  const live = space.live((tx) => tx.note.all());
  {
    using query = live;
    expect(query.get()).toEqual([]);
  }
  expect(() => live.get()).toThrow(expect.objectContaining({ code: 'live-closed' }));
  {
    using notes = space;
    notes.mutate.add('a');
  }
  expect(() => space.mutate.add('b')).toThrow(expect.objectContaining({ code: 'space-not-open' }));
  {
    await using device = replica;
    await device.open('notes');
  }
  await expect(replica.open('notes')).rejects.toMatchObject({ code: 'replica-closed' });
});

test('a server closes although its block has thrown', async () => {
  const server = await testServer({ app, rights: () => ({ notes: 'rw' }) });
  await expect(async () => {
    await using used = server;
    await used.device('ann');
    throw new Error('failed');
  }).rejects.toThrow('failed');
  await expect(server.device('ann')).rejects.toMatchObject({ code: 'server-stopping' });
});
