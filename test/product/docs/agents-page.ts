/**
 * Makes the starter's AGENTS.md. An assistant reads that file but rarely follows a link in it, so
 * it gets a copy of the manual's common mistakes.
 */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';

const INTRODUCTION = `# Notes for coding assistants

This app is built with Oxbow, an offline-first sync SDK whose manual is in \`node_modules/@oxbow/sdk/docs/\`.

- Look up the API in the manual instead of guessing it. Its \`README.md\` lists all pages.
- The app's own code is in \`src/app/\`, and this app's \`README.md\` says what each file is for.
- After a change, run \`npm test\`, and \`npm run build\` to check the types.

## Common mistakes

The code behind these symptoms looks right, and works for as long as one person uses the app online. The paths lead to
the pages of the manual that have the cures.
`;

const LINE_CHARS_MAX = 120;

function wrapped(item: string): string {
  const [number = '', ...words] = item.split(/\s+/);
  const lines: string[] = [];
  let line = number;
  for (const word of words) {
    if (`${line} ${word}`.length > LINE_CHARS_MAX) {
      lines.push(line);
      line = ' '.repeat(number.length);
    }
    line += ` ${word}`;
  }
  return [...lines, line].join('\n');
}

export function agentsPage(): string {
  const page = readFileSync(new URL('../../../docs/start/common-mistakes.md', import.meta.url), 'utf8');
  const mistakes = page.slice(page.indexOf('\n## '))
    .replace(/^## /gm, '### ')
    .replace(/\[([^\]]*)\]\(([^)]*)\)/g, (_link, text: string, path: string) => `${text} (\`${posix.join('start', path)}\`)`)
    .replace(/^\d+\. .*(\n +.*)*/gm, wrapped);
  return INTRODUCTION + mistakes;
}
