/**
 * The interface between a replica and a network: it sends text frames to the other side, and they
 * arrive in order while the link lives. A link can end at any moment. Frames that are on their way
 * then may or may not arrive.
 */
import type { OxbowError } from '../../protocol/index.js';

export interface Link {
  /** Never throws. Does nothing after the link has ended. */
  send(frame: string): void;
  close(): void;
}

export interface LinkEvents {
  opened(link: Link): void;
  received(frame: string): void;
  /**
   * Called exactly once. No other event comes after it. If a WebSocket was closed, the reason
   * begins with its close code, as in `code 1009`, and the session adapts the next link to it.
   */
  closed(reason: string): void;
}

/** One way to reach others that the app has configured, such as `server(url, { token })`. */
export interface Transport {
  readonly name: string;
  /**
   * The addresses of one service, in the order in which the app gave them. Absent if there is only
   * one way to connect.
   */
  readonly addresses?: readonly string[];
  /** True: the first of `addresses` is tried first. Default: a random one. */
  readonly preferFirst?: boolean | undefined;
  /** What the hello announces. See `Hello.features`. */
  readonly features?: readonly string[] | undefined;
  /**
   * Starts one attempt to connect. `address` is one of `addresses` or one that a server named; it
   * is not used by a transport without addresses. Events come in a later turn, never during the
   * call. The returned function abandons the attempt.
   */
  connect(events: LinkEvents, address?: string): () => void;
  /**
   * Gets the token for the next `hello`. It may be called again after `token-expired`. If it
   * returns an error, there is no token now, and the attempt counts as failed. Answers in a later
   * turn.
   */
  token?(done: (token: string | undefined, error?: OxbowError) => void): void;
}
