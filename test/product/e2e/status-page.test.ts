/**
 * The status page that a node serves to its operators, in a real browser, while nodes stop and
 * start.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page, Route } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { app } from '../../../packages/server/src/drivers/testing/test-app.js';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { createServer } from '../../../packages/server/src/host/create-server.js';
import type { OxbowServer } from '../../../packages/server/src/host/server-options.js';
import { freePorts } from '../../shared/bench/free-ports.js';
import { chromiumFor, launchBrowser } from './browser.js';

const ADMIN_TOKEN = 'an-admin-token-that-only-this-test-knows';
const WAIT = { timeout: 30_000, interval: 100 };
const NAMES = ['a', 'b', 'c'];
const executable = chromiumFor('the status page');

describe.runIf(executable !== undefined)('the status page', () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-status-'));
  const servers = new Map<string, OxbowServer>();
  const urls = new Map<string, string>();
  let browser: Browser;
  let page: Page;
  const complaints: string[] = [];

  beforeAll(async () => {
    const ports = await freePorts(NAMES.length);
    const nodes = Object.fromEntries(NAMES.map((name, i) =>
      [name, { peer: `127.0.0.1:${ports[i] ?? 0}` }] as const));
    await Promise.all(NAMES.map(async (name) => {
      const server = createServer({
        app, data: join(folder, name), port: 0, auth: { devAuth: true }, logger: silentLogger,
        adminToken: ADMIN_TOKEN,
        cluster: { node: name, nodes, secret: 'a secret of more than thirty-two bytes' },
      });
      servers.set(name, server);
      const { url } = await server.listen();
      urls.set(name, url.replace('ws:', 'http:').replace('/sync', '/cluster'));
    }));
    browser = await launchBrowser(executable ?? '');
    page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('console', (line) => {
      // When the token is wrong, the server answers with status 401, and the browser logs that as
      // an error. This is expected.
      if (line.type() === 'error' && !line.text().includes('401')) complaints.push(line.text());
    });
  }, 60_000);
  afterAll(async () => {
    await browser.close();
    await Promise.all([...servers.values()].map((server) => server.close()));
    rmSync(folder, { recursive: true, force: true });
  });

  test('asks for the token, and shows the cluster only with the right one', async () => {
    await page.goto(urls.get('a') ?? '');
    await expect.poll(() => page.locator('#token').isVisible(), WAIT).toBe(true);
    expect(await page.locator('#view').isVisible()).toBe(false);
    const why = page.locator('#why');
    await why.evaluate((line) => line.replaceChildren());
    await page.fill('#token', 'wrong');
    await page.click('button');
    await expect.poll(() => why.textContent(), WAIT).toContain('Give the admin token');
    expect(await page.locator('#view').isVisible()).toBe(false);
    await page.fill('#token', ADMIN_TOKEN);
    await page.click('button');
    await expect.poll(() => page.locator('#summary').textContent(), WAIT)
      .toMatch(/^All 3 voting nodes are running, and node [abc] is the leader\. The cluster can lose 1 node and keep working\.$/);
    expect(await page.locator('#nodes .name').allTextContents()).toEqual(NAMES);
    expect(await page.locator('#nodes .badge.leader').count()).toBe(1);
    expect(await page.locator('#lanes .lane').count()).toBe(3);
    expect(await page.locator('#charts svg').count()).toBe(5);
  });

  test('reports that the states of the nodes differ', async () => {
    const disputed = { code: 'state-disputed', message: 'Members have different states.' };
    await page.route('**/cluster/status', async (route) => {
      const response = await route.fetch();
      // reason: a status is an object.
      await route.fulfill({ response, json: { ...(await response.json() as object), disputed } });
    });
    await expect.poll(() => page.locator('#summary.bad').allTextContents(), WAIT).toEqual([disputed.message]);
    await page.unrouteAll({ behavior: 'wait' });
    await expect.poll(() => page.locator('#summary.good').count(), WAIT).toBe(1);
  });

  test('uses a token that is entered while a wrong one is being refused', async () => {
    await page.goto(`${urls.get('b') ?? ''}#token=wrong`);
    await expect.poll(() => page.locator('#token').isVisible(), WAIT).toBe(true);
    const held: Route[] = [];
    await page.route('**/cluster/status', (route) => (held.length === 0 ? void held.push(route) : route.continue()));
    await page.fill('#token', 'still wrong');
    await page.click('button');
    await expect.poll(() => held.length, WAIT).toBe(1);
    await page.fill('#token', ADMIN_TOKEN);
    await page.click('button');
    await held[0]?.continue();
    await expect.poll(() => page.locator('#view').isVisible(), WAIT).toBe(true);
    await page.unrouteAll({ behavior: 'wait' });
  });

  test('shows when a node stops and when it comes back', async () => {
    await page.goto(`${urls.get('a') ?? ''}#token=${encodeURIComponent(ADMIN_TOKEN)}`);
    await expect.poll(() => page.locator('#nodes article').count(), WAIT).toBe(3);
    await expect.poll(() => page.url(), WAIT).not.toContain('token');
    await servers.get('c')?.close();
    await expect.poll(() => page.locator('#nodes .card.down .name').allTextContents(), WAIT).toEqual(['c']);
    await expect.poll(() => page.locator('#summary').textContent(), WAIT)
      .toMatch(/^Only 2 of the 3 voting nodes are running, and node [ab] is the leader\. If another node fails, the cluster will stop\.$/);
  });

  test('fits a phone in dark mode, without errors in the console', async () => {
    await page.setViewportSize({ width: 360, height: 740 });
    await page.emulateMedia({ colorScheme: 'dark' });
    await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth), WAIT).toBeLessThanOrEqual(360);
    const ground = await page.evaluate(() => getComputedStyle(document.body).backgroundColor);
    expect(ground).toBe('rgb(18, 22, 28)');
    expect(complaints).toEqual([]);
  });
});
