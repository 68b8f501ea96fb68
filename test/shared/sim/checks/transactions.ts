/**
 * Describes the commits of all spaces as transactions over lists, which test/shared/checkers can
 * check for strict serializability. Each space has two such lists. Its *log* gets a value from
 * every commit. Its *list* is the row to which the mutation `append` writes, and which that
 * mutation also reads.
 *
 * The checker needs lists that only grow, and values that occur once. So a value is named by its
 * commit, and a list goes on counting when an operator deletes its space.
 */
import type { CommitEntry } from '@oxbow/sdk/internal';
import { AT_LAST, listName, readOf, type Found, type List, type Span } from '../../checkers/list-workload.js';
import type { Step, Transaction } from '../../checkers/transactions.js';
import { LIST } from '../clients/app.js';
import { Violation, type Truth } from './checkers.js';

export const ONE_ORDER = 'updates over several spaces have one order';

/** One update, with its commit in each space that it has changed. */
export interface Committed extends Span {
  readonly name: string;
  readonly entry: CommitEntry;
  readonly commits: Readonly<Record<string, number>>;
}

/** The values that the list of a space has got between two deletions. */
interface Era {
  readonly fromCsn: number;
  /** How many values the earlier eras have. */
  readonly offset: number;
  readonly values: string[];
}

/** Everything that was ever appended to the list of one space. */
class ListHistory {
  readonly name: string;
  /** The csn of each commit that has appended a value. */
  readonly csns: string[] = [];
  readonly #eras: Era[];

  constructor(space: string, { entries, deletions }: Truth) {
    this.name = listName(space, LIST);
    let era: Era = { fromCsn: 0, offset: 0, values: [] };
    this.#eras = [era];
    for (const { csn, effects } of entries) {
      if (deletions.some((deletion) => deletion.csn === csn)) {
        era = { fromCsn: csn, offset: this.csns.length, values: [] };
        this.#eras.push(era);
      }
      // reason: rows of the simulated app's list table.
      const row = effects.find(({ table }) => table === 'list')?.row as List | null | undefined;
      if (row === undefined || row === null) continue;
      if (row.values.slice(0, -1).join() !== era.values.join()) {
        throw new Violation(ONE_ORDER, `commit ${csn} turns ${this.name} from ${era.values.join()} into ${row.values.join()}`);
      }
      era.values.push(...row.values.slice(-1));
      this.csns.push(`${csn}`);
    }
  }

  /**
   * The reads that can have found `count` values, of which the last ones are `lastValues`. There is
   * more than one only if the space was deleted, and the `csn` of the read is unknown.
   */
  readsOf(count: number, lastValues: readonly string[], csn?: number): Step[] {
    const eras = csn === undefined ? this.#eras : this.#eras.filter(({ fromCsn }) => fromCsn <= csn).slice(-1);
    const ends = eras
      .filter(({ values }) => count <= values.length && values.slice(count - lastValues.length, count).join() === lastValues.join())
      .map(({ offset }) => offset + count);
    return [...new Set(ends)].map((end) => ({ kind: 'read', list: this.name, values: this.csns.slice(0, end) }));
  }
}

/** What is known about the reads of a transaction. `unclear` and `impossible` ones are left out. */
export interface Described {
  readonly transaction: Transaction;
  readonly reads: 'known' | 'unclear' | 'impossible';
}

export class Transactions {
  readonly updates: readonly Committed[];
  readonly #truths: ReadonlyMap<string, Truth>;
  readonly #lists: ReadonlyMap<string, ListHistory>;

  /** `truths`: one history of each space. */
  constructor(truths: ReadonlyMap<string, Truth>, spansOf: (space: string, truth: Truth) => ReadonlyMap<number, Span> | undefined) {
    this.#truths = truths;
    this.#lists = new Map(Array.from(truths, ([space, truth]) => [space, new ListHistory(space, truth)]));
    const entryAt = (space: string, csn: number): CommitEntry | undefined => truths.get(space)?.entries[csn - 1];
    this.updates = [...truths].flatMap(([space, truth]) => {
      const spans = spansOf(space, truth);
      return truth.entries.flatMap((entry): Committed[] => {
        const { csn, of, parts = {} } = entry;
        // parts.ts checks that no update is partial. Here, whatever is left of one stands alone.
        const home: Readonly<Record<string, number>> | undefined = of && entryAt(of.space, of.csn)?.parts;
        if (home?.[space] === csn) return [];
        const present = Object.entries(parts).filter(([other, part]) => {
          const whole = entryAt(other, part)?.of;
          return whole?.space === space && whole.csn === csn;
        });
        const { askedAt = -1, answeredAt = Infinity } = spans?.get(csn) ?? {};
        const commits = { [space]: csn, ...Object.fromEntries(present) };
        return [{ name: `commit ${csn} of ${space}`, entry, commits, askedAt, answeredAt }];
      });
    });
  }

  ofUpdate({ name, entry, commits, askedAt, answeredAt }: Committed): Described {
    // reason: rows of the simulated app's table of what was found.
    const found = entry.effects.find(({ table }) => table === 'found')?.row as Found | null | undefined;
    const reads = Object.entries(found?.seen ?? {}).map(([space, { count, last }]) =>
      this.#lists.get(space)?.readsOf(count, count === 0 ? [] : [last], commits[space]) ?? []);
    const appends = Object.entries(commits).flatMap(([space, csn]): Step[] => {
      const list = this.#lists.get(space);
      const names = list?.csns.includes(`${csn}`) === true ? [logName(space), list.name] : [logName(space)];
      return names.map((one) => ({ kind: 'append', list: one, value: `${csn}` }));
    });
    return described({ name, askedAt, answeredAt }, reads, appends);
  }

  /** `lists`: the values that a read has shown, by space. `csns` is unknown for the past. */
  ofRead(
    read: Span & { readonly name: string }, lists: ReadonlyMap<string, readonly string[]>,
    csns: Readonly<Record<string, number>> = {},
  ): Described {
    const reads = Array.from(lists, ([space, values]) => this.#lists.get(space)?.readsOf(values.length, values, csns[space]) ?? []);
    return described(read, reads, []);
  }

  /** A read after everything else, which shows the order of all values. */
  get lastRead(): Transaction {
    const logs = Array.from(this.#truths, ([space, { entries }]) => [logName(space), entries.map(({ csn }) => `${csn}`)] as const);
    const lists = Array.from(this.#lists.values(), ({ name, csns }) => [name, csns] as const);
    return readOf('the last read', new Map([...logs, ...lists]), AT_LAST);
  }
}

const logName = (space: string): string => listName(space, 'the log');

/** `reads`: for each list that was read, all possibilities. */
function described(
  { name, askedAt, answeredAt }: Span & { readonly name: string }, reads: readonly Step[][], appends: readonly Step[],
): Described {
  const steps = [...reads.filter(({ length }) => length === 1).flat(), ...appends];
  return {
    transaction: { name, steps, end: 'committed', askedAt, answeredAt },
    reads: reads.some(({ length }) => length === 0) ? 'impossible' : reads.some(({ length }) => length > 1) ? 'unclear' : 'known',
  };
}
