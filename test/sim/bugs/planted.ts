/**
 * Tests whether the simulation finds planted bugs. It builds our code with one planted bug, and
 * runs it with up to `SEEDS_TO_CATCH` random seeds. One of them must break the promise that the bug
 * names.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { context, type BuildContext, type Plugin } from 'esbuild';
import type { Patch, PlantedBug } from './planted-bug.js';
import type { Catch, Quarry } from './quarry.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const folder = join(root, '.tmp', 'planted', `${process.pid}`);

// esbuild is a Go program. With Go's default, it spends a third of a build collecting garbage.
process.env['GOGC'] ??= '400';

export const SEEDS_TO_CATCH = 500;
/** The programs that run a part of a server without the rest. */
const HUNTERS = {
  paxos: 'group-hunter.ts', time: 'time-hunter.ts', transactions: 'transactions-hunter.ts',
} as const;

type Home = PlantedBug['home'];

export const patchesOf = (bug: PlantedBug): readonly Patch[] =>
  (bug.without === undefined ? [bug] : [bug, bug.without]);

/** Counts how often the file contains the text that the patch replaces. It must be exactly once. */
export const placesOf = ({ file, find }: Patch): number => {
  const path = join(root, file);
  return existsSync(path) ? readFileSync(path, 'utf8').split(find).length - 1 : 0;
};

/**
 * Looks for a seed with which the simulation finds the bug. Returns undefined if none of the first
 * `SEEDS_TO_CATCH` does. `known` is the seed that found the bug last time. It is tried first, which
 * saves most of the work.
 */
export async function hunt(bug: PlantedBug, known?: number): Promise<Catch | undefined> {
  const others = Array.from({ length: SEEDS_TO_CATCH }, (_, index) => index + 1).filter((seed) => seed !== known);
  const hunter = await start(entryOf(bug.home), patchesOf(bug));
  const search = async (): Promise<Catch | undefined> => {
    const again = known === undefined ? undefined : await ask(hunter, bug, [known]);
    if (again !== undefined) return again;
    process.stderr.write(
      `seeds.json has no seed that catches ${bug.name}, so up to ${SEEDS_TO_CATCH} are tried. ` +
      `To note one: npm run sim -- --bug ${bug.name}\n`,
    );
    return ask(hunter, bug, others);
  };
  const found = await search().finally(() => hunter.terminate());
  const other = found && await searchUnchanged(bug.home, [found.seed]);
  if (other === undefined) return found;
  throw new Error(`Seed ${other.seed} says nothing about ${bug.name}. Without the bug: ${other.violation}`);
}

/**
 * Runs the program without a planted bug. Returns the first seed that shows a broken guarantee, or
 * undefined.
 */
async function searchUnchanged(home: Home, seeds: readonly number[]): Promise<Catch | undefined> {
  return ask(await unchangedThread(entryOf(home)), { home }, seeds);
}

/** All calls share one thread, because a new one would have to compile everything again. */
export async function unchangedThread(entry: string): Promise<Worker> {
  const thread = unchanged.get(entry) ?? await start(entry, []);
  unchanged.set(entry, thread);
  return thread;
}

const entryOf = (home: Home): string => (typeof home === 'object' ? 'hunter.ts' : HUNTERS[home]);

/** A run makes much garbage that dies young, so a large young generation saves collections. */
const start = async (entry: string, changes: readonly Patch[]): Promise<Worker> =>
  new Worker(await build(entry, changes), { resourceLimits: { maxYoungGenerationSizeMb: 192 } });

async function ask(
  hunter: Worker, { home, breaks }: { readonly home: Home; readonly breaks?: string }, seeds: readonly number[],
): Promise<Catch | undefined> {
  hunter.postMessage({ scene: typeof home === 'object' ? { lean: 0, ...home } : undefined, seeds, breaks } satisfies Quarry);
  // reason: this is what `huntWith` answers.
  const [found] = await once(hunter, 'message') as [Catch | undefined];
  return found;
}

/** Call this after the last search. Otherwise esbuild and the threads keep the process alive. */
export async function endHunts(): Promise<void> {
  for (const builder of contexts.values()) await (await builder).dispose();
  contexts.clear();
  for (const hunter of unchanged.values()) await hunter.terminate();
  unchanged.clear();
  rmSync(folder, { recursive: true, force: true });
}

/** The patches for the build that is running now, by the path of the file that they change. */
let patches = new Map<string, Patch>();
const planted = new Set<Patch>();
const contexts = new Map<string, Promise<BuildContext>>();
/** The threads with the programs that have no planted bug, by their entry. */
const unchanged = new Map<string, Worker>();
let builds = 0;

/** Writes the changed program to a file, and returns its path. */
async function build(entry: string, changes: readonly Patch[]): Promise<string> {
  mkdirSync(folder, { recursive: true });
  const outfile = join(folder, `${++builds}.mjs`);
  patches = new Map(changes.map((patch) => [join(root, patch.file), patch]));
  planted.clear();
  const { outputFiles = [] } = await (await builderOf(entry)).rebuild();
  const missing = changes.find((patch) => !planted.has(patch));
  if (missing !== undefined) throw new Error(`${missing.file} is not part of the simulation.`);
  writeFileSync(outfile, outputFiles[0]?.contents ?? '');
  return outfile;
}

/**
 * All builds of an entry share one esbuild context, which parses a file again only if a planted bug
 * changes it.
 */
function builderOf(entry: string): Promise<BuildContext> {
  const known = contexts.get(entry);
  if (known !== undefined) return known;
  const made = context({
    entryPoints: [join(root, 'test/sim/bugs', entry)],
    bundle: true, write: false, platform: 'node', format: 'esm', logLevel: 'silent',
    conditions: ['oxbow-source'],
    external: ['lmdb'],
    // CommonJS libraries in an ES module still call `require`.
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
    plugins: [planting],
  });
  contexts.set(entry, made);
  return made;
}

const planting: Plugin = {
  name: 'planting',
  setup(builder) {
    builder.onLoad({ filter: /\/(packages|test)\/.*\.ts$/ }, ({ path }) => {
      const patch = patches.get(path);
      if (patch === undefined) return undefined;
      if (placesOf(patch) !== 1) {
        throw new Error(`The place of a planted bug in ${patch.file} is not there exactly once: ${patch.find}`);
      }
      planted.add(patch);
      return { contents: readFileSync(path, 'utf8').replace(patch.find, () => patch.put), loader: 'ts' };
    });
  },
};
