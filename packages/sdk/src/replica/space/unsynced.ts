/**
 * The user can save updates that the server does not have yet to a file, and open that file on
 * another device. Here these updates are collected: those that were made here, and those that came
 * from such a file. They keep their ids. So each is done once, whichever device sends it to the
 * server first.
 */
import type { AppDefinition } from '../../model/index.js';
import type { HolderSource, ReplicaId, Update, UpdateId } from '../../protocol/index.js';
import type { SpaceReplica } from './space.js';

/** Returns the updates for the file. Each comes after those that its author had seen. */
export function unsettledUpdates<A extends AppDefinition>(
  { insides }: Pick<SpaceReplica<A>, 'insides'>,
): readonly Update[] {
  const { inCausalOrder } = insides.state.layers.log;
  return inCausalOrder.filter(({ isAwaited }) => isAwaited).map(({ update }) => update);
}

/**
 * These updates came here in a bundle, a file with the data of another device. Until now they were
 * only displayed, because that device would send them itself. The user has now given up that
 * device. So this replica sends them to the server.
 */
export function bringShown<A extends AppDefinition>(
  { insides: { state, owner, changed } }: Pick<SpaceReplica<A>, 'insides'>,
  ids: readonly UpdateId[],
): void {
  // The tab that writes to the disk may know them from a bundle, even if this tab does not.
  if (!state.isLeaderTab) state.reports.rescued.push(...ids);
  const shown = ids.map((id) => state.held(id)).filter((held) => held?.isAwaited === false);
  if (shown.length === 0) return;
  for (const held of shown) {
    if (held === undefined) continue;
    state.layers.log.rescue(held);
    owner.changes.updateAdded({ update: held.update });
  }
  // Until now these updates were skipped when we sent updates to a server. So offer all waiting
  // updates to the servers again.
  state.layers.log.rearrive();
  changed();
}

/**
 * Returns an object that looks like a replica which has only these updates. So the usual exchange
 * between replicas can send them.
 */
export function holderOf(updates: readonly Update[]): HolderSource {
  const vector: Record<ReplicaId, number> = {};
  for (const { id: { replica, seq } } of updates) vector[replica] = seq;
  return {
    summary: () => ({ history: '', csn: 0, vector }),
    settledSeq: () => 0,
    entriesAfter: () => [],
    tentativeAfter: (cursor, max) => {
      const run = updates.slice(cursor, cursor + max);
      return { updates: run, cursor: cursor + run.length };
    },
    snapshot: () => undefined,
  };
}
