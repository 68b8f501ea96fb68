/**
 * Keeps a connection to another node alive. It connects (dials), waits a little longer after each
 * failure, and dials again. The waits are random, so that many nodes do not dial at the same
 * moment.
 *
 * Of two nodes, the one with the smaller name dials at once. The other one waits a moment, because
 * otherwise both would often dial at the same time. It dials anyway if no connection arrives,
 * because the first node may not know its address.
 */
import { Backoff } from '@oxbow/sdk/internal';
import type { NodeLinkLimits } from './limits.js';

export interface DialerOptions {
  readonly limits: NodeLinkLimits;
  /** True if the other node has the smaller name, and is expected to dial. */
  readonly isPatient: boolean;
  /**
   * Starts one attempt. The caller reports its result with `failed` or `linked`. Returns a function
   * that cancels the attempt.
   */
  dial(): () => void;
  /** Returns a random number from 0 to below 1. */
  random(): number;
}

export class Dialer {
  readonly #options: DialerOptions;
  readonly #backoff: Backoff;
  #timer: NodeJS.Timeout | undefined;
  #callOff: (() => void) | undefined;

  constructor(options: DialerOptions) {
    this.#options = options;
    const { limits, isPatient } = options;
    const bounds = { baseMs: limits.backoffMinMs, maxMs: limits.backoffTakenMaxMs };
    this.#backoff = new Backoff(bounds, () => options.random());
    this.#wait(isPatient ? limits.patienceMs : 0);
  }

  /**
   * Call this when a connection is open. `isOurs`: it is the one that this attempt has opened,
   * which must not be cancelled.
   */
  linked(isOurs: boolean): void {
    if (isOurs) this.#callOff = undefined;
    this.stop();
  }

  /** Call this when the open connection was lost. `ageMs`: how long it was open. */
  cut(ageMs: number): void {
    const { limits, isPatient } = this.#options;
    if (ageMs >= limits.provenMs) this.#backoff.succeeded();
    this.#wait(this.#backoff.nextMs(limits.backoffMaxMs) + (isPatient ? limits.patienceMs : 0));
  }

  /**
   * Call this when the attempt has failed. `isTaken`: the other node is already connected with
   * another process of the same name as this one.
   */
  failed(isTaken: boolean): void {
    const { backoffMaxMs, backoffTakenMaxMs } = this.#options.limits;
    this.#callOff = undefined;
    this.#wait(this.#backoff.nextMs(isTaken ? backoffTakenMaxMs : backoffMaxMs));
  }

  stop(): void {
    clearTimeout(this.#timer);
    const callOff = this.#callOff;
    this.#callOff = undefined;
    callOff?.();
  }

  #wait(delayMs: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => (this.#callOff = this.#options.dial()), delayMs);
  }
}
