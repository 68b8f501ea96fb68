/**
 * The hooks for frameworks that track which state a function reads, such as Vue and Svelte. Each
 * hook takes getters and returns one.
 *
 * Queries run in effects, and not when their result is read. One query often reads the result of
 * another, which would then start inside it and fail with `query-in-query`.
 */
import type { Across } from '../api/across.js';
import type { ConflictOf } from '../api/conflict.js';
import type { ReplicaHealth } from '../api/health.js';
import type { Replica } from '../api/replica.js';
import type { PendingUpdate, Space } from '../api/space.js';
import type { Client } from '../client.js';
import { followUrl } from '../features/files/follow-url.js';
import type { Files } from '../entries/files.js';
import { sameResult, type AppDefinition, type PresenceIn } from '../model/index.js';
import type { ViewOptions } from '../replica/space/space.js';
import { acrossStore, originalOf, RenderedNames, type Names } from './across-store.js';
import { healthStore, type HealthState, type Watched } from './health-store.js';
import { conflictsOf, listStore, pendingOf, type Lists } from './list-store.js';
import type { Queried } from './live-store.js';
import { newCopier } from './own-copy.js';
import { afterLinger, askedFor, retain } from './shared-spaces.js';
import { fileStore, presenceStore, type PresenceState, type ShownFile } from './state-stores.js';
import { NOTHING, unlessClosed, type Store } from './store.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

export type Get<T> = () => T;
export type OnCleanup = (cleanup: () => void) => void;

/** What the hooks need from a framework. On a server, no effect runs and nothing is mounted. */
export interface Signals {
  /** State that is tracked as a whole, and whose contents get no proxies. */
  cell<T>(value: T): { value: T };
  /** A cached value, which counts as changed only if it is another one. */
  derived<T>(get: Get<T>): Get<T>;
  /** Runs now, and before the next render if something that it has read has changed. */
  effect(run: (onCleanup: OnCleanup) => void): void;
  /** Calls `fn` as soon as the page may differ from what a server has rendered. */
  onMounted(fn: () => void): void;
}

export function replicaSignal<A extends AppDefinition>(
  signals: Signals, client: Client<A>, getUser: Get<string | null | undefined>,
): Get<Replica<A> | undefined> {
  // Hydration must render what the server has rendered, even if the replica is open already.
  const isMounted = signals.cell(false);
  signals.onMounted(() => { isMounted.value = true; });
  const user = signals.derived(() => (isMounted.value ? getUser() : undefined));
  const { track, trigger } = newTrigger(signals);
  const fail = newFailure(signals);
  signals.effect((onCleanup) => {
    const id = user();
    if (!id) return;
    onCleanup(client.subscribe(trigger));
    onCleanup(client.follow(id, fail));
  });
  return signals.derived(() => {
    track();
    return client.replicaOf(user());
  });
}

export function spaceSignal<A extends AppDefinition>(
  signals: Signals, getReplica: Get<Replica<A> | undefined>, getName: Get<string | undefined>,
): Get<Space<A> | undefined> {
  const [replica, name] = [signals.derived(getReplica), signals.derived(getName)];
  const opened = signals.cell<{ of: Replica<A>; space: Space<A> } | undefined>(undefined);
  const fail = newFailure(signals);
  signals.effect((onCleanup) => {
    opened.value = undefined;
    const of = replica();
    const id = of && name();
    if (of === undefined || id === undefined) return;
    const asked = askedFor(of, id);
    let isWanted = true;
    onCleanup(retain(asked));
    onCleanup(() => { isWanted = false; });
    const show = (space: Space<A>): void => {
      if (isWanted) opened.value = { of, space };
    };
    if (asked.space.status === 'fulfilled') show(asked.space.value);
    else asked.space.then(show, (error: unknown) => isWanted && fail(error));
  });
  return signals.derived(() => {
    const { of, space } = opened.value ?? {};
    return of === replica() && space?.id === name() ? space : undefined;
  });
}

export function liveSignal<T, R>(
  signals: Signals, getSpace: Get<Queried<T> | undefined>, query: (tx: T) => R,
  getOptions: Get<ViewOptions>,
): Get<R | undefined> {
  const space = signals.derived(() => originalOf(getSpace()));
  const last = signals.cell<{ of: Queried<T>; result: R } | undefined>(undefined);
  const { track, trigger } = newTrigger(signals);
  signals.effect((onCleanup) => {
    track();
    const of = space();
    const options = { ...getOptions() };
    mustKnowOptions('useLive', options, { view: true });
    if (of === undefined) return;
    const show = (tx: T): void => {
      try {
        last.value = { of, result: query(tx) };
      } catch (error) {
        // The last rows must not stay on the screen, because the user may have lost access to them.
        last.value = undefined;
        throw error;
      }
    };
    if (of.withdrawal.hasBegun) return of.queryEmpty(show);
    onCleanup(of.withdrawal.subscribe(trigger));
    unlessClosed(() => {
      // The framework cannot see what a query reads when the space runs it. So a second run only
      // says that rows have changed, and this effect then runs the query in a new live query.
      let runs = 0;
      const live = of.live((tx) => (runs++ === 0 ? show(tx) : runs), options);
      onCleanup(() => live.close());
      live.subscribe(trigger, { isPrompt: true });
      live.get();
    }, () => of.queryEmpty(show));
  });
  return copied(signals,
    whileEqual(signals, () => (last.value?.of === space() ? last.value?.result : undefined)));
}

