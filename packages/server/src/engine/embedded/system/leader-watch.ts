/**
 * Reports when a cluster has had no leader for a while, and when it has one again. A short time
 * without a leader is normal, because an election ends by itself. A longer one means that the
 * cluster has stopped, and an operator must help.
 */

/**
 * How long a cluster may be without a leader before this is reported. Several elections fit into
 * this time.
 */
const PATIENCE_MS = 5_000;

export interface LeaderNews {
  readonly kind: 'missing' | 'back';
  /** How long there has been no leader, in milliseconds. */
  readonly forMs: number;
}

export class LeaderWatch {
  /** When there was last a leader. */
  #ledAtMs: number;
  #isTold = false;

  constructor(nowMs: number) {
    this.#ledAtMs = nowMs;
  }

  tick(isLed: boolean, nowMs: number): LeaderNews | undefined {
    const forMs = nowMs - this.#ledAtMs;
    if (isLed) this.#ledAtMs = nowMs;
    const isMissing = !isLed && forMs >= PATIENCE_MS;
    if (this.#isTold ? !isLed : !isMissing) return undefined;
    this.#isTold = isMissing;
    return { kind: isMissing ? 'missing' : 'back', forMs };
  }
}
