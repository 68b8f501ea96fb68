/** Runs functions that only read the tables, for `query` and `live`. */
import { OxbowError } from '../../protocol/index.js';
import type { AppDefinition } from '../define/definition.js';
import type { App, ReadTx } from '../define/inference.js';
import { Transaction } from '../rows/transaction.js';
import type { Reader, ReadSet } from '../rows/reader.js';
import type { TxCore } from '../rows/tx.js';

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

/** The `tx` that `replica.read` and `replica.transact` pass to your function. */
export interface SpacesTx<Tx = TxCore> {
  /** Returns the tables of one of the spaces that you named. Errors: `space-not-named`. */
  in(space: string): Tx;
  /**
   * In `replica.read`, the moment that the rows are from, which you can pass as `at` later. If you
   * didn't pass `at`, this is the timestamp of the latest commit in these spaces, provided that the
   * replica received that commit itself.
   */
  readonly timestamp?: number | undefined;
}

/** Runs `fn` over the rows of several spaces. Errors: those of `runQuery`, `space-not-named`. */
export function queryAcross<R>(
  app: AppDefinition, rows: ReadonlyMap<string, Reader>, fn: (tx: SpacesTx) => R, dev = false,
): R {
  const transactions = new Map(Array.from(rows, ([space, reader]) =>
    [space, new Transaction(reader, undefined, dev)]));
  try {
    return fn({
      in: (space) => {
        const transaction = transactions.get(space);
        if (transaction !== undefined) return new app.Tx(transaction);
        throw new OxbowError(
          'space-not-named', `Cannot use tx.in('${space}'): name that space in the call of \`read\`.`,
        );
      },
    });
  } finally {
    for (const transaction of transactions.values()) transaction.end();
  }
}

export type Observed<R> =
  | (QueryRun<R> & { readonly ok: true })
  | { readonly ok: false; readonly error: unknown; readonly reads: ReadSet };

/**
 * Like `runQuery`, but returns an error of `fn` instead of throwing it, together with what `fn` had
 * read before. When these rows change, it is worth running `fn` again.
 */
export function observe<R>(
  app: AppDefinition, reader: Reader, fn: (tx: TxCore) => R, dev = false,
): Observed<R> {
  const transaction = new Transaction(reader, undefined, dev);
  try {
    return { ok: true, result: fn(new app.Tx(transaction)), reads: transaction.reads() };
  } catch (error) {
    return { ok: false, error, reads: transaction.reads() };
  } finally {
    transaction.end();
  }
}
