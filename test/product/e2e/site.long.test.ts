/** Builds the site of the manual, follows all its links, and uses its search in a browser. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import express from 'express';
import type { Page } from 'playwright-core';
import { beforeAll, describe, expect, test } from 'vitest';
import { findChromium, launchBrowser } from './browser.js';

const root = join(import.meta.dirname, '../../..');
const dist = join(root, 'site/dist');
const chromium = findChromium();

/** Single words, each with the page that must be the first hit. */
const WORDS = [
  ['backup', 'operate/backup'], ['permissions', 'build/rights'], ['migration', 'build/upgrades'], ['conflict', 'build/conflicts'],
  ['openReplica', 'api/sdk'], ['MutationOptions', 'api/sdk'],
] as const;

/** What a new user might type, each with the page that must be among the first three hits. */
const QUESTIONS = [
  ['log out', 'build/sign-in'],
  ['how do I sign in a user?', 'build/sign-in'],
  ['add a column', 'build/upgrades'],
  ['why does nothing sync?', 'build/troubleshooting'],
  ['my list is empty', 'build/troubleshooting'],
  ['my change disappeared', 'build/troubleshooting'],
  ['pagination', 'build/live-queries'],
  ['join two tables', 'build/live-queries'],
  ['delete a row', 'build/app'],
  ['unique constraint', 'build/app'],
  ['optimistic update', 'build/conflicts'],
  ['last write wins', 'build/conflicts'],
  ['undo', 'build/undo'],
  ['drag and drop', 'features/lists'],
  ['upload a photo', 'features/files'],
  ['invite a user', 'features/workspaces'],
  ['read-only user', 'build/rights'],
  ['offline indicator', 'build/replica'],
  ['rich text editor', 'features/text'],
  ['show who is online', 'features/presence'],
  ['cron job', 'backend/backends'],
  ['REST API', 'backend/calls'],
  ['Vue', 'frameworks/frameworks'],
  ['React Native', 'frameworks/phones'],
  ['deploy with Docker', 'operate/deploy'],
  ['restore a backup', 'operate/backup'],
  ["delete a user's data", 'operate/erasing'],
  ['upload an image', 'features/files'],
  ['two people edit the same thing', 'start/how-it-works'],
  ['share a list with another user', 'build/rights'],
  ['clear local data', 'build/replica'],
  ['write from my backend', 'backend/backends'],
  ['deploy to production', 'operate/deploy'],
  ['CORS error', 'operate/server'],
  ['remove a column', 'build/upgrades'],
  ['store-in-use', 'errors'],
  ['WebSocket message size', 'reference/connections'],
  ['multi-entry index', 'reference/live-queries'],
] as const;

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

describe.skipIf(chromium === undefined)('in a browser', () => {
  const troubles: string[] = [];
  let origin: string;
  let page: Page;

  beforeAll(async () => {
    const server = express().use(express.static(dist)).listen(0, '127.0.0.1');
    await once(server, 'listening');
    origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const browser = await launchBrowser(chromium ?? '');
    page = await browser.newPage();
    page.on('pageerror', (error) => troubles.push(error.message));
    page.on('request', (request) => {
      if (!request.url().startsWith(origin)) troubles.push(request.url());
    });
    return async () => {
      await browser.close();
      server.close();
    };
  }, 60_000);

  describe('the search', () => {
    beforeAll(async () => {
      await page.goto(origin, { waitUntil: 'networkidle' });
      await page.getByRole('button', { name: 'Search' }).click();
    }, 60_000);

    async function firstHits(text: string, count: number): Promise<string[]> {
      const results = page.locator('a.result');
      await page.getByRole('searchbox').fill('');
      await results.first().waitFor({ state: 'detached' });
      await page.getByRole('searchbox').fill(text);
      await results.first().waitFor();
      const links = await results.evaluateAll((all) => all.map((link) => link.getAttribute('href') ?? ''));
      return links.slice(0, count).map((link) => link.slice(1).replace(/\.html.*/, ''));
    }

    test.each(WORDS)('for "%s" shows %s first', async (word, wanted) => {
      expect(await firstHits(word, 1)).toEqual([wanted]);
    });

    test.each(QUESTIONS)('for "%s" shows %s among the first three hits', async (question, wanted) => {
      expect(await firstHits(question, 3)).toContain(wanted);
    });
  });

  test.each([1_024, 1_280, 1_440, 1_920])('a line of 80 characters fits an example in a window of %i pixels', async (width) => {
    await page.setViewportSize({ width, height: 800 });
    await page.goto(`${origin}/build/app.html`, { waitUntil: 'networkidle' });
    const hiddenPixels = await page.locator('.vp-doc pre').first().evaluate((example) => {
      example.firstElementChild?.replaceChildren('x'.repeat(80));
      return example.scrollWidth - example.clientWidth;
    });
    expect(hiddenPixels).toBe(0);
  });

  test('the site has raised no error, and has asked no other host', () => {
    expect(troubles).toEqual([]);
  });
});
