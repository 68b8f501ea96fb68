/** Reads the files and commands that the guides for Next.js and SvelteKit print. */
import { readFileSync } from 'node:fs';

export const EXAMPLES = ['nextjs', 'sveltekit'] as const;
export type Example = typeof EXAMPLES[number];

const textOf = (example: Example): string => readFileSync(`docs/${example}.md`, 'utf8');

/** The last version of each file counts. */
export const filesOf = (example: Example): Map<string, string> => new Map(
  [...textOf(example).matchAll(/^```\w+\n(?:\/\/|<!--) (\S+).*\n([\s\S]*?)^```/gm)].map(([, name = '', code = '']) => [name, code]));

/** The blocks of shell commands under a heading. */
export function commandsOf(example: Example, heading: string): string[] {
  const section = textOf(example).split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`docs/${example}.md has no section "${heading}".`);
  return [...section.matchAll(/^```sh\n([\s\S]*?)\n```/gm)].map(([, commands = '']) => commands);
}
