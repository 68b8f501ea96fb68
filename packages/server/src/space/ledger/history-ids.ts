/**
 * What the id of a history says about its beginning. A device of another history replaces its rows
 * with the server's, which is right after a restore and a disaster after a lost volume. The id
 * tells the two apart, so nothing else has to be stored:
 *
 * - A history that began without any data ends with `-first`. It has taken the place of no other.
 * - An id that is a UUID of version 7 has the time at which its history began.
 * - A recovery's id has the time of the last restore without a recovery that its data went through,
 *   after `-since`. A device that slept through both cannot know that its work was undone by then.
 *
 * The ids of older versions say none of this. After a failover without a recovery, an id has only
 * `-since`, with its own time.
 */
import { isRecoveringHistory, recoveringHistory } from '@oxbow/sdk/internal';

const HELD = '-held';
const FIRST = '-first';
const SINCE = /-since([0-9a-z]+)/u;
/** Leaves room for all marks within the 64 characters of an id. */
const UNMARKED_CHARS = 28;
const DATED = /^([0-9a-f]{8})-([0-9a-f]{4})-7/u;

export const firstHistory = (id: string): string => id + FIRST;
export const isFirstHistory = (history: string): boolean => history.endsWith(FIRST);

/** False if nobody can have meant the history `ours` to replace `theirs`. */
export function mayReplace(ours: string, theirs: string, now: number): boolean {
  if (isFirstHistory(ours)) return false;
  const [oursMs, theirsMs] = [begunMs(ours), begunMs(theirs)];
  if (oursMs === undefined || theirsMs === undefined) return true;
  // A date in the future comes from a wrong clock, and no new history could ever overtake it.
  return theirsMs <= oursMs || theirsMs > now;
}

export function begunMs(history: string): number | undefined {
  const [, high, low] = DATED.exec(history) ?? [];
  return high === undefined ? undefined : Number.parseInt(`${high}${low}`, 16);
}

/** An id that `begunMs` can read. */
export function datedHistory(now: number, random: string): string {
  const time = Math.trunc(now).toString(16).padStart(12, '0');
  return `${time.slice(0, 8)}-${time.slice(8)}-7${random}`;
}

/** `recover`: devices bring their lost work back. `hold`: new work also waits until they have. */
export type RecoveryMode = 'recover' | 'hold';

/** `previous` is the history of the data with which the new one begins. */
export function withRecovery(id: string, mode: RecoveryMode | undefined, previous = ''): string {
  if (mode === undefined) return id;
  // A date in the future comes from a wrong clock, and would rule out all later work.
  const marked = undoingBefore(id, Math.min(undoneBeforeMs(previous), begunMs(id) ?? Infinity));
  return recoveringHistory(mode === 'hold' ? marked + HELD : marked);
}

/** Marks an id: what was lost in the histories that began before this time stays lost. */
export const undoingBefore = (id: string, ms: number): string =>
  (ms > 0 ? `${id.slice(0, UNMARKED_CHARS)}-since${Math.trunc(ms).toString(36)}` : id);

/** True if a restore without a recovery has come between the histories `theirs` and `ours`. */
export const hasUndone = (ours: string, theirs: string): boolean =>
  (begunMs(theirs) ?? undoneBeforeMs(theirs)) < undoneBeforeMs(ours);

/** True if the id shows that a restore or a failover has begun this history. */
export const followsRestore = (history: string): boolean =>
  isRecoveringHistory(history) || undoneBeforeMs(history) > 0;

function undoneBeforeMs(history: string): number {
  const [, since] = SINCE.exec(history) ?? [];
  if (since !== undefined) return Number.parseInt(since, 36);
  return isRecoveringHistory(history) || isFirstHistory(history) ? 0 : begunMs(history) ?? 0;
}

export const holdsNewWork = (history: string): boolean => history.endsWith(recoveringHistory(HELD));

export function recoveryModeOf(history: string): RecoveryMode | undefined {
  if (!isRecoveringHistory(history)) return undefined;
  return holdsNewWork(history) ? 'hold' : 'recover';
}
