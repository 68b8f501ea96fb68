import { defineApp, mutation, table } from '@oxbow/sdk';
import { query } from '@oxbow/sdk/queries';
import { z } from 'zod';

export type Todo = { id: string; title: string; done: boolean; at: number };

export default defineApp({
  name: 'todos',
  version: 1,
  tables: { todo: table<Todo>()({ key: 'id', indexes: { byTime: ['at'] } }) },
  mutations: {
    add: mutation({
      args: z.object({ id: z.uuid(), title: z.string().max(200) }),
      apply: (tx, todo) => tx.todo.insert({ ...todo, done: false, at: tx.now }),
    }),
    tick: mutation({
      args: z.object({ id: z.string(), done: z.boolean() }),
      check: (tx, { id }) => tx.todo.has(id),
      apply: (tx, { id, done }) => tx.todo.update(id, { done }),
    }),
    remove: mutation({
      args: z.string(),
      apply: (tx, id) => tx.todo.delete(id),
    }),
  },
  queries: {
    list: query({
      description: 'All todos, oldest first.',
      run: (tx) => tx.todo.index('byTime').all(),
    }),
  },
});
