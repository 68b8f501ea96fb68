/**
 * The form of a commit that every reader of its space may have: the rows, without the arguments and
 * without the `detail` of a rejection, which may quote them or what a `server` rule knows. A detail
 * is also left out of the row that keeps an outcome for an author who is offline (outcome-row.ts).
 *
 * The server signs only this form, because peers pass a signed text on unchanged. It is also the
 * form in a bundle, because nobody knows who will read the file.
 */
import { copyCommit } from '../../protocol/data/copy-commit.js';
import { namesNeeded } from '../../protocol/data/needs-codes.js';
import { withheld } from '../../protocol/data/withheld.js';
import type { CommitEntry, Effect, Outcome, Row } from '../../protocol/index.js';
import { MadeEntry } from '../../protocol/wire/made-entry.js';
import { ALREADY_DONE } from '../../protocol/wire/returning.js';
import { sameValue } from '../values/same.js';
import { OUTCOME_TABLE } from './outcome-row.js';

/** All readers share one copy of a commit, so that its text and its signature are made once. */
const copies = new WeakMap<CommitEntry, CommitEntry>();

/** Returns the same object if nothing in it is private. */
export function publicEntry(entry: CommitEntry): CommitEntry {
  const hasDetails = hasPrivateDetails(entry);
  if (!hasDetails && entry instanceof MadeEntry) return entry.withoutArgs;
  const known = copies.get(entry);
  if (known !== undefined) return known;
  const body = entry.body && withheld(entry.body);
  if (!hasDetails && body === entry.body) return entry;
  const copy = copyCommit(entry, {
    outcome: publicOutcome(entry.outcome), effects: entry.effects.map(publicEffect),
    ...(body && { body }),
  });
  copies.set(entry, copy);
  return copy;
}

/** Only the server's own commits write rows with details. */
export const hasPrivateDetails = ({ id, outcome, effects }: CommitEntry): boolean =>
  isPrivate(outcome) || (id.replica === 'lifter' && effects.some(isDetailRow));

/**
 * Two details quote nothing, and an author can't always find them alone. Without its detail,
 * `ALREADY_DONE` would be listed as a conflict. And the commit of a needed update may arrive later,
 * because it can be in another space.
 */
const isPrivate = (outcome: Outcome): boolean =>
  outcome.kind === 'rejected' && outcome.detail !== undefined && !sameValue(outcome, ALREADY_DONE)
    && !namesNeeded(outcome);

const publicOutcome = (outcome: Outcome): Outcome =>
  (outcome.kind === 'rejected' && isPrivate(outcome)
    ? { kind: outcome.kind, code: outcome.code } : outcome);

export const isDetailRow = (effect: Effect): effect is Effect & { readonly row: Row } =>
  effect.table === OUTCOME_TABLE && effect.row !== null && 'detail' in effect.row;

export const publicEffect = (effect: Effect): Effect =>
  (isDetailRow(effect) ? { ...effect, row: publicOutcomeRow(effect.row) } : effect);

export function publicOutcomeRow(row: Row): Row {
  if (!('detail' in row)) return row;
  return Object.fromEntries(Object.entries(row).filter(([field]) => field !== 'detail'));
}
