/**
 * What common work costs a device in production: a scan of nested rows, a bulk edit under a grid of
 * live queries, a write, a keystroke and a rebase. A machine's speed drifts within seconds, so two
 * builds take turns after every run, and their ratio is the median of these pairs. Two processes of
 * one program also differ by several percent, so each round has new ones.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import type { Work } from './costs/device.js';
import { sdkOf } from './earlier-sdk.js';
import { scratch } from './own-server.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;

interface Options {
  readonly isQuick: boolean;
  /** A commit whose SDK is measured too. */
  readonly before?: string | undefined;
}

type Samples = Record<string, number[]>;

interface Build {
  readonly name: string;
  readonly file: string;
}

const ROUNDS = 5;
/** The first runs of each process are not counted, because the engine is still compiling. */
const PLAN: readonly { work: Work; warmUps: number; runs: number }[] = [
  { work: 'write_us', warmUps: 3, runs: 6 },
  { work: 'key_us', warmUps: 3, runs: 3 },
  { work: 'rebase_ms', warmUps: 6, runs: 10 },
  { work: 'scan_ms', warmUps: 0, runs: 1 },
  { work: 'grid_200_ms', warmUps: 3, runs: 3 },
  { work: 'grid_2000_ms', warmUps: 0, runs: 1 },
];

export async function measureCosts({ isQuick, before }: Options): Promise<Figures> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'costs-'));
  try {
    const builds = [await bundled('oxbow', folder, [])];
    if (before !== undefined) builds.push(await bundled('before', folder, [sdkOf(before, join(folder, 'sdk'))]));
    const samples: Samples = {};
    for (let round = 0; round < (isQuick ? 1 : ROUNDS); round++) await runRound(builds, samples, isQuick);
    for (const { work } of before === undefined ? [] : PLAN) {
      const earlier = samples[`before.${work}`] ?? [];
      samples[`oxbow_to_before.${work}`] = earlier.map((time, run) => (samples[`oxbow.${work}`]?.[run] ?? NaN) / time);
    }
    return Object.fromEntries(Object.entries(samples).map(([figure, values]) => [figure, median(values)]));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function runRound(builds: readonly Build[], samples: Samples, isQuick: boolean): Promise<void> {
  const devices = builds.map(({ name, file }) => ({ name, child: fork(file, { execArgv: ['--expose-gc'] }) }));
  try {
    for (const { work, warmUps, runs } of PLAN) {
      for (let run = isQuick ? runs - 1 : -warmUps; run < runs; run++) {
        for (const { name, child } of run % 2 === 0 ? devices : devices.toReversed()) {
          const time = await timeIn(child, work);
          if (run >= 0) (samples[`${name}.${work}`] ??= []).push(time);
        }
      }
    }
  } finally {
    for (const { child } of devices) child.kill();
  }
}

function timeIn(child: ChildProcess, work: Work): Promise<number> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error(`The device has ended while it measured ${work}.`));
    child.once('exit', fail).once('message', (time) => {
      child.off('exit', fail);
      resolve(Number(time));
    });
    child.send(work);
  });
}

async function bundled(name: string, folder: string, plugins: Plugin[]): Promise<Build> {
  const file = join(folder, `${name}.mjs`);
  await build({
    entryPoints: [fileURLToPath(new URL('costs/device.ts', import.meta.url))], outfile: file,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'], plugins, logLevel: 'error',
  });
  return { name, file };
}
