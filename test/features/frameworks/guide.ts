/** Reads the files and commands that the guides for frameworks print. */
import { readFileSync } from 'node:fs';

export const EXAMPLES = ['nextjs', 'sveltekit'] as const;
/** These guides have no folder in packages/examples (bare-projects.ts). */
export const SHORT_GUIDES = ['nuxt', 'react-router'] as const;
export type Example = typeof EXAMPLES[number] | typeof SHORT_GUIDES[number];

const textOf = (example: string): string => readFileSync(`docs/frameworks/${example}.md`, 'utf8');

/** The last version of each file counts. */
export const filesOf = (example: Example | 'offline-pages'): Map<string, string> => new Map(
  [...textOf(example).matchAll(/^```\w+\n(?:\/\/|<!--) (\S+).*\n([\s\S]*?)^```/gm)].map(([, name = '', code = '']) => [name, code]));

/** The blocks of shell commands under a heading. */
export function commandsOf(example: Example, heading: string): string[] {
  const section = textOf(example).split(/^## /m).find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`docs/frameworks/${example}.md has no section "${heading}".`);
  return [...section.matchAll(/^```sh\n([\s\S]*?)\n```/gm)].map(([, commands = '']) => commands);
}
