/**
 * Queries that run on the device or on the server, wherever the space is: docs/features/queries.md.
 */
export { query } from '../model/define/query.js';
export type {
  NamedQueryOptions, QueryArgs, QueryContext, QueryName, QueryServerContext, QueryValue,
} from '../model/define/query.js';
export type { QueryOf } from '../model/define/inference.js';
export { openQuery } from '../features/queries/open-query.js';
export type { OpenedQuery, OpenQueryOptions } from '../features/queries/open-query.js';
export { fetchQuery } from '../features/queries/fetch-query.js';
export type { FetchedResult, FetchQueryOptions } from '../features/queries/fetch-query.js';
export type { QueryState } from '../features/queries/machine/live-query.js';
export type { WithQueryArgs } from '../features/queries/query-call.js';
