/**
 * The transactions that a group has in its log and that are not settled yet. All members of the
 * group store this list, so that each of them can continue as the leader. It is usually empty.
 */
import { invariant, type SpaceId } from '@oxbow/sdk/internal';
import type { Committed, LogEntry, Prepared, TransactionRecord } from './log-records.js';
import { keyOf } from './message.js';

export class Unsettled {
  /** The spaces of this group that wait for the decision of another group. */
  readonly #holds = new Map<SpaceId, Prepared>();
  /**
   * Transactions that were made and committed here, while other groups may not have their commits.
   */
  readonly #owed = new Map<string, Committed>();

  /** `records` are those that another member has returned, or that were stored. */
  constructor(records: readonly TransactionRecord[] = []) {
    this.apply({ records, batches: [] });
  }

  /** Records from which the same list can be made again. */
  get records(): readonly TransactionRecord[] {
    return [...this.#holds.values(), ...this.#owed.values()];
  }

  get isEmpty(): boolean {
    return this.#holds.size + this.#owed.size === 0;
  }

  get holds(): Iterable<Prepared> {
    return this.#holds.values();
  }

  get owed(): Iterable<Committed> {
    return this.#owed.values();
  }

  holdOf(space: SpaceId): Prepared | undefined {
    return this.#holds.get(space);
  }

  /**
   * Call this for each entry of the log, in order. Returns the holds that this entry has ended.
   */
  apply({ records, batches }: LogEntry): readonly Prepared[] {
    const ended: Prepared[] = [];
    const end = (hold: Prepared): void => {
      this.#holds.delete(hold.space);
      ended.push(hold);
    };
    for (const record of records) {
      if (record.word === 'delivered') this.#owed.delete(keyOf(record.transaction));
      else if (record.word === 'committed' && Object.keys(record.parts).length > 0) {
        this.#owed.set(keyOf(record.transaction), record);
      } else if (record.word === 'dropped') {
        const hold = this.#holds.get(record.space);
        const isSame = hold !== undefined && keyOf(hold.transaction) === keyOf(record.transaction);
        invariant(isSame, 'a transaction drops only its own hold');
        end(hold);
      }
    }
    for (const { space, entries: [first] } of batches) {
      const hold = this.#holds.get(space);
      if (hold === undefined || first === undefined) continue;
      const isPart = first.csn === hold.csn && first.of?.space === hold.transaction.home;
      invariant(isPart, 'a held space makes no other commit than the one that it waits for');
      end(hold);
    }
    for (const record of records) {
      if (record.word !== 'prepared') continue;
      invariant(!this.#holds.has(record.space), 'only one transaction holds a space');
      this.#holds.set(record.space, record);
    }
    return ended;
  }
}
