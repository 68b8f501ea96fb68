import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { StateStore } from '../../space/store/state-store.js';
import { apply, close, entry, load, put, space } from '../../space/testing/store-calls.js';
import type { StateExport } from '../../snapshots/state-transfer.js';
import { KINDS, openStore } from './testing/file-kinds.js';

const TEAM = space('team');

const snapshotOf = (store: StateStore): Promise<StateExport> => new Promise((resolve, reject) =>
  store.exportState((snapshot, error) => (snapshot === undefined ? reject(error) : resolve(snapshot))));

test.each(KINDS)('a store in the file %j with too many readers says that it is busy, goes on writing, and recovers', async (kind) => {
  const path = mkdtempSync(join(tmpdir(), 'oxbow-readers-'));
  const damages: Error[] = [];
  const options = { path, applyDelayMs: 0, onDamaged: (error: Error) => void damages.push(error) };
  const store = openStore(kind, options);
  onTestFinished(async () => {
    await close(store);
    rmSync(path, { recursive: true, force: true });
  });
  let csn = 0;
  const write = (): Promise<void> => apply(store, ++csn, [{ space: TEAM, entries: [entry(csn, { effects: [put('a', { csn })] })] }]);
  const snapshots: StateExport[] = [];
  const readUntil = async (count: number): Promise<void> => {
    while (snapshots.length < count) {
      await write();
      snapshots.push(await snapshotOf(store));
    }
  };

  await readUntil(300);
  expect((await load(store, TEAM))?.head.csn).toBe(csn);
  await readUntil(600);
  await expect(load(store, TEAM)).rejects.toMatchObject({ code: 'store-busy' });
  await expect(readUntil(2_000)).rejects.toMatchObject({ code: 'store-busy' });
  await write();
  for (const snapshot of snapshots) snapshot.close();
  expect((await load(store, TEAM))?.head.csn).toBe(csn);
  expect(damages).toEqual([]);
});
