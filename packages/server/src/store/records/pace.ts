/**
 * Splits long work into short slices, so that clients and the log do not wait for it. After
 * `WORK_MS` of work, other events get their turn. Work that nobody waits for (`calm`) also rests
 * after each slice.
 */
import { setImmediate as nextTurn, setTimeout as rest } from 'node:timers/promises';
import { atTurnEnd, isAcceptingConnections } from '../../drivers/process/turn-end.js';

/** The length of a slice. It is so short that users do not notice the delay. */
const WORK_MS = 2;
/** With this rest after each slice, calm work takes a third of one core. */
const CALM_REST_MS = 4;

export class Pace {
  readonly #restMs: number;
  #since = performance.now();

  private constructor(restMs: number) {
    this.#restMs = restMs;
  }

  static brisk(): Pace {
    return new Pace(0);
  }

  static calm(restMs = CALM_REST_MS): Pace {
    return new Pace(restMs);
  }

  /** True if other events should get their turn now. */
  get isDue(): boolean {
    return performance.now() - this.#since >= WORK_MS;
  }

  /** Call this between two small pieces of work. */
  async maybeRest(): Promise<void> {
    if (!this.isDue) return;
    await (this.#restMs === 0 ? nextTurn() : rest(this.#restMs));
    if (isAcceptingConnections()) await new Promise<void>(atTurnEnd);
    this.#since = performance.now();
  }
}

/** Runs a generator that yields between small pieces of work. By default, it never rests. */
export async function inSlices<T>(
  work: Generator<undefined, T>, pace = Pace.brisk(),
): Promise<T> {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
    if (pace.isDue) await pace.maybeRest();
  }
}
