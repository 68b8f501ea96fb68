/** Sorts the changes that did not turn out as their author asked by what is true of them. */
import { mayBeTaken } from '../../../model/run/inserted-rows.js';
import type { FinalOutcome } from '../../../replica/outcomes/conflict.js';

/**
 * What has become of a change. The first seven kinds are conflicts, which the server has decided:
 *
 * - `rejected`: it was not saved.
 * - `redundant`: it was rejected, but another change has put all its typing into the row.
 * - `merged`: the mutation's `merge` ran instead, so a part of it may be missing.
 * - `alternative`: it was saved with one of its alternatives.
 * - `rolled-back`: it was saved, but a restore has lost it.
 * - `changed`: it has taken effect, but with another result than the user was shown.
 * - `uncertain`: nobody knows whether it was saved.
 *
 * The others are pending updates, which can't be discarded one by one:
 *
 * - `pending`: this device's rows reject it. It is sent all the same, and may still be saved.
 * - `waiting`: it is held up while a restored server gets lost work back, which may cure that.
 * - `unsendable`: the user has no right to the space any more. See `Replica.discard`.
 */
export type RefusalKind =
  | 'rejected' | 'redundant' | 'merged' | 'alternative' | 'rolled-back' | 'changed' | 'uncertain'
  | 'pending' | 'waiting' | 'unsendable';

/** After these, sending the change again would be pointless or would overwrite good data. */
const FINAL_CODES = ['already-retried', 'app-outdated', 'space-deleted', 'too-late'];

interface Decided {
  readonly outcome: FinalOutcome;
  readonly changed: string | undefined;
}

export function kindOfConflict({ outcome, changed }: Decided): RefusalKind {
  if (changed === 'result' || changed === 'order') return 'changed';
  if (outcome.kind === 'rejected') return outcome.code === 'maybe-applied' ? 'uncertain' : 'rejected';
  if (outcome.kind === 'unknown' || outcome.kind === 'applied') return 'uncertain';
  return outcome.kind;
}

/** A faulty release can reject a change with any code, so only the known ones are final. */
export function isRepeatable(conflict: Decided, finalCodes: readonly string[] = []): boolean {
  const { outcome } = conflict;
  if (outcome.kind === 'rolled-back') return true;
  if (outcome.kind !== 'rejected' || kindOfConflict(conflict) !== 'rejected') return false;
  // An edit may be repeated after its rejected insert, but not if it would change another row.
  if (mayBeTaken(outcome)) return false;
  return !FINAL_CODES.includes(outcome.code) && !finalCodes.includes(outcome.code);
}

export interface SpaceStanding {
  readonly isLost: boolean;
  readonly isRecovering: boolean;
}

/** Returns undefined for an update that is simply on its way. */
export function kindOfPending(
  outcome: FinalOutcome, { isLost, isRecovering }: SpaceStanding,
): RefusalKind | undefined {
  if (isLost) return 'unsendable';
  if (outcome.kind !== 'rejected') return undefined;
  return isRecovering ? 'waiting' : 'pending';
}
