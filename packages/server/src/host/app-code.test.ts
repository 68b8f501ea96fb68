/**
 * Each kind of app code that does not end, on a real server. test/servers/ways has mutations on all
 * ways.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { defineApp, memory, mutation, openReplica, reject, server, table, unchecked } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { createServer } from './create-server.js';

const ADMIN_TOKEN = 'a-token-for-the-operators-of-this-test';
const PATIENT = { timeoutMs: 60_000 };

interface Note { readonly id: string; readonly text: string }
/** Devices run the same functions in this process, and must not hang. */
let isEndless = false;
const spin = (): void => { while (isEndless); };

function usedMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

const appOf = (version: number, more: object = {}) => defineApp({
  name: 'notes', version,
  tables: {
    note: table<Note>()({
      key: 'id',
      ...(version > 1 && { migrate: { 2: (row: Note) => (row.id === 'bad' && spin(), { ...row, text: `${row.text}!` }) } }),
    }),
  },
  mutations: {
    put: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }),
    forget: mutation({ args: unchecked<null>(), apply: () => void reject('full') }),
    refuse: mutation({ args: unchecked<null>(), apply: () => reject('full') }),
    fail: mutation({ args: unchecked<null>(), apply: () => undefined, server: { after: () => void JSON.parse('{') } }),
    spin: mutation({ args: unchecked<null>(), apply: () => undefined, server: { after: spin } }),
  },
  ...more,
});

function site() {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-app-code-'));
  const logged: Record<string, unknown>[] = [];
  onTestFinished(() => {
    isEndless = false;
    rmSync(data, { recursive: true });
  });
  const serve = async (app: AppDefinition, dev = false, deviceApp = appOf(app.version)) => {
    const node = createServer({
      app, data, dev, port: 0, limits: { appCodeMs: 200, historyMs: 3_600_000 }, adminToken: ADMIN_TOKEN,
      auth: { authorize: (user = '') => ({ user, spaces: { 'asked/*': 'ask', 'open/*': 'rw' } }) },
      logger: { log: (_level, event, fields) => void logged.push({ event, ...fields }) },
    });
    onTestFinished(() => node.close());
    const { url } = await node.listen();
    const replica = await openReplica({
      app: deviceApp, dev: false, storage: memory(), sync: [server(url, { token: 'ann' })], onReport: () => undefined,
    });
    onTestFinished(() => replica.close({ discard: true }));
    return { node, replica };
  };
  return { serve, events: (event: string) => logged.filter((line) => line['event'] === event) };
}

test('an endless `access` fails for its space, is not run again, and leaves other spaces alone', async () => {
  const { serve, events } = site();
  const access = { tables: [], from: (space: string) => space, right: (_tx: unknown, _user: string, space: string) => (space === 'asked/bad' && spin(), 'rw') };
  const { replica } = await serve(appOf(1, { access }));
  isEndless = true;
  await replica.open('asked/bad', { wait: false });
  await expect.poll(() => events('access-failed')).toMatchObject([{ space: 'asked/bad', reason: expect.stringContaining('was stopped') as string }]);
  replica.goOffline();
  replica.goOnline();
  expect(await (await replica.open('asked/good')).mutate.put({ id: 'a', text: '' }).until('committed')).toEqual({ kind: 'applied' });
  expect(events('app-code-stopped')).toMatchObject([{ what: 'access', user: 'ann', space: 'asked/bad' }]);
});

test('an endless migration closes its space and converts no row wrongly, until the app is corrected', async () => {
  const { serve, events } = site();
  const first = await serve(appOf(1));
  for (const [space, id] of [['open/bad', 'a'], ['open/bad', 'bad'], ['open/good', 'a']] as const) {
    await (await first.replica.open(space)).mutate.put({ id, text: id }).until('decided');
  }
  await Promise.all([first.replica.close({ discard: true }), first.node.close()]);

  const second = await serve(appOf(2));
  const textsIn = async ({ replica }: typeof second, space: string) =>
    (await replica.open(space)).read((tx) => tx.note.all().map(({ text }) => text), PATIENT);
  isEndless = true;
  await second.replica.open('open/bad', { wait: false });
  await expect.poll(() => events('app-code-stopped').at(-1)).toMatchObject({ what: 'migration', space: 'open/bad', name: 'note' });
  expect(await textsIn(second, 'open/good')).toEqual(['a!']);
  expect(events('space-migrated')).toMatchObject([{ space: 'open/good' }]);
  await Promise.all([second.replica.close({ discard: true }), second.node.close()]);

  isEndless = false;
  expect(await textsIn(await serve(appOf(2)), 'open/bad')).toEqual(['a!', 'bad!']);
});

