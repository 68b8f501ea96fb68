/** A small app with everything that reads from a server in parts. */
import { coordination, report } from '@oxbow/sdk/backend';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import type { Space } from '@oxbow/sdk/node';
import { query } from '@oxbow/sdk/queries';
import { expect } from 'vitest';
import { PATIENT } from '../../shared/stage/stage.js';

const sum = (a: number, b: number): number => a + b;

export const app = defineApp({
  name: 'set-back', version: 1,
  tables: { ...coordination.tables, note: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    ...coordination.mutations,
    add: mutation({
      args: unchecked<string>(), apply: (tx, id) => tx.note.put({ id }, { overwrite: true }),
      server: { authorize: () => true },
    }),
  },
  access: { tables: ['note'], from: (space) => space, right: (tx, user) => (tx.note.has(`invite ${user}`) ? 'rw' : undefined) },
  queries: { count: query({ run: (tx) => tx.note.all().length, reduce: sum }) },
  reports: { count: report({ map: (tx, _, emit) => emit('notes', tx.note.all().length), reduce: sum }) },
});

type Notes = Space<typeof app>;

export async function add(space: Notes, ...ids: readonly string[]): Promise<void> {
  for (const id of ids) await space.mutate.add(id).until('decided');
}

export const notesIn = (space: Notes): string[] => space.query((tx) => tx.note.all().map(({ id }) => id));

export const lostIn = ({ conflicts }: Notes): unknown[] =>
  conflicts.filter(({ outcome }) => outcome.kind === 'rolled-back').map(({ args }) => args);

export const untilStalled = (space: Pick<Notes, 'health'>): Promise<void> =>
  expect.poll(() => space.health.stalled?.code, PATIENT).toBe('history-ahead');
