/** A hook must give a result of the query's type, also if its space was closed before. */
import { observe, Tables, type AppDefinition, type TxCore } from '../model/index.js';

/** Runs `fn` on tables without rows. `T` is the `tx` of a space, or of several. */
export function queryEmpty<T, R>(app: AppDefinition, fn: (tx: T) => R): R {
  // reason: the app's transactions have its tables, and without rows each space looks like all.
  const query = (tx: TxCore): R => fn(Object.assign(tx, { in: () => tx }) as T);
  const run = observe(app, new Tables(app), query);
  if (!run.ok) throw run.error;
  return run.result;
}
