/**
 * The ledger is a list with one line for each replica: who owns the replica, and which was its last
 * update with a final outcome. The server uses it to run no update twice. The sequence number alone
 * does not identify that update. Two copies of one store continue under the same replica id, and an
 * update of one copy could be taken for an update of the other. Their Lamport counters and clocks
 * differ, so the line contains these, too.
 */
import type { PageRow } from './message.js';
import type { CommitEntry, LedgerLine, Mark, Update } from '../data/update.js';

/** The line of a commit's author after this commit. */
export function ledgerLineOf(entry: CommitEntry): LedgerLine {
  const { id: { replica, seq }, user, lamport, body, madeAt = body?.at } = entry;
  return madeAt === undefined ? { replica, seq, user } : { replica, seq, user, lamport, madeAt };
}

/** The line as a row in a page of the ledger. */
export function ledgerRow({ replica, seq, user, lamport, madeAt }: LedgerLine): PageRow {
  const isMarked = lamport !== undefined && madeAt !== undefined;
  return [replica, isMarked ? { seq, user, lamport, madeAt } : { seq, user }];
}

/**
 * Number, Lamport counter and time of the replica's last settled update. Undefined if an older
 * version wrote the line, without counter and time.
 */
export function markOf({ seq, lamport, madeAt }: LedgerLine): Mark | undefined {
  return lamport === undefined || madeAt === undefined ? undefined : { seq, lamport, madeAt };
}

/**
 * Whether the update comes from another copy of the replica than the update that `mark` describes.
 * That is so if both have the same number but differ, or if their Lamport counters do not ascend
 * with their numbers.
 */
export function isRival(
  { id: { seq }, lamport, at }: Pick<Update, 'id' | 'lamport' | 'at'>, mark: Mark,
): boolean {
  if (seq === mark.seq) return lamport !== mark.lamport || at !== mark.madeAt;
  return seq < mark.seq ? lamport >= mark.lamport : lamport <= mark.lamport;
}
