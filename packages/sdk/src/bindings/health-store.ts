/**
 * The health of a replica or a space, as a store. Health objects always return present values, but
 * a view needs values that stay the same between two notifications. An age grows without
 * notifications, so it is read again each second, and does not count as a change in between.
 */
import type { ReplicaHealth } from '../api/health.js';
import { sameValue } from '../model/index.js';
import type { Store } from './store.js';

/** A snapshot of a health object's values for one render, without its methods. */
export type HealthState<H extends ReplicaHealth> = {
  readonly [K in keyof H as H[K] extends (...args: never[]) => unknown ? never : K]: H[K];
};

/** Anything whose health `useHealth` can follow: a replica or a space. */
export interface Watched<H extends ReplicaHealth> {
  readonly health: H;
}

/** How often ages are read again. Apps show them in seconds. */
const AGE_MS = 1_000;

const stores = new WeakMap<ReplicaHealth, Store<object>>();

/** All hooks share one store, because a list may have one in each row, and each write notifies. */
export function healthStore<H extends ReplicaHealth>(health: H): Store<HealthState<H>> {
  const store = stores.get(health) ?? newStore(health);
  stores.set(health, store);
  // reason: the store was made for this health object.
  return store as Store<HealthState<H>>;
}

function newStore(health: ReplicaHealth): Store<object> {
  const listeners = new Set<() => void>();
  let state = stateOf(health);
  /** A render may have read a newer state than the other listeners know. */
  let told = state;
  let isNotifying = false;
  let stop: (() => void) | undefined;

  function get(): object {
    if (isNotifying) return state;
    const now = stateOf(health);
    // Without listeners, no timer renews the age.
    const isOld = ageOf(now) - ageOf(state) > AGE_MS;
    if (isOld || !sameValue(ageless(state), ageless(now))) state = now;
    return state;
  }

  function notify(): void {
    const failures: unknown[] = [];
    told = state;
    isNotifying = true;
    for (const listener of [...listeners]) {
      try {
        if (listeners.has(listener)) listener();
      } catch (error) {
        failures.push(error);
      }
    }
    isNotifying = false;
    if (failures.length > 0) throw failures[0];
  }

  function start(): () => void {
    const unsubscribe = health.subscribe(() => {
      if (get() !== told) notify();
    });
    const timer = setInterval(() => {
      const now = stateOf(health);
      if (!sameValue(state, now)) state = now;
      if (state !== told) notify();
    }, AGE_MS);
    return () => {
      unsubscribe();
      clearInterval(timer);
    };
  }

  function subscribe(fn: () => void): () => void {
    stop ??= start();
    const listener = (): void => fn();
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
      if (listeners.size > 0) return;
      stop?.();
      stop = undefined;
    };
  }

  return { get, subscribe };
}

const ageOf = (state: object): number =>
  ('oldestPendingMs' in state ? Number(state.oldestPendingMs ?? 0) : 0);

/**
 * The state with the age of the oldest waiting update set to 0. This age grows all the time, which
 * must not count as a change.
 */
const ageless = (state: object): object =>
  ('oldestPendingMs' in state && state.oldestPendingMs !== undefined
    ? { ...state, oldestPendingMs: 0 }
    : state);

/**
 * Calls all getters of the health object. So a getter that is added there later is included without
 * a change here.
 */
function stateOf<H extends ReplicaHealth>(health: H): HealthState<H> {
  const state: Record<string, unknown> = {};
  for (let layer: object = health; layer !== Object.prototype; layer = parentOf(layer)) {
    for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(layer))) {
      if (get !== undefined && !(name in state)) state[name] = get.call(health);
    }
  }
  // reason: a health object has only getters and methods, and all getters were read above.
  return state as HealthState<H>;
}

// reason: the prototypes above an object of a class are objects, the last one Object.prototype.
const parentOf = (layer: object): object => Object.getPrototypeOf(layer) as object;
