/**
 * A failure detector for one link. It asks for a ping when nothing was heard for a while, and calls
 * the link *silent* if nothing follows. It ends no link, so a wrong suspicion costs little, and it
 * can be much quicker than the timeout of a session.
 *
 * Links lose no frames, so one ping is enough: its answer comes when the link recovers.
 */
import * as limits from '../../../protocol/data/limits.js';

export interface PulseTimes {
  /** A ping is due when nothing was heard for this time. */
  readonly idleMs: number;
  /** The least time for its answer. A link that has answered slowly gets more. */
  readonly answerMs: number;
}

export class Pulse {
  readonly #times: PulseTimes;
  heardMs: number;
  /** When the ping was sent, if nothing has arrived since. */
  askedMs: number | undefined;
  isSilent = false;
  /** The longest recent time between a ping and the next frame. */
  #slowMs: number;

  constructor(times: PulseTimes, now: number, roundTripMs = 0) {
    this.#times = times;
    this.heardMs = now;
    this.#slowMs = Math.min(roundTripMs, limits.pulseSlowMsMax);
  }

  get deadlineMs(): number {
    const { idleMs, answerMs } = this.#times;
    if (this.askedMs === undefined) return this.heardMs + idleMs;
    return this.isSilent ? Infinity : this.askedMs + Math.max(answerMs, 2 * this.#slowMs);
  }

  /** `ping`: send one now. `silent`: the link has just fallen silent. */
  tick(now: number): 'ping' | 'silent' | undefined {
    if (now < this.deadlineMs) return undefined;
    this.isSilent = this.askedMs !== undefined;
    this.askedMs ??= now;
    return this.isSilent ? 'silent' : 'ping';
  }

  /** A frame has arrived. Returns true if the link was silent. */
  heard(now: number): boolean {
    const { askedMs, isSilent } = this;
    if (askedMs !== undefined) {
      const tookMs = Math.min(now - askedMs, limits.pulseSlowMsMax);
      this.#slowMs = Math.max(limits.slownessKept * this.#slowMs, tookMs);
    }
    this.heardMs = now;
    this.askedMs = undefined;
    this.isSilent = false;
    return isSilent;
  }
}
