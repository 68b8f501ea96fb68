/** How long one customer waits for commits while another one keeps the same server busy. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { isSpaceId } from '@oxbow/sdk/internal';
import { Nodes } from '../../servers/cluster/nodes.js';
import { Author } from './author.js';
import { bundle } from './bundle.js';
import { quantile } from './statistics.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const EVERY_MS = 10;
const QUIET = ['quiet'].filter(isSpaceId);

const node = (...args: readonly string[]): Promise<unknown> =>
  promisify(execFile)(process.execPath, args, { cwd: root, maxBuffer: Infinity });

export async function measureNeighbours(
  { isQuick }: { readonly isQuick: boolean },
): Promise<Record<string, number>> {
  const [rows, phaseMs] = isQuick ? [2_000, 300] : [200_000, 10_000];
  mkdirSync(join(root, '.tmp/bench'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp/bench/neighbours-'));
  const [token, file] = [join(folder, 'admin-token'), join(folder, 'rows.jsonl')];
  writeFileSync(token, 't'.repeat(32));
  // The system would write the benchmark's own files back half a minute later, and so stall the
  // server's disk in another phase. So this one is synced now, and each export is deleted at once.
  writeFileSync(file, Array.from({ length: rows }, (_, n) =>
    `${JSON.stringify({ table: 'item', row: { id: `item-${n}`, v: 'x'.repeat(150 + n % 100) } })}\n`).join(''), { flush: true });
  const [app = '', device = ''] = await Promise.all(['app.ts', 'device.ts'].map((name) =>
    bundle(name, folder, join(import.meta.dirname, 'neighbours'))));
  const nodes = await Nodes.start({
    folder, app, count: 1, isAlone: true, env: { NODE_ENV: 'production' },
    flags: ['--admin-token-file', token, '--history', '1h'],
  });
  const space = (...args: readonly string[]): Promise<unknown> => node(
    'packages/server/bin/oxbow.js', 'space', ...args, '--url', nodes.http(0, ''), '--admin-token-file', token);
  const phases: Readonly<Record<string, () => Promise<unknown>>> = {
    idle: () => sleep(phaseMs),
    cold: () => node(device, nodes.url(0), 'cold', '0'),
    import: () => space('import', file, '--space', 'large/one'),
    async export() {
      const exported = join(folder, 'export.jsonl');
      for (let n = 0; n < 3; n++) {
        await space('export', 'large/one', '--to', exported);
        await rm(exported);
      }
    },
    ...Object.fromEntries(['search', 'report', 'upload'].map((name) =>
      [name, () => node(device, nodes.url(0), name, `${phaseMs}`)])),
  };
  try {
    // After the restart, the spaces of the archive are only on disk.
    await node(device, nodes.url(0), 'archive', '0', `${rows}`);
    await nodes.signal(0, 'SIGTERM');
    nodes.spawn(0);
    await nodes.ready();
    const author = await Author.connect(nodes.url(0), QUIET);
    await waitsDuring(author, sleep(phaseMs / 3));
    const figures: Record<string, number> = {};
    for (const [name, phase] of Object.entries(phases)) {
      const waits = await waitsDuring(author, phase());
      const p99Ms = quantile(waits, 0.99);
      figures[`${name}.p99_ms`] = p99Ms;
      figures[`${name}.p99_to_idle`] = p99Ms / (figures['idle.p99_ms'] ?? NaN);
      figures[`${name}.max_ms`] = quantile(waits, 1);
    }
    author.close();
    return figures;
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A long wait also counts for the commits that would have begun during it. */
async function waitsDuring(author: Author, work: Promise<unknown>): Promise<number[]> {
  const waits: number[] = [];
  const ended = Promise.allSettled([work]).then(() => 'ended');
  do {
    const startMs = performance.now();
    await author.commit(QUIET);
    for (let ms = performance.now() - startMs; ms > 0; ms -= EVERY_MS) waits.push(ms);
  } while (await Promise.race([ended, sleep(EVERY_MS)]) !== 'ended');
  await work;
  return waits;
}
