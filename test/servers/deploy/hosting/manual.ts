/** Reads the commands of the manual, so that the tests run exactly what an operator would copy. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tools.js';

export const GUIDE = 'docs/operate/hosting.md';

/** Returns the first code block or inline code under this heading that contains `words`. */
export function codeOf(heading: string, words: string, page = GUIDE): string {
  const sections = readFileSync(join(ROOT, page), 'utf8').split(/^#+ /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const codes = [...section.matchAll(/```\w+\n(.*?)\n *```|`([^`\n]+)`/gs)].map(([, block, inline]) => block ?? inline ?? '');
  const code = codes.find((each) => each.includes(words));
  if (code === undefined) throw new Error(`In ${page}, “${heading}” has no code with ${words}.`);
  return code.replace(/^ +/gm, '');
}
