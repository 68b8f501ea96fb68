/**
 * Deletes the user's work in a space that the server refuses. It runs in the leader tab.
 *
 * The server may have committed a waiting update just before the right ended, so its number must
 * never be used again. The space therefore moves to a new replica id, as after a reissue, only
 * without any update. That also makes the other tabs drop their copies, even those that are frozen.
 */
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { replicaClosed } from '../../host/closing.js';
import { storeSilent } from '../../host/patience.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { byReplica, highest, OxbowError, type SpaceId } from '../../protocol/index.js';
import { voidWithout } from '../../replica/identity/reissue.js';
import type { ReplicaMachine } from '../../replica/machine.js';
import { lacksRight } from '../../replica/primitives/stall.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import { awaitsRecovery } from './recovery.js';

const LOOK_MS = 20;
const LOOKS_MAX = 1_500;

/** True if a server has refused the space or its updates, and none has accepted them since. */
export const isLost = <A extends AppDefinition>(
  machine: ReplicaMachine<A>, { space, forbidden }: OpenSpace<A>,
): boolean => lacksRight(machine.spaceRefusal(space) ?? forbidden);

/** See `Replica.discard`. */
export function discardHere<A extends AppDefinition>(
  host: ReplicaHost<A>, space: SpaceId, done: Done<void>,
): void {
  const { machine, store, config: { clock } } = host;
  const whenSaved = (open: OpenSpace<A>, looks: number): void => {
    if (host.isClosed || !host.isLeaderTab) return done(failed(replicaClosed()));
    // The tab has lost the store and taken it over again, so the deletion may not be on disk.
    if (host.store !== store) return discardHere(host, space, done);
    if (!open.needsReissue && machine.saving.isSaved(open)) return done(succeeded(undefined));
    if (looks === LOOKS_MAX) return done(failed(machine.saveError ?? storeSilent()));
    clock.after(LOOK_MS, () => whenSaved(open, looks + 1));
  };
  const open = machine.spaces.get(space);
  if (open === undefined) {
    return host.want(space, (opened) => {
      if (!opened.ok) done(opened);
      else if (host.isLeaderTab) discardHere(host, space, done);
      else done(failed(replicaClosed()));
    });
  }
  if (machine.spaceRefusal(space)?.code === 'update-newer') {
    machine.turn(host.now, () => giveUpNewer(machine, open));
    return void clock.after(LOOK_MS, () => whenSaved(open, 0));
  }
  const hasFiles = (host.files?.health(space)?.unsynced ?? 0) > 0;
  const isRefused = isLost(machine, open);
  const isWaiting = open.replica.awaitedCount > 0 || hasFiles;
  if (isWaiting && !isRefused) return done(failed(notLost(space)));
  machine.turn(host.now, () => {
    for (const { id } of open.replica.conflicts()) open.replica.dismiss(id);
    if (!isRefused) return;
    dropUpdates(open);
    // A token without the space leaves its rows here, and with them the commits of a recovery.
    if (awaitsRecovery(machine, open)) machine.dropRows(open);
    host.files?.discard(space);
  });
  clock.after(LOOK_MS, () => whenSaved(open, 0));
}

/**
 * Only the server knows which updates its app cannot run. So all of them are sent again with a mark
 * that lets it reject those, and they become conflicts like any other rejected update.
 */
function giveUpNewer<A extends AppDefinition>(
  machine: ReplicaMachine<A>, { space, replica }: OpenSpace<A>,
): void {
  const { state, owner, changed } = replica.insides;
  for (const entry of state.layers.log.entries) {
    if (!entry.isAwaited) continue;
    entry.update = { ...entry.update, context: { ...entry.update.context, isExpendable: true } };
    owner.changes.updateAdded({ update: entry.update });
  }
  changed();
  for (const link of machine.syncLinks.values()) link.askAgain(space);
}

function dropUpdates<A extends AppDefinition>(open: OpenSpace<A>): void {
  const { state, settler, changed } = open.replica.insides;
  const { log } = state.layers;
  const awaited = log.entries.filter(({ isAwaited }) => isAwaited);
  const own = awaited.filter((entry) => entry.own);
  // Updates of peers that build on these could never be committed from here.
  const firstGone = new Map(awaited.reverse().map(({ update: { id } }) => [id.replica, id.seq]));
  const entries = voidWithout(log, firstGone);
  settler.setRecoverableCommits([]);
  settler.forget(entries);
  for (const { update } of entries) settler.parted.settle(update, { kind: 'unknown' });
  changed();
  if (own.length === 0) return;
  // Updates that count as reissued are not sent by any other tab.
  const ids = own.flatMap(({ update: { id }, firstId }) => [id, firstId]);
  state.ids.anew = highest([
    ...byReplica(state.ids.anew), ...ids.map(({ replica, seq }) => [replica, seq] as const),
  ]);
  open.forceReissue();
}

const notLost = (space: SpaceId): OxbowError => new OxbowError(
  'space-not-lost',
  `The server has not refused the work that waits in space '${space}'. Go online, and discard it only when \`replica.unfinished\` lists the space as lost, or as stalled with \`update-newer\`.`,
);
