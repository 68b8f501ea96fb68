/** An app that offers its mutations over HTTP. */
import { defineApp, mutation, reject, table } from '@oxbow/sdk/internal';
import { query } from '@oxbow/sdk/queries';
import * as z from 'zod';

const Item = z.object({ id: z.string(), stock: z.number().int(), due: z.date().optional() });
const Pick = z.object({ id: z.string().describe('the article'), count: z.number().int().positive() });

const Step = z.object({
  due: z.date().nullable(),
  get steps() {
    return z.array(Step);
  },
});
const Plan = z.object({
  printed: z.iso.datetime().optional(),
  step: Step.optional(),
  entries: z.array(z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('text'), at: z.string() }), z.object({ kind: z.literal('date'), at: z.date() }),
  ])).optional(),
  byName: z.record(z.string(), z.union([z.date(), z.string()])).optional(),
  dayOrMoment: z.array(z.union([z.iso.date(), z.date()])).optional(),
  pair: z.tuple([z.string(), z.date()]).optional(),
});

/** With this stock, the sum of the spaces never ends. */
export const ENDLESS = 666;

export const app = defineApp({
  name: 'shop', version: 1,
  tables: {
    item: table({ schema: Item, key: 'id' }),
    note: table<{ id: string; value: unknown }>()({ key: 'id' }),
    member: table<{ id: string; right: 'r' | 'w' | 'rw' }>()({ key: 'id' }),
  },
  mutations: {
    stock: mutation({ description: 'Sets the stock of an article.', args: Item, apply: (tx, item) => tx.item.put(item, { overwrite: true }) }),
    pick: mutation({
      description: 'Takes articles out of stock. Rejects with too-few.',
      args: Pick,
      check: (tx, { id, count }) => {
        const { stock = 0 } = tx.item.get(id) ?? {};
        return stock >= count || reject('too-few', { stock });
      },
      apply: (tx, { id, count }) => void tx.item.update(id, { stock: (tx.item.get(id)?.stock ?? 0) - count }),
      server: { authorize: (tx) => tx.user !== 'intern' },
    }),
    note: mutation({
      description: 'Adds a note.',
      args: z.object({ value: z.unknown() }), version: 2,
      upgrade: { 1: (text: string) => ({ value: text }) },
      apply: (tx, { value }) => tx.note.put({ id: tx.id(), value }),
    }),
    plan: mutation({ description: 'Stores a plan.', args: Plan, apply: (tx, value) => tx.note.put({ id: 'plan', value }, { overwrite: true }) }),
    leave: mutation({
      description: 'Ends the membership of the user.', apply: (tx) => void tx.member.delete(tx.user ?? ''),
      server: { authorize: () => true },
    }),
    invite: mutation({
      description: 'Gives a user a right.',
      args: z.object({ id: z.string(), right: z.enum(['r', 'w', 'rw']) }), apply: (tx, member) => tx.member.put(member, { overwrite: true }),
      server: { authorize: () => true },
    }),
    hidden: mutation({ apply: (tx) => tx.note.put({ id: 'hidden', value: 1 }, { overwrite: true }) }),
  },
  queries: {
    low: query({
      description: 'Lists the articles of which few are left.',
      args: z.object({ below: z.number(), dueBy: z.date().optional() }),
      run: (tx, { below, dueBy }) =>
        tx.item.all().filter(({ stock, due }) => stock < below && !(dueBy && due && due.getTime() > dueBy.getTime())),
    }),
    total: query({
      description: 'Counts all articles.',
      run: (tx) => tx.item.all().reduce((sum, { stock }) => sum + stock, 0),
      reduce: (a, b) => {
        while (b === ENDLESS);
        return a + b;
      },
    }),
    filler: query({ description: 'Returns a long text.', args: z.number(), run: (_tx, chars) => ['x'.repeat(chars)] }),
    secret: query({ run: (tx) => tx.note.all() }),
  },
  access: { tables: ['member'], from: (space) => space, right: (tx, user) => tx.member.get(user)?.right },
});

export default app;
