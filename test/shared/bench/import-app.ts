/** The app whose rows the benchmark of the import brings: with a schema, and with constraints. */
import { defineApp, table } from '@oxbow/sdk/internal';
import * as z from 'zod';

const Task = z.object({
  id: z.string(), list: z.string(), number: z.number(), title: z.string(), isDone: z.boolean().default(false),
});

export default defineApp({
  name: 'tasks',
  version: 1,
  tables: {
    list: table({ schema: z.object({ id: z.string() }), key: 'id' }),
    task: table({
      schema: Task, key: 'id', indexes: { byNumber: ['list', 'number'] }, unique: ['byNumber'], references: { list: 'list' },
    }),
  },
  mutations: {},
});
