/**
 * Decides how long a backup waits for leaders. While nodes are missing, there may never be one, and
 * a backup is needed most. So it is soon given with a warning. While all nodes are up, the leaders
 * will come, but elections or the check of a large state take their time.
 */
import type { ClusterStatus } from '../cluster/status/cluster-status.js';

/** In this time an election ends, and a node that lacks only a few commits gets them. */
export const PATIENCE_MS = 5_000;
/** While all nodes are up, a backup waits this many times as long. */
const ALL_UP_FACTOR = 12;

/** Returns a function that says whether to give up. Call it once after each attempt. */
export function patience(patienceMs: number): (status: ClusterStatus) => boolean {
  let allUpAt = performance.now();
  const lastAt = allUpAt + ALL_UP_FACTOR * patienceMs;
  return (status) => {
    const now = performance.now();
    if (areAllUp(status)) allUpAt = now;
    return now >= Math.min(lastAt, allUpAt + patienceMs);
  };
}

/** A voter that has come back with an empty disk elects nobody, so it does not count as up. */
const areAllUp = ({ nodes, votersLost }: ClusterStatus): boolean =>
  votersLost === 0 && nodes.every(({ role, isUp }) => isUp || role === 'outside' || role === 'missing');
