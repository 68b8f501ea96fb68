/**
 * Keeps what a device needs to bring its commits back to a server that has lost them: the calls,
 * and their places among the commits of others. Those commits are trimmed long before the own ones,
 * so a place is noted when its commit leaves the recent log.
 */
import type { AppDefinition } from '../../model/index.js';
import * as limits from '../../protocol/data/limits.js';
import { realHistory } from '../../protocol/index.js';
import type { CommitEntry, FormerPlace, Parts, PriorCommit, SpaceId } from '../../protocol/index.js';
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
  readonly doubted: readonly CommitEntry[];
  ruleSpace?: string;
  readonly runner: { readonly app: AppDefinition };
}

/**
 * False for a commit that no device sends again: a rejection, or the work of the server, of
 * `transact`, or of a backend's locks, jobs and cursors, which only made sense at its time.
 */
export const mayReturn = ({ outcome, of, body }: CommitEntry): boolean =>
  outcome.kind !== 'rejected' && (of !== undefined || !/^(\.|oxbow[A-Z])/.test(body?.name ?? ''));

/** The last commit up to `csn` that may return, as far as the recent log can tell. */
export function lastToReturn({ kept }: Pick<Committer, 'kept'>, csn: number): number {
  while (isKnownToStayLost(kept, csn)) csn--;
  return csn;
}

function isKnownToStayLost(kept: RecentLog, csn: number): boolean {
  const entry = kept.at(csn);
  return entry !== undefined && !mayReturn(entry);
}

/** See `FormerPlace.prior`. `csn` comes from `lastToReturn`. */
export function priorAt(state: Committer, csn: number, replica?: string): PriorCommit | undefined {
  const { id, of, body } = state.kept.at(csn) ?? {};
  if (id === undefined || of !== undefined || id.replica === replica) return undefined;
  while (state.kept.at(csn)?.id.replica === id.replica) csn = lastToReturn(state, csn - 1);
  return { id, formerly: body?.formerly, after: csn };
}

export const timeUsOf = ({ timestampUs, at }: CommitEntry): number => timestampUs ?? at * 1_000;

export function withPlace(entry: CommitEntry, was: FormerPlace | undefined): CommitEntry {
  const { body } = entry;
  return body ? { ...entry, body: { ...body, context: { ...body.context, was } } } : entry;
}

/** A place names other spaces, so a commit must lose it before it is passed on. */
export const withoutPlace = (entry: CommitEntry): CommitEntry =>
  (entry.body?.context.was ? withPlace(entry, undefined) : entry);

/**
 * The own commit with its place. A commit that was recovered keeps its first place, because devices
 * that have not returned yet still count in that history, and adds the new one to `later`.
 * `seen`: see `FormerPlace.after`.
 */
export function placed(state: Committer, entry: CommitEntry, seen?: Parts): CommitEntry {
  const { space, kept } = state;
  const { csn, parts = {} } = entry;
  const history = realHistory(state.history);
  const was = entry.body?.context.was;
  const isRecent = seen !== undefined || kept.at(csn) === entry;
  const isPlaced = was?.csns && (!isRecent || (was.later?.at(-1) ?? was).history === history);
  if (isPlaced || !mayReturn(entry)) return entry;
  const beforeParts = Object.fromEntries(Object.entries(parts).map(([of, at]) => [of, at - 1]));
  let through = csn;
  while (isKnownToStayLost(kept, through + 1)) through++;
  const last = lastToReturn(state, csn - 1);
  const after = { ...beforeParts, ...seen, [space]: last };
  const place = { history, after, csns: { ...parts, [space]: through } };
  if (was?.csns) {
    const later = [...was.later ?? [], place].slice(-limits.laterPlacesMax);
    return withPlace(entry, { ...was, later });
  }
  const prior = priorAt(state, last, entry.id.replica);
  return withPlace(entry, { ...place, at: entry.at, us: timeUsOf(entry), prior });
}

export const ownIn = ({ ids, user }: Committer, entries: readonly CommitEntry[]): CommitEntry[] =>
  entries.filter((entry) => isOwnCommit(entry, (id) => ids.wasOurs(id), user));

/** All own commits that are here, in order and with their places. */
export function ownCommits(state: Committer): CommitEntry[] {
  const all = [...state.doubted, ...ownIn(state, state.kept.entries())];
  // After the rows were dropped, a server may have sent some commits a second time.
  return [...new Map(all.map((entry) => [entry.csn, placed(state, entry)])).values()];
}

/** See `FormerPlace.isLost`. */
export const isLost = ({ body }: CommitEntry): boolean => body?.context.was?.isLost === true;

export const withoutRows = (entry: CommitEntry): CommitEntry =>
  (entry.effects.length === 0 ? entry : { ...entry, effects: [] });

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
 * What an own commit follows in the other open spaces: in those to which it has written, and in
 * those whose rights it may have changed. Otherwise the removal of a member could return before
 * the work of that member. Undefined if there are no such spaces.
 */
export function seenBefore(
  entry: CommitEntry, home: Committer, open: Iterable<Committer>,
): Parts | undefined {
  const { parts = {} } = entry;
  const seen: [SpaceId, number][] = [];
  for (const other of open) {
    const { space, kept } = other;
    if (other === home || other.history !== home.history) continue;
    const rule = other.ruleSpace ??= ruleOf(other);
    let { csn } = other;
    if (Object.hasOwn(parts, space)) csn = (parts[space] ?? 1) - 1;
    else if (rule !== home.space && !Object.hasOwn(parts, rule)) continue;
    else {
      for (let last; (last = kept.at(csn)) && timeUsOf(last) >= timeUsOf(entry);) csn--;
      // Rows that came all at once may include later commits, which wait for this one.
      if (!kept.at(csn) && other.at >= entry.at) continue;
    }
    seen.push([space, lastToReturn(other, csn)]);
  }
  return seen.length > 0 ? Object.fromEntries(seen.slice(0, limits.seenSpacesMax)) : undefined;
}

export function ruleOf({ runner, space }: Committer): string {
  try {
    return runner.app.access?.from(space) ?? space;
  } catch {
    // The server refuses such a space with `access-failed`, so it has no commits to follow.
    return space;
  }
}
