/**
 * Pages, commits and files have hashes of their own, which are slow without a JIT. A store with a
 * faster checksum attaches its result to the records that it returns, and spares readers that work.
 */

export interface RecordCheck {
  /** False if the store can't tell, so the reader must verify the record itself. */
  readonly isIntact: boolean;
  /** Tells the store that the reader has verified the record. It counts as intact from now on. */
  confirm(): void;
}

export type CheckedRecord =
  readonly [key: string, value: string] & { readonly check?: RecordCheck };
