/**
 * A `row` function that reads the clock or draws random numbers returns other values after every
 * release, although the release has not changed them. Calling it again after a pause tells such
 * *volatile* columns from those that it really computes differently.
 */
import type { Clock } from '../../../../drivers/clock.js';
import { sleep } from '../../base/run.js';
import { workOf, type Entry, type Place } from './changes.js';
import { hashesOf } from './records.js';

/** The long pause is for a clock that is read in seconds. */
const PAUSE_MS = { short: 3, long: 1_010 };

export class VolatileColumns {
  readonly #clock: Clock;
  /** The columns that have kept a value over a long pause, so that other spaces need none. */
  readonly #steady = new Set<string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns those of each entry's `changed` columns that are volatile. */
  async among(
    place: Place, changed: ReadonlyMap<Entry, readonly string[]>, signal: AbortSignal,
  ): Promise<Map<Entry, string[]>> {
    const volatile = new Map<Entry, string[]>();
    if (changed.size === 0) return volatile;
    const steady = new Set<string>();
    for (const pauseMs of [PAUSE_MS.short, PAUSE_MS.long]) {
      await sleep(this.#clock, pauseMs, signal);
      steady.clear();
      for (const [entry, names] of changed) {
        const write = { table: place.name, key: entry.key, row: entry.source };
        const [again] = workOf(place, [write]).kept;
        const [first, second] = [hashesOf(entry), again && hashesOf(again)];
        volatile.set(entry, names.filter((name) => first[name] !== second?.[name]));
        for (const name of names) {
          if (first[name] === second?.[name]) steady.add(`${place.name} ${name}`);
        }
      }
      if ([...steady].every((column) => this.#steady.has(column))) break;
    }
    if (!signal.aborted) for (const column of steady) this.#steady.add(column);
    return volatile;
  }
}
