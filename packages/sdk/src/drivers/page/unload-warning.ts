/**
 * Makes the browser ask before the user leaves a page with unsaved updates. It listens only while
 * there are some. A page that always listens cannot go into the back/forward cache, and would ask
 * its user for no reason.
 */

/** The part of a replica's health that is needed here. */
export interface UnsavedHealth {
  readonly unsynced: number;
  readonly unsaved: number;
  readonly files?: { readonly unsynced: number; readonly unsaved: number } | undefined;
  subscribe(fn: () => void): () => void;
}

export interface UnloadWarning {
  /**
   * `unsaved` (default): ask while closing the page would lose updates. `unsynced`: also ask while
   * updates are only on this disk.
   */
  readonly while?: 'unsaved' | 'unsynced';
}

/**
 * Makes the browser ask before the user leaves the page while there are unsaved (or unsynced)
 * updates or files. Browsers ask only on pages that the user has interacted with. iPhones and iPads
 * never ask: show `health.unsaved` there. The returned function stops this. Does nothing outside of
 * a page.
 *
 * @example
 * const stop = warnBeforeUnload(replica);
 */
export function warnBeforeUnload(
  replica: { readonly health: UnsavedHealth }, options: UnloadWarning = {},
): () => void {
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
