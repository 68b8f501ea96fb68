/**
 * Keeps the pages of a full transfer until it is complete. They outlive the link: an interrupted
 * transfer continues with the rows that have arrived. Pages are found by their hash, so this works
 * even if the peer has committed other changes in the meantime.
 */
import * as limits from '../data/limits.js';
import type { PageRow } from '../wire/message.js';

export interface StagedPage {
  readonly table: string;
  readonly rows: readonly PageRow[];
  /** If true, these are only the first rows of the page, and its hash cannot be checked yet. */
  readonly more: boolean;
}

export class PageStaging {
  /** See `Open.begunCsn`. */
  begunCsn: number | undefined;
  readonly #charsMax: number;
  readonly #pagesByHash = new Map<string, StagedPage>();
  /** The same pages by their table and first key, which a newer form of a page usually shares. */
  readonly #byStart = new Map<string, { readonly hash: string; readonly chars: number }>();
  #isHolderTrusted = true;
  #chars = 0;
  #rows = 0;
  #setbacks = 0;

  constructor(charsMax: number = limits.stagedCharsMax) {
    this.#charsMax = charsMax;
  }

  /**
   * Keeps a page or the first part of it. `chars` is the size of what has just arrived. Returns
   * false if there is no room, because the transfer is too large.
   */
  put(hash: string, page: StagedPage, chars: number): boolean {
    if (this.#chars + chars > this.#charsMax) return false;
    const start = `${page.table} ${page.rows[0]?.[0]}`;
    const before = this.#byStart.get(start) ?? { hash, chars: 0 };
    const isSame = before.hash === hash;
    if (!isSame) this.drop(before.hash);
    this.#chars += isSame ? chars : chars - before.chars;
    this.#byStart.set(start, { hash, chars: isSame ? chars + before.chars : chars });
    this.#pagesByHash.set(hash, page);
    return true;
  }

  drop(hash: string): void {
    this.#pagesByHash.delete(hash);
  }

  /**
   * Call this if we told the peer that we have a page, but could not read it. Our stored rows may
   * be damaged, so the peer must send all pages.
   */
  distrustHolder(): void {
    this.#isHolderTrusted = false;
  }

  get isHolderTrusted(): boolean {
    return this.#isHolderTrusted;
  }

  /** The size of the pages that are kept. */
  get chars(): number {
    return this.#chars;
  }

  /** The transfer of the rows at `csn` has got as far as this many rows of the app's tables. */
  reached(csn: number, rows: number): void {
    if (rows > this.#rows) this.#setbacks = 0;
    else if (csn !== this.begunCsn) this.#setbacks += 1;
    this.#rows = Math.max(this.#rows, rows);
    this.begunCsn = csn;
  }

  /** How far any transfer has got, in rows of the app's tables; undefined if there are none. */
  get rows(): number | undefined {
    return this.#rows || undefined;
  }

  /** True if the transfer keeps starting over with newer rows, and gets no further. */
  get isOutrun(): boolean {
    return this.#setbacks > limits.vainLinksMax;
  }

  get pagesByHash(): ReadonlyMap<string, StagedPage> {
    return this.#pagesByHash;
  }

  clear(): void {
    this.#pagesByHash.clear();
    this.#isHolderTrusted = true;
    this.#byStart.clear();
    this.#chars = this.#rows = this.#setbacks = 0;
    this.begunCsn = undefined;
  }
}
