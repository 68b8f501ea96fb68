/**
 * Today's code goes on with the failed row, the unknown fields, the export, the description of a
 * release and the SQLite store that released builds have stored. write-depot.ts describes them.
 */
import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import type { SpaceId } from '@oxbow/sdk/internal';
import { describe, expect, test } from 'vitest';
import { importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { clientsFor, releasedSdk } from './builds.js';
import { startCafe, today } from './cafe.js';
import { depots } from './depot-app.js';
import { runProgram } from './office-servers.js';
import { startForImport } from './servers.js';

const PATIENT = { timeoutMs: WAIT.timeout };
const BOX = { id: 'box', title: 'Blue box', price: 300, shelf: 'B2', parts: [{ name: 'lid', count: 2 }] };
const CRANE = { id: 'crane', title: 'Crane', price: 500_000, parts: [] };

describe.each(buildsWith('depot.gz'))('the depot that build %s stored,', (build) => {
  function unpacked() {
    const scene = new Scene(build).soonAfter();
    return { scene, folder: scene.unpack('depot.gz') };
  }

  describe.each(clientsFor(build))('with %s:', (_, isReleased) => {
    async function reopen(name: 'faulty' | 'corrected') {
      const { scene, folder } = unpacked();
      const of: typeof today & { depots: typeof depots } = isReleased ? await releasedSdk() : { ...today, depots };
      const node = await scene.running(startCafe(folder, depots[name]));
      const { bar } = await scene.running(node.device(of.depots[name], 'ann', { of }));
      await expect.poll(() => bar.pending(), WAIT).toEqual([]);
      return { items: await bar.read((tx) => tx.item.all(), PATIENT), conflicts: bar.conflicts };
    }

    test('a pending edit keeps the fields of the withdrawn release, and the failed row stays as it was', async () => {
      const { items, conflicts } = await reopen('faulty');
      expect(items).toEqual([BOX, { ...CRANE, price: 5_000 }]);
      expect(conflicts).toMatchObject([{ args: { id: 'crane' }, outcome: { code: 'row-not-migrated' } }]);
    });

    test('the corrected step converts the failed row once, and its pending edit commits', async () => {
      expect(await reopen('corrected')).toEqual({ items: [BOX, { ...CRANE, title: 'Tall crane' }], conflicts: [] });
    });
  });

  test('has an export in which the corrected step finds the failed row', async () => {
    const { scene, folder } = unpacked();
    const items = join(folder, 'items.jsonl');
    const node = await scene.running(startForImport(scene.folder, { app: depots.corrected }));
    await importFile(items, { space: 'copy' as SpaceId, dates: 'dates' }, node.give);
    const replica = await scene.running(openReplica({
      app: depots.corrected, storage: memory(), sync: [server(node.urls, { token: 'dev:ann' })],
    }));
    const copy = await replica.open('copy');
    expect(await copy.read((tx) => tx.item.all(), PATIENT)).toEqual([{ ...BOX, title: 'Red box' }, CRANE]);
  });

  test('has an oxbow-app.json with which the same app passes the check', async () => {
    const command = [resolve('packages/server/bin/oxbow.js'), 'check', join(import.meta.dirname, 'depot-app.ts')];
    const { stdout } = await promisify(execFile)(process.execPath, command, { cwd: unpacked().folder });
    expect(stdout).toContain('oxbow-app.json');
  });

  test('has a sqlite() store whose large record matches its checksum', async () => {
    const printed = await runProgram('depot-sqlite.ts', 'read', join(unpacked().folder, 'cem.db'));
    expect(JSON.parse(printed)).toEqual([{ id: 'rope', title: 'rope '.repeat(2_000), price: 1, parts: [] }]);
  });
});
