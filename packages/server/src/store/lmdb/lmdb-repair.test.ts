import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { readChunk } from '../../backup/backup-file.js';
import { exported } from '../../space/testing/state-transfer-laws.js';
import { apply, close, entry, load, mustLoad, opened, put, space } from '../../space/testing/store-calls.js';
import { openDatabase, storeError } from './lmdb-environment.js';
import type { StateFileOptions } from './state-file.js';
import { KINDS, openStore } from './testing/file-kinds.js';

let path = '';
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'oxbow-repair-'));
});
afterEach(() => rmSync(path, { recursive: true, force: true }));

const [TEAM, OTHER] = [space('team'), space('other')];
const commit = (name: typeof TEAM, csn: number) =>
  ({ space: name, entries: [entry(csn, { effects: [put('a', { text: `${name} ${csn}!` })] })] });
/** The machine may be busy. */
const PATIENT = { timeout: 20_000 };

describe.each(KINDS)('in the file %j', (kind) => {
  /** Writes four commits to two spaces, damages the records with this text, and opens the store. */
  async function damagedAt(text: string, options: Partial<StateFileOptions> = {}) {
    const first = openStore(kind, { path, applyDelayMs: 1 });
    for (const csn of [1, 2, 3, 4]) await apply(first, csn, [commit(TEAM, csn), commit(OTHER, csn)]);
    await close(first);
    const raw = openDatabase(path);
    for (const { key, value } of raw.getRange()) {
      if (value.includes(text)) await raw.put(key, value.replace(text, '#'));
    }
    await raw.close();
    const told: string[] = [];
    const store = openStore(kind, {
      path, applyDelayMs: 1, checkBytesMax: 0, ...options,
      onDamaged: (_error, name) => told.push(`${name} is damaged`),
      onCommitsDropped: (name) => told.push(`${name} is saved`),
    });
    return { store, told };
  }

  /** Opens the file with a check of everything, and without repairs. */
  async function expectWhole(kept: readonly number[]): Promise<void> {
    const store = openStore(kind, { path });
    const { entries, rows } = await mustLoad(store, TEAM);
    expect(entries.map(({ csn }) => csn)).toEqual(kept);
    expect(rows.map(({ row }) => row)).toEqual([{ text: `team ${kept.at(-1)}!` }]);
    expect((await mustLoad(store, OTHER)).entries).toHaveLength(4);
    await close(store);
  }

  test('an old commit that is found damaged at the start is dropped with those before it', async () => {
    const { store, told } = await damagedAt('team 2!', { checkBytesMax: Infinity });
    await opened(store);
    expect(told).toEqual(['team is saved']);
    await close(store);
    await expectWhole([3, 4]);
  });

  test('a space opens although an old commit is damaged, also for two readers at once', async () => {
    const { store, told } = await damagedAt('team 2!');
    const loaded = await Promise.all([mustLoad(store, TEAM), mustLoad(store, TEAM)]);
    expect(loaded.map(({ entries }) => entries.length)).toEqual([2, 2]);
    expect(told).toEqual(['team is saved']);
    await apply(store, 5, [commit(TEAM, 5)]);
    await close(store);
    await expectWhole([3, 4, 5]);
  });

  test('the background check drops an old commit that is damaged', async () => {
    const { store, told } = await damagedAt('team 3!', { scrubEveryMs: 10 });
    await expect.poll(() => told, PATIENT).toEqual(['team is saved']);
    await close(store);
    await expectWhole([4]);
  });

  test('a backup that meets a damaged old commit says so, and the next one works', async () => {
    const { store, told } = await damagedAt('team 1!');
    const read = async () => {
      const snapshot = await exported(store);
      return readChunk(snapshot, undefined).finally(() => snapshot.close());
    };
    await expect(read()).rejects.toMatchObject({ code: 'store-damaged', message: expect.stringContaining('try again') as string });
    expect(told).toEqual(['team is saved']);
    expect((await read()).next).toBeUndefined();
    await close(store);
  });

  test('a damaged commit whose turn has come to be deleted does not fail the write', async () => {
    const { store } = await damagedAt('team 1!', { keptEntriesMax: 4 });
    await apply(store, 5, [commit(TEAM, 5)]);
    await close(store);
    await expectWhole([2, 3, 4, 5]);
  });

  test.each([['newest commit', '"row":{"text":"team 4!'], ['row', 'team 4!"}]']])('if its %s is damaged, the background check names the space, and the others go on', async (_what, text) => {
    const { store, told } = await damagedAt(text, { scrubEveryMs: 10 });
    await expect.poll(() => told[0], PATIENT).toBe('team is damaged');
    await expect(load(store, TEAM)).rejects.toMatchObject({ code: 'store-damaged' });
    await apply(store, 5, [commit(OTHER, 5)]);
    expect(told).not.toContain('team is saved');
    await close(store);
    const again = openStore(kind, { path, onCommitsDropped: () => expect.fail('nothing can be saved') });
    await expect(opened(again)).rejects.toMatchObject({ code: 'store-damaged' });
    await close(again);
  });
});

test.runIf(process.platform === 'linux')('an input/output error of LMDB is reported as a full disk if there is no room', async () => {
  const shortWrite = new Error('Input/output error');
  expect(await storeError(path, shortWrite)).toMatchObject({ code: 'store-failed' });
  // The file with which the store tests for room.
  symlinkSync('/dev/full', join(path, 'room'));
  expect(await storeError(path, shortWrite)).toMatchObject({ code: 'disk-full' });
});
