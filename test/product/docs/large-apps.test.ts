/**
 * Runs the app that docs/build/large-apps.md prints. test/product/install/monorepo.long.test.ts
 * compiles it.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceRights, workspaceSpace } from '@oxbow/sdk/workspaces';
import { testServer } from '@oxbow/server/testing';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { exampleFilesOf, writeExamples } from './app-guides.js';

const folder = writeExamples(exampleFilesOf('build/large-apps'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const { default: app } = await import(/* @vite-ignore */ join(folder, 'index.ts'));
const { mustBeDistinct } = await import(/* @vite-ignore */ join(folder, 'distinct.ts'));

test('forAdmins lets an admin remove a booking, but not a member', async () => {
  const server = await testServer({ app, rights: workspaceRights });
  onTestFinished(server.close);
  const ann = await server.device('ann');
  const bob = await server.device('bob');
  const { id } = foundWorkspace(await ann.open(homeSpace('ann')) as never, { name: 'Hall', memberName: 'Ann' });
  await server.settle();
  const { code } = createInvitation(await ann.open(workspaceSpace(id)) as never, 'member');
  await server.settle();
  acceptInvitation(await bob.open(homeSpace('bob')) as never, { code, memberName: 'Bob' });
  await server.settle();

  const outcomes = [];
  for (const device of [bob, ann]) {
    await device.open(workspaceSpace(id));
    const { mutate } = await device.open(workspaceSpace(id, 'bookings'));
    outcomes.push(await Reflect.get(mutate, 'removeBooking')({ id: 'a' }).until('decided'));
  }
  expect(outcomes).toMatchObject([{ kind: 'rejected', code: 'admins-only' }, { kind: 'applied' }]);
});

test('mustBeDistinct names what two features define', () => {
  expect(() => mustBeDistinct({ add: 1, book: 1 }, { book: 2 })).toThrow("'book'");
});
