/** Reads the codes of docs/errors.md. A new code is one row there. */
import { readFileSync } from 'node:fs';

const page = readFileSync(new URL('../../docs/errors.md', import.meta.url), 'utf8');

/** Each code with its meaning, as Markdown. A code may have rows in several sections. */
export const errorCodes: readonly (readonly [code: string, meaning: string])[] =
  [...page.matchAll(/^\| `([^`]+)` \| (.*?) \| .* \|$/gm)].map(([, code = '', meaning = '']) => [code, meaning]);

/** The anchor of the first section of the page that explains each code. */
export const sectionOfCode: ReadonlyMap<string, string> = new Map(
  page.split(/^## /m).slice(1).reverse().flatMap((section) => {
    const heading = section.slice(0, section.indexOf('\n'));
    const anchor = heading.toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-');
    return [...section.matchAll(/^\| `([^`]+)` \|/gm)].map(([, code = '']) => [code, anchor] as const);
  }),
);
