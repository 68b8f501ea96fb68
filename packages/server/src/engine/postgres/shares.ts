/**
 * Shares the partitions evenly among the nodes, with as few moves as possible. Each node computes
 * this from the same table, so none has to plan for the others. If two nodes have seen different
 * tables, one of them gets less than it asks for, and asks again.
 */
import { migrates, splitVersion } from '../../cluster/app-version.js';
import type { Member, TermId } from './database.js';

export interface Share {
  /** The free partitions that the term should take. */
  readonly toTake: readonly number[];
  /** How many partitions it should release. */
  readonly excess: number;
}

/** Partitions whose owners are not among `terms` stay where they are. */
export function shareOf(
  own: TermId, terms: readonly TermId[], owners: readonly (TermId | undefined)[],
): Share {
  const counts = new Map(terms.map((term) => [term, 0]));
  const free: number[] = [];
  let total = 0;
  for (const [partition, owner] of owners.entries()) {
    if (owner === undefined) free.push(partition);
    else if (counts.has(owner)) counts.set(owner, (counts.get(owner) ?? 0) + 1);
    else continue;
    total += 1;
  }
  // The nodes that have most keep the remainder.
  const ranked = [...counts].sort(([a, ofA], [b, ofB]) => ofB - ofA || (a < b ? -1 : 1));
  let taken = 0;
  for (const [rank, [term, count]] of ranked.entries()) {
    const due = Math.floor(total / ranked.length) + (rank < total % ranked.length ? 1 : 0);
    const lack = Math.max(0, due - count);
    if (term === own) {
      return { toTake: free.slice(taken, taken + lack), excess: Math.max(0, count - due) };
    }
    taken += lack;
  }
  return { toTake: [], excess: 0 };
}

/**
 * The terms that get partitions. If the app has migrations, one version of it serves at a time: the
 * one that owns partitions already. Nodes with another version forward their clients, and take over
 * when the last of the others has gone.
 */
export function servingTerms(
  living: readonly Member[], owners: readonly (TermId | undefined)[],
): readonly TermId[] {
  const terms = living.map(({ term, version }) =>
    ({ term, app: splitVersion(version).appVersion }));
  const owning = terms.filter(({ term }) => owners.includes(term));
  const served = Math.min(...(owning.length > 0 ? owning : terms).map(({ app = 0 }) => app));
  const doAllServe = !living.some(({ version }) => migrates(version));
  return terms.filter(({ app }) => doAllServe || app === served).map(({ term }) => term);
}

/**
 * Decides who serves if some nodes have no link with the others. A client needs all its spaces
 * through one node, so all partitions go to the side that owns more of them, or in a tie to the one
 * with the lowest term. If the others are split too, all sides may give way at first, until one of
 * them is left with more than the rest.
 */
export function prevails(
  side: readonly TermId[], others: readonly TermId[], owners: readonly (TermId | undefined)[],
): boolean {
  if (others.length === 0) return true;
  const ownedBy = (terms: readonly TermId[]): number =>
    owners.filter((owner) => owner !== undefined && terms.includes(owner)).length;
  const lead = ownedBy(side) - ownedBy(others);
  return lead === 0 ? side.some((term) => others.every((other) => term < other)) : lead > 0;
}