/** Keeps a form that writes into the result from changing the stored rows. */
export function copied<T>(signals: Signals, get: Get<T>): Get<T> {
  const copy = newCopier();
  return signals.derived(() => copy(get()));
}

export function acrossSignal<A extends AppDefinition>(
  signals: Signals, getReplica: Get<Replica<A> | undefined>, getNames: Get<Names | undefined>,
): Get<Across<A> | undefined> {
  const replica = signals.derived(getReplica);
  const names = signals.derived(() => {
    const given = getNames() ?? [];
    // Copying the array also tracks its elements.
    return Array.isArray(given) ? [...given] : given;
  });
  let last: { of: unknown; list: RenderedNames; across: Across<A> | undefined } | undefined;
  const opened = signals.derived(() => {
    const of = replica();
    if (last !== undefined && last.of === of) return last;
    const list = new RenderedNames(names());
    return last = { of, list, across: of?.across(list) };
  });
  signals.effect((onCleanup) => {
    const { list } = opened();
    onCleanup(() => afterLinger(() => list.rest()));
  });
  signals.effect(() => opened().list.show(names()));
  return storeSignal(signals, () => opened().across, acrossStore<A>);
}

export function healthSignal<H extends ReplicaHealth>(
  signals: Signals, getWatched: Get<Watched<H> | undefined>,
  select: (health: HealthState<H>) => unknown = (health) => health,
): Get<unknown> {
  const state = storeSignal<Watched<H>, HealthState<H> | undefined>(
    signals, getWatched, (of) => (of === undefined ? NOTHING : healthStore(of.health)));
  return whileEqual(signals, () => {
    const health = state();
    return health && select(health);
  });
}

export function conflictsSignal<A extends AppDefinition>(
  signals: Signals, getSpace: Get<Lists<A> | undefined>,
): Get<readonly ConflictOf<A>[]> {
  return storeSignal(signals, getSpace, (space) => listStore(space, conflictsOf<A>));
}

export function pendingSignal<A extends AppDefinition>(
  signals: Signals, getSpace: Get<Lists<A> | undefined>,
): Get<readonly PendingUpdate[]> {
  return storeSignal(signals, getSpace, (space) => listStore(space, pendingOf<A>));
}

export function presenceSignal<A extends AppDefinition>(
  signals: Signals, getSpace: Get<Space<A> | undefined>, getValue: Get<PresenceIn<A> | undefined>,
): Get<PresenceState<A>> {
  const presence = signals.derived(() => getSpace()?.presence);
  const showing = signals.derived(() => (getValue() === undefined ? undefined : presence()));
  signals.effect((onCleanup) => {
    const shown = showing();
    onCleanup(() => shown?.set(undefined));
  });
  signals.effect(() => unlessClosed(() => showing()?.set(getValue()), NOTHING.get));
  return storeSignal(signals, presence, presenceStore<A>);
}

/** What `useFile` passes on to `Files.url`. */
export interface FileNaming {
  /** The media type, such as `image/jpeg`. */
  readonly type?: string | undefined;
  /** The name under which a browser saves the file. */
  readonly name?: string | undefined;
}

export function fileSignal<A extends AppDefinition>(
  signals: Signals, getFiles: Get<Files<A> | undefined>, getId: Get<string | null | undefined>,
  getNaming: Get<FileNaming>,
): Get<ShownFile> {
  const files = signals.derived(getFiles);
  const wanted = whileEqual(signals, () => {
    const naming = getNaming();
    mustKnowOptions('useFile', naming, { type: true, name: true });
    return { ...naming, id: getId() };
  });
  const state = storeSignal(signals, files, (of) => fileStore(of, of && wanted()?.id));
  const none: Omit<ShownFile, 'state'> = { url: undefined, error: undefined };
  const found = signals.cell(none);
  signals.effect((onCleanup) => {
    found.value = none;
    const [of, { id, type, name } = {}] = [files(), wanted()];
    if (!of || !id) return;
    onCleanup(followUrl(
      (signal) => of.url(id, { type, name, signal }),
      (url, error) => { found.value = { url, error }; },
    ));
  });
  return signals.derived(() => ({ ...found.value, state: state() }));
}

export function storeSignal<S, T>(
  signals: Signals, getSource: Get<S | undefined>, storeFor: (source: S | undefined) => Store<T>,
): Get<T> {
  const source = signals.derived(() => originalOf(getSource()));
  const state = signals.cell(storeFor(undefined).get());
  signals.effect((onCleanup) => {
    const store = storeFor(source());
    const read = (): void => { state.value = store.get(); };
    onCleanup(store.subscribe(read));
    read();
  });
  return () => state.value;
}

/** Keeps the same object for as long as the contents are equal. */
function whileEqual<T>(signals: Signals, get: Get<T>): Get<T | undefined> {
  let shown: T | undefined;
  return signals.derived(() => {
    const value = get();
    if (!sameResult(shown, value)) shown = value;
    return shown;
  });
}

/** `trigger` makes each function run again that has called `track`. */
export function newTrigger(signals: Signals): { track(): unknown; trigger(): void } {
  const cell = signals.cell({});
  return { track: () => cell.value, trigger: () => { cell.value = {}; } };
}

/** Returns a function that hands an error to the framework's error boundaries. */
function newFailure(signals: Signals): (error: unknown) => void {
  const failure = signals.cell<{ readonly error: unknown } | undefined>(undefined);
  signals.effect(() => {
    if (failure.value !== undefined) throw failure.value.error;
  });
  return (error) => { failure.value = { error }; };
}
