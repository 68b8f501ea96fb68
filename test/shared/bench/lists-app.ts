import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';

export interface Issue {
  readonly id: string;
  readonly title: string;
  readonly status: string;
  readonly label: string;
  readonly assignee: string;
  readonly project: string;
  readonly modified: number;
}

export interface Named {
  readonly id: string;
  readonly name: string;
}

export interface Booked {
  readonly id: string;
  readonly project: string;
  readonly minutes: number;
}

export const app = defineApp({
  name: 'issues', version: 1,
  tables: {
    issue: table<Issue>()({ key: 'id', indexes: { byStatus: ['status', 'modified'], byModified: ['modified'] } }),
    person: table<Named>()({ key: 'id' }),
    project: table<Named>()({ key: 'id' }),
    booked: table<Booked>()({ key: 'id', indexes: { byProject: ['project'] } }),
  },
  mutations: {
    book: mutation({ args: unchecked<Booked[]>(), apply: (tx, rows) => rows.forEach((row) => tx.booked.put(row, { overwrite: true })) }),
    name: mutation({
      args: unchecked<{ person: Named[]; project: Named[] }>(),
      apply: (tx, rows) => (['person', 'project'] as const).forEach((name) => rows[name].forEach((row) => tx[name].put(row, { overwrite: true }))),
    }),
    put: mutation({ args: unchecked<Issue[]>(), apply: (tx, rows) => rows.forEach((row) => tx.issue.put(row, { overwrite: true })) }),
  },
});
