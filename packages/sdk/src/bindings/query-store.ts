/** A named query as a store, and the rules for the value that a page got with its HTML. */
import { mustBeList } from '../api/arguments.js';
import { INSIDES } from '../api/insides.js';
import type { Replica } from '../api/replica.js';
import { LiveNamedQuery, type QueryState } from '../features/queries/machine/live-query.js';
import { spacesNamed } from '../features/queries/machine/space-names.js';
import {
  followList, isLive, joinPage, type OpenQueryOptions,
} from '../features/queries/open-query.js';
import { encodedArgs } from '../features/queries/query-call.js';
import { atNextSignOut, type Withdrawal } from '../host/withdrawal.js';
import type { AppDefinition } from '../model/index.js';
import { OxbowError, type Value } from '../protocol/index.js';
import { encodeValue } from '../protocol/data/value.js';
import { NEVER, NOTHING, unlessClosed, untilWithdrawn, type Store } from './store.js';

/** The options of `useQuery`. */
export interface UseQueryOptions<V> extends OpenQueryOptions {
  /**
   * The value that is rendered on a server and at hydration. It stays on the screen until the
   * spaces have answered. If no server answers soon, it gives way to the rows of the open spaces.
   */
  readonly server?: V | undefined;
}

export type AnyQueryOptions = UseQueryOptions<Value> & { readonly args?: Value };
type Spaces = OpenQueryOptions['spaces'];

export interface QueryStore extends Store<QueryState<Value> | undefined> {
  readonly follow: (spaces: Spaces) => () => void;
  /** True until the state first shows as much as the value from the server. */
  readonly isEarly?: (state: QueryState<Value>, isServed: boolean) => boolean;
}

interface CheckedSpaces {
  readonly list: Spaces;
  /** The state to show if a name is invalid. */
  readonly refusal?: QueryState<Value>;
}

interface Call {
  readonly name: string;
  readonly args: Value;
  readonly list: Spaces;
  /** True if the page shows a value from the server at first. */
  readonly isServed: boolean;
}

const NO_PARTS: ReadonlyMap<string, Value> = new Map();

/** The same text for equal values. */
export function keyOf(value: Value): string {
  const { json, meta } = encodeValue(value);
  return `${json} ${meta}`;
}

export const listKeyOf = (spaces: Spaces): unknown =>
  (isLive(spaces) ? spaces : JSON.stringify(spaces));

/** A framework may mount a route again after a sign-out, with the props that it had before. */
const signOutsByValue = new WeakMap<object, Withdrawal>();

/**
 * A page keeps passing the server's value when the user types other arguments, picks other spaces
 * or signs out. So the value counts only for the question and the replica that it was first seen
 * with.
 */
export class ServedValue {
  /** The first sign-out after the value arrived, which may come before any replica has. */
  readonly signOut: Withdrawal;
  readonly #value: Value;
  readonly #question: string;
  #replica: Replica<AppDefinition> | undefined;

  constructor(name: string, options: AnyQueryOptions) {
    this.#value = options.server;
    this.#question = questionOf(name, options);
    const identity: object = Object(options.server);
    this.signOut = signOutsByValue.get(identity) ?? atNextSignOut();
    signOutsByValue.set(identity, this.signOut);
  }

  valueFor(
    replica: Replica<AppDefinition> | undefined, name: string, options: AnyQueryOptions,
  ): Value {
    if (this.#value === undefined || this.signOut.hasBegun) return undefined;
    const first = this.#replica ??= replica;
    const isOver = (replica ?? first) !== first || first?.[INSIDES].closing.isOpen === false;
    return isOver || questionOf(name, options) !== this.#question ? undefined : this.#value;
  }
}

const questionOf = (name: string, { args, spaces }: AnyQueryOptions): string =>
  JSON.stringify([name, keyOf(args), namesOf(spaces)]);

/** Names often come from the address of the page, so a bad one must not throw. */
export function checked(spaces: Spaces): CheckedSpaces {
  const names = namesOf(spaces);
  try {
    spacesNamed(names);
    return { list: spaces };
  } catch (badName) {
    if (!(badName instanceof OxbowError)) throw badName;
    return { list: [], refusal: refusedWith(badName, spaces) };
  }
}

/** The query runs only while it has a subscriber, so a render that is thrown away costs nothing. */
export function queryStore(
  replica: Replica<AppDefinition> | undefined, { name, args, list: spaces, isServed }: Call,
): QueryStore {
  if (replica === undefined) return { ...NOTHING, follow: NEVER };
  const parts = replica[INSIDES];
  const { app, report, closing } = parts;
  let query: LiveNamedQuery;
  try {
    const call = { app, name, report, args: encodedArgs(app, name, args) };
    query = new LiveNamedQuery({ ...call, startsAtServer: isServed });
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code !== 'args-invalid') throw error;
    const state = refusedWith(error, spaces);
    return { get: () => state, subscribe: NEVER, follow: NEVER };
  }
  query.follow(namesOf(spaces));
  query.peek(parts.page.present.machine);
  return {
    ...untilWithdrawn<QueryState<Value> | undefined>(closing.withdrawal, NOTHING.get, {
      get: () => query.get(),
      subscribe: (fn) => {
        const [leave, stop] = [joinPage(query, parts), query.subscribe(fn)];
        return () => {
          stop();
          leave();
        };
      },
    }),
    follow: (list) => unlessClosed(() => followList(query, list, report), NEVER),
    isEarly: ({ missing, loading, parts: { size }, error }, isServed) => (query.startsAtServer &&=
      isServed && missing.length > 0 && (loading || (size === 0 && error === undefined))),
  };
}

/** What the hook returns. `state` is that of the store, or undefined during hydration. */
export function shownState(
  store: QueryStore | undefined, state: QueryState<Value> | undefined,
  { list, refusal }: CheckedSpaces, server: Value,
): QueryState<Value> {
  if (refusal !== undefined) return refusal;
  if (state === undefined) return { ...allMissing(list), value: server };
  return store?.isEarly?.(state, server !== undefined) ? { ...state, value: server } : state;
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
