/**
 * The part of the simulated app that has constraints (`--world constraints`): items on shelves. Its
 * mutations check nothing, and write whatever their steps say, so only the constraints keep order.
 * Version 2 makes an index caseless and unique, when the rows already have duplicates.
 */
import { caseless, defineApp, mutation, reject, table, unchecked, type Tx } from '@oxbow/sdk/internal';
import type { app } from '../clients/app.js';
import { ticketMutations, ticketTables } from './tickets.js';

export const SHELF_ITEMS_MAX = 3;
export const SHELF_WEIGHT_MAX = 9;

export interface Item {
  readonly id: string;
  readonly shelf: string | null;
  readonly code: string | null;
  readonly isRemoved?: boolean;
  readonly note: number;
  readonly weight: number | null;
}

export type Step =
  | { readonly kind: 'put' | 'insert'; readonly item: Item }
  | { readonly kind: 'edit'; readonly id: string; readonly patch: Partial<Omit<Item, 'id'>> }
  | { readonly kind: 'delete' | 'addShelf' | 'deleteShelf'; readonly id: string };

export interface Plan {
  readonly steps: readonly Step[];
  /** The steps of the alternatives. */
  readonly orElse: readonly (readonly Step[])[];
  /** The steps of `merge`. Null: it returns the rejection. */
  readonly merge: readonly Step[] | null;
  /** The steps of `server.after`. */
  readonly after: readonly Step[];
}

const tablesOf = (version: number) => ({
  shelf: table<{ readonly id: string }>()({ key: 'id' }),
  item: table<Item>()({
    key: 'id',
    indexes: { byShelf: ['shelf'], byCode: [version === 1 ? 'code' : caseless('code')] },
    references: { shelf: 'shelf' },
    unique: version === 1 ? [] : [{ index: 'byCode', unless: 'isRemoved' }],
  }),
});
export type StockTables = ReturnType<typeof tablesOf>;

function take(tx: Tx<StockTables>, steps: readonly Step[]): void {
  for (const step of steps) {
    switch (step.kind) {
      case 'put': tx.item.put(step.item, { overwrite: true }); break;
      case 'insert': tx.item.insert(step.item); break;
      case 'edit': if (tx.item.has(step.id)) tx.item.update(step.id, step.patch); break;
      case 'delete': tx.item.delete(step.id); break;
      case 'addShelf': tx.shelf.put({ id: step.id }, { overwrite: true }); break;
      case 'deleteShelf': tx.shelf.delete(step.id); break;
    }
  }
}

const define = mutation<StockTables>();
const alternatives = <P extends Plan>(plan: P): P[] => plan.orElse.map((steps) => ({ ...plan, steps }));

const mutations = {
  arrange: define({
    args: unchecked<Plan>(),
    apply: (tx, { steps }) => take(tx, steps),
    alternatives,
    merge: (tx, { merge }, { rejection }) => (merge ? take(tx, merge) : rejection),
    server: { after: (tx, { after }) => take(tx, after) },
  }),
  /** Follows the plan in the space `to`, and takes the steps `here` in its home. */
  deliver: define({
    args: unchecked<Plan & { to: string; here: readonly Step[] }>(),
    spaces: ({ to }) => [to],
    apply(tx, { to, steps, here }) {
      take(tx, here);
      take(tx.in(to), steps);
    },
    alternatives,
    merge: (tx, { to, merge }, { rejection }) => (merge ? take(tx.in(to), merge) : rejection),
    server: { after: (tx, { to, after }) => take(tx.in(to), after) },
  }),
};

export function withStock(base: typeof app): typeof app {
  const added = defineApp({
    name: base.name, version: base.version, minVersion: base.minVersion,
    tables: { ...base.tables, ...tablesOf(base.version), ...ticketTables },
    mutations: { ...mutations, ...ticketMutations },
    constraints: {
      item(tx, { after }) {
        if (after === undefined || after.shelf === null) return true;
        const onShelf = tx.item.index('byShelf').get(after.shelf);
        if (onShelf.count() > SHELF_ITEMS_MAX) return reject('shelf-full');
        return onShelf.sum('weight') <= SHELF_WEIGHT_MAX || reject('shelf-overloaded');
      },
    },
  });
  // reason: it has all tables and mutations of `base`.
  return { ...added, definitions: new Map([...base.definitions, ...added.definitions]) } as unknown as typeof app;
}
