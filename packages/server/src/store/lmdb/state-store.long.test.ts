import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { limits, type OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import type { StateStore } from '../../space/store/state-store.js';
import {
  stateStoreLaws, type LawOptions, type StoreUnderTest,
} from '../../space/testing/state-store-laws.js';
import { apply, entry, holding, load, put, space, unsettled } from '../../space/testing/store-calls.js';
import { copy, exported, importing, stateTransferLaws } from '../../space/testing/state-transfer-laws.js';
import { MemoryDisk, MemoryStore } from '../../drivers/testing/memory-store.js';
import { openLmdbStore } from './state-file.js';
import { keyIn, KINDS, openStore, type FileKind } from './testing/file-kinds.js';
import { holdKey, metaKey, spaceKey } from '../records/store-keys.js';
import { sealRecord } from '../records/store-records.js';

const inMemory = (options: LawOptions): StoreUnderTest => {
  const disk = new MemoryDisk({ history: 'h', ...options });
  return { open: () => new MemoryStore(disk, setImmediate), destroy: () => undefined };
};
const inLmdb = (kind: FileKind) => (options: LawOptions): StoreUnderTest => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-state-'));
  return {
    open: () => openStore(kind, { path: folder, applyDelayMs: 1, ...options }),
    destroy: () => rmSync(folder, { recursive: true, force: true }),
  };
};

stateStoreLaws('the memory store', inMemory);
stateTransferLaws('the memory store', inMemory);
for (const kind of KINDS) {
  stateStoreLaws(`the LMDB store in the file '${kind}'`, inLmdb(kind));
  stateTransferLaws(`the LMDB store in the file '${kind}'`, inLmdb(kind));
}

let path = '';
beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'oxbow-state-'));
});
afterEach(() => rmSync(path, { recursive: true, force: true }));

async function openError(kind: FileKind = 'state'): Promise<unknown> {
  const store = openStore(kind, { path });
  const error = await new Promise((done) => store.opened((_at, why) => done(why)));
  await closed(store);
  return error;
}

const closed = (store: StateStore): Promise<void> => new Promise((done) => store.close(done));

