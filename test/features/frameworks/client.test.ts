/** `defineClient` with a real server. device.ts changes globalThis into a simulated browser. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { defineApp, defineClient, memory, openReplica, type Client } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { fillable } from '../../../packages/sdk/src/drivers/testing/fillable.js';
import { newDevice } from './device.js';
import { app, ids, newApp, type Todos } from './todo-app.js';

const home = async (client: Client<Todos>, user: string) => (await client.open(user)).open('home');
const refused = (work: object) =>
  ({ code: 'unsent-work', work: { updates: 0, files: 0, conflicts: 0, recovering: 0, isCounted: true, ...work } });

describe('a client', () => {
  test('keeps one replica open, however fast the users change', async () => {
    const { newTab, openReplicas } = await newDevice();
    const client = newTab();
    expect(client.open('ann')).toBe(client.open('ann'));
    const overtaken = [client.open('ann')];
    await Promise.resolve();
    overtaken.push(client.open('ben'));
    expect(await client.open('ann')).toBe(client.replicaOf('ann'));
    for (const opening of overtaken) await expect(opening).rejects.toMatchObject({ code: 'replica-closed' });
    expect([client.replicaOf('ben'), client.replicaOf(undefined)]).toEqual([undefined, undefined]);
    await expect.poll(openReplicas).toBe(1);
  });

  test("never sends one user's work with the token of the next, and sends it when she is back", async () => {
    const { newTab, reports } = await newDevice();
    let session = 'ben';
    const client = newTab({ token: () => session, offline: true });
    const anns = await home(client, 'ann');
    anns.mutate.add('milk');
    const otherTab = newTab({ token: () => session });
    await otherTab.open('ann');
    client.replicaOf('ann')?.goOnline();
    await expect.poll(() => reports).toEqual(['store-other-user', 'store-other-user']);
    expect([client.replicaOf('ann'), otherTab.replicaOf('ann'), anns.withdrawal.hasBegun]).toEqual([undefined, undefined, true]);
    const bens = await home(otherTab, 'ben');
    expect(() => anns.mutate.add('late')).toThrow('closed');
    expect(await bens.read(ids)).toEqual([]);
    session = 'ann';
    const again = await home(otherTab, 'ann');
    await expect.poll(() => again.read((tx) => tx.todo.all())).toEqual([{ id: 'milk', by: 'ann' }]);
  });

  test("never sends one user's work with the token of the next after an anonymous connection", async () => {
    const authorize = (token?: string) => (token ? { user: token, spaces: ['home'] } : { user: null, spaces: ['news'] });
    const { newTab, reports } = await newDevice({ server: { auth: { authorize } } });
    let session = '';
    const client = newTab({ token: () => session, offline: true });
    (await home(client, 'ann')).mutate.add('milk');
    const replica = await client.open('ann');
    replica.goOnline();
    await expect.poll(() => replica.user).toBe(null);
    session = 'ben';
    replica.goOffline();
    replica.goOnline();
    await expect.poll(() => reports).toContain('store-other-user');
    session = 'ann';
    const again = await home(client, 'ann');
    client.replicaOf('ann')?.goOnline();
    await expect.poll(() => again.read((tx) => tx.todo.all())).toEqual([{ id: 'milk', by: 'ann' }]);
  });

  test.each(['connected', 'opened'])('leaves a store to its user after it was %s anonymously and closed', async (how) => {
    const { newTab } = await newDevice({ server: { auth: { authorize: () => ({ user: null, spaces: ['news'] }) } } });
    const storage = memory();
    const client = newTab({ storage: () => storage, offline: true });
    (await home(client, 'ann')).mutate.add('milk');
    const replica = await client.open('ann');
    if (how === 'connected') {
      replica.goOnline();
      await expect.poll(() => replica.user).toBe(null);
    }
    await replica.close({ discard: true });
    if (how === 'opened') await (await openReplica({ app, user: null, storage })).close({ discard: true });
    await expect(client.open('ben')).rejects.toMatchObject({ code: 'store-other-user' });
    expect((await home(client, 'ann')).query(ids)).toEqual(['milk']);
  });

  test('keeps the unsent work of an organisation while another is active, in any tab', async () => {
    const { newTab } = await newDevice({ server: { auth: { authorize: (org) => ({ user: 'ann', spaces: [`org/${org}`] }) } } });
    let active = 'a';
    await newTab({ token: () => active }).open('ann');
    const client = newTab({ token: () => active });
    const replica = await client.open('ann');
    const switchTo = (org: string) => {
      active = org;
      replica.goOffline();
      replica.goOnline();
      return replica.open(`org/${org}`);
    };
    const first = await replica.open('org/a');
    await first.mutate.add('tea').until('decided');
    replica.goOffline();
    await expect.poll(() => replica.health.online).toBe(false);
    const file = await files(first).add(new Blob(['a plan']));
    first.mutate.add(file);
    await (await switchTo('b')).mutate.add('jam').until('decided');
    await expect.poll(() => first.health.stalled?.code).toBe('forbidden');
    first.close();
    await expect.poll(() => client.unsentWork('ann')).toMatchObject({ updates: 1, files: 1, conflicts: 0 });
    const again = await switchTo('a');
    await expect.poll(() => client.unsentWork('ann')).toMatchObject({ updates: 0, files: 0, conflicts: 0 });
    expect(new Set(await again.read(ids))).toEqual(new Set(['tea', file]));
  });

  test('reconnects with a new token each time that a second tab goes offline and straight back online', async () => {
    const { newTab } = await newDevice();
    const token = vi.fn((user: string) => user);
    const { health } = await newTab({ token }).open('ann');
    const replica = await newTab().open('ann');
    for (let round = 0; round < 2; round++) {
      await expect.poll(() => health.online && replica.health.online).toBe(true);
      token.mockClear();
      replica.goOffline();
      replica.goOnline();
      await expect.poll(() => token).toHaveBeenCalled();
    }
    await expect.poll(() => health.online).toBe(true);
  });

  test('replaces its replica after a hot reload only if the app has changed, and loses no write', async () => {
    const { newTab, openReplicas } = await newDevice();
    const client = newTab({ name: 'reloaded' });
    const first = await client.open('ann');
    expect(await newTab({ name: 'reloaded' }).open('ann')).toBe(first);
    (await first.open('home')).mutate.add('milk');
    for (let save = 0; save < 10; save++) newTab({ name: 'reloaded', app: newApp() });
    expect(await client.open('ann')).not.toBe(first);
    expect((await home(client, 'ann')).query(ids)).toEqual(['milk']);
    await expect.poll(openReplicas).toBe(1);
  });

  test('posts to its token route, and takes no login page or JSON for a token', async () => {
    const { stage } = await newDevice();
    let answer = '<!doctype html>';
    const web = createServer(({ method }, response) => response.writeHead(method === 'POST' ? 200 : 405).end(answer));
    await once(web.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void web.close());
    const tokenUrl = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
    const replica = await defineClient({ app, url: stage.url, tokenUrl, onReport: () => undefined }).open('ann');
    onTestFinished(() => replica.close({ discard: true }));
    await expect.poll(() => replica.health.links[0]?.reason).toContain('has answered with a web page');
    answer = '{"token":"ann"}';
    await expect.poll(() => replica.health.links[0]?.reason).toContain('Return the token as plain text');
    answer = 'ann\n';
    await expect.poll(() => replica.health.online).toBe(true);
  });

  test.each([401, 303])('says that the user must log in again after the status %i, and then sends their work', async (expired) => {
    const { stage } = await newDevice();
    let status = 503;
    const web = createServer(({ url }, response) =>
      (url === '/login' ? response.end('<!doctype html>') : response.writeHead(status, { location: '/login' }).end('ann')));
    await once(web.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void web.close());
    const tokenUrl = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
    const reports: string[] = [];
    const replica = await defineClient({ app, name: `expired ${expired}`, url: stage.url, tokenUrl, onReport: ({ code }) => reports.push(code) }).open('ann');
    onTestFinished(() => replica.close({ discard: true }));
    const { health, mutate } = await replica.open('home');
    const receipt = mutate.add('milk');
    await expect.poll(() => reports).toContain('token-unavailable');
    expect(health.loginRequired).toBe(false);

    status = expired;
    await expect.poll(() => reports).toContain('login-required');
    expect(reports.slice(reports.indexOf('login-required'))).toEqual(['login-required', 'token-unavailable']);
    expect([replica.health.loginRequired, health.stalled?.code, health.online]).toEqual([true, 'login-required', false]);
    status = 200;
    expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
    expect(health.loginRequired).toBe(false);
  });

  test('does not call the work counted while another tab cannot save', async () => {
    const { newTab, storage } = await newDevice();
    const disk = fillable(storage('ann'));
    const { health, mutate } = await home(newTab({ storage: () => disk, offline: true }), 'ann');
    const other = newTab();
    await other.open('ann');
    disk.isFull = true;
    mutate.add('milk');
    await expect.poll(() => health.cannotSave).toBe(true);
    await expect(other.signOut('ann')).rejects.toMatchObject({ code: 'unsent-work', work: { isCounted: false } });
    disk.isFull = false;
    await expect.poll(() => other.unsentWork('ann')).toMatchObject({ updates: 1, isCounted: true });
    expect(health.cannotSave).toBe(false);
  });

  test('explains a missing URL, a missing user, and a token for all users', async () => {
    const { newTab } = await newDevice();
    await expect(newTab({ url: undefined }).open('ann')).rejects.toMatchObject({ code: 'bad-server-url' });
    await expect(newTab().open(undefined as never)).rejects.toMatchObject({ code: 'bad-argument' });
    expect(() => newTab({ token: 'dev:ann' as never })).toThrow('token: (user) =>');
  });
});

describe('signing out', () => {
  test('is refused while an update or a file is unsent, even if another user is open now', async () => {
    const { stage, newTab, openReplicas } = await newDevice();
    await stage.stop();
    const client = newTab();
    const space = await home(client, 'ann');
    const file = await files(space).add(new Blob(['a plan']));
    space.mutate.add(file);
    await expect(client.signOut('ann')).rejects.toMatchObject(refused({ updates: 1, files: 1 }));
    const ben = await client.open('ben');
    expect(await client.unsentWork('ann')).toMatchObject({ updates: 1, files: 1 });
    await expect(client.signOut('ann')).rejects.toMatchObject(refused({ updates: 1, files: 1 }));
    await client.signOut('ann', { discard: true });
    expect(client.replicaOf('ben')).toBe(ben);
    expect((await home(client, 'ann')).query(ids)).toEqual([]);
    await expect.poll(openReplicas).toBe(1);
  });

  test('is refused just after the start if a closed space has an unread conflict', async () => {
    const { newTab, addElsewhere } = await newDevice();
    const client = newTab({ offline: true });
    const receipt = (await home(client, 'ann')).mutate.add('milk');
    await addElsewhere('home', 'milk');
    client.replicaOf('ann')?.goOnline();
    await receipt.until('decided');
    await client.replicaOf('ann')?.close({ discard: true });
    await expect(newTab().signOut('ann')).rejects.toMatchObject(refused({ conflicts: 1 }));
  });

  test('is refused if another tab has work for a space without the right', async () => {
    const { newTab } = await newDevice({ rightsOf: () => ({ other: 'rw' }) });
    await (await home(newTab(), 'ann')).mutate.add('milk').until('saved');
    await expect(newTab().signOut('ann')).rejects.toMatchObject(refused({ updates: 1 }));
  });

  test('is refused in the leader tab if a write of another tab is still on its way there', async () => {
    const { newTab } = await newDevice({ rightsOf: () => ({ other: 'rw' }) });
    const leader = newTab();
    await home(leader, 'ann');
    const other = await home(newTab(), 'ann');
    await leader.unsentWork('ann');
    other.mutate.add('milk');
    await expect(leader.signOut('ann')).rejects.toMatchObject(refused({ updates: 1 }));
  });

  test('is refused in every tab while the server lacks commits, even once their space is closed', async () => {
    const { stage, newTab } = await newDevice();
    const [whole, older] = [stage.data, await stage.copyData()];
    const client = newTab();
    const space = await home(client, 'ann');
    await space.mutate.add('milk').until('decided');
    await stage.restartOn(older);
    await expect.poll(() => space.health.stalled?.code).toBe('history-ahead');
    space.close();
    await stage.stop();
    for (const tab of [newTab(), client]) await expect(tab.signOut('ann')).rejects.toMatchObject(refused({ recovering: 1 }));
    await stage.restartOn(whole);
    await home(client, 'ann');
    await expect.poll(() => client.signOut('ann').then(() => 'signed out')).toBe('signed out');
  });

  test.each([
    ['accepts', { code: 'none' }], ['rejects', refused({ conflicts: 1 })],
  ])('waits for an update on its way, which the server %s', async (verdict, result) => {
    const { stage, newTab, addElsewhere } = await newDevice();
    const link = await stage.link();
    const client = newTab({ url: link.url });
    const space = await home(client, 'ann');
    await space.mutate.add('tea').until('decided');
    // A busy machine must not run out of time.
    const { clock } = (await client.open('ann'))[INSIDES];
    const after = clock.after.bind(clock);
    const slowed = vi.spyOn(clock, 'after').mockImplementation((ms, task) => after(ms >= 3_000 ? 100 * ms : ms, task));
    onTestFinished(() => slowed.mockRestore());
    link.quality = { bytesPerSecond: 0 };
    if (verdict === 'rejects') await addElsewhere('home', 'milk');
    const receipt = space.mutate.add('milk');
    link.quality = { roundTripMs: 50 };
    expect(await client.signOut('ann').then(() => ({ code: 'none' }), (error: unknown) => error)).toMatchObject(result);
    expect(receipt.stage).toBe('committed');
  });

  test('counts the work of a replica that the app has closed itself', async () => {
    const client = (await newDevice()).newTab({ offline: true });
    await (await client.open('ann')).close({ discard: true });
    await client.signOut('ann');
    (await home(client, 'ann')).mutate.add('milk');
    void client.replicaOf('ann')?.close({ discard: true });
    await expect(client.signOut('ann')).rejects.toMatchObject(refused({ updates: 1 }));
  });

  test('is refused if the store cannot be read', async () => {
    const { newTab, storage, reports } = await newDevice();
    const other = defineApp({ name: 'other', version: 1, tables: {}, mutations: {} });
    await (await openReplica({ app: other, user: 'ann', storage: storage('ann') })).close({ discard: true });
    await expect(newTab().signOut('ann')).rejects.toMatchObject(refused({ isCounted: false }));
    expect(reports).toEqual(['store-other-app']);
  });

  test.each([0, 1])('in tab %i ends both tabs offline, and the next login starts empty', async (at) => {
    const { stage, newTab, openReplicas } = await newDevice();
    const tabs = [newTab(), newTab()];
    for (const [id, tab] of tabs.entries()) await (await home(tab, 'ann')).mutate.add(String(id)).until('decided');
    await stage.stop();
    await tabs[at]?.signOut('ann');
    await expect.poll(() => tabs.filter((tab) => tab.replicaOf('ann')).length + openReplicas()).toBe(0);
    for (const tab of tabs) expect((await home(tab, 'ann')).query(ids)).toEqual([]);
  });
});
