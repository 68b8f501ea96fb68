/**
 * Keeps `tx.id()` from repeating across spaces. Its seed is the update's replica id, number and
 * time, but each space numbers its own updates, so a loop over spaces would use one seed many
 * times. Adding the space to the seed would make a stored update draw other ids than it did for
 * its author. Instead, an update takes a later millisecond if another one with its number has
 * the present one, and `Context.aheadMs` corrects `tx.now`. Each space uses a number only once, so
 * the lead is below one millisecond per space, however many updates there are.
 */

/** A time that is further ahead than this shows that the clock was set back. */
const AHEAD_MS_MAX = 60_000;

export class UpdateTimes {
  /** The latest time that an earlier program may have used on this store. */
  inherited = -1;
  /** The latest time that this program has used. */
  highest = -1;
  /** For each sequence number, the latest time that it has got, unless that time has passed. */
  readonly #latest = new Map<number, number>();
  #now = -1;

  /** `now` is in whole milliseconds. */
  next(seq: number, now: number): number {
    if (now !== this.#now) {
      this.#now = now;
      for (const [one, at] of this.#latest) if (!this.#isAhead(at)) this.#latest.delete(one);
      if (!this.#isAhead(this.inherited)) this.inherited = -1;
    }
    const at = Math.max(now - 1, this.#latest.get(seq) ?? -1, this.inherited) + 1;
    this.#latest.set(seq, at);
    if (at > this.highest || !this.#isAhead(this.highest)) this.highest = at;
    return at;
  }

  #isAhead(at: number): boolean {
    return at >= this.#now && at < this.#now + AHEAD_MS_MAX;
  }
}
