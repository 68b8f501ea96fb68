/**
 * The browser's back/forward cache. The browser may keep a page that the user leaves, and continue
 * it when the user comes back. Until then the page is frozen. Safari takes the page's locks at
 * once, Chromium when another page requests them.
 */

/**
 * Calls `left` when the user leaves the page and the browser may keep it in the cache. This happens
 * after all other listeners for the end of the page. If the browser freezes the page before that,
 * `left(true)` is called when the user is back. Calls `back` when the page continues after it was
 * in the cache. The returned function stops both. Outside of a page neither is ever called.
 */
export function onPageCache(left: (isOver: boolean) => void, back: () => void): () => void {
  if (typeof addEventListener !== 'function' || typeof document === 'undefined') return () => undefined;
  const end = new AbortController();
  let isLeaving = false;
  const leave = (isOver = false): void => {
    if (isLeaving) left(isOver);
    isLeaving = false;
  };
  addEventListener('pagehide', ({ persisted, isTrusted }) => {
    isLeaving = persisted;
    // Apps save the user's input in their own listeners, which may run after this one. A visible
    // page becomes hidden right after all of them, so wait for that.
    if (!isTrusted || document.visibilityState === 'hidden') leave();
  }, end);
  addEventListener('visibilitychange', () => leave(), end);
  addEventListener('pageshow', ({ persisted }) => {
    if (!persisted) return;
    leave(true);
    back();
  }, end);
  return () => end.abort();
}
