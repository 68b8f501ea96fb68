/**
 * `httpQuery`: a named query without a replica. A plain `fetch` would return dates as texts, so a
 * page would render other values on the server than it gets later from `useQuery`.
 */
import type { AppDefinition } from '../../model/index.js';
import type { QueryArgs, QueryName, QueryValue } from '../../model/define/query.js';
import { errorMessage, OxbowError, type Value } from '../../protocol/index.js';
import { applyTypes } from '../../protocol/data/typed-json.js';
import { OWN_ANSWER_HEADER } from '../../protocol/wire/own-answer.js';
import type { WithQueryArgs } from '../queries/query-call.js';
import { exactJson } from '../../protocol/data/exact-json.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';

/** The options of {@link httpQuery}. */
export interface HttpQueryOptions {
  /**
   * Where the server runs, such as `https://shop.example`, or the address to which replicas
   * connect. It must run with `--calls`.
   */
  readonly origin: string;
  /** The token of the user for whom you ask. */
  readonly token: string;
  /** The names of the spaces, or a pattern such as `team/*`. */
  readonly spaces: readonly string[] | string;
  /** A moment in the past, as in `fetchQuery`. */
  readonly at?: Date | number;
  readonly signal?: AbortSignal;
}

/**
 * Runs a query over HTTP and returns its value, which is undefined if there are no spaces. The
 * query must have a `description`.
 *
 * Errors: `query-unavailable` if no Oxbow server answers, the signal's reason, and the route's own
 * codes, such as `token-expired`, `forbidden` and `args-invalid`.
 *
 * @example
 * ```ts
 * const low = await httpQuery(shop, 'low', {
 *   origin,
 *   token,
 *   spaces,
 *   args: { below: 5 },
 * });
 * ```
 */
export function httpQuery<A extends AppDefinition, N extends QueryName<A>>(
  app: A, name: N, options: HttpQueryOptions & WithQueryArgs<QueryArgs<A, N>>,
): Promise<QueryValue<A, N> | undefined>;
export async function httpQuery(
  app: AppDefinition, name: string, options: HttpQueryOptions & { readonly args?: Value },
): Promise<Value> {
  mustKnowOptions('httpQuery', options, {
    origin: true, token: true, spaces: true, args: true, at: true, signal: true,
  });
  const { origin, token, spaces, args, at, signal = null } = options;
  const url = `${origin.replace(/^ws/, 'http').replace(/(\/sync)?\/?$/, '')}/sync/query/${encodeURIComponent(name)}`;
  const unavailable = (cause: unknown): OxbowError => new OxbowError(
    'query-unavailable',
    `Cannot ask the query '${name}' of '${app.name}' at ${url}: ${errorMessage(cause)}. Check that the server runs there with --calls.`,
    { cause },
  );
  const request = {
    method: 'POST', signal,
    headers: { 'Authorization': `Bearer ${token}`, 'Content-Type': 'application/json' },
    body: JSON.stringify({ spaces, args, at: at === undefined ? undefined : Number(at) }),
  };
  let body: Readonly<Record<string, unknown>>;
  try {
    const response = await fetchAgainIfCut(url, request);
    const isJson = response.headers.get('Content-Type')?.startsWith('application/json') === true;
    if (!isJson) {
      await response.body?.cancel();
      throw new Error(`the answer is not JSON, and has the status ${response.status}`);
    }
    body = Object(exactJson(await response.text()));
    if (!response.headers.has(OWN_ANSWER_HEADER) && (!response.ok || 'code' in body)) {
      const said = JSON.stringify(body).slice(0, QUOTED_CHARS_MAX);
      throw new Error(`something other than Oxbow has answered with the status ${response.status} and ${said}`);
    }
  } catch (cause) {
    throw signal?.aborted === true ? cause : unavailable(cause);
  }
  const { code, message, types = [] } = body;
  if (typeof code === 'string') throw new OxbowError(code, String(message));
  if (!('value' in body) || !applyTypes(body, types)) throw unavailable('the answer has no value');
  return body['value'];
}

const QUOTED_CHARS_MAX = 300;
const ATTEMPTS = 3;

/** A server that restarts cuts the connections that `fetch` keeps. A query is safe to repeat. */
async function fetchAgainIfCut(url: string, request: RequestInit): Promise<Response> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await fetch(url, request);
    } catch (error) {
      const isCut = /^(UND_ERR_SOCKET|ECONNRESET|EPIPE)$/.test(Object(error).cause?.code);
      if (!isCut || attempt === ATTEMPTS) throw error;
    }
  }
}
