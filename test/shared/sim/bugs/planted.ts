/**
 * Tests whether the simulation finds planted bugs. It builds our code with one planted bug, and
 * runs one seed after the other until one of them breaks the promise that the bug names.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { context, type BuildContext, type Plugin } from 'esbuild';
import type { Patch, PlantedBug } from './planted-bug.js';
import type { Catch, Quarry } from './quarry.js';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const folder = join(root, '.tmp', 'planted');

// esbuild is a Go program. With Go's default, it spends a third of a build collecting garbage.
process.env['GOGC'] ??= '400';

export const SEEDS_TO_SEARCH: readonly number[] = Array.from({ length: 500 }, (_, index) => index + 1);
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
 * Returns the first of the seeds that breaks the bug's promise. Throws if there is none, or if that
 * seed also fails without the bug.
 */
export async function mustCatch(bug: PlantedBug, seeds: readonly number[] = SEEDS_TO_SEARCH): Promise<Catch> {
  const found = await firstCatch(bug, seeds);
  if (found === undefined) throw new Error(`None of ${seeds.length} seeds breaks the promise '${bug.breaks}'.`);
  await mustHoldWithout(bug, found.seed);
  return found;
}

async function firstCatch(bug: PlantedBug, seeds: readonly number[]): Promise<Catch | undefined> {
  const hunter = startThread(await inTurn(() => build(entryOf(bug.home), patchesOf(bug))));
  return ask(hunter, bug, seeds).finally(() => hunter.terminate());
}

/** All calls share one thread, because a new one would have to compile everything again. */
const mustHoldWithout = ({ name, home }: PlantedBug, seed: number): Promise<void> => inTurn(async () => {
  const entry = entryOf(home);
  const thread = unchanged.get(entry) ?? startThread(await build(entry, []));
  // A run that throws ends its thread.
  unchanged.delete(entry);
  const other = await ask(thread, { home }, [seed]);
  unchanged.set(entry, thread);
  if (other !== undefined) throw new Error(`Seed ${seed} says nothing about ${name}. Without the bug: ${other.violation}`);
});

let lastTurn: Promise<unknown> = Promise.resolve();

/** Searches run side by side, but they share the builder and the unchanged programs. */
function inTurn<T>(task: () => Promise<T>): Promise<T> {
  return lastTurn = lastTurn.then(task, task);
}

const entryOf = (home: Home): string => (typeof home === 'object' ? 'hunter.ts' : HUNTERS[home]);

export function startThread(program: string): Worker {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `${process.pid}-${++threads}.mjs`);
  writeFileSync(file, program);
  const remove = (): void => rmSync(file, { force: true });
  // A run makes much garbage that dies young, so a large young generation saves collections.
  return new Worker(file, { resourceLimits: { maxYoungGenerationSizeMb: 192 }, execArgv: [] })
    .once('message', remove).once('exit', remove);
}

async function ask(
  hunter: Worker, { home, breaks }: { readonly home: Home; readonly breaks?: string }, seeds: readonly number[],
): Promise<Catch | undefined> {
  hunter.postMessage({ scene: typeof home === 'object' ? home : undefined, seeds, breaks } satisfies Quarry);
  // reason: this is what `huntWith` answers.
  const [found] = await once(hunter, 'message') as [Catch | undefined];
  return found;
}

/** Call this after the last search. Otherwise esbuild and the threads keep the process alive. */
export async function endHunts(): Promise<void> {
  await endBuilds();
  for (const hunter of unchanged.values()) await hunter.terminate();
  unchanged.clear();
}

export async function endBuilds(): Promise<void> {
  for (const builder of contexts.values()) await (await builder).dispose();
  contexts.clear();
}

/** The patches for the build that is running now. */
let patches: readonly Patch[] = [];
const planted = new Set<Patch>();
const contexts = new Map<string, Promise<BuildContext>>();
/** The threads with the programs that have no planted bug, by their entry. */
const unchanged = new Map<string, Worker>();
let threads = 0;

/** Returns the text of the changed program. */
export async function build(entry: string, changes: readonly Patch[]): Promise<string> {
  patches = changes;
  planted.clear();
  const { outputFiles = [] } = await (await builderOf(entry)).rebuild();
  const missing = changes.find((patch) => !planted.has(patch));
  if (missing !== undefined) throw new Error(`${missing.file} is not part of the simulation.`);
  return outputFiles[0]?.text ?? '';
}

/**
 * All builds of an entry share one esbuild context, which parses a file again only if a planted bug
 * changes it.
 */
function builderOf(entry: string): Promise<BuildContext> {
  const known = contexts.get(entry);
  if (known !== undefined) return known;
  const made = context({
    entryPoints: [join(root, 'test/shared/sim/bugs', entry)],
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
      const here = patches.filter(({ file }) => join(root, file) === path);
      if (here.length === 0) return undefined;
      let contents = readFileSync(path, 'utf8');
      for (const patch of here) {
        if (placesOf(patch) !== 1) {
          throw new Error(`The place of a planted bug in ${patch.file} is not there exactly once: ${patch.find}`);
        }
        planted.add(patch);
        contents = contents.replace(patch.find, () => patch.put);
      }
      return { contents, loader: 'ts' };
    });
  },
};
