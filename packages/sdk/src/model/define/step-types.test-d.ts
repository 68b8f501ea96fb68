/** Tests of the types of `migrate`, `upgrade` and `inverse`. */
import { expectTypeOf } from 'vitest';
import * as z from 'zod';
import { defineApp, mutation, table, unchecked } from '../index.js';
import type { ArgsOf, Inverse, MutationName } from '../index.js';

interface Task { readonly id: string; readonly rank: number; readonly state: 'open' | 'done' }
const Task = z.object({ id: z.string(), rank: z.number(), state: z.enum(['open', 'done']) });
const tasks = table<Task>();

export const correctSteps = (version: number, loose: Record<number, () => object>): void => {
  tasks({ key: 'id', migrate: { 2: ({ done, ...row }: { done: boolean }) => ({ ...row, state: done ? 'done' : 'open' }) } });
  tasks({ key: 'id', migrate: { 2: (row: { place: number }) => ({ ...row, rank: row.place }) } });
  tasks({ key: 'id', migrate: { 2: (row: Task) => ({ ...row, forOldPages: true }) } });
  tasks({ key: 'id', migrate: { 9: () => ({ rank: 'high' }), 10: () => ({ rank: 1 }) } });
  tasks({ key: 'id', migrate: { 2: (row) => row } });
  tasks({ key: 'id', migrate: { 2: (row) => ({ ...Object(row), rank: 1 }) } });
  tasks({ key: 'id', migrate: { 2: (row: Record<string, unknown>) => ({ ...row, rank: row['place'] }) } });
  tasks({ key: 'id', migrate: version === 1 ? {} : { 2: (row: Task) => row } });
  tasks({ key: 'id', migrate: loose });
  table({ schema: Task, key: 'id', migrate: { 2: (row: { id: string }) => ({ ...row, rank: 0 }) } });
};

export const wrongSteps = (): void => {
  // @ts-expect-error reason: a field of another kind.
  tasks({ key: 'id', migrate: { 2: (row: Task) => ({ ...row, rank: 'high' }) } });
  // @ts-expect-error reason: a field with a wrong name.
  tasks({ key: 'id', migrate: { 2: (row: { id: string }) => ({ ...row, rnak: 1 }) } });
  // @ts-expect-error reason: no row at all.
  tasks({ key: 'id', migrate: { 2: () => {} } });
  // @ts-expect-error reason: the last step is wrong.
  tasks({ key: 'id', migrate: { 9: () => ({ rank: 1 }), 10: () => ({ rank: 'high' }) } });
  // @ts-expect-error reason: the schema gives the type.
  table({ schema: Task, key: 'id', migrate: { 2: () => ({ rank: 'high' }) } });
};

const tables = { task: tasks({ key: 'id' }) };
const apply = (): void => undefined;
const args = unchecked<Task>();
const anyCall = (): Inverse => ({ name: 'add' });
const apart = mutation<typeof tables>()({ apply, inverse: () => ({ name: 'add' }) });

export const app = defineApp({
  name: 'tasks', version: 3, tables,
  mutations: {
    apart,
    ...{ spread: apart },
    add: mutation({
      args, apply, version: 3,
      upgrade: { 1: () => ({ level: 'high' }), 2: (old: { level: string }) => ({ ...old, rank: 1 }) },
      inverse: ({ id, rank }) => (rank > 0 ? { name: 'spread' } : { name: 'loose', args: { id } }),
    }),
    loose: mutation({ args, apply, version: 2, upgrade: { 1: (old) => old }, inverse: anyCall }),
    wrong: mutation({
      args, apply, version: 2,
      // @ts-expect-error reason: these are not the arguments.
      upgrade: { 1: () => ({ level: 1 }) },
    }),
    lost: mutation({
      args, apply,
      // @ts-expect-error reason: no such mutation.
      inverse: ({ id }) => ({ name: 'remove', args: { id } }),
    }),
  },
});
expectTypeOf<MutationName<typeof app>>()
  .toEqualTypeOf<'apart' | 'spread' | 'add' | 'loose' | 'wrong' | 'lost'>();
expectTypeOf<ArgsOf<typeof app, 'add'>>().toEqualTypeOf<Task>();

// @ts-expect-error reason: a mutation in a module of its own is checked, too.
mutation<typeof tables>()({ args, apply, version: 2, upgrade: { 1: () => ({ rank: 'high' }) } });
