/** The option `tabs()`, with which all tabs of a browser profile share one replica. */
import { webTabs, type TabDriver } from './tab-driver.js';
import type { Storage } from '../../drivers/storage/storage.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { HostConfig } from '../../host/host-config.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import { TabHost } from './tab-host.js';
import { markUnsaved } from './unsaved-mark.js';

/** The options of {@link tabs}. */
export interface TabsOptions {
  /**
   * Your own locks and channel, for platforms that lack them. By default, the browser's are used.
   */
  readonly driver?: TabDriver;
}

/** The entry in `sync` that shares a replica between tabs. {@link tabs} returns it. */
export interface Tabs {
  readonly kind: 'tabs';
  /** @internal */
  host<A extends AppDefinition>(config: HostConfig<A>): ReplicaHost<A>;
  /** @internal */
  readonly markUnsaved: typeof markUnsaved;
}

/**
 * Makes all tabs and workers of a browser profile share one replica. Every tab can write
 * immediately and sees what the others write. One tab holds the store and the network connection,
 * and if it closes, crashes or is frozen, another takes over.
 *
 * Add this in every tab, with the same storage and the same servers. It needs a storage that can be
 * shared (`indexedDb`), as well as Web Locks and BroadcastChannel, which all browsers provide on
 * secure pages.
 *
 * Errors from `openReplica`: `tabs-unsupported`, `too-many-tabs`.
 *
 * @example
 * ```ts
 * const replica = await openReplica({
 *   app,
 *   user,
 *   storage: indexedDb(`rooms-${user}`),
 *   sync: [server(url, { token }), tabs()],
 * });
 * ```
 */
export function tabs(options: TabsOptions = {}): Tabs {
  mustKnowOptions('tabs', options, { driver: true });
  return {
    kind: 'tabs',
    markUnsaved,
    host: (config) => {
      const driver = options.driver ?? webTabs();
      const { storage } = config;
      if (driver === undefined) throw unsupported('there are no Web Locks or no BroadcastChannel here (as on a page that is not secure)');
      if (!isShared(storage)) throw unsupported('this storage cannot be shared: use indexedDb()');
      return new TabHost(config, driver, storage);
    },
  };
}

/** True if `tabs()` works with this storage on this platform. */
export const canShare = (storage: Storage): boolean => isShared(storage) && webTabs() !== undefined;

type Shared = Storage & Required<Pick<Storage, 'share' | 'sharedName'>>;

const isShared = (storage: Storage): storage is Shared =>
  storage.share !== undefined && storage.sharedName !== undefined;

const unsupported = (why: string): OxbowError =>
  new OxbowError('tabs-unsupported', `Cannot share a replica between tabs as ${why}. Leave tabs() out.`);
