/**
 * The third app with which released builds have written data. It has files, jobs, locks, rights
 * from rows and presence, which came with version 0.3. Never change it, because that data must
 * still fit.
 */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { coordination, enqueue } from '@oxbow/sdk/backend';

export interface Note {
  readonly id: string;
  /** The id of a file. */
  readonly photo: string | null;
  readonly day: Date;
}

export const office = defineApp({
  name: 'office',
  version: 1,
  files: {},
  presence: unchecked<{ readonly reading: string }>(),
  tables: {
    ...coordination.tables,
    member: table<{ readonly id: string; readonly right: 'r' | 'rw' }>()({ key: 'id' }),
    note: table<Note>()({ key: 'id' }),
  },
  mutations: {
    ...coordination.mutations,
    write: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note) }),
    mail: mutation({
      args: unchecked<{ readonly to: string }>(),
      spaces: () => ['jobs/mail'],
      apply: () => undefined,
      server: { after: (tx, { to }) => enqueue(tx.in('jobs/mail'), 'mail', { to }) },
    }),
  },
  access: {
    tables: ['member'],
    from: (space) => space.split('/')[0] ?? space,
    right: (tx, user) => tx.member.get(user)?.right,
  },
});

export default office;
