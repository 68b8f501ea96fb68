import { defineApp } from '@oxbow/sdk';
import { textMutation, textTable } from '@oxbow/sdk/text';

const tables = { body: textTable() };

export const app = defineApp({
  name: 'text', version: 1, tables,
  mutations: { write: textMutation<typeof tables>()({ table: 'body', allow: () => true }) },
});
