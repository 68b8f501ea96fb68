/** Reads the error codes of the manual. A new code is one row on one of these two pages. */
import { readFileSync } from 'node:fs';

const PAGES = ['errors.md', 'reference/server-errors.md'];

export interface ErrorCode {
  readonly code: string;
  /** What the code means, as Markdown. */
  readonly meaning: string;
  /** The page and the section of its row, relative to the folder `docs`. */
  readonly link: string;
}

function codesOf(page: string): ErrorCode[] {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  return text.split(/^## /m).flatMap((section) => {
    const heading = section.slice(0, section.indexOf('\n'));
    const anchor = heading.toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-');
    return [...section.matchAll(/^\| `([^`]+)` \| (.*?) \| .* \|$/gm)]
      .map(([, code = '', meaning = '']) => ({ code, meaning, link: `${page}#${anchor}` }));
  });
}

/** A code may have rows in several sections. */
export const errorCodes: readonly ErrorCode[] = PAGES.flatMap(codesOf);
