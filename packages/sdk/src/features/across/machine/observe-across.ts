/** Runs a query on the rows of many spaces, and records what it has read in any of them. */
import { Tables } from '../../../model/index.js';
import type {
  AcrossTx, AppDefinition, Observed, Reader, ReadSet,
} from '../../../model/index.js';
import { Transaction } from '../../../model/rows/transaction.js';
import { TxCore } from '../../../model/rows/tx.js';
import type { KeyText } from '../../../protocol/index.js';
import type { Runner } from '../../../replica/log/runner.js';
import { mergedReader } from './merged-reader.js';

/**
 * `rows`: the reader of each space, in the order of the list. The read set does not say in which
 * space something was read. So a query with `tx.in` may run again without need, but never too
 * seldom.
 */
export function observeAcross<A extends AppDefinition, R>(
  runner: Runner<A>, rows: ReadonlyMap<string, Reader>, fn: (tx: AcrossTx<A>) => R,
): Observed<R> {
  const singles = new Map<string, Transaction>();
  const inSpace = (home: Transaction, space: string): Transaction => {
    const single = singles.get(space) ??
      new Transaction(rows.get(space) ?? new Tables(runner.app), undefined, home);
    singles.set(space, single);
    return single;
  };
  const run = runner.observe(mergedReader([...rows.values()]), (tx) => {
    if (tx instanceof TxCore) TxCore.transaction(tx).others = { in: inSpace };
    // reason: every `tx` has the method `in`, which works since the line above.
    return fn(tx as AcrossTx<A>);
  });
  if (singles.size === 0) return run;
  return { ...run, reads: union([run.reads, ...[...singles.values()].map((one) => one.reads())]) };
}

function union(sets: readonly ReadSet[]): ReadSet {
  const keys = new Map<string, Set<KeyText>>();
  for (const [table, read] of sets.flatMap((set) => [...set.keys])) {
    const all = keys.get(table) ?? new Set();
    keys.set(table, all);
    for (const key of read) all.add(key);
  }
  return { keys, ranges: sets.flatMap(({ ranges }) => ranges) };
}
