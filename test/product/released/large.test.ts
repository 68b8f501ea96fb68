/**
 * A large table has sorted pages, which a first load writes in slices. The last release must be
 * able to share the store with today's code at any moment. Versions 0.5 and 0.6 stored such a table
 * without orders, or with other ones.
 */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import * as today from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import type { Storage, StoreOp } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { MemoryStore } from '../../../packages/sdk/src/drivers/storage/memory-store.js';
import { PagedTable } from '../../../packages/sdk/src/replica/disk/paged-table.js';
import { readPage } from '../../../packages/sdk/src/replica/disk/pages.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { pathIn, releasedSdk } from './builds.js';

const ROWS = 700;

function appOf({ defineApp, mutation, table, unchecked }: typeof today, sortedBy: 'rank' | 'id' | 'text' = 'rank') {
  const tables = { note: table<{ id: number; rank: number; text: string }>()({ key: 'id', indexes: { sorted: [sortedBy] } }) };
  const fill = mutation<typeof tables>()({
    args: unchecked<number>(),
    apply(tx, from) {
      for (let id = from; id < from + 50; id++) tx.note.put({ id, rank: -id, text: `${'secret '.repeat(1_200)}${9_999 - id}` });
    },
  });
  return defineApp({ name: 'notes', version: 1, tables, mutations: { fill } });
}

/** Remembers its writes, so that a test can go back to the moment after any of them. */
class Disk implements Storage {
  hasRoomForPages = true;
  refusals = 0;

  constructor(readonly writes: (readonly StoreOp[])[] = []) {}

  open: Storage['open'] = (done) => {
    const store = new MemoryStore();
    const write = store.write.bind(store);
    store.write = (ops, written) => {
      if (!this.hasRoomForPages && ops.some(({ kind, collection }) => kind === 'put' && collection === 'pages')) {
        this.refusals += 1;
        return queueMicrotask(() => written({ ok: false, error: new today.OxbowError('store-full', 'No room.') }));
      }
      this.writes.push(ops);
      write(ops, written);
    };
    write(this.writes.flat(), () => done({ ok: true, value: store }));
  };

  get notePages() {
    const last = new Map(this.writes.flat().filter(({ collection }) => collection === 'pages').map((op) => [op.key, op]));
    return [...last.values()].flatMap((op) => (op.kind === 'put' && readPage(0, op.value, true)) || [])
      .filter(({ slot }) => slot.table === 'note');
  }

  /** The disk as a crash after the second or the last write of a page would have left it. */
  crashes(): Disk[] {
    return this.writes.flatMap((ops, at) =>
      (ops.some(({ collection }) => collection === 'pages') ? new Disk(this.writes.slice(0, at + 1)) : []))
      .filter((_, at, all) => at === 1 || at === all.length - 1);
  }
}

async function withNotes() {
  // Few commits are kept, so that a new device gets the rows instead.
  const stage = await Stage.start(appOf(today), { server: { limits: { keptEntriesMax: 4 } } });
  const notes = await (await stage.device('bob', { dev: false })).open('notes');
  for (let from = 0; from < ROWS; from += 50) await notes.mutate.fill(from).until('committed');

  /** Opens the space, reads the first ID in the index, and closes the replica. */
  const visit = async (sdk: typeof today, storage: Disk, isOnline = false, sortedBy?: 'text'): Promise<number | undefined> => {
    const reports: string[] = [];
    const sync = isOnline ? [sdk.server(stage.url, { token: 'ann' })] : [];
    const replica = await sdk.openReplica({ app: appOf(sdk, sortedBy), user: 'ann', dev: false, storage, sync, onReport: ({ code }) => reports.push(code) });
    const space = await replica.open('notes');
    if (isOnline) await expect.poll(() => storage.notePages.length > 0 && space.health.csn > 0, PATIENT).toBe(true);
    const first = space.query((tx) => tx.note.index('sorted').first()?.id);
    await replica.close({ discard: true });
    expect(reports).toEqual([]);
    return first;
  };
  return { stage, visit };
}

/** The writes with which that build saved the notes after its first load. */
const storedBy = (build: string, sortedBy: 'rank' | 'text'): Disk =>
  new Disk(JSON.parse(gunzipSync(readFileSync(pathIn(build, `large-by-${sortedBy}.json.gz`))).toString()));

