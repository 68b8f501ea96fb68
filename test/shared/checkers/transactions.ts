/**
 * Checks whether transactions over many lists behave as if they had run one after the other, in an
 * order that agrees with time: if a transaction was answered before another one was requested, it
 * comes first. This is called strict serializability.
 *
 * There are too many orders to try them all. So the transactions append to lists that only grow,
 * and append each value once. Such a list shows its whole past (Kingsbury and Alvaro, "Elle",
 * 2020):
 *
 * 1. `findDependencies` concludes from each read which transactions came first.
 * 2. If these dependencies form a circle, no order agrees with all of them. The shortest circle is
 *    reported. The names of the circles are those of Adya ("Weak consistency", 1999).
 *
 * A test should read all lists at its end, because the order of values that no read shows is
 * unknown.
 */
import { leftAfterSorting, shortestCycle } from './cycles.js';
import { findDependencies, type Dependency } from './dependencies.js';

export type Step =
  | { readonly kind: 'append'; readonly list: string; readonly value: string }
  | { readonly kind: 'read'; readonly list: string; readonly values: readonly string[] };

export interface Transaction {
  /** A unique name, for reports. */
  readonly name: string;
  /** What the transaction did, in this order. */
  readonly steps: readonly Step[];
  /**
   * `unknown`: its author got no answer. Then it counts as committed if another transaction has
   * read one of its values, and its own reads are ignored.
   */
  readonly end: 'committed' | 'aborted' | 'unknown';
  /** The position of the request among all events of the history. */
  readonly askedAt: number;
  /** The position of the answer. Infinity if there was none. */
  readonly answeredAt: number;
}

export type TransactionsVerdict =
  | { readonly kind: 'strictly-serializable' }
  | {
      readonly kind: 'violation';
      /** Adya's name for the circle, or what is wrong with a single read. */
      readonly anomaly: string;
      /** Explains the violation, with one fact in each line. */
      readonly words: string;
    };

/** The kinds of circles, the worst first. */
const CIRCLES = [
  { name: 'G0', kinds: ['ww'], what: 'the values of the same transactions are in different orders' },
  { name: 'G1c', kinds: ['ww', 'wr'], what: 'each transaction depends on what the others wrote' },
  {
    name: 'G-single', kinds: ['ww', 'wr', 'rw'], hasOneOfLast: true,
    what: 'a transaction read some values, but not the ones before them',
  },
  { name: 'G2', kinds: ['ww', 'wr', 'rw'], what: 'transactions did not read what the others wrote' },
] as const;

export function checkTransactions(history: readonly Transaction[]): TransactionsVerdict {
  const found = findDependencies(history);
  if (found.kind === 'impossible') {
    return { kind: 'violation', anomaly: found.anomaly, words: found.words };
  }
  const { transactions, dependencies } = found;
  if (leftAfterSorting(transactions, dependencies).size === 0) return { kind: 'strictly-serializable' };
  for (const isTimed of [false, true]) {
    for (const { name, what, ...circle } of CIRCLES) {
      const cycle = shortestCycle({ transactions, dependencies, isTimed, ...circle });
      if (cycle === undefined) continue;
      const anomaly = isTimed ? `${name} with time` : name;
      const facts = cycle.map((dependency) => `\n  ${inWords(dependency, transactions)}`);
      return {
        kind: 'violation', anomaly,
        words: `These transactions have no possible order (${anomaly}: ${what}).${facts.join('')}`,
      };
    }
  }
  throw new Error('some transactions have no place in the order, but there is no circle');
}

function inWords({ from, to, kind, list, value }: Dependency, all: readonly Transaction[]): string {
  const [first = '', second = ''] = [all[from]?.name, all[to]?.name];
  const reasons = {
    ww: `${second} appended ${value} to ${list} after a value of ${first}`,
    wr: `${second} read ${list} up to ${value}, which ${first} appended`,
    rw: `${first} read ${list} without ${value}, which ${second} appended`,
    time: `${first} was answered before ${second} was requested`,
  };
  return `${first} came before ${second}: ${reasons[kind]}.`;
}
