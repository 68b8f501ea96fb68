/** A wiki with a space for each page. One update can write many pages, which fills it quickly. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';

export const PAGES_PER_UPDATE = 32;

export const textOf = (id: string, page: string): string =>
  `The ${id} of ${page}. ${'Lorem ipsum dolor sit amet. '.repeat(20)}`;

export const wikiApp = defineApp({
  name: 'wiki',
  version: 1,
  tables: { block: table<{ id: string; text: string }>()({ key: 'id' }) },
  mutations: {
    write: mutation({
      args: unchecked<{ id: string; pages: readonly string[] }>(),
      spaces: ({ pages }) => pages,
      apply: (tx, { id, pages }) => {
        for (const page of pages) tx.in(page).block.put({ id, text: textOf(id, page) }, { overwrite: true });
      },
    }),
  },
});
