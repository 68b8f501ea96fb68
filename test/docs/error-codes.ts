/** Reads the codes of docs/errors.md. A new code is one row there. */
import { readFileSync } from 'node:fs';

const page = readFileSync(new URL('../../docs/errors.md', import.meta.url), 'utf8');

/** Each code with its meaning, as Markdown. A code may have rows in several sections. */
export const errorCodes: readonly (readonly [code: string, meaning: string])[] =
  [...page.matchAll(/^\| `([^`]+)` \| (.*?) \| .* \|$/gm)].map(([, code = '', meaning = '']) => [code, meaning]);

const sections = page.split(/^## /m).slice(1).map((text) => ({
  anchor: text.slice(0, text.indexOf('\n')).toLowerCase().replace(/[^\w -]/g, '').replaceAll(' ', '-'),
  text,
}));

/** Returns the anchors of the sections that have a row for this code. */
export const sectionsOfCode = (code: string): string[] =>
  sections.filter(({ text }) => text.includes(`\n| \`${code}\` |`)).map(({ anchor }) => anchor);
