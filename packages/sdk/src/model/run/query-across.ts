/** Runs a function that reads several spaces. Only pages that call `replica.read` load it. */
import { OxbowError } from '../../protocol/index.js';
import type { AppDefinition } from '../define/definition.js';
import { Transaction } from '../rows/transaction.js';
import type { Reader } from '../rows/reader.js';
import type { TxCore } from '../rows/tx.js';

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
  app: AppDefinition, rows: ReadonlyMap<string, Reader>, fn: (tx: SpacesTx) => R,
): R {
  const transactions = new Map(Array.from(rows, ([space, reader]) =>
    [space, new Transaction(reader, undefined)]));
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
