/** Builds the files of docs/build/sign-in.md and of two examples, and uses them in Chromium. */
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { createServer } from '@oxbow/server';
import { preview } from 'vite';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../shared/bench/free-ports.js';
import { fetchedPackages } from '../install/fetched-packages.js';
import { chromiumFor, launchBrowser } from './browser.js';

const chromium = chromiumFor('the recipes');
const root = join(import.meta.dirname, '../../..');
const SECRET = 's'.repeat(40);
const run = promisify(execFile);

/** The examples of a page that begin with the name of a file. The last version of each counts. */
const filesOf = (page: string): Record<string, string> => Object.fromEntries(
  [...readFileSync(join(root, page), 'utf8').matchAll(/```\w+\n\/\/ ([\w./-]+)\n([\s\S]*?)```/g)]
    .map(([, name, code]) => [name, code]));

/** Writes these recipes and files into a new project, and starts a sync server and a browser. */
async function project(name: string, recipes: string[], more: Record<string, string>) {
  const tools = join(root, '.tmp/recipes');
  fetchedPackages(tools, {
    'vite-plugin-pwa': '2.0.0', 'workbox-build': '7.4.1', 'workbox-window': '7.4.1',
  }, ['--include=optional', '--legacy-peer-deps']);
  // Vite treats a linked package differently from an installed one.
  for (const part of ['package.json', 'dist']) {
    cpSync(join(root, 'packages/sdk', part), join(tools, 'node_modules/@oxbow/sdk', part), { recursive: true });
  }
  const cwd = join(tools, name);
  rmSync(cwd, { recursive: true, force: true });
  const all = {
    ...filesOf('docs/build/sign-in.md'), ...filesOf('docs/examples/offline-reload.md'),
    ...filesOf('docs/examples/web-worker.md'),
  };
  const files = {
    ...Object.fromEntries(['token-route.ts', 'session.ts', ...recipes].map((file) => [file, all[file]])),
    'app.ts': filesOf('docs/build/app.md')['app.ts'], 'package.json': '{"type":"module"}', ...more,
  };
  for (const [file, code] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), code ?? '');
  }
  // Out there, the app imports the source of the SDK, like the server of this test.
  writeFileSync(`${tools}-app.ts`, files['app.ts'] ?? '');
  const { default: app } = await import(`${tools}-app.ts`);
  const sync = createServer({ app, data: join(cwd, '.data'), port: 0, auth: { secret: SECRET }, logger: { log: () => undefined } });
  const server = new URL((await sync.listen()).url).host;
  onTestFinished(() => sync.close());
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());
  const [port = 0] = await freePorts(1);
  const url = `http://127.0.0.1:${port}/`;

  async function signedIn(user: string) {
    const context = await browser.newContext({
      storageState: { cookies: [], origins: [{ origin: url.slice(0, -1), localStorage: [{ name: 'user', value: user }] }] },
    });
    await context.addCookies([{ name: 'user', value: user, url }]);
    const page = await context.newPage();
    await page.goto(url);
    return { context, page, titles: () => page.locator('output').textContent() };
  }
  return { cwd, server, port, url, signedIn };
}

test.runIf(chromium !== undefined)('a signed-in page reloads offline, its worker sees its job, and others get it later', async () => {
  const { cwd, server, port, url, signedIn } = await project('vite', ['main.ts', 'vite.config.ts', 'worker.ts', 'summary.ts'], {
    'index.html': `<!doctype html><html><head></head><body><output></output><button>Add</button>
      <script type="module" src="/main.ts"></script><script type="module" src="/summary.ts"></script></body></html>`,
  });
  await run(process.execPath, [join(root, 'node_modules/vite/bin/vite.js'), 'build'], { cwd, env: { ...process.env, NODE_ENV: 'production' } });
  const { tokenRoute } = await import(join(cwd, 'token-route.ts'));
  const site = await preview({
    root: cwd, configFile: false, logLevel: 'silent',
    preview: { host: '127.0.0.1', port, strictPort: true, proxy: { '/sync': { target: `ws://${server}`, ws: true } } },
    plugins: [{
      name: 'token',
      configurePreviewServer: ({ middlewares }) => void middlewares.use('/token', async ({ headers }, response) => {
        const answer = await tokenRoute(/user=(\w+)/.exec(headers.cookie ?? '')?.[1], SECRET);
        response.writeHead(answer.status).end(await answer.text());
      }),
    }],
  });
  onTestFinished(() => site.close());
  expect((await fetch(`${url}token`)).status).toBe(401);

  const [ann, ben] = [await signedIn('ann'), await signedIn('ben')];
  await ann.page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  await ann.context.setOffline(true);
  await ann.page.reload();
  await expect.poll(() => ann.page.title()).toBe('Jobs: 0');
  await expect.poll(() => ann.page.evaluate(() => document.querySelector('button')?.onclick !== null)).toBe(true);
  await ann.page.getByRole('button').click();
  await expect.poll(() => ann.page.title()).toBe('Jobs: 1');
  await ann.page.reload();
  await expect.poll(ann.titles).toBe('Buy milk');
  await ann.context.setOffline(false);
  await expect.poll(ben.titles).toBe('Buy milk');

  await ann.context.setOffline(true);
  await ann.context.addCookies([{ name: 'user', value: 'cy', url }]);
  await ann.page.reload();
  await expect.poll(ann.titles).toBe('Buy milk');
  await ann.context.setOffline(false);
  await expect.poll(ann.titles).toBe('');
}, 600_000);
