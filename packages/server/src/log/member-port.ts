/**
 * How the log of one node reaches the other members of its Paxos group. A member is a node, known
 * by its id. A frame is one message as bytes, and may get lost. A node that is alone in its group
 * needs no `MemberPort`.
 */
import type { MemberId } from '../paxos/data/ballot.js';
import type { Configuration } from '../paxos/data/configuration.js';

export interface MemberPortEvents {
  /** Called when the link to a member was opened (`isUp`) or cut. */
  linked(member: MemberId, isUp: boolean): void;
  /**
   * A message from the member `from`, which has proven its identity on this link. The receiver may
   * keep the bytes.
   */
  frame(from: MemberId, bytes: Uint8Array): void;
  /** See `PaxosMember.busy`. */
  busy(member: MemberId): void;
}

export interface MemberPort {
  start(events: MemberPortEvents): void;
  /** From now on, keep links with all members in this configuration. */
  configured(configuration: Configuration): void;
  /**
   * Frames to the same member arrive in order. Without a link they are lost. The caller must not
   * change the bytes afterwards.
   */
  send(to: MemberId, bytes: Uint8Array): void;
}
