/** `@oxbow/sdk/pages` with a browser's own caches. The examples test it in service workers. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { bundleForPage, chromiumFor, launchBrowser } from './browser.js';

const chromium = chromiumFor('cached pages');
const STALLS = 0;

test.runIf(chromium)('the closest cached route stands in for a failing server, but never for another user', async () => {
  const script = await bundleForPage(new URL('../../../packages/sdk/src/entries/pages.ts', import.meta.url));
  let status = 200;
  const web = createServer(({ url }, response) => {
    if (url === '/pages.js') response.setHeader('content-type', 'text/javascript').end(script);
    else if (status === STALLS) response.setHeader('content-type', 'text/html').write('half of a page');
    else response.writeHead(url === '/login' ? 200 : status, { location: '/login' }).end(`${status} ${url}`);
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close().finally(() => web.close()));
  const page = await browser.newPage();
  await page.goto(`http://127.0.0.1:${(web.address() as AddressInfo).port}`);
  const run = (code: string) => page.evaluate(`import('/pages.js').then((pages) => pages.${code}).catch((error) => error.code)`);
  const load = (path: string) => run(`loadPage(new Request('${path}')).then((response) => response.text())`);
  const keep = (user: string) => run(`keepPages('${user}', ['/*', '/todos/:id', '/todos/new', '/'])`);

  // Of these, only the cache that an older release has made for Ann is ours.
  await page.evaluate("Promise.all(['pages-cache', 'pages-ann'].map(async (name) => (await caches.open(name)).put('/', new Response(name))))");
  expect([await keep('ann'), await load('/todos/7')]).toEqual([undefined, '200 /todos/7']);
  status = STALLS;
  expect(await load('/todos/7')).toBe('200 /todos/_');
  status = 303;
  expect([await keep('ann'), await load('/todos/7')]).toEqual(['page-unavailable', '303 /login']);
  status = 502;
  expect(await Promise.all(['/todos/7/', '/todos/new', '/todos/7/edit', '/?utm_source=pwa'].map(load)))
    .toEqual(['200 /todos/_', '200 /todos/new', '200 /_', '200 /']);
  expect([await keep('ben'), await load('/')]).toEqual(['page-unavailable', '502 /']);
  await run('forgetPages()');
  expect(await page.evaluate('caches.keys()')).toEqual(['pages-cache']);
});
