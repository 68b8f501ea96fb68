/** A page among sign-in proxies, tracing libraries and policies, and without any storage. */
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { chromium as playwright, type Page } from 'playwright-core';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findBrowsers } from '../../../scripts/browsers.mjs';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { WebProxy } from '../../shared/stage/web-proxy.js';
import { bundleForPage, chromiumFor, FLAGS, launchBrowser } from './browser.js';
import { app } from './surroundings.page.js';

const chromium = chromiumFor('the surroundings of a page');
const bundle = () => bundleForPage(new URL('surroundings.page.ts', import.meta.url));

async function listening(answer: RequestListener): Promise<string> {
  const web = createServer(answer);
  await once(web.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => web.close().closeAllConnections());
  return `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
}

/** The page has another origin than the sync server. */
async function site(headers: Record<string, string> = {}, token?: RequestListener): Promise<string> {
  const script = await bundle();
  return listening((request, response) => {
    if (request.url === '/token') token?.(request, response);
    else if (request.url === '/page.js') response.setHeader('content-type', 'text/javascript').end(script);
    else response.writeHead(200, { 'content-type': 'text/html', ...headers }).end('<script type="module" src="/page.js"></script>');
  });
}

async function visit(url: string): Promise<Page> {
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  await page.goto(url);
  return page;
}

async function withoutSockets() {
  const stage = await Stage.start(app, { server: { calls: true } });
  const proxy = await WebProxy.to(stage.port);
  onTestFinished(() => proxy.close());
  return { stage, url: proxy.url };
}

/** The headless shell has neither settings nor extensions. */
async function wholeChromium(profile: string, ...args: string[]) {
  const context = await playwright.launchPersistentContext(profile, {
    executablePath: findBrowsers().Chromium ?? '', args: [...FLAGS, ...args], ignoreDefaultArgs: ['--disable-extensions'],
  });
  onTestFinished(() => context.close());
  return context;
}

describe.runIf(chromium)('a page', () => {
  it('asks for a login if a proxy redirects to another site, but not while the network is down', async () => {
    const stage = await Stage.start(app);
    const provider = await listening((_request, response) => response.end('<form>Log in</form>'));
    let session = 'unreachable';
    const page = await visit(await site({}, (request, response) => {
      if (session === 'unreachable') request.socket.destroy();
      else if (session === 'valid') response.end('ann');
      else response.writeHead(302, { location: provider }).end();
    }));
    await page.evaluate(`scene.defineClient({ app: scene.app, url: '${stage.url}', tokenUrl: '/token', onReport() {} })
      .open('ann').then(async (replica) => { self.team = await replica.open('team'); })`);
    const health = () => page.evaluate('({ login: team.health.loginRequired, online: team.health.online, why: team.health.stalled?.message })');
    await expect.poll(health, PATIENT).toEqual({ login: false, online: false, why: expect.stringContaining('Failed to fetch') });
    session = 'expired';
    await expect.poll(health, PATIENT).toMatchObject({ login: true });
    session = 'valid';
    await expect.poll(health, PATIENT).toMatchObject({ login: false, online: true });
  });

  it('syncs and uploads through a sign-in proxy on another origin, and names its redirect', async () => {
    const stage = await Stage.start(app, { server: { mountFallback: true } });
    const provider = await listening((_request, response) => response.end('<form>Log in</form>'));
    let session = 'session=1';
    const gate = await listening((request, response) => {
      // A browser sends no cookies with a preflight, so the manual says to let that pass.
      const mayPass = request.method === 'OPTIONS' || request.headers.cookie?.split('; ').includes(session);
      if (!mayPass) response.writeHead(302, { location: provider }).end();
      else if (!stage.server.handleRequest(request, response)) response.writeHead(404).end();
    });
    const page = await visit(await site({ 'set-cookie': session }));
    expect(await page.evaluate(`scene.work('${gate}/sync').then(({ team, via }) => { self.team = team; return via; })`)).toBe('http');
    session = 'session=2';
    await page.evaluate("void team.mutate.note('second')");
    await expect.poll(() => page.evaluate('team.health.stalled?.message'), PATIENT).toContain('sign-in proxy');
    expect(await page.evaluate('team.health.loginRequired')).toBe(false);
  });

  it('syncs over HTTP, uploads and calls although a library adds tracing headers', async () => {
    const { url } = await withoutSockets();
    const page = await visit(await site());
    expect(await page.evaluate(`(async () => {
      const plain = fetch;
      self.fetch = (to, options) => plain(to, { ...options, headers: { ...options.headers, traceparent: '00-1-2-01', baggage: 'a=b' } });
      const { via } = await scene.work('${url}');
      const ask = (token, spaces) => scene.httpQuery(scene.app, 'count', { origin: '${url}', token, spaces }).catch(({ code }) => code);
      return [via, await ask('ann', ['team']), await ask('ann', 7)];
    })()`)).toEqual(['http', 1, 'bad-request']);
  });

  it('needs no more than the Content-Security-Policy of the manual', async () => {
    const { url } = await withoutSockets();
    const [, printed = ''] = /```\w*\nContent-Security-Policy: (.*?)```/s.exec(readFileSync(new URL('../../../docs/operate/networks.md', import.meta.url), 'utf8')) ?? [];
    const policy = printed.replace(/\s+/g, ' ').replace(/(ws|http)s:\/\/sync\.example/g, `$1://${new URL(url).host}`);
    expect(policy).toContain("default-src 'self'");
    const page = await visit(await site({ 'content-security-policy': policy }));
    expect(await page.evaluate(`(async () => {
      const violations = [];
      addEventListener('securitypolicyviolation', ({ blockedURI }) => violations.push(blockedURI));
      const { team, image, via } = await scene.work('${url}');
      const shown = new Image();
      shown.src = URL.createObjectURL(await scene.files(team).blob(image));
      await shown.decode();
      return [via, shown.width, violations];
    })()`)).toEqual(['http', 1, []]);
  });

  it('adds files and logs out although the user blocks all storage', async () => {
    const stage = await Stage.start(app);
    mkdirSync(stage.path('profile/Default'), { recursive: true });
    writeFileSync(stage.path('profile/Default/Preferences'), JSON.stringify({ profile: { default_content_setting_values: { cookies: 2 } } }));
    const page = await (await wholeChromium(stage.path('profile'))).newPage();
    await page.goto(await site());
    expect(await page.evaluate(`(async () => {
      const { client, team } = await scene.work('${stage.url}');
      const { status } = team.health.storage;
      const errors = [];
      const isCleared = await scene.clearDevice(client, 'ann', { confirmLoss: () => true, onError: (error) => errors.push(String(error)) });
      await client.signOut('ann', { discard: true });
      return [status, isCleared, errors];
    })()`)).toEqual(['memory', true, []]);
  });

  it('can be the worker of an extension, if it is one bundle', async () => {
    const { stage, url } = await withoutSockets();
    const folder = stage.path('extension');
    mkdirSync(folder);
    writeFileSync(`${folder}/worker.js`, await bundle());
    writeFileSync(`${folder}/manifest.json`, JSON.stringify({
      manifest_version: 3, name: 'Notes', version: '1', background: { service_worker: 'worker.js', type: 'module' },
    }));
    const context = await wholeChromium(stage.path('profile'), `--disable-extensions-except=${folder}`, `--load-extension=${folder}`);
    const worker = context.serviceWorkers()[0] ?? await context.waitForEvent('serviceworker');
    await expect.poll(() => worker.evaluate('typeof scene'), PATIENT).toBe('object');
    expect(await worker.evaluate(`scene.work('${url}').then(({ via }) => via)`)).toBe('http');
  });
});
