/** `fetchQuery`: one result of a named query, from the server. */
import { mustBeList } from '../../api/arguments.js';
import type { Replica } from '../../api/replica.js';
import type { Waiting } from '../../host/closing.js';
import type { AppDefinition } from '../../model/index.js';
import type { QueryArgs, QueryName, QueryValue } from '../../model/define/query.js';
import { reduceParts } from '../../model/run/named-query.js';
import { OxbowError, type Value } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { momentOf } from '../multi-space/past.js';
import { FetchedQuery } from './machine/fetched-query.js';
import { spacesNamed } from './machine/space-names.js';
import { joinPage } from './open-query.js';
import { encodedArgs, partsOf, type WithQueryArgs } from './query-call.js';

/** The options of {@link fetchQuery}. */
export interface FetchQueryOptions extends Waiting {
  /** The names of the spaces to query. */
  readonly spaces: readonly string[];
  /**
   * A moment in the past to query: a receipt's `timestamp`, a date, or milliseconds since 1970. The
   * server must keep history (`oxbow serve --history 30d`). By default, each space is queried as it
   * is now.
   */
  readonly at?: Date | number;
  /** The call fails with `query-unavailable` if no space answers for this long. Default: 10,000. */
  readonly timeoutMs?: number;
}

/** What `fetchQuery` returns. */
export interface FetchedResult<V> {
  /** The results of all spaces, combined. Undefined if the list of spaces is empty. */
  readonly value: V | undefined;
  /** The result of each space, in the order of the list. */
  readonly parts: ReadonlyMap<string, V>;
}

const USAGE = "fetchQuery(replica, name, { spaces: ['a', 'b'], args })";

/**
 * Asks the server to run one of the app's named queries once, even for spaces that are open. For
 * each space, this is a linearizable read of the committed rows. The call rejects if any space
 * gives no result.
 *
 * Errors: `forbidden`, `query-unknown`, `args-invalid`, `query-failed`, `query-too-large`,
 * `query-too-slow`, `query-unavailable`, `server-outdated`, `bad-space`, `bad-argument`,
 * `replica-closed`, or the signal's reason. With `at`, it can also reject with `history-off`,
 * `history-missing`, `date-wrong` or `bad-moment`.
 *
 * @example
 * ```ts
 * const { value } = await fetchQuery(replica, 'thread', {
 *   spaces: ['talk/11'],
 *   args: { id },
 * });
 * ```
 */
export function fetchQuery<A extends AppDefinition, N extends QueryName<A>>(
  replica: Replica<A>, name: N, options: FetchQueryOptions & WithQueryArgs<QueryArgs<A, N>>,
): Promise<FetchedResult<QueryValue<A, N>>>;
export async function fetchQuery(
  replica: Replica<AppDefinition>, name: string,
  options: FetchQueryOptions & { readonly args?: Value },
): Promise<FetchedResult<Value>> {
  const call = partsOf(replica, options, USAGE);
  mustKnowOptions('fetchQuery', options, {
    spaces: true, args: true, at: true, timeoutMs: true, signal: true,
  });
  const { app, clock, closing } = call;
  const { timeoutMs = 10_000, signal } = options;
  if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0)) {
    throw new OxbowError('bad-argument', `Expected 0 or more as timeoutMs. Write: ${USAGE}.`);
  }
  mustBeList(options.spaces, USAGE);
  const spaces = spacesNamed(options.spaces);
  const args = encodedArgs(app, name, options.args);
  if (options.at !== undefined && !(Number(options.at) >= 0)) {
    throw new OxbowError('bad-moment', 'Give `at` a timestamp or a valid date. For the present, leave it out.');
  }
  const at = options.at === undefined ? undefined : momentOf(options.at);

  const parts = await closing.race<ReadonlyMap<string, Value>>((resolve, reject) => {
    let cancelTimer = (): void => undefined;
    const progress = (): void => {
      cancelTimer();
      if (timeoutMs < Infinity) cancelTimer = clock.after(timeoutMs, () => reject(unavailable()));
    };
    const query = new FetchedQuery({
      name, args, at, spaces, progress,
      done: (result) => (result instanceof OxbowError ? reject(result) : resolve(result)),
    });
    const unavailable = (): OxbowError => {
      const { awaited, obstacle } = query;
      if (obstacle?.code === 'forbidden') return new OxbowError(obstacle.code, obstacle.message);
      const why = obstacle === undefined ? 'Try again.' : `${obstacle.code}: ${obstacle.message}`;
      const message = `The query '${name}' got no answer for '${awaited}' within ${timeoutMs} ms. ${why}`;
      return new OxbowError('query-unavailable', message);
    };
    progress();
    const leave = joinPage(query, call);
    return () => {
      cancelTimer();
      leave();
    };
  }, { signal });
  return { value: reduceParts(app, name, [...parts.values()]), parts };
}
