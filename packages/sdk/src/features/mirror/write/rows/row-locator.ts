/**
 * Which space of Oxbow has a key now. A transaction that waited for Oxbow would keep the team's
 * rows locked meanwhile. So it only collects its questions, and begins again with the answers.
 */
import { keyText, type Key } from '../../../../model/index.js';

/** Returns for each key those of the spaces that have it in this table, all at one moment. */
export type SpacesWith =
  (spaces: readonly string[], table: string, keys: readonly Key[]) => Promise<string[][]>;

interface Question {
  readonly spaces: readonly string[];
  readonly table: string;
  readonly keys: Key[];
}

const KEYS_AT_ONCE = 20_000;

class Unanswered extends Error {}

export class RowLocator {
  readonly #questions = new Map<string, Question>();
  readonly #answers = new Map<string, readonly string[]>();

  /** Repeats `transact` until it has had all its answers. */
  static async around<R>(
    spacesWith: SpacesWith, transact: (locator: RowLocator) => Promise<R>,
  ): Promise<R> {
    for (const locator = new RowLocator(); ; await locator.#ask(spacesWith)) {
      try {
        return await transact(locator);
      } catch (error) {
        if (!(error instanceof Unanswered)) throw error;
      }
    }
  }

  /** Returns the spaces that have one of the keys. Call `mustKnow` before you rely on it. */
  of(spaces: readonly string[], table: string, keys: readonly Key[]): string[] {
    const topic = JSON.stringify([spaces, table]);
    return keys.flatMap((key) => {
      const answer = this.#answers.get(topic + keyText(key));
      if (answer !== undefined) return answer;
      const question = this.#questions.get(topic) ?? { spaces, table, keys: [] };
      question.keys.push(key);
      this.#questions.set(topic, question);
      return [];
    });
  }

  /** Ends the transaction if a question is open. */
  mustKnow(): void {
    if (this.#questions.size > 0) throw new Unanswered();
  }

  async #ask(spacesWith: SpacesWith): Promise<void> {
    for (const [topic, { spaces, table, keys }] of this.#questions) {
      while (keys.length > 0) {
        const some = keys.splice(0, KEYS_AT_ONCE);
        const found = await spacesWith(spaces, table, some);
        some.forEach((key, at) => this.#answers.set(topic + keyText(key), found[at] ?? []));
      }
    }
    this.#questions.clear();
  }
}
