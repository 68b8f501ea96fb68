/**
 * A month in fast motion: others make 500,000 commits in the team's space, while one device opens
 * and closes 20,000 spaces and reconnects 5,000 times. Whatever is kept for a commit, a space or a
 * connection shows as a heap that is larger after the month than after its first week.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { expect, onTestFinished } from 'vitest';
import { scratch } from '../../shared/bench/own-server.js';
import { metricAt } from '../../shared/bench/server-metrics.js';
import type { Device } from './device.js';
import type { Roles } from './program.js';

const WEEKS = 4;
const DAYS_PER_WEEK = 5;
const MONTH = { commits: 500_000, spaces: 20_000, reconnects: 5_000 };
const GROWTH_MAX = 1.1;

/** Returns a function that calls a function in another process or in a page. */
type Remote<T> = <Name extends keyof T & string>(name: Name, argument?: number) =>
  Promise<T[Name] extends (argument: never) => infer Result ? Awaited<Result> : never>;
export type MeasuredDevice = Remote<Device & { heapBytes(): number }>;

export async function startWorld() {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'month-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  // The programs load the built packages. A compiler in their heaps would hide a small leak.
  const program = join(folder, 'program.mjs');
  await build({
    entryPoints: [fileURLToPath(new URL('program.ts', import.meta.url))], outfile: program,
    bundle: true, platform: 'node', format: 'esm', external: ['@oxbow/*'],
  });

  async function start<Role extends keyof Roles>(role: Role, url = ''): Promise<Remote<Roles[Role]>> {
    const child = fork(program, [role, join(folder, role), url], { execArgv: ['--expose-gc'] });
    const exited = once(child, 'exit');
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await exited;
    });
    const answer = async () => {
      const [message] = await Promise.race([once(child, 'message'), exited]);
      if (!Array.isArray(message)) throw new Error(`The ${role} has ended.`);
      return message[0];
    };
    await answer();
    return (name, argument) => {
      child.send([name, argument]);
      return answer();
    };
  }

  const server = await start('server');
  const url = await server('url');
  return { start, server, url, teammate: await start('teammate', url) };
}

type World = Awaited<ReturnType<typeof startWorld>>;

/** Returns the heaps after each week, in MB. `share` scales the month's work. */
export async function liveMonth({ server, teammate, url }: World, device: MeasuredDevice, share: number) {
  const daily = (count: number): number => Math.ceil(count * share / WEEKS / DAYS_PER_WEEK);
  const metrics = new URL('/metrics', url.replace('ws:', 'http:')).href;
  const heaps = { device: [] as number[], server: [] as number[] };
  for (let week = 0; week < WEEKS; week++) {
    for (let day = 0; day < DAYS_PER_WEEK; day++) {
      await device('visit', daily(MONTH.spaces));
      await device('reconnect', daily(MONTH.reconnects));
      await device('shows', await teammate('commit', daily(MONTH.commits)));
    }
    await expect.poll(() => metricAt(metrics, 'oxbow_spaces'), { timeout: 120_000 }).toBe(1);
    heaps.device.push(megabytes(await device('heapBytes')));
    heaps.server.push(megabytes(await server('heapBytes')));
  }
  return heaps;
}

const megabytes = (bytes: number): number => Math.round(bytes / 1e4) / 100;

export function expectFlat(name: string, weeks: readonly number[]): void {
  const [first = 0] = weeks;
  expect.soft(weeks.at(-1), `${name}: ${weeks.join(', ')} MB`).toBeLessThanOrEqual(GROWTH_MAX * first);
}
