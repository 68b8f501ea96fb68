// @vitest-environment happy-dom
import { createElement, StrictMode } from 'react';
import { expect, it, onTestFinished, vi } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { files } from '../entries/files.js';
import { openReplica } from '../open-replica.js';
import { shelfApp } from '../replica/testing/shelf-app.js';
import { useFile } from './index.js';
import { newPage, probe, settled } from './testing/page.js';

it('useFile shows a file when it has come, never under another id, and releases its URLs', async () => {
  const open = async () => {
    const app = { ...shelfApp, files: {} };
    const replica = await openReplica({ app, storage: memory(), offline: true });
    onTestFinished(() => replica.close({ discard: true }));
    return files(await replica.open('room'));
  };
  const [photos, elsewhere] = [await open(), await open()];
  const [small, large] = [new Uint8Array(1), new Uint8Array(2)];
  const [first, second] = [await photos.add(small), await elsewhere.add(large)];
  const urls = new Set<string>();
  let count = 0;
  vi.spyOn(URL, 'createObjectURL').mockImplementation((blob) => {
    const url = `blob:${(blob as Blob).size}/${count++}`;
    urls.add(url);
    return url;
  });
  vi.spyOn(URL, 'revokeObjectURL').mockImplementation((url) => void urls.delete(url));

  const { seen, element } = probe(({ id }: { id: string | null }) => ({ id, ...useFile(photos, id) }));
  const page = newPage();
  const show = (id: string | null) => page.show(createElement(StrictMode, null, element({ id })));
  const shows = (what: object) => vi.waitFor(async () => {
    await settled(() => new Promise((done) => setTimeout(done, 20)));
    expect(seen.at(-1)).toMatchObject(what);
  }, { timeout: 30_000, interval: 1 });
  await show(null);
  await shows({ url: undefined, state: undefined });
  await show(first);
  await shows({ url: expect.stringMatching(/^blob:1/), state: { server: 'missing', hereBytes: 1 } });
  await show(second);
  await shows({ url: undefined, error: { code: 'files-unavailable' } });
  expect(urls.size).toBe(0);
  await settled(() => photos.add(large));
  await shows({ url: expect.stringMatching(/^blob:2/), error: undefined, state: { hereBytes: 2 } });
  expect(seen).not.toContainEqual(expect.objectContaining({ id: second, url: expect.stringMatching(/^blob:1/) }));
  await page.unmount();
  expect(urls.size).toBe(0);
});

it('useFile replaces an address that has ended, and keeps it until it has a new one', async () => {
  const replica = await openReplica({ app: { ...shelfApp, files: {} }, storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  const photos = files(await replica.open('room'));
  const id = await photos.add(new Uint8Array(1));
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const address = (url: string) => async () => ({ url, endsAt: Date.now() + 60_000, release: () => undefined });
  const asked = vi.spyOn(photos, 'url').mockImplementationOnce(address('first'))
    .mockRejectedValueOnce({ code: 'files-unavailable' })
    .mockImplementationOnce(address('second')).mockImplementationOnce(address('third'));
  const { seen, element } = probe(() => useFile(photos, id));
  const page = newPage();
  const after = async (ms: number): Promise<unknown> => {
    await settled(() => vi.advanceTimersByTimeAsync(ms));
    return seen.at(-1);
  };
  await page.show(element({}));
  expect(await after(59_000)).toMatchObject({ url: 'first', error: undefined });
  expect(await after(1_500)).toMatchObject({ url: 'first', error: { code: 'files-unavailable' } });
  expect(await after(1_000)).toMatchObject({ url: 'second', error: undefined });
  // The device sleeps: its date goes on, but its timers do not.
  vi.setSystemTime(Date.now() + 3_600_000);
  expect(await after(1_000)).toMatchObject({ url: 'third' });
  await page.unmount();
  await after(120_000);
  expect(asked).toHaveBeenCalledTimes(4);
});
