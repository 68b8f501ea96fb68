/**
 * What happens when a page returns from the browser's back/forward cache. Meanwhile another page
 * may have written to the store, under the very ids that this page would use next. So a new host
 * opens the store, as in a page that was just loaded. Then everything that the app uses (spaces,
 * live queries, receipts) moves from the former host to the new one, together with the updates that
 * had not reached the disk.
 */
import type { Storage } from '../../drivers/storage/storage.js';
import { failed, storeDeleted } from '../../drivers/storage/store-queue.js';
import type { AppDefinition } from '../../model/index.js';
import {
  isForeign, isRival, realHistory, updateKey, type OxbowError, type SpaceId, type UpdateId,
} from '../../protocol/index.js';
import { returnRetriesMax, returnRetryMs } from '../../protocol/data/limits.js';
import { catchUp } from '../tabs/machine/bring-together.js';
import type { LogEntry } from '../../replica/log/log.js';
import { ownCommits } from '../../replica/identity/own-commits.js';
import { settledEntry } from '../../replica/identity/parted-receipts.js';
import { reissued } from '../../replica/identity/reissue.js';
import { forgottenError } from '../../replica/identity/rolled-back.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { CarriedUpdate } from '../../replica/carried-update.js';
import type { HostConfig } from '../../host/host-config.js';
import { ReplicaHost } from '../../host/replica-host.js';
import { toLeaderTab } from '../export/rescued-space.js';

export interface PageReturn<A extends AppDefinition> {
  /**
   * The host that the page had before the user left. It is asleep: it has released the store and
   * its links.
   */
  readonly former: ReplicaHost<A>;
  readonly config: HostConfig<A>;
  /** The spaces that the app has open. */
  spaces(): Iterable<SpaceId>;
  /** Creates a host with the app's options: for one of several tabs, or for a page alone. */
  newHost(config: HostConfig<A>): ReplicaHost<A>;
  /**
   * False as soon as the user has left the page again. The results of this work are ignored then.
   */
  isCurrent(): boolean;
  /** The new host is starting. It must be put to sleep if the user leaves the page again. */
  starting(next: ReplicaHost<A>): void;
  /** The app's objects use the new host from now on. */
  done(next: ReplicaHost<A>): void;
  /** The store cannot be opened, and the app has chosen not to continue in memory. */
  failed(error: OxbowError): void;
}

export function comeBack<A extends AppDefinition>(page: PageReturn<A>): void {
  const { former, config: { clock } } = page;
  const { isOnline } = former.machine;
  const config: HostConfig<A> = { ...page.config, offline: !isOnline };

  // Closed spaces move, too, if the app may still have receipts of their updates.
  const moving = [...former.machine.spaces.values()]
    .filter(({ space, hasWork }) => hasWork || former.isAsked(space)).map(({ space }) => space);

  const begin = (next: ReplicaHost<A>, failedWith: (error: OxbowError) => void): void => {
    page.starting(next);
    next.start((started) => {
      if (!page.isCurrent()) return;
      const [before, now] = [former.deletion, next.deletion];
      if (started.ok && before !== undefined && now !== undefined && before !== now) {
        return next.close(() => page.failed(storeDeleted()));
      }
      if (started.ok) openAll(next, moving, failedWith);
      else failedWith(started.error);
    });
  };

  const openAll = (
    next: ReplicaHost<A>, [space, ...rest]: readonly SpaceId[],
    failedWith: (error: OxbowError) => void,
  ): void => {
    if (space === undefined) return finish(next);
    next.open(space, (opened) => {
      if (!page.isCurrent()) return;
      if (opened.ok) return openAll(next, rest, failedWith);
      next.close(() => failedWith(opened.error));
    }, 'call');
  };

  const finish = (next: ReplicaHost<A>): void => {
    const moves: Move[] = [];
    for (const open of former.machine.spaces.values()) {
      if (moving.includes(open.space)) moves.push(...handOver(former, next, open.space));
      else config.onDropped?.(open);
    }
    renamePredecessors(moves);
    for (const move of moves) move.finish();
    for (const space of page.spaces()) next.open(space, () => undefined);
    for (const space of moving) next.closeSpace(space, 'call');
    // The app may have gone online or offline since the page is back.
    if (former.machine.isOnline !== isOnline) next[isOnline ? 'goOffline' : 'goOnline']();
    page.done(next);
  };

  /**
   * The page that the user has just left may still have the store for a moment, so try several
   * times.
   */
  const attempt = (retries: number): void => begin(page.newHost(config), (error) => {
    if (error.code === 'store-in-use' && retries > 0) {
      clock.after(returnRetryMs, () => { if (page.isCurrent()) attempt(retries - 1); });
    } else goOnInMemory(error);
  });

  const goOnInMemory = (error: OxbowError): void => {
    if (config.fallbackToMemory === false) return page.failed(error);
    const storage: Storage = { open: (done) => clock.soon(() => done(failed(error))) };
    begin(new ReplicaHost({ ...config, storage, startsAnyway: true }), goOnInMemory);
  };

  attempt(returnRetriesMax);
}

