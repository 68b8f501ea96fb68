/** `@oxbow/sdk/queries/react`: a named query for a component. */
import { useLayoutEffect, useMemo, useSyncExternalStore } from 'react';
import { mustBeList } from '../api/arguments.js';
import { INSIDES } from '../api/insides.js';
import type { Replica } from '../api/replica.js';
import { LiveNamedQuery, type QueryState } from '../features/queries/machine/live-query.js';
import {
  followList, isLive, joinPage, type OpenQueryOptions,
} from '../features/queries/open-query.js';
import { encodedArgs, type WithQueryArgs } from '../features/queries/query-call.js';
import type { AppDefinition } from '../model/index.js';
import type { QueryArgs, QueryName, QueryValue } from '../model/define/query.js';
import { OxbowError, type Value } from '../protocol/index.js';
import { encodeValue } from '../protocol/data/value.js';
import { useOpened, type Opening } from './opened.js';
import { NEVER, unlessClosed, type Store } from './store.js';

export interface UseQueryOptions<V> extends OpenQueryOptions {
  /**
   * The value that is rendered on a server and at hydration. It stays on the screen until the
   * spaces have answered.
   */
  readonly server?: V | undefined;
}

type Spaces = OpenQueryOptions['spaces'];

/** `spaces` is undefined if there is no query that could follow them. */
interface QueryStore extends Store<QueryState<Value> | undefined> {
  readonly follow?: (spaces: Spaces) => () => void;
}

const NO_QUERY: QueryStore = { get: () => undefined, subscribe: NEVER };
const NO_PARTS: ReadonlyMap<string, Value> = new Map();

/**
 * `openQuery` for a component, which does not suspend for the answers. `spaces` and `args` may be
 * new objects in each render. Invalid arguments, such as a text that is too long, do not throw:
 * they are in `error`. Errors: `query-unknown`, `bad-space`, `bad-argument`.
 *
 * @example
 * const { value = [], loading } = useQuery(replica, 'search', { spaces: months, args: { text } });
 */
export function useQuery<A extends AppDefinition, N extends QueryName<A>>(
  replica: Opening<Replica<A>>, name: N,
  options: UseQueryOptions<NoInfer<QueryValue<A, N>>> & WithQueryArgs<QueryArgs<A, N>>,
): QueryState<QueryValue<A, N>>;
export function useQuery(
  replica: Opening<Replica<AppDefinition>>, name: string,
  { spaces, args, server }: UseQueryOptions<Value> & { readonly args?: Value },
): QueryState<Value> {
  const opened = useOpened(replica);
  const { json, meta } = encodeValue(args);
  const list = useMemo(() => spaces, [isLive(spaces) ? spaces : JSON.stringify(spaces)]);
  const store = useMemo(
    () => (opened === undefined ? NO_QUERY : storeFor(opened, name, args, list)),
    [opened, name, json, meta]);
  useLayoutEffect(() => store.follow?.(list), [store, list]);
  const state = useSyncExternalStore(store.subscribe, store.get, NO_QUERY.get);
  return useMemo(() => {
    if (state === undefined) return { ...allMissing(list), value: server };
    // Half of the spaces would show less than the server has rendered.
    const isEarly = server !== undefined && !answered.has(store) && state.missing.length > 0 &&
      (state.loading || (state.parts.size === 0 && state.error === undefined));
    if (isEarly) return { ...state, value: server };
    answered.add(store);
    return state;
  }, [state, store, list, server]);
}

/** The stores that have replaced the value from the server. */
const answered = new WeakSet<QueryStore>();

/** The query runs only while React is subscribed, so a render that is thrown away costs nothing. */
function storeFor(
  replica: Replica<AppDefinition>, name: string, args: Value, spaces: Spaces,
): QueryStore {
  const parts = replica[INSIDES];
  const { app, report } = parts;
  let query: LiveNamedQuery;
  try {
    query = new LiveNamedQuery({ app, name, report, args: encodedArgs(app, name, args) });
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code !== 'args-invalid') throw error;
    const state = { ...allMissing(spaces), loading: false, error, stalled: () => error };
    return { get: () => state, subscribe: NEVER };
  }
  query.follow(namesOf(spaces));
  query.peek(parts.page.present.machine);
  return {
    get: () => query.get(),
    subscribe: (fn) => {
      const [leave, stop] = [joinPage(query, parts), query.subscribe(fn)];
      return () => {
        stop();
        leave();
      };
    },
    follow: (list) => unlessClosed(() => followList(query, list, report), NEVER),
  };
}

function namesOf(spaces: Spaces): readonly string[] {
  const names = isLive(spaces) ? unlessClosed(() => spaces.get(), () => []) : spaces;
  mustBeList(names, "useQuery(replica, name, { spaces: ['a', 'b'], args })");
  return names;
}

function allMissing(spaces: Spaces): QueryState<Value> {
  const missing = [...new Set(namesOf(spaces))];
  return {
    value: undefined, parts: NO_PARTS, missing, loading: missing.length > 0, error: undefined,
    stalled: () => undefined,
  };
}
