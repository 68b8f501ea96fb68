/** An app whose rights come from rows: `{a}` has the members, and `{a}/…` the notes of a site. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

export interface Member {
  readonly id: string;
  /** `throws` and `nonsense` make the rule fail. */
  readonly right: 'r' | 'w' | 'rw' | 'throws' | 'nonsense';
}

interface Change {
  readonly site: string;
  readonly user: string;
  /** Missing: the user is removed. */
  readonly right?: Member['right'];
}

export const membersApp = defineApp({
  name: 'test',
  version: 1,
  tables: {
    member: table<Member>()({ key: 'id' }),
    ban: table<{ readonly id: string; readonly user: string }>()({
      key: 'id', indexes: { byUser: ['user'] },
    }),
    note: table<{ readonly id: string; readonly text: string }>()({ key: 'id' }),
  },
  mutations: {
    member: mutation({
      args: unchecked<Change>(),
      spaces: ({ site }) => [site],
      apply: (tx, { site, user, right }) => {
        if (right === undefined) tx.in(site).member.delete(user);
        else tx.in(site).member.put({ id: user, right }, { overwrite: true });
      },
      server: { authorize: () => true },
    }),
    ban: mutation({
      args: unchecked<string>(),
      apply: (tx, user) => tx.ban.put({ id: tx.id(), user }),
      server: { authorize: () => true },
    }),
    note: mutation({
      args: unchecked<{ readonly id: string; readonly text?: string }>(),
      apply: (tx, { id, text = '' }) => tx.note.put({ id, text }, { overwrite: true }),
    }),
    noteIn: mutation({
      args: unchecked<{ readonly id: string; readonly space: string }>(),
      spaces: ({ space }) => [space],
      apply: (tx, { id, space }) => tx.in(space).note.put({ id, text: '' }, { overwrite: true }),
    }),
  },
  access: {
    tables: ['member', 'ban'],
    from: (space) => (space === '{stray}' ? '{a}' : space.split('/')[0] ?? ''),
    right: (tx, user) => {
      if (!tx.ban.index('byUser').get(user).none()) return undefined;
      const right = tx.member.get(user)?.right;
      if (right === 'throws') throw new Error('a secret of the rule');
      // reason: a rule in plain JavaScript may return anything.
      return right as 'rw' | undefined;
    },
  },
});
