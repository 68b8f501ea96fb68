/**
 * Several tabs of one browser share a store on disk. Only one of them, the *leader tab*, uses the
 * disk and the network, also for the others. This file decides which one. The leader tab holds a
 * lock, which becomes free when the tab closes or crashes, and a waiting tab gets it. But a page
 * that the browser has frozen keeps its locks, for minutes or days. So the other tabs ask the
 * leader tab for a sign of life, which it can give even when its timers are slowed down. If no
 * answer comes for a while, another tab takes the lock by force. A leader tab that was only slow
 * loses nothing but its role: the store accepts no more writes from it
 * (drivers/storage/fenced-store.ts).
 *
 * Silence is counted in ticks of this tab, never in elapsed time. A tab that was frozen itself has
 * heard nothing for long, and must listen first.
 *
 * Each tab also has a number, its *seat*. A lock for each number makes sure that no two tabs have
 * the same one.
 */
import { OxbowError } from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';

export interface ElectionOutputs {
  /**
   * Take the lock for this tab number. The host answers with `seatHeld`, or with `seatTaken` if
   * another tab has the number.
   */
  holdSeat(seat: number): void;
  /**
   * Wait for the leader tab's lock. The host answers with `leadHeld`, perhaps much later. If
   * another tab takes the lock away after that, the host calls `leadLost`.
   */
  queueForLead(): void;
  /**
   * Stop waiting for the leader tab's lock, and take it by force. The answers are those of
   * `queueForLead`.
   */
  stealLead(): void;
  /** Release the leader tab's lock, or stop waiting for it. */
  leaveLead(): void;
  /**
   * This tab has the leader tab's lock, so open the store. The host answers with `risen` or
   * `notRisen`.
   */
  rise(): void;
  /** Another tab has the store now, so stop using it here. */
  fall(): void;
  /**
   * Ask the other tabs which one is the leader tab, or is about to become it. The host calls
   * `heard` when that tab answers.
   */
  seek(): void;
  failed(error: OxbowError): void;
  /** Call `tick` once, after this many ms. */
  tickIn(ms: number): void;
}

type Phase = 'new' | 'seating' | 'tab' | 'rising' | 'leading' | 'left';

export class Election {
  readonly #out: ElectionOutputs;
  #phase: Phase = 'new';
  #seat = 0;
  /** For how many ticks this tab has heard nothing of the leader tab. */
  #silentTicks = 0;
  /**
   * How many ticks this tab still waits before it tries to take over the disk again. 0: it may try
   * now. `#nextRest` is the wait after the next failure.
   */
  #rest = 0;
  #nextRest = limits.tabRestTicksMin;
  #isTicking = false;

  constructor(out: ElectionOutputs) {
    this.#out = out;
  }

  get seat(): number {
    return this.#seat;
  }

  get hasSeat(): boolean {
    return this.#phase !== 'new' && this.#phase !== 'seating';
  }

  get phase(): Phase {
    return this.#phase;
  }

  start(): void {
    this.#phase = 'seating';
    this.#out.holdSeat(0);
  }

  seatTaken(): void {
    this.#seat += 1;
    if (this.#seat < limits.seatsMax) return this.#out.holdSeat(this.#seat);
    this.#phase = 'left';
    this.#out.failed(new OxbowError(
      'too-many-tabs',
      `${limits.seatsMax} tabs of this profile have the store open. Close some.`,
    ));
  }

  seatHeld(): void {
    this.#becomeTab();
  }

  leadHeld(): void {
    if (this.#phase !== 'tab') return;
    this.#phase = 'rising';
    this.#out.rise();
  }

  /**
   * Another tab took the leader tab's lock by force, or the store says that it belongs to another
   * tab.
   */
  leadLost(): void {
    if (this.#phase !== 'rising' && this.#phase !== 'leading') return;
    this.#out.leaveLead();
    this.#out.fall();
    this.#becomeTab();
  }

  risen(): void {
    if (this.#phase !== 'rising') return;
    this.#phase = 'leading';
    this.#nextRest = limits.tabRestTicksMin;
  }

  /**
   * This tab could not open the store. Perhaps another tab can. This tab tries again later, and the
   * pause before each further attempt is longer.
   */
  notRisen(): void {
    if (this.#phase !== 'rising') return;
    this.#rest = this.#nextRest;
    this.#nextRest = Math.min(2 * this.#nextRest, limits.tabRestTicksMax);
    this.#out.leaveLead();
    this.#becomeTab();
  }

  /** The leader tab, or the tab that is about to become it, has answered. */
  heard(): void {
    this.#silentTicks = 0;
  }

  tick(): void {
    this.#isTicking = false;
    if (this.#phase !== 'tab') return;
    this.#silentTicks += 1;
    if (this.#silentTicks > 1) this.#out.seek();
    if (this.#rest > 0 && --this.#rest === 0) this.#out.queueForLead();
    // Each tab waits for a different time, so that not all of them take over at the same tick. The
    // first one that does is then heard by the others.
    const patience = limits.tabSilentTicks + (this.#seat % 4);
    if (this.#rest === 0 && this.#silentTicks >= patience) {
      this.#silentTicks = 0;
      this.#out.stealLead();
    }
    this.#tickOn();
  }

  leave(): void {
    this.#phase = 'left';
    this.#out.leaveLead();
  }

  #becomeTab(): void {
    this.#phase = 'tab';
    this.#silentTicks = 0;
    if (this.#rest === 0) this.#out.queueForLead();
    this.#out.seek();
    this.#tickOn();
  }

  #tickOn(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.#out.tickIn(limits.tabTickMs);
  }
}
