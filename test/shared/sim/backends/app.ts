/**
 * The app of a run with backends: that of the clients, `coordination`, and what the roles call.
 *
 * - `guarded` writes a note if its author holds the lock of the space `locks`.
 * - `order` takes a slot, which may be taken, and makes a job.
 * - The report `weights` gives each space a number that nearly every commit changes.
 */
import { coordination, enqueue, holds, report } from '@oxbow/sdk/backend';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import type { app } from '../clients/app.js';

export interface Note {
  readonly id: string;
  readonly ticket: string;
  readonly token: number;
}
export interface Order {
  readonly id: string;
  readonly slot: number;
  readonly at?: number;
}

export const WEIGHED = ['booking', 'counter', 'pin', 'purse', 'list', 'note', 'order'] as const;
/** The key of the total. No space has this name. */
export const ALL_SPACES = 'all spaces';

/** The sum of a row's characters does not depend on the order of its fields. */
export const weightOf = (row: unknown): number =>
  Buffer.from(JSON.stringify(row)).reduce((sum, byte) => sum + byte, 0);

/** `lacked`: a table of the clients that this build of the app does not have yet. */
export function withBackends(base: typeof app, lacked?: string) {
  // reason: the roles that run with such a build use none of the clients' tables.
  const tables = Object.fromEntries(Object.entries(base.tables).filter(([name]) => name !== lacked)) as typeof base.tables;
  const added = defineApp({
    name: base.name, version: base.version, minVersion: base.minVersion,
    tables: {
      ...tables, ...coordination.tables,
      note: table<Note>()({ key: 'id' }),
      order: table<Order & { readonly number: string }>()({ key: 'slot' }),
    },
    mutations: {
      ...coordination.mutations,
      guarded: mutation({
        args: unchecked<Note>(),
        spaces: () => ['locks'],
        apply: (tx, note) => tx.note.put(note, { overwrite: true }),
        server: { check: (tx, note) => holds(tx.in('locks'), note) || reject('lock-lost') },
      }),
      order: mutation({
        args: unchecked<Order>(),
        spaces: () => ['jobs'],
        check: (tx, { slot }) => !tx.order.has(slot),
        apply: (tx, order) => tx.order.put({ ...order, number: tx.id() }, { overwrite: true }),
        server: { after: (tx, { id, at }) => enqueue(tx.in('jobs'), 'deliver', { id }, { at }) },
      }),
    },
    reports: {
      weights: report({
        map: (tx, _args, emit, { space }) => {
          for (const row of WEIGHED.flatMap((name): unknown[] => tx[name].all())) {
            emit(space, weightOf(row));
            emit(ALL_SPACES, weightOf(row));
          }
        },
        reduce: (a, b) => a + b,
      }),
    },
  });
  const definitions = new Map([...base.definitions, ...added.definitions]);
  return { ...added, ...(base.access && { access: base.access }), definitions };
}

export type BackendApp = ReturnType<typeof withBackends>;
