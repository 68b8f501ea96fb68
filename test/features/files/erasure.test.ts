/** What devices do with their files when an operator erases data, with a real server. */
import { memory, openReplica, server } from '@oxbow/sdk/node';
import type { SpaceId } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { album } from './album-app.js';
import { CHUNK, content, deviceWorld, until } from './device-world.js';

// reason: test data may use any text as an id.
const name = 'team' as SpaceId;

test('a device that never had a deleted space sends only the files of updates that were made afterwards', async ({ onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  await world.filled(1);
  const ann = await world.device({ offline: true });
  const add = async (id: string) => {
    const photo = await ann.photos.add(content(7));
    return { photo, receipt: ann.team.mutate.put({ id, photo }) };
  };
  const before = await add('before');
  await until(() => expect(Date.now()).toBeGreaterThan(before.receipt.at));
  await new Promise((done) => world.node.command({ kind: 'delete-space', name }, done));
  const after = await add('after');
  ann.replica.goOnline();
  expect(await before.receipt.until('decided')).toMatchObject({ code: 'space-deleted' });
  await ann.photos.stored(after.photo);
  await until(() => expect(ann.replica.health.files?.unsynced).toBe(0));
  expect(ann.photos.state(before.photo).server).toBe('missing');
});

test.for(['kept', 'dismissed at once'])('a file stays away from a deleted space if its update was made in another one, and the conflict is %s', async (how, { onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  await world.filled(1);
  const ann = await world.device({ offline: true });
  const home = await ann.replica.open('home');
  if (how !== 'kept') home.subscribe(() => home.conflicts.forEach((conflict) => conflict.dismiss()));
  const send = async (id: string) => {
    const photo = await ann.photos.add(content(7));
    return { photo, receipt: home.mutate.send({ to: name, page: { id, photo } }) };
  };
  const before = await send('before');
  await until(() => expect(Date.now()).toBeGreaterThan(before.receipt.at));
  await new Promise((done) => world.node.command({ kind: 'delete-space', name }, done));
  const after = await send('after');
  ann.replica.goOnline();
  expect(await before.receipt.until('decided')).toMatchObject({ code: 'space-deleted' });
  await ann.photos.stored(after.photo);
  await until(() => expect(ann.replica.health.files?.unsynced).toBe(0));
  expect(ann.photos.state(before.photo).server).toBe('missing');
});

test('a deleted space that the app does not open again loses its rows and files, in an app without access', async ({ onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  const { ids: [photo = ''] } = await world.filled(150);
  const storage = memory();
  const before = await world.device({ storage });
  await before.photos.blob(photo);
  await before.replica.close({ discard: true });
  await new Promise((done) => world.node.command({ kind: 'delete-space', name }, done));

  const reports: string[] = [];
  const replica = await openReplica({
    app: { ...album, access: undefined, files: { chunkBytes: CHUNK } }, storage, user: 'ann',
    sync: [server(world.url, { token: 'ann' })], onReport: ({ code }) => reports.push(code),
  });
  onTestFinished(() => replica.close({ discard: true }));
  await until(() => expect(replica.health.files?.hereBytes).toBe(150));
  await until(() => expect(replica.health.files?.hereBytes).toBe(0));
  replica.goOffline();
  const rows = (await replica.open(name)).query((tx) => tx.page.all());
  expect([rows, reports]).toEqual([[], ['space-deleted']]);
});
