/**
 * Functions that Chromium offers in a page if it was started with --expose-gc and the page is
 * cross-origin isolated (sessions.ts).
 */
interface Performance {
  measureUserAgentSpecificMemory(): Promise<{ readonly bytes: number }>;
}

// eslint-disable-next-line no-var -- a property of the global object is declared with var.
declare var gc: (() => void) | undefined;
