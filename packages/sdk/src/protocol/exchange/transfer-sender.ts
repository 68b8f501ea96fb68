/**
 * Sends all committed rows of a space (a full transfer). It offers the transfer, waits for the
 * hashes of the pages that the receiver has, and then sends the ledger and the rows in pages. For a
 * page that the receiver has, it sends only the hash. If the receiver has the first rows of a page,
 * it sends the rest. Petersen et al., SOSP'97 §3.4.
 */
import { invariant } from '../data/error.js';
import type { BaseSnapshot, SnapshotPage } from '../wire/holder.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { BegunPage, Have, Page, PageRow, SpaceMessage } from '../wire/message.js';
import { checksum, ledgerPages } from '../wire/page.js';
import { rememberRowLines, rowLines } from '../wire/record-codec.js';

export class TransferSender {
  readonly snapshot: BaseSnapshot;
  readonly #space: SpaceId;
  readonly #out: (message: SpaceMessage) => number;
  readonly #messageChars: number;
  readonly #pages: Iterator<SnapshotPage>;
  /**
   * The hashes of the pages that the receiver has. Undefined until it has answered. They stay in
   * memory until the transfer is complete, so they are kept as numbers: these take a tenth of the
   * memory of texts.
   */
  #have: Float64Array | undefined;
  /**
   * The pages of which the receiver has only the first rows. Undefined if it accepts only whole
   * pages.
   */
  #begun: readonly BegunPage[] | undefined;
  #index = 0;
  #hashOfPages = checksum('');
  #beats = 0;
  #isDone = false;

  constructor(
    space: SpaceId, snapshot: BaseSnapshot, out: (message: SpaceMessage) => number,
    messageChars: number = limits.messageCharsTarget,
  ) {
    this.#messageChars = messageChars;
    this.snapshot = snapshot;
    this.#space = space;
    this.#out = out;
    this.#pages = allPages(snapshot);
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  offer(): number {
    const { history, csn, at, lamport, outcomesSince, deletedCsn, erasedCsn } = this.snapshot;
    const { returningCsn = csn, timestampUs } = this.snapshot;
    return this.#out({
      kind: 'transfer', space: this.#space, history, csn, at, lamport,
      ...(outcomesSince === undefined ? {} : { outcomesSince }),
      ...(deletedCsn === undefined ? {} : { deletedCsn }),
      ...(erasedCsn ? { erasedCsn } : {}),
      ...(returningCsn < csn && { returningCsn }),
      ...(timestampUs && { timestampUs }),
    });
  }

  onHave(have: Have): void {
    if (have.csn !== this.snapshot.csn || this.#have !== undefined) return;
    // If the receiver has more pages than this limit, the others are sent again.
    this.#have = Float64Array.from(have.hashes.slice(0, limits.pagesSkippedMax), numberOf);
    this.#begun = have.begun;
  }

  /**
   * Sends the next page or the end of the transfer, and returns its size. A page that the receiver
   * has counts as well, because making it was as much work. Returns 0 until the receiver has
   * answered the offer.
   */
  step(): number {
    if (this.#have === undefined) return 0;
    const { csn } = this.snapshot;
    const next = this.#pages.next();
    if (next.done === true) {
      this.#isDone = true;
      return this.#out({
        kind: 'transferred', space: this.#space, csn, pages: this.#index, hash: this.#hashOfPages,
      });
    }
    const { table, hash, rows } = next.value;
    const index = this.#index;
    this.#index += 1;
    this.#hashOfPages = checksum(this.#hashOfPages + hash);
    invariant(index < limits.pagesPerTransferMax, 'a base has at most pagesPerTransferMax pages');
    const head = { kind: 'page', space: this.#space, csn, index, table, hash } as const;
    if (!this.#have.includes(numberOf(hash))) return this.#sendRows(head, rows);
    this.#out(head);
    return limits.pageCharsTarget;
  }

  /**
   * Sends a page in small parts, so that little is lost if the link breaks. All parts are sent in
   * this call, even on a slow link. Otherwise each slow reader would keep a page in our memory.
   */
  #sendRows(head: Page, rows: readonly PageRow[]): number {
    if (this.#begun === undefined) return this.#out({ ...head, rows });
    const lines = rowLines(rows).split('\n');
    const held = this.#begun.find(({ hash }) => hash === head.hash)?.rows ?? 0;
    // If the receiver claims all rows of a page that it calls incomplete, something is wrong. Send
    // the whole page again.
    let from = held < rows.length ? held : 0;
    let sentChars = 0;
    while (from < rows.length) {
      let to = from;
      for (let chars = 0; chars < limits.partCharsTarget && to < rows.length; to++) {
        chars += lines[to]?.length ?? 0;
        if (to > from && chars > this.#messageChars) break;
      }
      const part = rows.slice(from, to);
      rememberRowLines(part, lines.slice(from, to).join('\n'));
      sentChars += this.#out({ ...head, from, more: to < rows.length, rows: part });
      from = to;
    }
    return sentChars;
  }

  /**
   * True if the receiver has not answered the offer for a long time. The transfer must end then,
   * because it keeps an old state in our memory.
   */
  get isOverdue(): boolean {
    return this.#have === undefined && this.#beats >= limits.offerBeatsMax;
  }

  /**
   * Call this as often as pings are sent. It repeats an offer without an answer, because the offer
   * may have been lost.
   */
  beat(): void {
    if (this.#have !== undefined) return;
    this.#beats += 1;
    if (this.#beats > 1) this.offer();
  }
}

const numberOf = (hash: string): number => parseInt(hash, 16);

function* allPages(snapshot: BaseSnapshot): Generator<SnapshotPage, void, undefined> {
  yield* ledgerPages(snapshot.ledger);
  const pages = snapshot.pages();
  for (let next = pages.next(); next.done !== true; next = pages.next()) yield next.value;
}
