import { defineApp, mutation, table, type ConflictOf } from '@oxbow/sdk';
import { query } from '@oxbow/sdk/queries';
import * as z from 'zod';

export type Todo = { id: string; title: string; done: boolean; at: number };

const app = defineApp({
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
export default app;

/** The conflict of a new todo may hold the only copy of its title. */
export function messageOf(conflict: ConflictOf<typeof app>) {
  return conflict.name === 'add'
    ? `“${conflict.args.title}” was not saved.`
    : 'A change to a todo was not saved.';
}
