/**
 * The interface between a replica and a network: it sends text frames to the other side, and they
 * arrive in order while the link lives. A link can end at any moment. Frames that are on their way
 * then may or may not arrive.
 */
import type { OxbowError } from '../../protocol/index.js';

/** An open connection of a {@link Transport}. */
export interface Link {
  /** What carries the link, for `health.links`. */
  readonly via?: 'websocket' | 'http';
  /** Sends one frame. It never throws, and does nothing once the link has ended. */
  send(frame: string): void;
  /** Called before `close` if one side has waited in vain for the other's frames. @internal */
  fellSilent?(): void;
  /** Ends the link. */
  close(): void;
}

/** The callbacks through which a {@link Transport} reports what happens to a connection. */
export interface LinkEvents {
  /** Called when the connection is ready. */
  opened(link: Link): void;
  /** Called for each frame that arrives. */
  received(frame: string): void;
  /**
   * Called exactly once, as the last event. If a WebSocket was closed, the reason starts with its
   * close code, as in `code 1009`, which the replica uses to adapt its next connection.
   */
  closed(reason: string): void;
}

/**
 * A way for a replica to reach a server. You normally get one from `server(url, { token })` and put
 * it in the `sync` option.
 */
export interface Transport {
  /** The name that `health.links` shows. */
  readonly name: string;
  /**
   * The addresses of one service, in the order that the app gave them. Absent if there is only one
   * way to connect.
   */
  readonly addresses?: readonly string[];
  /** If true, the first of the `addresses` is tried first. By default, a random one is. */
  readonly preferFirst?: boolean | undefined;
  /** The protocol features that the replica announces when it connects. */
  readonly features?: readonly string[] | undefined;
  /** Throws if the transport can never connect here. `openReplica` calls it. @internal */
  check?(): void;
  /**
   * Starts one connection attempt, and returns a function that abandons it. `address` is one of the
   * `addresses` or one that a server redirected to, and a transport without addresses ignores it.
   * Events must arrive asynchronously, never during this call.
   */
  connect(events: LinkEvents, address?: string): () => void;
  /**
   * Gets the token for the next `hello` message, and answers asynchronously. It may be called again
   * after `token-expired`. If it answers with an error, the attempt counts as failed.
   */
  token?(done: (token: string | undefined, error?: OxbowError) => void): void;
}
