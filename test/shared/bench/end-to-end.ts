/**
 * Compares sync servers as their users meet them: 1,000 clients of each product's own library, in
 * teams of ten. The products run one after the other, each with a new server and a new database.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Order } from './end-to-end/clients.js';
import { clientWeight, contenders, type Running } from './end-to-end/contenders.js';
import { scratch } from './own-server.js';

interface Options {
  readonly isQuick: boolean;
  /** The names of the products to run, with commas. Default: all. */
  readonly peers?: string | undefined;
  /** A folder for profiles of Oxbow's server. */
  readonly profile?: string | undefined;
}

type Figures = Record<string, number>;

export async function measureEndToEnd({ isQuick, peers, profile }: Options): Promise<Figures> {
  const all = Object.keys(contenders);
  const names = peers?.split(',') ?? all;
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new Error(`--peers takes ${all.join(', ')}, but not '${unknown}'.`);
  // All processes inherit it.
  process.env['NODE_ENV'] = 'production';
  mkdirSync(scratch, { recursive: true });
  if (profile !== undefined) mkdirSync(profile, { recursive: true });
  // An idle server pings every 20 s, so a shorter look would see all of the pings or none.
  const size = isQuick
    ? { teams: 3, warmUpS: 1, measureS: 3, settleS: 3, idleS: 1, writesPerS: 20, rows: 1_000, commits: 50 }
    : { teams: 100, warmUpS: 20, measureS: 30, settleS: 60, idleS: 20, writesPerS: 20, rows: 10_000, commits: 1_000 };
  // A saturated server shows only its queue. The calm part shows the delay without one.
  const calm = isQuick ? {} : { teams: 10, warmUpS: 5, measureS: 20, idleS: 0 };
  const parts = [
    { ...size, part: 'teams' }, { ...size, part: 'bytes' },
    { ...size, ...calm, writesPerS: 5, part: 'calm' },
  ] as const;
  const metrics: Figures = {};
  for (const [name, start] of Object.entries(contenders).filter(([one]) => names.includes(one))) {
    const folder = mkdtempSync(join(scratch, 'end-to-end-'));
    let running: Running | undefined;
    try {
      running = await start(folder, profile && resolve(profile, `${name}.cpuprofile`));
      const { url, client, pids, profiledPid } = running;
      metrics[`${name}.gzip_kib`] = await clientWeight(name);
      // Each part has its own process, so its clients have left when the next part begins.
      for (const part of parts) {
        console.error(`${name}: ${part.part} …`);
        const figures = await runClients({
          ...part, url, client, pids, profiledPid: part.part === 'teams' ? profiledPid : undefined,
        });
        const prefix = part.part === 'calm' ? `${name}.calm` : name;
        for (const [figure, value] of Object.entries(figures)) metrics[`${prefix}.${figure}`] = value;
      }
    } finally {
      await running?.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  }
  return metrics;
}

export async function runClients(order: Order): Promise<Figures> {
  const child = fork(new URL('end-to-end/clients.ts', import.meta.url), [JSON.stringify(order)], {
    execArgv: [...process.execArgv, '--max-old-space-size=3072'],
  });
  let figures: Figures | undefined;
  child.once('message', (message: Figures) => (figures = message));
  await once(child, 'close');
  if (figures === undefined) throw new Error('The clients have failed. See above for why.');
  return figures;
}
