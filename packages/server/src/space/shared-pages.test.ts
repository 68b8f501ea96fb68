import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cutPages, type PageRow } from '@oxbow/sdk/internal';
import { runs } from '../../../../test/chance.js';
import { SharedPages } from './shared-pages.js';
import { CacheRoom } from './store/cache-room.js';

const rowOf = (key: number, chars = 30_000): PageRow => [String(100 + key), { text: 'x'.repeat(chars) }];
const ROWS = Array.from({ length: 40 }, (_, key) => rowOf(2 * key));

describe('the pages that the readers of a space share', () => {
  it('are those that each reader would cut, whatever has changed in between', async () => {
    const changes = fc.array(fc.tuple(fc.nat(82), fc.option(fc.nat(200_000), { freq: 2 })), { maxLength: 6 });
    await fc.assert(fc.property(changes, (steps) => {
      const shared = new SharedPages(new CacheRoom(4e6));
      let rows = ROWS;
      for (const [key, chars] of steps) {
        const row = rowOf(key, chars ?? 0);
        rows = [...rows.filter(([other]) => other !== row[0]), ...chars === null ? [] : [row]]
          .sort(([a], [b]) => Number(a) - Number(b));
        expect([...shared.cut('note', rows)]).toEqual([...cutPages('note', rows)]);
      }
    }), { numRuns: runs(50) });
  });

  it('are made again only where a commit has changed a row', () => {
    const shared = new SharedPages(new CacheRoom(4e6));
    const before = new Set(shared.cut('note', ROWS));
    const after = [...shared.cut('note', [rowOf(0), ...ROWS.slice(1)])];
    expect(after.length).toBeGreaterThan(2);
    expect(after.filter((page) => !before.has(page))).toEqual(after.slice(0, 1));
  });

  it('are not taken from another table that has the same row objects', () => {
    const shared = new SharedPages(new CacheRoom(4e6));
    for (const table of ['note', 'copy']) expect([...shared.cut(table, ROWS)]).toEqual([...cutPages(table, ROWS)]);
  });

  it('are forgotten when the cache is full', () => {
    const shared = new SharedPages(new CacheRoom(500_000));
    const [first] = [...shared.cut('note', ROWS)];
    expect(shared.cut('note', ROWS).next().value).not.toBe(first);
  });
});
