/** The refusals of a space, as a store for hooks that may not have that space yet. */
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';
import { watchRefusals, type RefusalOptions, type Refusals } from '../features/forms/refusals.js';
import type { AppDefinition } from '../model/index.js';
import { NEVER, type Store } from './store.js';

const nothing = (): void => undefined;
const NO_REFUSALS: Refusals = { list: [], retry: nothing, dismiss: nothing, hide: nothing };
export const noRefusals = (): Refusals => NO_REFUSALS;

export function refusalsStore<A extends AppDefinition>(
  replica: Replica<A> | undefined, space: Space<A> | undefined, options: RefusalOptions<A>,
): Store<Refusals> {
  if (replica === undefined || space === undefined) return { get: noRefusals, subscribe: NEVER };
  return watchRefusals(replica, space, options);
}
