/** Requests that a server answers before it has read their bodies, one for each way to do so. */
export type Refusal = readonly [what: string, line: string, headers: Readonly<Record<string, string>>, status: number];

const UPGRADE = { connection: 'upgrade', upgrade: 'websocket' };
const LONG = 'x'.repeat(7_000);

/** Send each with a valid token, as JSON, and with more than 1 MiB. */
export const REFUSALS: readonly Refusal[] = [
  ['a call with a bad token', 'POST /sync/call/note', { authorization: 'Bearer' }, 401],
  ['too large a call', 'POST /sync/call/note', {}, 413],
  ['an unknown query', 'POST /sync/query/none', {}, 404],
  ['a form for MCP', 'POST /sync/mcp', { 'content-type': 'text/plain' }, 415],
  ['a preflight', 'OPTIONS /sync/mcp', {}, 204],
  ['a request for the OpenAPI document', 'HEAD /sync/openapi.json', {}, 200],
  ['a preflight for a file', 'OPTIONS /sync/files/a', {}, 204],
  ['an upload from a foreign page', 'POST /sync/files/a', { origin: 'https://other.example' }, 403],
  ['an unknown path', 'POST /sync/none', {}, 405],
  ['a handshake', 'POST /sync', { ...UPGRADE, 'sec-websocket-protocol': 'oxbow' }, 400],
  ['a request with too many headers', 'POST /sync/mcp', { a: LONG, b: LONG, c: LONG }, 400],
];
