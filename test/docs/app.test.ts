/**
 * Runs the examples of docs/app.md as they are printed there, and checks that the first one prints
 * what the page says.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../', import.meta.url));
const run = promisify(execFile);
const guide = readFileSync(join(root, 'docs/app.md'), 'utf8');

let folder: string;

beforeAll(() => {
  const scratch = join(root, '.tmp');
  mkdirSync(scratch, { recursive: true });
  folder = mkdtempSync(join(scratch, 'app-'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  for (const [, code = ''] of guide.matchAll(/```ts\n([\s\S]*?)```/g)) {
    const name = /^\/\/ (\w+)\.ts/.exec(code)?.[1] ?? '';
    const { code: plain } = transformSync(code, { loader: 'ts', format: 'esm' });
    writeFileSync(join(folder, `${name}.js`), plain);
  }
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const runs = (file: string): Promise<{ stdout: string; stderr: string }> =>
  run(process.execPath, ['--conditions=oxbow-source', '--import', 'tsx', file], { cwd: folder });

test('the example app of docs/app.md prints what the page says', async () => {
  const { stdout, stderr } = await runs('try.js');
  const [, shown] = /```\n(\{ kind[\s\S]*?)```/.exec(guide) ?? [];
  expect(stdout).toBe(shown);
  // The client runs in development mode, which reports mutations that are not deterministic. The
  // example must have none.
  expect(stderr).not.toContain('mutation-not-deterministic');
});

test('the example in docs/app.md that splits an app over several files works', async () => {
  writeFileSync(join(folder, 'fill-shelves.js'), `
    import { memory, openReplica } from '@oxbow/sdk';
    import { shelves } from './shelves.js';
    import { fullest } from './tables.js';
    const replica = await openReplica({ app: shelves, storage: memory(), dev: true });
    const room = await replica.open('room');
    for (const id of ['a', 'b']) room.mutate.build({ id, books: 1 });
    room.mutate.fill({ shelf: 'a', books: 2 });
    console.log(JSON.stringify(room.query(fullest)), room.mutate.fill({ shelf: 'c', books: 2 }).outcome.code);
  `);
  expect(await runs('fill-shelves.js')).toEqual({ stdout: '{"id":"a","books":3} check-failed\n', stderr: '' });
});

test('the example of tags and search in docs/app.md finds what its comments say', async () => {
  expect((await runs('recipes.js')).stdout).toBe("[ 1, 2, 2, 'a' ]\n");
});
