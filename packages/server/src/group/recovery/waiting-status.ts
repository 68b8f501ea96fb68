/** Sums up for an operator how many updates wait in a group, and for whose work. */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { AwaitedWork, RecoveryStatus } from '../parts/recovery-period.js';
import type { Waiter } from './waiting-line.js';

export function statusOf(waiters: readonly Waiter[]): Partial<RecoveryStatus> {
  const counts = new Map<SpaceId, number>();
  const present = new Set<string | undefined>();
  for (const { space, count, waiting } of waiters) {
    if (count > 0) counts.set(space, (counts.get(space) ?? 0) + count);
    present.add(waiting?.update.formerly?.replica);
  }
  const awaited = waiters.flatMap(({ space, waiting }): AwaitedWork | [] => {
    if (waiting?.awaited === undefined) {
      // It has its place in the old order, and waits only for the pending work of a peer.
      const peers = Object.keys(waiting?.update.context.awaited ?? {});
      return peers.length > 0 ? { space, user: null } : [];
    }
    const prior = waiting.awaited === space ? waiting.was.prior : undefined;
    // A device that is connected, and only waits for a third one, is not missing.
    if (prior && present.has((prior.formerly ?? prior.id).replica)) return [];
    return { space: waiting.awaited, user: prior?.user ?? null };
  });
  const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
  return { spaces: [...counts], waiting: total, awaited };
}
