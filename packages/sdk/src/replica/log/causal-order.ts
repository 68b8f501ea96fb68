/**
 * An update is accepted only after those that its author had seen, so it must be passed on in that
 * order. Lamport counters usually give this order, but not if an author has made two updates with
 * one id: a replica may hold the one with the higher counter, while others have built on the lower
 * one. Raising their counters would make replicas run the updates in different orders.
 */
import { byReplica } from '../../protocol/index.js';
import type { Update, UpdateId } from '../../protocol/index.js';

/**
 * Keeps the order of `entries`, except that each one waits for the updates that its author had
 * seen. `held` finds an entry by its id.
 */
export function inCausalOrder<Entry extends { readonly update: Update }>(
  entries: readonly Entry[], held: (id: UpdateId) => Entry | undefined,
): readonly Entry[] {
  const ordered = new Set<Entry>();
  const waitingFor = new Map<Entry, readonly Entry[]>();
  for (const next of entries) {
    const candidates = [next];
    for (const entry of candidates) {
      const { id, context } = entry.update;
      const missing = [[id.replica, id.seq - 1] as const, ...byReplica(context.vector)]
        .map(([replica, seq]) => held({ replica, seq }))
        .find((seen) => seen !== undefined && !ordered.has(seen));
      if (missing === undefined) {
        ordered.add(entry);
        candidates.push(...waitingFor.get(entry) ?? []);
      } else {
        waitingFor.set(missing, [...waitingFor.get(missing) ?? [], entry]);
      }
    }
  }
  // A liar can make updates wait for each other in a circle. These come last.
  for (const entry of entries) ordered.add(entry);
  return [...ordered];
}
