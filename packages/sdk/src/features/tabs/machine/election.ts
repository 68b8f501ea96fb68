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
 * A leader tab that answers but gets nothing done is replaced, too (leader-progress.ts). And since
 * iOS suspends every hidden tab, the tab *in front* waits only a second for an answer. That is one
 * of the visible tabs, chosen by a lock, so that two busy windows don't keep displacing each other.
 *
 * Silence is counted in ticks of this tab, never in elapsed time. A tab that was frozen itself has
 * heard nothing for long, and must listen first.
 *
 * Each tab also has a number. A lock for each number makes sure that no two tabs have
 * the same one.
 */
import { OxbowError } from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import { LeaderProgress } from './leader-progress.js';

export interface ElectionOutputs {
  /**
   * Take the lock for this tab number. The host answers with `tabNumberHeld`, or with
   * `tabNumberTaken` if another tab has the number.
   */
  holdTabNumber(tabNumber: number): void;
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
  /** Call `frontTick` once, after this many ms. */
  frontTickIn(ms: number): void;
  /** See whether this tab can write to the store. If it can, the host calls `storeWorks`. */
  tryStore(): void;
}

type Phase = 'new' | 'numbering' | 'tab' | 'rising' | 'leading' | 'left';

export class Election {
  readonly #out: ElectionOutputs;
  #phase: Phase = 'new';
  #tabNumber = 0;
  /** For how many ticks this tab has heard nothing of the leader tab. */
  #silentTicks = 0;
  /**
   * How many ticks this tab still waits before it tries to take over the disk again. 0: it may try
   * now. `#nextRest` is the wait after the next failure.
   */
  #rest = 0;
  #nextRest = limits.tabRestTicksMin;
  #isTicking = false;
  #progress = new LeaderProgress();
  /** The id of the tab that was heard last. */
  #leader: string | undefined;
  /** True while this tab tries the store, in order to replace that leader tab. */
  #isChallenging = false;
  /** For how many ticks this tab has had a better version of the app than the leader tab. */
  #betterTicks = 0;
  #isInFront = false;
  #isFrozen = false;
  /** For how many short ticks the tab in front has expected an answer, if it expects one. */
  #frontTicks: number | undefined;
  #isFrontTicking = false;

  constructor(out: ElectionOutputs) {
    this.#out = out;
  }

  get tabNumber(): number {
    return this.#tabNumber;
  }

  get hasTabNumber(): boolean {
    return this.#phase !== 'new' && this.#phase !== 'numbering';
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** True if this tab's work has waited so long that the user should know. */
  get isOverdue(): boolean {
    return this.#progress.isOverdue;
  }

  start(): void {
    this.#phase = 'numbering';
    this.#out.holdTabNumber(0);
  }

  tabNumberTaken(): void {
    this.#tabNumber += 1;
    if (this.#tabNumber < limits.tabsMax) return this.#out.holdTabNumber(this.#tabNumber);
    this.#phase = 'left';
    this.#out.failed(new OxbowError(
      'too-many-tabs',
      `${limits.tabsMax} tabs of this profile have the store open. Close some.`,
    ));
  }

  tabNumberHeld(): void {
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
    this.#progress = new LeaderProgress();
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
  heard(tab: string): void {
    this.#silentTicks = 0;
    this.#frontTicks = undefined;
    if (tab === this.#leader) return;
    this.#leader = tab;
    this.#betterTicks = 0;
    this.#isChallenging = false;
    this.#progress.leaderChanged();
  }

  /**
   * `awaited`: what this tab needs from the leader tab, as `LeaderProgress` takes it.
   * `suitsBetter`: its version of the app suits the server better than the leader tab's does.
   */
  tick(awaited: readonly string[], suitsBetter = false): void {
    this.#isTicking = false;
    this.#betterTicks = suitsBetter && !this.#isFrozen ? this.#betterTicks + 1 : 0;
    if (this.#phase !== 'tab' && this.#phase !== 'rising') return;
    this.#progress.tick(awaited);
    if (this.#phase === 'tab') this.#watchLeader();
    this.#tickOn();
  }

  #watchLeader(): void {
    this.#silentTicks += 1;
    if (this.#silentTicks > 1) {
      this.#out.seek();
      this.expectAnswer();
    }
    if (this.#rest > 0 && --this.#rest === 0) this.#out.queueForLead();
    if (this.#rest > 0) return;
    // Each tab waits for a different time, so that not all of them take over at the same tick. The
    // first one that does is then heard by the others.
    const extraTicks = this.#tabNumber % 4;
    if (this.#silentTicks >= limits.tabSilentTicks + extraTicks) {
      this.#steal();
    } else if (this.#progress.takeChallenge(extraTicks)
      || this.#betterTicks % limits.tabRestTicksMax === 2 + extraTicks) {
      this.#isChallenging = true;
      this.#out.tryStore();
    }
  }

  storeWorks(): void {
    if (this.#isChallenging && (this.isOverdue || this.#betterTicks > 0)) this.#steal();
  }

  /** Chromium has frozen this tab, which then still handles messages but cannot use the store. */
  setFrozen(isFrozen: boolean): void {
    if (isFrozen === this.#isFrozen) return;
    this.#isFrozen = isFrozen;
    if (this.#phase !== 'tab') return;
    if (isFrozen) this.#out.leaveLead();
    else this.#becomeTab();
  }

  /**
   * Another tab wants something from this one. A frozen leader tab makes way only now, because that
   * ends its connections to peers, which may not find it again without a server.
   */
  needed(): void {
    if (this.#isFrozen) this.leadLost();
  }

  setInFront(isInFront: boolean): void {
    this.#isInFront = isInFront;
    this.#frontTicks = undefined;
    this.expectAnswer();
  }

  /** If this tab is in front, it takes over unless it hears of the leader tab very soon. */
  expectAnswer(): void {
    if (!this.#isInFront || this.#phase !== 'tab') return;
    this.#frontTicks ??= 0;
    if (!this.#isFrontTicking) this.#out.frontTickIn(limits.frontTickMs);
    this.#isFrontTicking = true;
  }

  frontTick(): void {
    this.#isFrontTicking = false;
    if (this.#frontTicks === undefined || this.#phase !== 'tab') return;
    this.#frontTicks += 1;
    if (this.#frontTicks >= limits.frontSilentTicks) return this.#steal();
    if (this.#frontTicks === 1) this.#out.seek();
    this.expectAnswer();
  }

  /** This tab has work that only the leader tab can do safely. */
  takeLead(): void {
    if (!this.#isFrozen) this.#steal();
  }

  #steal(): void {
    this.#silentTicks = 0;
    this.#frontTicks = undefined;
    this.#isChallenging = false;
    if (this.#phase === 'tab' && this.#rest === 0) this.#out.stealLead();
  }

  leave(): void {
    this.#phase = 'left';
    this.#out.leaveLead();
  }

  #becomeTab(): void {
    this.#phase = 'tab';
    this.#silentTicks = 0;
    if (this.#rest === 0 && !this.#isFrozen) this.#out.queueForLead();
    this.#isChallenging = false;
    this.#frontTicks = undefined;
    this.#out.seek();
    this.expectAnswer();
    this.#tickOn();
  }

  #tickOn(): void {
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.#out.tickIn(limits.tabTickMs);
  }
}
