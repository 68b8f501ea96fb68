/** For programs that use the HTTP API of a server instead of a replica: docs/backend/calls.md. */
export { httpQuery, type HttpQueryOptions } from '../features/calls/http-query.js';
