import { describe, expect, test, vi } from 'vitest';
import { MemoryStore } from '../../drivers/storage/memory-store.js';
import { promised } from '../../host/promised.js';
import { readStoredSpace } from '../../host/stored-space.js';
import type { ReplicaId } from '../../protocol/index.js';
import { entryTextAlone } from '../../protocol/wire/record-codec.js';
import { committed, foreign } from '../testing/one-space.js';
import { EntryPacks } from './entry-packs.js';
import { emptyHead } from './layout.js';
import { readSpace } from './layout-reading.js';
import { headKey, olderPrefix, pagesKey, sealed, type StoredRecords } from './store-keys.js';
import { COMMIT_BOUNDS, UnreadCommits } from './stored-commits.js';

const COUNT = 5_000;
const replica = 'me' as ReplicaId;
const commits = Array.from({ length: COUNT }, (_, n) => committed(n + 1, foreign(['me', n + 1, n + 1], ['put', { id: 'a' }])));

function recordsUnder(prefix: string, reached = COUNT) {
  const packs = new EntryPacks(prefix);
  for (const commit of commits) packs.add(commit);
  const head = { layout: 3, head: { ...emptyHead(replica), history: 'h', csn: COUNT }, issued: 0 };
  const meta = [[headKey('room'), sealed(JSON.stringify(head))], [pagesKey('room'), sealed(`{"reached":${reached},"pages":[]}`)]] as const;
  return { meta, entries: packs.take(), updates: [], pages: [] };
}

describe('a start with thousands of stored commits', () => {
  test('decodes the older own ones only when they are needed', () => {
    const records = recordsUnder(olderPrefix('room'));
    const parse = vi.spyOn(JSON, 'parse');
    const { stored } = readSpace('room', records, { replica });
    expect(parse.mock.calls.length).toBeLessThan(COUNT / 20);
    expect(stored?.older?.all.map(({ csn }) => csn)).toEqual(commits.map(({ csn }) => csn));
  });

  test('decodes those that the pages contain only when they are needed', () => {
    const records = recordsUnder('room');
    using parse = vi.spyOn(JSON, 'parse');
    const { stored } = readSpace('room', records, { replica });
    expect(parse.mock.calls.length).toBeLessThan(5);
    expect(stored?.folded?.all.map(({ csn }) => csn)).toEqual(commits.map(({ csn }) => csn));
  });

  test('decodes only a slice of those at a time, so that the page does not freeze', () => {
    const texts = commits.map(entryTextAlone);
    const older = new UnreadCommits(texts);
    let slices = 1;
    while (older.readSlice()) slices++;
    const fullSlices = Math.floor(texts.join('').length / COMMIT_BOUNDS.charsPerSlice);
    expect(fullSlices).toBeGreaterThan(1);
    expect(slices).toBeGreaterThanOrEqual(fullSlices);
    expect(older.all).toHaveLength(COUNT);
  });

  test('reports a damaged record among those at once', () => {
    const records = recordsUnder(olderPrefix('room'));
    const entries = records.entries.map(([key, text], at) => [key, at === 2 ? text.replace('put', 'pot') : text] as const);
    const { stored, damage } = readSpace('room', { ...records, entries }, { replica });
    expect(damage).toEqual({ keys: [entries[2]?.[0]], base: false, identity: false });
    expect(stored?.older?.all).toEqual([]);
  });

  test('reports an intact record that it cannot decode later, and leaves no gap', () => {
    const older = new UnreadCommits(commits.slice(0, 4).map(entryTextAlone).with(1, '{}'), COUNT);
    older.onDamage = vi.fn();
    expect(older.all.map(({ csn }) => csn)).toEqual([3, 4]);
    expect(older.onDamage).toHaveBeenCalledOnce();
  });

  test('decodes the recent ones in slices, and each only once', async () => {
    const [store, records] = [new MemoryStore(), recordsUnder('room', 0)];
    const ops = (['meta', 'entries'] as const).flatMap((collection) =>
      records[collection].map(([key, value]) => ({ kind: 'put', collection, key, value }) as const));
    await promised<void>((done) => store.write(ops, done));
    const [read, parse] = [vi.spyOn(store, 'read'), vi.spyOn(JSON, 'parse')];
    const found = await promised<StoredRecords>((done) => readStoredSpace(store, 'room', done));
    expect(read.mock.calls.filter(([collection]) => collection === 'meta').length).toBeGreaterThan(4);
    parse.mockClear();
    expect(readSpace('room', found, { replica }).stored?.entries).toHaveLength(COUNT);
    expect(parse.mock.calls.length).toBeLessThan(5);
  });
});
