/** Says which commits a replica has, so that a server notices if it has lost some of them. */
import type { AppDefinition } from '../../model/index.js';
import { highest, type LastCommits } from '../../protocol/index.js';
import type { SpaceState } from './state.js';

/**
 * Names all own ids, the author of the last commit, and as many of the latest `authors` as asked
 * for. The whole ledger would make each `open` too long.
 */
export function lastCommitsOf<A extends AppDefinition>(
  { csn, at, ledger, kept, ids }: SpaceState<A>, authors: number,
): LastCommits | undefined {
  if (csn === 0) return undefined;
  const last = kept.since(csn - 1)[0]?.entry.id.replica;
  // The server goes on making commits of its own, so their number proves little.
  const lines = ledger.lines().filter(({ replica }) => replica !== 'lifter')
    .sort((a, b) => (b.lamport ?? 0) - (a.lamport ?? 0))
    .filter(({ replica }, place) => place < authors || replica === last || ids.wasOurs(replica));
  return { at, seqs: highest(lines.map(({ replica, seq }) => [replica, seq])) };
}