/** A space on its way to the new host. */
interface Move {
  readonly space: SpaceId;
  /** The own updates that the store does not know. They get consecutive ids, from `nextId` on. */
  readonly unknown: readonly LogEntry[];
  nextId(): UpdateId;
  finish(): void;
}

/** Unsaved updates move only in `finish`, because other spaces must learn their new ids first. */
function handOver<A extends AppDefinition>(
  former: ReplicaHost<A>, next: ReplicaHost<A>, space: SpaceId,
): Move[] {
  const before = former.machine.spaces.get(space);
  const now = next.machine.space(space);
  if (before === undefined || now === undefined) return [];
  const { replica, acknowledged } = before;
  // The former host may have shown commits that are not on disk yet.
  const isSameHistory = !isForeign(replica.head.history, now.head.history);
  const { undos, history } = now.insides.state;
  undos.takeOver(replica.insides.state.undos, history === replica.head.history);
  if (isSameHistory && replica.csn > now.csn) catchUp(now, replica);
  reportLostCommits(replica, now);
  const { unknown, others } = moveReceipts(replica, now, former.heldAtSleep);
  const { state, settler } = now.insides;
  const finish = (): void => {
    settler.change((batch) => batch.insert(reissued(now.insides, unknown, new Map(), isUnheard)));
    replica.insides.settler.forget(others);
    settler.parted.takeOver(replica.insides.settler.parted);
    toLeaderTab(now);
    for (const id of acknowledged.values()) now.accept(id);
    now.takeViewersOf(replica);
  };
  const nextId = (): UpdateId => ({ replica: state.ids.replica, seq: state.nextSeq });
  return [{ space, unknown, nextId, finish }];
}

const isUnheard = ({ arrival }: LogEntry): boolean => arrival === 0;

/**
 * An update that was never sent loses its first id, by which later updates of other spaces name it
 * as their predecessor, or as the insert of a row that they edit. They get its new id, or they
 * would no longer wait for it.
 */
function renamePredecessors(moves: readonly Move[]): void {
  const keyOf = (space: string, id: UpdateId, at?: number): string =>
    `${updateKey(id)} ${at} ${space}`;
  const newIds = new Map<string, UpdateId>();
  for (const { space, unknown, nextId } of moves) {
    const { replica, seq } = nextId();
    unknown.forEach((entry, index) => {
      const { id, at, formerly } = entry.update;
      if (!isUnheard(entry) || formerly !== undefined) return;
      newIds.set(keyOf(space, id, at), { replica, seq: seq + index });
      newIds.set(keyOf(space, id), { replica, seq: seq + index });
    });
  }
  for (const { space, unknown } of moves) {
    for (const entry of unknown) {
      const { order } = entry.update;
      if (order === undefined) continue;
      const follows = order.follows.map((one) =>
        ({ ...one, ...newIds.get(keyOf(one.space, one, one.at)) }));
      // The reissue renames the inserts of its own space.
      const edits = entry.update.edits?.map((one) =>
        (one.space === space ? one : { ...one, ...newIds.get(keyOf(one.space, one)) }));
      entry.update = { ...entry.update, order: { ...order, follows }, edits };
    }
  }
}

/**
 * If the store has another history, reports the page's own commits that it is not proven to know.
 * A page whose disk fails sends its updates unsaved, so no other page can notice their loss.
 */
