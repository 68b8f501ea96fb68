/** The option `tabs()`, with which all tabs of a browser profile share one replica. */
import { webTabs, type TabDriver } from './tab-driver.js';
import type { Storage } from '../../drivers/storage/storage.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import type { HostConfig } from '../../host/host-config.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import { TabHost } from './tab-host.js';

export interface TabsOptions {
  /** Your own locks and channel, for platforms that have none. Default: those of the browser. */
  readonly driver?: TabDriver;
}

/** An entry of `sync` that makes this tab share its replica with the other tabs of its profile. */
export interface Tabs {
  readonly kind: 'tabs';
  /** @internal */
  host<A extends AppDefinition>(config: HostConfig<A>): ReplicaHost<A>;
}

/**
 * Makes all tabs (and workers) of a browser profile share one replica. Each tab can write at once
 * and shows what the others write. One of them has the store and the network. If it is closed,
 * crashes or is frozen, another one takes its place.
 *
 * Use this in every tab, with the same storage and the same servers. It needs Web Locks and
 * BroadcastChannel (all browsers have them on secure pages) and a storage that can be shared
 * (`indexedDb`). Errors of `openReplica`: `tabs-unsupported`, `too-many-tabs`.
 *
 * @example
 * openReplica({ app, storage: indexedDb('calendar'), sync: [server(url, { token }), tabs()] });
 */
export function tabs(options: TabsOptions = {}): Tabs {
  return {
    kind: 'tabs',
    host: (config) => {
      const driver = options.driver ?? webTabs();
      const { storage } = config;
      if (driver === undefined) throw unsupported('there are no Web Locks or no BroadcastChannel here (an old Node, a page that is not secure)');
      if (!isShared(storage)) throw unsupported('this storage cannot be shared: use indexedDb()');
      return new TabHost(config, driver, storage);
    },
  };
}

type Shared = Storage & Required<Pick<Storage, 'share' | 'sharedName'>>;

const isShared = (storage: Storage): storage is Shared =>
  storage.share !== undefined && storage.sharedName !== undefined;

const unsupported = (why: string): OxbowError =>
  new OxbowError('tabs-unsupported', `Cannot share a replica between tabs as ${why}. Leave tabs() out.`);
