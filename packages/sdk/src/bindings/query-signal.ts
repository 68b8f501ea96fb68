/** A named query for Vue and Svelte. It has its own file, so other pages load none of its code. */
import type { Replica } from '../api/replica.js';
import type { QueryState } from '../features/queries/machine/live-query.js';
import type { AppDefinition } from '../model/index.js';
import type { Value } from '../protocol/index.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import {
  checked, keyOf, listKeyOf, queryStore, ServedValue, shownState, type AnyQueryOptions,
  type QueryStore,
} from './query-store.js';
import { copied, newTrigger, type Get, type Signals } from './signals.js';

export function querySignal(
  signals: Signals, getReplica: Get<Replica<AppDefinition> | undefined>, name: string,
  getOptions: Get<AnyQueryOptions>,
): Get<QueryState<Value>> {
  const replica = signals.derived(getReplica);
  const options = signals.derived(() => {
    const given = getOptions();
    mustKnowOptions('useQuery', given, { spaces: true, args: true, server: true });
    return given;
  });
  const args = keyed(signals, () => keyOf(options().args), () => options().args);
  const spaces = keyed(signals, () => listKeyOf(options().spaces), () => checked(options().spaces));
  const served = keyed(
    signals, () => keyOf(options().server), () => new ServedValue(name, options()));
  const server = (): Value => served().value.valueFor(replica(), name, options());

  const shown = signals.cell(shownState(undefined, undefined, spaces().value, server()));
  const { track, trigger } = newTrigger(signals);
  // This one is read only in effects, because making a store runs the query.
  const call = signals.derived(() => [replica(), args()]);
  const store = keyed(signals, call, (): QueryStore => queryStore(replica(), {
    name, args: args().value, list: spaces().value.list, isServed: server() !== undefined,
  }));
  signals.effect((onCleanup) => onCleanup(store().value.subscribe(trigger)));
  signals.effect((onCleanup) => onCleanup(served().value.signOut.subscribe(trigger)));
  signals.effect((onCleanup) => onCleanup(store().value.follow(spaces().value.list)));
  signals.effect(() => {
    track();
    shown.value = shownState(store().value, store().value.get(), spaces().value, server());
  });
  return copied(signals, () => shown.value);
}

/** Makes a new value only when the key has changed, whatever else `make` reads. */
function keyed<T>(signals: Signals, getKey: Get<unknown>, make: Get<T>): Get<{ value: T }> {
  let last: { readonly key: unknown; readonly value: T } | undefined;
  return signals.derived(() => {
    const key = getKey();
    if (last === undefined || last.key !== key) last = { key, value: make() };
    return last;
  });
}
