/**
 * Exports and imports the unsynced updates of one space (rescue.ts). The functions are synchronous,
 * so that the simulation can use them, too.
 */
import { isNewer } from '../../model/define/is-newer.js';
import { neededBy, type AppDefinition } from '../../model/index.js';
import type { OwnInFile, SignedPart } from '../peers/machine/signed-file.js';
import { awaitedMax } from '../../protocol/data/limits.js';
import { readBundle, updatesIn, writeBundle } from '../../protocol/exchange/bundle.js';
import { lacksContext } from '../../protocol/exchange/exchange-receiver.js';
import { foreignPendingMax } from '../../protocol/data/limits.js';
import {
  decodeUpdate, OxbowError, profileOf, realHistory, updateKey,
  type ReplicaId, type SpaceId, type Update, type UpdateId,
} from '../../protocol/index.js';
import { withNeededNamed } from '../../replica/identity/naming.js';
import { dated } from '../../replica/identity/reissue.js';
import { isSameWish } from '../../replica/log/log.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { bringShown, holderOf, unsettledUpdates } from '../../replica/space/unsynced.js';
import { mustHaveRoom } from '../../replica/space/writing.js';
import { CarriedUpdate, isForgotten } from '../../replica/carried-update.js';
import type { UnsyncedSpace } from './unsynced-file.js';

/** Undefined if all updates of the space are committed. `signed`: what peers add to the file. */
export function unsyncedIn<A extends AppDefinition>(
  space: SpaceId, replica: SpaceReplica<A>, signed?: SignedPart,
): UnsyncedSpace | undefined {
  const updates = unsettledUpdates(replica).map((update) => dated(update, replica.insides.state));
  if (updates.length === 0 && signed === undefined) return undefined;
  const history = realHistory(replica.summary().history);
  const bundle = writeBundle(space, holderOf(updates));
  return { space, history, updates: updates.length, bundle, signed };
}

/**
 * Call it after the signed part of a file was read. Sends the updates of this user again that the
 * server could not settle under their ids. Returns all updates of this user in that part. Errors:
 * `too-many-pending`. Reports `updates-left-out`.
 */
export function takeSigned<A extends AppDefinition>(
  { taken, toAdopt }: OwnInFile, replica: SpaceReplica<A>,
): readonly Update[] {
  const { state, owner } = replica.insides;
  const all = toAdopt.map(decodeUpdate).sort((a, b) => a.lamport - b.lamport);
  // The server may have refused such an update because no version of the app has its mutation. As
  // our own update it would wait for ever, and so would all that we write after it.
  const former = all.filter((update) => !isNewer(update, state.runner.app));
  adoptUnknown(former, replica);
  if (former.length < all.length) {
    owner.report(new OxbowError('updates-left-out', `A newer version of the app wrote ${all.length - former.length} updates of '${state.space}' in the file. Update the app, and import the file again.`));
  }
  return [...former, ...taken.map(decodeUpdate)];
}

/** Throws if `takeUnsynced` would lack data or room for these updates, and changes nothing. */
export function mustFit<A extends AppDefinition>(
  one: UnsyncedSpace, replica: SpaceReplica<A>,
): void {
  const { state } = replica.insides;
  const history = historyOf(replica);
  const updates = updatesIn(one.bundle);
  if (one.history !== '' && history !== one.history) {
    if (history === '') throw notLoaded(one.space);
    return mustHaveRoom(state, unknownAmong(updates, replica).length);
  }
  const raised = new Map<ReplicaId, number>();
  const known = (id: ReplicaId): number => raised.get(id) ?? state.knownSeq(id);
  let count = state.foreignCount;
  for (const update of updates) {
    const { id } = update;
    if (id.seq <= known(id.replica)) continue;
    if (id.seq > known(id.replica) + 1 || lacksContext(update, state.csn, known)) {
      throw new OxbowError('bundle-gap', `The updates of '${one.space}' build on data that is missing here. Connect to the server, and import the file again.`);
    }
    if (++count > foreignPendingMax) {
      throw new OxbowError('too-many-tentative', `Too many updates wait in '${one.space}'. Sync first.`);
    }
    raised.set(id.replica, id.seq);
  }
}

/** Errors: `bad-bundle`, and `bundle-gap` while the data that the updates build on is missing. */
export function takeUnsynced<A extends AppDefinition>(
  one: UnsyncedSpace, replica: SpaceReplica<A>,
): void {
  const history = historyOf(replica);
  const updates = updatesIn(one.bundle);
  if (one.history === '' || history === one.history) {
    // Updates that were made before 0.11 don't say what their authors had seen.
    const known = updates.filter((update) => isHeld(update, replica));
    if (replica.stages.releaseIfKnown(known.map(({ id }) => id))) replica.insides.changed();
    try {
      readBundle(one.bundle, replica, 'updates');
    } catch (error) {
      // This replica has other updates under the same ids, and cannot continue them with these.
      if (!(error instanceof OxbowError) || error.code !== 'bad-update') throw error;
    }
    const dropped = dropReplaced(updates, replica);
    adoptUnknown(updates, replica);
    adoptUnknown(dropped, replica);
    const held = updates.filter((update) => isHeld(update, replica));
    return bringShown(replica, held.map(({ id }) => id));
  }
  if (history === '') throw notLoaded(one.space);
  // The history differs: the server was restored or is new. It could not tell what these updates
  // build on, so they become our own.
  adoptUnknown(updates, replica);
}

