import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeEntry, type CommitEntry, type ReplicaId } from '@oxbow/sdk/internal';
import { CacheRoom } from './cache-room.js';
import { keptFactorOf, RecentLog } from './recent-log.js';

const entryAt = (csn: number): CommitEntry => ({
  // reason: any text can be an id in a test.
  csn, at: 1, id: { replica: 'r' as ReplicaId, seq: csn }, lamport: csn, user: null,
  outcome: { kind: 'applied' }, effects: [],
});

describe('the newest commits of a space, which the server keeps in memory', () => {
  it('are the same as in a plain list from which old ones are removed', async () => {
    await fc.assert(
      fc.property(
        fc.nat(8), fc.nat(20), fc.array(fc.integer({ min: 1, max: 400 }), { maxLength: 60 }),
        (stored, before, sizes) => {
          const bounds = { keptEntriesMax: 10, keptCharsMax: 1_000 };
          const entries = Array.from({ length: stored }, (_, i) => entryAt(before + i + 1));
          let csn = before + stored;
          const kept = new RecentLog(bounds, entries, csn);
          const naive = entries.map((entry) => ({ entry, chars: encodeEntry(entry).length }));
          for (const chars of sizes) {
            csn += 1;
            kept.push(entryAt(csn), chars);
            naive.push({ entry: entryAt(csn), chars });
            kept.cool();
            const sum = () => naive.reduce((total, one) => total + one.chars, 0);
            while (naive.length > 1 && (naive.length > 10 || sum() > 1_000)) naive.shift();
            for (let from = 0; from <= csn; from++) {
              const expected = from + 1 < csn + 1 - naive.length
                ? 'trimmed'
                : naive.map(({ entry }) => entry).filter((entry) => entry.csn > from).slice(0, 3);
              expect(kept.after(from, 3)).toEqual(expected);
            }
          }
        },
      ),
    );
  });

  it('take no more and more memory over a long time', () => {
    const kept = new RecentLog({ keptEntriesMax: 2, keptCharsMax: 1_000 }, [], 0);
    for (let csn = 1; csn <= 10_000; csn++) kept.push(entryAt(csn), 1);
    expect(kept.firstCsn).toBe(9_999);
    expect(kept.after(9_998, 9)).toMatchObject([{ csn: 9_999 }, { csn: 10_000 }]);
  });

  it('are reduced to the newer half when memory is needed, but a commit that was just made stays', () => {
    const stored = Array.from({ length: 10 }, (_, i) => entryAt(i + 1));
    const kept = new RecentLog({ keptEntriesMax: 100, keptCharsMax: 10_000 }, stored, 10);
    const { chars } = kept;
    kept.push(entryAt(11), chars);
    expect(kept.chars).toBe(2 * chars);
    kept.halve();
    expect([kept.chars, kept.firstCsn]).toEqual([chars, 11]);
    kept.halve();
    expect(kept.after(10, 9)).toEqual([entryAt(11)]);
  });

  it('can all be dropped if they came from the store', () => {
    const kept = new RecentLog({ keptEntriesMax: 100, keptCharsMax: 10_000 }, [entryAt(5)], 5);
    kept.halve();
    expect([kept.chars, kept.after(4, 9), kept.after(5, 9)]).toEqual([0, 'trimmed', []]);
    kept.push(entryAt(6), 1);
    expect(kept.after(5, 9)).toEqual([entryAt(6)]);
  });

  it('are decoded once for all readers that lag, and only as far as one message reaches', () => {
    const kept = new RecentLog({ keptEntriesMax: 100, keptCharsMax: 1e6, cache: new CacheRoom(10_000) }, [], 0);
    for (let csn = 1; csn <= 50; csn++) kept.push(entryAt(csn), 100);
    kept.cool();
    const first = kept.after(0, 50, 250);
    expect(first).toEqual([1, 2, 3].map(entryAt));
    kept.push(entryAt(51), 100);
    expect(kept.after(1, 1)[0]).toBe(first[1]);
    kept.after(3, 50);
    expect(kept.after(1, 1)[0]).not.toBe(first[1]);
  });

  it('leave the cache when they leave the log, and when the space is closed', () => {
    const cache = new CacheRoom(1e9);
    const kept = new RecentLog({ keptEntriesMax: 20, keptCharsMax: 1e6, cache }, [], 0);
    const readAllAfter = (commits: number): number => {
      for (let left = commits; left > 0; left--) kept.push(entryAt(kept.firstCsn + kept.chars), 1);
      kept.cool();
      kept.after(kept.firstCsn - 1, 20);
      return cache.bytes;
    };
    const bytes = readAllAfter(120);
    expect(bytes).toBeGreaterThan(0);
    expect(readAllAfter(100)).toBe(bytes);
    kept.forgetDecoded();
    expect(cache.bytes).toBe(0);
  });

  it.each([
    ['a reader', (kept: RecentLog) => kept.after(0, 9), 'trimmed'],
    ['a decision', (kept: RecentLog) => kept.deciding(), [entryAt(3)]],
    ['a search', (kept: RecentLog) => kept.find(entryAt(2).id), undefined],
  ])('begin after a damaged commit once %s has met it, which is reported', (_who, read, expected) => {
    const reported: number[] = [];
    const stored = [entryAt(1), encodeEntry(entryAt(2)).replace('"effects', '#'), entryAt(3)];
    const kept = new RecentLog({ keptEntriesMax: 9, keptCharsMax: 1e6, unreadable: (csn) => reported.push(csn) }, stored, 3);
    expect([read(kept), read(kept), kept.firstCsn, reported]).toEqual([expected, expected, 3, [2]]);
  });

  it('are more in a large space, but decisions see the same ones as on a node that keeps no more', () => {
    const bounds = { keptEntriesMax: 10, keptCharsMax: 1e6 };
    const stored = Array.from({ length: 100 }, (_, i) => entryAt(i + 1));
    let rows = 200_000;
    const large = new RecentLog({ ...bounds, factor: () => keptFactorOf(rows) }, stored, 100);
    const small = new RecentLog(bounds, stored, 100);
    for (const kept of [large, small]) kept.push(entryAt(101), 1);
    expect(large.after(41, 100)).toHaveLength(60);
    expect([large.after(40, 1), large.firstDecidingCsn]).toEqual(['trimmed', small.firstCsn]);
    expect(large.deciding()).toEqual(small.deciding());
    expect(stored.map(({ id }) => large.find(id))).toEqual(stored.map(({ id }) => small.find(id)));
    rows = 5;
    large.push(entryAt(102), 1);
    expect([large.firstCsn, keptFactorOf(1e9)]).toEqual([93, 8]);
  });

  it('are freed at once when they are deleted', () => {
    const kept = new RecentLog({ keptEntriesMax: 1, keptCharsMax: 1_000 }, [], 0);
    const dropped = {
      ...entryAt(1),
      get effects(): never {
        throw new Error('the commit is still in memory, and is being turned into text');
      },
    };
    kept.push(dropped, 1);
    for (let csn = 2; csn <= 20; csn++) kept.push(entryAt(csn), 1);
    kept.cool();
    expect(kept.firstCsn).toBe(20);
  });

  it('stay objects until their readers have got them, however many come at once', () => {
    const kept = new RecentLog({ keptEntriesMax: 100, keptCharsMax: 1_000 }, [], 0);
    const entries = Array.from({ length: 50 }, (_, at) => entryAt(at + 1));
    for (const entry of entries) kept.push(entry, 1);
    const objects = () => entries.filter((entry) => kept.after(entry.csn - 1, 1)[0] === entry).length;
    expect(objects()).toBe(50);
    kept.cool();
    expect(objects()).toBe(8);
    expect(kept.after(0, 50)).toEqual(entries);
  });
});
