/** A release of the app with cards that has changed their key, and so could no longer find them. */
import { defineApp, table } from '@oxbow/sdk/internal';
import { app } from './cards-app.js';

const card = table<{ id: string; title: string }>()({ key: 'title' });

export default defineApp({ name: app.name, version: 2, tables: { ...app.tables, card }, mutations: {} });
