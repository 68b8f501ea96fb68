/**
 * Makes the browser ask before the user leaves a page with unsaved updates. It listens only while
 * there are some. A page that always listens cannot go into the back/forward cache, and would ask
 * its user for no reason.
 */
import { mustKnowOptions } from '../../protocol/data/known-options.js';

/** The part of a replica's health that {@link warnBeforeUnload} reads. */
export interface UnsavedHealth {
  readonly unsynced: number;
  readonly unsaved: number;
  readonly files?: { readonly unsynced: number; readonly unsaved: number } | undefined;
  subscribe(fn: () => void): () => void;
}

/** The options of {@link warnBeforeUnload}. */
export interface UnloadWarning {
  /**
   * With `unsaved` (the default), the browser asks only if closing the page would lose updates.
   * With `unsynced`, it also asks if updates exist only on this device's disk.
   */
  readonly while?: 'unsaved' | 'unsynced';
}

/**
 * Makes the browser ask for confirmation if the user leaves the page while updates or files are
 * unsaved (or, optionally, unsynced). Returns a function that turns the warning off. Outside a web
 * page, it does nothing.
 *
 * Browsers only ask if the user has interacted with the page. iPhones and iPads never ask, so show
 * `health.unsaved` there.
 *
 * @example
 * ```ts
 * const stop = warnBeforeUnload(replica);
 * ```
 */
export function warnBeforeUnload(
  replica: { readonly health: UnsavedHealth }, options: UnloadWarning = {},
): () => void {
  mustKnowOptions('warnBeforeUnload', options, { while: true });
  if (typeof document === 'undefined') return () => undefined;
  const { health } = replica;
  const ofInterest = options.while ?? 'unsaved';
  let isListening = false;
  const isAtRisk = (): boolean => health[ofInterest] + (health.files?.[ofInterest] ?? 0) > 0;
  const ask = (event: BeforeUnloadEvent): void => {
    if (isAtRisk()) event.preventDefault();
  };
  const listen = (wanted: boolean): void => {
    if (wanted === isListening) return;
    isListening = wanted;
    if (wanted) addEventListener('beforeunload', ask);
    else removeEventListener('beforeunload', ask);
  };
  const look = (): void => listen(isAtRisk());
  const stop = health.subscribe(look);
  look();
  return () => {
    stop();
    listen(false);
  };
}
