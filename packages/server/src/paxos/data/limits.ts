/**
 * All time limits and size limits of a Paxos group. `checkPaxosLimits` makes sure that they fit
 * together. A slot is a position in the replicated log; it is chosen when a majority of the voters
 * has the same value for it on disk.
 */
import { invariant } from '@oxbow/sdk/internal';

export interface PaxosLimits {
  /** How often the host must call `tick`. */
  readonly tickMs: number;
  /** The same for a leader that has no other members. Default: `tickMs`. */
  readonly loneTickMs?: number;
  readonly heartbeatMs: number;
  /**
   * After each message from its leader, a follower refuses to vote for another leader for this
   * long.
   */
  readonly leaseMs: number;
  /**
   * True if the leader may answer reads without asking the followers, as long as they have promised
   * not to vote for another leader. This is safe only if the clocks of all servers run at nearly
   * the same speed. `driftPpm` is the largest allowed difference, in millionths.
   */
  readonly leaseReads: boolean;
  readonly driftPpm: number;
  /**
   * How long a follower waits for a silent leader before it tries to become the leader itself, if
   * its connection to the leader is still open. The real wait is random, between once and twice
   * this time.
   */
  readonly electionMs: number;
  /** The same, if the connection to the leader is closed. This must be at least `leaseMs`. */
  readonly electionCutMs: number;
  /** A leader steps down if no majority has answered it for this long. */
  readonly quorumLostMs: number;
  /**
   * How many slots may be proposed and not chosen yet. Above this number, or above
   * `windowBytesMax`, `propose` throws `log-full`.
   */
  readonly windowSlotsMax: number;
  readonly windowBytesMax: number;
  readonly payloadBytesMax: number;
  /** How many bytes the leader sends to one member before it waits for an answer. */
  readonly inFlightBytesMax: number;
  readonly inFlightMessagesMax: number;
  /** The largest total size of the values in one message. */
  readonly messageBytesMax: number;
  /**
   * The usual size of a message that contains several values. It is small, so that a heartbeat
   * behind such a message does not arrive late.
   */
  readonly partBytesMax: number;
  /**
   * How far a member accepts slots ahead: up to this many after the last slot that it knows as
   * chosen.
   */
  readonly aheadSlotsMax: number;
  /**
   * A member keeps each value in memory until its tables on disk contain the change. It accepts no
   * more values while the values in memory are larger than this.
   */
  readonly unappliedBytesMax: number;
  /** A message is sent again if no answer has come after this time. */
  readonly resendMs: number;
  /**
   * How much of the log stays in memory for members that lag behind, after the tables on disk
   * contain it.
   */
  readonly keptBytesMax: number;
  readonly keptSlotsMax: number;
  /**
   * The same limit for a group with only one member. Nobody lags behind there. The log is needed
   * only to say which entry follows after an exported copy of the tables.
   */
  readonly keptAloneBytesMax: number;
  /**
   * The same limit while a member is catching up. Above it, the log is shortened anyway, and that
   * member has to fetch a copy of the tables instead.
   */
  readonly heldBytesMax: number;
  /**
   * How long the log is kept for a member that is catching up or receives a copy of the tables.
   * Each request of that member starts this time again.
   */
  readonly holdMs: number;
  readonly readsMax: number;
  readonly votersMax: number;
  readonly learnersMax: number;
}

const MI = 1024 * 1024;
/** The server's largest payload also fits into the log with a timestamp (time/timed-log.ts). */
export const TIMESTAMP_ROOM = 1024;

export const paxosLimits: PaxosLimits = {
  tickMs: 10,
  heartbeatMs: 50,
  leaseMs: 250,
  leaseReads: true,
  driftPpm: 1_000,
  electionMs: 1_000,
  electionCutMs: 250,
  quorumLostMs: 1_000,
  windowSlotsMax: 1_024,
  windowBytesMax: 64 * MI,
  payloadBytesMax: 12 * MI + TIMESTAMP_ROOM,
  inFlightBytesMax: 16 * MI,
  inFlightMessagesMax: 256,
  messageBytesMax: 13 * MI,
  partBytesMax: MI,
  aheadSlotsMax: 8_192,
  unappliedBytesMax: 256 * MI,
  resendMs: 500,
  keptBytesMax: 64 * MI,
  keptSlotsMax: 100_000,
  keptAloneBytesMax: 4 * MI,
  heldBytesMax: 512 * MI,
  holdMs: 5_000,
  readsMax: 50_000,
  votersMax: 7,
  learnersMax: 63,
};

/** Throws `invariant` if some limits contradict each other. */
export function checkPaxosLimits(limits: PaxosLimits): void {
  invariant(limits.tickMs <= limits.heartbeatMs, 'heartbeats are not sent more often than ticks come');
  invariant(limits.heartbeatMs * 3 <= limits.leaseMs, 'a lease outlasts two lost heartbeats');
  invariant(limits.electionCutMs >= limits.leaseMs, 'a follower waits until the leases have ended before it asks for votes');
  invariant(limits.electionMs >= limits.electionCutMs, 'a follower waits longer if its connection to the leader is open');
  invariant(limits.quorumLostMs >= limits.leaseMs, 'a leader does not step down before its lease ends');
  invariant(limits.windowBytesMax >= limits.payloadBytesMax, 'the largest payload may be proposed');
  invariant(limits.messageBytesMax > limits.payloadBytesMax, 'any value fits into a message');
  invariant(limits.inFlightBytesMax >= limits.messageBytesMax, 'any message can be sent');
  invariant(limits.partBytesMax <= limits.messageBytesMax, 'the usual size of a message is not above the largest one');
  invariant(limits.aheadSlotsMax >= 2 * limits.windowSlotsMax, 'a member accepts everything that a leader may propose');
  invariant(limits.unappliedBytesMax >= limits.windowBytesMax, 'memory has room for everything that a leader may propose');
  invariant(limits.heldBytesMax >= limits.keptBytesMax, 'more of the log is kept for a member that catches up than without one');
  invariant(limits.holdMs > limits.resendMs, 'a lost request is repeated before the log is deleted');
  invariant(limits.driftPpm < 100_000, 'clocks differ by less than a tenth');
}

checkPaxosLimits(paxosLimits);
