/**
 * Finds out from what transactions read which of them came first. See transactions.ts.
 *
 *   kind   `from` came before `to`, because                    known as
 *   ww     both appended to a list, `from` first               write dependency
 *   wr     `to` read a value that `from` appended              read dependency
 *   rw     `from` read the list without the value of `to`      anti-dependency
 *   time   `from` was answered before `to` was requested
 *
 * The longest read of a list shows the order of its values. All other reads must be beginnings of
 * it. Values that no read shows come after it, because lists only grow.
 */
import type { Step, Transaction } from './transactions.js';

export interface Dependency {
  /** The index of the transaction that came first. */
  readonly from: number;
  readonly to: number;
  readonly kind: 'ww' | 'wr' | 'rw' | 'time';
  /** The list, and the value of it that shows the order. Both are empty for `time`. */
  readonly list: string;
  readonly value: string;
}

export type Found =
  | {
      readonly kind: 'dependencies';
      /** The committed transactions. `Dependency` has their indexes. */
      readonly transactions: readonly Transaction[];
      readonly dependencies: readonly Dependency[];
    }
  /** No correct system can give this answer to a read, whatever the order. */
  | { readonly kind: 'impossible'; readonly anomaly: string; readonly words: string };

export function findDependencies(history: readonly Transaction[]): Found {
  try {
    const lists = new Lists();
    for (const transaction of history) lists.addAppends(transaction);
    const committed = history.filter(({ end }) => end === 'committed');
    for (const transaction of committed) lists.addReads(transaction);
    const reads = committed.flatMap((transaction) => lists.readsOf(transaction));
    const transactions = history.filter((transaction) =>
      transaction.end === 'committed' || (transaction.end === 'unknown' && lists.shows(transaction)));
    return { kind: 'dependencies', transactions, dependencies: dependenciesOf(lists, transactions, reads) };
  } catch (error) {
    if (!(error instanceof ImpossibleRead)) throw error;
    return { kind: 'impossible', anomaly: error.anomaly, words: error.message };
  }
}

class ImpossibleRead extends Error {
  readonly anomaly: string;
  constructor(anomaly: string, words: string) {
    super(words);
    this.anomaly = anomaly;
  }
}

interface Append {
  readonly author: Transaction;
  /** False if the author appended another value to the list after this one. */
  isLast: boolean;
}

/** All that is known of one list. */
interface List {
  readonly name: string;
  readonly appends: Map<string, Append>;
  /** The values in the order of the longest read. */
  readonly order: string[];
  /** The values in `order`. */
  readonly seen: Set<string>;
}

/** What a transaction found in a list before it changed the list itself. */
interface Read {
  readonly reader: Transaction;
  readonly list: List;
  readonly count: number;
}

class Lists {
  readonly #lists = new Map<string, List>();
  readonly #authors = new Set<Transaction>();

  get all(): Iterable<List> {
    return this.#lists.values();
  }

  /** True if a read shows a value that the transaction appended. */
  shows(transaction: Transaction): boolean {
    return this.#authors.has(transaction);
  }

  addAppends(author: Transaction): void {
    const last = new Map<string, Append>();
    for (const step of author.steps) {
      if (step.kind === 'read') continue;
      const { appends } = this.#list(step.list);
      const other = appends.get(step.value)?.author;
      if (other !== undefined) {
        throw new Error(`${author.name} and ${other.name} append ${step.value} to ${step.list}, but each value must be unique`);
      }
      const before = last.get(step.list);
      if (before !== undefined) before.isLast = false;
      const append = { author, isLast: true };
      appends.set(step.value, append);
      last.set(step.list, append);
    }
  }

  /** Compares the reads with the longest ones so far, and keeps them if they are longer. */
  addReads({ name, steps }: Transaction): void {
    for (const step of steps) {
      if (step.kind === 'append') continue;
      const { order, seen, appends } = this.#list(step.list);
      step.values.forEach((value, at) => {
        if (order[at] === value) return;
        if (at < order.length) {
          throw new ImpossibleRead('two orders',
            `${name} read ${step.list} as ${shown(step.values, at)}, but another transaction read it as ${shown(order, at)}.`);
        }
        const author = appends.get(value)?.author;
        if (author === undefined) {
          throw new ImpossibleRead('unknown value', `${name} read ${value} in ${step.list}, which nobody appended.`);
        }
        if (author.end === 'aborted') {
          throw new ImpossibleRead('G1a', `${name} read ${value} in ${step.list}, but ${author.name}, which appended it, was rejected.`);
        }
        if (seen.has(value)) {
          throw new ImpossibleRead('value twice', `${name} read ${value} twice in ${step.list}.`);
        }
        order.push(value);
        seen.add(value);
        this.#authors.add(author);
      });
    }
  }

