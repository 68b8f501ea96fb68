/**
 * Updates whose code takes longer than an election timeout. Such an update is slow on every server,
 * and also after the faults have ended. So if it unseats each leader that runs it, it is never
 * committed, and the run does not settle.
 */
import { updateKey } from '@oxbow/sdk/internal';
import type { AppCall } from '../../../../packages/server/src/space/running/app-code.js';
import type { Setting } from '../setting.js';
import type { World } from '../world/world.js';

/** Longer than the longest wait of a follower. The upper end also outlasts that on a database. */
const SLOW_MS = [2_500, 7_000] as const;
/** Each slow update may run several times, and all of them must fit into the time for settling. */
const SLOW_UPDATES_MAX = 4;

/** For each run, how long each of its slow updates takes. */
const slowUpdates = new WeakMap<World, Map<string, number>>();

/** Undefined: the call takes no time. */
export function durationOf(
  { world, seeds, swarm: { slowCode, turmoilMs } }: Setting, { space, id }: AppCall,
): number | undefined {
  if (slowCode === undefined || id === undefined) return undefined;
  const slow = slowUpdates.get(world) ?? new Map<string, number>();
  slowUpdates.set(world, slow);
  const key = `${space} ${updateKey(id)}`;
  if (!slow.has(key) && world.now < turmoilMs && slow.size < SLOW_UPDATES_MAX) {
    const random = seeds.fork(`slow code of ${key}`);
    if (random.chance(slowCode)) slow.set(key, random.int(...SLOW_MS));
  }
  return slow.get(key);
}

/**
 * Call this when the run has settled, so that each slow update is committed or lost. A device that
 * has lost one in a power failure gives its id to the next update, which must not be slow for that.
 */
export function forgetSlowUpdates(world: World): void {
  slowUpdates.delete(world);
}
