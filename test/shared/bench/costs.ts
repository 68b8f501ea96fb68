/**
 * What common work costs a device in production: a scan of nested rows, a bulk edit under a grid of
 * live queries, a write, a keystroke and a rebase. Two processes of one program differ by several
 * percent, so each build gets new ones in turn, and the medians count.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { sdkOf } from './earlier-sdk.js';
import { scratch } from './own-server.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;

interface Options {
  readonly isQuick: boolean;
  /** A commit whose SDK is measured too. */
  readonly before?: string | undefined;
}

const ROUNDS = 5;

export async function measureCosts({ isQuick, before }: Options): Promise<Figures> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'costs-'));
  try {
    const builds = [await bundled('oxbow', folder, [])];
    if (before !== undefined) builds.push(await bundled('before', folder, [sdkOf(before, join(folder, 'sdk'))]));
    const samples: Record<string, number[]> = {};
    for (let round = 0; round < (isQuick ? 1 : ROUNDS); round++) {
      for (const { name, file } of round % 2 === 0 ? builds : builds.toReversed()) {
        const output = execFileSync(process.execPath, ['--expose-gc', file, ...(isQuick ? ['--quick'] : [])]);
        const figures: Figures = JSON.parse(output.toString());
        for (const [figure, value] of Object.entries(figures)) (samples[`${name}.${figure}`] ??= []).push(value);
      }
    }
    const figures = Object.fromEntries(Object.entries(samples).map(([figure, values]) => [figure, median(values)]));
    for (const [figure, earlier] of Object.entries(figures).filter(([one]) => one.startsWith('before.'))) {
      figures[`oxbow_to_${figure}`] = (figures[figure.replace('before', 'oxbow')] ?? NaN) / earlier;
    }
    return figures;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function bundled(name: string, folder: string, plugins: Plugin[]): Promise<{ name: string; file: string }> {
  const file = join(folder, `${name}.mjs`);
  await build({
    entryPoints: [fileURLToPath(new URL('costs/device.ts', import.meta.url))], outfile: file,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'], plugins, logLevel: 'error',
  });
  return { name, file };
}