  /**
   * Returns what the transaction found in each list, without its own values. Checks that its own
   * values stand at the end.
   */
  readsOf(reader: Transaction): readonly Read[] {
    const reads = new Map<string, Read>();
    const own = new Map<string, string[]>();
    for (const step of reader.steps) {
      const added = own.get(step.list) ?? [];
      own.set(step.list, added);
      if (step.kind === 'append') {
        added.push(step.value);
        continue;
      }
      const count = this.#countOfOthers(reader, step, added);
      const { count: before = count } = reads.get(step.list) ?? {};
      if (count !== before) throw contradiction(reader, step);
      reads.set(step.list, { reader, list: this.#list(step.list), count });
    }
    return [...reads.values()];
  }

  #countOfOthers(reader: Transaction, read: Step & { readonly kind: 'read' }, added: readonly string[]): number {
    const count = read.values.length - added.length;
    if (!added.every((value, at) => read.values[count + at] === value)) throw contradiction(reader, read);
    const last = read.values[count - 1];
    const append = last === undefined ? undefined : this.#list(read.list).appends.get(last);
    if (append?.author === reader) throw contradiction(reader, read);
    if (append?.isLast === false) {
      throw new ImpossibleRead('G1b',
        `${reader.name} read ${read.list} up to ${last}, but ${append.author.name} appended more values together with it.`);
    }
    return count;
  }

  #list(name: string): List {
    const known = this.#lists.get(name);
    if (known !== undefined) return known;
    const list: List = { name, appends: new Map(), order: [], seen: new Set() };
    this.#lists.set(name, list);
    return list;
  }
}

const contradiction = ({ name }: Transaction, { list, values }: Step & { readonly kind: 'read' }): ImpossibleRead =>
  new ImpossibleRead('internal', `${name} read ${list} as ${shown(values, values.length)}, ` +
    'which contradicts what it had read and appended before.');

function dependenciesOf(
  lists: Lists, transactions: readonly Transaction[], reads: readonly Read[],
): readonly Dependency[] {
  const indexes = new Map(transactions.map((transaction, index) => [transaction, index]));
  const found: Dependency[] = [];
  const add = (kind: 'ww' | 'wr' | 'rw', from: Transaction, to: Transaction, { list, value }: Pick<Dependency, 'list' | 'value'>): void => {
    const [first, second] = [indexes.get(from), indexes.get(to)];
    if (first === undefined || second === undefined || first === second) return;
    found.push({ from: first, to: second, kind, list, value });
  };
  /** For each list, its committed values that no read shows. */
  const unseen = new Map<List, readonly (readonly [value: string, append: Append])[]>();
  for (const list of lists.all) {
    unseen.set(list, [...list.appends].filter(([value, { author }]) => !list.seen.has(value) && indexes.has(author)));
    let last: Append | undefined;
    for (const value of list.order) {
      const append = list.appends.get(value);
      if (last !== undefined && append !== undefined) add('ww', last.author, append.author, { list: list.name, value });
      last = append;
    }
    if (last === undefined) continue;
    for (const [value, { author }] of unseen.get(list) ?? []) add('ww', last.author, author, { list: list.name, value });
  }
  for (const { reader, list, count } of reads) {
    const [last = '', next] = [list.order[count - 1], list.order[count]];
    const author = list.appends.get(last)?.author;
    if (author !== undefined) add('wr', author, reader, { list: list.name, value: last });
    const later = next === undefined ? unseen.get(list) ?? [] : [[next, list.appends.get(next)] as const];
    for (const [value, append] of later) if (append !== undefined) add('rw', reader, append.author, { list: list.name, value });
  }
  return found;
}

/** The values of a list around the one at `at`, for messages. */
function shown(values: readonly string[], at: number): string {
  const from = Math.max(0, at - 3);
  return `[${from > 0 ? '…, ' : ''}${values.slice(from, at + 1).join(', ')}${at + 1 < values.length ? ', …' : ''}]`;
}
