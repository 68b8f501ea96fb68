/**
 * What common work costs a device in production: a scan of nested rows, a bulk edit under a grid of
 * live queries, a write, a keystroke and a rebase. And what a commit costs the server. A machine's
 * speed drifts within seconds, so two builds take turns after every run, and their ratio is the
 * median of these pairs. Two processes of one program also differ by several percent, so each round
 * has new ones.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import type { Work } from './costs/device.js';
import type { Commit } from './costs/server.js';
import { root, sdkOf } from './earlier-sdk.js';
import { scratch } from './own-server.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;

interface Options {
  readonly isQuick: boolean;
  /** A commit whose SDK and server are measured too. */
  readonly before?: string | undefined;
}

type Samples = Record<string, number[]>;

interface Build {
  readonly name: string;
  /** Has a program for each key of `PLANS`. */
  readonly folder: string;
}

interface Step {
  readonly work: Work | Commit;
  readonly warmUps: number;
  readonly runs: number;
}

type Program = 'device' | 'server';

const ROUNDS = 5;
/** The first runs of each process are not counted, because the engine is still compiling. */
const PLANS: Readonly<Record<Program, readonly Step[]>> = {
  device: [
    { work: 'write_us', warmUps: 3, runs: 6 },
    { work: 'key_us', warmUps: 3, runs: 3 },
    { work: 'rebase_ms', warmUps: 6, runs: 10 },
    { work: 'scan_ms', warmUps: 0, runs: 1 },
    { work: 'grid_200_ms', warmUps: 3, runs: 3 },
    { work: 'grid_2000_ms', warmUps: 0, runs: 1 },
  ],
  server: [
    { work: 'insert_us', warmUps: 6, runs: 4 },
    { work: 'update_us', warmUps: 2, runs: 4 },
    { work: 'put_us', warmUps: 1, runs: 4 },
  ],
};

export async function measureCosts({ isQuick, before }: Options): Promise<Figures> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'costs-'));
  try {
    const builds = [await built('oxbow', folder, root, [])];
    const earlierSource = join(folder, 'source');
    if (before !== undefined) builds.push(await built('before', folder, earlierSource, [sdkOf(before, earlierSource)]));
    const samples: Samples = {};
    for (let round = 0; round < (isQuick ? 1 : ROUNDS); round++) {
      await runRound('device', builds, samples, isQuick);
      await runRound('server', builds, samples, isQuick);
    }
    for (const { work } of before === undefined ? [] : Object.values(PLANS).flat()) {
      const earlier = samples[`before.${work}`] ?? [];
      samples[`oxbow_to_before.${work}`] = earlier.map((time, run) => (samples[`oxbow.${work}`]?.[run] ?? NaN) / time);
    }
    return Object.fromEntries(Object.entries(samples).map(([figure, values]) => [figure, median(values)]));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function runRound(program: Program, builds: readonly Build[], samples: Samples, isQuick: boolean): Promise<void> {
  const processes = builds.map(({ name, folder }) => {
    const data = mkdtempSync(join(folder, 'data-'));
    const child = fork(join(folder, `${program}.mjs`), [data], { execArgv: ['--expose-gc'] });
    return { name, child, exited: once(child, 'exit') };
  });
  try {
    for (const { work, warmUps, runs } of PLANS[program]) {
      for (let run = isQuick ? runs - 1 : -warmUps; run < runs; run++) {
        for (const { name, child } of run % 2 === 0 ? processes : processes.toReversed()) {
          const time = await timeIn(child, work);
          if (run >= 0) (samples[`${name}.${work}`] ??= []).push(time);
        }
      }
    }
  } finally {
    for (const { child } of processes) child.kill();
    await Promise.all(processes.map(({ exited }) => exited));
  }
}

function timeIn(child: ChildProcess, work: Step['work']): Promise<number> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error(`The process has ended while it measured ${work}.`));
    child.once('exit', fail).once('message', (time) => {
      child.off('exit', fail);
      resolve(Number(time));
    });
    child.send(work);
  });
}

/** `source` is a checkout. The server isn't bundled, as it starts workers from its own files. */
async function built(name: string, parent: string, source: string, plugins: Plugin[]): Promise<Build> {
  const folder = join(parent, name);
  const options = { platform: 'node', format: 'esm', logLevel: 'error' } as const;
  const bundleOf = (program: Program) => ({
    ...options, bundle: true, outfile: join(folder, `${program}.mjs`),
    entryPoints: [fileURLToPath(new URL(`costs/${program}.ts`, import.meta.url))],
  });
  await build({ ...bundleOf('device'), conditions: ['oxbow-source'], plugins });
  await build({ ...bundleOf('server'), packages: 'external' });
  for (const part of ['sdk', 'server']) {
    const from = join(source, 'packages', part);
    const to = join(folder, 'node_modules/@oxbow', part);
    const entryPoints = globSync('src/**/*.ts', { cwd: from, exclude: ['**/*.test.ts'] });
    await build({ ...options, absWorkingDir: from, entryPoints, outbase: 'src', outdir: join(to, 'dist') });
    const manifest = readFileSync(join(from, 'package.json'), 'utf8');
    writeFileSync(join(to, 'package.json'), manifest.replaceAll('/dist/bundled/', '/dist/'));
  }
  return { name, folder };
}
