/** The app of the tests in this folder. A task's ID can be taken only once. */
import { defineApp, mutation, reject, table, unchecked, type Replica } from '@oxbow/sdk';
import type { Stage } from '../../shared/stage/stage.js';

interface Task {
  readonly id: string;
  readonly photo?: string;
}

export const app = defineApp({
  name: 'tasks',
  version: 1,
  files: {},
  tables: { task: table<Task>()({ key: 'id' }) },
  mutations: {
    add: mutation({
      args: unchecked<Task>(),
      apply: (tx, task) => (tx.task.has(task.id) ? reject('taken') : tx.task.put(task, { overwrite: true })),
    }),
  },
});

export type Tasks = typeof app;

export async function addTasks(replica: Replica<Tasks>, space: string, ...ids: string[]): Promise<void> {
  const tasks = await replica.open(space, { wait: false });
  for (const id of ids) tasks.mutate.add({ id });
  tasks.close();
}

export async function idsOnServer(stage: Stage<Tasks>, space: string): Promise<string[]> {
  const reader = await stage.device('reader');
  const tasks = await reader.open(space);
  return tasks.read((tx) => tx.task.all().map(({ id }) => id), { timeoutMs: 60_000 });
}
