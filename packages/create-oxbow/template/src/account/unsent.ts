/** Counts the work that exists only on this device, in all workspaces and tabs. */
import type { ReplicaHealth, UnsentWork } from '@oxbow/sdk';
import { countOf } from '../kit/Notice.tsx';

export function unsentOf({ unsynced, files }: Pick<ReplicaHealth, 'unsynced' | 'files'>): number {
  return unsynced + (files?.unsynced ?? 0);
}

/** Returns true if deleting this device's data loses nothing, or if the user agrees to the loss. */
export function confirmLoss(work: UnsentWork, question: string): boolean {
  const { updates, files, conflicts, recovering, isCounted } = work;
  if (!isCounted) return confirm(`This device may have unsent changes. ${question}`);

  const unsent = updates + files;
  const losses = [];
  if (unsent > 0) losses.push(countOf(unsent, 'unsent change'));
  // A conflict may hold the only copy of what the user wrote.
  if (conflicts > 0) losses.push(countOf(conflicts, 'unread conflict'));
  if (recovering > 0) losses.push('work that the server needs back from this device');
  return losses.length === 0 || confirm(`You will lose ${losses.join(' and ')}. ${question}`);
}
