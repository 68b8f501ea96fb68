/**
 * Measures a client in memory (core-client.ts), and a single server that answers after its log is
 * on disk. The server is compared with PostgreSQL on the same disk. It runs from the built package
 * in its own process, as in real use. Another process sends the requests.
 */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundle } from './bundle.js';
import type { ClientFigures } from './core-client.js';
import { runLoad } from './load.js';
import type { LoadReport } from './load-worker.js';
import { MISSING, Postgres } from './postgres.js';
import { median, quantile } from './statistics.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const scratch = join(root, '.tmp', 'bench');
const PORT = 18_787;
const CONNECTIONS = [1, 64, 512];
/** PostgreSQL is measured with these numbers of clients. */
const COMPARED = [1, 64];
/**
 * Oxbow and PostgreSQL are measured in turn this many times, and the median counts. Otherwise a few
 * slow seconds of the machine could hit only one of them.
 */
const ROUNDS = 5;
const ROUND_S = 3;
const FIRST_WARM_UP_MS = 3_000;
const WARM_UP_MS = 500;

export async function measureCore(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const client = await measureClient();
  const settings = [`max_connections=${Math.max(...COMPARED) + 20}`];
  const postgres = await Postgres.start(scratch, { settings });
  if (postgres === undefined) console.error(MISSING);
  try {
    return { ...client, ...(await measureServer(postgres)) };
  } finally {
    postgres?.stop();
  }
}

async function measureServer(postgres: Postgres | undefined): Promise<Record<string, number>> {
  const metrics: Record<string, number> = {};
  const data = mkdtempSync(join(scratch, 'data-'));
  const appFile = await bundle('bench-app.ts', scratch);
  const server = await startServer({ app: appFile, data, port: PORT });
  try {
    await load(64, FIRST_WARM_UP_MS);
    for (const connections of CONNECTIONS) {
      const theirs = COMPARED.includes(connections) ? postgres : undefined;
      Object.assign(metrics, await measureTurns(connections, theirs));
    }
  } finally {
    await stop(server);
    rmSync(data, { recursive: true, force: true });
  }
  return metrics;
}

async function measureTurns(
  connections: number, postgres: Postgres | undefined,
): Promise<Record<string, number>> {
  const ours: number[] = [];
  const theirs: number[] = [];
  const latenciesMs: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const report = await load(connections, WARM_UP_MS);
    ours.push((report.count / report.elapsedMs) * 1000);
    for (const latencyMs of report.latenciesMs) latenciesMs.push(latencyMs);
    if (postgres !== undefined) theirs.push(postgres.insertsPerS(connections, ROUND_S));
  }
  return {
    [`server_commits_per_s_${connections}`]: median(ours),
    [`p50_ms_${connections}`]: quantile(latenciesMs, 0.5),
    [`p99_ms_${connections}`]: quantile(latenciesMs, 0.99),
    ...(postgres && { [`postgres_inserts_per_s_${connections}`]: median(theirs) }),
  };
}

const load = (writers: number, warmUpMs: number): Promise<LoadReport> => runLoad({
  what: 'commits', url: `ws://127.0.0.1:${PORT}/sync`, writers, warmUpMs,
  measureMs: ROUND_S * 1000,
});

/** Runs the client benchmark as a bundle in its own process, because apps are bundled, too. */
async function measureClient(): Promise<ClientFigures> {
  const file = await bundle('core-client.ts', scratch);
  return JSON.parse(execFileSync(process.execPath, [file]).toString()) as ClientFigures;
}

export interface ServerOptions {
  readonly app: string;
  readonly data: string;
  readonly port: number;
  /** The path of the program `oxbow`. Default: the one in the built package. */
  readonly command?: string;
}

/** Resolves when the server is ready. */
export function startServer(
  { app, data, port, command = 'packages/server/bin/oxbow.js' }: ServerOptions,
): Promise<ChildProcess> {
  const child = spawn(process.execPath, [
    // By default, Node reserves so little memory for new objects that it collects garbage too often
    // under this load. The manual recommends this flag to operators.
    '--max-semi-space-size=128', command, 'serve', '--app', app, '--data', data,
    '--port', String(port), '--dev-auth', '--log-level', 'warn',
  ], { cwd: root, stdio: ['ignore', 'ignore', 'inherit'], env: { ...process.env, NODE_ENV: 'production' } });
  return new Promise((resolve, reject) => {
    child.once('exit', (code) => reject(new Error(`the server ended with code ${code}: is the project built?`)));
    const deadline = Date.now() + 15_000;
    const ask = (): void => {
      fetch(`http://127.0.0.1:${port}/readyz`).then(
        (answer) => (answer.ok ? resolve(child) : again()),
        again,
      );
    };
    const again = (): void => {
      if (Date.now() > deadline) reject(new Error('the server did not become ready'));
      else setTimeout(ask, 100);
    };
    ask();
  });
}

export function stop(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    child.removeAllListeners('exit');
    child.once('exit', () => resolve());
    child.kill('SIGTERM');
  });
}
