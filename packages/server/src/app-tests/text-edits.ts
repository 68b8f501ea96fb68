/**
 * Edits of a shared text for the fuzzer. Their arguments name characters by ids, which no generator
 * could guess. So the fuzzer draws what a user does, and the device does that with `openText`.
 */
import { OxbowError, type Receipt, type Space } from '@oxbow/sdk';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { openText, type TextMutationName } from '@oxbow/sdk/text';
import { mustKnowOptions } from '@oxbow/sdk/internal';
import type * as FastCheck from 'fast-check';

/** The options of {@link textEdits}. */
export interface TextEditsOptions {
  /** The ids of the texts to edit. */
  readonly ids: readonly string[];
  /** What the users type. Default: a few short words, a line break and an emoji. */
  readonly words?: readonly string[];
}

/** What `textEdits` returns. */
export class TextEdits {
  readonly #options: TextEditsOptions;

  /** @internal */
  constructor(options: TextEditsOptions) {
    this.#options = options;
  }

  /** @internal */
  arbitrary(fc: typeof FastCheck): FastCheck.Arbitrary<Typing> {
    const { ids, words = ['a', 'one ', 'two words ', '\n', '😀'] } = this.#options;
    const count = fc.constantFrom(0, 0, 1, 5);
    return fc.tuple(fc.constantFrom(...ids), fc.nat(1_000), count, fc.constantFrom(...words, ''))
      .map((drawn) => new Typing(...drawn));
  }
}

/**
 * Generates edits for a `textMutation`, in which users insert, delete and replace words at random
 * positions.
 *
 * Errors: `bad-argument`.
 *
 * @example
 * ```ts
 * await fuzz({
 *   app,
 *   spaces: { team: { write: textEdits({ ids: ['plan'] }) } },
 *   invariant,
 * });
 * ```
 */
export function textEdits(options: TextEditsOptions): TextEdits {
  mustKnowOptions('textEdits', options, { ids: true, words: true });
  const { ids, words = [] }: Partial<TextEditsOptions> = Object(options);
  const areTexts = (list: unknown): boolean =>
    Array.isArray(list) && list.every((one) => typeof one === 'string');
  if (areTexts(ids) && ids?.length !== 0 && areTexts(words)) return new TextEdits(options);
  throw new OxbowError('bad-argument', "textEdits needs the ids of the texts. Write: textEdits({ ids: ['plan'] }).");
}

export class Typing {
  readonly #id: string;
  readonly #place: number;
  readonly #count: number;
  readonly #words: string;

  constructor(id: string, place: number, count: number, words: string) {
    this.#id = id;
    this.#place = place;
    this.#count = count;
    this.#words = words;
  }

  /** `step` is unique in the history. Returns undefined if there was nothing to change. */
  play<A extends AppDefinition>(
    space: Space<A>, name: string, step: number,
  ): { readonly call: string; readonly receipt: Receipt } | undefined {
    // reason: `openText` checks the name.
    const text = openText(space, name as TextMutationName<A>, this.#id, { session: `step${step}-` });
    try {
      const at = this.#place % (text.length + 1);
      const count = Math.min(this.#count, text.length - at);
      text.splice(at, count, this.#words);
      const receipt = text.flush();
      const call = `${name}('${this.#id}').splice(${at}, ${count}, ${JSON.stringify(this.#words)})`;
      return receipt && { call, receipt };
    } finally {
      text.close();
    }
  }
}
