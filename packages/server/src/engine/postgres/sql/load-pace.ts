/**
 * Shares the event loop between loading spaces and accepting connections. Node accepts one
 * connection in each round of the loop, so a long answer from the database in every round would
 * hold up all the devices and health checks that wait in the kernel.
 *
 * The embedded store works in short slices instead (pace.ts), but `pg` parses an answer as fast as
 * it arrives. So while connections arrive, the statements rest in proportion to the time that they
 * have taken. A flood of connections therefore slows loads by a fixed factor, and can't stop them.
 */
import { setImmediate as nextRound } from 'node:timers/promises';
import { atTurnEnd, isAcceptingConnections } from '../../../drivers/process/turn-end.js';

/** The rest for each millisecond in which a statement was under way. */
const REST_FACTOR = 9;
/** A statement may have been slow because of the database, without any work for this process. */
const REST_MS_MAX = 500;

export class LoadPace {
  #running = 0;
  /** The statements' time before this moment has been added to the rest. */
  #countedMs = 0;
  #restUntilMs = 0;

  async run<T>(statement: () => Promise<T>): Promise<T> {
    while (performance.now() < this.#restUntilMs) {
      await new Promise<void>(atTurnEnd);
      // Only the next round shows whether more connections wait.
      await nextRound();
      if (!isAcceptingConnections()) this.#restUntilMs = 0;
    }
    if (this.#running === 0) this.#countedMs = performance.now();
    this.#running += 1;
    try {
      return await statement();
    } finally {
      this.#running -= 1;
      this.#addRest(performance.now());
    }
  }

  #addRest(nowMs: number): void {
    const leftMs = Math.max(0, this.#restUntilMs - nowMs);
    const restMs = leftMs + REST_FACTOR * (nowMs - this.#countedMs);
    this.#restUntilMs = nowMs + Math.min(restMs, REST_MS_MAX);
    this.#countedMs = nowMs;
  }
}
