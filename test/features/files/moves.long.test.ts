/** Files of rows that a mutation moves to another space. */
import { files } from '@oxbow/sdk/files';
import { defineApp, file, mutation, reject, table, unchecked } from '@oxbow/sdk/node';
import { expect, test, type TestContext } from 'vitest';
import type { ChunkStore } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { Stage } from '../../shared/stage/stage.js';
import { bytesOf, content, until } from './device-world.js';

interface Card {
  readonly id: string;
  readonly photo?: string;
}

const app = defineApp({
  name: 'board', version: 1, files: {},
  tables: { card: table<Card>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<Card>(), apply: (tx, card) => tx.card.put(card, { overwrite: true }) }),
    move: mutation({
      args: unchecked<{ from: string; to: string; stays?: boolean }>(),
      spaces: ({ from, to }) => [from, to],
      apply: (tx, { from, to, stays }) => {
        const card = tx.in(from).card.get('card');
        if (card === undefined || tx.in(to).card.has('card')) return reject('impossible');
        if (stays !== true) tx.in(from).card.delete('card');
        return tx.in(to).card.put(card, { overwrite: true });
      },
    }),
  },
});

const bytes = content(500);

/** Bob has put a card with a photo into `todo`. The guest may write to `done`, but not read it. */
async function board({ onTestFinished }: TestContext) {
  const stage = await Stage.start(app, {
    onTestFinished, server: { limits: { fileSearchMs: 2_400 } },
    rightsOf: (user) => (user === 'guest' ? { todo: 'rw', done: 'w' } : { '*': 'rw' }),
  });
  const bob = await stage.device('bob');
  const todo = await bob.open('todo');
  const photo = await files(todo).add(bytes);
  await Promise.all([todo.mutate.put({ id: 'card', photo }).until('decided'), files(todo).stored(photo)]);
  async function join(user: string) {
    const device = await stage.device(user, { storage: file(stage.path(user)) });
    const space = await device.open('todo');
    await files(space).stored(photo);
    return { device, todo: space };
  }
  return { stage, bob, photo, join };
}

test.concurrent.for(['todo', 'done', 'home'])('a file follows its row if the move is called in %s', async (home, context) => {
  const { stage, bob, photo, join } = await board(context);
  const { device } = await join('ann');
  (await device.open(home)).mutate.move({ from: 'todo', to: 'done' });
  const done = files(await bob.open('done'));
  await done.stored(photo);
  await stage.deleteSpace('todo');
  expect(await bytesOf(done.blob(photo))).toEqual(bytes);
  await until(() => expect(device.health.files?.unsynced).toBe(0));
});

test.concurrent('a file that is added and moved twice offline is shown at once, and arrives after a restart', async (context) => {
  const { stage, bob, join } = await board(context);
  const { device, todo } = await join('ann');
  const [doing, done] = [await device.open('doing'), await device.open('done')];
  device.goOffline();
  const own = content(300);
  const photo = await files(todo).add(own);
  todo.mutate.put({ id: 'card', photo });
  todo.mutate.move({ from: 'todo', to: 'doing' });
  await doing.mutate.move({ from: 'doing', to: 'done' }).until('saved');
  expect(await bytesOf(files(done).blob(photo))).toEqual(own);
  expect(done.health.files?.unsynced).toBe(1);
  await device.close({ discard: true });

  await stage.device('ann', { storage: file(stage.path('ann')) });
  const seen = files(await bob.open('done'));
  await seen.stored(photo);
  expect(await bytesOf(seen.blob(photo))).toEqual(own);
});

test.concurrent('a file follows a row whose move commits before the device has read its list of files', async (context) => {
  const { stage, bob, photo } = await board(context);
  const storage = file(stage.path('ann'));
  const chunks: ChunkStore = Object(storage.chunks);
  const readNotes = chunks.notes.bind(chunks);
  const waiting: (() => void)[] = [];
  chunks.notes = (done) => void waiting.push(() => readNotes(done));
  const todo = await (await stage.device('ann', { storage })).open('todo');
  await todo.read(() => undefined);
  await until(() => expect(waiting).not.toEqual([]));
  await todo.mutate.move({ from: 'todo', to: 'done' }).until('decided');
  chunks.notes = readNotes;
  for (const resume of waiting) resume();

  const done = files(await bob.open('done'));
  await done.stored(photo);
  expect(await bytesOf(done.blob(photo))).toEqual(bytes);
});

test.concurrent('a rejected move gives the other space no file', async (context) => {
  const { bob, photo, join } = await board(context);
  const { device, todo } = await join('ann');
  const done = await bob.open('done');
  await done.mutate.put({ id: 'card' }).until('decided');
  device.goOffline();
  todo.mutate.move({ from: 'todo', to: 'done' });
  await until(() => expect(device.health.files?.unsynced).toBe(1));
  device.goOnline();
  await until(() => expect(device.health.files).toMatchObject({ unsynced: 0, hereBytes: 0 }));
  expect(files(done).state(photo).server).toBe('missing');
});

test.concurrent('an id that is only copied brings no file along, and the operator is told', async (context) => {
  const { stage, photo, join } = await board(context);
  const { device, todo } = await join('ann');
  await todo.mutate.move({ from: 'todo', to: 'done', stays: true }).until('decided');
  expect(device.health.files).toMatchObject({ unsynced: 0, hereBytes: 0 });
  await until(() => expect(stage.log.findLast(({ event }) => event === 'files-absent')?.fields)
    .toMatchObject({ space: 'done', files: photo }));
});

test.concurrent('the operator is told if a move in two updates leaves the file behind', async (context) => {
  const { stage, bob, photo } = await board(context);
  (await bob.open('done')).mutate.put({ id: 'card', photo });
  await until(() => expect(stage.log.findLast(({ event }) => event === 'files-absent')?.fields)
    .toMatchObject({ space: 'done', files: photo }));
});

test.concurrent('a user who may not add files to the new space is told', async (context) => {
  const { stage, photo, join } = await board(context);
  const { device, todo } = await join('guest');
  todo.mutate.move({ from: 'todo', to: 'done' });
  await until(() => expect(stage.reports.find(({ error }) => error.code === 'file-not-moved')?.error.message)
    .toContain(photo));
  expect(device.health.files?.unsynced).toBe(0);
});
