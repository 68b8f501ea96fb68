/** What the router of a node asks its host to do. */
import type { Hello } from '@oxbow/sdk/internal';
import type { Claims, ConnectionOutputs, Counter } from '../outputs.js';

/**
 * The number of a forwarded connection, which carries the frames of one client between the router
 * and the leader of one group. No number is used twice in one run of a node.
 */
export type ForwardedId = number;

export interface RouterOutputs extends ConnectionOutputs {
  /**
   * Open a forwarded connection to the leader of the group. There, call `GroupHost.accept`. Give
   * everything that the leader sends to `Router.forwardedFrame`. If there is no leader, or the
   * connection to it is cut, call `Router.forwardedEnded`. Do all of this in later inputs, not
   * during this call.
   */
  forward(id: ForwardedId, group: number, hello: Hello, claims: Claims): void;
  /** Frames of a forwarded connection arrive in order, or the link ends. */
  sendForwarded(id: ForwardedId, frame: string): void;
  /** The router no longer needs this forwarded connection. No answer is expected. */
  endForwarded(id: ForwardedId): void;
  /** Call `tick` at this time. Undefined: it is not needed. */
  wakeAt(atMs: number | undefined): void;
  count(counter: Counter, by: number): void;
}
