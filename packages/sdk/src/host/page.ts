import type { Done } from '../drivers/storage/storage.js';
import type { AppDefinition } from '../model/index.js';
import type { SpaceId } from '../protocol/index.js';
import type { HostConfig } from './host-config.js';
import type { ReplicaHost, Use } from './replica-host.js';

/**
 * The way from the app's objects to the host. They must not keep the host itself, because a page
 * gets a new one when it returns from the back/forward cache.
 */
export interface Page<A extends AppDefinition> {
  readonly present: ReplicaHost<A>;
  /** Called when the store was deleted on purpose. The replica sets this. */
  onEnd: (() => void) | undefined;
  /** Called with each space that leaves the memory. The replica sets this. */
  onDropped: HostConfig<A>['onDropped'];
  /**
   * Calls `ask` with the present host, and again with each host that replaces it, until the
   * returned function is called. `ask` itself returns a function that undoes what it did, such as a
   * subscription.
   */
  ask(ask: (host: ReplicaHost<A>) => () => void): () => void;
  /**
   * Like `ReplicaHost.open`, but calls are counted: the space stays open, also on later hosts,
   * until the returned function is called once for each of them.
   */
  hold(space: SpaceId, use: Use, done: Done<unknown>): () => void;
  /** Like `ReplicaHost.close`. A page in the cache closes when it is back and has its store. */
  close(done: Done<void>): void;
}
