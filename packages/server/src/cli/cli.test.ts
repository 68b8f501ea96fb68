import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { OxbowError, SDK_VERSION, type ReplicaId } from '@oxbow/sdk/internal';
import { createVerifier } from '../drivers/tokens/auth.js';
import { isOfApp, isOfAppAlone } from './program/left-behind.js';
import { loadApp } from './loading/load-app.js';
import { explain, main } from './main.js';
import { runCommand } from './testing/server-process.js';
import { mintToken } from './token.js';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-cli-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const APP = `{ name: 'a', version: 1, shapes: new Map(), definitions: new Map(), sdkVersion: '${SDK_VERSION}' }`;

test('an app is found as the default export or as the export `app`', async () => {
  const sources = [
    `export default ${APP}`, `export const app = ${APP}`, `export const rooms = ${APP}, max = 3`,
    `const rooms = ${APP}; export { rooms, rooms as default }; export const older = ${APP}`,
  ];
  for (const [at, source] of sources.entries()) {
    const file = join(folder, `a${at}.mjs`);
    writeFileSync(file, source);
    expect((await loadApp(file)).name).toBe('a');
  }
  const source = fileURLToPath(new URL('../drivers/testing/test-app.ts', import.meta.url));
  expect((await loadApp(source)).name).toBe('test');
});

test('a module without an app is refused, and the message lists its exports', async () => {
  writeFileSync(join(folder, 'c.mjs'), 'export const calendar = { name: 1 }; export function run() {}');
  await expect(loadApp(join(folder, 'c.mjs'))).rejects.toMatchObject({
    code: 'app-invalid',
    message: expect.stringMatching(/calendar \(object with name\), run \(function\)/) as string,
  });
  writeFileSync(join(folder, 'two.mjs'), `export const older = ${APP}, newer = ${APP}`);
  await expect(loadApp(join(folder, 'two.mjs'))).rejects.toMatchObject({ code: 'app-invalid' });
  writeFileSync(join(folder, 'd.mjs'), 'syntax error here');
  await expect(loadApp(join(folder, 'd.mjs'))).rejects.toMatchObject({ code: 'app-invalid' });
  writeFileSync(join(folder, 'e.mjs'), 'import "./gone.mjs"');
  await expect(loadApp(join(folder, 'e.mjs'))).rejects.toMatchObject({ code: 'app-invalid' });
  writeFileSync(join(folder, 'f.ts'), 'import "./gone.ts"');
  await expect(loadApp(join(folder, 'f.ts'))).rejects.toMatchObject({
    code: 'app-invalid', message: expect.stringMatching(/Could not resolve "\.\/gone\.ts"\n.*f\.ts:1:8/) as string,
  });
  await expect(loadApp(join(folder, 'none.mjs'))).rejects.toMatchObject({ code: 'app-not-found' });
});

test('if Node takes the app\'s module for CommonJS, the error says how to fix it', async () => {
  writeFileSync(join(folder, 'package.json'), '{ "type": "commonjs" }');
  const sources = [`import 'node:fs'; export default ${APP}`, `export default ${APP}`, 'await 1'];
  for (const [at, source] of sources.entries()) {
    const file = join(folder, `a${at}.js`);
    writeFileSync(file, source);
    // Run this in a separate process, because the test runner loads every file as an ES module.
    const { err } = await runCommand(['serve', '--app', file, '--data', folder, '--dev-auth']);
    expect(err).toContain('npm pkg set type=module');
    expect(err).toContain('code: app-invalid');
  }
});

test.each([
  { user: '', expires: '1h' }, { user: 'ann', expires: '-1h' }, { user: 'ann', expires: '1h ago' },
  { user: 'ann', expires: '0s' }, { user: 'ann', expires: 'soon' },
])('`oxbow token` refuses to make a token that nobody could use: user \'$user\', expires \'$expires\'', async (wrong) => {
  const secretFile = join(folder, 'secret');
  writeFileSync(secretFile, 'x'.repeat(48));
  await expect(mintToken({ ...wrong, space: ['team'], secretFile }))
    .rejects.toMatchObject({ code: 'config-invalid' });
});

test('a rejected promise that nobody handles ends the server, unless code of the app has caused it', () => {
  const here = fileURLToPath(import.meta.url);
  expect(isOfApp(new Error('by the server'), here)).toBe(false);
  expect(isOfApp(new Error('by the server'), '/srv/app.js')).toBe(false);
  const theirs = new Error('by the app');
  theirs.stack += `\n    at async ${pathToFileURL('/srv/mutations.js').href}:3:5`;
  expect(isOfApp(theirs, '/srv/app.js')).toBe(true);
  expect(isOfApp('a text', '/srv/app.js')).toBe(true);
});

