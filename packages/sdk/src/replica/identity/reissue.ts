/**
 * Reissues tentative updates: gives them new ids and Lamport timestamps, because their old ids may
 * belong to other updates now (identity.ts says when). A reissued update names its first id in
 * `formerly`. By that id the server recognises it, and does not apply it twice.
 */
import { neededBy } from '../../model/index.js';
import { needing } from '../../model/run/needs.js';
import { awaitedMax } from '../../protocol/data/limits.js';
import { explain } from '../../protocol/data/explain.js';
import { byReplica, highest, invariant, isTabOf, realHistory, updateKey } from '../../protocol/index.js';
import type {
  CommitEntry, Context, EditedRow, FormerPlace, Needs, ReplicaId, SpaceId, Update, UpdateId,
  VersionVector,
} from '../../protocol/index.js';
import type { ReplicaChanges, SpaceHead } from '../disk/changes.js';
import type { LamportClock } from '../log/lamport-clock.js';
import type { ChangeLog, Layers } from '../log/layers.js';
import { LogEntry, type TentativeLog } from '../log/log.js';
import type { Conflicts } from '../outcomes/conflict.js';
import { originOf, withNeededNamed } from './naming.js';
import { isLost } from './own-commits.js';
import type { OwnIds } from './own-ids.js';

/** The part of `SpaceState` from which an update gets its id. */
interface Issuer {
  readonly space: SpaceId;
  readonly ids: OwnIds;
  readonly layers: Layers;
  readonly conflicts: Conflicts;
  readonly head: SpaceHead;
  readonly user: string | null;
  readonly context: Context;
  readonly committedLamport: number;
  readonly nextLamport: number;
  readonly isLeaderTab: boolean;
  readonly recoverableCommits: readonly CommitEntry[];
  readonly clock: LamportClock;
  nextSeq: number;
  knownSeq(replica: ReplicaId): number;
  settledSeq(replica: ReplicaId): number;
  isCommitted(id: UpdateId): boolean;
  hideCommitted(csn: number): void;
}

/** The part of `SpaceInsides` that this file changes. */
interface Space {
  readonly state: Issuer;
  readonly owner: { readonly changes: ReplicaChanges };
  readonly settler: {
    readonly change: ChangeLog;
    forget(entries: readonly LogEntry[]): void;
    setRecoverableCommits(entries: readonly CommitEntry[]): void;
  };
}

/**
 * Moves the profile to a new replica id. Own tentative updates keep their order, and come after all
 * other updates in the log. In a recovery, the lost commits become pending again ahead of them.
 */
export function reissue(space: Space, replica: ReplicaId): void {
  const { state, settler, owner: { changes } } = space;
  const { layers, ids } = state;
  // Leave out updates that another tab has reissued already. They are in the log under the new ids.
  const old = layers.log.entries.filter(({ own, update: { id } }) =>
    own && !isTabOf(replica, id.replica));
  // Other tabs get these updates from the leader tab.
  const returning = state.isLeaderTab ? state.recoverableCommits.filter(isLost) : [];
  const all = [...returning.flatMap((commit) => pendingAgain(commit, state)), ...old];
  settler.setRecoverableCommits(state.recoverableCommits.filter((commit) => !isLost(commit)));
  // Others may have built on the old ids, and the server would wait for these. Only those authors
  // can still bring both. So forget what they have built, or our own updates would wait, too.
  const gone = new Map<ReplicaId, number>();
  for (const { update: { id } } of [...old].reverse()) gone.set(id.replica, id.seq);
  settler.forget(voidWithout(layers.log, gone).filter(({ isAwaited }) => !isAwaited));
  settler.change((batch) => {
    for (const entry of old) {
      batch.remove(entry);
      changes.updateRemoved(entry.update.id);
    }
    // Count on from the updates that stay. If the server was restored, the old counters may be too
    // high for it.
    const top = layers.log.all.findLast(({ removed }) => !removed);
    state.clock.highest = Math.max(state.committedLamport, top?.update.lamport ?? 0);
    ids.noteFormer([ids.profile]);
    ids.profile = replica;
    ids.nextProfile = undefined;
    // Updates that a restored server has lost are in the list of conflicts. Other tabs must not
    // send them again, even after the user has dismissed the conflict.
    const lost = state.conflicts.list.filter(({ outcome }) => outcome.kind === 'rolled-back')
      .flatMap(({ id, firstId = id }) => [id, firstId]);
    const names = [...all.flatMap(({ update: { id }, firstId }) => [id, firstId]), ...lost];
    ids.noteAnew(names.map((id) => [id.replica, id.seq]));
    ids.lost = undefined;
    const newIds = new Map(ids.moved);
    ids.moved.clear();
    state.nextSeq = state.knownSeq(ids.replica) + 1;
    // Report the main record first. It has the new replica id, which shows that the next updates
    // are our own.
    changes.headChanged(state.head);
    batch.insert(reissued(space, all, newIds));
    state.hideCommitted(0);
  });
  const areAllMoved = layers.log.entries.every(({ own, update }) =>
    !own || ids.isOurs(update.id.replica));
  invariant(areAllMoved, explain('a reissue leaves no own update under a former id'));
}

