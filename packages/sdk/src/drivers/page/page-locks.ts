/**
 * The Web Locks of this page. In Chromium they belong to the data of the site. When this data is
 * cleared, by the user or by `Clear-Site-Data` at a sign-out, open pages keep their locks. But
 * later pages neither see them nor compete for them. So the page requests all its locks again,
 * through a new document that sees the locks of later pages (moved-locks.ts).
 */
import type { LockEvents } from './lock-events.js';

/**
 * `locks`: set after the data of the site was cleared. The page uses these locks instead of its
 * own.
 */
export const page: { locks?: LockManager | undefined } = {};

/** One function for each lock that this page holds or waits for. It requests the lock again. */
export const standing = new Set<(locks: LockManager) => void>();

/** One function for each channel to other tabs. It tells them to request their locks again. */
export const tabs = new Set<() => void>();

/** The locks that this page must use. Undefined if the platform has none. */
export const pageLocks = (): LockManager | undefined =>
  // reason: not every platform has a `navigator`. In DOMs such as happy-dom, `locks` is null.
  page.locks ?? (globalThis as Partial<typeof globalThis>).navigator?.locks ?? undefined;

/**
 * Requests a lock, and holds it until the returned function is called. Events come in a later turn,
 * never during the call, and none comes after the release.
 */
export function holdLock(
  locks: LockManager, name: string, options: LockOptions, events: LockEvents,
): () => void {
  let asked = locks;
  let isHeld = false;
  let release = (): void => undefined;
  const end = new Promise<void>((resolve) => { release = resolve; });
  const letGo = (): void => {
    standing.delete(ask);
    release();
  };
  const tell = (event: keyof LockEvents, cause?: unknown): void => queueMicrotask(() => {
    if (!standing.has(ask)) return;
    if (event !== 'held') letGo();
    events[event](cause);
  });
  const ask = (of: LockManager): void => {
    asked = of;
    const again: LockOptions = { mode: options.mode ?? 'exclusive', ifAvailable: true };
    of.request(name, isHeld ? again : options, (lock) => {
      if (asked !== of) return undefined;
      if (lock === null) tell(isHeld ? 'lost' : 'taken');
      else if (!isHeld) tell('held');
      isHeld = true;
      return end;
    }).catch((cause: unknown) => { if (asked === of) tell('lost', cause); });
  };
  standing.add(ask);
  ask(locks);
  return letGo;
}
