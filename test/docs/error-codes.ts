/** Reads the codes of docs/errors.md. A new code is one row there. */
import { readFileSync } from 'node:fs';

const page = readFileSync(new URL('../../docs/errors.md', import.meta.url), 'utf8');

/** Each code with its meaning, as Markdown. A code may have rows in several sections. */
export const errorCodes: readonly (readonly [code: string, meaning: string])[] =
  [...page.matchAll(/^\| `([^`]+)` \| (.*?) \| .* \|$/gm)].map(([, code = '', meaning = '']) => [code, meaning]);
