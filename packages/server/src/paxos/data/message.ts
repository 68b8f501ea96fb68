/**
 * The messages between the members of a Paxos group. A slot is a position in the replicated log; it
 * is chosen when a majority has accepted the same value for it. A ballot is one attempt of a member
 * to lead the group. Messages over one link arrive in the order in which they were sent, but each
 * may be lost. `limits.ts` limits their sizes.
 */
import type { Ballot } from './ballot.js';
import type { Value } from './value.js';

export interface AcceptedValue {
  readonly slot: number;
  readonly ballot: Ballot;
  readonly value: Value;
}

export type PaxosMessage =
  /**
   * A member that wants to lead asks whether the receiver would promise this ballot. The receiver
   * only answers; it changes nothing.
   */
  | { readonly kind: 'pre-prepare'; readonly ballot: Ballot; readonly fromSlot: number }
  | { readonly kind: 'pre-promise'; readonly ballot: Ballot; readonly isGranted: boolean; readonly promised: Ballot | undefined }
  /**
   * Phase 1a of Paxos: asks for a promise that covers all slots from `fromSlot` on. `isHandover` is
   * true if the present leader asked the sender to replace it.
   */
  | { readonly kind: 'prepare'; readonly ballot: Ballot; readonly fromSlot: number; readonly isHandover: boolean }
  /**
   * Phase 1b of Paxos: the promise. It lists the values that the sender has accepted and does not
   * know as chosen. A long promise is sent in several messages, and `part` is the number of values
   * in the earlier ones. So parts of two different answers are never mixed.
   *
   * The sender knows that all slots up to `chosenUpTo` are chosen, and has deleted those up to
   * `trimmedUpTo` from its log.
   */
  | {
      readonly kind: 'promise';
      readonly ballot: Ballot;
      readonly part: number;
      readonly isLast: boolean;
      readonly accepted: readonly AcceptedValue[];
      readonly chosenUpTo: number;
      readonly trimmedUpTo: number;
    }
  /**
   * The answer to a member that used an outdated ballot. `promised` is the higher ballot that the
   * sender of this answer has promised.
   */
  | { readonly kind: 'refused'; readonly ballot: Ballot; readonly promised: Ballot }
  /** Phase 2a of Paxos: the leader proposes `values` for the slots from `firstSlot` on. */
  | {
      readonly kind: 'accept';
      readonly ballot: Ballot;
      readonly firstSlot: number;
      readonly values: readonly Value[];
      readonly chosenUpTo: number;
    }
  /**
   * Phase 2b of Paxos: the sender has all slots up to `upTo` on its disk. Each of them is chosen,
   * or was accepted under this ballot.
   */
  | { readonly kind: 'accepted'; readonly ballot: Ballot; readonly upTo: number; readonly chosenUpTo: number }
  /**
   * The leader sends this at regular intervals. If a majority answers, it promises not to vote for
   * another leader for a while, and the leader may answer reads. `round` grows with each heartbeat
   * under the same ballot.
   */
  | { readonly kind: 'heartbeat'; readonly ballot: Ballot; readonly round: number; readonly chosenUpTo: number; readonly lastSlot: number }
  /**
   * The answer to a heartbeat. The sender has received all slots up to `upTo`, but they may not be
   * on its disk yet. So this is not a vote; it only shows the leader which messages were lost.
   * `canLead` is true if the tables of the sender are complete, so that it could become the leader.
   */
  | { readonly kind: 'heard'; readonly ballot: Ballot; readonly round: number; readonly upTo: number; readonly chosenUpTo: number; readonly canLead: boolean }
  /** Asks for the chosen values of the slots from `fromSlot` on. */
  | { readonly kind: 'learn'; readonly fromSlot: number }
  | { readonly kind: 'chosen'; readonly firstSlot: number; readonly values: readonly Value[]; readonly chosenUpTo: number }
  /**
   * The answer to `learn` if the sender has deleted these slots from its log. The receiver must ask
   * another member, or fetch a copy of the tables. A member without tables also sends this instead
   * of its vote, if the receiver needs these slots to lead.
   */
  | { readonly kind: 'trimmed'; readonly upTo: number }
  /** A leader that steps down asks the receiver to become the next leader now. */
  | { readonly kind: 'take-over'; readonly ballot: Ballot }
  /** Tells the receiver that it no longer belongs to the group. */
  | { readonly kind: 'removed'; readonly configurationNumber: number };
