/** The next release of the app with cards. It adds a table, so its rollback removes one. */
import { defineApp, table } from '@oxbow/sdk/internal';
import app from './cards-server.js';

const added = defineApp({
  name: app.name, version: 2, tables: { ...app.tables, label: table<{ id: string }>()({ key: 'id' }) }, mutations: {},
});

export default { ...app, version: added.version, tables: added.tables, shapes: added.shapes, Tx: added.Tx };
