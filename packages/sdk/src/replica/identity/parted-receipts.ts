/**
 * Receipts that the app still has although their updates have left the log without an outcome.
 * Such an update arrives again later, perhaps under a new id, or we hear that it is committed.
 */
import { updateKey, type Context, type Update } from '../../protocol/index.js';
import type { Ledger } from '../log/ledger.js';
import { isSameWish, LogEntry } from '../log/log.js';
import type { FinalOutcome, UpdateReceipt } from '../log/receipt.js';

interface Progress {
  readonly context: Context;
  readonly ledger: Ledger;
}

export class PartedReceipts {
  readonly #byFirstId = new Map<string, UpdateReceipt>();
  readonly #state: Progress;
  readonly #changed: (entry: LogEntry) => void;

  constructor(state: Progress, changed: (entry: LogEntry) => void) {
    this.#state = state;
    this.#changed = changed;
  }

  get size(): number {
    return this.#byFirstId.size;
  }

  /** Keeps the receipt of an entry that leaves the log. */
  keep({ firstId, receipt }: LogEntry): void {
    if (receipt !== undefined) this.#byFirstId.set(updateKey(firstId), receipt);
  }

  /** If a receipt of this update is kept, it shows this entry from now on. */
  rejoin(entry: LogEntry): void {
    const key = updateKey(entry.firstId);
    const receipt = this.#byFirstId.get(key);
    if (receipt === undefined) return;
    this.#byFirstId.delete(key);
    // If another update has got the id, nothing will ever tell about that of the receipt.
    this.follow(receipt, isSameWish(receipt, entry.update) ? entry : this.#unknown(receipt));
  }

  /** From now on the app's receipt shows that entry. */
  follow(receipt: UpdateReceipt, entry: LogEntry): void {
    entry.receipt = receipt;
    receipt.follow(entry);
    this.#changed(entry);
  }

  /** If a receipt of this committed update is kept, it shows the outcome from now on. */
  settle(update: Update, outcome: FinalOutcome, timestampUs?: number): void {
    this.rejoin(Object.assign(settledEntry(update, outcome), { timestampUs }));
  }

  /** Stops waiting for the updates. Their receipts stay as they are. */
  clear(): void {
    this.#byFirstId.clear();
  }

  /** Takes over the receipts from the object that the page has used for this space until now. */
  takeOver(former: PartedReceipts): void {
    for (const [key, receipt] of former.#byFirstId) this.#byFirstId.set(key, receipt);
    this.endCommitted();
  }

  /** Receipts whose updates the ledger shows as committed get the outcome `unknown`. */
  endCommitted(): void {
    for (const receipt of [...this.#byFirstId.values()]) {
      const { replica, seq } = receipt.id;
      if (seq <= this.#state.ledger.seqOf(replica)) this.rejoin(this.#unknown(receipt));
    }
  }

  #unknown({ id, name, args, at }: UpdateReceipt): LogEntry {
    const { context } = this.#state;
    const update = { id, lamport: 0, context, name, version: 1, args, at };
    return settledEntry(update, { kind: 'unknown' });
  }
}

/** Creates an entry for an own update that is committed and no longer in the log. */
export function settledEntry(update: Update, outcome: FinalOutcome): LogEntry {
  const entry = new LogEntry(update, true, null);
  entry.stage = 'committed';
  entry.final = outcome;
  return entry;
}
