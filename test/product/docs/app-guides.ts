/** The example files of the guides that share the app of docs/build/app.md. */
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../../', import.meta.url));

const PAGES = [
  'build/app', 'examples/several-files', 'build/live-queries', 'reference/live-queries', 'features/lists',
  'build/conflicts', 'build/rights', 'build/replica', 'build/sign-in', 'features/providers',
  ...['offline-reload', 'web-worker', 'crud', 'audit-log', 'encrypted-fields'].map((name) => `examples/${name}`),
];

/** An example that begins with the name of its file, and its output if the page shows that. */
const EXAMPLE = /```tsx?\n\/\/ ([\w/-]+\.tsx?)\n([\s\S]*?)```\n(?:\n```\n([\s\S]*?)```)?/g;

export interface ExampleFile {
  readonly name: string;
  readonly code: string;
  /** What the file prints, according to a block below it or the comments after `console.log`. */
  readonly output: string;
}

export function exampleFilesOf(page: string): ExampleFile[] {
  const text = readFileSync(join(root, `docs/${page}.md`), 'utf8');
  return [...text.matchAll(EXAMPLE)].map(([, name = '', code = '', shown]) => {
    const comments = [...code.matchAll(/console\.log\(.*; \/\/ (.*\n)/g)].map(([, line]) => line);
    return { name, code, output: shown ?? comments.join('') };
  });
}

export const appGuideFiles: readonly ExampleFile[] = PAGES.flatMap(exampleFilesOf);

/** Writes the files into a new folder, which the caller must remove. */
export function writeExamples(files: readonly ExampleFile[]): string {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp', 'app-'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  for (const { name, code } of files) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    // The flag makes it an error if two examples have the same name.
    writeFileSync(join(folder, name), code, { flag: 'wx' });
  }
  return folder;
}
