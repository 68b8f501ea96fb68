/**
 * Checks all spaces of a run together. The updates over several spaces must have one order that
 * agrees with what each of them has read, and with the time at which people heard of them. Reads of
 * several spaces must show one moment of this order. Reads of the past must show older moments of
 * the same order, and always the same rows for the same moment.
 *
 * After a restore or a take-over, each history is checked by itself.
 */
import type { CommitEntry } from '@oxbow/sdk/internal';
import { History, type EventCounter, type OpenOperation } from '../../checkers/history.js';
import type { Span } from '../../checkers/list-workload.js';
import { findSnapshotFault } from '../../checkers/snapshots.js';
import { checkTransactions } from '../../checkers/transactions.js';
import { Violation, type Truth } from './checkers.js';
import { count, type Tally } from './coverage.js';
import type { OrderHistory, Shown } from './order-history.js';
import { ONE_ORDER, Transactions, type Described } from './transactions.js';

/** What a read of one or several spaces has shown. */
export interface Moment {
  /** The values of the list of each space. Empty: the read did not look at them. */
  readonly lists: ReadonlyMap<string, readonly string[]>;
  readonly shown: ReadonlyMap<string, Shown>;
}

type Truths = ReadonlyMap<string, Truth>;
type Orders = ReadonlyMap<string, OrderHistory>;

interface Read extends Moment, Span {
  readonly name: string;
}

type Lists = Moment['lists'];

/** What a read of the past has shown. */
interface Past {
  /** The history of its last page. */
  readonly history: string;
  readonly lists: Lists;
  /**
   * True if the servers had always known the time until then. Otherwise the timestamps of different
   * groups may have the wrong order, and the read may show only a part of an update.
   */
  readonly isSure: boolean;
}

export class Moments {
  readonly #history: History<'read', Moment>;
  /** Reads of the past, with the moment that was asked for, in ms since 1970. */
  readonly #pasts: History<number, Past>;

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
  askedPast(client: string, atMs: number): OpenOperation<Past> {
    return this.#pasts.asked(client, atMs);
  }

  /** Call this when a read begins, and report what it has shown to the returned operation. */
  asked(client: string): OpenOperation<Moment> {
    return this.#history.asked(client, 'read');
  }

  check(present: Truths, orders: Orders, tally: Tally): void {
    const reads = this.#history.operations().flatMap(({ client, output, askedAt, answeredAt }): Read[] => {
      if (output === undefined) return [];
      // A primary can't show the commits that its disk has confirmed and then lost.
      const showsAllThatIsLeft = [...output.shown.values()].some(({ csn, history }) => csn === history.csnAfterPowerLoss);
      return [{ name: `the read of ${client} at ${askedAt}`, ...output, askedAt: showsAllThatIsLeft ? -1 : askedAt, answeredAt }];
    });
    const pasts: PastRead[] = [];
    for (const { client, input: atMs, output, answeredAt } of this.#pasts.operations()) {
      if (output === undefined) continue;
      if (output.isSure) pasts.push({ name: `the read of ${client} as of ${atMs}`, atMs, ...output, askedAt: -1, answeredAt });
      else count(tally, 'it read the past after a commit had got its timestamp from an unbound clock');
    }
    const placed = new Set<Read>();
    // An update belongs to all histories that begin after it. A take-over may keep it without what
    // it has read in another space, so its reads must be possible in only one of them.
    const best = new Map<CommitEntry | Read | PastRead, Described>();
    for (const truths of historiesOf(present)) {
      // A space without commits does not know its history.
      const own = reads.filter(({ shown }) => {
        const filled = [...shown].filter(([, { csn }]) => csn > 0);
        return (filled.length > 0 ? filled : [...shown]).every(([space, { history }]) => history === truths.get(space));
      });
      const ownPasts = pasts.filter(({ history }) => [...present].every(([space, truth]) => truth.of(history) === truths.get(space)));
      for (const read of own) placed.add(read);
      mustGrow(ownPasts);
      for (const [item, described] of checkHistory(truths, orders, own, ownPasts)) {
        if ((best.get(item)?.reads ?? 'impossible') === 'impossible') best.set(item, described);
      }
    }
    for (const { transaction, reads: found } of best.values()) {
      if (found === 'impossible') throw new Violation(ONE_ORDER, `${transaction.name} has read values that its list never had`);
      count(tally, found === 'unclear' ? 'it read an empty list, before or after the deletion of that space' : undefined);
    }
    const mixed = reads.find((read) => !placed.has(read));
    if (mixed !== undefined) throw new Violation('a read shows one history', mixed.name);
  }
}

/** All spaces begin a new history together. */
function historiesOf(present: Truths): readonly Truths[] {
  const names = new Set([...present.values()].flatMap(({ formers }) => formers.map(({ history }) => history)));
  return [present, ...Array.from(names, (name) => new Map(Array.from(present, ([space, truth]) => [space, truth.of(name)])))];
}

/** Returns the updates and reads of this history that use several spaces. */
function checkHistory(
  truths: Truths, orders: Orders, reads: readonly Read[], pasts: readonly PastRead[],
): (readonly [CommitEntry | Read | PastRead, Described])[] {
  const all = new Transactions(truths, (space, truth) => orders.get(space)?.spans(truth));
  const csnsOf = ({ shown }: Read): Record<string, number> => Object.fromEntries(Array.from(shown, ([space, { csn }]) => [space, csn]));
  const fault = findSnapshotFault(all.updates, reads.map((read) => ({ ...read, upTo: csnsOf(read) })));
  if (fault !== undefined) throw new Violation('a read shows one moment', `${fault.name}: ${fault.words}`);
  const updates = all.updates.map((update) => [update.entry, all.ofUpdate(update)] as const);
  const readers = [
    ...reads.filter(({ lists }) => lists.size > 0).map((read) => [read, all.ofRead(read, read.lists, csnsOf(read))] as const),
    ...pasts.map((past) => [past, all.ofRead(past, past.lists)] as const),
  ];
  const verdict = checkTransactions([...[...updates, ...readers].map(([, { transaction }]) => transaction), all.lastRead]);
  if (verdict.kind === 'violation') throw new Violation(ONE_ORDER, verdict.words);
  const isOverSpaces = ({ parts, effects }: CommitEntry): boolean =>
    parts !== undefined || effects.some(({ table, row }) => table === 'found' && row !== null);
  return [...updates.filter(([entry]) => isOverSpaces(entry)), ...readers];
}

interface PastRead extends Span, Past {
  readonly name: string;
  readonly atMs: number;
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
    for (const [space, values] of read.lists) {
      const earlier = before.lists.get(space) ?? [];
      const isSame = values.slice(0, earlier.length).join() === earlier.join() &&
        (before.atMs < read.atMs || values.length === earlier.length);
      if (isSame) continue;
      throw new Violation('the past does not change',
        `the list of ${space} has ${values.join()} in ${read.name}, but ${earlier.join()} in ${before.name}`);
    }
  });
}