describe('a large table', () => {
  test('is whole or absent for today\'s code and the last release, wherever a crash interrupts its first load', async () => {
    const { stage, visit } = await withNotes();
    const disk = new Disk();
    await visit(today, disk, true);
    expect(disk.crashes()).toHaveLength(2);
    for (const sdk of [today, await releasedSdk<typeof today>()]) {
      expect(await visit(sdk, new Disk([...disk.writes]))).toBe(ROWS - 1);
      for (const crashed of disk.crashes()) {
        expect(await visit(sdk, crashed)).toBeUndefined();
        expect(await visit(today, crashed)).toBeUndefined();
        expect(crashed.notePages).toHaveLength(0);
      }
    }

    // The pages must not outlive an erasure, even if the app never opens the space again.
    const [, storage = disk] = disk.crashes();
    expect(storage.notePages.length).toBeGreaterThan(0);
    await stage.deleteSpace('notes');
    await stage.device('ann', { storage });
    await expect.poll(() => storage.notePages.length, PATIENT).toBe(0);
  });

  test('saves edits although the disk has no room to rewrite its pages for a new index', async () => {
    const { stage, visit } = await withNotes();
    const storage = new Disk();
    await visit(today, storage, true);
    storage.hasRoomForPages = false;
    const replica = await stage.device('ann', { storage, app: appOf(today, 'id'), offline: true });
    const space = await replica.open('notes');
    await expect.poll(() => storage.refusals, PATIENT).toBeGreaterThan(0);
    const edit = space.mutate.fill(ROWS);
    await expect.poll(() => [edit.stage, space.health.storage.status], PATIENT).toEqual(['saved', 'ok']);
    replica.goOnline();
    await edit.until('committed');
    await replica.close({ discard: true });
    for (const sdk of [today, await releasedSdk<typeof today>()]) expect(await visit(sdk, new Disk([...storage.writes]))).toBe(ROWS + 49);
  });

  test('is sorted by its long strings, although version 0.6 has stored an order in which they are null', async () => {
    const { visit } = await withNotes();
    const storage = storedBy('1de86d7b', 'text');
    expect(storage.notePages[0]?.orders).toHaveProperty(['["text"]']);
    expect(await visit(today, storage, false, 'text')).toBe(ROWS - 1);
  });

  test('gets the marks for lookups after version 0.6 has stored it', async () => {
    const { stage, visit } = await withNotes();
    const storage = storedBy('1de86d7b', 'rank');
    const replica = await stage.device('ann', { storage, offline: true });
    expect((await replica.open('notes')).query((tx) => tx.note.index('sorted').get(-5).count())).toBe(1);
    await expect.poll(() => storage.notePages.every(({ orders }) => orders?.['#2["rank"]']), PATIENT).toBe(true);
    await replica.close({ discard: true });
    expect(await visit(today, storage)).toBe(ROWS - 1);
  });

  test('gets its orders after version 0.5 has stored it, and again after an index has changed', async () => {
    const { stage } = await withNotes();
    const storage = storedBy('b80b8e0f', 'rank');
    for (const [field, first] of [['rank', ROWS - 1], ['id', 0]] as const) {
      for (let start = 1; start <= 2; start++) {
        const replica = await stage.device('ann', { storage, app: appOf(today, field), offline: true });
        const space = await replica.open('notes');
        const { state } = space[INSIDES].parts.page.present.machine.space(space.id)?.insides ?? {};
        expect(state?.layers.base.get('note') instanceof PagedTable).toBe(true);
        expect(space.query((tx) => tx.note.index('sorted').first()?.id)).toBe(first);
        await expect.poll(() => state?.builds.length, PATIENT).toBe(0);
        await expect.poll(() => storage.notePages.every(({ orders }) => orders?.[`2["${field}"]`]), PATIENT).toBe(true);
        for (let n = 0; n < 20; n++) expect(space.query((tx) => tx.note.index('sorted').first()?.id)).toBe(first);
        // The index is now used often, and nothing but the queries wakes the replica to build it.
        expect(state?.builds).toHaveLength(1);
        await expect.poll(() => state?.builds.length, PATIENT).toBe(0);
        expect(space.query((tx) => tx.note.index('sorted').count())).toBe(ROWS);
        await replica.close({ discard: true });
      }
    }
    expect(stage.reports).toEqual([]);
  });
});
