/** The app of all customers: small rows, and pages with long texts and a word index. */
import { report } from '@oxbow/sdk/backend';
import { defineApp, mutation, table, unchecked, words } from '@oxbow/sdk/internal';
import { query } from '@oxbow/sdk/queries';

interface Item {
  readonly id: string;
  readonly v: string;
}

export const app = defineApp({
  name: 'bench', version: 1, files: {},
  tables: {
    item: table<Item>()({ key: 'id' }),
    page: table<Item>()({ key: 'id', indexes: { byWord: [words('v')] } }),
  },
  mutations: {
    put: mutation({ args: unchecked<Item>(), apply: (tx, { id, v }) => tx.item.put({ id, v }, { overwrite: true }) }),
    archive: mutation({
      args: unchecked<number>(),
      apply: () => undefined,
      server: {
        after: (tx, rows) => {
          const word = (): string => Math.floor(20_000 ** tx.random()).toString(36);
          for (let n = 0; n < rows; n++) tx.page.put({ id: `${n}`, v: Array.from({ length: 40 }, word).join(' ') }, { overwrite: true });
        },
      },
    }),
    propose: mutation({
      args: unchecked<Item & { readonly title: string }>(),
      apply: (tx, { id, v }) => tx.page.put({ id, v }, { overwrite: true }),
      server: { check: (tx, { title }) => tx.page.index('byWord').search(title).none() },
    }),
  },
  queries: {
    search: query({
      args: unchecked<string>(),
      run: (tx, text) => tx.page.index('byWord').search(text).limit(5).all(),
    }),
  },
  reports: {
    lengths: report({
      args: unchecked<number>(),
      map: (tx, modulus, emit) => {
        for (const { v } of tx.item.scan().limit(150_000)) emit(`${v.length % modulus}`, 1);
      },
      reduce: (a, b) => a + b,
    }),
  },
});

export default app;
