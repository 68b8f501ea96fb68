/**
 * Finds the code examples in the pages of the docs, and formats them with Prettier. The site's
 * column holds 80 characters. Only the examples are formatted, because Prettier would pad every
 * table.
 */
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { format } from 'prettier';

export const EXAMPLE_COLUMNS = 80;

const EXAMPLE = /^(```(tsx?|jsx?|vue)\b.*\n)([\s\S]*?)^```/gm;

export const root = fileURLToPath(new URL('../../../', import.meta.url));

/** The pages that people write, as paths from the root of the repository. */
export const writtenPages = (): string[] => [
  'README.md', 'CHANGELOG.md', 'packages/sdk/README.md', 'packages/server/README.md',
  ...readdirSync(`${root}docs`, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.md') && !file.startsWith('api/')).map((file) => `docs/${file}`),
];

export const examplesOf = (text: string): string[] =>
  [...text.matchAll(EXAMPLE)].map(([, , , code = '']) => code);

/** Returns the text of a page with formatted examples. It throws if one has a syntax error. */
export async function withFormattedExamples(page: string, text: string): Promise<string> {
  let result = '';
  let end = 0;
  for (const found of text.matchAll(EXAMPLE)) {
    const [whole, fence = '', language = '', code = ''] = found;
    const formatted = await format(code, {
      filepath: `example.${language}`, printWidth: EXAMPLE_COLUMNS, singleQuote: true,
    }).catch((cause: unknown) => {
      throw new Error(`An example in ${page} is not valid code: ${String(cause)}`, { cause });
    });
    result += `${text.slice(end, found.index)}${fence}${formatted}\`\`\``;
    end = found.index + whole.length;
  }
  return result + text.slice(end);
}