test('a slow migration takes many turns, in which another space commits, and its own clients wait', async () => {
  const { serve, events } = site();
  const ids = Array.from({ length: 300 }, (_, id) => `n${id}`);
  const first = await serve(appOf(1));
  const { mutate } = await first.replica.open('open/large');
  await Promise.all(ids.map((id) => mutate.put({ id, text: '' }).until('decided')));
  await Promise.all([first.replica.close({ discard: true }), first.node.close()]);

  // Rows are slow until the other space has its commit. In one turn, all of them would be.
  let [migrated, migratedAtCommit] = [0, Infinity];
  const slowly = (row: Note): Note => {
    migrated += 1;
    if (migratedAtCommit === Infinity) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    return { ...row, text: `${row.text}!` };
  };
  const app = appOf(2, { tables: { note: table<Note>()({ key: 'id', migrate: { 2: slowly } }) } });
  const { replica } = await serve(app, false, app);
  const large = await replica.open('open/large', { wait: false });
  const written = large.mutate.put({ id: 'z', text: '!' }).until('decided');
  await expect.poll(() => migrated).toBeGreaterThan(0);
  await (await replica.open('open/small')).mutate.put({ id: 'a', text: '' }).until('decided');
  migratedAtCommit = migrated;
  expect(migratedAtCommit).toBeLessThan(ids.length);
  expect(await written).toEqual({ kind: 'applied' });
  expect(await large.read((tx) => tx.note.all().map(({ text }) => text), PATIENT)).toEqual([...ids, 'z'].map(() => '!'));
  // The new device has got the migrated rows, and has not migrated the old ones itself.
  expect(migrated).toBe(ids.length);
  expect([events('space-migrated').length, events('app-code-stopped')]).toEqual([1, []]);
});

test('a rewind migrates the rows of the past, although all of them together exceed the limit of a call', async () => {
  const { serve, events } = site();
  const ids = Array.from({ length: 40 }, (_, id) => `n${id}`);
  const first = await serve(appOf(1));
  const { mutate } = await first.replica.open('open/a');
  await Promise.all(ids.map((id) => mutate.put({ id, text: 'then' }).until('decided')));
  await sleep(5);
  const atUs = Date.now() * 1_000;
  await Promise.all([first.replica.close({ discard: true }), first.node.close()]);

  let isSlow = false;
  const slowly = (row: Note): Note => {
    for (const fromMs = usedMs(); isSlow && usedMs() - fromMs < 20;);
    return { ...row, text: `${row.text}!` };
  };
  const { node, replica } = await serve(appOf(2, { tables: { note: table<Note>()({ key: 'id', migrate: { 2: slowly } }) } }));
  const space = await replica.open('open/a');
  await space.mutate.put({ id: 'n0', text: 'now' }).until('decided');
  isSlow = true;
  const answer = await fetch(`http://127.0.0.1:${node.address?.port}/cluster/space/rewind?name=open/a&at=${atUs}`, {
    method: 'POST', headers: { authorization: `Bearer ${ADMIN_TOKEN}` },
  });
  expect(await answer.json()).toEqual({ written: 1, deleted: 0, kept: 0 });
  expect(await space.read((tx) => tx.note.all().map(({ text }) => text), PATIENT)).toEqual(ids.map(() => 'then!'));
  expect(events('app-code-stopped')).toEqual([]);
});

test('in development, a stopped mutation leaves the global functions as they were', async () => {
  const { replica } = await site().serve(appOf(1), true);
  const functions = (): unknown[] => [Date, Reflect.get(Math, 'random'), globalThis.setTimeout];
  const before = functions();
  isEndless = true;
  expect(await (await replica.open('open/a')).mutate.spin(null).until('decided')).toMatchObject({ code: 'limit-exceeded' });
  expect(functions().map((one, at) => one === before[at])).toEqual([true, true, true]);
});

test('in production, a mutation that throws is logged once and counted by its code', async () => {
  const { serve, events } = site();
  const { node, replica } = await serve(appOf(1));
  const { mutate } = await replica.open('open/a');
  await Promise.all([1, 2, 3].map(() => mutate.fail(null).until('decided')));
  expect(events('update-failed')).toMatchObject([{ code: 'mutation-failed', mutation: 'fail', user: 'ann', space: 'open/a', reason: expect.stringContaining('JSON') as string }]);
  expect(events('app-code-failed')).toEqual([
    { event: 'app-code-failed', what: 'mutation', name: 'fail', space: 'open/a', user: 'ann', error: expect.any(SyntaxError) },
  ]);
  const metrics = await (await fetch(`http://127.0.0.1:${node.address?.port}/metrics`)).text();
  expect(metrics).toContain('oxbow_rejections_total{code="mutation-failed"} 3\n');
  expect(metrics).toContain('oxbow_app_version 1\n');
});

test('in production, a rejection that is not returned fails the update, and is logged once', async () => {
  const { serve, events } = site();
  const { mutate } = await (await serve(appOf(1))).replica.open('open/a');
  const [, forgotten] = await Promise.all([mutate.refuse(null), mutate.forget(null), mutate.forget(null)].map((one) => one.until('decided')));
  expect(forgotten).toMatchObject({ kind: 'rejected', code: 'mutation-failed', detail: { code: 'rejection-unused' } });
  expect(events('update-failed')).toMatchObject([{ mutation: 'forget', reason: expect.stringContaining("return reject('full')") as string }]);
});
