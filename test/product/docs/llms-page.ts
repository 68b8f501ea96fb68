/** Returns the text of llms.txt: the README's first paragraphs and the contents of the manual. */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';

const RULES = `- Before you write a mutation or a form, read [Common mistakes](docs/start/common-mistakes.md).
- An app is one module, which the page and the server both load: \`defineApp({ name, version, tables, mutations })\`.
- Write only through \`space.mutate.<name>(args)\`. It takes effect at once, and returns a receipt.
- A mutation runs again, on the device and on the server. So it is synchronous, and uses neither the clock, nor
  \`Math.random\`, nor \`fetch\`. Use \`tx.now\` and \`tx.user\`, or pass such values as arguments.
- The page chooses the ID of a new row, with \`v4\` from \`uuid\`, and passes it as an argument.
- A rule that must hold is a mutation's \`check\`. If it fails, \`alternatives\` are tried, and then \`merge\` runs.
- A space is synced whole, and rights are given for a whole space.
- In a page, use \`defineClient({ app, url, tokenUrl })\`, and the hooks \`useReplica\`, \`useSpace\` and \`useLive\`.
- The packages are not on npm. Do not install their names from there.`;

export function llmsPage(): string {
  const readme = readFileSync(new URL('../../../README.md', import.meta.url), 'utf8');
  const [, ...intro] = readme.slice(0, readme.indexOf('\n## ')).trim().split('\n\n');
  const [summary, ...more] = intro.map((paragraph) => paragraph.replaceAll('\n', ' '));
  const contents = readFileSync(new URL('../../../docs/README.md', import.meta.url), 'utf8');
  const lines = contents.split('\n').flatMap((line) => {
    if (line.startsWith('## ')) return ['', line, ''];
    const [, title, page] = /^- \[(.*?)\]\((.*?)\)$/.exec(line) ?? [];
    return page === undefined ? [] : [`- [${title}](${posix.join('docs', page)})`];
  });
  return `# Oxbow\n\n> ${[summary, ...more, RULES].join('\n\n')}\n${lines.join('\n')}\n`;
}
