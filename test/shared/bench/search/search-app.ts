import { defineApp, mutation, table, unchecked, words } from '@oxbow/sdk';

export interface Page {
  readonly id: string;
  readonly title: string;
  readonly body?: string;
}

export const app = defineApp({
  name: 'wiki', version: 1,
  tables: { page: table<Page>()({ key: 'id', indexes: { byWord: [words({ title: 10, body: 1 })] } }) },
  mutations: { put: mutation({ args: unchecked<Page[]>(), apply: (tx, pages) => pages.forEach((page) => tx.page.put(page, { overwrite: true })) }) },
});
