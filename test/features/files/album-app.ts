/** An app whose rows name files. */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';

interface Page {
  readonly id: string;
  readonly photo?: string;
}

export const album = defineApp({
  name: 'album',
  version: 1,
  files: {},
  tables: { page: table<Page>()({ key: 'id' }) },
  mutations: {
    put: mutation({
      args: unchecked<Page>(), apply: (tx, page) => tx.page.put(page, { overwrite: true }),
      server: { authorize: () => true },
    }),
    /** Rejected if the page exists. */
    begin: mutation({
      args: unchecked<Page>(),
      check: (tx, { id }) => !tx.page.has(id) || reject('taken'),
      apply: (tx, page) => tx.page.put(page, { overwrite: true }),
      server: { authorize: () => true },
    }),
    /** Puts the page into another space. */
    send: mutation({
      args: unchecked<{ to: string; page: Page }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, page }) => tx.in(to).page.put(page, { overwrite: true }),
      server: { authorize: () => true },
    }),
    remove: mutation({
      args: unchecked<string>(), apply: (tx, id) => void tx.page.delete(id),
      server: { authorize: () => true },
    }),
  },
  access: {
    tables: ['page'],
    from: (space) => space,
    right: (tx, user) => (tx.page.has(`member ${user}`) ? 'rw' : undefined),
  },
});

export type Album = typeof album;
