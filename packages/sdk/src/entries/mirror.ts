/**
 * Mirrors tables of your own PostgreSQL database to the devices, and theirs to the database.
 * A page that imports only `mirrored` loads none of the rest.
 */
export { mirrored } from '../features/mirror/base/mirrored.js';
export { mirror } from '../features/mirror/mirror.js';
export { mirrorSql } from '../features/mirror/base/install.js';
export { mirrorStatus } from '../features/mirror/base/status.js';
export type { MirrorFailure, MirrorStatus } from '../features/mirror/base/status.js';
export type {
  InstallOptions, MirrorOptions, ParentTable, ReadTable, WriteTable,
} from '../features/mirror/base/options.js';
export type { Pool, PoolClient, SqlResult } from '../features/mirror/base/database.js';
// The result of `mirrored` mentions these, so an app's declarations must be able to name them.
export type { Part } from '../features/mirror/base/mirrored.js';
export type { CountRow, TicketRow } from '../features/backend/rows/tickets.js';
