/** The answer to a conflict whose `changed` is `undo`. machine/restoring.ts does the work. */
import type { Conflict } from '../../api/conflict.js';
import { INSIDES } from '../../api/insides.js';
import type { Receipt } from '../../api/receipt.js';
import type { Space } from '../../api/space.js';
import type { AppDefinition } from '../../model/index.js';
import { invariant } from '../../protocol/index.js';
import { restore } from './machine/restoring.js';

/**
 * Brings back the values that an undone update has overwritten, and keeps the fields that were
 * edited since. It calls the conflict's mutation again and then its `inverse`, so your rules apply.
 * The conflict leaves the list once the server has applied both, and a second call is harmless.
 *
 * Errors: `conflict-unknown`, `undo-unknown` (`overwritten` is undefined or comes from another
 * version of the app, a call is now rejected, or the mutation would write to another space),
 * `bad-inverse`, and the errors of `mutate`.
 *
 * @example
 * ```ts
 * if (conflict.overwritten) restoreOverwritten(team, conflict);
 * ```
 */
export function restoreOverwritten<A extends AppDefinition>(
  space: Space<A>, conflict: Pick<Conflict, 'id'>,
): Receipt {
  const { closing, clock, replica } = space[INSIDES].parts;
  closing.check();
  const receipt = space.receipt(restore(replica, conflict.id, clock.now()).id);
  invariant(receipt !== undefined, 'a new update has a receipt');
  return receipt;
}
