/** Deploys an app with the commands that the manual prints, and traces a bug in it to its line. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { defineApp, memory, mutation, openReplica, server, table } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';

const FILES = {
  'package.json': '{"type":"module"}',
  'src/prices.ts': `export interface Product { price: number }

export function priceOf(product: Product): number {
  return product.price;
}`,
  'src/library.cjs': "exports.separator = require('path').sep;",
  'src/app.ts': `import { defineApp, mutation, table } from '@oxbow/sdk';
import './library.cjs';
import { priceOf } from './prices.js';

setTimeout(() => { throw new Error('by a timer of the app'); }, 100);

export default defineApp({
  name: 'shop', version: 1, tables: { product: table<any>()({ key: 'id' }) },
  mutations: {
    order: mutation({ apply: (tx) => void priceOf(tx.product.get('gone')) }),
    reset: mutation({ apply() {}, server: { authorize: () => process.env.NODE_ENV !== 'production' } }),
  },
});`,
};

const ofDevice = defineApp({
  name: 'shop', version: 1, tables: { product: table<{ id: string }>()({ key: 'id' }) },
  mutations: { order: mutation({ apply: () => undefined }), reset: mutation({ apply: () => undefined }) },
});

const [BUNDLE = ''] = /^npx esbuild (.*\\\n)*.*/m.exec(readFileSync('docs/operate/deploy.md', 'utf8')) ?? [];

test.each([
  ['its source', 'src/app.ts', []],
  ['its source in several processes', 'src/app.ts', ['--processes', '2']],
  ['its bundle', 'app.js', []],
])('an app that is served from %s knows that it is in production, and its stacks name its source', async (_, app, flags) => {
  const cwd = mkdtempSync(join(tmpdir(), 'oxbow-deployed-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, maxRetries: 5 }));
  mkdirSync(join(cwd, 'src'));
  symlinkSync(resolve('node_modules'), join(cwd, 'node_modules'), 'junction');
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(cwd, name), text);
  const env = { PATH: process.env['PATH'], NODE_ENV: 'production' };
  if (app === 'app.js') execFileSync('sh', ['-c', BUNDLE], { cwd, env, stdio: 'pipe' });

  const command = [resolve('packages/server/bin/oxbow.js'), 'serve', '--app', app, '--data', 'data', '--port', '0', '--dev-auth', ...flags];
  const child = spawn(process.execPath, command, { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = once(child, 'exit');
  onTestFinished(async () => void (child.kill(), await ended));
  const logged: { event: string; url?: string; error?: { stack: string } }[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => logged.push(JSON.parse(line)));
  const lineOf = async (event: string) => {
    await expect.poll(() => logged.map((line) => line.event), { timeout: 90_000 }).toContain(event);
    return logged.find((line) => line.event === event);
  };

  await lineOf('callback-failed');
  const { url = '' } = await lineOf('listening') ?? {};
  const replica = await openReplica({ app: ofDevice, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
  onTestFinished(() => replica.close({ discard: true }));
  const { mutate } = await replica.open('shop');
  expect(await mutate.reset().until('decided')).toMatchObject({ code: 'forbidden' });
  expect(await mutate.order().until('decided')).toMatchObject({ code: 'mutation-failed' });
  expect((await lineOf('app-code-failed'))?.error?.stack).toMatch(/at priceOf .*src.prices\.ts:4:/);
}, 180_000);