test('an uncaught exception ends the server if the server\'s own code was running', () => {
  const theirs = new Error('by the app');
  theirs.stack = `Error: late\n    at ${pathToFileURL('/srv/app.js').href}:3:5\n    at node:internal/process/task_queues:140:7`;
  expect(isOfAppAlone(theirs, '/srv/app.js')).toBe(true);
  theirs.stack += `\n    at ${import.meta.url}:1:1`;
  expect(isOfAppAlone(theirs, '/srv/app.js')).toBe(false);
  expect(isOfAppAlone(new Error('by the server'), '/srv/app.js')).toBe(false);
});

test('code of an app is recognized even if its folder is a symbolic link', () => {
  mkdirSync(join(folder, 'release-2'));
  writeFileSync(join(folder, 'release-2', 'app.js'), '');
  symlinkSync(join(folder, 'release-2'), join(folder, 'current'), 'junction');
  const theirs = new Error('by the app');
  theirs.stack = `Error: late\n    at ${pathToFileURL(join(realpathSync(folder), 'release-2', 'app.js')).href}:3:5`;
  expect(isOfApp(theirs, join(folder, 'current', 'app.js'))).toBe(true);
});

test('a server with the same secret accepts a token that the command has made', async () => {
  const secret = 'x'.repeat(40);
  writeFileSync(join(folder, 'secret'), `${secret}\n`);
  const flags = {
    user: 'ann', space: ['team-*', 'cal/ann=r', '{*=ask'], transact: ['stock/*'], claim: ['role=a=b'],
    secretFile: join(folder, 'secret'), expires: '1h',
  };
  const token = await mintToken(flags);
  const verifier = createVerifier({ secret });
  const claims = await new Promise((done) => verifier.verify(token, 'r' as ReplicaId, done));
  expect(claims).toMatchObject({ user: 'ann', spaces: { 'team-*': 'rw', 'cal/ann': 'r', '{*': 'ask', 'stock/*': 'all' } });
  expect(claims).toMatchObject({ payload: expect.stringContaining('"role":"a=b"') });
  for (const claim of ['role', 'sub=bob']) {
    await expect(mintToken({ ...flags, claim: [claim] })).rejects.toMatchObject({ code: 'config-invalid' });
  }
  await expect(mintToken({ ...flags, user: 'a*' })).rejects.toMatchObject({ code: 'config-invalid' });
  await expect(mintToken({ ...flags, expires: 'soon' })).rejects.toMatchObject({ code: 'config-invalid' });
  await expect(mintToken({ ...flags, space: ['\u0000'] })).rejects.toMatchObject({ code: 'config-invalid' });
  await expect(mintToken({ ...flags, secretFile: '/nowhere' })).rejects.toMatchObject({ code: 'config-invalid' });
});

test.each(['r', 'w', 'rw', 'ask', 'all'])('a token from the command has the right %s if it follows the name', async (right) => {
  const [secret, secretFile] = ['x'.repeat(40), join(folder, 'secret')];
  writeFileSync(secretFile, secret);
  const token = await mintToken({ user: 'ann', space: [`home/*=${right}`, 'a=b'], secretFile, expires: '1h' });
  const claims = await new Promise((done) => createVerifier({ secret }).verify(token, 'r' as ReplicaId, done));
  expect(claims).toMatchObject({ spaces: { 'home/*': right, 'a=b': 'rw' } });
});

test.each([
  [['serve', '--app', 'a', '--data', 'x', '--prot', '1'], "Unknown option '--prot' (Did you mean --port?)"],
  [['serve', '--data', 'x'], "Required option '--app <file>' not specified."],
  [['serve', '--app', 'a', '--data', 'x', '--log-level', 'loud'], "argument 'loud' is invalid."],
  [['restart'], "Unknown command 'restart' (Did you mean restore?)"],
  [['cluster', 'add'], "Missing required argument 'node'."],
])('a wrongly typed command fails with an error code: %j', async (args, sentence) => {
  const said = vi.spyOn(console, 'error').mockReturnValue();
  const before = process.exitCode;
  try {
    await main(['node', 'oxbow', ...args]);
    expect(process.exitCode).toBe(1);
    expect(said).toHaveBeenCalledOnce();
    const text = String(said.mock.calls[0]?.[0]);
    expect(text).toContain(sentence);
    expect(text).toContain('code: config-invalid');
  } finally {
    process.exitCode = before;
    said.mockRestore();
  }
});

test('an error is printed with its message, code and cure, and an unexpected one with its stack', () => {
  const error = new OxbowError('data-in-use', 'Cannot open it. Stop it.', { cause: new Error('EBUSY') });
  expect(explain(error)).toBe('oxbow: Cannot open it. Stop it.\n  code: data-in-use (docs/errors.md)\n  because: EBUSY');
  expect(explain(new TypeError('oops'))).toMatch(/unexpected error[\s\S]*cli\.test/);
});
