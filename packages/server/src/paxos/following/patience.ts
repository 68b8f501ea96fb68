/**
 * Decides when a follower that no longer hears its leader may act. There are two separate time
 * limits:
 *
 * - The lease is a promise to the leader: until it ends, the follower votes for nobody else. It is
 *   never shortened.
 * - The wait is a guess that the leader is dead. When it ends, the follower tries to lead itself.
 *   If the follower's own process was paused, that time does not count as silence of the leader.
 *
 * Ongaro, "Consensus", 2014, §9.3 (random timeouts); Gray, Cheriton, SOSP'89 (leases).
 *
 * A ballot is one attempt of a member to lead the group.
 */
import type { Ballot, MemberId } from '../data/ballot.js';
import type { PaxosLimits } from '../data/limits.js';
import { Silence } from './silence.js';

/** Each failed attempt to lead doubles the next wait, at most this many times. */
const BACKOFF_MAX = 3;

export class Patience {
  readonly #limits: PaxosLimits;
  readonly #random: () => number;
  #leaseHolder: Ballot | undefined;
  #leaseUntil: number;
  readonly #silence: Silence;
  #waitMs: number;
  #failures = 0;
  /**
   * True if the follower waits only for the shorter `electionCutMs`, because it knows no leader or
   * its connection to the leader is closed.
   */
  #isRestless = true;

  /**
   * If `start.mayHaveGranted` is true, this member may have promised a lease before it restarted,
   * and must assume that this lease still runs.
   */
  constructor(limits: PaxosLimits, random: () => number, start: PatienceStart) {
    this.#limits = limits;
    this.#random = random;
    this.#silence = new Silence(start.now);
    this.#leaseUntil = start.mayHaveGranted ? start.now + limits.leaseMs : -Infinity;
    this.#waitMs = this.#draw(limits.electionCutMs);
  }

  /**
   * Call this for each heartbeat, and for any other message that only the leader with this ballot
   * sends.
   */
  heard(ballot: Ballot, now: number): void {
    if (this.#leaseHolder !== ballot || this.#isRestless) this.#adopt(ballot);
    this.#silence.heard(now);
    this.#leaseUntil = now + this.#limits.leaseMs;
  }

  /**
   * Call this when the leader is busy. The lease goes on, too, so that this follower does not vote
   * for another one that has missed the news.
   */
  excuse(now: number): void {
    this.#silence.heard(now);
    this.#leaseUntil = Math.max(this.#leaseUntil, now + this.#limits.leaseMs);
  }

  /** Call this when the connection to the leader was opened or closed. */
  linked(isUp: boolean): void {
    const { electionMs, electionCutMs } = this.#limits;
    this.#isRestless = !isUp;
    this.#waitMs = this.#draw(isUp ? electionMs : electionCutMs);
  }

  /**
   * Starts the wait again. Call this when this member has promised its vote to another one, or when
   * its own attempt to lead has failed (`isFailure`).
   */
  restart(now: number, isFailure: boolean): void {
    if (isFailure) this.#failures = Math.min(this.#failures + 1, BACKOFF_MAX);
    this.#silence.heard(now);
    this.#isRestless = true;
    this.#waitMs = this.#draw(this.#limits.electionCutMs * 2 ** this.#failures);
  }

  /**
   * Call this when a connection to any other member was opened. Earlier attempts to lead may have
   * failed only because that member was missing, so they no longer make the next wait longer. The
   * present wait is not started again. Otherwise a node that connects and disconnects all the time
   * could prevent an election for ever.
   */
  hope(): void {
    this.#failures = 0;
    this.#waitMs = this.#draw(this.#limits.electionCutMs);
  }

  /** Call this when this process did not run for `ms` milliseconds, until `now`. */
  stalled(ms: number, now: number): void {
    this.#silence.stalled(ms, now);
  }

  isOver(now: number): boolean {
    return this.#silence.lasted(now) >= this.#waitMs && now >= this.#leaseUntil;
  }

  /**
   * Returns true if this member may promise its vote for `ballot` now, because no lease of another
   * leader forbids it.
   */
  isFree(ballot: Ballot, isHandover: boolean, now: number): boolean {
    if (now >= this.#leaseUntil) return true;
    const holder = this.#leaseHolder;
    if (holder === undefined) return false;
    if (holder.member === ballot.member) return true;
    // A leader may ask another member to replace it before its lease has ended. Such a request is
    // valid only for the very next round. So an old request that arrives late cannot end the lease
    // of a later leader.
    return isHandover && ballot.round === holder.round + 1;
  }

  /**
   * Returns true if this member may vote for `member` now: no lease is running, or it belongs to
   * `member` itself.
   */
  isAnyoneFree(member: MemberId, now: number): boolean {
    return now >= this.#leaseUntil || this.#leaseHolder?.member === member;
  }

  #adopt(ballot: Ballot): void {
    this.#leaseHolder = ballot;
    this.#isRestless = false;
    this.#failures = 0;
    this.#waitMs = this.#draw(this.#limits.electionMs);
  }

  /** Returns a random time between `ms` and twice `ms`. */
  #draw(ms: number): number {
    return ms * (1 + this.#random());
  }
}

export interface PatienceStart {
  readonly now: number;
  readonly mayHaveGranted: boolean;
}
