/** The app of the month in fast motion. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

export interface Task {
  readonly id: string;
  readonly title: string;
  readonly rank: number;
}

export const app = defineApp({
  name: 'month',
  version: 1,
  presence: unchecked<{ readonly isHere: boolean }>(),
  tables: { task: table<Task>()({ key: 'id', indexes: { byRank: ['rank'] } }) },
  mutations: {
    put: mutation({ args: unchecked<Task>(), apply: (tx, task) => tx.task.put(task, { overwrite: true }) }),
    remove: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.task.delete(id) }),
  },
});

export const taskOf = (id: string, rank: number): Task => ({ id, title: `Task ${rank}`, rank });
