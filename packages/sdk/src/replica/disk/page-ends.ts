/**
 * A list with the last update that each earlier web page has made. (An update is one call of a
 * mutation, and updates are numbered.) It is needed when the user goes back and the browser
 * continues an old page. That page may not know if its last updates were saved, and a later page
 * has given the following numbers to its own updates. The server may have forgotten which update
 * had which number. Then only this list tells which numbers belong to the old page
 * (features/page-cache/page-return.ts).
 *
 * Each entry also has the Lamport counter and the time of the update. So it cannot be taken for
 * another update with the same number.
 */
import type { Mark, ReplicaId, Update } from '../../protocol/index.js';
import { pageEndsMax } from '../../protocol/data/limits.js';

/**
 * The last update that a web page has made under this replica id, before another page began to use
 * the id.
 */
export interface PageEnd extends Mark {
  readonly replica: ReplicaId;
}

export const pageEndOf = ({ id, lamport, at }: Update): PageEnd =>
  ({ ...id, lamport, madeAt: at });

/**
 * Adds those notes of `found` that are not in the list yet, the newest last. Returns the same list
 * if there are none.
 */
export function withPageEnds(
  known: readonly PageEnd[], found: readonly PageEnd[],
): readonly PageEnd[] {
  const fresh = found.filter((end) => !known.some((one) => isSame(one, end)));
  return fresh.length === 0 ? known : [...known, ...fresh].slice(-pageEndsMax);
}

const isSame = (a: PageEnd, b: PageEnd): boolean =>
  a.replica === b.replica && a.seq === b.seq && a.lamport === b.lamport && a.madeAt === b.madeAt;
