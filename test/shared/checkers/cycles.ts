/**
 * Searches for circles in the dependencies of transactions. Time counts, too: a transaction that
 * was answered before another one was requested came first. There are too many such pairs to list
 * them, so the search uses the order of all requests and answers.
 */
import type { Dependency } from './dependencies.js';

export interface Timed {
  readonly askedAt: number;
  readonly answeredAt: number;
}

/** The time of transactions that time does not put in order. */
const ANY_TIME: Timed = { askedAt: -Infinity, answeredAt: Infinity };

/**
 * Puts the transactions into an order that agrees with all dependencies and with time. Returns the
 * indexes of those for which there is no place. They include all transactions of all circles.
 */
export function leftAfterSorting(
  transactions: readonly Timed[], dependencies: readonly Dependency[],
): ReadonlySet<number> {
  const stuck = sortFromStart(transactions, dependencies);
  if (stuck.size === 0) return stuck;
  // What comes after a circle is stuck, too. So sort the rest from its end.
  const reversed = dependencies.filter(({ from, to }) => stuck.has(from) && stuck.has(to))
    .map(({ from, to, ...others }) => ({ ...others, from: to, to: from }));
  return sortFromStart(transactions.map(({ askedAt, answeredAt }, index) => (
    stuck.has(index) ? { askedAt: -answeredAt, answeredAt: -askedAt } : undefined)), reversed);
}

/** Transactions that are undefined do not take part. */
function sortFromStart(
  transactions: readonly (Timed | undefined)[], dependencies: readonly Dependency[],
): ReadonlySet<number> {
  const left = new Set(transactions.flatMap((one, index) => (one === undefined ? [] : [index])));
  const after = groupedBy(dependencies, ({ from }) => from);
  // What each transaction waits for: the dependencies on others, and the time.
  const waits = transactions.map(() => 1);
  for (const { to } of dependencies) waits[to] = (waits[to] ?? 0) + 1;
  const free: number[] = [];
  const release = (index: number): void => {
    waits[index] = (waits[index] ?? 0) - 1;
    if (waits[index] === 0) free.push(index);
  };
  const timeOf = (index: number, end: keyof Timed): number => transactions[index]?.[end] ?? 0;
  const asked = [...left].sort((a, b) => timeOf(a, 'askedAt') - timeOf(b, 'askedAt'));
  const answered = [...left].sort((a, b) => timeOf(a, 'answeredAt') - timeOf(b, 'answeredAt'));
  let [nextAsked, nextAnswered] = [0, 0];
  const letTimePass = (): void => {
    while (nextAnswered < answered.length && !left.has(answered[nextAnswered] ?? -1)) nextAnswered++;
    const first = answered[nextAnswered];
    const until = first === undefined ? Infinity : timeOf(first, 'answeredAt');
    for (; nextAsked < asked.length; nextAsked++) {
      const index = asked[nextAsked] ?? -1;
      if (timeOf(index, 'askedAt') > until) return;
      release(index);
    }
  };
  letTimePass();
  for (let index = free.pop(); index !== undefined; index = free.pop()) {
    left.delete(index);
    for (const { to } of after.get(index) ?? []) release(to);
    letTimePass();
  }
  return left;
}

export interface Search {
  readonly transactions: readonly Timed[];
  readonly dependencies: readonly Dependency[];
  /** The kinds of dependencies that may be in the circle. */
  readonly kinds: readonly Dependency['kind'][];
  /** True if exactly one dependency of the circle must be of the last kind in `kinds`. */
  readonly hasOneOfLast?: boolean;
  /** True if the circle may also use time. */
  readonly isTimed: boolean;
}

/** Returns the shortest circle, or undefined if there is none. */
export function shortestCycle(
  { transactions, dependencies, kinds, hasOneOfLast = false, isTimed }: Search,
): readonly Dependency[] | undefined {
  const timed = isTimed ? transactions : transactions.map(() => ANY_TIME);
  const allowed = dependencies.filter(({ kind }) => kinds.includes(kind));
  const suspects = leftAfterSorting(timed, allowed);
  const suspicious = allowed.filter(({ from, to }) => suspects.has(from) && suspects.has(to));
  const isSingle = ({ kind }: Dependency): boolean => hasOneOfLast && kind === kinds.at(-1);
  const paths = new Paths(timed, suspicious.filter((one) => !isSingle(one)), suspects);
  const from = (start: number | Dependency, lengthMax: number): readonly Dependency[] | undefined => {
    if (typeof start === 'number') return paths.find(start, start, lengthMax);
    const path = paths.find(start.to, start.from, lengthMax - 1);
    return path && [start, ...path];
  };
  const starts = hasOneOfLast ? suspicious.filter(isSingle) : [...suspects];
  // Most circles are short, and a search for short ones is fast.
  for (const length of [2, 3]) {
    for (const start of starts) {
      const cycle = from(start, length);
      if (cycle !== undefined) return cycle;
    }
  }
  let shortest: readonly Dependency[] | undefined;
  for (const start of starts) shortest = from(start, (shortest?.length ?? Infinity) - 1) ?? shortest;
  return shortest;
}

