import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { isAtLength } from '../chance.js';
import { durationMs, soak, type SoakedSeed } from './soak.js';

describe('a soak test', () => {
  /** A seed takes as many milliseconds as its world has servers. */
  async function soaked(ms: number, verdict: (seed: number) => string | undefined = () => undefined) {
    let now = 0;
    const seeds = soak({
      worlds: { quick: { servers: 1 }, slow: { servers: 5 } }, firstSeed: 100, ms, nowMs: () => now,
      run: async (seed, { servers = 0 }) => {
        now += servers;
        return verdict(seed);
      },
    });
    const runs: SoakedSeed[] = [];
    for await (const run of seeds) runs.push(run);
    return runs;
  }

  test('gives each world the same time, and each run a new seed', async () => {
    const runs = await soaked(100);
    expect(runs.filter(({ world }) => world === 'quick')).toHaveLength(50);
    expect(runs.filter(({ world }) => world === 'slow')).toHaveLength(10);
    expect(runs.map(({ seed }) => seed)).toEqual(Array.from({ length: 60 }, (_, index) => 100 + index));
  });

  test('goes on after a seed that fails or throws', async () => {
    const runs = await soaked(100, (seed) => {
      if (seed === 103) throw new Error('no such world');
      return seed === 101 ? 'an update was lost' : undefined;
    });
    expect(runs).toHaveLength(60);
    expect(runs.filter(({ violation }) => violation !== undefined)).toEqual([
      { world: 'slow', seed: 101, violation: 'an update was lost' },
      { world: 'quick', seed: 103, violation: 'Error: no such world' },
    ]);
  });

  test('takes a time only with its unit', () => {
    expect(['90s', '20m', '1.5h'].map(durationMs)).toEqual([90_000, 1_200_000, 5_400_000]);
    expect(['20', '0m', '-1m', 'm', '20 m', '1d', ''].map(durationMs).filter((ms) => ms !== undefined)).toEqual([]);
  });

  if (isAtLength) {
    test('is refused together with a range of seeds', () => {
      const cwd = fileURLToPath(new URL('../../', import.meta.url));
      const args = ['scripts/run.mjs', 'test/sim/cli.ts', '--for', '1s', '--seeds', '1..2'];
      const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
      expect([status, stderr.split('\n')[0]]).toEqual([2, '--for draws its own seeds: leave out --seed and --seeds.']);
    });
  }
});
