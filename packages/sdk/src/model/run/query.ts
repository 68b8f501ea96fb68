/** Runs functions that only read the tables, for `query` and `live`. */
import type { AppDefinition } from '../define/definition.js';
import type { App, ReadTx } from '../define/inference.js';
import { Transaction } from '../rows/transaction.js';
import type { Reader, ReadSet } from '../rows/reader.js';
import type { TxCore } from '../rows/tx.js';
import { freezeResult } from '../values/freeze.js';

export interface QueryRun<R> {
  readonly result: R;
  readonly reads: ReadSet;
}

/**
 * Runs `fn` on these rows. Returns its result and what it has read. Errors of `fn` are thrown
 * again. Errors: `tx-read-only` for a write, `tx-query` for `tx.now` and other facts that only an
 * update has.
 */
export function runQuery<T, M, R>(
  app: App<T, M>, reader: Reader, fn: (tx: ReadTx<App<T, M>>) => R,
): QueryRun<R>;
/** The same without the app's types, for code that works with any app. */
export function runQuery<R>(
  app: AppDefinition, reader: Reader, fn: (tx: TxCore) => R,
): QueryRun<R>;
export function runQuery<R>(
  app: AppDefinition, reader: Reader, fn: (tx: never) => R,
): QueryRun<R> {
  // reason: each app's `tx` has a getter for each table, and the overloads say which tables `fn`
  // uses.
  const observed = observe(app, reader, fn as (tx: TxCore) => R);
  if (observed.ok) return observed;
  throw observed.error;
}

export type Observed<R> =
  | (QueryRun<R> & { readonly ok: true })
  | { readonly ok: false; readonly error: unknown; readonly reads: ReadSet };

/**
 * Like `runQuery`, but returns an error of `fn` instead of throwing it, together with what `fn` had
 * read before. When these rows change, it is worth running `fn` again. With `isShared`, the result
 * is frozen.
 */
export function observe<R>(
  app: AppDefinition, reader: Reader, fn: (tx: TxCore) => R, isShared = false,
): Observed<R> {
  const transaction = new Transaction(reader, undefined);
  try {
    const result = fn(new app.Tx(transaction));
    const reads = transaction.reads();
    if (isShared) freezeResult(result, transaction.lastListed);
    return { ok: true, result, reads };
  } catch (error) {
    return { ok: false, error, reads: transaction.reads() };
  } finally {
    transaction.end();
  }
}
