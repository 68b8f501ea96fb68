/**
 * How the server sees its clients: as links that arrive, deliver text messages (frames) in order,
 * and end. The drivers for WebSocket (client-links.ts) and HTTP (polling-http.ts) and the simulated
 * network all pass each new link to `Accept`.
 */

export interface ServerLink {
  /** The client's address, for the log. */
  readonly address?: string;
  /**
   * Call this when the client has shown a valid token. Until then stricter limits apply to its
   * link. The arguments are those of its `Claims`.
   */
  letIn?(expiresAtMs?: number, user?: string | null): void;
  /** From now on, large frames may be compressed, and with `withPast` those of busy spaces. */
  compress?(withPast: boolean): void;
  /** Sends a frame. Never throws, and does nothing after the link has ended. */
  send(frame: string): void;
  /**
   * Ends the link when all frames are sent. If the connection allows it, the client is told `code`.
   */
  close(code: string): void;
}

export interface ServerLinkEvents {
  received(frame: string): void;
  /** Called exactly once, after all other events. `code` says why, as in docs/errors.md. */
  closed(code: string): void;
}

/**
 * Called for each new link. Returns the functions that handle its events. These are never called
 * before `Accept` has returned.
 */
export type Accept = (link: ServerLink) => ServerLinkEvents;
