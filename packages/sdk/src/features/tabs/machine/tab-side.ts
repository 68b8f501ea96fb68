/**
 * The steps by which a space changes between the leader tab and a follower, and by
 * which all tabs follow when the profile gets a new replica id. None of them loses an update.
 */
import type { AppDefinition } from '../../../model/index.js';
import {
  byReplica, highest, invariant, isTabOf, updateKey,
  type ReplicaId, type Summary, type UpdateId, type VersionVector,
} from '../../../protocol/index.js';
import type { SpaceReading } from '../../../replica/disk/layout-reading.js';
import { withPageEnds } from '../../../replica/disk/page-ends.js';
import { settledEntry } from '../../../replica/identity/parted-receipts.js';
import type { ConflictRecord } from '../../../replica/outcomes/conflict.js';
import { reissuedUpTo } from '../../../replica/identity/reissued-up-to.js';
import { isSameWish, type LogEntry } from '../../../replica/log/log.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import type { UndoRecord } from '../../../replica/outcomes/undo.js';

type Space<A extends AppDefinition> = Pick<SpaceReplica<A>, 'insides'>;

/**
 * For each tab of this browser two numbers: up to which of its updates all are on disk (`saved`),
 * and up to which others have them, too (`shared`).
 */
export interface Kept {
  readonly saved: VersionVector;
  readonly shared: VersionVector;
}

/**
 * True if this tab has everything that the leader tab has told it of. That includes every update
 * made under `self`, the id by which the leader tab knows this tab.
 */
export function holdsAll<A extends AppDefinition>(
  { insides: { state } }: Space<A>,
  { theirs: { history, csn, vector }, knownSeq }: { theirs: Summary; knownSeq: number },
  self: ReplicaId,
): boolean {
  return state.history === history && state.csn >= csn
    && byReplica(vector).every(([id, seq]) => state.knownSeq(id) >= seq)
    && (state.ids.tabNumber !== undefined || state.knownSeq(self) >= knownSeq);
}

/**
 * The replica id of this browser is about to change. True if this tab has every update that is
 * already on disk under the new id. The summary that the leader tab sends does not tell that: if
 * the new id is in doubt, too, its updates are held back and missing in the summary.
 */
export function holdsRenamed<A extends AppDefinition>({ insides: { state } }: Space<A>): boolean {
  const { ids: { nextProfile }, reports } = state;
  return byReplica(reports.saved).every(([id, seq]) =>
    nextProfile === undefined || !isTabOf(nextProfile, id) || state.knownSeq(id) >= seq);
}

/**
 * Gives this tab its number. By now the tab knows every update that was ever made under that
 * number, so it continues with the next sequence number. `issued`: see `OpenSpace.issuedBy`.
 */
export function takeTabNumber<A extends AppDefinition>(
  { insides }: Space<A>, tabNumber: number, issued = 0,
): void {
  const { state } = insides;
  state.ids.tabNumber = tabNumber;
  state.nextSeq = Math.max(state.nextSeq, issued + 1, state.knownSeq(state.ids.replica) + 1);
}

/**
 * From now on this tab writes to the disk. The disk has everything that this tab has in memory, or
 * soon will.
 */
export function becomeLeaderTab<A extends AppDefinition>({ insides: { state } }: Space<A>): void {
  state.isLeaderTab = true;
}

/**
 * Takes the ends of earlier pages from the disk (page-ends.ts), before this tab adds its updates
 * there. The former leader tab may have gone without writing where the page before this one ended.
 * Reading the disk has noted that end if its update is pending, but not if it is committed. The
 * list that this tab was told is no substitute, because it may name updates that were never saved.
 */
export function takePageEnds<A extends AppDefinition>(
  { insides: { state } }: Space<A>, { insides: { state: disk } }: Space<A>,
  { layout }: SpaceReading,
): void {
  const { replica } = state.ids;
  const mark = disk.settledMark(replica);
  const isLast = mark !== undefined && mark.seq === disk.knownSeq(replica);
  state.pageEnds = withPageEnds(disk.pageEnds, isLast ? [{ replica, ...mark }] : []);
  if (state.pageEnds !== disk.pageEnds) layout.pageEndsChanged(state.pageEnds);
}

/** Another tab writes to the disk now. Updates of this tab that are not on disk go to that tab. */
export function becomeFollower<A extends AppDefinition>(space: Space<A>): void {
  const { insides: { state } } = space;
  if (!state.isLeaderTab) return;
  state.isLeaderTab = false;
  forgetUnkept(space);
  const { log } = state.layers;
  for (const entry of log.unreleasedOwn()) log.release(entry);
}

