/**
 * The app with which released builds have written data since version 0.10. Never change it,
 * because that data must still fit.
 */
import { defineApp, mutation, table } from '@oxbow/sdk';
import { z } from 'zod';

const Card = z.object({ id: z.string(), title: z.string() });

export const board = defineApp({
  name: 'board',
  version: 1,
  tables: { card: table({ schema: Card, key: 'id' }) },
  mutations: {
    send: mutation({
      args: Card.extend({ list: z.string() }),
      spaces: ({ list }) => [list],
      apply: (tx, { list, ...card }) => tx.in(list).card.put(card),
    }),
    rename: mutation({ args: Card, apply: (tx, { id, title }) => tx.card.update(id, { title }) }),
    count: mutation({
      args: z.string(),
      apply: (tx, id) => tx.card.put({ id, title: `${tx.card.all().length} cards` }),
    }),
  },
});
