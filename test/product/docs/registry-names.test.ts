/** Our names are not registered at npm. A command that asks for one would run a stranger's code. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const NAME = String.raw`['"]?(?:@oxbow/[\w-]+|(?:create-)?oxbow)(?![\w./-]*[\w/-])`;
const RUNS = String.raw`(?:npx|pnpx|bunx|(?:npm|pnpm|yarn|bun) (?:create|init|exec|x|dlx))(?: (?:-\S*|\\\n\s*))*`;
const ADDS = String.raw`(?:npm|pnpm|yarn|bun) (?:i|install|add)(?: [^\s#&|;\x60]+)*?`;
const FETCHES = new RegExp(String.raw`\b(?:${RUNS}|${ADDS})[ =]${NAME}`, 'g');

test('no command in the docs, the messages or the deployment files fetches one of our names', () => {
  const files = execFileSync('git', ['ls-files'], { cwd: root, encoding: 'utf8' }).split('\n')
    .filter((file) => file !== '' && !/^test\/|\.png$/.test(file) && existsSync(join(root, file)));
  const found = files.flatMap((file) =>
    [...readFileSync(join(root, file), 'utf8').matchAll(FETCHES)].map(([command]) => `${file}: ${command}`));
  expect(found).toEqual([]);
});

test('the check tells names from files and addresses', () => {
  const fetches = (command: string): boolean => command.match(FETCHES) !== null;
  expect([
    'npx oxbow serve', 'npx -y create-oxbow@latest', 'npm create oxbow', 'pnpm dlx oxbow', 'npx --no -- oxbow',
    'npm i react @oxbow/sdk', 'yarn add -D "@oxbow/server"', 'run `bunx oxbow`.', 'Run npx oxbow.',
  ].filter((command) => !fetches(command))).toEqual([]);
  expect([
    'npm install ./vendor/oxbow-sdk-0.3.0.tgz', 'npm install git+file:///path/to/oxbow', 'npm run create ../my-app',
    'npm install && oxbow serve', 'npx vitest run', 'npm install oxbow-sdk-0.3.0.tgz',
  ].filter(fetches)).toEqual([]);
});
