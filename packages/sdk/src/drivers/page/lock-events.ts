// This has a file of its own, so that Node projects don't need the browser's types.

/** The callbacks through which a {@link TabDriver} reports what happens to a requested lock. */
export interface LockEvents {
  /** Called when this page has acquired the lock. */
  held(): void;
  /**
   * Called if another page holds the lock, but only for a request with the option `ifAvailable`.
   */
  taken(): void;
  /**
   * Called if this page loses the lock: another page took it by force, the browser took it while
   * this page was frozen, or the page may not hold locks (an opaque origin). `cause` is the
   * browser's error.
   */
  lost(cause?: unknown): void;
}
