/**
 * `mutate` sends an update even if the device's own rows reject it, and nothing can withdraw it. A
 * form that stayed open after such a rejection would have its typing twice: in its fields, and in
 * an update that becomes a conflict or is applied days later. So this runs the mutation on trial.
 */
import { INSIDES } from '../../api/insides.js';
import type { Receipt } from '../../api/receipt.js';
import type { Space } from '../../api/space.js';
import type { AppDefinition, ArgsListOf, MutationName } from '../../model/index.js';
import type { Outcome } from '../../protocol/index.js';
import { runOnTrial } from '../../replica/space/trial.js';

/** The result of {@link tryMutate}: the receipt of a new update, or why none was made. */
export type TryResult =
  | { readonly kind: 'accepted'; readonly receipt: Receipt }
  | Extract<Outcome, { readonly kind: 'rejected' }>;

/**
 * Calls a mutation unless the rows on this device already reject it. In that case nothing is stored
 * or sent, and no conflict follows, so a form can show the reason and stay open. It works offline.
 * The server can still reject an accepted update. As always on a device, a space that isn't open
 * looks empty to the mutation.
 *
 * Errors: those of `space.mutate`.
 *
 * @example
 * ```ts
 * const result = tryMutate(team, 'edit', { id, from, to });
 * if (result.kind === 'rejected') showProblem(result.code);
 * else closeForm();
 * ```
 */
export function tryMutate<A extends AppDefinition, Name extends MutationName<A>>(
  space: Space<A>, name: Name, ...args: ArgsListOf<A, Name>
): TryResult {
  const { closing, clock, replica } = space[INSIDES].parts;
  closing.check();
  const call = { name, args: args[0], now: clock.now() };
  const { outcome } = runOnTrial(replica.insides.state, call).execution;
  if (outcome.kind === 'rejected') return outcome;
  return { kind: 'accepted', receipt: space.mutate[name](...args) };
}
