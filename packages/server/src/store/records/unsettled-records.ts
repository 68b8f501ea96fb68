/**
 * Stores the transactions of a group that are not settled yet (transactions/unsettled.ts): which of
 * its spaces wait for the decision of another group, and which groups may still lack their commits.
 * There is one record for each of these words, with the same text as in the log. Usually there is
 * none, because most transactions are settled before the store writes.
 *
 * If damage hid such a record, a space would no longer be held, and only a part of an update would
 * be committed. So another record has the number of these records and the sum of their checksums.
 */
import { invariant } from '@oxbow/sdk/protocol';
import type { SpaceEntries } from '../../space/store/state-store.js';
import {
  decodeLogEntry, encodeLogEntry, type TransactionWord,
} from '../../transactions/log-words.js';
import { Unsettled } from '../../transactions/unsettled.js';
import { holdKey, metaKey, owedKey, WORDS } from './store-keys.js';
import {
  damaged, openRecord, sealBytes, sealOf, sealOfBytes, type PutRecord, type RecordView,
} from './store-records.js';

/** The content of the record that counts the others. */
interface Counted {
  readonly count: number;
  /** The sum of their checksums, modulo 2³². */
  readonly sum: number;
}

const NONE: Counted = { count: 0, sum: 0 };
const COUNTED = metaKey('words');

/** A word with the checksum of its record. */
type Sealed = readonly [word: TransactionWord, seal: number];

/** Errors: `store-damaged`, also if a record is missing. */
export const readUnsettled = (view: RecordView): readonly TransactionWord[] =>
  readSealed(view).map(([word]) => word);

function readSealed(view: RecordView): readonly Sealed[] {
  const value = view.get(COUNTED);
  // reason: the checksum proves that the store wrote this text.
  const counted = value === undefined ? NONE : JSON.parse(openRecord(COUNTED, value)) as Counted;
  const sealed: Sealed[] = [];
  for (const { key, value: text } of view.range(WORDS.start, WORDS.end)) {
    const [word] = decodeLogEntry(openRecord(key, text)).words;
    invariant(word !== undefined, 'each record has a word');
    sealed.push([word, sealOf(text)]);
  }
  const found = countOf(sealed);
  if (found.count === counted.count && found.sum === counted.sum) return sealed;
  throw damaged('transactions that are not settled are missing');
}

const countOf = (sealed: readonly Sealed[]): Counted => ({
  count: sealed.length,
  sum: sealed.reduce((sum, [, seal]) => (sum + seal) >>> 0, 0),
});

/**
 * Brings the records in line with several entries of the log. Errors: `store-damaged`, `invariant`.
 */
export function writeUnsettled(
  batches: readonly SpaceEntries[], former: RecordView, put: PutRecord,
): void {
  const hasWords = batches.some(({ words = [] }) => words.length > 0);
  if (!hasWords && former.get(COUNTED) === undefined) return;
  const before = new Map(readSealed(former));
  const unsettled = new Unsettled([...before.keys()]);
  for (const { space, entries, words = [] } of batches) {
    unsettled.apply({ words, batches: [{ space, entries }] });
  }
  const { words } = unsettled;
  const left = new Set(words);
  for (const word of before.keys()) if (!left.has(word)) put(keyOfWord(word), null);
  const after = words.map((word): Sealed => [word, before.get(word) ?? putWord(word, put)]);
  if (after.length > 0) put(COUNTED, sealBytes(COUNTED, JSON.stringify(countOf(after))));
  else if (before.size > 0) put(COUNTED, null);
}

/** Returns the checksum of the new record. */
function putWord(word: TransactionWord, put: PutRecord): number {
  const key = keyOfWord(word);
  const value = sealBytes(key, encodeLogEntry({ words: [word], batches: [] }));
  put(key, value);
  return sealOfBytes(value);
}

function keyOfWord(word: TransactionWord): Buffer {
  if (word.word === 'prepared') return holdKey(word.space);
  invariant(word.word === 'committed', 'only holds and commits wait to be settled');
  return owedKey(word.transaction.home, word.transaction.attempt);
}
