/**
 * `npm run bench -- import` fills a space for each of 10,000 users from one file, on each kind of
 * server. As in a dump of a database, the lines of one space are far apart.
 */
import { execFile } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { Nodes, type NodesOptions } from '../../servers/cluster/nodes.js';
import { bundle } from './bundle.js';
import { scratch } from './own-server.js';
import { MISSING, Postgres } from './postgres.js';
import { startClock } from './processor-time.js';
import { spread } from './server-metrics.js';

type Figures = Record<string, number>;

const COMMAND = fileURLToPath(new URL('../../../packages/server/bin/oxbow.js', import.meta.url));
const ROWS_PER_SPACE = 20;
/** The `maxRSS` of `resourceUsage` would include the memory of this process, from before `exec`. */
const REPORT_USAGE = `data:text/javascript,${encodeURIComponent(`
  import { readFileSync } from 'node:fs';
  process.on('exit', () => {
    const peakKib = Number(/VmHWM:(.*)kB/.exec(readFileSync('/proc/self/status', 'utf8'))[1]);
    console.error(JSON.stringify({ ...process.cpuUsage(), peakKib }));
  });`)}`;

export async function measureImport(
  { isQuick, metrics }: { readonly isQuick: boolean; readonly metrics?: string | undefined },
): Promise<Figures> {
  const spaces = isQuick ? 200 : 10_000;
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'import-'));
  const file = join(folder, 'rows.jsonl');
  const figures: Figures = {};
  let database: Postgres | undefined;
  try {
    writeRows(file, spaces);
    const app = await bundle('import-app.ts', scratch);
    for (const way of metrics?.split(',') ?? ['single', 'partitions', 'postgres']) {
      if (way === 'postgres') database = await Postgres.start(scratch);
      const options = { folder: join(folder, way), app, ...optionsOf(way, database) };
      const measured = await measureWay(options, file, spaces);
      for (const [figure, value] of Object.entries(measured)) figures[`${way}.${figure}`] = value;
    }
    return figures;
  } finally {
    database?.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function optionsOf(way: string, database: Postgres | undefined): Partial<NodesOptions> {
  if (way === 'single') return { count: 1, isAlone: true };
  if (way === 'partitions') return { count: 3, flags: ['--partitions'] };
  if (way !== 'postgres') throw new Error(`--metrics takes single, partitions and postgres, not ${way}`);
  if (database === undefined) throw new Error(MISSING);
  return { count: 1, isAlone: true, engine: database.url };
}

function writeRows(file: string, spaces: number): void {
  for (let number = 0; number < ROWS_PER_SPACE; number++) {
    const line = number === 0
      ? { table: 'list', row: { id: 'inbox' } }
      : { table: 'task', row: { id: `task-${number}`, list: 'inbox', number, title: 'x'.repeat(150) } };
    const lines = Array.from({ length: spaces }, (_, user) => `${JSON.stringify({ space: `home/u${user}`, ...line })}\n`);
    appendFileSync(file, lines.join(''));
  }
}

async function measureWay(options: NodesOptions, file: string, spaces: number): Promise<Figures> {
  const token = ['--admin-token-file', `${options.folder}-token`] as const;
  writeFileSync(token[1], 't'.repeat(32), { mode: 0o600 });
  const flags = [...options.flags ?? [], ...token];
  const nodes = await Nodes.start({ ...options, flags, env: { NODE_ENV: 'production' } });
  const space = (...args: readonly string[]) => promisify(execFile)(process.execPath, [
    '--import', REPORT_USAGE, COMMAND, 'space', ...args, '--url', nodes.http(0, ''), ...token,
  ], { maxBuffer: Infinity });
  try {
    if (nodes.numbers.length > 1) await spread(nodes);
    const clocks = nodes.numbers.map((node) => startClock(nodes.pid(node) ?? 0));
    const beganMs = performance.now();
    const { stderr } = await space('import', file);
    const usage = JSON.parse(stderr) as NodeJS.CpuUsage & { peakKib: number };
    const figures = {
      s: (performance.now() - beganMs) / 1_000,
      nodes_cpu_s: clocks.reduce((sum, clock) => sum + clock().allUs, 0) / 1e6,
      command_cpu_s: (usage.user + usage.system) / 1e6,
      command_mib: usage.peakKib / 1_024,
    };
    const listed = (await space('list', '--json')).stdout.trimEnd().split('\n');
    const filled = listed.filter((line) => (JSON.parse(line) as { rows: number }).rows === ROWS_PER_SPACE);
    if (filled.length !== spaces) throw new Error(`Only ${filled.length} spaces have all their rows.`);
    return figures;
  } finally {
    await nodes.stop();
  }
}
