/**
 * A history records what clients asked a system, what it answered, and in which order this
 * happened. The order is kept as positions, not as times, because two clocks may disagree, and two
 * events may happen in the same millisecond. See Herlihy and Wing, "Linearizability: a correctness
 * condition for concurrent objects", 1990, §2.
 */

export interface Operation<Input, Output> {
  readonly client: string;
  readonly input: Input;
  /**
   * Undefined if the client never got an answer. Then the operation may have taken effect at any
   * time after the request, may still take effect, or may never do so.
   */
  readonly output: Output | undefined;
  /** The position of the request among all events of the history. */
  readonly askedAt: number;
  /** The position of the answer. Infinity if there was none. */
  readonly answeredAt: number;
}

/**
 * A request that has no answer yet. Call one of these functions once, when the result is known. If
 * neither is called, nobody knows whether the request had an effect.
 */
export interface OpenOperation<Output> {
  answered(output: Output): void;
  /** The request had no effect and never will. It is left out of the history. */
  refused(): void;
}

interface Noted<Input, Output> {
  readonly client: string;
  readonly input: Input;
  readonly askedAt: number;
  answeredAt: number;
  output: Output | undefined;
  isRefused: boolean;
}

/** Counts events. Several histories can share a counter, so that their events have one order. */
export class EventCounter {
  #count = 0;

  next(): number {
    return this.#count++;
  }
}

export class History<Input, Output> {
  readonly #noted: Noted<Input, Output>[] = [];
  readonly #events: EventCounter;

  constructor(events = new EventCounter()) {
    this.#events = events;
  }

  asked(client: string, input: Input): OpenOperation<Output> {
    const noted: Noted<Input, Output> = {
      client, input, askedAt: this.#events.next(), answeredAt: Infinity,
      output: undefined, isRefused: false,
    };
    this.#noted.push(noted);
    const mustBeOpen = (): void => {
      if (noted.isRefused || noted.answeredAt !== Infinity) {
        throw new Error(`${client}: answered twice`);
      }
    };
    return {
      answered: (output) => {
        mustBeOpen();
        noted.answeredAt = this.#events.next();
        noted.output = output;
      },
      refused: () => {
        mustBeOpen();
        noted.isRefused = true;
      },
    };
  }

  /** Returns the history so far. */
  operations(): readonly Operation<Input, Output>[] {
    return this.#noted.filter(({ isRefused }) => !isRefused).map(
      ({ client, input, askedAt, answeredAt, output }) =>
        ({ client, input, askedAt, answeredAt, output }),
    );
  }
}
