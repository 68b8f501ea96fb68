/**
 * Decides which updates and commits a space accepts from others, before anything is changed. A
 * message is accepted as a whole, or up to the first part that depends on something missing.
 * Nothing that a stranger sends may break an invariant.
 */
import { sameValue } from '../../model/index.js';
import { byReplica, isRival, updateKey } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import * as limits from '../../protocol/data/limits.js';
import type {
  CommitEntry, Mark, Reception, ReplicaId, Told, Update, UpdateId,
} from '../../protocol/index.js';
import type { OwnIds } from '../identity/own-ids.js';
import { isEntryOf } from '../log/recent-log.js';
import type { LogEntry } from '../log/log.js';

export const OK: Reception = { kind: 'ok' };
const GAP: Reception = { kind: 'gap' };
/** A page for production lacks the texts about a broken sender, and repeats the code instead. */
const refused = (code: string, message = code): Reception => ({ kind: 'refused', code, message });

/** The facts about a space that these decisions need. */
export interface Holding {
  readonly ids: OwnIds;
  readonly history: string;
  readonly isDropped: boolean;
  readonly csn: number;
  /** How many tentative updates of others the log holds. */
  readonly foreignCount: number;
  /** The number of that replica's last committed update. */
  settledSeq(replica: ReplicaId): number;
  /** Describes that replica's last committed update. */
  settledMark(replica: ReplicaId): Mark | undefined;
  /** The update with this id, if it waits here for its commit. */
  held(id: UpdateId): LogEntry | undefined;
  /** For each tab of this browser, the first of its updates that is not committed yet. */
  firstOwns(): readonly LogEntry[];
  /**
   * True if this browser has used the id before. Always false in a tab that leaves the disk to
   * another tab.
   */
  isFormer(replica: ReplicaId): boolean;
  /** True if the id is ours, and we have seen every update that was made under it. */
  isOnlyOurs(replica: ReplicaId): boolean;
  /** The user of this browser, as far as known. */
  readonly user: string | null;
  /** The user who made that update; null if only its commit can tell. */
  authorOf(held: LogEntry): string | null;
  /** The highest number of an update of that replica that is committed or waits here. */
  knownSeq(replica: ReplicaId): number;
}

export interface Taken<T> {
  /** The part that is accepted. `reception` may still refuse the rest. */
  readonly taken: readonly T[];
  readonly reception: Reception;
  /** True if another program writes, or wrote, under our id. */
  readonly isCloned: boolean;
  /**
   * Set if we have an update with this id, but the server has committed a different one under the
   * same id. Then our update is void, and so are the later ones of the same replica.
   */
  readonly voided?: UpdateId;
}

export function takeUpdates(holding: Holding, updates: readonly Update[]): Taken<Update> {
  const taken: Update[] = [];
  const last = new Map<ReplicaId, Update>();
  let isCloned = false;
  const end = (reception: Reception): Taken<Update> => ({ taken, reception, isCloned });
  for (const update of updates) {
    const { id } = update;
    if (id.replica === holding.ids.replica) {
      if (!isOwn(holding, update)) isCloned = true;
      continue;
    }
    const known = last.get(id.replica)?.id.seq ?? holding.knownSeq(id.replica);
    // A tab may still use a former id of this browser. It will send these updates again under the
    // new id.
    if (id.seq <= known || holding.isFormer(id.replica)) continue;
    if (holding.isDropped && !holding.ids.isOurs(id.replica) && update.rescued !== true) continue;
    if (id.seq > known + 1 || lacksContext(holding, update, last)) return end(GAP);
    const before = last.get(id.replica) ?? holding.held({ ...id, seq: known })?.update;
    const refusal = refusalOf(holding, update, before);
    if (refusal !== undefined) return end(refusal);
    if (holding.foreignCount + taken.length >= limits.foreignPendingMax) {
      return end(refused('too-many-tentative', 'Too many updates wait.'));
    }
    taken.push(update);
    last.set(id.replica, update);
  }
  return end(OK);
}

/**
 * The other side has told what it knows of our updates. True if we did not make all of these. Then
 * a copy of this replica exists. Either the other side knows a higher number than we do, or it has
 * another update under one of our numbers. Copies of a store share the updates from before the
 * copy, so it is enough to compare the newest one. `replica`: our id at the other side.
 */
export function showsClone(
  holding: Holding, replica: ReplicaId, { summary, settledSeq, newest }: Told,
): boolean {
  const seq = Math.max(settledSeq, summary.vector[replica] ?? 0, newest?.seq ?? 0);
  if (seq > holding.knownSeq(replica)) return true;
  if (newest === undefined) return false;
  const held = holding.held({ replica, seq: newest.seq })?.update;
  if (held !== undefined) return isRival(held, newest);
  const settled = holding.settledMark(replica);
  return settled?.seq === newest.seq
    && (settled.lamport !== newest.lamport || settled.madeAt !== newest.madeAt);
}

