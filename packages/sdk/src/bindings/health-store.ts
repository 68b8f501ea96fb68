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

export function healthStore<H extends ReplicaHealth>(health: H): Store<HealthState<H>> {
  let state = stateOf(health);
  const get = (): HealthState<H> => {
    const now = stateOf(health);
    if (!sameValue(ageless(state), ageless(now))) state = now;
    return state;
  };
  const subscribe = (fn: () => void): (() => void) => {
    const renew = (): void => {
      const now = stateOf(health);
      if (sameValue(state, now)) return;
      state = now;
      fn();
    };
    const stop = health.subscribe(fn);
    const timer = setInterval(renew, AGE_MS);
    return () => {
      stop();
      clearInterval(timer);
    };
  };
  return { get, subscribe };
}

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
