/**
 * Lets one update name another by more than its id, because a copy of a replica may use the same id
 * for a different update. See docs/internals/identity.md.
 */
import { awaitedMax } from '../../protocol/data/limits.js';
import { OxbowError, type Needs, type Update } from '../../protocol/index.js';
import type { LogEntry } from '../log/log.js';

/** What all copies of an update have in common, whichever ids they have now. */
export const originOf = ({ firstId, update: { at } }: LogEntry): Needs['undone'] =>
  ({ ...firstId, at });

/**
 * `needs` names updates only by their present ids, which a copy may use too. So they are added to
 * `context.seen` with their times, and with their first ids if they were reissued.
 */
export function withNeededNamed(
  update: Update, needed: readonly Pick<Update, 'id' | 'at' | 'formerly'>[],
): Update {
  const named = needed.map(({ id, at, formerly }) => ({ ...id, at, formerly }));
  if (named.length === 0) return update;
  // The last ones go first, because a missing proof also counts for the numbers before it.
  const seen = [...update.context.seen ?? [], ...named.reverse()].slice(0, awaitedMax);
  return { ...update, context: { ...update.context, seen } };
}

export const tooManySeenError = (): OxbowError => new OxbowError(
  'too-many-seen',
  'This update follows those of so many devices that some may overwrite it without a conflict. Check it after they have synced.',
);
