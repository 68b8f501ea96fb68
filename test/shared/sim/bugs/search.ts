/**
 * `npm run sim -- --planted` searches for a seed that catches each planted bug. Nearly every change
 * of the product alters what a seed does, so the seeds are not committed. A cache only says which
 * seed to try first.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { PlantedBug } from './planted-bug.js';
import { mustCatch, SEEDS_TO_SEARCH } from './planted.js';

/** Each bug has a file of its own, so searches can run side by side and be interrupted. */
const CACHE = fileURLToPath(new URL('../../../../.tmp/planted-seeds', import.meta.url));

/** Prints a line for each bug, and returns the names of those that have escaped. */
export async function searchFor(
  bugs: readonly PlantedBug[], print: (line: string) => void, cache: string = CACHE,
): Promise<string[]> {
  mkdirSync(cache, { recursive: true });
  const waiting = bugs.values();
  const escaped: string[] = [];
  await Promise.all(Array.from({ length: availableParallelism() }, async () => {
    for (const bug of waiting) {
      const since = performance.now();
      const verdict = await catchAndRemember(bug, join(cache, bug.name)).catch((error: unknown) => {
        escaped.push(bug.name);
        return `ESCAPED. ${String(error)}`;
      });
      const seconds = ((performance.now() - since) / 1_000).toFixed(1);
      print(`${bug.name.padEnd(40)} ${seconds.padStart(5)} s  ${verdict}`);
    }
  }));
  return escaped;
}

async function catchAndRemember(bug: PlantedBug, file: string): Promise<string> {
  const cached = existsSync(file) ? Number(readFileSync(file, 'utf8')) : 1;
  const seeds = SEEDS_TO_SEARCH.includes(cached) ? [...new Set([cached, ...SEEDS_TO_SEARCH])] : SEEDS_TO_SEARCH;
  const { seed } = await mustCatch(bug, seeds);
  writeFileSync(file, String(seed));
  return `caught by seed ${seed}, at try ${seeds.indexOf(seed) + 1}`;
}
