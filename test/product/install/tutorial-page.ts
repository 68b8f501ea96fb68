/**
 * Reads the code blocks of docs/start/tutorial.md, and applies its edits to an app as a reader
 * would.
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './programs.js';

export interface Block {
  /** The nearest heading above the block. */
  readonly heading: string;
  readonly language: string;
  readonly code: string;
}

const HEADING_OR_BLOCK = /^#+ ([^\n]*)$|^```(\w*)\n(.*?)^```/gms;

export class TutorialPage {
  readonly text = readFileSync(join(root, 'docs/start/tutorial.md'), 'utf8');
  /** The blocks that the test has not followed yet, in the order of the page. */
  readonly remaining: Block[] = [];

  constructor(readonly folder: string) {
    let heading = '';
    for (const [, title, language = '', code = ''] of this.text.matchAll(HEADING_OR_BLOCK)) {
      if (title === undefined) this.remaining.push({ heading, language, code });
      else heading = title;
    }
  }

  /** Returns the code of the next block, which must have this language. */
  next(language: 'sh' | 'text'): string {
    const block = this.remaining.shift();
    if (block?.language !== language) throw new Error(`The next block is not ${language}: ${JSON.stringify(block)}`);
    return block.code.trimEnd();
  }

  /** Applies the next edits, up to the end of this section or to its next command. */
  edit(heading: string): void {
    const end = this.remaining.findIndex((block) => block.heading !== heading || !['ts', 'tsx', 'diff'].includes(block.language));
    if (end < 1) throw new Error(`The next block is not an edit under "${heading}".`);
    for (const block of this.remaining.splice(0, end)) this.#apply(block);
  }

  /** The first line of a block names its file. */
  #apply({ language, code }: Block): void {
    const [title = '', ...lines] = code.split('\n');
    const file = join(this.folder, title.slice(title.lastIndexOf(' ') + 1));
    const body = lines.join('\n');
    if (language === 'diff') writeFileSync(file, body.split('# …\n').reduce(withHunk, readFileSync(file, 'utf8')));
    else if (title.startsWith('// Add to the end of ')) appendFileSync(file, `\n${body}`);
    else writeFileSync(file, code);
  }
}

/** The old lines must occur exactly once, or a reader would not know where the change goes. */
export function withHunk(source: string, hunk: string): string {
  const lines = hunk.trimEnd().split('\n');
  const without = (sign: string): string =>
    `\n${lines.filter((line) => !line.startsWith(sign)).map((line) => line.slice(1)).join('\n')}\n`;
  const parts = source.split(without('+'));
  if (parts.length !== 2) throw new Error(`This change fits ${parts.length - 1} places in its file:\n${hunk}`);
  return parts.join(without('-'));
}
