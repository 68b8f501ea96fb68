/**
 * What the id of a history says about its beginning. A device of another history replaces its rows
 * with the server's, which is right after a restore and a disaster after a lost volume. The id
 * tells the two apart, so nothing else has to be stored:
 *
 * - A history that began without any data ends with `-first`. It has taken the place of no other.
 * - An id that is a UUID of version 7 has the time at which its history began.
 *
 * The ids of older versions, and those that nodes draw after a failover, say neither.
 */

const FIRST = '-first';
const DATED = /^([0-9a-f]{8})-([0-9a-f]{4})-7/u;

export const firstHistory = (id: string): string => id + FIRST;

/** False if nobody can have meant the history `ours` to replace `theirs`. */
export function mayReplace(ours: string, theirs: string, now: number): boolean {
  if (ours.endsWith(FIRST)) return false;
  const [oursMs, theirsMs] = [begunMs(ours), begunMs(theirs)];
  if (oursMs === undefined || theirsMs === undefined) return true;
  // A date in the future comes from a wrong clock, and no new history could ever overtake it.
  return theirsMs <= oursMs || theirsMs > now;
}

export function begunMs(history: string): number | undefined {
  const [, high, low] = DATED.exec(history) ?? [];
  return high === undefined ? undefined : Number.parseInt(`${high}${low}`, 16);
}
