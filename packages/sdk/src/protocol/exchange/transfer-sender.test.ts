import { describe, expect, it } from 'vitest';
import type { BaseSnapshot } from '../wire/holder.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { BegunPage, PageRow, SpaceMessage } from '../wire/message.js';
import { cutPages, pageHash } from '../wire/page.js';
import { TransferSender } from './transfer-sender.js';

// reason: test data may use any text as an id.
const SPACE = 'team' as SpaceId;
const rows = Array.from('abcdefgh', (id): PageRow => [id, { id, text: id.repeat(15_000) }]);
const snapshot: BaseSnapshot = {
  history: 'h', csn: 1, at: 1, lamport: 1, ledger: [], pages: () => cutPages('booking', rows),
};
const [page] = cutPages('booking', rows);
const others = Array.from({ length: limits.pagesSkippedMax }, (_, i) => pageHash('other', `${i}`));

/** The messages for the first page, sent to a receiver that has these pages and parts. */
function allSentTo(hashes: readonly string[], begun?: readonly BegunPage[]): SpaceMessage[] {
  const sent: SpaceMessage[] = [];
  const sender = new TransferSender(SPACE, snapshot, (message) => sent.push(message));
  sender.onHave({ kind: 'have', space: SPACE, csn: 1, hashes, ...(begun && { begun }) });
  sender.step();
  return sent;
}
const sentTo = (hashes: readonly string[]): SpaceMessage | undefined => allSentTo(hashes)[0];

describe('the sender of a full transfer', () => {
  const hash = page?.hash ?? '';

  it('skips pages that the receiver has', () => {
    expect(sentTo([hash, ...others])).not.toHaveProperty('rows');
    expect(sentTo(others)).toHaveProperty('rows', page?.rows);
  });

  it('remembers only a limited number of hashes, however many the receiver sends', () => {
    expect(sentTo([...others, hash])).toHaveProperty('rows', page?.rows);
  });

  it('sends the missing parts of a page, but whole pages to a receiver that does not accept parts', () => {
    const parts = (begun?: readonly BegunPage[]) =>
      allSentTo([], begun).map((sent) => sent.kind === 'page' && [sent.from, sent.rows?.length, sent.more]);
    expect(parts()).toEqual([[undefined, 8, undefined]]);
    expect(parts([])).toEqual([[0, 3, true], [3, 3, true], [6, 2, false]]);
    expect(parts([{ hash: 'other', rows: 7 }, { hash, rows: 4 }])).toEqual([[4, 3, true], [7, 1, false]]);
  });

  it('sends a page from its start if the receiver claims to have all of its rows but not the page', () => {
    for (const rows of [8, 1_000]) {
      const sent = allSentTo([], [{ hash, rows }]);
      expect(sent.map((part) => part.kind === 'page' && part.from)).toEqual([0, 3, 6]);
    }
  });
});
