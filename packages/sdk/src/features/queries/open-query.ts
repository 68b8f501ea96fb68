/** `openQuery`: a named query whose result is kept current. */
import type { LiveNames } from '../../api/across.js';
import { mustBeFunction, mustBeList } from '../../api/arguments.js';
import type { CallParts } from '../../api/features.js';
import type { Replica } from '../../api/replica.js';
import type { AppDefinition } from '../../model/index.js';
import type { QueryArgs, QueryName, QueryValue } from '../../model/define/query.js';
import { errorMessage, OxbowError, type Value } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { LiveNamedQuery, type QueryState } from './machine/live-query.js';
import { encodedArgs, partsOf, type WithQueryArgs } from './query-call.js';

/** The options of {@link openQuery}. */
export interface OpenQueryOptions {
  /** The names of the spaces, or a live query of them. The server is asked in this order. */
  readonly spaces: readonly string[] | LiveNames;
}

/** What `openQuery` returns. */
export interface OpenedQuery<V> {
  /**
   * Returns the current state, which is the same object until something changes. Don't modify it,
   * because it is shared.
   *
   * Errors: `live-closed`, `query-in-query`.
   */
  get(): QueryState<V>;
  /** Calls `fn` after the state has changed. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void;
  /** Closes the query. A live query that gave the list of spaces stays open. */
  close(): void;
  /** Calls `close` at the end of a block that has declared this with `using`. */
  [Symbol.dispose](): void;
}

const USAGE = "openQuery(replica, name, { spaces: ['a', 'b'], args })";

/**
 * Runs one of the app's named queries and keeps its result up to date. Open spaces are queried on
 * the device, including their pending updates, and the server answers for the rest. It never opens
 * a space.
 *
 * Errors: `query-unknown`, `args-invalid`, `bad-space`, `bad-argument`, `replica-closed`.
 *
 * @example
 * ```ts
 * const thread = openQuery(replica, 'thread', {
 *   spaces: ['talk/2026-11'],
 *   args: { id },
 * });
 * thread.subscribe(() => draw(thread.get().value));
 * ```
 */
export function openQuery<A extends AppDefinition, N extends QueryName<A>>(
  replica: Replica<A>, name: N, options: OpenQueryOptions & WithQueryArgs<QueryArgs<A, N>>,
): OpenedQuery<QueryValue<A, N>>;
export function openQuery(
  replica: Replica<AppDefinition>, name: string,
  options: OpenQueryOptions & { readonly args?: Value },
): OpenedQuery<Value> {
  const parts = partsOf(replica, options, USAGE);
  mustKnowOptions('openQuery', options, { spaces: true, args: true });
  const { app, report } = parts;
  const args = encodedArgs(app, name, options.args);
  const query = new LiveNamedQuery({ app, name, args, report });
  const stopList = followList(query, options.spaces, report);
  let leave: (() => void) | undefined = joinPage(query, parts);
  function close(): void {
    if (leave === undefined) return;
    stopList();
    leave();
    leave = undefined;
  }
  return {
    get: () => {
      if (leave === undefined) throw new OxbowError('live-closed', 'This query was closed. Open another one.');
      return query.get();
    },
    subscribe: (fn) => {
      mustBeFunction(fn, 'query.subscribe(() => …)');
      return query.subscribe(fn);
    },
    close,
    [Symbol.dispose]: close,
  };
}

/** Runs the query, also after the page has returned from the cache, until the result is called. */
export const joinPage = <A extends AppDefinition>(
  query: Pick<LiveNamedQuery, 'join'>, { page }: Pick<CallParts<A>, 'page'>,
): (() => void) => page.ask(({ machine }) => query.join(machine));

/**
 * Gives the query these spaces, until the returned function is called. If a live list fails later,
 * the spaces of its last result stay. Errors: `bad-argument`, `bad-space`.
 */
export function followList(
  query: LiveNamedQuery, list: OpenQueryOptions['spaces'], report: (error: OxbowError) => void,
): () => void {
  const follow = (names: readonly string[]): void => {
    mustBeList(names, USAGE);
    query.follow(names);
  };
  if (!isLive(list)) {
    follow(list);
    return () => undefined;
  }
  follow(list.get());
  return list.subscribe(() => {
    try {
      follow(list.get());
    } catch (cause) {
      const message = `The list of the query '${query.name}' threw: ${errorMessage(cause)}.`;
      report(new OxbowError('listener-failed', message, { cause }));
    }
  });
}

export const isLive = (names: unknown): names is LiveNames => 'subscribe' in Object(names);
