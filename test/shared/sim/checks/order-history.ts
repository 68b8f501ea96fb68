/**
 * Checks that the updates and reads of one space are linearizable: everybody who asks after an
 * update was reported as committed must see it. No search for an order is needed, because each
 * update has its csn (commit number), and each read shows the commits up to some csn. It is enough
 * that no operation has its place before one that had ended when it began.
 *
 * A restore or a take-over begins another history, which lacks some of the reported commits. So
 * each history is checked by itself, with the operations that have a place in it.
 */
import { updateKey, type CommitEntry, type UpdateId } from '@oxbow/sdk/internal';
import type { EventCounter } from '../../checkers/history.js';
import type { Span } from '../../checkers/list-workload.js';
import { Violation, type Truth } from './checkers.js';
import { count, type Tally } from './coverage.js';

const PROMISE = 'reads and updates are linearizable';

interface Written {
  readonly id: UpdateId;
  readonly at: number;
}

interface Write {
  readonly client: string;
  readonly askedAt: number;
  /** The commit of which the author was told, and when. */
  told?: { readonly entry: CommitEntry | undefined; readonly answeredAt: number };
}

/** What a read has shown: the commits of this history up to `csn`. */
export interface Shown {
  readonly history: Truth;
  readonly csn: number;
}

interface Read extends Span, Shown {
  readonly client: string;
}

/** An operation in one history. The place of a read is half a step behind its last commit. */
interface Placed extends Span {
  readonly name: string;
  readonly place: number;
}

export class OrderHistory {
  readonly #events: EventCounter;
  readonly #writes = new Map<Written, Write>();
  readonly #reads: Read[] = [];

  /** `events`: the counter that all spaces share. */
  constructor(events: EventCounter) {
    this.#events = events;
  }

  wrote(client: string, receipt: Written): void {
    this.#writes.set(receipt, { client, askedAt: this.#events.next() });
  }

  /** Call this when the author was told that the update is committed in this history. */
  settled(receipt: Written, history: Truth): void {
    const write = this.#writes.get(receipt);
    if (write !== undefined) write.told ??= { entry: commitOf(receipt, history), answeredAt: this.#events.next() };
  }

  /**
   * Call this when the author was told that the outcome of its update is unknown. The update is
   * then left out. Its author's store had lost the last sequence numbers, so the commit with this
   * id may be another update.
   */
  forgotten(receipt: Written): void {
    this.#writes.delete(receipt);
  }

  /** Call this when a read begins, and call the result when the client gets its answer. */
  read(client: string): (shown: Shown) => void {
    const askedAt = this.#events.next();
    return (shown) => {
      // A primary can't show the commits that its disk has confirmed and then lost.
      const showsAllThatIsLeft = shown.csn >= (shown.history.csnAfterPowerLoss ?? Infinity);
      const answeredAt = this.#events.next();
      this.#reads.push({ ...shown, client, askedAt: showsAllThatIsLeft ? -1 : askedAt, answeredAt });
    };
  }

  /** For each commit whose author is known: when the update was made, and when it was reported. */
  spans(history: Truth): ReadonlyMap<number, Span & { readonly client: string }> {
    const spans = new Map<number, Span & { readonly client: string }>();
    for (const [receipt, { client, askedAt, told }] of this.#writes) {
      const entry = commitOf(receipt, history);
      if (entry === undefined || spans.has(entry.csn)) continue;
      spans.set(entry.csn, { client, askedAt, answeredAt: told?.entry === entry ? told.answeredAt : Infinity });
    }
    return spans;
  }

  /** `mayLinger`: a primary that was replaced may go on answering until it hears of that. */
  check(present: Truth, tally: Tally, mayLinger: boolean): void {
    for (const history of present.histories) mustAgreeWithTime(this.#placedIn(history));
    const lasting = this.#placedIn(present);
    for (const read of this.#reads) {
      if (read.csn > read.history.entries.length) {
        throw new Violation(PROMISE, `${read.client} has read up to csn ${read.csn}, which nobody has committed`);
      }
      // A read in a history that was given up cannot show what the group has committed elsewhere.
      const shared = present.sharedWith(read.history);
      const missed = lasting.find(({ place, answeredAt }) => place >= shared + 1 && answeredAt < read.askedAt);
      if (missed !== undefined && !mayLinger) {
        throw new Violation(PROMISE, `${read.client} has read a history that had ended before ${missed.name}`);
      }
      count(tally, missed && 'a primary that had been replaced has answered it');
    }
  }

  #placedIn(history: Truth): Placed[] {
    const writes = Array.from(this.spans(history), ([csn, { client, ...span }]) =>
      ({ ...span, name: `commit ${csn} by ${client}`, place: csn }));
    const sharedWith = new Map(history.histories.map((other) => [other, history.sharedWith(other)]));
    const reads = this.#reads.map(({ client, history: shown, csn, askedAt, answeredAt }) => {
      const name = `the read of ${client} up to csn ${csn}`;
      if (shown === history) return { name, place: csn + 0.5, askedAt, answeredAt };
      // It proves that the common commits were known, and need not show any others of this history.
      return { name, place: Math.min(csn, sharedWith.get(shown) ?? 0) + 0.5, askedAt: -1, answeredAt };
    });
    return [...writes, ...reads];
  }
}

function mustAgreeWithTime(operations: readonly Placed[]): void {
  let firstToEnd: Placed | undefined;
  // Reads with the same place may have any order, so the one that began last is looked at first.
  for (const one of operations.toSorted((a, b) => b.place - a.place || b.askedAt - a.askedAt)) {
    if (firstToEnd !== undefined && firstToEnd.answeredAt < one.askedAt) {
      throw new Violation(PROMISE, `${one.name} began after ${firstToEnd.name} had ended`);
    }
    if (one.answeredAt < (firstToEnd?.answeredAt ?? Infinity)) firstToEnd = one;
  }
}

/**
 * Returns undefined if the update is not committed, or if the commit with its id belongs to another
 * update. The latter can happen if the author's machine lost power. The author then forgot that it
 * had used the sequence number, and used it again.
 */
function commitOf({ id, at }: Written, history: Truth): CommitEntry | undefined {
  const entry = history.get(updateKey(id));
  return (entry?.body?.at ?? entry?.madeAt) === at ? entry : undefined;
}
