/**
 * Compares the sorted list inside an index with a simple solution that sorts a set at every scan.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { SortedIndexKeys } from './sorted-index-keys.js';

interface Item {
  readonly indexKey: string;
  isListed: boolean;
}

const PLACES = 4_000;
const indexKey = (n: number): string => `p${String(n % PLACES).padStart(5, '0')}`;

/** The index keys that a scan finds, without items that are no longer valid. */
function scanned(
  sorted: SortedIndexKeys<Item>, range: { readonly from: string; readonly to: string }, reverse: boolean,
) {
  const cursor = sorted.scan(range, reverse);
  const found: string[] = [];
  while (cursor.advance()) if (cursor.item?.isListed === true) found.push(cursor.indexKey);
  return found;
}

test('reading a range of the sorted list returns each valid item once, in order or in reverse', async () => {
  const batch = fc.tuple(fc.nat(PLACES), fc.integer({ min: 1, max: 900 }), fc.nat(3), fc.nat(PLACES));
  await fc.assert(fc.property(fc.array(batch, { maxLength: 25 }), (batches) => {
    const items = new Map<string, Item>();
    const sorted = new SortedIndexKeys<Item>();
    for (const [start, count, kind, probe] of batches) {
      for (let i = 0; i < count; i++) {
        const at = indexKey(start + i * 7);
        const there = items.get(at);
        if (there !== undefined) there.isListed = kind > 0;
        if (kind === 0) items.delete(at);
        // An item replaces the former one if the list already has that index key.
        if (kind > 0 && (there === undefined || kind === 1)) {
          if (there !== undefined) there.isListed = false;
          const item = { indexKey: at, isListed: true };
          items.set(at, item);
          sorted.add(item);
        }
      }
      const range = { from: indexKey(probe), to: indexKey(probe + 500) };
      const truth = [...items.keys()].filter((at) => at >= range.from && at < range.to).sort();
      expect(scanned(sorted, range, false)).toEqual(truth);
      expect(scanned(sorted, range, true)).toEqual(truth.reverse());
    }
  }), { numRuns: runs(200) });
});
