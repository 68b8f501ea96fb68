/**
 * Numbers the heartbeats of a leader, and evaluates the answers. Each heartbeat is one round. If a
 * majority answers a round, the leader knows three things: nobody else was the leader when the
 * round was sent, so it may answer reads; the majority will vote for nobody else for a while (the
 * lease); and the leader still reaches a majority.
 *
 * The leader counts the lease from the time when it sent the heartbeat. The followers count it from
 * when they received it, which is later. So the leader stops relying on the lease before they vote
 * for another leader. Gray, Cheriton, "Leases", SOSP'89; Chandra et al., "Paxos Made Live", 2007,
 * §5.2.
 */
import type { PaxosLimits } from '../data/limits.js';
import { Silence } from '../following/silence.js';

/**
 * For how many rounds the leader remembers when they were sent. Older rounds are too old to give a
 * lease.
 */
const REMEMBERED = 256;

export class Rounds {
  readonly #limits: PaxosLimits;
  readonly #sentAt = new Float64Array(REMEMBERED);
  #round = 0;
  #answered = 0;
  /** When the newest round that a majority has answered was sent. */
  #answeredAt: number;
  readonly #silence: Silence;
  /**
   * The last round that was sent before the machine went to sleep. Nobody knows how long it slept,
   * so this round and all earlier ones give no lease.
   */
  #sleptRound = 0;
  /**
   * True if this leader has asked another member to replace it. The others may then vote for that
   * member at any time, so there is no lease any more.
   */
  #isLeaseGivenUp = false;

  constructor(limits: PaxosLimits, now: number) {
    this.#limits = limits;
    this.#answeredAt = -Infinity;
    this.#silence = new Silence(now);
  }

  get newest(): number {
    return this.#round;
  }

  get answered(): number {
    return this.#answered;
  }

  begin(now: number): number {
    this.#round += 1;
    this.#sentAt[this.#round % REMEMBERED] = now;
    return this.#round;
  }

  isDue(now: number): boolean {
    return now - (this.#sentAt[this.#round % REMEMBERED] ?? 0) >= this.#limits.heartbeatMs;
  }

  /** Call this when a majority has answered `round` or a later one. */
  answer(round: number): void {
    if (round <= this.#answered || round > this.#round) return;
    this.#answered = round;
    if (this.#round - round >= REMEMBERED) return;
    const sentAt = this.#sentAt[round % REMEMBERED] ?? -Infinity;
    if (round > this.#sleptRound) this.#answeredAt = sentAt;
    this.#silence.heard(sentAt);
  }

  /** Call this when a majority has answered `round`, or was too busy for that. */
  excuse(round: number): void {
    if (round <= this.#answered || this.#round - round >= REMEMBERED) return;
    this.#silence.heard(this.#sentAt[round % REMEMBERED] ?? -Infinity);
  }

  slept(): void {
    this.#sleptRound = this.#round;
    this.#answeredAt = -Infinity;
  }

  holdsLease(now: number): boolean {
    const { leaseMs, leaseReads, driftPpm } = this.#limits;
    return leaseReads && !this.#isLeaseGivenUp &&
      now < this.#answeredAt + leaseMs * (1 - driftPpm / 1_000_000);
  }

  giveUpLease(): void {
    this.#isLeaseGivenUp = true;
  }

  /** Call this when this process did not run for `ms` milliseconds, until `now`. */
  stalled(ms: number, now: number): void {
    this.#silence.stalled(ms, now);
  }

  isQuorumLost(now: number): boolean {
    return this.#silence.lasted(now) >= this.#limits.quorumLostMs;
  }
}
