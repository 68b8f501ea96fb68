/** A shop whose database owns products and stock, and whose devices own orders and their items. */
import { coordination } from '@oxbow/sdk/backend';
import { mirrored, type MirrorOptions } from '@oxbow/sdk/mirror';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import * as z from 'zod';

export interface Order {
  readonly id: string;
  readonly product: number;
  readonly amount: number;
  readonly more?: Readonly<Record<string, unknown>>;
}

const plain = () => table<{ id: number; value: number }>()({ key: 'id' });

const outside = mirrored({
  product: table({ key: 'id', schema: z.object({ id: z.number(), name: z.string(), cents: z.number().min(0) }) }),
  stock: table<{ id: number; count: number }>()({ key: 'id' }),
  /** Takes rows of any form. */
  thing: table<{ id: string | number | bigint }>()({ key: 'id' }),
  store: plain(), inventory: plain(), rental: plain(), payment: plain(),
});

export const appOf = (version: number, step?: (order: Order) => Order) => defineApp({
  name: 'shop', version, minVersion: 1,
  tables: {
    ...coordination.tables, ...outside.tables,
    order: table<Order>()({ key: 'id', migrate: step ? { 2: step } : {} }),
    item: table<{ id: string; text: string }>()({ key: 'id' }),
  },
  mutations: {
    ...coordination.mutations, ...outside.mutations,
    order: mutation({
      args: unchecked<Order>(),
      apply: (tx, order) => {
        tx.item.put({ id: JSON.stringify([order.id, 1]), text: `${order.amount} times` }, { overwrite: true });
        tx.order.put(order, { overwrite: true });
      },
    }),
    cancel: mutation({
      args: z.string(),
      apply: (tx, id) => {
        tx.order.delete(id);
        tx.item.delete(JSON.stringify([id, 1]));
      },
    }),
    /** Puts and deletes orders without their items, in one commit. */
    edit: mutation({
      args: unchecked<{ put?: readonly Order[]; remove?: readonly string[] }>(),
      apply: (tx, { put = [], remove = [] }) => {
        for (const order of put) tx.order.put(order, { overwrite: true });
        for (const id of remove) tx.order.delete(id);
      },
    }),
    cancelAndMail: mutation({
      args: z.string(), spaces: () => ['jobs/mail'],
      apply: (tx, id) => {
        tx.order.delete(id);
        tx.in('jobs/mail').item.put({ id, text: 'cancelled' }, { overwrite: true });
      },
    }),
    editItem: mutation({
      args: unchecked<{ id: string; text: string | null }>(),
      apply: (tx, { id, text }) => (text === null ? tx.item.delete(id) : tx.item.put({ id, text }, { overwrite: true })),
    }),
    cheat: mutation({
      args: z.enum(['put', 'update', 'delete']),
      apply: (tx, how) => {
        // @ts-expect-error A mirrored table has no `put`.
        if (how === 'put') tx.product.put({ id: 1, name: 'mine', cents: 0 });
        // @ts-expect-error It has no `update`.
        else if (how === 'update') tx.product.update(1, { cents: 0 });
        // @ts-expect-error It has no `delete`.
        else tx.product.delete(1);
      },
    }),
  },
});
const app = appOf(1);
export default app;

export type Options = MirrorOptions<typeof app>;

export const TABLES = `
  create table products (id int primary key, shop text, name text not null default 'new', cents int not null default 1);
  create table stock (id int primary key, shop text, count int not null default 1);
  create table orders (id text primary key, product int not null, amount int not null, space text);
  create table items (
    order_id text references orders, line int, text text, space text, primary key (order_id, line));`;

/** The spaces are `NAME/SHOP`. */
export const optionsFor = (name: string) => ({
  name, spaces: `${name}/*`,
  read: {
    product: { table: 'products', key: 'id', space: `'${name}/' || shop`, columns: 'name, cents' },
    stock: { table: 'stock', key: 'id', space: `'${name}/' || shop`, columns: 'count' },
  },
  write: {
    order: {
      table: 'orders', key: 'id', spaceColumn: 'space',
      row: ({ product, amount, more }) => ({ product, amount, ...more }),
    },
    item: { table: 'items', key: ['order_id', 'line'], spaceColumn: 'space', row: ({ text }) => ({ text }) },
  },
} satisfies Options);
