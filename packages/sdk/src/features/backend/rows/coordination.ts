import { cursorMutations, cursorTables } from './cursors.js';
import { jobMutations, jobTables } from './jobs.js';
import { ticketMutations, ticketTables } from './tickets.js';

/**
 * The tables and mutations that `@oxbow/sdk/backend` needs in your app. Their names start with
 * `oxbow`. The server accepts these mutations only from clients with the right `all`, so web pages
 * cannot call them.
 *
 * @example
 * ```ts
 * defineApp({
 *   name: 'rooms',
 *   version: 1,
 *   tables: { ...coordination.tables, booking },
 *   mutations: { ...coordination.mutations, book },
 * });
 * ```
 */
export const coordination = {
  tables: { ...ticketTables, ...jobTables, ...cursorTables },
  mutations: { ...ticketMutations, ...jobMutations, ...cursorMutations },
};
