/** Reads the files and commands that the quick start and the starter's page print. */
import { readFileSync } from 'node:fs';

type Page = 'quick-start' | 'starter';

const textOf = (page: Page): string =>
  readFileSync(new URL(`../../../docs/start/${page}.md`, import.meta.url), 'utf8');

export function filesOf(page: Page): Map<string, string> {
  const examples = [...textOf(page).matchAll(/```tsx?\n\/\/ (\S+)\n(.*?)```/gs)];
  return new Map(examples.map(([, name = '', code = '']) => [name, code]));
}

/** Returns the blocks of shell commands. */
export const commandsOf = (page: Page): string[] =>
  [...textOf(page).matchAll(/```sh\n(.*?)\n```/gs)].map(([, commands = '']) => commands);

export const quickStartFiles = filesOf('quick-start');
