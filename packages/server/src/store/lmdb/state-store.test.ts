import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { limits, type OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import type { StateStore } from '../../space/state-store.js';
import {
  stateStoreLaws, type LawOptions, type StoreUnderTest,
} from '../../space/testing/state-store-laws.js';
import { holding, unsettled } from '../../space/testing/store-calls.js';
import { stateTransferLaws } from '../../space/testing/state-transfer-laws.js';
import { MemoryDisk, MemoryStore } from '../../drivers/testing/memory-store.js';
import { openLmdbStore } from './lmdb-store.js';
import { holdKey, metaKey, spaceKey } from '../records/store-keys.js';
import { sealRecord } from '../records/store-records.js';

const inMemory = (options: LawOptions): StoreUnderTest => {
  const disk = new MemoryDisk({ history: 'h', ...options });
  return { open: () => new MemoryStore(disk, setImmediate), destroy: () => undefined };
};
const inLmdb = (options: LawOptions): StoreUnderTest => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-state-'));
  return {
    open: () => openLmdbStore({ path: folder, applyDelayMs: 1, ...options }),
    destroy: () => rmSync(folder, { recursive: true, force: true }),
  };
};

stateStoreLaws('the memory store', inMemory);
stateTransferLaws('the memory store', inMemory);
stateStoreLaws('the LMDB store', inLmdb);
stateTransferLaws('the LMDB store', inLmdb);

let path = '';
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'oxbow-state-'));
});
afterEach(() => rmSync(path, { recursive: true, force: true }));

async function openError(): Promise<unknown> {
  const store = openLmdbStore({ path });
  const error = await new Promise((done) => store.opened((_at, why) => done(why)));
  await closed(store);
  return error;
}

const closed = (store: StateStore): Promise<void> => new Promise((done) => store.close(done));

async function withRows(count: number): Promise<void> {
  const store = openLmdbStore({ path });
  const entries = Array.from({ length: count }, (_, index) => ({
    csn: index + 1, at: 1, lamport: 1, id: { replica: 'r' as never, seq: index + 1 }, user: null,
    outcome: { kind: 'applied' } as const,
    effects: [{ table: 'item', key: `k${index}`, row: { text: 'x'.repeat(500) } }],
  }));
  await new Promise<void>((done) => {
    store.apply(1, [{ space: 'team' as SpaceId, entries }], () => store.close(done));
  });
}

async function edit(change: (raw: RootDatabase<string, Buffer>) => Promise<unknown>): Promise<void> {
  const raw = open<string, Buffer>({
    path, encoding: 'string', keyEncoding: 'binary', overlappingSync: false,
  });
  await change(raw);
  await raw.close();
}

test('after a crash, a state store tells its slot at once, but returns rows only after its file was checked', async () => {
  await withRows(2_000);
  const start = (): Promise<string[]> => new Promise((done) => {
    const said: string[] = [];
    const store = openLmdbStore({ path, checkBytesMax: 10_000 });
    store.opened(
      ({ appliedSlot }, error) =>
        said.push(error === undefined ? `stands at ${appliedSlot}` : (error as OxbowError).code),
      ({ appliedSlot }) => said.push(`if whole, at ${appliedSlot}`),
    );
    store.load('team' as SpaceId, (stored) => {
      said.push(`loads ${stored?.rows.length ?? 'nothing'}`);
      store.close(() => done(said));
    });
  });
  expect(await start()).toEqual(['stands at 1', 'loads 2000']);
  writeFileSync(join(path, 'running'), '');
  expect(await start()).toEqual(['if whole, at 1', 'stands at 1', 'loads 2000']);

  const file = join(path, 'data.mdb');
  const bytes = readFileSync(file);
  bytes.write('y', bytes.lastIndexOf('xxxx'));
  writeFileSync(file, bytes);
  writeFileSync(join(path, 'running'), '');
  expect(await start()).toEqual(['if whole, at 1', 'store-damaged', 'loads nothing']);
});

test('a failed node closes its store at once, even while the file is being checked', async () => {
  await withRows(2_000);
  writeFileSync(join(path, 'running'), '');
  const store = openLmdbStore({ path, checkBytesMax: 10_000 });
  let end: unknown;
  await new Promise<void>((done) => store.opened((_at, error) => (end = error), () => store.close(done, false)));
  expect(end).toMatchObject({ code: 'store-closed' });
  expect(await openError()).toBeUndefined();
});

test('a state store with a newer layout is refused, and the error names the layout', async () => {
  await closed(openLmdbStore({ path }));
  await edit((raw) => raw.put(metaKey('layout'), sealRecord(metaKey('layout'), '9')));
  expect(await openError()).toMatchObject({
    code: 'store-newer', message: expect.stringContaining('9') as string,
  });
});

test('a state store with the old layout without checksums is refused as `store-older`', async () => {
  await edit((raw) => raw.put(metaKey('layout'), '1'));
  expect(await openError()).toMatchObject({ code: 'store-older' });
});

