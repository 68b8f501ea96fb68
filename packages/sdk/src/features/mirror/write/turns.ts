/**
 * Spaces are copied side by side, but those that write the same key take turns. Otherwise a row
 * could move back between Oxbow's answer about it and the statement that relies on the answer.
 */
interface Turn {
  readonly ids: ReadonlySet<string>;
  readonly ended: Promise<unknown>;
}

export class Turns {
  readonly #turns = new Set<Turn>();

  /** Calls `use` after the earlier turns that share an ID with this one, or after all of them. */
  async take<R>(ids: readonly string[], isAfterAll: boolean, use: () => Promise<R>): Promise<R> {
    const earlier = [...this.#turns]
      .filter((turn) => isAfterAll || ids.some((id) => turn.ids.has(id)));
    const ended = Promise.allSettled(earlier.map((turn) => turn.ended)).then(use);
    const turn = { ids: new Set(ids), ended };
    this.#turns.add(turn);
    try {
      return await ended;
    } finally {
      this.#turns.delete(turn);
    }
  }
}
