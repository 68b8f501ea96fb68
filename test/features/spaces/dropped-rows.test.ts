/** A device drops the rows of a space, with a real server, real stores and the last release. */
import 'fake-indexeddb/auto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import type { SpaceId } from '@oxbow/sdk/internal';
import { createServer, silentLogger } from '@oxbow/server';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { membersApp } from '../../../packages/server/src/group/testing/members-app.js';
import { createNode } from '../../../packages/server/src/host/create-server.js';
import { app } from '../../product/released/app.js';
import { releasedSdk } from '../../product/released/builds.js';
import { startNode } from '../../product/released/servers.js';

const WAIT = { timeout: 20_000, interval: 10 };

let folder = '';
let started: { close(): Promise<void> }[] = [];
let reports: string[] = [];
const onReport = ({ code }: sdk.OxbowError): void => void reports.push(code);
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-dropped-'));
  [started, reports] = [[], []];
});
afterEach(async () => {
  for (const one of started.reverse()) await one.close();
  rmSync(folder, { recursive: true, force: true });
  expect(reports).toEqual([]);
});

test.each(['file', 'indexedDb'] as const)('a removed member keeps only own updates, also after a restart (%s)', async (kind) => {
  const node = createServer({
    app: membersApp, data: join(folder, 'server'), port: 0, logger: silentLogger,
    auth: { authorize: (token) => ({ user: token ?? null, spaces: { '*': token === 'boss' ? 'rw' : 'ask' } }) },
  });
  started.push(node);
  const { url } = await node.listen();
  const opening = async (token: string, storage: sdk.Storage, offline = false) => {
    const sync = [sdk.server(url, { token })];
    const replica = await sdk.openReplica({ app: membersApp, storage, sync, offline, onReport });
    started.push({ close: () => replica.close({ discard: true }) });
    return replica;
  };
  const site = await (await opening('boss', sdk.memory())).open('{a}');
  const setRight = (right?: 'rw') =>
    site.mutate.member({ site: '{a}', user: 'ann', ...(right && { right }) }).until('decided');
  await setRight('rw');
  await site.mutate.noteIn({ id: 'theirs', space: '{a}/may' }).until('decided');

  const storage = () => (kind === 'file' ? sdk.file(join(folder, 'ann')) : sdk.indexedDb('ann'));
  const before = await opening('ann', storage());
  const [may, april] = [await before.open('{a}/may'), await before.open('{a}/april')];
  for (const month of [may, april]) await month.mutate.note({ id: 'old' }).until('decided');
  const notes = may.live((tx) => tx.note.all().map(({ id }) => id));
  expect(notes.get()).toEqual(['old', 'theirs']);
  // This loads the code for reads, which the read with the short timeout could not wait for.
  expect(await may.read((tx) => tx.note.all().length)).toBe(2);
  before.goOffline();
  april.mutate.noteIn({ id: 'waiting', space: '{a}/may' });
  await setRight();
  before.goOnline();
  await expect.poll(() => notes.get(), WAIT).toEqual(['waiting']);
  await expect(may.read(() => 0, { timeoutMs: 1 })).rejects.toMatchObject({ code: 'access-ended' });
  await before.close();

  const after = await opening('ann', storage(), true);
  const again = await after.open('{a}/may');
  const later = again.mutate.note({ id: 'later' });
  const ids = () => again.query((tx) => tx.note.all().map(({ id }) => id));
  expect(ids()).toEqual(['later', 'waiting']);
  after.goOnline();
  await expect.poll(() => again.health.stalled?.code, WAIT).toBe('access-ended');
  await setRight('rw');
  expect(await later.until('committed')).toEqual({ kind: 'applied' });
  expect([later.id, ids()])
    .toEqual([{ replica: before.id, seq: 2 }, ['later', 'old', 'theirs', 'waiting']]);
});

test('a former reader who may only write can write to a space after its deletion, but not from before it', async () => {
  const node = createNode({
    app: membersApp, data: join(folder, 'server'), port: 0, logger: silentLogger,
    auth: { authorize: (token) => ({ user: token ?? null, spaces: { home: 'rw', '*': token === 'boss' ? 'rw' : 'ask' } }) },
  });
  started.push(node);
  const { url } = await node.listen();
  const opening = async (token: string) => {
    const sync = [sdk.server(url, { token })];
    const replica = await sdk.openReplica({ app: membersApp, storage: sdk.memory(), sync, onReport });
    started.push({ close: () => replica.close({ discard: true }) });
    return replica;
  };
  const site = await (await opening('boss')).open('{a}');
  await site.mutate.member({ site: '{a}', user: 'ann', right: 'rw' }).until('decided');
  const ann = await opening('ann');
  const home = await ann.open('home');
  const may = await ann.open('{a}/may');
  await may.mutate.note({ id: 'old' }).until('decided');
  await site.mutate.member({ site: '{a}', user: 'ann', right: 'w' }).until('decided');
  await expect.poll(() => may.health.stalled?.code, WAIT).toBe('access-ended');

  ann.goOffline();
  const before = home.mutate.noteIn({ id: 'before', space: '{a}/may' });
  await expect.poll(() => Date.now(), WAIT).toBeGreaterThan(before.at);
  // reason: test data may use any text as an id.
  const name = '{a}/may' as SpaceId;
  await new Promise((done) => node.command({ kind: 'delete-space', name }, done));
  ann.goOnline();
  expect(await before.until('decided')).toMatchObject({ code: 'space-deleted' });
  const after = home.mutate.noteIn({ id: 'after', space: '{a}/may' });
  expect(await after.until('committed')).toEqual({ kind: 'applied' });
});

test('the last release fetches a forgotten space again, and sends its waiting update once', async () => {
  const servers = await startNode(join(folder, 'server'));
  started.push(servers);
  const [url = ''] = servers.urls;
  const path = join(folder, 'replica');
  const options = { onReport, dev: false };
  const booking = { id: 'b', room: 'blue', hour: 9, title: '', day: new Date(0), guests: new Set<string>(), orElse: [] };
  const replica = await sdk.openReplica({
    app, storage: sdk.file(path), sync: [sdk.server(url, { token: 'dev:ann' })], ...options,
  });
  started.push({ close: () => replica.close({ discard: true }) });
  const team = await replica.open('team');
  await team.mutate.book(booking).until('decided');
  team.close();
  await replica.forget('team');
  expect(await replica.stored()).toEqual([]);
  replica.goOffline();
  await (await replica.open('team')).mutate.retitle({ id: 'b', title: 'one' }).until('saved');
  // The mutation throws while its row is missing.
  expect(reports.splice(0)).toEqual(['mutation-failed']);
  await replica.close();

  const old = await releasedSdk<typeof sdk & { app: typeof app }>();
  const older = await old.openReplica({
    app: old.app, storage: old.file(path), sync: [old.server(url, { token: 'dev:ann' })], ...options,
  });
  started.push(older);
  const there = await older.open('team');
  await there.mutate.retitle({ id: 'b', title: 'two' }).until('committed');
  expect(there.query((tx) => tx.booking.get('b'))).toMatchObject({ title: 'two', edits: 2 });
  expect(there.conflicts).toEqual([]);
  // It has run the mutation without its row, too.
  expect(new Set(reports.splice(0))).toEqual(new Set(['mutation-failed']));
});
