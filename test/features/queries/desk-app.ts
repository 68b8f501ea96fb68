/** A help desk. `{desk}` has the people with their rights, and `{desk}/MONTH` the tickets. */
import * as z from 'zod';
import { defineApp, mutation, table, unchecked, words } from '@oxbow/sdk';
import { query } from '@oxbow/sdk/queries';

export interface Ticket {
  readonly id: string;
  readonly by: string;
  readonly title: string;
  readonly due?: Date;
}

export const tables = {
  person: table<{ readonly id: string; readonly right: 'r' | 'w' | 'rw' }>()({ key: 'id' }),
  ticket: table<Ticket>()({ key: 'id', indexes: { byAuthor: ['by'], byWord: [words('title')] } }),
};

const MISTAKES: Readonly<Record<string, () => unknown>> = {
  throws: () => JSON.parse('a secret'),
  promise: () => Promise.resolve([]),
  function: () => [() => 1],
  large: () => ['x'.repeat(2 ** 20)],
  loop() {
    for (;;);
  },
};

export const app = defineApp({
  name: 'desk', version: 1, tables,
  mutations: {
    person: mutation({
      args: unchecked<{ readonly id: string; readonly right?: 'r' | 'w' | 'rw' }>(),
      apply: (tx, { id, right }) => (right ? tx.person.put({ id, right }, { overwrite: true }) : tx.person.delete(id)),
      server: { authorize: () => true },
    }),
    put: mutation({ args: unchecked<Ticket>(), apply: (tx, ticket) => tx.ticket.put(ticket, { overwrite: true }) }),
    remove: mutation({ args: z.string(), apply: (tx, id) => tx.ticket.delete(id) }),
  },
  access: { tables: ['person'], from: () => '{desk}', right: (tx, user) => tx.person.get(user)?.right },
  queries: {
    search: query({
      args: z.object({ text: z.string().max(20) }),
      run: (tx, { text }) => tx.ticket.index('byWord').search(text).all().map(({ id }) => id),
    }),
    count: query({ run: (tx) => tx.ticket.scan().count(), reduce: (a, b) => a + b }),
    countWithoutReduce: query({ run: (tx) => tx.ticket.scan().count() }),
    ticket: query({
      args: z.string(),
      run: (tx, id) => tx.ticket.get(id),
      server: { authorize: (tx, id, { user, claims }) => tx.ticket.get(id)?.by === user || claims?.['role'] === 'auditor' },
    }),
    mine: query({
      run: (tx, _args, { user }) => tx.ticket.index('byAuthor').get(user ?? '').all().map(({ id }) => id),
      server: { authorize: () => true },
    }),
    mistake: query({ args: z.string(), run: (_tx, what) => MISTAKES[what]?.(), server: { authorize: () => true } }),
  },
});