async function withRows(count: number, kind: FileKind = 'state'): Promise<void> {
  const store = openStore(kind, { path });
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

test('a state store with the old layout without checksums is refused as `store-older`', async () => {
  await edit((raw) => raw.put(metaKey('layout'), '1'));
  expect(await openError()).toMatchObject({ code: 'store-older' });
});

describe.each(KINDS)('the file %j', (kind) => {
  test('a state store with a newer layout is refused, and the error names the layout', async () => {
    await closed(openStore(kind, { path }));
    await edit((raw) => raw.put(metaKey('layout'), sealRecord(metaKey('layout'), '9')));
    expect(await openError(kind)).toMatchObject({
      code: 'store-newer', message: expect.stringContaining('9') as string,
    });
  });

  test('a file that is no state store is refused as `store-damaged`', async () => {
    writeFileSync(join(path, 'data.mdb'), Buffer.alloc(64 * 1024, 7));
    expect(await openError(kind)).toMatchObject({ code: 'store-damaged' });
  });

  test('a state store whose file is cut short is refused as `store-damaged`', async () => {
    await withRows(500, kind);
    expect(await openError(kind)).toBeUndefined();
    truncateSync(join(path, 'data.mdb'), 3 * 4096);
    expect(await openError(kind)).toMatchObject({ code: 'store-damaged' });
  });

  test('a path that cannot be a folder is refused as `data-unavailable`', async () => {
    const folder = path;
    writeFileSync(join(folder, 'file'), '');
    path = join(folder, 'file');
    expect(await openError(kind)).toMatchObject({ code: 'data-unavailable' });
    path = folder;
  });

  test('a damaged record makes only its space unreadable, and does not end the process', async () => {
    await withRows(3, kind);
    await edit(async (raw) => {
      for (const { key, value } of raw.getRange()) {
        if (value.includes('["k1"')) await raw.put(key, value.replace('"k1"', '"k9"'));
      }
    });
    const damages: OxbowError[] = [];
    const again = openStore(kind, { path, checkBytesMax: 0, onDamaged: (why) => damages.push(why) });
    const error = await new Promise<unknown>((done) =>
      again.load('team' as SpaceId, (_stored, why) => done(why)));
    expect(error).toMatchObject({ code: 'store-damaged', message: expect.stringContaining('team') as string });
    expect(damages).toEqual([error]);
    await apply(again, 2, [{ space: space('other'), entries: [entry(1)] }]);
    expect(await load(again, space('other'))).toMatchObject({ head: { csn: 1 } });
    await closed(again);
    expect(await openError(kind)).toMatchObject({ code: 'store-damaged' });
  });

  test('an undamaged record of an unknown format makes its space unreadable, but is not reported as damage', async () => {
    const store = openStore(kind, { path });
    const commit = (name: string, effects: { table: string; key: string; row: null }[]) =>
      ({ space: space(name), entries: [{ ...entry(1, { effects }), madeAt: 1 }] });
    const tooMany = Array.from({ length: limits.effectsPerEntryMax + 1 }, (_, n) =>
      ({ table: 'item', key: `k${n}`, row: null }));
    const longName = [{ table: 't'.repeat(limits.tableCharsMax + 1), key: 'k', row: null }];
    await apply(store, 1, [commit('team', longName), commit('large', tooMany)]);
    await closed(store);
    const damages: OxbowError[] = [];
    const again = openStore(kind, { path, onDamaged: (error) => damages.push(error) });
    const error = await new Promise<unknown>((done) =>
      again.load('team' as SpaceId, (_stored, why) => done(why)));
    expect(error).toMatchObject({ code: 'bad-message' });
    // The rows of a large commit are decoded only when somebody reads them.
    const large = await load(again, space('large'));
    expect(() => large?.entries[0]?.effects).toThrow(expect.objectContaining({ code: 'bad-message' }));
    await closed(again);
    expect(damages).toEqual([]);
  });

  test('a missing row makes only its space unreadable', async () => {
    await withRows(3, kind);
    await edit(async (raw) => {
      for (const { key, value } of raw.getRange()) if (value.includes('["k1"')) await raw.remove(key);
    });
    const again = openStore(kind, { path });
    const error = await new Promise<unknown>((done) =>
      again.load('team' as SpaceId, (_stored, why) => done(why)));
    expect(error).toMatchObject({ code: 'store-damaged' });
    await closed(again);
  });

  test('closing a store while it reads a space is not reported as damage', async () => {
    await withRows(20_000, kind);
    const damage: OxbowError[] = [];
    const store = openStore(kind, { path, onDamaged: (error) => damage.push(error) });
    await new Promise<void>((done) => store.opened(() => done()));
    const answer = new Promise((done) => store.load('team' as SpaceId, (_stored, error) => done(error)));
    await closed(store);
    expect(await answer).toMatchObject({ code: 'store-closed' });
    expect(damage).toEqual([]);
  });

  test('a purge does not wait for a long reading, which ends and can begin again', async () => {
    await withRows(3, kind);
    const store = openStore(kind, { path });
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
    const store = openStore(kind, { path });
    const batches = [one, two].map((space) => ({ space, entries: [], records: [holding(space, home, 1, [])] }));
    await new Promise<void>((done) => store.apply(1, batches, () => store.close(done)));
    await edit((raw) => raw.remove(keyIn(kind, holdKey(one))));
    const again = openStore(kind, { path });
    await expect(unsettled(again)).rejects.toMatchObject({ code: 'store-damaged' });
    await closed(again);
  });

  test('a missing space is reported as damage, and not taken for a new space', async () => {
    await withRows(3, kind);
    await edit((raw) => raw.remove(keyIn(kind, spaceKey('team' as SpaceId))));
    expect(await openError(kind)).toMatchObject({ code: 'store-damaged' });
  });

  test('damage that is found while the past is read is reported', async () => {
    const damages: OxbowError[] = [];
    const options = { path, applyDelayMs: 1, historyMs: 60_000, checkBytesMax: 0 };
    const store = openStore(kind, options);
    const nowUs = Date.now() * 1_000;
    for (const csn of [1, 2]) {
      const entries = [entry(csn, { effects: [put(`k${csn}`, { text: 'room' })] })];
      await new Promise((done) => store.apply(csn, [{ space: space('team'), entries }], done, { timestampUs: nowUs + csn }));
    }
    await closed(store);
    await edit(async (raw) => {
      for (const { key, value } of raw.getRange()) await raw.put(key, value.replace('room', 'tomb'));
    });
    const again = openStore(kind, { ...options, onDamaged: (error) => damages.push(error) });
    const ask = { space: space('team'), atUs: nowUs + 2, after: undefined, isSettled: false };
    // A client chooses `after`. One that is too long for a key must not count as damage.
    await new Promise((done) => again.readPast({ ...ask, after: 'z'.repeat(4_000) }, done));
    expect(damages).toEqual([]);
    const error = await new Promise((done) => again.readPast(ask, (_found, why) => done(why)));
    expect(error).toMatchObject({ code: 'store-damaged' });
    expect(damages).toEqual([error]);
    await closed(again);
  });

  test('slots that arrive while an import ends are skipped if the new state has them', async () => {
    const batch = (csn: number) => [{ space: space('team'), entries: [entry(csn)] }];
    const source = openStore(kind, { path: join(path, 'source'), applyDelayMs: 1 });
    for (const csn of [1, 2, 3]) await apply(source, csn, batch(csn));
    const snapshot = await exported(source);
    const store = openStore(kind, { path: join(path, 'target'), applyDelayMs: 1 });
    const applied: Promise<void>[] = [];
    // The store waits for its readings just before it replaces the state.
    const endReadings = store.endReadings.bind(store);
    store.endReadings = () => {
      applied.push(apply(store, 3, batch(3)), apply(store, 4, batch(4)));
      return endReadings();
    };
    await copy(snapshot, await importing(store, { ...snapshot.head, base: undefined }), 2_000);
    expect(await Promise.all(applied)).toHaveLength(2);
    expect((await load(store, space('team')))?.entries.map(({ csn }) => csn)).toEqual([1, 2, 3, 4]);
    snapshot.close();
    await Promise.all([closed(source), closed(store)]);
  });
});
