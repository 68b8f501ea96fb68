/**
 * Two apps with which released builds have written data since version 0.7: a cafe with undo, jobs
 * and a mirror, and its menu, whose releases migrate a table. Never change them or the mirror's
 * options, because that data must still fit.
 */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk';
import { coordination, enqueue } from '@oxbow/sdk/backend';
import { mirrored, type MirrorOptions } from '@oxbow/sdk/mirror';
import { z } from 'zod';

interface Sale {
  readonly id: string;
  readonly count: number;
}

export const QUEUE = 'jobs/tickets';

const outside = mirrored({});

export const cafe = defineApp({
  name: 'cafe',
  version: 1,
  tables: {
    ...coordination.tables,
    sale: table<Sale>()({ key: 'id' }),
    order: table<{ readonly number: number; readonly guest: string }>()({ key: 'number' }),
    ticket: table<{ readonly guest: string }>()({ key: 'guest' }),
    ...outside.tables,
  },
  mutations: {
    ...coordination.mutations,
    ...outside.mutations,
    sell: mutation({
      args: unchecked<Sale>(),
      apply: (tx, { id, count }) => tx.sale.put({ id, count: (tx.sale.get(id)?.count ?? 0) + count }),
      inverse: ({ id, count }) => ({ name: 'sell', args: { id, count: -count } }),
    }),
    sellLast: mutation({
      args: unchecked<string>(),
      check: (tx, id) => !tx.sale.has(id),
      apply: (tx, id) => tx.sale.put({ id, count: 1 }),
      merge: () => reject('sold-out'),
    }),
    cancel: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.sale.delete(id) }),
    order: mutation({
      args: unchecked<string>(),
      spaces: () => [QUEUE],
      apply: (tx, guest) => tx.order.put({ number: tx.order.all().length, guest }),
      server: { after: (tx, guest) => enqueue(tx.in(QUEUE), 'print', guest) },
    }),
    print: mutation({ args: unchecked<string>(), apply: (tx, guest) => tx.ticket.put({ guest }) }),
  },
});

export const CAFE_MIRROR = {
  name: 'cafe',
  spaces: 'cafe/*',
  leaseMs: 1_000,
  write: { sale: { table: 'sales', key: 'id', spaceColumn: 'space', row: ({ id, count }) => ({ count, label: id.toUpperCase() }) } },
} satisfies MirrorOptions<typeof cafe>;

const Titled = z.object({ id: z.string(), title: z.string() });
const Labelled = Titled.extend({ labels: z.string() });
const Tagged = Titled.extend({ tags: z.array(z.string().regex(/^\w+$/)).default([]) });

const menuWithTags = (version: number, separator: RegExp) => defineApp({
  name: 'menu',
  version,
  tables: {
    dish: table({
      schema: Tagged,
      key: 'id',
      migrate: { 2: ({ labels, ...rest }: z.infer<typeof Labelled>) => ({ ...rest, tags: labels.split(separator) }) },
    }),
  },
  mutations: {
    replace: mutation({ args: Tagged, apply: (tx, dish) => tx.dish.put(dish) }),
    rename: mutation({ args: Titled, apply: (tx, { id, title }) => tx.dish.update(id, { title }) }),
  },
});

export const menus = {
  first: defineApp({
    name: 'menu',
    version: 1,
    tables: { dish: table({ schema: Labelled, key: 'id' }) },
    mutations: { add: mutation({ args: Labelled, apply: (tx, dish) => tx.dish.put(dish) }) },
  }),
  /** Its step fails for a row that has a space after a comma. */
  faulty: menuWithTags(2, /,/),
  corrected: menuWithTags(2, /, */),
  /** It raises the version without a new step. */
  third: menuWithTags(3, /, */),
};
