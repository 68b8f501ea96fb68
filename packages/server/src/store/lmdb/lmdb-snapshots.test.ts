import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { StateStore } from '../../space/state-store.js';
import { apply, close, entry, load, put, space } from '../../space/testing/store-calls.js';
import type { StateExport } from '../../snapshots/state-transfer.js';
import { GroupStates } from './group-states.js';
import { openLmdbStore } from './lmdb-store.js';

const TEAM = space('team');

const pictureOf = (store: StateStore): Promise<StateExport> => new Promise((resolve, reject) =>
  store.exportState((picture, error) => (picture === undefined ? reject(error) : resolve(picture))));

test.each(['of its own', 'that groups share'])('a store %s with too many readers says that it is busy, goes on writing, and recovers', async (kind) => {
  const path = mkdtempSync(join(tmpdir(), 'oxbow-readers-'));
  const damages: Error[] = [];
  const options = { path, applyDelayMs: 0, onDamaged: (error: Error) => void damages.push(error) };
  const states = kind === 'of its own' ? undefined : new GroupStates(options);
  const store = states?.store(1) ?? openLmdbStore(options);
  onTestFinished(async () => {
    await close(store);
    if (states !== undefined) await new Promise<void>((done) => states.close(done));
    rmSync(path, { recursive: true, force: true });
  });
  let csn = 0;
  const write = (): Promise<void> => apply(store, ++csn, [{ space: TEAM, entries: [entry(csn, { effects: [put('a', { csn })] })] }]);
  const pictures: StateExport[] = [];
  const readUntil = async (count: number): Promise<void> => {
    while (pictures.length < count) {
      await write();
      pictures.push(await pictureOf(store));
    }
  };

  await readUntil(300);
  expect((await load(store, TEAM))?.head.csn).toBe(csn);
  await readUntil(600);
  await expect(load(store, TEAM)).rejects.toMatchObject({ code: 'store-busy' });
  await expect(readUntil(2_000)).rejects.toMatchObject({ code: 'store-busy' });
  await write();
  for (const picture of pictures) picture.close();
  expect((await load(store, TEAM))?.head.csn).toBe(csn);
  expect(damages).toEqual([]);
});
