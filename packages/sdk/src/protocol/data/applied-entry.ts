/**
 * The parts of a commit that the server writes to the tables of its state, already in the form of
 * text in which they are stored.
 */
import type { KeyText, LedgerLine } from './update.js';

export interface AppliedEntry {
  readonly csn: number;
  readonly at: number;
  readonly timestampUs?: number | undefined;
  readonly lamport: number;
  /**
   * The author's line in the ledger after this commit. It contains the number of the author's last
   * update with a final outcome.
   */
  readonly ledgerLine: LedgerLine;
  readonly rows: readonly AppliedRow[];
  /** The result of `encodeEntry`. */
  readonly text: string;
}

export interface AppliedRow {
  readonly table: string;
  readonly key: KeyText;
  /** The result of `encodeRow`; null if the row was deleted. */
  readonly text: string | null;
}
