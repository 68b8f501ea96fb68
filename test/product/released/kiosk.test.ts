/**
 * Today's code goes on with the owner of a store, the stale undo, the converted fields and the
 * description of a release that released builds have stored, and serves the last release's client
 * over HTTP. write-kiosk.ts describes the data.
 */
import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { restoreOverwritten } from '@oxbow/sdk/undo';
import { describe, expect, test } from 'vitest';
import { WebProxy } from '../../shared/stage/web-proxy.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { LAST_RELEASE, releasedSdk } from './builds.js';
import { startCafe, today } from './cafe.js';
import { kiosks } from './kiosk-app.js';

const PATIENT = { timeoutMs: WAIT.timeout };
const PEN = { id: 'pen', title: 'Pen', price: 150 };

describe.each(buildsWith('kiosk.gz'))('the kiosk that build %s stored', (build) => {
  function unpacked() {
    const scene = new Scene(build, 'kiosk.json').soonAfter();
    return { scene, folder: scene.unpack('kiosk.gz') };
  }

  async function reopen() {
    const { scene, folder } = unpacked();
    const node = await scene.running(startCafe(folder, kiosks.corrected));
    const deviceOf = (store: string) => scene.running(node.device(kiosks.corrected, store));
    return { scene, folder, node, deviceOf };
  }

  test('has a store that still belongs to its owner after anonymous use', async () => {
    const { folder, deviceOf } = await reopen();
    const storage = today.file(join(folder, 'cem'));
    await expect(today.openReplica({ app: kiosks.corrected, user: 'dan', storage, fallbackToMemory: false }))
      .rejects.toMatchObject({ code: 'store-other-user' });
    const { bar } = await deviceOf('cem');
    await expect.poll(() => bar.read((tx) => tx.item.get('pen'), PATIENT), WAIT).toEqual(PEN);
  });

  test('has the conflict of a stale undo, which restores the erased title', async () => {
    const { bar } = await (await reopen()).deviceOf('ann');
    const gum = () => bar.read((tx) => tx.item.get('gum'), PATIENT);
    expect(await gum()).toMatchObject({ title: 'Plain gum' });
    expect(bar.conflicts).toMatchObject([{ name: 'remove', changed: 'undo' }]);
    for (const conflict of bar.conflicts) await restoreOverwritten(bar, conflict).until('committed');
    expect(await gum()).toEqual({ id: 'gum', title: 'Mint gum', price: 200 });
  });

  test('accepts an edit of the failed row, unless it changes a field that the step has converted', async () => {
    const { bar } = await (await reopen()).deviceOf('bob');
    await expect.poll(() => bar.pending(), WAIT).toEqual([]);
    expect(await bar.read((tx) => tx.item.get('map'), PATIENT)).toEqual({ id: 'map', title: 'City map', price: 0 });
    expect(bar.conflicts).toMatchObject([{ name: 'reprice', outcome: { code: 'row-not-migrated' } }]);
  });

  test('has an oxbow-app.json with which the same app passes the check', async () => {
    const command = [resolve('packages/server/bin/oxbow.js'), 'check', join(import.meta.dirname, 'kiosk-app.ts')];
    const { stdout } = await promisify(execFile)(process.execPath, command, { cwd: unpacked().folder });
    expect(stdout).toContain('oxbow-app.json');
  });

  if (build !== LAST_RELEASE) return;

  test('has a client whose put gets an ordinary conflict if it would erase a change, and applies on a retry', async () => {
    const { scene, folder, node, deviceOf } = await reopen();
    const released = await releasedSdk<typeof today & { kiosks: typeof kiosks }>();
    const cem = await scene.running(released.openReplica({
      app: released.kiosks.corrected,
      user: 'cem',
      storage: released.file(join(folder, 'cem')),
      sync: [released.server(node.urls[0] ?? '', { token: 'cem' })],
    }));
    const bar = await cem.open('cafe/bar');
    await expect.poll(() => bar.read((tx) => tx.item.get('pen'), PATIENT), WAIT).toEqual(PEN);
    cem.goOffline();
    bar.mutate.stock({ ...PEN, price: 175 });
    const ann = await deviceOf('ann');
    await ann.bar.mutate.rename({ id: 'pen', title: 'Red pen' }).until('committed');
    cem.goOnline();
    await expect.poll(() => bar.conflicts, WAIT).toMatchObject([{ name: 'stock', outcome: { code: 'changed-meanwhile' } }]);
    bar.conflicts[0]?.retry();
    await expect.poll(() => ann.bar.query((tx) => tx.item.get('pen')), WAIT).toEqual({ ...PEN, price: 175 });
  });

  test('has a client that syncs over HTTP behind a proxy that removes WebSockets', async () => {
    const { scene, folder, node, deviceOf } = await reopen();
    const released = await releasedSdk<typeof today & { kiosks: typeof kiosks }>();
    const proxy = await scene.running(WebProxy.to(Number(new URL(node.urls[0] ?? '').port)));
    const cem = await scene.running(released.openReplica({
      app: released.kiosks.corrected,
      user: 'cem',
      storage: released.file(join(folder, 'cem')),
      sync: [released.server(proxy.url, { token: 'cem' })],
    }));
    const bar = await cem.open('cafe/bar');
    const ann = await deviceOf('ann');
    await expect.poll(() => ann.bar.query((tx) => tx.item.get('pen')), WAIT).toEqual(PEN);
    ann.bar.mutate.rename({ id: 'pen', title: 'Red pen' });
    await expect.poll(() => bar.query((tx) => tx.item.get('pen')?.title), WAIT).toBe('Red pen');
    expect(cem.health.links[0]?.via).toBe('http');
  });
});
