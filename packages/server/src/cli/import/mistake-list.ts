/**
 * Sums up what the check of a file has found. It keeps only a count and the first few lines of each
 * kind, so that a million bad lines take little memory and give a report that one can read.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { Mistake } from '../../space/import/bad-line.js';

const EXAMPLES_MAX = 3;
const KINDS_MAX = 50;

interface Example {
  readonly line: number;
  readonly what: string;
}

interface Kind {
  /** Set if the mistake is one of a whole space. `line` is then the first line of the space. */
  readonly code: string | undefined;
  count: number;
  /** Those with the lowest numbers, because spaces are checked in another order than the file's. */
  examples: readonly Example[];
}

export class MistakeList {
  readonly #kinds = new Map<string, Kind>();
  #unlisted = 0;

  add({ line, what, kind }: Mistake): void {
    this.#add(kind, undefined, { line, what });
  }

  /** Adds an error about the space that begins in this line. */
  addOfSpace(line: number, { code, message }: OxbowError): void {
    this.#add(code, code, { line, what: message });
  }

  #add(name: string, code: string | undefined, example: Example): void {
    if (!this.#kinds.has(name) && this.#kinds.size === KINDS_MAX) {
      this.#unlisted += 1;
      return;
    }
    const kind = this.#kinds.get(name) ?? { code, count: 0, examples: [] };
    this.#kinds.set(name, kind);
    kind.count += 1;
    kind.examples = [...kind.examples, example]
      .toSorted((a, b) => a.line - b.line).slice(0, EXAMPLES_MAX);
  }

  get isEmpty(): boolean {
    return this.#kinds.size === 0;
  }

  /** Errors: `import-invalid`, or that of a whole space. */
  mustBeEmpty(ending = 'Nothing was written.'): void {
    const kinds = [...this.#kinds.values()].toSorted((a, b) => firstLineOf(a) - firstLineOf(b));
    if (kinds.length === 0) return;
    const parts = kinds.map((kind) => (kind.code === undefined ? ofLines(kind) : ofSpaces(kind)));
    if (this.#unlisted > 0) parts.push(`${this.#unlisted} more mistakes are of other kinds.`);
    const code = kinds.find((kind) => kind.code !== undefined)?.code ?? 'import-invalid';
    throw new OxbowError(code, [...parts, ending].join('\n\n'));
  }
}

const firstLineOf = ({ examples }: Kind): number => examples[0]?.line ?? 0;

function ofLines({ count, examples }: Kind): string {
  const texts = examples
    .filter(({ what }, at) => examples.findIndex((other) => other.what === what) === at)
    .map(({ line, what }) => `Line ${line} ${what}`);
  if (texts.length === count) return texts.join('\n');
  const lines = examples.map(({ line }) => line).join(', ');
  const more = count > examples.length ? ', …' : '.';
  return [...texts, `${count} lines have this kind of mistake: ${lines}${more}`].join('\n');
}

function ofSpaces({ count, examples }: Kind): string {
  const more = count > examples.length ? [`${count} spaces have this kind of problem.`] : [];
  return [...examples.map(({ what }) => what), ...more].join('\n');
}
