/** A short simulation, for every test run. `npm run sim -- --seeds A..B` runs more seeds. */
import { describe, expect, test } from 'vitest';
import { isAtLength, runs } from '../../chance.js';
import { onDatabase } from './bugs/postgres.js';
import { FEATURES } from './combined.js';
import { NO_MONEY } from './money.js';
import { simulate } from './bundled.js';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

/** A brief run has only these, whose code the other tests of this file do not reach. */
const BRIEF = ['mesh', 'text', 'regrouping', 'serverless'];
const worlds = Object.entries(WORLDS).filter(([name]) => isAtLength || BRIEF.includes(name));

describe('a simulation of servers and clients with faults', () => {
  test('keeps every guarantee with the first random seeds', () => mustHold(1, isAtLength ? 20 : 2));

  test.each(worlds)('keeps every guarantee with one seed of the world %s', (_, scene) =>
    mustHold(1, 1, scene));

  if (isAtLength) {
    test('shows the same past to everybody, while servers crash and partitions move', async () => {
      let pastReads = 0;
      // Some seeds have so many faults that no read is answered.
      for (let seed = 2; pastReads < 5; seed++) {
        expect(seed, 'all reads of the past fail').toBeLessThan(20);
        const money = { gifts: 0.5, appends: 0.5, swapEveryMs: 0, countEveryMs: 150, few: 0 };
        const scene = { servers: 3, browsers: 0, partitions: 2, clocks: 1, history: 1, faults: { money } };
        const result = await simulate(seed, { scene });
        expect(result.violation, `seed ${seed}`).toBeUndefined();
        pastReads += result.pastReads;
      }
    });

    test('keeps every guarantee while clients sync with each other, and has the same trace again', async () => {
      const scene = { servers: 1, programs: 4, peers: 1 };
      const [first, second] = [await simulate(1, { scene }), await simulate(1, { scene })];
      expect(first.violation).toBeUndefined();
      expect(second.traceHash).toBe(first.traceHash);
      await mustHold(2, 3, scene);
    });
  }

  test('keeps every guarantee while spaces are closed or deleted, rights end and files travel', async () => {
    await mustHold(1, runs(6), { servers: 1, browsers: 0, sharing: 1, rights: 2, erasure: 1, files: 1, closing: 1 });
  });

  test('keeps every guarantee with all features together', async () => {
    await mustHold(1, runs(3), { combined: 1, features: FEATURES });
  });

  test('has the same trace when a seed runs twice', async () => {
    for (const seed of [3, 7, 11].slice(0, runs(3))) {
      const [first, second] = [await simulate(seed, { keepLog: true }), await simulate(seed, { keepLog: true })];
      expect(first.mutations).toBeGreaterThan(0);
      expect(second.log).toEqual(first.log);
      expect(second.traceHash).toBe(first.traceHash);
    }
  });
});

describe('a simulation of nodes on a database', () => {
  test('keeps every guarantee with the first random seeds', async () => {
    await mustHold(1, runs(10), { postgres: 1 });
  });

  if (isAtLength) {
    // A run ends only when the shares are even, and all updates are committed.
    test('lets 64 nodes start, share 1,024 partitions evenly, and commit', async () => {
      const work = { turmoilMs: 4_000, money: { ...NO_MONEY, gifts: 0.3 } };
      await mustHold(1, 1, onDatabase(work, { servers: 64, partitions: 1_024 }));
    });
  }
});
