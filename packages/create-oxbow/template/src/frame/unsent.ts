/** Counts the work that exists only on this device, in all workspaces and tabs. */
import type { ReplicaHealth } from '@oxbow/sdk';
import { countOf } from './Notice.tsx';

export function unsentOf({ unsynced, files }: Pick<ReplicaHealth, 'unsynced' | 'files'>): number {
  return unsynced + (files?.unsynced ?? 0);
}

/** Returns true if deleting this device's data loses nothing, or if the user agrees to the loss. */
export function confirmLoss(health: ReplicaHealth, question: string): boolean {
  const { conflicts } = health;
  // The replica has not read its whole store yet.
  if (conflicts === undefined) return confirm(`This device may have unsent changes. ${question}`);

  const unsent = unsentOf(health);
  const losses = [];
  if (unsent > 0) losses.push(countOf(unsent, 'unsent change'));
  // A conflict may hold the only copy of what the user wrote.
  if (conflicts > 0) losses.push(countOf(conflicts, 'unread conflict'));
  return losses.length === 0 || confirm(`You will lose ${losses.join(' and ')}. ${question}`);
}
