/**
 * Runs the recipes of docs/build/debugging.md with Sentry's SDKs, and a transport that sends
 * nothing.
 */
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { exampleFilesOf, writeExamples } from './app-guides.js';

const APP = `import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';

function priceOf(product: { price: number }): number {
  return product.price;
}

export default defineApp({
  name: 'shop', version: 1, tables: { product: table<any>()({ key: 'id' }) },
  mutations: { order: mutation({ args: unchecked<any>(), apply: (tx, { id }) => void priceOf(tx.product.get(id)) }) },
});`;

/** Only one side has Sentry, because two of its SDKs in one process would share their client. */
const program = (side: 'node' | 'browser') => `import * as Sentry from '@sentry/${side}';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import app from './app.js';
${side === 'node' ? "import { logger } from './sentry-logger.js'; const onReport = () => {};"
    : "import { onReport } from './sentry-report.js'; const logger = silentLogger;"}

const events = [];
const send = async ([, items]) => (events.push(...items.filter(([{ type }]) => type === 'event').map(([, event]) => event)), {});
Sentry.init({ dsn: 'http://key@127.0.0.1:9/1', transport: () => ({ send, flush: async () => true }) });
const node = createServer({ app, data: 'data', port: 0, auth: { devAuth: true }, logger });
const { url } = await node.listen();
const replica = await openReplica({ app, storage: memory(), onReport, sync: [server(url, { token: 'dev:ann' })] });
const { mutate } = await replica.open('shop');
await Promise.all(['a', 'b', 'c'].map((id) => mutate.order({ id, card: process.env.CARD }).until('decided')));
await Sentry.flush(60_000);
await replica.close({ discard: true });
await node.close();
console.log(JSON.stringify(events));`;

test.each(['node', 'browser'] as const)('@sentry/%s gets the line that threw, once, and no arguments', async (side) => {
  const cwd = writeExamples([
    ...exampleFilesOf('build/debugging'), { name: 'app.ts', code: APP, output: '' }, { name: 'main.ts', code: program(side), output: '' },
  ]);
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  await build({
    entryPoints: [join(cwd, 'main.ts')], outfile: join(cwd, 'main.mjs'), tsconfigRaw: {},
    bundle: true, packages: 'external', platform: 'node', format: 'esm', sourcemap: true,
  });
  const CARD = 'number-of-a-card';
  const { stdout } = await promisify(execFile)(
    process.execPath, ['--enable-source-maps', 'main.mjs'], { cwd, env: { NODE_ENV: 'production', CARD } });

  const [event, ...others] = JSON.parse(stdout.trim().split('\n').at(-1) ?? '');
  expect(others).toEqual([]);
  const [thrown] = event.exception.values;
  expect(thrown.type).toBe('TypeError');
  expect(thrown.stacktrace.frames.at(-1)).toMatchObject({ function: 'priceOf', filename: expect.stringMatching(/app\.ts$/), lineno: 4 });
  expect(stdout).not.toContain(CARD);
}, 120_000);
