/**
 * Keeps what a device needs to bring its commits back to a server that has lost them: the calls,
 * and their places among the commits of others. Those commits are trimmed long before the own ones,
 * so a place is noted when its commit leaves the recent log.
 */
import type { AppDefinition } from '../../model/index.js';
import * as limits from '../../protocol/data/limits.js';
import { copyCommit } from '../../protocol/data/copy-commit.js';
import { realHistory, updateKey } from '../../protocol/index.js';
import type { CommitEntry, FormerPlace, Parts, PriorCommit, SpaceId } from '../../protocol/index.js';
import {
  hashOfRows, isCoordination, isShownTable, mayReturn, wasCommitted,
} from '../../protocol/wire/returning.js';
import type { RecentLog } from '../log/recent-log.js';
import type { OwnIds } from './own-ids.js';
import { isOwnCommit } from './rolled-back.js';

/** The part of `SpaceState` that has the commits. */
export interface Committer {
  readonly space: SpaceId;
  readonly history: string;
  readonly csn: number;
  readonly at: number;
  readonly user: string | null;
  readonly ids: OwnIds;
  readonly kept: RecentLog;
  readonly recoverableCommits: readonly CommitEntry[];
  ruleSpace?: string;
  readonly runner: { readonly app: AppDefinition };
}

/** The last commit up to `csn` that may return, as far as the recent log can tell. */
export function lastToReturn({ kept }: Pick<Committer, 'kept'>, csn: number): number {
  while (isKnownToStayLost(kept, csn)) csn--;
  const [after = csn, through = csn] = kept.unreturning ?? [];
  return after < csn && csn <= through ? after : csn;
}

function isKnownToStayLost(kept: RecentLog, csn: number): boolean {
  const entry = commitAt(kept, csn);
  return entry !== undefined && !mayReturn(entry);
}

/** See `FormerPlace.prior`. `csn` comes from `lastToReturn`. */
export function priorAt(state: Committer, csn: number, replica?: string): PriorCommit | undefined {
  const { id, of, body, user } = state.kept.at(csn) ?? {};
  if (id === undefined || of !== undefined || id.replica === replica) return undefined;
  while (state.kept.at(csn)?.id.replica === id.replica) csn = lastToReturn(state, csn - 1);
  return { id, formerly: body?.formerly, user, after: csn };
}

export const timeUsOf = ({ timestampUs, at }: CommitEntry): number => timestampUs ?? at * 1_000;

export const lastTimestampUs = ({ kept, csn }: Committer): number | undefined =>
  kept.at(csn)?.timestampUs ?? kept.baseUs;

/**
 * A time after all commits that are here. The date of the last one is not enough, because the
 * timestamp of a commit over several partitions is chosen later than its date.
 */
export const timeUsAfter = (state: Committer): number =>
  Math.max((state.at + 1) * 1_000, (lastTimestampUs(state) ?? 0) + 1);

export function withPlace(entry: CommitEntry, was: FormerPlace | undefined): CommitEntry {
  const { body } = entry;
  return body ? copyCommit(entry, { body: { ...body, context: { ...body.context, was } } }) : entry;
}

/** A place names other spaces, so a commit must lose it before it is passed on. */
export const withoutPlace = (entry: CommitEntry): CommitEntry =>
  (entry.body?.context.was ? withPlace(entry, undefined) : entry);

/**
 * The own commit with its place. A commit that was recovered keeps its first place, because devices
 * that have not returned yet still count in that history, and adds the new one to `later`.
 * `seen` is set when the commit arrives, because the other spaces may be closed later.
 */
export function placed(state: Committer, entry: CommitEntry, seen?: Seen): CommitEntry {
  const { space, kept } = state;
  const { csn, parts = {} } = entry;
  const history = realHistory(state.history);
  const was = entry.body?.context.was;
  const isRecent = seen !== undefined || kept.at(csn) === entry;
  const isPlaced = wasCommitted(was)
    && (!isRecent || (was.later?.at(-1) ?? was).history === history);
  if (!mayReturn(entry)) return entry;
  let through = csn;
  while (isKnownToStayLost(kept, through + 1)) through++;
  if (isPlaced) {
    return isRecent && through > csn ? withPlace(entry, extended(was, space, through)) : entry;
  }
  // A commit without rows may only repeat the outcome of another copy of its update.
  const isRepeat = entry.body?.formerly && !entry.parts && !entry.effects.some(isShownTable);
  const rows = isRecent && !isRepeat
    ? { ...was?.rows, ...seen?.rows, [space]: hashOfRows(entry.effects) } : was?.rows;
  const beforeParts = Object.fromEntries(Object.entries(parts).map(([of, at]) => [of, at - 1]));
  const last = lastToReturn(state, csn - 1);
  const after = { ...beforeParts, ...seen?.after, [space]: last };
  const place = { history, after, csns: { ...parts, [space]: through } };
  if (wasCommitted(was)) {
    const later = [...was.later ?? [], place].slice(-limits.laterPlacesMax);
    return withPlace(entry, { ...was, later, rows });
  }
  const prior = priorAt(state, last, entry.id.replica);
  return withPlace(entry, { ...place, at: entry.at, us: timeUsOf(entry), prior, rows });
}

