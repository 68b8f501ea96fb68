/** What the front of a node asks its host to do. */
import type { Hello, ReplicaId } from '@oxbow/sdk/protocol';
import type { Claims, Counter, LinkId, LogLevel } from '../outputs.js';

/**
 * The number of a passed link, which carries the frames of one client between the front and the
 * leader of one group. No number is used twice in one run of a node.
 */
export type PassedId = number;

export interface FrontOutputs {
  send(link: LinkId, frame: string): void;
  closeLink(link: LinkId, code: string): void;
  /** Check the token, then call `verified`. */
  verify(link: LinkId, token: string | undefined, replica: ReplicaId): void;
  /**
   * Open a passed link to the leader of the group. There, call `GroupMachine.linkPassed`. Give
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
  log(level: LogLevel, event: string, fields: Readonly<Record<string, unknown>>): void;
  count(counter: Counter, by: number): void;
}
