/**
 * The fifth app with which released builds have written data. It has a mirror, which came with
 * version 0.4. Never change it or its options, because that data must still fit.
 */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import { mirrored, type MirrorOptions } from '@oxbow/sdk/mirror';

export interface Order {
  readonly id: string;
  readonly product: number;
}

const outside = mirrored({ product: table<{ readonly id: number; readonly name: string }>()({ key: 'id' }) });

export const shop = defineApp({
  name: 'shop',
  version: 1,
  tables: { ...coordination.tables, ...outside.tables, order: table<Order>()({ key: 'id' }) },
  mutations: {
    ...coordination.mutations,
    ...outside.mutations,
    order: mutation({ args: unchecked<Order>(), apply: (tx, order) => tx.order.put(order) }),
    cancel: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.order.delete(id) }),
  },
});

export const SHOP_MIRROR = {
  name: 'shop',
  spaces: 'shop/*',
  leaseMs: 1_000,
  read: { product: { table: 'products', key: 'id', space: "'shop/' || shop", columns: 'name' } },
  write: { order: { table: 'orders', key: 'id', spaceColumn: 'space', row: ({ product }) => ({ product }) } },
} satisfies MirrorOptions<typeof shop>;
