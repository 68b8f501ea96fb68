/**
 * The transaction records that a group writes to its log for updates over spaces of several groups.
 * The field `word` holds a record's kind. An entry can contain records and ordinary commits:
 *
 *     !4[{"word":"committed",…},{"word":"prepared",…}]
 *     [{"table":"booking",…}]                               the rows of `prepared`
 *     ["home/ann",1]                                        from here on an ordinary batch
 *     {"csn":7,…}
 *
 * The parts of an entry take effect in this order: all records except `prepared`, the commits, and
 * then `prepared`. So nothing else of a space may follow its `prepared` in the same entry.
 */
import {
  decodeEffects, encodeBatch, encodeEffects, exactJson, readBatch, type Effect, type EntryBatch,
  type Parts, type SpaceId,
} from '@oxbow/sdk/internal';
import { logNewer, TRANSACTIONS_MARK } from '../log/log-format.js';
import type { TransactionId } from './message.js';

/**
 * The space is held: it makes no commit until the home has decided. The next commit in the space is
 * the part of this transaction. It ends the hold.
 */
export interface Prepared {
  readonly word: 'prepared';
  readonly transaction: TransactionId;
  readonly space: SpaceId;
  /** The number of the commit with these rows, if the transaction commits. */
  readonly csn: number;
  /** The number of its commit in the home. */
  readonly homeCsn: number;
  readonly timestamp: number;
  readonly effects: readonly Effect[];
}

/** Ends the hold without a commit. */
export interface Dropped {
  readonly word: 'dropped';
  readonly transaction: TransactionId;
  readonly space: SpaceId;
  /** Later commits in the space have higher timestamps. */
  readonly timestamp: number;
}

/**
 * The same entry of the log contains the part of a committed transaction in this space, which ends
 * the hold. All groups count their parts from the timestamp of the home.
 */
export interface PartCommitted {
  readonly word: 'part';
  readonly transaction: TransactionId;
  readonly space: SpaceId;
  readonly timestamp: number;
}

/** The transaction is committed. The same entry of the log contains the commit of the home. */
export interface Committed {
  readonly word: 'committed';
  readonly transaction: TransactionId;
  readonly timestamp: number;
  /** For each space in another group that gets a commit, the number of that commit. */
  readonly parts: Parts;
}

/** All spaces have their commits, so the home can forget the transaction. */
export interface Delivered {
  readonly word: 'delivered';
  readonly transaction: TransactionId;
}

export type TransactionRecord = Prepared | Dropped | PartCommitted | Committed | Delivered;

/** The space to which a record belongs. */
export const spaceOfRecord = (record: TransactionRecord): SpaceId =>
  ('space' in record ? record.space : record.transaction.home);

export interface LogEntry {
  readonly records: readonly TransactionRecord[];
  readonly batches: readonly EntryBatch[];
}

/** Returns the text of a log entry. Its payload is this text in UTF-8. */
export function encodeLogEntry({ records, batches }: LogEntry): string {
  const heads: object[] = [];
  let rows = '';
  for (const record of records) {
    if (record.word !== 'prepared') {
      heads.push(record);
      continue;
    }
    const { effects, ...head } = record;
    heads.push(head);
    rows += `${encodeEffects(effects)}\n`;
  }
  return `${TRANSACTIONS_MARK}${JSON.stringify(heads)}\n${rows}${encodeBatch(batches)}`;
}

/** Errors: `log-newer` if a newer version of the server wrote this entry. */
export function decodeLogEntry(text: string): LogEntry {
  if (!text.startsWith(TRANSACTIONS_MARK)) throw logNewer();
  let at = TRANSACTIONS_MARK.length;
  const line = (): string => {
    const end = text.indexOf('\n', at);
    const found = text.slice(at, end);
    at = end + 1;
    return found;
  };
  // reason: a server wrote this text, and the log detects damage. The records are checked below.
  const heads = exactJson(line()) as readonly TransactionRecord[];
  const records = heads.map((head): TransactionRecord => {
    switch (head.word) {
      case 'prepared': return { ...head, effects: decodeEffects(line()) };
      case 'dropped':
      case 'part':
      case 'committed':
      case 'delivered': return head;
      default: throw logNewer();
    }
  });
  return { records, batches: readBatch(text.slice(at)) };
}
