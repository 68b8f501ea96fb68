/**
 * A value on the disk of a timekeeper that its clock has never reached while others relied on it.
 * After a restart, the timekeeper answers only when its clock is above this ceiling, so the clock
 * never seems to go back. The ceiling is raised ahead of the clock, about once in the life of a
 * sample. If the disk is too slow for that, the timekeeper must not answer.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { TimeLimits } from './limits.js';

/**
 * In lives of a sample. Nodes calculate with a sample until its life ends, on clocks that may run a
 * little faster.
 */
const COVERED = 1.1;
const RAISED_BELOW = 1.5;
const RAISED_TO = 2.5;

export class Ceiling {
  readonly #lifeUs: number;
  readonly #save: (ceilingUs: number) => void;
  /** However the node ends, it will find at least this value on its disk. */
  #sureUs: number | undefined;
  #isSaving = false;

  constructor(
    { sampleLifeUs }: TimeLimits, savedUs: number | undefined, save: (ceilingUs: number) => void,
  ) {
    this.#lifeUs = sampleLifeUs;
    this.#sureUs = savedUs;
    this.#save = save;
  }

  /** Undefined: nobody has ever relied on this node's clock. */
  get us(): number | undefined {
    return this.#sureUs;
  }

  get isSaving(): boolean {
    return this.#isSaving;
  }

  /** Whether others may rely on the clock when it shows `clockUs`. */
  covers(clockUs: number): boolean {
    return this.#sureUs !== undefined && clockUs + COVERED * this.#lifeUs <= this.#sureUs;
  }

  /** Raises the ceiling if the clock will soon come too close to it. */
  raise(clockUs: number): void {
    if (clockUs + RAISED_BELOW * this.#lifeUs > (this.#sureUs ?? 0)) this.#write(clockUs);
  }

  /** Replaces a ceiling that came from a wrong date. */
  lower(clockUs: number): void {
    invariant(!this.#isSaving, 'a ceiling is not lowered while another one is being saved');
    this.#write(clockUs);
  }

  saved(ceilingUs: number): void {
    invariant(this.#isSaving, 'a ceiling counts only if it was being saved');
    this.#isSaving = false;
    this.#sureUs = ceilingUs;
  }

  #write(clockUs: number): void {
    if (this.#isSaving) return;
    const ceilingUs = Math.ceil(clockUs + RAISED_TO * this.#lifeUs);
    this.#isSaving = true;
    if (this.#sureUs !== undefined) this.#sureUs = Math.min(this.#sureUs, ceilingUs);
    this.#save(ceilingUs);
  }
}