/** The update of a lost commit. It is as old as that commit, whatever its author's clock said. */
function pendingAgain(commit: CommitEntry, state: Issuer): LogEntry[] {
  const { id, lamport, at, parts, outcome, body } = commit;
  if (body?.context.was === undefined) return [];
  const { needs, ...call } = body;
  // Its place says what it follows, here and in other spaces.
  const was = { ...body.context.was, outcome };
  const context = { ...body.context, was, vector: {}, awaited: undefined, seen: undefined };
  let update: Update = { ...call, id, lamport, context, order: { follows: [] } };
  for (const space of [state.space, ...Object.keys(parts ?? {})]) {
    update = dated(update, { space, at });
  }
  if (needs !== undefined) {
    // The needed updates that the server still has were applied, but it may no longer know that.
    const isMissing = ({ replica, seq }: UpdateId): boolean => seq > state.settledSeq(replica);
    update = { ...update, needs: needsAfter(needs, new Map(), isMissing) };
  }
  return [new LogEntry(update, true, state.user)];
}

/**
 * Takes over updates that were read from a file, because their author has lost them and cannot
 * reissue them. They name the updates that they depend on by their first ids. Some of those may
 * have been taken over earlier, and have new ids now.
 */
export function adopt(space: Space, updates: readonly Update[]): void {
  const { layers, user } = space.state;
  space.settler.change((batch) => {
    const earlier = layers.log.entries.filter(({ own, update }) => own && update.formerly);
    const newIds = new Map(earlier.map(({ firstId, update }) => [updateKey(firstId), update.id]));
    // This replica may have missed the commit of such an update, however many others it has.
    const entries = updates.map((update) =>
      new LogEntry({ ...update, context: { ...update.context, isUnsure: true } }, true, user));
    batch.insert(reissued(space, entries, newIds));
    space.state.hideCommitted(0);
  });
}

/**
 * Makes new entries for these updates, and corrects the ids by which they refer to each other.
 *
 * - `newIds` maps old ids to new ones that were given before.
 * - `isUnheard` returns true if an update was never sent under its old id. Then nobody has to
 *   recognise it by that id, which may belong to another update now.
 */
export function reissued(
  { state, owner }: Omit<Space, 'settler'>, entries: readonly LogEntry[],
  newIds = new Map<string, UpdateId>(), isUnheard: (entry: LogEntry) => boolean = () => false,
): LogEntry[] {
  const rests = restsOf(entries, state.space);
  const seen = seenBy(entries, state.ids);
  // An update that was never sent gets another first id, which its undo must name.
  const origins = new Map<string, Needs['undone']>();
  // The first ids of the inserts among these updates, by the first ids that they had until now.
  const inserters = new Map<string, UpdateId>();
  return entries.map((old, index) => {
    let context = contextAfter(old.update, state, rests.get(old), seen[index]);
    const formerly = isUnheard(old) ? old.update.formerly : old.firstId;
    // Nothing else would tell the server that its author had none of the present rows.
    const hadNoRows = formerly === undefined && old.update.context.csn === 0 && context.csn > 0;
    if (hadNoRows) context = { ...context, replaced: context.replaced ?? [] };
    const { name, version, args, at, needs, app, order } = old.update;
    const undone = needs?.undoes && origins.get(updateKey(needs.undoes));
    const update = withUnknownNamed(state, {
      id: { replica: state.ids.replica, seq: state.nextSeq }, lamport: state.nextLamport,
      context, name, version, args, at, app, formerly, order, inserts: old.update.inserts,
      edits: old.update.edits?.map((edit) => editAfter(edit, inserters, state)),
      needs: needs
        && withLostUndone(needsAfter(undone ? { ...needs, undone } : needs, newIds), state),
    });
    state.clock.saw(update.lamport);
    state.nextSeq += 1;
    const entry = new LogEntry(update, true, state.user);
    invariant(isUnheard(old) || entry.firstId === old.firstId, explain('a reissue keeps the first id'));
    entry.receipt = old.receipt;
    entry.receipt?.follow(entry);
    state.ids.noteReissued(entry, old.update.id);
    owner.changes.updateAdded({ update });
    newIds.set(updateKey(old.update.id), update.id);
    if (update.inserts) inserters.set(updateKey(old.firstId), entry.firstId);
    if (isUnheard(old)) origins.set(updateKey(old.update.id), originOf(entry));
    return entry;
  });
}

/**
 * For each of these updates, the pending updates of other devices that its author had seen. A
 * context leaves out what an earlier one has named, so they add up.
 */
function seenBy(entries: readonly LogEntry[], ids: OwnIds): VersionVector[] {
  const authors = new Set(entries.map(({ firstId }) => firstId.replica));
  let seen: VersionVector = {};
  return entries.map(({ update: { context: { vector, awaited = vector } } }) => {
    const more = byReplica(awaited).filter(([of]) => !ids.wasOurs(of) && !authors.has(of));
    return seen = highest([...byReplica(seen).slice(-awaitedMax), ...more]);
  });
}

