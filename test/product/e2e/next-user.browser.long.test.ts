/** What the next user of a browser sees of the last one, on a site that relies on the SDK alone. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, onTestFinished, test } from 'vitest';
import { app } from '../../features/frameworks/todo-app.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { bundleForPage, chromiumFor, launchBrowser } from './browser.js';

const chromium = chromiumFor('the next user of a browser');

async function annsPage({ hasWorker }: { hasWorker: boolean }) {
  const [bundle, stage] = await Promise.all([bundleForPage(new URL('next-user.page.ts', import.meta.url)), Stage.start(app)]);
  // With its source map, the script is too large for a service worker in a private window.
  const script = bundle.slice(0, bundle.lastIndexOf('//# source'));
  for (const user of ['ann', 'bob']) await (await (await stage.device(user)).open(user)).mutate.add(`secret of ${user}`).until('decided');
  const site = { user: 'ann', isSlow: false };
  const web = createServer(({ url }, response) => {
    const { user, isSlow } = site;
    const html = user ? `<script type="module" src="/page.js"></script><body data-user="${user}" data-url="${stage.url}">` : 'Log in';
    if (url === '/page.js') response.setHeader('content-type', 'text/javascript').end(script);
    else if (url === '/token') response.writeHead(user ? 200 : 401).end(user);
    else if (!isSlow) response.setHeader('content-type', 'text/html').end(html);
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close().finally(() => web.close()));
  const [page, origin] = [await browser.newPage(), `http://127.0.0.1:${Object(web.address()).port}`];
  await page.goto(origin);
  if (hasWorker) {
    await page.evaluate("navigator.serviceWorker.register('/page.js', { type: 'module' }).then(() => keepPages('ann', ['/']))");
    await page.waitForFunction('navigator.serviceWorker.controller');
    await page.reload();
  }
  await page.waitForFunction("client.replicaOf('ann')?.health.online");
  const mustShow = (text: string) => expect.poll(() => page.textContent('body'), PATIENT).toBe(text);
  await mustShow('secret of ann');
  return { page, site, origin, mustShow };
}

describe.runIf(chromium)('the next user', () => {
  test("loses the last user's cached page as soon as it connects", async () => {
    const { page, site, mustShow } = await annsPage({ hasWorker: true });
    Object.assign(site, { user: 'bob', isSlow: true });
    await page.reload();
    await page.waitForFunction("reports.includes('store-other-user')");
    await mustShow('');
    expect([await page.evaluate('caches.keys()'), await page.evaluate("client.replicaOf('ann')")]).toEqual([[], undefined]);
    site.isSlow = false;
    await page.reload();
    await mustShow('secret of bob');
  });

  test.each([true, false])('gets no rows from the Back button after a logout (service worker: %s)', async (hasWorker) => {
    const { page, site, origin, mustShow } = await annsPage({ hasWorker });
    await page.evaluate("clearDevice(client, 'ann')");
    site.user = '';
    await page.goto(`${origin}/login`);
    await page.goBack();
    if (!hasWorker) await page.waitForFunction("reports.includes('login-required')");
    await mustShow(hasWorker ? 'Log in' : '');
  });
});
