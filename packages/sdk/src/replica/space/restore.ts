/**
 * Restores the log from the disk when a space is opened. All updates in it are saved, so they may
 * be sent. Each is sent after those that its author had seen. Useless and damaged updates are left
 * out.
 */
import type { AppDefinition } from '../../model/index.js';
import type { ReplicaId, UpdateId } from '../../protocol/index.js';
import type { StoredUpdate } from '../disk/changes.js';
import { LogEntry } from '../log/log.js';
import { replayAll } from '../log/rebase.js';
import type { SpaceState } from './state.js';

/**
 * Fills the empty log. Returns the ids of updates that were left out. Other replicas have made
 * them, and they are committed already, or an earlier update of the same replica is missing. If one
 * of them is still needed, the server sends it again.
 */
export function restoreLog<A extends AppDefinition>(
  state: SpaceState<A>, stored: readonly StoredUpdate[],
): readonly UpdateId[] {
  const { log } = state.layers;
  const useless: UpdateId[] = [];
  const entries: LogEntry[] = [];
  const last = new Map<ReplicaId, number>();
  for (const { update } of [...stored].sort(bySeq)) {
    const { replica, seq } = update.id;
    const own = state.ids.isOurs(replica);
    // The store can have the same update in two records (disk/update-packs.ts).
    if (seq === last.get(replica)) continue;
    const next = (last.get(replica) ?? state.ledger.seqOf(replica)) + 1;
    if (seq !== next) {
      // One of the updates that were made here is missing. The later ones cannot be sent under
      // their ids any more, but they are kept.
      if (own) state.ids.lost ??= 'damaged';
      else {
        useless.push(update.id);
        continue;
      }
    }
    last.set(replica, seq);
    const entry = new LogEntry(update, own, state.userOf(replica));
    if (own) entry.stage = 'saved';
    entries.push(entry);
    state.clock.saw(update.lamport);
  }
  log.insert(entries);
  state.hideCommitted(0);
  for (const entry of log.inCausalOrder) {
    log.release(entry);
    state.ids.noteReissued(entry);
  }
  replayAll(state.layers);
  state.nextSeq = Math.max(state.nextSeq, state.knownSeq(state.ids.replica) + 1);
  return useless;
}

const bySeq = ({ update: { id: a } }: StoredUpdate, { update: { id: b } }: StoredUpdate): number =>
  a.seq - b.seq;
