/**
 * Reads every chunk about once a month, because most are never read otherwise, and all copies could
 * rot unnoticed. Each round takes the files whose hashes fall into its slice. The first slice
 * follows from the date, so the scrub goes on after a restart without a note on disk.
 */
import type { PlacedFile } from '../file-copies.js';
import { allPieces, type OwnCopies } from './own-copies.js';
import type { Surroundings } from './surroundings.js';

export class Scrub {
  readonly #around: Surroundings;
  readonly #own: OwnCopies;
  readonly #waiting: PlacedFile[] = [];
  #slice: number;
  #isReading = false;
  /** Lets the round go on, which waits while there is no room. */
  #resumeRound: (() => void) | undefined;

  constructor(around: Surroundings, own: OwnCopies) {
    const { clock, limits } = around;
    this.#around = around;
    this.#own = own;
    this.#slice = Math.floor(clock.now() / (limits.roundTicks * limits.tickMs));
  }

  nextSlice(): void {
    this.#slice += 1;
  }

  /** Call this once in each slice with each file. `done` means that there is room for the next. */
  offer(file: PlacedFile, done: () => void): void {
    const { scrubRounds, waitingMax } = this.#around.limits;
    const isDue = parseInt(file.id.slice(-8), 16) % scrubRounds === this.#slice % scrubRounds;
    if (!isDue) return done();
    this.#waiting.push(file);
    this.#next();
    if (this.#waiting.length < waitingMax) done();
    else this.#resumeRound = done;
  }

  stop(): void {
    this.#waiting.length = 0;
    this.#resumeRound = undefined;
  }

  #next(): void {
    const file = this.#isReading ? undefined : this.#waiting.shift();
    if (file === undefined) return;
    this.#isReading = true;
    this.#own.check(file, allPieces(file.id, this.#around.rules.chunkBytes), () => {
      const resumeRound = this.#resumeRound;
      this.#resumeRound = undefined;
      this.#isReading = false;
      this.#next();
      resumeRound?.();
    });
  }
}
