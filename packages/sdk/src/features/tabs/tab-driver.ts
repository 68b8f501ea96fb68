/**
 * What the tabs of one browser profile share in addition to the store: locks that become free when
 * the tab that holds them dies, and a channel on which each tab receives the messages of all
 * others. `Web Locks` and `BroadcastChannel` exist in every browser, also in workers. Some browsers
 * have no `SharedWorker`.
 */
import type { LockEvents } from '../../drivers/page/lock-events.js';
import { followLocks } from '../../drivers/page/moved-locks.js';
import { holdLock, pageLocks, tabs } from '../../drivers/page/page-locks.js';

/**
 * How to request a lock. `at-once` takes it now or not at all, `queue` waits for the holder to
 * release it, and `steal` takes it from the holder by force.
 */
export type LockHow = 'at-once' | 'queue' | 'steal';

/** A broadcast channel between tabs, which a {@link TabDriver} provides. */
export interface TabChannel {
  /** Sends plain data to all other tabs on the channel, in order. */
  post(message: unknown): void;
  /** Leaves the channel. */
  close(): void;
}

/**
 * The locks and channels that tabs use to coordinate. Implement this on a platform that has no Web
 * Locks or BroadcastChannel.
 */
export interface TabDriver {
  /**
   * Requests a lock. Events must arrive asynchronously, never during this call. Returns a function
   * that releases the lock or stops waiting for it, after which no more events may arrive.
   */
  lock(name: string, how: LockHow, events: LockEvents): () => void;
  /** Joins the channel with this name, and calls `received` for each message from another tab. */
  channel(name: string, received: (message: unknown) => void): TabChannel;
  /**
   * Reports the state of this tab, now and at each change, until the returned function is called.
   * A visible tab replaces a silent leader tab sooner, and a frozen one makes way for the others.
   */
  watchState?(changed: (state: 'visible' | 'hidden' | 'frozen') => void): () => void;
}

/**
 * The name of a lock among the tabs that share a store. `what` is `lead` for the lock of the tab
 * that writes to the store. Each open tab also holds a lock `seat:N`, where N is a number of its
 * own.
 */
export const lockName = (sharedName: string, what: string): string =>
  `oxbow:${sharedName}:${what}`;

/**
 * The locks and the channel of the browser. Undefined if the platform has no Web Locks or no
 * `BroadcastChannel`, such as a page that is not secure.
 */
export function webTabs(): TabDriver | undefined {
  if (pageLocks() === undefined || typeof BroadcastChannel === 'undefined') return undefined;
  return typeof document === 'undefined' ? { lock, channel } : { lock, channel, watchState };
}

function watchState(changed: (state: DocumentVisibilityState | 'frozen') => void): () => void {
  const end = new AbortController();
  const tell = (): void => changed(document.visibilityState);
  document.addEventListener('visibilitychange', tell, end);
  document.addEventListener('freeze', () => changed('frozen'), end);
  document.addEventListener('resume', tell, end);
  tell();
  return () => end.abort();
}

function lock(name: string, how: LockHow, events: LockEvents): () => void {
  const abort = new AbortController();
  // reason: `webTabs` returns a driver only if the page has locks.
  const letGo = holdLock(pageLocks() as LockManager, name, optionsOf(how, abort.signal), events);
  return () => {
    letGo();
    abort.abort();
  };
}

function optionsOf(how: LockHow, signal: AbortSignal): LockOptions {
  switch (how) {
    case 'at-once': return { ifAvailable: true };
    case 'queue': return { signal };
    case 'steal': return { steal: true };
  }
}

/**
 * The message that tells the drivers in other tabs to request their locks again. Drivers do not
 * pass it on to the replica.
 */
const LOCKS_MOVED = 'locks-moved';

function channel(name: string, received: (message: unknown) => void): TabChannel {
  const line = new BroadcastChannel(name);
  line.onmessage = ({ data }) => {
    if (data !== LOCKS_MOVED) return received(data);
    followLocks().catch(() => undefined);
  };
  const tellMoved = (): void => line.postMessage(LOCKS_MOVED);
  tabs.add(tellMoved);
  return {
    post: (message) => line.postMessage(message),
    close: () => {
      tabs.delete(tellMoved);
      line.close();
    },
  };
}
