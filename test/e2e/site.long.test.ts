/** Builds the site of the manual, follows all its links, and uses its search in a browser. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import express from 'express';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { findChromium, launchBrowser } from './browser.js';

const root = join(import.meta.dirname, '../..');
const dist = join(root, 'site/dist');
const chromium = findChromium();

beforeAll(async () => {
  // Vitest has set NODE_ENV, and VitePress would build for development.
  await promisify(execFile)(process.execPath, ['scripts/site.mjs', '--build'], { cwd: root, env: { ...process.env, NODE_ENV: undefined } });
}, 900_000);

test('every link and picture of the site leads to a file, and to a place in it', () => {
  const pages = new Map(readdirSync(dist, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.html')).map((file) => [`/${file}`, readFileSync(join(dist, file), 'utf8')]));
  const links = [...pages].flatMap(([page, html]) => [...html.matchAll(/<\w+ [^>]*?\b(?:href|src|srcset)="([^"]*)"/g)]
    .map(([, link = '']) => ({ page, url: new URL(link, `http://site${page}`) }))).filter(({ url }) => url.host === 'site');
  expect(links.length).toBeGreaterThan(10_000);
  const broken = links.filter(({ url: { pathname, hash } }) => {
    const file = decodeURIComponent(pathname).replace(/\/$/, '/index.html');
    const isThere = pages.has(file) || existsSync(join(dist, file));
    return !isThere || (hash !== '' && pages.get(file)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`) !== true);
  });
  expect([...new Set(broken.map(({ page, url }) => `${page} → ${url.pathname}${url.hash}`))]).toEqual([]);
});

test.skipIf(chromium === undefined)('the search shows the right page first, and the site asks no other host', async () => {
  const server = express().use(express.static(dist)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const troubles: string[] = [];
  page.on('pageerror', (error) => troubles.push(error.message));
  page.on('request', (request) => void (request.url().startsWith(origin) || troubles.push(request.url())));
  await page.goto(origin, { waitUntil: 'networkidle' });
  await page.getByRole('button', { name: 'Search' }).click();
  const wanted = { backup: 'backup', permissions: 'rights', migration: 'upgrades', conflict: 'conflicts', openReplica: 'api/sdk/functions/openReplica' };
  for (const [word, first] of Object.entries(wanted)) {
    await page.getByRole('searchbox').fill(word);
    await expect.poll(() => page.locator('a.result').first().getAttribute('href'), { message: word }).toContain(`/${first}.html`);
  }
  expect(troubles).toEqual([]);
});
