/**
 * Compares sync servers as their users meet them: 1,000 clients of each product's own library, in
 * teams of ten. The products run one after the other, each with a new server and a new database.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Order } from './end-to-end/clients.js';
import { contenders, type Running } from './end-to-end/contenders.js';
import { scratch } from './own-server.js';

const NODE_MIN = 22;

interface Options {
  readonly isQuick: boolean;
  /** The names of the products to run, with commas. Default: all. */
  readonly peers?: string | undefined;
}

export async function measureEndToEnd({ isQuick, peers }: Options): Promise<Record<string, number>> {
  if (Number.parseInt(process.versions.node, 10) < NODE_MIN) {
    throw new Error(`Zero and Hocuspocus need Node ${NODE_MIN} or newer. Run this with Node 24.`);
  }
  // All processes inherit it.
  process.env['NODE_ENV'] = 'production';
  mkdirSync(scratch, { recursive: true });
  const size = isQuick
    ? { teams: 3, warmUpS: 1, measureS: 3, rows: 1_000, commits: 50 }
    : { teams: 100, warmUpS: 20, measureS: 40, rows: 10_000, commits: 1_000 };
  const metrics: Record<string, number> = {};
  for (const [name, start] of Object.entries(contenders)) {
    if (peers?.split(',').includes(name) === false) continue;
    const folder = mkdtempSync(join(scratch, 'end-to-end-'));
    let running: Running | undefined;
    try {
      running = await start(folder);
      const { url, client, pids } = running;
      const figures = await runClients({ url, client, pids, ...size });
      for (const [figure, value] of Object.entries(figures)) metrics[`${name}.${figure}`] = value;
    } finally {
      await running?.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  }
  return metrics;
}

async function runClients(order: Order): Promise<Record<string, number>> {
  const child = fork(new URL('end-to-end/clients.ts', import.meta.url), [JSON.stringify(order)], {
    execArgv: [...process.execArgv, '--max-old-space-size=3072'],
  });
  let figures: Record<string, number> | undefined;
  child.once('message', (message: Record<string, number>) => (figures = message));
  await once(child, 'close');
  if (figures === undefined) throw new Error('The clients have failed. See above for why.');
  return figures;
}
