/**
 * Finds out whether a client has commits that the server lacks. An old disk image keeps the id of
 * its history, and the server then gives the numbers of the lost commits to new ones. So counting
 * is not enough, and the client also says which commits it has (`LastCommits`):
 *
 * - The time of its last commit tells that one from another with its number, like a term in Raft.
 * - Once the server has trimmed that commit, the ledger decides, which is kept for ever. The author
 *   of a lost commit is refused here, so its line can never catch up.
 */
import {
  byReplica, isDroppedHistory, isForeign, realHistory, type Open, type ReplicaId,
} from '@oxbow/sdk/internal';
import type { SpaceActor } from '../../space/actor.js';
import { mayReplace } from '../../space/ledger/history-ids.js';
import { importMarkOf } from '../../space/store/import-mark.js';
import type { GroupContext } from '../parts/config.js';

/** What a client says that it has. It may be a lie, so it must affect no other client. */
export type Claim = Pick<Open, 'summary' | 'last'>;

export const HISTORY_AHEAD = {
  code: 'history-ahead',
  message: 'This device has commits that the server lacks, because the server runs on older or empty data. ' +
    'Nothing was deleted here. The operator must bring back the right data, or run `oxbow accept`.',
  retryMs: 10_000,
} as const;

export function isAhead(claim: Claim, actor: SpaceActor, node: GroupContext): boolean {
  const { summary: { csn }, last } = claim;
  if (isOfOtherHistory(claim, node)) return isStranded(claim, node) && !wasReplaced(actor);
  if (csn > actor.chosenCsn) return true;
  return last !== undefined && csn > 0 &&
    (!actor.mayHaveCommitted(csn, last.at) || authorsAhead(claim, actor).length > 0);
}

/**
 * The same for a user without the right to the space, whose invitation may be among the lost
 * commits. The answer must not reveal how much other users have written.
 */
export function isOutsiderAhead(
  claim: Claim, actor: SpaceActor, node: GroupContext, user: string | null,
): boolean {
  if (isOfOtherHistory(claim, node)) return isAhead(claim, actor, node);
  return authorsAhead(claim, actor).some((replica) =>
    actor.chosenSeq(replica) === 0 || actor.admission.hasWritten(replica, user));
}

/** False if a user without the right can be told so without a look at the space. */
export function mayHaveOnlyCopy(claim: Claim, node: GroupContext): boolean {
  if (isDroppedHistory(claim.summary.history)) return false;
  return isOfOtherHistory(claim, node) ? isStranded(claim, node) : claim.last !== undefined;
}

const isOfOtherHistory = ({ summary }: Claim, { config }: GroupContext): boolean =>
  isForeign(config.history, realHistory(summary.history));

/** True if the client has commits of another history, and nobody has decided to give that up. */
const isStranded = ({ summary: { history, csn } }: Claim, { config, turn }: GroupContext) =>
  csn > 0 && config.resetsDevices !== true &&
  !mayReplace(config.history, realHistory(history), turn.now);

/** With an import or a deletion, an operator has decided what this one space contains. */
const wasReplaced = ({ deletedCsn, rows }: SpaceActor): boolean =>
  deletedCsn > 0 || importMarkOf(rows) !== undefined;

const authorsAhead = ({ last }: Claim, actor: SpaceActor): ReplicaId[] =>
  byReplica(last?.seqs ?? {})
    .flatMap(([replica, seq]) => (seq > actor.chosenSeq(replica) ? replica : []));
