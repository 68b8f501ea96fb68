/**
 * Tests what an operator does who follows the error message about a damaged state: back up what can
 * be read, restore it, and go on.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { apply, close, entry, holding, load, opened, put, space, type DecodedSpace } from '../../space/testing/store-calls.js';
import { backupData, restoreData } from '../../backup/backup-data.js';
import { openLmdbStore, partitionsIn, StateFile } from './state-file.js';

const SPACES = Array.from({ length: 30 }, (_, index) => space(`space-${String(index).padStart(2, '0')}`));
const PAGE_BYTES = 4_096;
const TAKEN_AT = '2026-01-01T00:00:00.000Z';

let folder = '';
let data = '';
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-salvage-'));
  data = join(folder, 'data');
  mkdirSync(data);
  const store = openLmdbStore({ path: join(data, 'state') });
  // A backup leaves this out.
  const held = { space: space('a'), entries: [], records: [holding(space('a'), space('b'), 1, [])] };
  await apply(store, 7, [held, ...SPACES.map((name, index) => ({
    space: name,
    entries: [1, 2, 3].map((csn) => entry(csn, {
      effects: [put(`k${csn}`, { text: `${name} ${'x'.repeat(index * 60)}` })],
    })),
  }))]);
  await close(store);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function contents(path: string): Promise<Map<string, DecodedSpace>> {
  const store = openLmdbStore({ path: join(path, 'state') });
  try {
    await opened(store);
    const found = new Map<string, DecodedSpace>();
    for (const name of SPACES) {
      const stored = await load(store, name);
      if (stored !== undefined) found.set(name, stored);
    }
    return found;
  } finally {
    await close(store);
  }
}

/** Damages the page that contains `text`. */
function damagePage(text: string, file = 'state'): void {
  const path = join(data, file, 'data.mdb');
  const bytes = readFileSync(path);
  const page = Math.floor(bytes.lastIndexOf(text) / PAGE_BYTES);
  bytes.fill(0xa5, page * PAGE_BYTES, (page + 1) * PAGE_BYTES);
  writeFileSync(path, bytes);
}

it('a backup of a damaged state has every undamaged space, and names the others', async () => {
  const before = await contents(data);
  damagePage('space-12 xxx');
  await expect(contents(data)).rejects.toMatchObject({
    code: 'store-damaged', message: expect.stringContaining('oxbow backup --data') as string,
  });
  const { path, lost, report } = await backupData(data, join(folder, 'backups'), TAKEN_AT);
  expect(lost).toContain('space-12');
  expect(lost.length).toBeLessThan(10);
  expect(report).toMatchObject({ spaces: SPACES.length - lost.length, slot: 7 });
  expect(report.caution).toContain("'space-12'");

  const restored = join(folder, 'restored');
  await restoreData(path, restored);
  const after = await contents(restored);
  expect([...after.keys()]).toEqual(SPACES.filter((name) => !lost.includes(name)));
  for (const [name, stored] of after) expect(stored).toEqual(before.get(name));

  const store = openLmdbStore({ path: join(restored, 'state') });
  await apply(store, 8, [{ space: space('space-12'), entries: [entry(1, { effects: [put('new', { n: 1 })] })] }]);
  await close(store);
  const again = await contents(restored);
  expect(again.get('space-12')?.rows).toHaveLength(1);
  for (const [name, stored] of after) expect(again.get(name)).toEqual(stored);
});

it('a backup keeps the rows of a space if only its older commits are damaged', async () => {
  const path = join(data, 'state', 'data.mdb');
  const bytes = readFileSync(path);
  // Only the entry of a space's first commit contains this text.
  const text = '"csn":1,';
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) bytes[at + 6] = 0x39;
  writeFileSync(path, bytes);
  const { lost, path: backup } = await backupData(data, join(folder, 'backups'), TAKEN_AT);
  expect(lost).toEqual([]);
  await restoreData(backup, join(folder, 'restored'));
  const after = await contents(join(folder, 'restored'));
  expect(after.size).toBe(SPACES.length);
  for (const { rows, entries } of after.values()) expect([rows.length, entries.length]).toEqual([3, 2]);
});

/** Moves the spaces into three partitions, each with ten of them. */
async function partition(): Promise<Map<string, DecodedSpace>> {
  const before = await contents(data);
  rmSync(join(data, 'state'), { recursive: true });
  const zero = openLmdbStore({ path: join(data, 'state'), applyDelayMs: 1 });
  await apply(zero, 7, []);
  await close(zero);
  const file = new StateFile({ kind: 'partitions', path: partitionsIn(data), applyDelayMs: 1 });
  const stores = [1, 2, 3].map((group) => file.store(group));
  await Promise.all(stores.map(opened));
  await Promise.all(stores.map((store, at) => apply(store, 2, SPACES.slice(at * 10, at * 10 + 10)
    .map((name) => ({ space: name, entries: before.get(name)?.entries ?? [] })))));
  await Promise.all(stores.map(close));
  await new Promise<void>((done) => file.close(done));
  return before;
}

it('a backup of damaged partitions has every undamaged space of all of them', async () => {
  const before = await partition();
  damagePage('space-12 xxx', 'partitions');
  const { path, lost, report } = await backupData(data, join(folder, 'backups'), TAKEN_AT);
  expect(lost).toContain('space-12');
  expect(lost.length).toBeLessThan(10);
  expect(report.caution).toContain("'space-12'");
  await restoreData(path, join(folder, 'restored'));
  const after = await contents(join(folder, 'restored'));
  expect([...after.keys()]).toEqual(SPACES.filter((name) => !lost.includes(name)));
  for (const [name, stored] of after) expect(stored.rows).toEqual(before.get(name)?.rows);
});

it('whichever page of the partitions is damaged, a backup never lacks a space silently', async () => {
  await partition();
  const file = join(partitionsIn(data), 'data.mdb');
  const sound = readFileSync(file);
  const ends = new Set<string>();
  for (let at = 2 * PAGE_BYTES; at < sound.length; at += PAGE_BYTES) {
    const page = sound.subarray(at, at + PAGE_BYTES);
    // One page of rows is like the other.
    if (page.includes('xxxxxxxx') && !page.includes('"sum"')) continue;
    writeFileSync(file, Buffer.from(sound).fill(0xa5, at, at + PAGE_BYTES));
    const saved = await backupData(data, join(folder, `${at}.backup`), TAKEN_AT)
      .catch((error: unknown) => void expect(error).toMatchObject({ code: 'store-damaged' }));
    const { spaces = 0, caution = '' } = saved?.report ?? {};
    const told = (saved?.lost.length ?? 0) + Number(/(\d+) more/.exec(caution)?.[1] ?? 0);
    if (saved === undefined) ends.add('refused');
    else if (spaces + told === SPACES.length) ends.add('counted');
    else ends.add(caution.includes('more spaces may be missing') ? 'warned' : 'silent');
  }
  expect([...ends].sort()).toEqual(['counted', 'refused', 'warned']);
});
