/** What the front of a node asks its host to do. */
import type { Hello } from '@oxbow/sdk/protocol';
import type { Claims, ConnectionOutputs, Counter } from '../outputs.js';

/**
 * The number of a passed link, which carries the frames of one client between the front and the
 * leader of one group. No number is used twice in one run of a node.
 */
export type PassedId = number;

export interface FrontOutputs extends ConnectionOutputs {
  /**
   * Open a passed link to the leader of the group. There, call `GroupHost.accept`. Give
   * everything that the leader sends to `Front.passedFrame`. If there is no leader, or the
   * connection to it is cut, call `Front.passedEnded`. Do all of this in later inputs, not during
   * this call.
   */
  pass(id: PassedId, group: number, hello: Hello, claims: Claims): void;
  /** Frames of a passed link arrive in order, or the link ends. */
  sendPassed(id: PassedId, frame: string): void;
  /** The front no longer needs this passed link. No answer is expected. */
  endPassed(id: PassedId): void;
  /** Call `tick` at this time. Undefined: it is not needed. */
  wakeAt(atMs: number | undefined): void;
  count(counter: Counter, by: number): void;
}