/**
 * The disk goes to another tab. Removes unsaved updates that other tabs had sent to this one. Those
 * tabs send them again, because nobody told them that the updates are saved. If a tab has closed
 * meanwhile, the next tab with its number uses the same sequence numbers for other updates.
 */
export function forgetUnkept<A extends AppDefinition>({ insides }: Space<A>): void {
  const { state, settler } = insides;
  settler.forget(state.layers.log.entries.filter(({ own, stage, update: { id } }) =>
    own && stage === 'local' && id.replica !== state.ids.replica));
  insides.changed();
}

/**
 * True if everything that was written in this tab is on disk. Other tabs check that for their own
 * updates.
 */
export function isTabKept<A extends AppDefinition>({ insides: { state } }: Space<A>): boolean {
  const { layers: { log }, ids: { replica } } = state;
  return log.get({ replica, seq: log.lastSeq(replica) ?? 0 })?.stage !== 'local';
}

/** The number of the oldest update that was written in this tab and is not on disk. */
export function firstUnkept<A extends AppDefinition>({ insides: { state } }: Space<A>): number {
  const { layers: { log }, ids: { replica } } = state;
  let seq = log.lastSeq(replica) ?? 0;
  while (log.get({ replica, seq })?.stage === 'local') seq -= 1;
  return seq + 1;
}

/** The leader tab has told how far the updates of this browser have come. */
export function toldKept<A extends AppDefinition>(
  { insides: { state }, stages }: Pick<SpaceReplica<A>, 'insides' | 'stages'>,
  { saved, shared }: Kept,
): void {
  state.reports.saved = saved;
  state.reports.everSaved = highest([...byReplica(state.reports.everSaved), ...byReplica(saved)]);
  stages.raise('saved', saved);
  stages.raise('shared', shared);
}

/**
 * In the leader tab: how far the updates of this browser have come, to be told to the other tabs.
 */
export function keptOf<A extends AppDefinition>({ insides: { state } }: Space<A>): Kept {
  const { log } = state.layers;
  return { saved: log.through('saved'), shared: log.through('shared') };
}

/** Reissued updates count as saved under their former ids. */
export function issuedAnew<A extends AppDefinition>({ insides: { state } }: Space<A>): Kept {
  return { saved: reissuedUpTo(state), shared: {} };
}

/**
 * The leader tab has given this browser another replica id in this space. The updates of this tab
 * get that id when everything that was made under the old one is known here.
 *
 * `isServed`: the leader tab has begun to send the space under the old id. Its updates may still be
 * on their way, and must be recognized as our own even if this tab has no number yet.
 */
export function rename<A extends AppDefinition>(
  { insides }: Space<A>, profile: ReplicaId, isServed = false,
): void {
  const { state } = insides;
  if (profile === state.ids.profile && state.ids.nextProfile === undefined) return;
  if (profile === state.ids.nextProfile) return;
  if (state.ids.tabNumber === undefined && state.ids.nextProfile === undefined && !isServed) {
    state.ids.profile = profile;
    return;
  }
  state.ids.nextProfile = profile;
  if (state.ids.lost === undefined) insides.withhold();
  else insides.owner.identityLost(state.ids.lost);
}

/**
 * Some updates were given new ids in memory, but were never saved under them, and the disk still
 * has them under their first ids. Removes them here, and they come back from the disk. Otherwise
 * they would be done twice.
 *
 * A page that comes back reissues updates within its own numbers. If the disk has a reissue under
 * such a first id, that is not the old copy, and the update would not come back once it is removed.
 */
export function forgetIssuedAnew<A extends AppDefinition>(
  { insides: { state, settler } }: Space<A>, { insides: disk }: Space<A>,
): void {
  settler.forget(state.layers.log.entries.filter(({ own, stage, update }) => {
    const first = update.formerly && disk.state.held(update.formerly)?.update;
    if (!own || stage !== 'local' || first === undefined) return false;
    return first.formerly === undefined && isSameWish(first, update);
  }));
}

/**
 * True while some updates have new ids that are not on disk yet. Until then the space cannot be
 * sent to other tabs. A tab that heard of the new ids would drop its own copies of the updates, and
 * they would be lost if this tab crashed. A tab that did not hear of them would give its updates
 * new ids once more.
 */
