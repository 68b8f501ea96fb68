/**
 * Runs the examples of docs/build/app.md, and of the guides that build on it, as they are printed
 * there.
 */
import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { appGuideFiles, writeExamples } from './app-guides.js';

let folder: string;

beforeAll(() => {
  folder = writeExamples(appGuideFiles);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** In development, a mutation that is not deterministic is reported on stderr. */
const run = (file: string): Promise<{ stdout: string; stderr: string }> =>
  promisify(execFile)(process.execPath, ['--conditions=oxbow-source', '--import', 'tsx', file], {
    cwd: folder, env: { ...process.env, NODE_ENV: 'development' },
  });

test('each example of the guides to writing an app prints what its page says', async () => {
  const printing = appGuideFiles.filter(({ output }) => output !== '');
  expect(printing.map(({ name }) => name)).toEqual([
    'try.ts', 'day.ts', 'filter.ts', 'pages.ts', 'count.ts', 'tags.ts', 'changes.ts', 'move.ts', 'rooms.ts', 'chores.ts',
  ]);
  // One process runs them all, because loading the SDK takes longer than an example.
  writeFileSync(join(folder, 'all.mjs'), printing.map(({ name }) => `await import('./${name}');`).join('\n'));
  expect(await run('all.mjs')).toEqual({ stdout: printing.map(({ output }) => output).join(''), stderr: '' });
});

test('the example that splits an app over several files works', async () => {
  writeFileSync(join(folder, 'split.mjs'), `
    import { memory, openReplica } from '@oxbow/sdk';
    import app from './jobs.ts';
    import { freeJobs } from './tables.ts';
    const replica = await openReplica({ app, user: 'ann', storage: memory() });
    const team = await replica.open('team');
    for (const id of ['a', 'b']) team.mutate.add({ id, title: id, owner: null });
    team.mutate.take({ id: 'a' });
    console.log(JSON.stringify(team.query(freeJobs)), team.mutate.take({ id: 'a' }).outcome.code);
  `);
  expect(await run('split.mjs')).toEqual({ stdout: '[{"id":"b","title":"b","owner":null}] check-failed\n', stderr: '' });
});

test('the recipes write an audit line, and keep a secret from the server', async () => {
  writeFileSync(join(folder, 'audit.mjs'), `
    import { memory, openReplica, server } from '@oxbow/sdk/node';
    import { createServer, silentLogger } from '@oxbow/server';
    import { clinic } from './clinic.ts';
    import { seal, unseal } from './sealing.ts';
    const node = createServer({ app: clinic, data: 'data', port: 0, auth: { devAuth: true }, logger: silentLogger });
    const { url } = await node.listen();
    const replica = await openReplica({ app: clinic, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
    const team = await replica.open('team');
    const key = await crypto.subtle.generateKey({ name: 'AES-GCM', length: 256 }, false, ['encrypt', 'decrypt']);
    for (const id of ['a', 'b']) await team.mutate.plan({ id, hour: 9, sealed: await seal(key, id, 'Heuschnupfen ü') }).until('decided');
    const [lines, { sealed }] = team.query((tx) => [tx.audit.all(), tx.visit.get('a')]);
    console.log(JSON.stringify([lines.map(({ visit, by }) => visit + by), atob(sealed).includes('Heu'),
      await unseal(key, 'a', sealed), await unseal(key, 'b', sealed).catch(({ name }) => name)]));
    await replica.close();
    await node.close();
  `);
  expect(JSON.parse((await run('audit.mjs')).stdout)).toEqual([['aann'], false, 'Heuschnupfen ü', 'OperationError']);
});

test('the shop never sells more than it has, whichever of its tables is written', async () => {
  writeFileSync(join(folder, 'sell.mjs'), `
    import { memory, openReplica } from '@oxbow/sdk';
    import app from './shop.ts';
    const replica = await openReplica({ app, storage: memory() });
    const { mutate } = await replica.open('shop');
    const receipts = [
      mutate.setStock({ id: 'tea', stock: 5 }),
      mutate.order({ id: 'a', product: 'tea', amount: 3 }),
      mutate.order({ id: 'b', product: 'tea', amount: 3 }),
      mutate.setStock({ id: 'tea', stock: 2 }),
      mutate.order({ id: 'a', product: 'tea', amount: 1 }),
      mutate.order({ id: 'c', product: 'milk', amount: 1 }),
      mutate.setStock({ id: 'tea', stock: 3 }),
    ];
    console.log(JSON.stringify(receipts.map(({ outcome }) => outcome.code ?? outcome.kind)));
  `);
  expect(JSON.parse((await run('sell.mjs')).stdout))
    .toEqual(['applied', 'applied', 'oversold', 'oversold', 'key-in-use', 'reference-missing', 'applied']);
});
