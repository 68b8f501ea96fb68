/** `oxbow dev` as a process of the built packages. The tests of the README run its usual case. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { coordination, enqueue } from '@oxbow/sdk/backend';
import { defineApp, memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { appSource, mustPassFiles, newProject } from './project.js';

const BIN = join(import.meta.dirname, '../../../packages/server/bin/oxbow.js');

function oxbow(cwd: string, args: readonly string[], nodeArgs: readonly string[] = []) {
  const child = spawn(process.execPath, [...nodeArgs, BIN, ...args], { cwd });
  const ended = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  let printed = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (printed += text));
  return { child, ended, printed: () => printed };
}

test('oxbow dev starts with a broken app, serves it once it is corrected, and ends cleanly', async () => {
  const { root, save } = newProject();
  save('app.ts', 'export default {');
  const { child, ended, printed } = oxbow(root, ['dev', 'app.ts', '--port', '0']);
  await expect.poll(printed).toContain('clients connect to ws://127.0.0.1:');
  await expect.poll(printed).toContain('app.ts:1:17');
  const health = fetch(`http://${/127\.0\.0\.1:\d+/u.exec(printed())?.[0]}/readyz`);
  save('app.ts', `${appSource()}void Promise.reject(new Error('left behind'));`);
  expect((await health).status).toBe(200);
  await expect.poll(printed).toContain('left behind');
  await mustPassFiles(/ws:\S+/u.exec(printed())?.[0] ?? '');
  child.kill('SIGINT');
  expect(await ended).toEqual([0, null]);
});

test('oxbow dev runs the backend of the manual, and does not wait for one that ignores its signal', async () => {
  const { root, save } = newProject();
  const manual = readFileSync(join(import.meta.dirname, '../../../docs/build/dev-loop.md'), 'utf8');
  save('backend.ts', /```ts\n(\/\/ backend\.ts.*?)```/s.exec(manual)?.[1] ?? '');
  save('app.ts', `import { defineApp } from '@oxbow/sdk';
    import { coordination } from '@oxbow/sdk/backend';
    export default defineApp({ name: 'notes', version: 1, ...coordination });`);
  const { child, ended, printed } = oxbow(root, ['dev', 'app.ts', '--backend', 'backend.ts', '--port', '0']);
  await expect.poll(printed).toContain('runs the backend');
  const app = defineApp({ name: 'notes', version: 1, ...coordination });
  const sync = [server(/ws:\S+/u.exec(printed())?.[0] ?? '', { token: 'dev:ann' })];
  const ann = await openReplica({ app, storage: memory(), sync, onReport: () => undefined });
  onTestFinished(() => ann.close({ discard: true }));
  await ann.transact(['outbox'], { id: 'first' }, (tx) => enqueue(tx.in('outbox'), 'greet', 'Ann'));
  await expect.poll(printed).toContain('Hello, Ann');

  save('backend.ts', 'export default () => new Promise(() => console.log("for ever"));');
  await expect.poll(printed).toContain('for ever');
  child.kill('SIGINT');
  expect(await ended).toEqual([0, null]);
  expect(printed()).toContain('the backend has not ended within 3 s');
});

test('oxbow dev warns of a new mutation without a new version, even if it was added between two runs', async () => {
  const { root, save } = newProject();
  const first = oxbow(root, ['dev', 'app.ts', '--port', '0']);
  await expect.poll(first.printed).toContain('clients connect');
  save('app.ts', appSource({ version: 2, names: ['add', 'pin'] }));
  await expect.poll(first.printed).toContain('version 2');
  first.child.kill('SIGINT');
  await first.ended;
  expect(first.printed()).not.toContain('unsafe');
  save('app.ts', appSource({ version: 2, names: ['add', 'pin', 'star'] }));
  const { printed } = oxbow(root, ['dev', 'app.ts', '--port', '0']);
  await expect.poll(printed).toContain("The mutation 'star' is new, but the app is still at version 2");
});

test('oxbow serve starts an app that declares secret rules only together with them', async () => {
  const { root, save } = newProject();
  save('app.mjs', `import { defineApp, mutation } from '@oxbow/sdk';
    const mutations = { add: mutation({ apply() {} }) };
    export default defineApp({ name: 'notes', version: 1, needsServerRules: true, tables: {}, mutations });`);
  save('secret.mjs', `import { withServerRules } from '@oxbow/sdk';
    import app from './app.mjs';
    export default withServerRules(app, { add: { authorize: () => false } });`);
  const serve = (app: string) => oxbow(root, ['serve', '--app', app, '--data', 'data', '--dev-auth', '--port', '0']);
  const { ended, printed } = serve('app.mjs');
  expect(await ended).toEqual([1, null]);
  expect(printed()).toContain('server-rules-missing');
  await expect.poll(serve('secret.mjs').printed).toContain('"listening"');
});

test.each([
  'serve --app old.mjs --data data --dev-auth --port 0',
  'serve --processes 2 --app old.mjs --data data --dev-auth --port 0',
  'dev old.mjs --data data --port 0',
  'check old.mjs',
  'engine views --app old.mjs',
])('oxbow %s refuses an app of another release, and makes no data', async (command) => {
  const { root, save } = newProject();
  save('old.mjs', `import { defineApp } from '@oxbow/sdk';
    export default { ...defineApp({ name: 'notes', version: 1, tables: {}, mutations: {} }), sdkVersion: undefined };`);
  const { ended, printed } = oxbow(root, command.split(' '));
  expect(await ended).toEqual([1, null]);
  expect(printed()).toContain('bundle-outdated');
  expect(printed()).toContain('build the bundle again');
  expect(existsSync(join(root, 'data'))).toBe(false);
});

test('oxbow dev refuses to offer development tokens to other machines by default', async () => {
  // The port is invalid, so that this test can never listen for other machines.
  const { ended, printed } = oxbow(newProject().root, ['dev', 'app.ts', '--host', '0.0.0.0', '--port', 'none']);
  expect(await ended).toEqual([1, null]);
  expect(printed()).toContain('Cannot take development tokens: other machines can reach this server');
});

test('oxbow serve does not load the bundler', async () => {
  const { root, save } = newProject();
  save('loaded.cjs', "process.on('exit', () => console.log(Object.keys(require.cache).join('\\n')));");
  const serve = ['serve', '--app', 'app.ts', '--data', 'data', '--dev-auth', '--port', 'none'];
  const { ended, printed } = oxbow(root, serve, ['--require', './loaded.cjs']);
  await ended;
  expect(printed()).toContain('/node_modules/pino/');
  expect(printed()).not.toContain('/node_modules/esbuild/');
});
