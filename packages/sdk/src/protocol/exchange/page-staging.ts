/**
 * Keeps the pages of a full transfer until it is complete. They outlive the link: an interrupted
 * transfer continues with the rows that have arrived. Pages are found by their hash, so this works
 * even if the peer has committed other changes in the meantime.
 */
import * as limits from '../data/limits.js';
import { LEDGER_TABLE, type PageRow } from '../wire/message.js';

export interface StagedPage {
  readonly table: string;
  readonly rows: readonly PageRow[];
  /** If true, these are only the first rows of the page, and its hash cannot be checked yet. */
  readonly more: boolean;
}

export class PageStaging {
  readonly #charsMax: number;
  readonly #pagesByHash = new Map<string, StagedPage>();
  #isHolderTrusted = true;
  #chars = 0;

  constructor(charsMax: number = limits.stagedCharsMax) {
    this.#charsMax = charsMax;
  }

  /**
   * Keeps a page or the first part of it. `chars` is the size of what has just arrived. Returns
   * false if there is no room, because the transfer is too large.
   */
  put(hash: string, page: StagedPage, chars: number): boolean {
    if (this.#chars + chars > this.#charsMax) return false;
    this.#chars += chars;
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

  /** How many chars have arrived since the last complete transfer. */
  get chars(): number {
    return this.#chars;
  }

  /** How many rows of the app's tables have arrived; undefined if there are none. */
  get rows(): number | undefined {
    let count = 0;
    for (const { table, rows } of this.#pagesByHash.values()) {
      if (table !== LEDGER_TABLE) count += rows.length;
    }
    return count || undefined;
  }

  get pagesByHash(): ReadonlyMap<string, StagedPage> {
    return this.#pagesByHash;
  }

  clear(): void {
    this.#pagesByHash.clear();
    this.#isHolderTrusted = true;
    this.#chars = 0;
  }
}
