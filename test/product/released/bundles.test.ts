/** An operator updates the server first, so it runs app bundles that have a released SDK inside. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test } from 'vitest';
import { buildsWith, Scene } from './accounts-scene.js';
import { app } from './app.js';
import { builds } from './builds.js';
import { startCafe } from './cafe.js';
import { depots } from './depot-app.js';
import { NOTES, signIn } from './office.js';
import { OFFICE_SERVER } from './office-servers.js';
import { startNode } from './servers.js';

const bundleOf = (build: string) => import(join(import.meta.dirname, build, 'client.mjs'));

describe("today's server, with the app bundle", () => {
  test.each(builds)('of build %s, reads and writes rows', async (build) => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-bundle-'));
    const node = await startNode(folder, {}, undefined, { app: (await bundleOf(build)).app });
    const replica = await openReplica({ app, storage: memory(), sync: [server(node.urls, { token: 'dev:ann' })] });
    onTestFinished(async () => {
      for (const one of [replica, node]) await one.close();
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    });
    const { mutate } = await replica.open('team');
    const booking = { id: '1', room: 'a', hour: 9, title: 'Old', day: new Date(5), guests: new Set<string>(), orElse: [] };
    const receipts = [mutate.book(booking), mutate.retitle({ id: '1', title: 'New' }), mutate.book({ ...booking, id: '2' })];
    const outcomes = await Promise.all(receipts.map((receipt) => receipt.until('committed')));
    expect(outcomes.map(({ kind }) => kind === 'applied')).toEqual([true, true, false]);
    expect(outcomes[2]).not.toMatchObject({ code: 'mutation-failed' });
  });

  test.each(buildsWith('depot.gz'))('of build %s, runs its access rule', async (build) => {
    const scene = new Scene(build).soonAfter();
    const options = { ...OFFICE_SERVER, app: (await bundleOf(build)).office };
    const node = await scene.running(startNode(scene.unpack('office-node.gz'), {}, undefined, options));
    const notes = await (await scene.running(signIn(node.urls, 'ann'))).open(NOTES);
    expect(await notes.read((tx) => tx.note.has('stored'))).toBe(true);
  });

  test.each(buildsWith('depot.gz'))('of build %s, keeps unknown fields and refuses a failed row', async (build) => {
    const scene = new Scene(build).soonAfter();
    const node = await scene.running(startCafe(scene.unpack('depot.gz'), (await bundleOf(build)).depots.faulty));
    const { bar } = await scene.running(node.device(depots.faulty, 'ann'));
    await bar.mutate.stock({ id: 'rope', title: 'Rope', price: 1, parts: [] }).until('committed');
    expect(await bar.read((tx) => tx.item.get('box'))).toMatchObject({ title: 'Blue box', shelf: 'B2' });
    expect(bar.conflicts).toMatchObject([{ args: { id: 'crane' }, outcome: { code: 'row-not-migrated' } }]);
  });
});