/**
 * One of our waiting updates may have been committed under another id. That happens if a copy of
 * this replica has sent it under a new id, or this replica itself before its disk was set back. If
 * `entry` is such a commit, returns the waiting update, so that it is not done twice. We believe
 * this only if the commit is of the same user, and only for the first waiting update, because
 * updates get new ids in order.
 */
export function takenOver(holding: Holding, { id, user, body }: CommitEntry): LogEntry | undefined {
  if (body?.formerly === undefined || id.replica === holding.ids.replica) return undefined;
  const { formerly } = body;
  const key = updateKey(formerly);
  const first = holding.firstOwns().find((entry) => updateKey(entry.firstId) === key);
  if (first === undefined || updateKey(first.update.id) === updateKey(id)) return undefined;
  // If our update already has a second id, the server will commit it under that one, unless our
  // updates are held back at present.
  const isOpen = holding.ids.lost !== undefined || first.update.formerly === undefined;
  const { name, at, args } = first.update;
  const isSame = user === holding.user && name === body.name && at === body.at;
  // The commit has no arguments if it comes from a peer, or is of an update over several spaces.
  return isOpen && isSame && (body.args === null || sameValue(args, body.args)) ? first : undefined;
}

/**
 * True if we have really made this update, which has our replica id. Others may send our own
 * updates back to us.
 */
export function isOwn(holding: Holding, { id, lamport, at, name }: Update): boolean {
  if (id.seq <= holding.settledSeq(id.replica)) return true;
  const held = holding.held(id)?.update;
  return held !== undefined && held.lamport === lamport && held.at === at && held.name === name;
}

function lacksContext(
  holding: Holding, { context }: Update, last: ReadonlyMap<ReplicaId, Update>,
): boolean {
  if (context.csn > holding.csn) return true;
  // The updates of others that the author had seen were dropped with the rows.
  if (holding.isDropped) return false;
  return byReplica(context.vector).some(([replica, seq]) =>
    seq > (last.get(replica)?.id.seq ?? holding.knownSeq(replica)));
}

function refusalOf(
  { csn }: Holding, update: Update, before: Update | undefined,
): Reception | undefined {
  // Our next updates get higher counters than this one, and the server refuses counters above a
  // limit. So leave room for as many updates as may wait here.
  if (update.lamport > limits.lamportMaxAt(csn) - limits.ownPendingMax) {
    return refused('lamport-jump', explain('The Lamport counter of an update is far too high.'));
  }
  if (before !== undefined && update.lamport <= before.lamport) {
    return refused('bad-update', explain('The Lamport counters of a replica must ascend.'));
  }
  return undefined;
}

export function takeCommits(
  holding: Holding, history: string, entries: readonly CommitEntry[],
): Taken<CommitEntry> {
  const taken: CommitEntry[] = [];
  const settled = new Map<ReplicaId, number>();
  let isCloned = false;
  const end = (reception: Reception): Taken<CommitEntry> => ({ taken, reception, isCloned });
  if (holding.history !== '' && holding.history !== history) {
    return end(refused('history-changed', 'Commits of another history.'));
  }
  for (const entry of entries) {
    const next = holding.csn + taken.length + 1;
    if (entry.csn < next) continue;
    if (entry.csn > next) return end(GAP);
    const { id } = entry;
    const before = settled.get(id.replica) ?? holding.settledSeq(id.replica);
    // After the rows were dropped, a server may send a copy from before our last commits.
    if (id.seq <= holding.settledSeq(id.replica) && holding.ids.wasOurs(id.replica)) {
      taken.push(entry);
      continue;
    }
    // Usually the next commit of a replica has the next sequence number. But the server lists only
    // replicas that wrote lately. If it did not list this one, we do not know the last number, and
    // accept any.
    const isKnown = before > 0 || holding.held({ ...id, seq: id.seq - 1 }) !== undefined;
    if (id.seq !== before + 1 && isKnown) {
      return end(refused('commit-out-of-order', explain('Updates of a replica must commit in sequence.')));
    }
    const held = holding.held(id);
    const isHeld = held !== undefined && isEntryOf(entry, held.update, holding.authorOf(held));
    if (holding.isOnlyOurs(id.replica) && !isHeld) isCloned = true;
    if (!isHeld && (entry.body === undefined || held?.update.rescued === true)) {
      // The commit came without its update, and we do not have the update either. We could not pass
      // on such a commit, so we do not accept it. When we ask again, the sender sees that we lack
      // the update.
      return held === undefined ? end(GAP) : { ...end(GAP), voided: id };
    }
    taken.push(entry);
    settled.set(id.replica, id.seq);
  }
  return end(OK);
}
