/**
 * A lock that only one page can hold at a time. It protects a store: two replicas on one store
 * would give two updates the same id. Web Locks work across the tabs and workers of an origin and
 * become free when a tab dies. If there are none (a page that is not secure, an old browser), an
 * open database replaces them (held-database.ts).
 */
import { holdDatabase, type NameEvents } from './held-database.js';
import { errorName } from './open-database.js';
import { holdLock, pageLocks } from '../page/page-locks.js';

/**
 * The pause before a request for the lock is repeated. A frozen page gets no lock, but its timers
 * stop as well, so it does not ask again and again.
 */
const ASK_AGAIN_MS = 100;

/**
 * `how.mode`: hold the lock alone, or share it with others. `how.ifAvailable`: get it now or not at
 * all; otherwise wait for it.
 */
export function holdName(name: string, how: LockOptions, events: NameEvents): void {
  const locks = pageLocks();
  if (locks === undefined) return holdDatabase(name, how, events);
  let isHeld = false;
  const held = (): void => {
    isHeld = true;
    events.held(release);
  };
  const release = holdLock(locks, name, how, {
    held,
    taken: events.taken,
    lost: (cause) => {
      if (isHeld) events.lost();
      // An opaque origin cannot hold locks. No other page can use its storage either.
      else if (errorName(cause) === 'SecurityError') held();
      // The user has left the page while it waited for the lock, and the browser has dropped the
      // request. So ask again.
      else setTimeout(() => holdName(name, how, events), ASK_AGAIN_MS);
    },
  });
}
