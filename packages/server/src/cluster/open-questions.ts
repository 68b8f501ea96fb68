/**
 * The questions that this node has asked and that have no answer yet. Each has a number, which its
 * answer repeats. Links lose frames, so a question to another node needs a timeout.
 */

interface Timer {
  /** Returns a function that cancels the task. */
  after(delayMs: number, task: () => void): () => void;
}

export class OpenQuestions<Answer> {
  readonly #clock: Timer;
  readonly #open = new Map<number, (answer: Answer) => void>();
  #last = 0;

  constructor(clock: Timer) {
    this.#clock = clock;
  }

  /**
   * Returns the number of a new question, which fits into 32 bits. `done` is called once: with the
   * answer, or with `timeout.answer` after `timeout.ms`.
   */
  ask(
    done: (answer: Answer) => void, timeout?: { readonly ms: number; readonly answer: Answer },
  ): number {
    this.#last = this.#last + 1 >>> 0;
    const number = this.#last;
    const cancel = timeout &&
      this.#clock.after(timeout.ms, () => this.answer(number, timeout.answer));
    this.#open.set(number, (answer) => {
      cancel?.();
      done(answer);
    });
    return number;
  }

  /** Ignores an answer that comes late, or twice. */
  answer(number: number, answer: Answer): void {
    const done = this.#open.get(number);
    this.#open.delete(number);
    done?.(answer);
  }

  answerAll(answer: Answer): void {
    for (const number of [...this.#open.keys()]) this.answer(number, answer);
  }
}