const historyOf = <A extends AppDefinition>(replica: SpaceReplica<A>): string =>
  (replica.insides.state.isDropped ? '' : replica.summary().history);

const notLoaded = (space: SpaceId): OxbowError => new OxbowError(
  'bundle-gap', `Cannot import the updates of '${space}' before the space has loaded from the server.`,
);

const unknownAmong = <A extends AppDefinition>(
  updates: readonly Update[], replica: SpaceReplica<A>,
): readonly Update[] => updates.filter((update) => !new CarriedUpdate(update, replica).isKnown);

/**
 * The receipt of this update if it is one of ours: we wrote it, or it is sent as ours. If our disk
 * went back in time, its id may lead to another own update, which has given that id up.
 */
export function ownReceiptOf<A extends AppDefinition, R extends { readonly id: UpdateId }>(
  { presentId }: CarriedUpdate<A>, receiptBy: (id: UpdateId) => R | undefined,
): R | undefined {
  if (presentId === undefined) return undefined;
  const own = receiptBy(presentId);
  return own && updateKey(own.id) === updateKey(presentId) ? own : undefined;
}

/**
 * Makes those of the updates that are not known here our own, so that they are sent under our id.
 * Errors: `too-many-pending`.
 */
function adoptUnknown<A extends AppDefinition>(
  updates: readonly Update[], replica: SpaceReplica<A>,
): void {
  const unknown = unknownAmong(updates, replica);
  if (unknown.length === 0) return;
  mustHaveRoom(replica.insides.state, unknown.length);
  const adopted = new Set(unknown);
  const left = new Map(updates.filter((update) => !adopted.has(update))
    .map((update) => [updateKey(update.id), update]));
  replica.adopt(unknown.map((update) => withTimesOfNeeded(update, left)));
  toLeaderTab(replica);
}

/**
 * The updates that are `left` in the file may only seem to be settled, because a copy has used
 * their numbers. So an update that needs them names their times, which the server compares.
 */
function withTimesOfNeeded(update: Update, left: ReadonlyMap<string, Update>): Update {
  const { needs, context } = update;
  const needed = (needs ? [...neededBy(needs)] : []).flatMap((id) => left.get(updateKey(id)) ?? []);
  if (needed.length === 0) return update;
  const named = needed.map(({ id, formerly = id, at }) => ({ ...formerly, at }));
  const lastOfEach = new Map(named.map((one) => [one.replica, one]));
  const seen = [...lastOfEach.values(), ...context.seen ?? []].slice(0, awaitedMax);
  const unnamed = needed.filter(({ id, formerly }) =>
    formerly !== undefined || lastOfEach.get(id.replica)?.seq !== id.seq);
  return withNeededNamed({ ...update, context: { ...context, seen } }, unnamed);
}

/**
 * Sends own updates that were added to the log. If another tab writes to the disk, they go to that
 * tab.
 */
export function toLeaderTab<A extends AppDefinition>(
  { insides: { state, changed }, stages }: SpaceReplica<A>,
): void {
  changed();
  if (state.isLeaderTab || state.ids.lost !== undefined) return;
  for (const entry of state.layers.log.unreleasedOwn()) stages.releaseToLeaderTab(entry);
}

/**
 * If an author's disk went back in time, the author gives the same ids to other updates. So the
 * server or this replica may have another update under an id from the file. Then the later updates
 * of the file cannot be sent under their ids either, because the server would wait for the missing
 * one. Removes them from the log, and returns those that this replica must send under new ids.
 * Errors: `too-many-pending`, before anything is removed.
 */
function dropReplaced<A extends AppDefinition>(
  updates: readonly Update[], replica: SpaceReplica<A>,
): readonly Update[] {
  const { state, settler } = replica.insides;
  const dropped: (readonly Update[])[] = [];
  // A tab may have seen updates of the profile's other tabs, so look at whole profiles.
  const replaced = new Set<ReplicaId>();
  for (const update of updates) {
    const { id } = update;
    if (state.ids.wasOurs(id.replica)) continue;
    const profile = profileOf(id.replica);
    const held = state.held(id)?.update;
    // An update from a peer may have got a higher counter here (features/peers/machine/intake.ts).
    const isHere = held !== undefined && isSameWish(held, update);
    const isOtherHere = held !== undefined && !isHeld(update, replica);
    if (isOtherHere || isForgotten(update, state)) replaced.add(profile);
    if (!isHere || !replaced.has(profile)) continue;
    // What is removed now must find room again. So check that before the first removal.
    if (dropped.length === 0) mustHaveRoom(state, updates.length + state.foreignCount);
    dropped.push(settler.drop(id));
  }
  return dropped.flat();
}

/** Whether we have this very update, and not another one with the same id. */
function isHeld<A extends AppDefinition>(
  { id, lamport, at }: Update, { insides: { state } }: SpaceReplica<A>,
): boolean {
  const held = state.held(id)?.update;
  return held?.lamport === lamport && held.at === at;
}
