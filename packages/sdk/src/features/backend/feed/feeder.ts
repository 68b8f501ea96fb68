/** One process of a feed. It delivers while it holds the feed's lock, and stands by otherwise. */
import type { OxbowError } from '../../../protocol/index.js';
import { mustBeWithin } from '../backend-space.js';
import { Candidate } from '../locks/candidate.js';
import { Delivery, type DeliveryParts } from './delivery.js';

export const FEED_LOCK = 'feed';
/** A link can have only so many spaces open. */
const AT_ONCE_MAX = 256;
const TIMEOUT_MS_MAX = 86_400_000;

export interface FeederParts extends DeliveryParts {
  readonly leaseMs: number;
  readonly label?: string | undefined;
  /** The server will never give the lock. Call `abandon`. */
  readonly failed: (error: OxbowError) => void;
}

export class Feeder {
  readonly #candidate: Candidate;
  #delivery: Delivery | undefined;
  #onStopped: (() => void) | undefined;

  /** Errors: `bad-argument`. */
  constructor(parts: FeederParts) {
    const { space, atOnce, timeoutMs, leaseMs, label, failed } = parts;
    mustBeWithin('atOnce', atOnce, 1, AT_ONCE_MAX);
    mustBeWithin('timeoutMs', timeoutMs, 1, TIMEOUT_MS_MAX);
    this.#candidate = new Candidate(space, { name: FEED_LOCK, leaseMs, label }, {
      failed,
      elected: (lease) => {
        this.#delivery = new Delivery(parts, lease);
      },
      deposed: (error) => {
        this.#delivery?.end(error);
        this.#delivery = undefined;
        if (this.#onStopped === undefined) space.report(error);
        else this.#leave();
      },
    });
  }

  /** Waits for the handlers that run, saves the cursors, and gives up the lock. */
  stop(done: () => void): void {
    this.#onStopped = done;
    if (this.#delivery === undefined) this.#leave();
    else this.#delivery.drain(() => this.#leave());
  }

  /** Ends at once, and writes nothing more. */
  abandon(reason: unknown): void {
    this.#onStopped = undefined;
    this.#candidate.abandon();
    this.#delivery?.end(reason);
  }

  #leave(): void {
    const done = this.#onStopped;
    this.#onStopped = undefined;
    if (done !== undefined) this.#candidate.stop(done);
  }
}
