/**
 * Breaks each of our own lint rules in a small copy of the repository. A pattern of .oxlintrc.json
 * that matches no file, or a plugin that an update of the linter ignores, would otherwise pass.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const COPIED = [
  '.oxlintrc.json', 'scripts/lint-rules.mjs', 'tsconfig.base.json',
  ...['sdk', 'server'].flatMap((name) => ['package.json', 'tsconfig.json', 'tsconfig.pure.json'].map((file) => `packages/${name}/${file}`)),
];
const SDK_DRIVER = 'packages/sdk/src/drivers';
const SERVER_DRIVER = 'packages/server/src/drivers';
const SDK_PURE = ['model', 'protocol', 'replica', 'features/one/machine'].map((name) => `packages/sdk/src/${name}`);
const SERVER_PURE = ['paxos', 'log', 'time', 'transactions', 'snapshots', 'space', 'cluster', 'clients', 'group', 'files', 'keep', 'calls']
  .map((name) => `packages/server/src/${name}`);
const MACHINES = ['packages/sdk/src/replica', 'packages/server/src/paxos'];
const GLOBALS = [
  'Promise', 'Intl', 'WeakRef', 'FinalizationRegistry', 'performance', 'queueMicrotask', 'setTimeout', 'setInterval', 'fetch', 'crypto', 'process',
];
const LONG = 'long '.repeat(20);
const SWITCH = "export function one(kind: 'a' | 'b'): void { switch (kind) { case 'a': return; } }";

/** The folders in which the code is planted, the code, and the rules that it breaks there. */
const CASES: [folders: string[], code: string, ...rules: string[]][] = [
  [[SDK_DRIVER, 'packages/examples/calendar/src'], 'export const one = 1 as number;', 'cast-with-reason'],
  [[SDK_DRIVER], '// reason: it is one.\nexport const one = 1 as number;'],
  [[SDK_DRIVER], 'export const one = [1] as const;'],
  [['test', `${SDK_DRIVER}/testing`], 'export const one = 1 as number;'],
  [[SDK_DRIVER, 'test'], 'export let one: any;', 'no-explicit-any'],
  [[SDK_DRIVER, 'test'], 'export const one = [1][0]!;', 'no-non-null-assertion'],
  [[SDK_DRIVER, 'test'], "import { One } from './one.js';\nexport let one: One;", 'consistent-type-imports'],
  [[SDK_DRIVER, 'test'], 'const one = 1;\nexport {};', 'no-unused-vars'],
  [[SDK_DRIVER, 'test', 'scripts'], 'export const isOne = Math.PI == 1;', 'eqeqeq'],
  [[SDK_DRIVER, SERVER_DRIVER, 'test'], 'console.log(1);', 'no-console'],
  [['packages/server/src/cli', 'scripts'], 'console.log(1);'],
  [[SDK_DRIVER], 'export const five = (a = 1, b = 1, c = 1, d = 1, e = 1) => [a, b, c, d, e];', 'max-params'],
  [[SDK_DRIVER], `export const many = [${'1, '.repeat(30)}];`, 'max-len'],
  [[SDK_DRIVER, 'test'], `// ${LONG}\nexport {};`, 'max-len'],
  [[SDK_DRIVER], `export const text = '${LONG}';`],
  [[SDK_DRIVER, SERVER_DRIVER, ...MACHINES], SWITCH, 'switch-exhaustiveness-check'],
  [[...SDK_PURE, ...SERVER_PURE], 'export const now = Date.now();', 'no-restricted-properties'],
  [[SDK_DRIVER, SERVER_DRIVER], 'export const now = [Date.now(), new Date(), Math.random(), Promise];'],
  [[...MACHINES, 'test'], 'export const some = Math.random();', 'no-restricted-properties'],
  [MACHINES, 'export const one = [1].toLocaleString();', 'no-restricted-properties'],
  [MACHINES, "export const order = 'a'.localeCompare('b');", 'no-restricted-properties'],
  [MACHINES, 'export const now = new Date();', 'no-restricted-syntax'],
  [MACHINES, 'export const one = await 1;', 'no-restricted-syntax'],
  [MACHINES, 'export const one = async () => 1;', 'no-restricted-syntax'],
  [MACHINES, "export * from 'node:fs';", 'no-restricted-imports'],
  [MACHINES, "export * from 'node:fs/promises';", 'no-restricted-imports'],
  ...GLOBALS.map((name): [string[], string, string] => [MACHINES, `export const used = ${name};`, 'no-restricted-globals']),
  ...['toSorted', 'toReversed', 'toSpliced', 'throwIfAborted'].map((name): [string[], string, string] =>
    [[SDK_DRIVER, ...SDK_PURE], `export const used = [1].${name};`, 'no-restricted-properties']),
  [[SDK_DRIVER], '// oxlint-disable-next-line eqeqeq\nexport {};', 'Unused oxlint-disable directive (no problems were reported).'],
];
const planted = [
  ...CASES.flatMap(([folders, code, ...rules], at) => folders.map((folder) => ({ file: `${folder}/case-${at}.ts`, code, rules }))),
  ...['test/helpers.ts', `${SDK_DRIVER}/utils.ts`].map((file) => ({ file, code: 'export {};', rules: ['honest-file-name'] })),
];

const copy = realpathSync(mkdtempSync(join(tmpdir(), 'oxbow-lint-')));
afterAll(() => rmSync(copy, { recursive: true, force: true }));
beforeAll(() => {
  for (const file of COPIED) cpSync(join(root, file), join(copy, file));
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'), 'junction');
  for (const { file, code } of planted) {
    mkdirSync(dirname(join(copy, file)), { recursive: true });
    writeFileSync(join(copy, file), `${code}\n`);
  }
});

test('the linter reports each planted violation, and nothing that is allowed', () => {
  const args = ['node_modules/oxlint/bin/oxlint', '--type-aware', '--format=json'];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: copy, encoding: 'utf8' });
  const diagnostics: { filename: string; code?: string; message: string }[] = JSON.parse(stdout).diagnostics;
  const reported = diagnostics.map(({ filename, code, message }) => `${filename}: ${code?.replace(/^.*\(|\)$/g, '') ?? message}`);
  expect(reported.sort()).toEqual(planted.flatMap(({ file, rules }) => rules.map((rule) => `${file}: ${rule}`)).sort());
  expect(status).toBe(1);
});
