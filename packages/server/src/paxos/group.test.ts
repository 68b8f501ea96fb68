import { describe, expect, it } from 'vitest';
import { runs, seeds } from '../../../../test/chance.js';
import { RandomCluster } from './testing/random-cluster.js';

// To run more seeds: node --conditions=oxbow-source --import tsx
// packages/server/src/paxos/testing/cli.ts --seeds 1..5000
const SEEDS = runs(320);

describe('a group of servers with lost and reordered messages, crashes, broken connections and changes of its members', () => {
  it('never changes a committed log entry, keeps the order in which a leader proposed commands, and answers no read with old data', () => {
    const sum = { chosen: 0, leaderships: 0, configurations: 0, reads: 0, states: 0, statesLost: 0 };
    for (const seed of seeds(SEEDS)) {
      const outcome = played(seed);
      for (const key of Object.keys(sum) as (keyof typeof sum)[]) sum[key] += outcome[key];
    }
    // Make sure that all these things happened often in the random runs. Otherwise the test would
    // prove nothing about them.
    expect(sum.chosen).toBeGreaterThan(SEEDS * 100);
    expect(sum.leaderships).toBeGreaterThan(SEEDS);
    expect(sum.configurations).toBeGreaterThan(SEEDS / 4);
    expect(sum.reads).toBeGreaterThan(SEEDS * 10);
    expect(sum.states).toBeGreaterThan(SEEDS / 10);
    expect(sum.statesLost).toBeGreaterThan(SEEDS / 10);
  });

  it('passes with the random seeds that once failed', () => {
    // In the run with this seed, a leader is removed from the group. It deletes the log entry that
    // removes it, and restarts, before the other members have received that entry.
    for (const seed of [5_790]) expect(played(seed).chosen).toBeGreaterThan(0);
  });

  it('behaves the same in two runs with the same seed', () => {
    for (const seed of [3, 77, 4_711]) expect(played(seed).trace).toBe(played(seed).trace);
  });
});

function played(seed: number): ReturnType<RandomCluster['run']> {
  try {
    return new RandomCluster({ seed, steps: 600 }).run();
  } catch (error) {
    throw new Error(`Seed ${seed} of ${import.meta.url}`, { cause: error });
  }
}
