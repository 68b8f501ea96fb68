/**
 * The clock and the source of random numbers that a replica uses. They are passed in through these
 * interfaces, so that the simulation can replace them by virtual ones.
 */

/** The clock and timers that a replica uses. Tests can replace them with virtual ones. */
export interface Clock {
  /** The current time in ms since 1970. */
  now(): number;
  /** Runs `task` once, `delayMs` from now or later. The returned function cancels it. */
  after(delayMs: number, task: () => void): () => void;
  /** Runs `task` right after the code that is running now, for example in a microtask. */
  soon(task: () => void): void;
}

/** The source of the IDs and random numbers that a replica uses. Tests can replace it. @hidden */
export interface Entropy {
  /** A new id (the text of a UUID). */
  id(): string;
  /**
   * With peers, returns an ID derived from a key. If no key is ready yet, it returns undefined and
   * `id` is used instead.
   */
  replicaId?(): string | undefined;
  /** A 32-bit seed for the random numbers that a state machine uses. */
  seed(): number;
}
