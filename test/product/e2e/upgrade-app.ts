/**
 * An app in two versions, for tests of upgrades. Version 1 stores the field `done` in its tasks.
 * Version 2 stores `state` instead, has an index on it, and has one more mutation. The fields
 * `migrations` and `edits` show if a row was converted twice, or an update applied twice.
 */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk';

export type Version = 1 | 2;

interface Task {
  readonly id: string;
  readonly title: string;
  /** How often the title was changed. */
  readonly edits: number;
  readonly done?: boolean;
  readonly state?: 'open' | 'done';
  /** How often the row was converted to version 2. It must never be more than 1. */
  readonly migrations?: number;
}
interface AddArgs {
  readonly id: string;
  readonly title: string;
}
interface FinishArgs {
  readonly id: string;
  readonly done?: boolean;
  readonly state?: 'open' | 'done';
}

const rename = mutation<{ task: ReturnType<typeof tasks> }>()({
  args: unchecked<AddArgs>(),
  apply: (tx, { id, title }) => {
    const task = tx.task.get(id);
    if (task === undefined) return reject('gone');
    tx.task.put({ ...task, title, edits: task.edits + 1 });
    return undefined;
  },
});

const tasks = (version: Version) => table<Task>()({
  key: 'id', indexes: { byState: ['state'] },
  migrate: version === 1 ? {} : {
    2: ({ done = false, ...row }: Task) =>
      ({ ...row, state: done ? 'done' : 'open', migrations: (row.migrations ?? 0) + 1 }),
  },
});

const makeApp = (version: Version) => defineApp({
  name: 'tasks',
  version,
  minVersion: 1,
  tables: { task: tasks(version) },
  mutations: {
    rename,
    add: mutation({
      args: unchecked<AddArgs>(),
      apply: (tx, task) => tx.task.put(
        version === 1 ? { ...task, edits: 0, done: false } : { ...task, edits: 0, state: 'open', migrations: 1 }, { overwrite: true },
      ),
    }),
    finish: mutation({
      args: unchecked<FinishArgs>(),
      version,
      upgrade: version === 1 ? {} : {
        1: ({ done, ...args }: FinishArgs) => ({ ...args, state: done === true ? 'done' : 'open' }),
      },
      // A call has the argument of version 1 (`done`) or that of version 2 (`state`). Each version
      // uses only its own.
      apply: (tx, { id, done, state }) => {
        if (!tx.task.has(id)) return reject('gone');
        if (version === 1) tx.task.update(id, { done: done ?? false });
        else if (state !== undefined) tx.task.update(id, { state });
        return undefined;
      },
    }),
    ...(version === 2 && {
      remove: mutation<{ task: ReturnType<typeof tasks> }>()({
        args: unchecked<{ readonly id: string }>(),
        apply: (tx, { id }) => tx.task.delete(id),
      }),
    }),
  },
});

/** Both versions of the app. Their types are the same, so a test can use either of them. */
export const apps = { 1: makeApp(1), 2: makeApp(2) } as const;
