/**
 * Checks all spaces of a run together. The updates over several spaces must have one order that
 * agrees with what each of them has read, and with the time at which people heard of them. Reads of
 * several spaces must show one moment of this order. Reads of the past must show older moments of
 * the same order, and always the same rows for the same moment.
 */
import { History, type EventCounter, type OpenOperation } from '../../checkers/history.js';
import {
  AT_LAST, listName, readOf, transactionsFrom, type Found, type List, type Span,
} from '../../checkers/list-workload.js';
import { findSnapshotFault, type Update } from '../../checkers/snapshots.js';
import { checkTransactions, type Transaction } from '../../checkers/transactions.js';
import { rowsAfter, Violation, type Truth } from './checkers.js';
import type { OrderHistory } from './order-history.js';

/** What a read of one or several spaces has shown. */
export interface Moment {
  /** The list of each space, by its `listName`. Empty: the read did not look at them. */
  readonly lists: ReadonlyMap<string, readonly string[]>;
  /** The csn of each space. */
  readonly csns: Readonly<Record<string, number>>;
}

type Lists = Moment['lists'];

export class Moments {
  readonly #history: History<'read', Moment>;
  /** Reads of the past, with the moment that was asked for, in ms since 1970. */
  readonly #pasts: History<number, Lists>;

  /** `events`: the counter that all histories of the run share. */
  constructor(events: EventCounter) {
    this.#history = new History(events);
    this.#pasts = new History(events);
  }

  /** How many reads of the past were answered. */
  get pastReads(): number {
    return this.#pasts.operations().filter(({ output }) => output !== undefined).length;
  }

  /** The same as `asked`, for a read of the past. */
  askedPast(client: string, atMs: number): OpenOperation<Lists> {
    return this.#pasts.asked(client, atMs);
  }

  /** Call this when a read begins, and report what it has shown to the returned operation. */
  asked(client: string): OpenOperation<Moment> {
    return this.#history.asked(client, 'read');
  }

  /**
   * `isPastSure`: the servers always knew the time. Otherwise the timestamps of different groups
   * may have the wrong order, and reads of the past may show only a part of an update.
   */
  check(
    truths: ReadonlyMap<string, Truth>, orders: ReadonlyMap<string, OrderHistory>, isPastSure: boolean,
  ): void {
    const reads = this.#history.operations().flatMap(({ client, output, askedAt, answeredAt }) =>
      (output === undefined ? [] : [{ name: `the read of ${client} at ${askedAt}`, ...output, askedAt, answeredAt }]));
    const pasts = !isPastSure ? [] : this.#pasts.operations().flatMap(({ client, input: atMs, output: lists, answeredAt }) =>
      (lists === undefined ? [] : [{ name: `the read of ${client} as of ${atMs}`, atMs, lists, askedAt: -1, answeredAt }]));
    mustGrow(pasts);
    const spans = new Map(Array.from(truths, ([space, truth]) => [space, orders.get(space)?.spans(truth)]));
    const updates = [...truths].flatMap(([space, { entries }]) => entries.flatMap((entry): Update[] => {
      if (entry.of !== undefined) return [];
      const { askedAt = -1, answeredAt = Infinity } = spans.get(space)?.get(entry.csn) ?? {};
      return [{ name: `commit ${entry.csn} of ${space}`, commits: { [space]: entry.csn, ...entry.parts }, askedAt, answeredAt }];
    }));
    const fault = findSnapshotFault(updates, reads.map(({ csns: upTo, ...read }) => ({ ...read, upTo })));
    if (fault !== undefined) throw new Violation('a read shows one moment', `${fault.name}: ${fault.words}`);
    const verdict = checkTransactions([
      ...appendsIn(truths, spans),
      ...[...reads, ...pasts].filter(({ lists }) => lists.size > 0)
        .map(({ name, lists, ...span }) => readOf(name, lists, span)),
    ]);
    if (verdict.kind === 'violation') throw new Violation('updates over several spaces have one order', verdict.words);
  }
}

interface PastRead {
  readonly name: string;
  readonly atMs: number;
  readonly lists: Lists;
}

/**
 * Values are only appended to lists. So a later moment shows all values of an earlier one, and two
 * reads of the same moment show the same.
 */
function mustGrow(reads: readonly PastRead[]): void {
  const inOrder = [...reads].sort((a, b) => a.atMs - b.atMs);
  inOrder.forEach((read, index) => {
    const before = inOrder[index - 1];
    if (before === undefined) return;
    for (const [list, values] of read.lists) {
      const earlier = before.lists.get(list) ?? [];
      const isSame = values.slice(0, earlier.length).join() === earlier.join() &&
        (before.atMs < read.atMs || values.length === earlier.length);
      if (isSame) continue;
      throw new Violation('the past does not change',
        `${list} has ${values.join()} in ${read.name}, but ${earlier.join()} in ${before.name}`);
    }
  });
}

function appendsIn(
  truths: ReadonlyMap<string, Truth>, spans: ReadonlyMap<string, ReadonlyMap<number, Span> | undefined>,
): readonly Transaction[] {
  const rows = new Map(Array.from(truths, ([space, { entries }]) => [space, rowsAfter(entries)]));
  const lists = new Map([...rows].flatMap(([space, { list = [] }]) => list.map(([, row]) => {
    // reason: rows of the simulated app's list table.
    const { id, values } = row as List;
    return [listName(space, id), values] as const;
  })));
  // reason: rows of the simulated app's table of what was found.
  const found = [...rows.values()].flatMap(({ found = [] }) => found.map(([, row]) => row as Found));
  const told = new Map([...truths].flatMap(([space, { entries }]) => entries.flatMap(({ csn, effects }) =>
    effects.filter(({ table }) => table === 'found').map(({ row }) => [row?.['id'], spans.get(space)?.get(csn)] as const))));
  return [...transactionsFrom(found, lists, (value) => told.get(value)), readOf('the last read', lists, AT_LAST)];
}
