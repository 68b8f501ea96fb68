/** A list of todos, for the tests of the client and of the hooks. */
import { defineApp, mutation, table, type ReadTx } from '@oxbow/sdk';
import { query } from '@oxbow/sdk/queries';
import * as z from 'zod';

/** Each call returns another object, as a hot reload would. */
export const newApp = () => defineApp({
  name: 'todos', version: 1, files: {}, presence: z.string(),
  tables: { todo: table<{ id: string; by: string | null }>()({ key: 'id' }) },
  mutations: {
    add: mutation({
      args: z.string(),
      check: (tx, id) => !tx.todo.has(id),
      apply: (tx, id) => tx.todo.put({ id, by: tx.user }, { overwrite: true }),
      inverse: (id) => ({ name: 'remove', args: id }),
    }),
    remove: mutation({ args: z.string(), apply: (tx, id) => tx.todo.delete(id), inverse: (id) => ({ name: 'add', args: id }) }),
  },
  queries: {
    list: query({
      args: z.string().max(10).optional(),
      run: (tx, start = '') => tx.todo.all().map(({ id }) => id).filter((id) => id.startsWith(start)),
    }),
  },
});

export const app = newApp();
export type Todos = typeof app;
export const ids = (tx: ReadTx<Todos>): string[] => tx.todo.all().map(({ id }) => id);