type Rest = Pick<FormerPlace, 'left' | 'next'>;

/** The server sees only a device's next update, so each one says what comes behind it. */
function restsOf(entries: readonly LogEntry[], home: SpaceId): Map<LogEntry, Rest> {
  const rests = new Map<LogEntry, Rest>();
  let next: [space: string, us: number][] = [];
  for (const entry of [...entries].reverse()) {
    const { was } = entry.update.context;
    if (was === undefined) continue;
    rests.set(entry, { left: rests.size, next: Object.fromEntries(next) });
    for (const space of [...Object.keys(was.csns ?? {}), home]) {
      next = [...next.filter(([other]) => other !== space).slice(-NEXT_MAX), [space, was.us]];
    }
  }
  return rests;
}

const NEXT_MAX = 16;

/**
 * The context of a reissued update. It also says what the author knew when the update was made, so
 * that the update cannot write to a space that was deleted since.
 */
function contextAfter(
  old: Update, { context, space }: Issuer, rest: Rest | undefined, awaited: VersionVector = {},
): Context {
  const { csn, aheadMs, spaces, dates, histories, seen, lost, was, sawFailedRow, isUnsure } =
    old.context;
  const { replaced, overwrites, lostResult } = old.context;
  const known = csn > 0 ? { [space]: csn, ...spaces } : spaces;
  return {
    ...context, awaited, seen, aheadMs, sawFailedRow, histories, spaces: known, dates, lost,
    replaced, overwrites, lostResult,
    // Nobody has watched for a commit under the first id since the last reissue or export.
    ...((old.formerly ?? isUnsure ?? old.rescued) && { isUnsure: true }),
    ...(was && { was: { ...was, isLost: undefined, ...rest } }),
  };
}

/**
 * The update with the date and the history of the last commit that this replica has. Call it before
 * the update meets another history, in which the number of that commit means nothing.
 */
export function dated(
  update: Update, { space, at, history }: { space: string; at: number; history?: string },
): Update {
  let { context } = update;
  if (at === 0) return update;
  if (history) {
    context = { ...context, histories: { [space]: realHistory(history), ...context.histories } };
  }
  return { ...update, context: { ...context, dates: { [space]: at, ...context.dates } } };
}

/** A restore may have lost the insert of an edited row, which the server could not always tell. */
function editAfter(
  edit: EditedRow, inserters: ReadonlyMap<string, UpdateId>, state: Issuer,
): EditedRow {
  if (edit.space !== state.space) return edit;
  const firstId = inserters.get(updateKey(edit));
  const isThere = firstId ?? state.layers.log.withFirstId(edit)[0] ?? state.isCommitted(edit);
  return isThere ? { ...edit, ...firstId } : { ...edit, needsProof: true };
}

/** A needed update whose outcome is unknown may have lost its number to the update of a copy. */
function withUnknownNamed({ conflicts }: Issuer, update: Update): Update {
  const needed = update.needs ? [...neededBy(update.needs)] : [];
  return withNeededNamed(update, needed.flatMap((id) => {
    const record = conflicts.get(id);
    return record?.outcome.kind === 'unknown' ? { id, at: record.askedAt } : [];
  }));
}

/** An undo must not run without its update, so it depends on one that a restore has lost. */
function withLostUndone(needs: Needs, { conflicts }: Issuer): Needs {
  const { undoes } = needs;
  const isMissing = undoes && conflicts.get(undoes)?.outcome.kind === 'rolled-back';
  return isMissing ? needing(needs, undoes) : needs;
}

/** The same dependencies, after some of the updates got new ids. */
function needsAfter(
  needs: Needs, newIds: ReadonlyMap<string, UpdateId>, isKept = (_: UpdateId) => true,
): Needs {
  const present = (id: UpdateId): UpdateId => newIds.get(updateKey(id)) ?? id;
  const seqs: Record<ReplicaId, number[]> = {};
  for (const needed of neededBy(needs)) {
    const { replica, seq } = present(needed);
    if (isKept(needed)) (seqs[replica] ??= []).push(seq);
  }
  return { ...needs, seqs, ...(needs.undoes && { undoes: present(needs.undoes) }) };
}

/**
 * The updates that can never be committed if some replicas have lost theirs: these, and those of
 * others that were built on them. `firstGone`: for each such replica, the number of the first lost
 * update. More replicas are added.
 */
export function voidWithout(
  log: TentativeLog, firstGone: Map<ReplicaId, number>,
): readonly LogEntry[] {
  const isVoid = ([of, reached]: readonly [ReplicaId, number]): boolean =>
    reached >= (firstGone.get(of) ?? Infinity);
  return log.inCausalOrder.filter(({ own, update: { id, context } }) => {
    if (isVoid([id.replica, id.seq])) return true;
    if (own || !byReplica(context.vector).some(isVoid)) return false;
    firstGone.set(id.replica, id.seq);
    return true;
  });
}
