import { cursorMutations, cursorTables } from './cursors.js';
import { jobMutations, jobTables } from './jobs.js';
import { ticketMutations, ticketTables } from './tickets.js';

/**
 * The tables and mutations behind `@oxbow/sdk/backend`. Their names begin with `oxbow`. The server
 * accepts the mutations only with the right `all`, so pages cannot call them.
 *
 * @example
 * defineApp({
 *   name: 'rooms', version: 1,
 *   tables: { ...coordination.tables, booking },
 *   mutations: { ...coordination.mutations, book },
 * });
 */
export const coordination = {
  tables: { ...ticketTables, ...jobTables, ...cursorTables },
  mutations: { ...ticketMutations, ...jobMutations, ...cursorMutations },
};
