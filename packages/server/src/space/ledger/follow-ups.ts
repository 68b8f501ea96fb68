/**
 * Two tabs can undo one update, or retry one conflict, without knowing of each other. Undos and
 * retries are called follow-ups here. Each has an identity that is derived from the update which it
 * follows up, and its commit decides the outcome of all later ones with that identity. reissued.ts
 * and first-ids.ts remember these outcomes.
 *
 * A retry also competes with the update that it replaces. If a restore loses the rejection of that
 * update, a tab that never heard of the rejection sends the update again.
 *
 * Two undos are the same if their updates have the same first id and time. An undo that was stored
 * without `undone` names only the present id, so a verdict is filed under that, with a mark for the
 * first id and the time. Only if the update has had another id, or a copy's update is in the way,
 * is it filed under these.
 */
import {
  checksum, TRANSACTED_TABLE, updateKey, type CommitEntry, type Needs, type Outcome, type ReplicaId,
  type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import { claimedId } from './unproved-ids.js';

export const UNDO_PREFIX = 'undo of ';
/** It begins like an undo, so that its row is in the same list. */
const RETRY_PREFIX = `${UNDO_PREFIX}the conflict of `;
const INSTEAD = 'instead';
export const ALREADY_RETRIED: Outcome = { kind: 'rejected', code: 'already-retried' };

/** What all copies of one request have in common, apart from their user. */
export interface Identity extends Pick<Update, 'at' | 'name'> {
  readonly first: UpdateId;
  /** For an undo, the `markOf` the undone update. It is stored with a verdict, not in its key. */
  readonly mark?: string | undefined;
  /** Set if a verdict without a mark may be about the update of a copy. */
  readonly needsMark?: boolean;
}

/** Identities can share a key, so the `mark` of a stored verdict says which one it is about. */
export function fits(identity: Identity, mark: string | undefined): boolean {
  if (mark === undefined) return identity.needsMark !== true;
  return identity.mark === undefined || identity.mark === mark;
}

/** The same text for all copies of the update with this first id and time. */
export const markOf = (first: UpdateId, at: number): string =>
  checksum(`${updateKey(claimedId(first))} ${at}`);

/** A later update with this identity gets this outcome, and is not run. */
export interface Verdict {
  readonly identity: Identity;
  readonly outcome: Outcome;
}

/** The identities under which a follow-up looks for a verdict. The first match counts. */
export function identitiesOf(needs: Needs | undefined): readonly Identity[] {
  if (needs?.undoes) return identitiesOfUndo(needs.undoes, needs.undone);
  if (needs?.retries === undefined) return [];
  const { hasRun, argsHash = 'unchanged' } = needs.retries;
  const conflict = identityUnder(RETRY_PREFIX, needs.retries, needs.retries.at);
  const name = hasRun ? 'in addition' : INSTEAD;
  return [{ ...conflict, name: `${name}, arguments ${argsHash}` }, { ...conflict, name }];
}

/** By the present id of the undone update, by its first id and time, and by its first id alone. */
function identitiesOfUndo(undoes: UpdateId, undone: Needs['undone']): readonly Identity[] {
  if (undone === undefined) return [undoOf(undoes)];
  const first = claimedId(undone);
  const mark = markOf(first, undone.at);
  return [
    { ...undoOf(undoes), mark },
    { ...identityUnder(UNDO_PREFIX, first, undone.at), name: 'by its time', mark },
    { ...undoOf(first), mark, needsMark: true },
  ];
}

/** The identity of all retries that replace this update. A follow-up has `identitiesOf` instead. */
export function replacementOf({ id, formerly = id, at, needs }: Update): Identity | undefined {
  if (needs?.undoes ?? needs?.retries) return undefined;
  return { ...identityUnder(RETRY_PREFIX, formerly, at), name: INSTEAD };
}

/** If the update is a retry that replaces another one, returns what a copy of that would be. */
export function replacedBy(update: Update): Update | undefined {
  const retries = update.needs?.retries;
  if (retries === undefined || retries.hasRun) return undefined;
  const { replica, seq, at } = retries;
  return { ...update, formerly: { replica, seq }, at, needs: undefined };
}

/**
 * What a commit decides for later follow-ups. After a rejected one, the user may try again.
 * `isTaken` returns true if the verdict about a copy's update is filed under an identity.
 */
export function verdictsOf(entry: CommitEntry, isTaken = (_: Identity) => false): Verdict[] {
  const { id, body, outcome } = entry;
  const [same, wider] = identitiesOf(body?.needs);
  if (same === undefined || outcome.kind === 'rejected') return [];
  const verdicts: Verdict[] = [{ identity: same, outcome }];
  if (wider === undefined) return verdicts;
  if (body?.needs?.undoes !== undefined) {
    const isFound = updateKey(same.first) === updateKey(wider.first) && !isTaken(same);
    return isFound ? verdicts : [...verdicts, { identity: wider, outcome }];
  }
  // A retry with other arguments must not hear that they were applied.
  verdicts.push({ identity: wider, outcome: ALREADY_RETRIED });
  // Its author may have undone a retry before learning that it only repeats another one.
  if (isEmpty(entry)) verdicts.push(nothingToUndo(id));
  return verdicts;
}

export const isEmpty = ({ parts, effects }: CommitEntry): boolean =>
  parts === undefined && effects.every(({ table }) => table === TRANSACTED_TABLE);

/** Refuses the undo of a follow-up that has only repeated the outcome of another one. */
export const nothingToUndo = (id: UpdateId): Verdict =>
  ({ identity: undoOf(id), outcome: ALREADY_RETRIED });

/** Two undos of one update may differ in their time and their mutation, so neither counts. */
const undoOf = (undone: UpdateId): Identity => identityUnder(UNDO_PREFIX, undone, 0);

const identityUnder = (prefix: string, { replica, seq }: UpdateId, at: number): Identity =>
  // reason: the id is only used to make a key. No replica has a space in its id.
  ({ first: { replica: `${prefix}${replica}` as ReplicaId, seq }, at, name: '' });
