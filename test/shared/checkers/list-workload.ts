/**
 * A mutation for tests of updates over several spaces, and the history that its rows tell. Each
 * space has lists that only grow. The mutation reads a list in some spaces, and appends its value
 * to the list in some of them. It also writes down what it has read. So the rows at the end of a
 * test show what each update has seen when the server executed it, even if its author got no
 * answer.
 */
import type { Step, Transaction } from './transactions.js';

export interface List {
  readonly id: string;
  readonly values: readonly string[];
}

/** What an update has found before it appended its value. This row is in the home of the update. */
export interface Found {
  /** The value of the update. */
  readonly id: string;
  readonly list: string;
  /** The spaces in which it has appended the value. */
  readonly to: readonly string[];
  /** For each space that it has read, how many values the list had, and the last one. */
  readonly seen: Readonly<Record<string, { readonly count: number; readonly last: string }>>;
}

export interface AppendArgs {
  /** A unique text. */
  readonly value: string;
  /** The name that the list has in each space. */
  readonly list: string;
  readonly to: readonly string[];
  /** Spaces in which the list is only read. */
  readonly from: readonly string[];
}

interface ReadLists {
  readonly list: { get(id: string): List | undefined };
}
interface WriteLists {
  readonly list: { get(id: string): List | undefined; put(row: List): void };
}

/** The spaces that the mutation needs. */
export const spacesOf = ({ to, from }: AppendArgs): readonly string[] => [...to, ...from];

/** Runs the mutation. `tx` is that of its home. */
export function append(
  tx: { readonly found: { put(row: Found): void }; in(space: string): WriteLists },
  { value, list, to, from }: AppendArgs,
): void {
  const seen = Object.fromEntries([...to, ...from].map((space) => {
    const values = valuesIn(tx.in(space), list);
    return [space, { count: values.length, last: values.at(-1) ?? '' }];
  }));
  for (const space of to) {
    const other = tx.in(space);
    other.list.put({ id: list, values: [...valuesIn(other, list), value] });
  }
  tx.found.put({ id: value, list, to, seen });
}

export const valuesIn = (tx: ReadLists, list: string): readonly string[] => tx.list.get(list)?.values ?? [];

/** The name of a list among those of all spaces. */
export const listName = (space: string, list: string): string => `${list} of ${space}`;

/** When an update was requested and answered, as positions in the history. */
export type Span = Pick<Transaction, 'askedAt' | 'answeredAt'>;

/**
 * Returns one transaction for each row that the updates have left. `lists` has all lists at the
 * end, by their `listName`. `spanOf` returns undefined if nobody knows when the update was made.
 */
export function transactionsFrom(
  found: readonly Found[], lists: ReadonlyMap<string, readonly string[]>,
  spanOf: (value: string) => Span | undefined,
): readonly Transaction[] {
  return found.map(({ id: value, list, to, seen }) => {
    const reads = Object.entries(seen).map(([space, { count, last }]): Step => {
      const name = listName(space, list);
      const before = lists.get(name)?.slice(0, Math.max(0, count - 1)) ?? [];
      return { kind: 'read', list: name, values: count === 0 ? [] : [...before, last] };
    });
    const appends = to.map((space): Step => ({ kind: 'append', list: listName(space, list), value }));
    const { askedAt = -1, answeredAt = Infinity } = spanOf(value) ?? {};
    return { name: `the append of ${value}`, steps: [...reads, ...appends], end: 'committed', askedAt, answeredAt };
  });
}

/** A transaction that has read these lists. */
export const readOf = (
  name: string, lists: ReadonlyMap<string, readonly string[]>, { askedAt, answeredAt }: Span,
): Transaction => ({
  name, end: 'committed', askedAt, answeredAt,
  steps: Array.from(lists, ([list, values]) => ({ kind: 'read', list, values })),
});

/** The time of a read after everything else. */
export const AT_LAST: Span = { askedAt: Number.MAX_SAFE_INTEGER - 1, answeredAt: Number.MAX_SAFE_INTEGER };
