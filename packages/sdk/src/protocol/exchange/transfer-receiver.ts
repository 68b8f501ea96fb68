/**
 * Receives all committed rows of a space (a full transfer). It collects pages in order until all
 * rows are there. The peer does not send pages that we said we have. These are looked up by their
 * hash. If we cannot read one of them after all, our stored rows may be damaged, and the peer must
 * send all pages.
 */
import type { HolderSink, ReceivedBase, SnapshotPage } from '../wire/holder.js';
import * as limits from '../data/limits.js';
import {
  LEDGER_TABLE, type BegunPage, type Have, type Page, type PageRow, type Transfer,
  type Transferred,
} from '../wire/message.js';
import type { PageStaging } from './page-staging.js';
import { checksum, pageHash } from '../wire/page.js';
import { encodeRows, readLedgerLine } from '../wire/record-codec.js';
import type { LedgerLine } from '../data/update.js';

export type PageReception = 'ok' | 'gap' | 'too-large' | 'damaged';

export class TransferReceiver {
  readonly head: Transfer;
  readonly #staging: PageStaging;
  readonly #pages: SnapshotPage[] = [];
  readonly #ledger: LedgerLine[] = [];
  #nextIndex = 0;
  #hashOfPages = checksum('');
  /** How many rows the complete pages have. */
  #rows = 0;

  constructor(head: Transfer, staging: PageStaging) {
    this.head = head;
    this.#staging = staging;
  }

  get isUntouched(): boolean {
    return this.#nextIndex === 0;
  }

  /** Takes the next page or a part of it. Throws `BadField` for a malformed line of the ledger. */
  onPage(page: Page, chars: number, sink: HolderSink): PageReception {
    if (page.csn !== this.head.csn || page.index < this.#nextIndex) return 'ok';
    if (page.index > this.#nextIndex) return 'gap';
    if (page.rows !== undefined) {
      const reception = this.#stage(page, page.rows, chars);
      if (reception !== 'ok') return reception;
      const rows = page.table === LEDGER_TABLE ? 0 : (page.from ?? 0) + page.rows.length;
      this.#staging.reached(page.csn, this.#rows + rows);
      if (page.more === true) return reception;
    }
    const staged = this.#staging.pagesByHash.get(page.hash);
    const rows = staged?.more === false ? staged.rows : sink.pageByHash(page.hash);
    if (rows === undefined) {
      this.#staging.distrustHolder();
      return 'gap';
    }
    this.#nextIndex += 1;
    this.#hashOfPages = checksum(this.#hashOfPages + page.hash);
    if (page.table === LEDGER_TABLE) this.#ledger.push(...rows.map(ledgerLine));
    else {
      this.#pages.push({ table: page.table, hash: page.hash, rows });
      this.#rows += rows.length;
      sink.pageArrived?.(this.#pages);
    }
    return 'ok';
  }

  #stage(
    { table, hash, from = 0, more = false }: Page, part: readonly PageRow[], chars: number,
  ): PageReception {
    const before = this.#staging.pagesByHash.get(hash)?.rows.slice(0, from) ?? [];
    if (before.length < from) return 'gap';
    const rows = [...before, ...part];
    // From now on this page counts as received whenever its hash is offered. So check that the
    // contents match the hash.
    if (!more && pageHash(table, encodeRows(rows)) !== hash) {
      this.#staging.drop(hash);
      return 'damaged';
    }
    return this.#staging.put(hash, { table, rows, more }, chars) ? 'ok' : 'too-large';
  }

  /** All committed rows of the transfer; undefined if something is missing. */
  complete(end: Transferred): ReceivedBase | undefined {
    if (end.csn !== this.head.csn || end.pages !== this.#nextIndex) return undefined;
    if (end.hash !== undefined && end.hash !== this.#hashOfPages) return undefined;
    const { history, csn, at, lamport, outcomesSince, deletedCsn, erasedCsn } = this.head;
    const { returningCsn, timestampUs } = this.head;
    const head = { history, csn, at, lamport, outcomesSince, deletedCsn, erasedCsn, returningCsn };
    return { ...head, timestampUs, ledger: this.#ledger, pages: this.#pages };
  }
}

/** The pages, and parts of pages, that we have already, so that the peer need not send them. */
export function heldPages(staging: PageStaging, sink: HolderSink): Pick<Have, 'hashes' | 'begun'> {
  const hashes = new Set<string>();
  const begun: BegunPage[] = [];
  for (const [hash, { rows, more }] of staging.pagesByHash) {
    if (more) begun.push({ hash, rows: rows.length });
    else hashes.add(hash);
  }
  if (staging.isHolderTrusted) for (const hash of sink.havePages()) hashes.add(hash);
  return {
    hashes: [...hashes].slice(0, limits.pagesPerTransferMax),
    begun: begun.slice(-limits.pagesBegunMax),
  };
}

const ledgerLine = ([replica, row]: PageRow): LedgerLine => readLedgerLine({ ...row, replica });
