/** `@oxbow/sdk/queries/react`: a named query for a component. */
import { useLayoutEffect, useMemo, useSyncExternalStore } from 'react';
import { mustBeList } from '../api/arguments.js';
import { INSIDES } from '../api/insides.js';
import type { Replica } from '../api/replica.js';
import { LiveNamedQuery, type QueryState } from '../features/queries/machine/live-query.js';
import { spacesNamed } from '../features/queries/machine/space-names.js';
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

/** The options of {@link useQuery}. */
export interface UseQueryOptions<V> extends OpenQueryOptions {
  /**
   * The value that is rendered on a server and at hydration. It stays on the screen until the
   * spaces have answered.
   */
  readonly server?: V | undefined;
}

type Spaces = OpenQueryOptions['spaces'];

/** Without a query, a store has only `get` and `subscribe`. */
interface QueryStore extends Store<QueryState<Value> | undefined> {
  readonly follow?: (spaces: Spaces) => () => void;
  /** True until the state first shows as much as the value from the server. */
  readonly isEarly?: (state: QueryState<Value>) => boolean;
}

const NO_QUERY: QueryStore = { get: () => undefined, subscribe: NEVER };
const NO_PARTS: ReadonlyMap<string, Value> = new Map();

/**
 * Runs a named query in a component, like `openQuery`. The component doesn't suspend while it waits
 * for answers, and you can pass new `spaces` and `args` objects in each render. Invalid arguments
 * and space names show up in `error` instead of being thrown.
 *
 * Errors: `query-unknown`, `bad-argument`.
 *
 * @example
 * ```tsx
 * const { value = [], loading } = useQuery(replica, 'search', {
 *   spaces: months,
 *   args: { text },
 * });
 * ```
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
  const call = `${name} ${json} ${meta}`;
  const { list, badName } = useMemo(
    () => checked(spaces), [isLive(spaces) ? spaces : JSON.stringify(spaces)]);
  // The page keeps passing the server's value when the user types other arguments.
  const serverText = useMemo(() => encodeValue(server).json, [server]);
  const isServed = useMemo(() => call, [serverText]) === call && server !== undefined;
  const store = useMemo(
    () => (opened === undefined ? NO_QUERY : storeFor(opened, { name, args, list, isServed })),
    [opened, call]);
  useLayoutEffect(() => store.follow?.(list), [store, list]);
  const state = useSyncExternalStore(store.subscribe, store.get, NO_QUERY.get);
  return useMemo(() => {
    if (badName !== undefined) return refusedWith(badName, spaces);
    if (state === undefined) return { ...allMissing(list), value: isServed ? server : undefined };
    return isServed && store.isEarly?.(state) === true ? { ...state, value: server } : state;
  }, [state, store, list, isServed, serverText]);
}

/** Names often come from the address of the page, so a bad one must not throw. */
function checked(spaces: Spaces): { readonly list: Spaces; readonly badName?: OxbowError } {
  const names = namesOf(spaces);
  try {
    spacesNamed(names);
    return { list: spaces };
  } catch (badName) {
    if (!(badName instanceof OxbowError)) throw badName;
    return { list: [], badName };
  }
}

interface Call {
  readonly name: string;
  readonly args: Value;
  readonly list: Spaces;
  /** True if the page shows a value from the server at first. */
  readonly isServed: boolean;
}

/** The query runs only while React is subscribed, so a render that is thrown away costs nothing. */
function storeFor(
  replica: Replica<AppDefinition>, { name, args, list: spaces, isServed }: Call,
): QueryStore {
  const parts = replica[INSIDES];
  const { app, report } = parts;
  let query: LiveNamedQuery;
  try {
    const call = { app, name, report, args: encodedArgs(app, name, args) };
    query = new LiveNamedQuery({ ...call, startsAtServer: isServed });
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code !== 'args-invalid') throw error;
    const state = refusedWith(error, spaces);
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
    isEarly: ({ missing, loading, parts: { size }, error }) => (query.startsAtServer &&=
      missing.length > 0 && (loading || (size === 0 && error === undefined))),
  };
}

function namesOf(spaces: Spaces): readonly string[] {
  const names = isLive(spaces) ? unlessClosed(() => spaces.get(), () => []) : spaces;
  mustBeList(names, "useQuery(replica, name, { spaces: ['a', 'b'], args })");
  return names;
}

const refusedWith = (error: OxbowError, spaces: Spaces): QueryState<Value> =>
  ({ ...allMissing(spaces), loading: false, error, stalled: () => error });

function allMissing(spaces: Spaces): QueryState<Value> {
  const missing = [...new Set(namesOf(spaces))];
  return {
    value: undefined, parts: NO_PARTS, missing, loading: missing.length > 0, error: undefined,
    stalled: () => undefined,
  };
}