function reportLostCommits<A extends AppDefinition>(
  former: SpaceReplica<A>, now: SpaceReplica<A>,
): void {
  const before = former.insides.state;
  const { history, pageEnds, ledger, ids } = now.insides.state;
  if (!isForeign(realHistory(before.history), realHistory(history))) return;
  const committed = ownCommits(before).flatMap(({ id, lamport, body, outcome }) =>
    (body === undefined ? [] : { update: { ...body, id, lamport }, outcome }));
  const made = new Map([...committed, ...before.layers.log.entries]
    .map(({ update }) => [updateKey(update.id), update]));
  // A page numbers its updates without gaps, so one that is known proves the earlier ones too.
  const known = [...pageEnds, ...ledger.lines()].filter((end) => {
    const update = made.get(updateKey(end));
    return update !== undefined && update.at === end.madeAt && update.lamport === end.lamport;
  });
  const unknown = committed.filter(({ update, outcome }) => outcome.kind !== 'rejected'
    && !known.some(({ replica, seq }) => replica === update.id.replica && seq >= update.id.seq)
    && new CarriedUpdate(update, now).presentId === undefined);
  if (unknown.length === 0) return;
  // If the store still has an id that the page has left, its history may be the older one.
  const isStoreBehind = before.ids.former.includes(ids.profile);
  const lost = unknown.filter(({ update: { id } }) => id.seq > ledger.seqOf(id.replica));
  now.insides.owner.report(forgottenError(isStoreBehind ? 0 : lost.length));
}

/**
 * Moves the receipts of the updates that the store knows. Returns the rest: `unknown` need new ids,
 * because another page may have used their numbers in the meantime. `others` are of other tabs.
 */
function moveReceipts<A extends AppDefinition>(
  former: SpaceReplica<A>, now: SpaceReplica<A>, heldAtSleep: WeakSet<object> | undefined,
): { readonly unknown: readonly LogEntry[]; readonly others: readonly LogEntry[] } {
  const { state, settler } = now.insides;
  const { log } = former.insides.state.layers;
  /**
   * True if this settled number belongs to an update of ours. A page numbers its updates without
   * gaps. So it is enough that an update of ours with this number or a higher one is the last
   * settled one, or was the last one when another page continued under this id.
   */
  const isOurs = ({ replica, seq }: UpdateId): boolean => {
    const ends = state.pageEnds.filter((end) => end.replica === replica);
    return [state.settledMark(replica), ...ends].some((mark) => {
      if (mark === undefined || mark.seq < seq) return false;
      const last = log.get({ replica, seq: mark.seq });
      return last?.own === true && !isRival(last.update, mark);
    });
  };
  /**
   * True if the end of this page may have left the list, which drops its oldest entries and begins
   * anew if its record is damaged. Only an earlier end shows that it reaches back.
   */
  const isEndForgotten = ({ replica, seq }: UpdateId): boolean =>
    !state.pageEnds.some((end) => end.replica === replica && end.seq < seq);
  const unknown: LogEntry[] = [];
  const others: LogEntry[] = [];
  for (const entry of log.entries) {
    const { own, stage, receipt, update } = entry;
    if (!own) continue;
    // The store cannot know this update, even if another page's has the same id, name and time.
    const isMadeAsleep = heldAtSleep?.has(entry) === false && stage === 'local'
      && update.formerly === undefined;
    if (isMadeAsleep) {
      unknown.push(entry);
      continue;
    }
    const carried = new CarriedUpdate(update, now);
    const { isKnown, held, outcome, settledId: id = update.id } = carried;
    // The number is settled, but this page never learned that the disk has the update. So the
    // number may belong to an update of another page.
    const isAnothers = held === undefined && stage === 'local' && outcome.kind === 'unknown' &&
      !isOurs(update.id);
    if (isKnown && !isAnothers) {
      const settled = { ...update, id, formerly: entry.firstId };
      if (receipt !== undefined) settler.parted.follow(receipt, held ??
        settledEntry(settled, state.conflicts.get(id)?.outcome ?? outcome));
    } else if (stage === 'local' && update.id.replica !== former.replica) {
      // Another tab had sent this update here, and it did not reach the disk. That tab sends it
      // again.
      others.push(entry);
    } else {
      // With its first id, the server recognizes the update or leaves the decision to the user.
      const mayBeRepeat = isAnothers && isEndForgotten(update.id);
      if (mayBeRepeat) entry.update = { ...update, formerly: entry.firstId };
      unknown.push(entry);
    }
  }
  return { unknown, others };
}
