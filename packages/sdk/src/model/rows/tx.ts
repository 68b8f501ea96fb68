/**
 * The `tx` that mutations and queries get. Each app has its own class with a getter for each table.
 * So `tx.booking` needs no proxy, and a transaction allocates only the tables that it uses.
 */
import { calledAt, invariant, OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { TableAccess } from './table-access.js';
import type { TableShape } from './table-shape.js';
import type { Transaction } from './transaction.js';

export class TxCore {
  readonly #transaction: Transaction;
  readonly #tables: (TableAccess | undefined)[];
  /**
   * The `tx` of the space in which the mutation was called. Undefined if this object is that `tx`.
   */
  readonly #home: TxCore | undefined;
  /**
   * The `tx` of each other space. `in` must return the same object each time, because it has the
   * rows that the mutation has written there.
   */
  #others: Map<Transaction, TxCore> | undefined;

  /** `tables` is the number of tables in the app. */
  constructor(transaction: Transaction, tables: number, home?: TxCore) {
    this.#transaction = transaction;
    this.#tables = new Array<TableAccess | undefined>(tables);
    this.#home = home;
  }

  get now(): number {
    return calledAt(this.#transaction.callNow().update);
  }

  get user(): string | null {
    return this.#transaction.callNow().user;
  }

  id(): string {
    const id = this.#transaction.chance().id();
    this.#transaction.callNow().drawn?.add(id);
    return id;
  }

  random(): number {
    return this.#transaction.chance().random();
  }

  /** The same tables in another space. Errors: `space-not-named`. */
  in(space: string): TxCore {
    const home = this.#home ?? this;
    const transaction = this.#transaction.in(space);
    if (transaction === undefined) {
      throw new OxbowError(
        'space-not-named', explain(() => `Cannot use tx.in('${space}'): \`spaces\` does not return that space, or this is a constraint, which sees only one.`),
      );
    }
    if (transaction === home.#transaction) return home;
    const others = (home.#others ??= new Map<Transaction, TxCore>());
    const known = others.get(transaction);
    if (known !== undefined) return known;
    // reason: every object is made by the class of its app, which `txClass` returns.
    const tx = new (this.constructor as TxClass)(transaction, home);
    others.set(transaction, tx);
    return tx;
  }

  static transaction(tx: TxCore): Transaction {
    return tx.#transaction;
  }

  /** Called by the getters that `txClass` defines. @internal */
  static table(tx: TxCore, slot: number, shape: TableShape): TableAccess {
    return (tx.#tables[slot] ??= new TableAccess(tx.#transaction, shape));
  }
}

export type TxClass = new (transaction: Transaction, home?: TxCore) => TxCore;

/** Names that tables cannot have. */
export const RESERVED: ReadonlySet<string> = new Set(['now', 'user', 'id', 'random', 'in']);

export function txClass(shapes: Iterable<TableShape>): TxClass {
  let slot = 0;
  class AppTx extends TxCore {
    constructor(transaction: Transaction, home?: TxCore) {
      super(transaction, slot, home);
    }
  }
  for (const shape of shapes) {
    invariant(!RESERVED.has(shape.name), explain('no table has the name of a property of tx'));
    const at = slot++;
    Object.defineProperty(AppTx.prototype, shape.name, {
      get(this: TxCore): TableAccess {
        return TxCore.table(this, at, shape);
      },
    });
  }
  return AppTx;
}
