/**
 * `npm run bench -- phone` measures a native app without a JIT, as in React Native: the processor
 * time from its start to a first list, and that of reading a stored photo. Each build writes its
 * own SQLite store, and then the builds take turns, with a new process for each sample.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { median } from './statistics.js';

type Figures = Record<string, number>;

const root = fileURLToPath(new URL('../../../', import.meta.url));

export async function measurePhone(
  { before, quick }: { readonly before?: string | undefined; readonly quick?: boolean | undefined },
): Promise<Figures> {
  const [rows, runs] = quick ? [2_000, 1] : [50_000, 3];
  const builds = Object.entries({ ...before && { before }, now: root });
  const program = readFileSync(join(root, 'test/shared/bench/phone/app.js'), 'utf8');
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-phone-'));
  // A program that is passed as text imports the packages of the checkout in which it runs.
  const run = async ([name, cwd]: [string, string], step: string, ...flags: string[]): Promise<Figures> => {
    const args = [...flags, '--input-type=module', '-e', program, step, join(folder, name), String(rows)];
    return JSON.parse((await promisify(execFile)(process.execPath, args, { cwd })).stdout);
  };
  const samples: Record<string, number[]> = {};
  try {
    for (const build of builds) await run(build, 'fill');
    for (let round = 0; round < runs; round++) {
      for (const build of builds) {
        for (const [figure, ms] of Object.entries(await run(build, 'start', '--jitless'))) {
          (samples[`${build[0]}.${figure}`] ??= []).push(ms);
        }
      }
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return Object.fromEntries(Object.entries(samples).map(([name, all]) => [name, median(all)]));
}
