/** The SDK among imitations of React Native's globals. This file changes globalThis. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { defineApp, defineClient, memory, openReplica, server } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { openText, textMutation, textOf, textTable } from '@oxbow/sdk/text';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { followUrl } from '../../../packages/sdk/src/features/files/follow-url.js';
import { Stage } from '../../shared/stage/stage.js';
import { here } from './with-library.js';

const tables = { note: textTable() };
const write = textMutation<typeof tables>()({ table: 'note', allow: () => true });
const app = defineApp({ name: 'visits', version: 1, files: {}, tables, mutations: { write } });

async function openSite() {
  const replica = await openReplica({ app, storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  return { replica, site: await replica.open('site') };
}

beforeEach(() => void vi.stubGlobal('navigator', { product: 'ReactNative' }));
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

describe('in React Native', () => {
  test('a photo has a data URL and bytes, and the other ways to read it name the cure', async () => {
    vi.stubGlobal('ReadableStream', undefined);
    vi.stubGlobal('Blob', function () {
      throw new Error('This Blob takes no bytes.');
    });
    const photos = files((await openSite()).site);
    const bytes = randomBytes(2 ** 20 + 7);
    const id = await photos.add(bytes);
    expect(bytes.equals(await photos.bytes(id))).toBe(true);
    expect(await photos.bytes(await photos.add(new Uint8Array()))).toHaveLength(0);
    const { url } = await photos.url(id, { type: 'image/jpeg' });
    expect(url === `data:image/jpeg;base64,${bytes.toString('base64')}`).toBe(true);
    expect((await photos.url(id, { type: 'text/html' })).url.slice(0, 30)).toBe('data:application/octet-stream;');
    const refusal = { code: 'platform-unsupported', message: expect.stringContaining('bytes(id)') };
    await expect(photos.blob(id)).rejects.toMatchObject(refusal);
    expect(() => photos.stream(id)).toThrow(expect.objectContaining(refusal));
  });

  test('a blob without arrayBuffer() can be added', async () => {
    const photos = files((await openSite()).site);
    const blob = new Blob(['photo']);
    blob.slice = (...range) => Object.assign(Blob.prototype.slice.apply(blob, range), { arrayBuffer: undefined });
    expect(Buffer.from(await photos.bytes(await photos.add(blob))).toString()).toBe('photo');
  });

  test("a video gets the server's URL even though it is on the device", async () => {
    const stage = await Stage.start(app);
    const videos = files(await (await stage.device('ann')).open('site'));
    const id = await videos.add(new Uint8Array(2 ** 24 + 1));
    await videos.stored(id);
    expect((await videos.url(id)).url.slice(0, 5)).toBe('http:');
  });

  test("the manual's listener saves the last keystrokes although all timers have stopped", async () => {
    const { replica, site } = await openSite();
    const [recipe = ''] = /^AppState\.add[^]*?(?=^```)/m.exec(readFileSync(here('../../../docs/frameworks/phones.md'), 'utf8')) ?? [];
    const AppState = { addEventListener: (_name: string, listener: (state: string) => void) => listener('background') };
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    openText(site, 'write', 'visit').splice(0, 0, 'Meter reads 48213');
    expect(site.pending()).toEqual([]);
    new Function('AppState', 'client', 'user', recipe)(AppState, { replicaOf: () => replica }, 'ann');
    expect(site.query((tx) => textOf(tx.note, 'visit'))).toBe('Meter reads 48213');
    // With the storage in memory, a save needs only promises.
    await new Promise(setImmediate);
    expect(site.pending().map(({ receipt }) => receipt?.stage)).toEqual(['saved']);
  });

  test("paths are refused, and the server's even if Expo has set a location", async () => {
    const open = (options: object) => defineClient({ app, storage: () => memory(), ...options }).open('ann');
    await expect(open({ url: 'ws://127.0.0.1/sync', tokenUrl: '/token', offline: true })).rejects.toThrow('whole tokenUrl');
    vi.stubGlobal('location', new URL('http://localhost:8081'));
    await expect(open({ url: '/sync' })).rejects.toMatchObject({ code: 'bad-server-url' });
  });
});

test.each([undefined, 'capacitor://localhost', 'file:///app.html'])('a path is refused only when a replica opens at the location %s', async (href) => {
  vi.stubGlobal('navigator', {}).stubGlobal('location', href && { href });
  const options = { app, storage: memory(), sync: [server('/sync')], offline: true };
  await expect(openReplica(options)).rejects.toMatchObject({ code: 'bad-server-url' });
  vi.stubGlobal('location', new URL('https://app.example'));
  await (await openReplica(options)).close({ discard: true });
});

test.each([new Error('no'), new DOMException('no', 'NotReadableError'), 'no', null])('a URL that fails with %s is not asked for again', async (error) => {
  vi.useFakeTimers();
  const [ask, show, onBroken] = [vi.fn().mockRejectedValue(error), vi.fn(), vi.fn()];
  onTestFinished(followUrl(ask, show, onBroken));
  await vi.advanceTimersByTimeAsync(60_000);
  expect([ask.mock.calls.length, show.mock.calls, onBroken.mock.calls]).toEqual([1, [[undefined, error]], [[error]]]);
});
