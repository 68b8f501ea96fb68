/**
 * Follows "Set up an app from scratch" in docs/start/installing.md, in a folder outside the clone.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { quickStartFiles } from './quick-start.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const page = readFileSync(join(root, 'docs/start/installing.md'), 'utf8');
const run = promisify(execFile);

const APP = quickStartFiles.get('src/app.ts') ?? '';
const [, MAIN = ''] = /```ts\n(\/\/ main\.ts\n.*?)```/s.exec(page) ?? [];

/** The arguments that the page gives to a program. */
function argsOf(program: string): string[] {
  const [, args] = new RegExp(`^${program} (.*)$`, 'm').exec(page) ?? [];
  if (args === undefined) throw new Error(`The page does not run ${program}.`);
  return args.split(' ');
}

/** Makes the folder, with links to the built packages, and starts the server with the app. */
async function firstApp() {
  const cwd = mkdtempSync(join(tmpdir(), 'oxbow-from-scratch-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const save = (name: string, code = ''): void => writeFileSync(join(cwd, name), code);
  mkdirSync(join(cwd, 'node_modules/@oxbow'), { recursive: true });
  symlinkSync(join(root, 'packages/sdk'), join(cwd, 'node_modules/@oxbow/sdk'));
  symlinkSync(join(root, 'node_modules/zod'), join(cwd, 'node_modules/zod'));
  save('package.json', '{"type":"module"}');
  save('app.ts', APP);

  const oxbow = [join(root, 'packages/server/bin/oxbow.js'), ...argsOf('node_modules/.bin/oxbow'), '--port', '0'];
  const server = spawn(process.execPath, oxbow, { cwd });
  const ended = once(server, 'close');
  onTestFinished(async () => {
    server.kill();
    await ended;
  });
  let printed = '';
  for (const stream of [server.stdout, server.stderr]) stream.on('data', (text) => (printed += text));
  await expect.poll(() => printed).toContain('clients connect to');
  const [, port] = /127\.0\.0\.1:(\d+)/.exec(printed) ?? [];

  /** Saves `main.ts` with a change, and returns the arguments that run it. */
  function main(from = '', to = ''): string[] {
    for (const text of [from, ':8787/']) expect(MAIN).toContain(text);
    save('main.ts', MAIN.replace(':8787/', `:${port}/`).replace(from, to));
    return argsOf('node');
  }
  async function outputOf(args: string[]): Promise<string> {
    const { stdout, stderr } = await run(process.execPath, args, { cwd, env: { ...process.env, FORCE_COLOR: '0' } });
    expect(stderr + printed, 'Node warns of nothing').not.toMatch(/\(node:\d+\)/);
    return stdout;
  }
  return { cwd, main, outputOf };
}

const BOOKED = "booked: [ 'blue' ]\n{ kind: 'applied' }\n";

test('the app from scratch books a room, and its rule rejects or moves the next booking', async () => {
  const { cwd, main, outputOf } = await firstApp();
  expect(await outputOf(main())).toBe(BOOKED);

  expect(await outputOf(main()))
    .toMatch(/kind: 'rejected',\s+code: 'not-unique',/);
  const moved = await outputOf(main("title: 'Planning'", "title: 'Planning', orElse: ['red']"));
  expect(moved).toContain("'red'");
  expect(page).toContain(`\`\`\`text\n${moved}\`\`\``);

  // With a wrong token the program waits for ever, and must say why.
  const child = spawn(process.execPath, main("'dev:ann'", "'ann'"), { cwd });
  const ended = once(child, 'close');
  const [warning] = await once(child.stderr, 'data');
  child.kill();
  await ended;
  expect(String(warning)).toContain('oxbow: token-invalid: ');
});

test('the README and the first page of the site show the rule of the app from scratch', () => {
  expect(readFileSync(join(root, 'README.md'), 'utf8')).toContain(APP);
  const [, shown = ''] = /```js\n([\s\S]*?)```/.exec(readFileSync(join(root, 'site/index.md'), 'utf8')) ?? [];
  const bare = (code: string): string => code.replace(/\/\/.*|\s/g, '');
  expect(shown).toContain('unique:');
  const fields = shown.replace(/^(const .*|\}\);)$/gm, '').split(/^ {2}(?=\S)/m);
  for (const field of fields) expect(bare(APP)).toContain(bare(field));
});
