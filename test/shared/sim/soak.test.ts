import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { requireCleanSweep } from '../../../scripts/release.mjs';
import { isAtLength } from '../../chance.js';
import { SeedThreads } from './bundled.js';
import { SoakReport, symptomOf } from './soak-report.js';
import { extentOf, soak, type Soak, type SoakedSeed } from './soak.js';

describe('a soak test', () => {
  /** A seed takes as many milliseconds as its world has servers. */
  async function soaked(options: Partial<Soak>) {
    let now = 0;
    const runs: SoakedSeed[] = [];
    await soak({
      worlds: { quick: { servers: 1 }, slow: { servers: 5 } },
      firstSeed: 100,
      extent: { ms: 100, seeds: Infinity },
      threads: 1,
      nowMs: () => now,
      run: async (_, { servers = 0 }) => {
        now += servers;
        return undefined;
      },
      onSeed: (run) => runs.push(run),
      ...options,
    });
    return runs;
  }

  test('gives each world the same time, and each run a new seed', async () => {
    const runs = await soaked({});
    expect(runs.filter(({ world }) => world === 'quick')).toHaveLength(50);
    expect(runs.filter(({ world }) => world === 'slow')).toHaveLength(10);
    expect(runs.map(({ seed }) => seed)).toEqual(Array.from({ length: 60 }, (_, index) => 100 + index));
  });

  test('gives even a slow world 50 of a number of seeds', async () => {
    const runs = await soaked({ extent: { ms: Infinity, seeds: 130 } });
    expect(runs.filter(({ world }) => world === 'quick')).toHaveLength(80);
    expect(runs.filter(({ world }) => world === 'slow')).toHaveLength(50);
  });

  test('keeps all threads busy, and runs no seed twice', async () => {
    let running = 0;
    let most = 0;
    const run = async () => {
      most = Math.max(most, ++running);
      await Promise.resolve();
      running--;
      return undefined;
    };
    const runs = await soaked({ extent: { ms: Infinity, seeds: 10 }, threads: 3, run });
    expect(most).toBe(3);
    expect(runs).toHaveLength(10);
    expect(new Set(runs.map(({ seed }) => seed)).size).toBe(10);
  });

  test('goes on after a seed that fails, throws, ends its thread or hangs', async () => {
    const program = `
      import { parentPort } from 'node:worker_threads';
      parentPort.on('message', ({ seed }) => {
        if (seed === 102) throw new Error('no such world');
        if (seed === 103) process.exit(7);
        while (seed === 104);
        parentPort.postMessage({ violation: seed === 101 ? 'an update was lost' : undefined });
      });`;
    const patient = new SeedThreads(program);
    const impatient = new SeedThreads(program, 300);
    const runs = await soaked({
      extent: { ms: Infinity, seeds: 6 },
      run: async (seed) => (await (seed === 104 ? impatient : patient).run(seed, {})).violation,
    });
    expect(runs.map(({ violation }) => violation)).toEqual([
      undefined,
      'an update was lost',
      'Error: no such world',
      'Error: The run ended its thread with the code 7.',
      'Error: The run hangs.',
      undefined,
    ]);
  });

  test('takes a time or a number of seeds only with its unit', () => {
    expect(['90s', '20m', '1.5h'].map((text) => extentOf(text)?.ms)).toEqual([90_000, 1_200_000, 5_400_000]);
    expect(extentOf('500seeds')).toEqual({ ms: Infinity, seeds: 500 });
    expect(['20', '0m', '-1m', 'm', '20 m', '1d', '', '0seeds', '1.5seeds'].filter(extentOf)).toEqual([]);
  });

  if (isAtLength) {
    test('is refused together with a range of seeds', () => {
      const cwd = fileURLToPath(new URL('../../../', import.meta.url));
      const args = ['scripts/run.mjs', 'test/shared/sim/cli.ts', '--for', '1s', '--seeds', '1..2'];
      const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
      expect([status, stderr.split('\n')[0]]).toEqual([2, '--for draws its own seeds: leave out --seed and --seeds.']);
    });
  }
});

describe('the report of a soak test', () => {
  function newFolder() {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-sweeps-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    return folder;
  }

  function newReport(file: string, { commit = 'abc', hasAllWorlds = true } = {}) {
    const heading = { command: 'npm run sim', commit, node: 'v24', firstSeed: 1, hasAllWorlds };
    return new SoakReport(file, heading, ['main', 'mesh']);
  }

  test('is on disk after each seed, with the most frequent symptom first', () => {
    const file = join(newFolder(), 'report.json');
    const report = newReport(file);
    report.add({ world: 'main', seed: 1, violation: undefined }, 'replay 1');
    report.add({ world: 'main', seed: 2, violation: 'nothing is lost: a/1' }, 'replay 2');
    report.add({ world: 'mesh', seed: 3, violation: 'all settles: n1 waits' }, 'replay 3');
    report.add({ world: 'main', seed: 4, violation: 'all settles: c2 waits' }, 'replay 4');
    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({
      commit: 'abc',
      seeds: 4,
      failed: 3,
      seedsByWorld: { main: 3, mesh: 1 },
      failuresBySymptom: {
        'all settles': [{ replay: 'replay 3' }, { replay: 'replay 4' }],
        'nothing is lost': [{ replay: 'replay 2', violation: 'nothing is lost: a/1' }],
      },
    });
    expect(report.summary.split('\n')).toEqual([
      'seeds: 3 main, 1 mesh',
      '2 × all settles', '  replay 3', '  replay 4',
      '1 × nothing is lost', '  replay 2',
      '1 seeds hold, 3 fail',
    ]);
  });

  test('tells errors apart by their message, without its numbers and stack', () => {
    expect(symptomOf('Error: There is no group 4.\n    at run')).toBe('Error: There is no group N.');
    expect(symptomOf('Error: Invariant broken: slots ascend')).toBe('Error: Invariant broken: slots ascend');
  });

  test('allows a release only after a large sweep of all worlds at a commit where no seed failed', () => {
    const folder = newFolder();
    const release = () => requireCleanSweep(folder, 'abc');
    function sweep(name: string, main: number, mesh: number, heading = {}) {
      const file = join(folder, `${name}.json`);
      newReport(file, heading);
      const empty = JSON.parse(readFileSync(file, 'utf8'));
      writeFileSync(file, JSON.stringify({ ...empty, seeds: main + mesh, seedsByWorld: { main, mesh } }));
    }
    sweep('small', 50, 50);
    sweep('uneven', 9_951, 49);
    sweep('one-scene', 9_950, 50, { hasAllWorlds: false });
    sweep('edited', 9_950, 50, { commit: 'abc-dirty' });
    expect(release).toThrow('npm run sim -- --for 10000seeds');

    sweep('large', 9_950, 50);
    expect(release).not.toThrow();

    newReport(join(folder, 'failing.json')).add({ world: 'main', seed: 1, violation: 'lost' }, 'replay 1');
    expect(release).toThrow('failing.json');
  });
});
