/**
 * Runs the files of the pages about lists, text and recipes as they are printed there. A comment
 * behind `console.log` is what that prints.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isAtLength } from '../chance.js';

const root = fileURLToPath(new URL('../../', import.meta.url));
const files = new Map(['lists', 'text', 'data-recipes'].flatMap((page) =>
  [...readFileSync(join(root, `docs/${page}.md`), 'utf8').matchAll(/```ts\n(\/\/ (\w+\.ts)\n[\s\S]*?)```/g)]
    .map(([, code = '', name = '']) => [name, code] as const)));
let folder: string;

beforeAll(() => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  folder = mkdtempSync(join(root, '.tmp', 'pages-'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  for (const [name, code] of files) writeFileSync(join(folder, name), code);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: folder });
const run = (file: string) => node('--conditions=oxbow-source', '--import', 'tsx', file);

test.each(isAtLength ? ['lists.ts', 'move.ts', 'changes.ts', 'write.ts'] : ['lists.ts'])('%s prints what its comments say', async (name) => {
  const said = [...files.get(name)?.matchAll(/console\.log\(.*; +\/\/ (.*)/g) ?? []].map(([, line]) => `${line}\n`);
  expect(said.length).toBeGreaterThan(1);
  expect(await run(name)).toEqual({ stdout: said.join(''), stderr: '' });
});

test('the recipes write an audit line, render the newest rows, and keep a secret from the server', async () => {
  writeFileSync(join(folder, 'recipes.mjs'), `
    import { memory, openReplica, server } from '@oxbow/sdk/node';
    import { createServer, silentLogger } from '@oxbow/server';
    import { clinic } from './clinic.ts';
    import { renderer } from './render.ts';
    import { seal, unseal } from './sealing.ts';
    const node = createServer({ app: clinic, data: 'data', port: 0, auth: { devAuth: true }, logger: silentLogger });
    const { url } = await node.listen();
    const [replica, web] = [await openReplica({ app: clinic, storage: memory(), sync: [server(url, { token: 'dev:ann' })] }), await renderer(url, 'dev:web')];
    const team = await replica.open('team');
    const key = await crypto.subtle.generateKey({ name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
    for (const id of ['a', 'b']) await team.mutate.plan({ id, hour: 9, sealed: await seal(key, id, 'Heuschnupfen ü') }).until('committed');
    const [lines, { sealed }] = team.query((tx) => [tx.audit.all(), tx.visit.get('a')]);
    console.log(JSON.stringify([lines.map(({ visit, by }) => visit + by), await web.hoursOf('team'), atob(sealed).includes('Heu'),
      await unseal(key, 'a', sealed), await unseal(key, 'b', sealed).catch(({ name }) => name)]));
    await Promise.all([replica.close(), web.close()]);
    await node.close();
  `);
  expect(JSON.parse((await run('recipes.mjs')).stdout)).toEqual([['aann'], [9], false, 'Heuschnupfen ü', 'OperationError']);
});

if (isAtLength) {
  test('all these files have the right types', async () => {
    const flags = ['--ignoreConfig', '--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'es2023', '--types', 'node'];
    const { stdout } = await node(join(root, 'node_modules/typescript/bin/tsc'), ...flags, ...files.keys())
      .catch((error: { stdout: string }) => ({ stdout: error.stdout || 'tsc has failed' }));
    expect(stdout).toBe('');
  });
}
