import { expect, test } from 'vitest';
import { nextPartitions } from './next-partitions.js';
import { foundPartitions } from './partition-map.js';

const MI = 1024 * 1024;

/** The partitions that leave group 0 together, until none is left. */
function batches(partitions: number, sizes: ReadonlyMap<number, number>): (readonly number[])[] {
  const table = Array.from({ length: partitions }, () => []);
  const all = foundPartitions({ table, nodes: new Map(), firstGroup: 1 });
  const found: (readonly number[])[] = [];
  for (;;) {
    const gone = new Set(found.flat());
    const next = nextPartitions({ partitions, rows: all.filter(({ number }) => gone.has(number)) }, sizes);
    if (next.length === 0) return found;
    found.push(next);
  }
}

test('partitions with spaces leave group 0 first, a few at once, and a large one alone', () => {
  const sizes = new Map(Array.from({ length: 64 }, (_, i) => [i, i === 5 ? 40 * MI : i < 20 ? MI : 1_000]));
  const found = batches(256, sizes);
  expect(found.flat().toSorted((a, b) => a - b)).toEqual(Array.from({ length: 256 }, (_, i) => i));
  for (const batch of found) {
    const inUse = batch.filter((number) => sizes.has(number));
    const bytes = inUse.reduce((sum, number) => sum + (sizes.get(number) ?? 0), 0);
    expect(inUse.length).toBeLessThanOrEqual(8);
    expect([0, batch.length]).toContain(inUse.length);
    expect(bytes <= 8 * MI || inUse.length === 1, batch.join()).toBe(true);
  }
  const areInUse = found.map(([number = -1]) => sizes.has(number));
  expect(areInUse).toEqual(areInUse.toSorted((a, b) => Number(b) - Number(a)));
  expect(found.length).toBeLessThan(20);
});