/** A commit that was placed on arrival must still cover the later ones that nobody brings back. */
function extended(was: FormerPlace, space: SpaceId, through: number): FormerPlace {
  const { later = [] } = was;
  const last = later.at(-1);
  const csns = { ...(last ?? was).csns, [space]: through };
  return last ? { ...was, later: [...later.slice(0, -1), { ...last, csns }] } : { ...was, csns };
}

export const ownIn = ({ ids, user }: Committer, entries: readonly CommitEntry[]): CommitEntry[] =>
  entries.filter((entry) => isOwnCommit(entry, (id) => ids.wasOurs(id), user));

/** All own commits that are here, in order and with their places. */
export function ownCommits(state: Committer): CommitEntry[] {
  const all = [...state.recoverableCommits, ...ownIn(state, state.kept.entries())];
  // After the rows were dropped, a server may have sent some commits a second time.
  const commits = onceEach(all);
  // A commit that new rows have skipped is kept under a guessed csn, which is never too high. A tab
  // that takes over the disk may have the real commit as well, and an update must count only once.
  const last = new Map(commits.map((entry) => [updateKey(entry.id), entry]));
  return commits.filter((entry) => isLost(entry) || last.get(updateKey(entry.id)) === entry)
    .map((entry) => placed(state, entry));
}

export const onceEach = (entries: readonly CommitEntry[]): CommitEntry[] =>
  [...new Map(entries.map((entry) => [entry.csn, entry])).values()];

/** See `FormerPlace.isLost`. */
export const isLost = ({ body }: CommitEntry): boolean => body?.context.was?.isLost === true;

export const withoutRows = (entry: CommitEntry): CommitEntry =>
  (entry.effects.length === 0 ? entry : copyCommit(entry, { effects: [] }));

/** The csn of the newest of these own commits for which there is no room. 0: all of them fit. */
export function lastSurplus({ runner, at }: Committer, own: readonly CommitEntry[]): number {
  let room: number = limits.entriesKeptMax;
  return own.findLast((entry) => {
    const isLight = entry.at > at - limits.keystrokesKeptMs
      && 'text' in (runner.app.definitions.get(entry.body?.name ?? '') ?? {});
    return (room -= isLight ? limits.keystrokeWeight : 1) < 0;
  })?.csn ?? 0;
}

/**
 * Those of these own commits for which there is room. A backend renews its locks every few seconds,
 * which must not push out the work that it would have to send again.
 */
export function withinRoom(state: Committer, own: readonly CommitEntry[]): CommitEntry[] {
  const isWork = (entry: CommitEntry): boolean => !isCoordination(entry.body?.name ?? '');
  const [ofAll, ofWork] = [lastSurplus(state, own), lastSurplus(state, own.filter(isWork))];
  return own.filter((entry) => entry.csn > (isWork(entry) ? ofWork : ofAll));
}

/** What the other spaces tell about an own commit. See `FormerPlace`. */
type Seen = Pick<FormerPlace, 'after' | 'rows'>;

/**
 * What an own commit follows in other spaces: in those that its mutation has `named`, and in the
 * open ones whose rights it may have changed. Otherwise an order could return before its price, or
 * the removal of a member before the work of that member. Undefined if there are no such spaces.
 */
export function seenBefore(
  entry: CommitEntry, home: Committer, open: Iterable<Committer>, named: Iterable<string>,
): Seen | undefined {
  const { parts = {} } = entry;
  const read = [...named].filter((space) => !Object.hasOwn(parts, space));
  const after = new Map(read.map((space) => [space, 0]));
  const rows = new Map(read.map((space) => [space, hashOfRows([])]));
  for (const other of open) {
    const { space, kept } = other;
    // An empty space learns its history only from the commits that are arriving.
    const isSameHistory = other.history ? other.history === home.history : kept.arriving.size > 0;
    if (other === home || !isSameHistory) continue;
    const rule = other.ruleSpace ??= ruleOf(other);
    let { csn } = other;
    if (Object.hasOwn(parts, space)) {
      csn = (parts[space] ?? 1) - 1;
      const part = commitAt(kept, csn + 1);
      if (part !== undefined) rows.set(space, hashOfRows(part.effects));
    } else if (after.has(space) || rule === home.space || Object.hasOwn(parts, rule)) {
      while (commitAt(kept, csn + 1)) csn++;
      for (let last; (last = commitAt(kept, csn)) && timeUsOf(last) >= timeUsOf(entry);) csn--;
      // Rows that came all at once may include later commits, which wait for this one.
      if (!commitAt(kept, csn) && other.at >= entry.at) continue;
    } else continue;
    after.set(space, lastToReturn(other, csn));
  }
  const bounded = (all: Map<string, number>): Parts =>
    Object.fromEntries([...all].slice(0, limits.seenSpacesMax));
  return after.size > 0 ? { after: bounded(after), rows: bounded(rows) } : undefined;
}

const commitAt = (kept: RecentLog, csn: number): CommitEntry | undefined =>
  kept.at(csn) ?? kept.arriving.get(csn);

export function ruleOf({ runner, space }: Committer): string {
  try {
    return runner.app.access?.from(space) ?? space;
  } catch {
    // The server refuses such a space with `access-failed`, so it has no commits to follow.
    return space;
  }
}
