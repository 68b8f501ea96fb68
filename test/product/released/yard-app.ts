/**
 * The sixth app with which released builds have written data. It has calls over HTTP, which came
 * with version 0.5, random ids, and texts beside files. Never change it, because that data must
 * still fit.
 */
import { defineApp, mutation, reject, table } from '@oxbow/sdk';
import { coordination, enqueue } from '@oxbow/sdk/backend';
import { textMutation, textTable } from '@oxbow/sdk/text';
import { z } from 'zod';

export interface Order {
  readonly id: string;
  readonly what: string;
  readonly lot: number;
  readonly isUrgent: boolean;
}

const tables = { ...coordination.tables, order: table<Order>()({ key: 'id' }), body: textTable() };

export const yard = defineApp({
  name: 'yard',
  version: 1,
  files: {},
  tables,
  mutations: {
    ...coordination.mutations,
    order: mutation({
      description: 'Orders something for a site.',
      args: z.object({ what: z.string() }),
      apply: (tx, { what }) => tx.order.put({ id: tx.id(), what, lot: tx.random(), isUrgent: false }),
    }),
    hurry: mutation({
      args: z.object({ id: z.string() }),
      spaces: () => ['jobs/calls'],
      apply: (tx, { id }) => {
        const order = tx.order.get(id);
        return order === undefined ? reject('no-such-order') : tx.order.put({ ...order, isUrgent: true });
      },
      server: { after: (tx, { id }) => enqueue(tx.in('jobs/calls'), 'call', { id }) },
    }),
    write: textMutation<typeof tables>()({ table: 'body', allow: () => true }),
  },
});
