/** Counts the work that exists only on this device, in all workspaces and tabs. */
import type { ReplicaHealth, UnsentWork } from '@oxbow/sdk';
import { countOf } from '../kit/Notice.tsx';

export function unsentOf({ unsynced, files }: Pick<ReplicaHealth, 'unsynced' | 'files'>): number {
  return unsynced + (files?.unsynced ?? 0);
}

/** Returns true if deleting this device's data loses nothing, or if the user agrees to the loss. */
export function confirmLoss(work: UnsentWork, question: string): boolean {
  const loss = describeLoss(work);
  return loss === '' || confirm(`${loss} ${question}`);
}

/** After a restore, even synced work can be only on this device, and only the server can tell. */
export function confirmLossOffline(work: UnsentWork, question: string): boolean {
  const doubt = 'This device is not connected, so it may have the only copy of your latest work.';
  return confirm(`${doubt} ${describeLoss(work) || 'You would lose that work.'} ${question}`);
}

function describeLoss({ updates, files, conflicts, recovering, isCounted }: UnsentWork): string {
  if (!isCounted) return 'This device may have unsent changes.';

  const unsent = updates + files;
  const losses = [];
  if (unsent > 0) losses.push(countOf(unsent, 'unsent change'));
  // A conflict may hold the only copy of what the user wrote.
  if (conflicts > 0) losses.push(countOf(conflicts, 'unread conflict'));
  if (recovering > 0) losses.push('work that the server needs back from this device');
  return losses.length === 0 ? '' : `You will lose ${losses.join(' and ')}.`;
}
