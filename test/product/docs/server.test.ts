/**
 * Runs the examples of docs/operate/embedding.md and other guides as they are printed there: one
 * makes a token, and one starts a server inside a program.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { transformSync } from 'esbuild';
import { createServer, silentLogger, type OxbowServer } from '@oxbow/server';
import type { Receipt, Space } from '@oxbow/sdk';
import { memory, openReplica, server as serverAt } from '@oxbow/sdk/node';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startServer } from '../../../packages/server/src/cli/testing/server-process.js';
import { app as testApp } from '../../../packages/server/src/drivers/testing/test-app.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
let folder: string;

beforeAll(() => {
  const scratch = join(root, '.tmp');
  mkdirSync(scratch, { recursive: true });
  folder = mkdtempSync(join(scratch, 'server-'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  // The secret ends with a newline, as in the output of `openssl rand -base64 48`.
  writeFileSync(join(folder, 'jwt-secret'), `${Buffer.alloc(48, 7).toString('base64')}\n`);
  writeFileSync(join(folder, 'sessions.js'), "export const sessions = new Map([['s1', 'ann']]);");
  for (const page of ['build/app', 'build/rights', 'features/several-spaces', 'operate/embedding', 'build/sign-in']) {
    const guide = readFileSync(join(root, `docs/${page}.md`), 'utf8');
    for (const [, code = ''] of guide.matchAll(/```ts\n([\s\S]*?)```/g)) {
      const name = /^\/\/ ([\w-]+)\.ts/.exec(code)?.[1] ?? '';
      const { code: plain } = transformSync(code, { loader: 'ts', format: 'esm' });
      const quiet = plain.replace('port: 8787', 'port: 0')
        .replace('"./data"', JSON.stringify(join(folder, 'embedded')));
      writeFileSync(join(folder, `${name}.js`), quiet);
    }
  }
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const imported = (name: string): Promise<unknown> =>
  import(/* @vite-ignore */ pathToFileURL(join(folder, `${name}.js`)).href);

test('a token made as docs/build/sign-in.md says gives the rights that it names', async () => {
  // reason: the example on the page exports this function.
  const { tokenRoute } = (await imported('token-route')) as { tokenRoute(user: string, secret: string): Promise<Response> };
  const answer = await tokenRoute('ann', readFileSync(join(folder, 'jwt-secret'), 'utf8').trim());
  const server = await startServer(join(folder, 'data'), ['--jwt-secret-file', join(folder, 'jwt-secret')]);
  const replica = await opened(testApp, server.url, await answer.text());
  const become: string[] = [];
  for (const name of ['team-42', 'news/today']) {
    const space = await replica.open(name);
    become.push(await fateOf(space, space.mutate.put({ id: 'x', text: 'y' })));
  }
  expect(replica.user).toBe('ann');
  await replica.close({ discard: true });
  expect(await server.end('SIGTERM')).toBe(0);
  expect(become).toEqual(['applied', 'forbidden']);
});

test('a server inside a program asks its authorize function for the rights of each client', async () => {
  // reason: the example on the page exports a server under this name.
  const { server } = (await imported('embedded')) as { server: OxbowServer };
  const { default: app } = (await imported('app')) as { default: typeof testApp };
  const { url } = await server.listen();
  const become: string[] = [];
  for (const [token, name] of [['s1', 'home/ann'], ['s1', 'home/bob'], ['s2', 'home/ann']] as const) {
    const replica = await opened(app, url, token);
    const space = await replica.open(name);
    // reason: the app on the page has a mutation `add`. The types here are those of another app.
    const { add } = space.mutate as unknown as { add(args: unknown): Receipt };
    become.push(await fateOf(space, add({ id: 'emma', title: 'Emma' })));
    await replica.close({ discard: true });
  }
  await server.close();
  expect(become).toEqual(['applied', 'forbidden', 'token-invalid']);
});

test('the secret rules of docs/build/rights.md let only a manager add jobs', async () => {
  const [plain, secret] = ['app.js', 'secret.js'].map((name) => readFileSync(join(folder, name), 'utf8'));
  // The page tells its reader in words to add this option.
  writeFileSync(join(folder, 'guarded.js'), plain?.replace('defineApp({', 'defineApp({ needsServerRules: true,') ?? '');
  writeFileSync(join(folder, 'secret.js'), secret?.replace('./app.js', './guarded.js') ?? '');
  // reason: the examples on the page export these apps. The types here are those of another app.
  const { default: served } = (await imported('secret')) as { default: typeof testApp };
  const { default: app } = (await imported('guarded')) as { default: typeof testApp };
  const node = createServer({
    app: served, data: join(folder, 'secret'), port: 0, logger: silentLogger,
    auth: { authorize: (role = '') => ({ user: role, spaces: ['branch'], claims: { role } }) },
  });
  const { url } = await node.listen();
  const become: string[] = [];
  for (const role of ['manager', 'member']) {
    const replica = await opened(app, url, role);
    const space = await replica.open('branch');
    // reason: the app on the page has a mutation `add`.
    const { add } = space.mutate as unknown as { add(args: unknown): Receipt };
    const outcome = await add({ id: role, title: 'Emma' }).until('decided');
    become.push(outcome.kind === 'rejected' ? outcome.code : outcome.kind);
    await replica.close({ discard: true });
  }
  await node.close();
  expect(become).toEqual(['applied', 'managers-only']);
});

const opened = (app: typeof testApp, url: string, token: string) =>
  openReplica({ app, storage: memory(), sync: [serverAt(url, { token })], onReport: () => undefined });

/**
 * Returns what became of an update: the kind of its result, or the error code that says why it
 * cannot be sent.
 */
async function fateOf(space: Space<typeof testApp>, receipt: Receipt): Promise<string> {
  const isHeldUp = (code: string | undefined): code is string =>
    code !== undefined && code !== 'not-connected';
  const heldUp = new Promise<string>((found) => {
    const look = (): void => {
      const code = space.health.stalled?.code;
      if (isHeldUp(code)) found(code);
    };
    space.health.subscribe(look);
    look();
  });
  return Promise.race([receipt.until('decided').then(({ kind }) => kind, String), heldUp]);
}
