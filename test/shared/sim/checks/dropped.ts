/** Checks a closed space at the moment when it leaves the memory of its replica. */
import { updateKey } from '@oxbow/sdk/internal';
import { PartEntry } from '../../../../packages/sdk/src/features/multi-space/machine/joint-log.js';
import type { OpenSpace } from '../../../../packages/sdk/src/replica/space/open-space.js';
import { Violation } from './checkers.js';

/** Otherwise the space would lack what its user has seen, when it is opened again offline. */
export function checkDropped({ space, replica, hasChanges }: OpenSpace, who: string): void {
  const promise = 'a closed space stays until it is saved and its updates are settled';
  if (hasChanges) throw new Violation(promise, `${who} drops ${space} with changes that are not on disk`);
  const waiting = replica.insides.state.layers.log.all.find((entry) =>
    (entry instanceof PartEntry ? entry.whole : entry).isAwaited);
  if (waiting === undefined) return;
  throw new Violation(promise, `${who} drops ${space}, where ${updateKey(waiting.update.id)} waits`);
}