/** Finds shortest paths by a search in breadth. */
class Paths {
  readonly #transactions: readonly Timed[];
  readonly #after: ReadonlyMap<number, readonly Dependency[]>;
  readonly #before: ReadonlyMap<number, readonly Dependency[]>;
  /** The transactions in the order of their requests. */
  readonly #asked: readonly number[];
  #searches = 0;
  /** For each transaction, the number of the last search that reached it. */
  readonly #reachedIn: Int32Array;
  /** The transaction from which it was reached. */
  readonly #reachedFrom: Int32Array;
  /** The dependency by which it was reached. Undefined: by time. */
  readonly #reachedBy: (Dependency | undefined)[];

  constructor(
    transactions: readonly Timed[], dependencies: readonly Dependency[], suspects: ReadonlySet<number>,
  ) {
    this.#transactions = transactions;
    this.#after = groupedBy(dependencies, ({ from }) => from);
    this.#before = groupedBy(dependencies, ({ to }) => to);
    this.#asked = [...suspects].sort((a, b) => this.#askedAt(a) - this.#askedAt(b));
    this.#reachedIn = new Int32Array(transactions.length);
    this.#reachedFrom = new Int32Array(transactions.length);
    this.#reachedBy = transactions.map(() => undefined);
  }

  /** Returns the shortest path with at least one and at most `lengthMax` dependencies. */
  find(from: number, to: number, lengthMax: number): readonly Dependency[] | undefined {
    const search = ++this.#searches;
    this.#reachedIn[from] = search;
    // All transactions from this place on in `#asked` were reached by time.
    let timeReaches = this.#asked.length;
    let ends = [from];
    /** The reached transaction that was answered first. */
    let first = from;
    for (let length = 1; length <= lengthMax && ends.length > 0; length++) {
      const last = this.#answeredAt(first) < this.#askedAt(to)
        ? byTime(first, to)
        : this.#before.get(to)?.find((dependency) => this.#reachedIn[dependency.from] === search);
      if (last !== undefined) return [...this.#path(from, last.from), last];
      if (length === lengthMax) return undefined;
      const next: number[] = [];
      const reach = (one: number, end: number, dependency?: Dependency): void => {
        if (this.#reachedIn[one] === search) return;
        this.#reachedIn[one] = search;
        this.#reachedFrom[one] = end;
        this.#reachedBy[one] = dependency;
        next.push(one);
      };
      for (const end of ends) {
        for (const dependency of this.#after.get(end) ?? []) reach(dependency.to, end, dependency);
      }
      for (; timeReaches > 0; timeReaches--) {
        const later = this.#asked[timeReaches - 1] ?? from;
        if (this.#askedAt(later) <= this.#answeredAt(first)) break;
        reach(later, first);
      }
      for (const one of next) if (this.#answeredAt(one) < this.#answeredAt(first)) first = one;
      ends = next;
    }
    return undefined;
  }

  #path(from: number, to: number): readonly Dependency[] {
    const path: Dependency[] = [];
    for (let at = to; at !== from; at = this.#reachedFrom[at] ?? from) {
      path.push(this.#reachedBy[at] ?? byTime(this.#reachedFrom[at] ?? from, at));
    }
    return path.reverse();
  }

  #askedAt(index: number): number {
    return this.#transactions[index]?.askedAt ?? 0;
  }

  #answeredAt(index: number): number {
    return this.#transactions[index]?.answeredAt ?? 0;
  }
}

const byTime = (from: number, to: number): Dependency => ({ from, to, kind: 'time', list: '', value: '' });

function groupedBy<T>(all: readonly T[], keyOf: (one: T) => number): ReadonlyMap<number, readonly T[]> {
  const groups = new Map<number, T[]>();
  for (const one of all) {
    const group = groups.get(keyOf(one));
    if (group === undefined) groups.set(keyOf(one), [one]);
    else group.push(one);
  }
  return groups;
}
