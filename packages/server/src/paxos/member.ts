/**
 * The interface of one member of a Paxos group: the servers that keep the same replicated log.
 * `GroupMember` implements it. The host of a server calls these methods, and so does the simulation
 * in tests. `now` is the time of a clock that never goes back, in milliseconds; it starts anew with
 * each process.
 *
 * A slot is a position in the log. It is chosen when a majority has the same value for it on disk.
 * "The state" means the tables on disk that result from the chosen commands.
 */
import type { MemberId } from './data/ballot.js';
import type { Configuration, Membership } from './data/configuration.js';
import type { PaxosMessage } from './data/message.js';
import type { Leadership } from './data/outputs.js';
import type { Base, PaxosRecord } from './data/record.js';

/** A part of what `repeat` returns. */
export interface Repeated {
  readonly records: readonly PaxosRecord[];
  /** Call `repeat` with this slot to get the next part. Undefined: this is the last part. */
  readonly next: number | undefined;
}

export interface PaxosMember {
  readonly leadership: Leadership;
  /** The newest list of members that this member knows to be valid. */
  readonly configuration: Configuration;
  /** The last slot that this member has reported as chosen. */
  readonly chosenSlot: number;
  /** This member has no value after this slot, whether chosen or not. */
  readonly lastSlot: number;
  /**
   * True if the tables on disk were lost and no copy has arrived yet. The member then votes, but
   * cannot lead.
   */
  readonly lacksState: boolean;
  /** The total size of the commands that this member has proposed and that are not chosen yet. */
  readonly inFlightBytes: number;
  /**
   * Returns how many chosen slots another member lacks, as far as this leader knows. Undefined:
   * this member does not lead, or the other one has not answered yet, or lacks its tables.
   */
  lagOf(member: MemberId): number | undefined;
  /**
   * Returns from where the log must be read after a copy of the tables that includes all slots up
   * to `slot`. Returns undefined if `slot` is not chosen here, or its log entry is deleted.
   */
  baseAt(slot: number): Base | undefined;
  /**
   * Forbids this member to become the leader, or allows it again. A member that may not lead still
   * votes. At first, a member may lead.
   */
  mayLead(isAllowed: boolean): void;
  tick(now: number): void;
  /**
   * Call this when the machine has slept, so that the clock did not count all the time that has
   * passed. The leader then no longer relies on earlier promises of the others not to vote for
   * another leader.
   */
  slept(): void;
  /**
   * Handles a message of another member. The connection must have proven that `from` is the sender.
   * Never throws, whatever the message contains.
   */
  receive(from: MemberId, message: PaxosMessage, now: number): void;
  /** Call this when the connection to a member was opened or closed. */
  linked(member: MemberId, isUp: boolean, now: number): void;
  /**
   * Call this when a member has shown that it is alive, although it cannot send messages now. Its
   * silence so far is then no reason for an election. This only makes members wait longer, so a
   * wrong call costs time and nothing else.
   */
  busy(member: MemberId, now: number): void;
  /**
   * Proposes a command. The member later reports `chosen` with this tag, or a change of the leader.
   * Errors: `not-leader`, `log-full`, `payload-too-large`.
   */
  propose(payload: Uint8Array, tag: number, now: number): void;
  /**
   * Asks for permission to answer a read that must see all earlier commits. The member later
   * reports `readable` or `unreadable` with this tag. `byQuorum`: ask a majority, even if the
   * lease holds. Errors: `not-leader`, `log-full`.
   */
  read(tag: number, now: number, byQuorum?: boolean): void;
  /** Changes the list of members. Errors: `not-leader`, `change-under-way`, `config-invalid`. */
  change(next: Membership, now: number): void;
  /**
   * Asks another voter to replace this leader. If `to` is undefined, this is the voter with the
   * most log entries. Errors: `not-leader`, `config-invalid` (`to` is not another voter),
   * `node-not-ready` (the tables of `to` are incomplete).
   */
  transfer(to: MemberId | undefined, now: number): void;
  /**
   * Call this when the tables on disk include all slots up to `slot`. Older log entries may then be
   * deleted.
   */
  applied(slot: number, now: number): void;
  /**
   * Deletes all log entries that the tables on disk include, however few they are, and the
   * proposals of earlier leaders that can no longer be chosen.
   */
  forget(now: number): void;
  /**
   * Returns the records that restore all slots after `slot`, in parts of about `bytesMax`. Call
   * `forget` first. Undefined: slots that are in the state are still kept for other members, so try
   * again later.
   */
  repeat(slot: number, bytesMax: number): Repeated | undefined;
  /**
   * Call this while a copy of the tables that includes all slots up to `slot` is being sent to
   * another node. The log after `slot` is then kept for `holdMs`.
   */
  hold(slot: number, now: number): void;
  /**
   * Call this when the tables were replaced by a copy that includes all slots up to `base.slot`.
   * Pass undefined if no copy could be fetched.
   */
  installed(base: Base | undefined, now: number): void;
}