test('a file that is no state store is refused as `store-damaged`', async () => {
  writeFileSync(join(path, 'data.mdb'), Buffer.alloc(64 * 1024, 7));
  expect(await openError()).toMatchObject({ code: 'store-damaged' });
});

test('a state store whose file is cut short is refused as `store-damaged`', async () => {
  await withRows(500);
  expect(await openError()).toBeUndefined();
  truncateSync(join(path, 'data.mdb'), 3 * 4096);
  expect(await openError()).toMatchObject({ code: 'store-damaged' });
});

test('a path that cannot be a folder is refused as `data-unavailable`', async () => {
  const folder = path;
  writeFileSync(join(folder, 'file'), '');
  path = join(folder, 'file');
  expect(await openError()).toMatchObject({ code: 'data-unavailable' });
  path = folder;
});

test('a damaged record makes only its space unreadable, and does not end the process', async () => {
  await withRows(3);
  await edit(async (raw) => {
    for (const { key, value } of raw.getRange()) {
      if (value.includes('["k1"')) await raw.put(key, value.replace('"k1"', '"k9"'));
    }
  });
  const again = openLmdbStore({ path, checkBytesMax: 0 });
  const error = await new Promise<unknown>((done) =>
    again.load('team' as SpaceId, (_stored, why) => done(why)));
  expect(error).toMatchObject({ code: 'store-damaged', message: expect.stringContaining('team') as string });
  await closed(again);
  expect(await openError()).toMatchObject({ code: 'store-damaged' });
});

test('an undamaged record of an unknown format makes its space unreadable, but is not reported as damage', async () => {
  const store = openLmdbStore({ path });
  const effects = Array.from({ length: limits.effectsPerEntryMax + 1 }, (_, n) =>
    ({ table: 'item', key: `k${n}`, row: null }));
  const entry = {
    csn: 1, at: 1, lamport: 1, id: { replica: 'r' as never, seq: 1 }, user: null,
    outcome: { kind: 'applied' } as const, effects,
  };
  await new Promise<void>((done) => {
    store.apply(1, [{ space: 'team' as SpaceId, entries: [entry] }], () => store.close(done));
  });
  const damages: OxbowError[] = [];
  const again = openLmdbStore({ path, onDamaged: (error) => damages.push(error) });
  const error = await new Promise<unknown>((done) =>
    again.load('team' as SpaceId, (_stored, why) => done(why)));
  expect(error).toMatchObject({ code: 'bad-message' });
  await closed(again);
  expect(damages).toEqual([]);
});

test('a missing row makes only its space unreadable', async () => {
  await withRows(3);
  await edit(async (raw) => {
    for (const { key, value } of raw.getRange()) if (value.includes('["k1"')) await raw.remove(key);
  });
  const again = openLmdbStore({ path });
  const error = await new Promise<unknown>((done) =>
    again.load('team' as SpaceId, (_stored, why) => done(why)));
  expect(error).toMatchObject({ code: 'store-damaged' });
  await closed(again);
});

test('closing a store while it reads a space is not reported as damage', async () => {
  await withRows(20_000);
  const damage: OxbowError[] = [];
  const store = openLmdbStore({ path, onDamaged: (error) => damage.push(error) });
  await new Promise<void>((done) => store.opened(() => done()));
  const answer = new Promise((done) => store.load('team' as SpaceId, (_stored, error) => done(error)));
  await closed(store);
  expect(await answer).toMatchObject({ code: 'store-closed' });
  expect(damage).toEqual([]);
});

test('a purge does not wait for a long reading, which ends and can begin again', async () => {
  await withRows(3);
  const store = openLmdbStore({ path });
  const reading = store.read(function* endless(view): Generator<undefined, void> {
    for (;;) {
      for (const { key } of view.range(Buffer.of(1), Buffer.of(9))) {
        if (key.length > 0) yield;
      }
    }
  });
  const ended = expect(reading).rejects.toMatchObject({ code: 'store-closed' });
  expect(await new Promise((done) => store.purge(done))).toBeUndefined();
  await ended;
  const count = await store.read(function* counted(view): Generator<undefined, number> {
    yield;
    return [...view.range(Buffer.of(1), Buffer.of(2))].length;
  });
  expect(count).toBe(1);
  await closed(store);
});

test('a missing record of a transaction that is not settled is reported as damage', async () => {
  const [one, two, home] = ['one', 'two', 'home'] as SpaceId[] as [SpaceId, SpaceId, SpaceId];
  const store = openLmdbStore({ path });
  const batches = [one, two].map((space) => ({ space, entries: [], words: [holding(space, home, 1, [])] }));
  await new Promise<void>((done) => store.apply(1, batches, () => store.close(done)));
  await edit((raw) => raw.remove(holdKey(one)));
  const again = openLmdbStore({ path });
  await expect(unsettled(again)).rejects.toMatchObject({ code: 'store-damaged' });
  await closed(again);
});

test('a missing space is reported as damage, and not taken for a new space', async () => {
  await withRows(3);
  await edit((raw) => raw.remove(spaceKey('team' as SpaceId)));
  expect(await openError()).toMatchObject({ code: 'store-damaged' });
});