export function isBeingRenamed<A extends AppDefinition>({ insides }: Space<A>): boolean {
  return insides.state.layers.log.entries.some(({ own, stage, update: { formerly } }) =>
    own && stage === 'local' && formerly !== undefined);
}

/**
 * The leader tab has given this browser a new replica id, and this tab now has everything that the
 * leader tab had then. The updates that are still here under the former id are now sent under the
 * new one. There are three exceptions:
 *
 * - An update that had reached the disk was given its new id there. It may have been committed
 *   since, and the committed rows of a restored server do not show that.
 * - An update in the list of conflicts was committed, too.
 * - Updates of other tabs are sent by those tabs, or were on the disk as well.
 */
export function followRename<A extends AppDefinition>(
  { insides, reissue }: Space<A> & { reissue(profile: ReplicaId): void },
): void {
  const { state, settler } = insides;
  const { ids: { nextProfile, replica }, layers: { log }, conflicts } = state;
  const { everSaved } = state.reports;
  invariant(nextProfile, 'a profile is renamed before it is followed');
  const isKept = ({ update: { id, formerly = id } }: LogEntry): boolean =>
    // If the first id belongs to the present replica id of this browser, another tab may have used
    // it for another update by now. So do not look for it.
    [id, state.ids.isOurs(formerly.replica) ? id : formerly]
      .some((of) => of.seq <= (everSaved[of.replica] ?? 0) || conflicts.get(of));
  const gone = log.entries.filter((entry) => {
    const { own, update: { id } } = entry;
    return own && (id.replica !== replica || isKept(entry)) && !isTabOf(nextProfile, id.replica);
  });
  settler.forget(gone);
  for (const entry of log.entries) settler.parted.rejoin(entry);
  const rejoined = new Set(log.entries.map(({ receipt }) => receipt));
  for (const { update, receipt } of gone) {
    settler.parted.settle(update, { kind: 'unknown' });
    // Of two entries with the same first id, `parted` has kept only one receipt.
    if (receipt === undefined || receipt.stage === 'committed' || rejoined.has(receipt)) continue;
    settler.parted.follow(receipt, settledEntry(update, { kind: 'unknown' }));
  }
  reissue(nextProfile);
  for (const entry of log.unreleasedOwn()) log.release(entry);
}

/** Makes the list of conflicts the same as in the leader tab. */
export function replaceConflicts<A extends AppDefinition>(
  { insides }: Space<A>, records: readonly ConflictRecord[],
): void {
  const { conflicts } = insides.state;
  const wanted = new Set(records.map(({ id }) => updateKey(id)));
  for (const { id } of conflicts.list) if (!wanted.has(updateKey(id))) conflicts.remove(id);
  for (const record of records) {
    const known = conflicts.get(record.id);
    if (known?.outcome.kind !== record.outcome.kind) conflicts.put(record);
  }
  insides.changed();
}

/**
 * Remembers what the leader tab knows about the outcomes of updates that were made in this browser.
 * `records` is its list of conflicts. `after` has a number for each tab: committed updates of that
 * tab with a higher number were applied, unless `records` names them. This tab's own list of
 * conflicts cannot tell that, because the user may have dismissed some of them meanwhile.
 */
export function toldApplied<A extends AppDefinition>(
  { insides: { state } }: Space<A>, records: readonly ConflictRecord[], after: VersionVector = {},
): void {
  const listed = new Map(records.map(({ id, outcome }) => [updateKey(id), outcome]));
  state.reports.outcomeOf = ({ stage, update: { id } }) => {
    if (state.isLeaderTab || stage === 'local') return undefined;
    const kind = id.seq > (after[id.replica] ?? Infinity) ? 'applied' : 'unknown';
    return listed.get(updateKey(id)) ?? { kind };
  };
}

/**
 * Notes which updates can be undone, as the leader tab has told. Leaves out those that were undone
 * already.
 */
export function takeUndos<A extends AppDefinition>(
  { insides: { state: { undos } } }: Space<A>, records: readonly UndoRecord[],
): void {
  for (const record of records) if (undos.doneFor(record.id) === undefined) undos.put(record);
}

/**
 * The user has acknowledged the conflict in another tab. That tab waits for a new list of
 * conflicts, so report a change even if the conflict was already gone here.
 */
export function forgetConflict<A extends AppDefinition>({ insides }: Space<A>, id: UpdateId): void {
  insides.state.conflicts.remove(id);
  insides.owner.changes.conflictRemoved(id);
  insides.changed();
}
