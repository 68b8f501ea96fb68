/**
 * The inspections example with 500 sites, started as `npm run inspections` starts it. The tests
 * follow one inspector and one manager, and build on each other.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { addMonths, monthOf, today } from '../../../packages/examples/inspections/src/model/days.js';
import { chromiumFor, launchBrowser } from './browser.js';
import { newPinnedContext, pinnedNow, WITH_PINNED_DATE } from './pinned-date.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const chromium = chromiumFor('the inspections example');
const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const month = monthOf(today(new Date(pinnedNow())));
const FOURTH = 'Riverside Workshop 4';

interface Started {
  readonly child: ChildProcess;
  readonly output: string;
}

const children: ChildProcess[] = [];

function start(flags: readonly string[]): Promise<Started> {
  const main = 'packages/examples/inspections/src/server/main.ts';
  const child = spawn(process.execPath, [WITH_PINNED_DATE, '--conditions=oxbow-source', '--import', 'tsx', main, '--large', ...flags], {
    cwd: root, stdio: ['ignore', 'pipe', 'inherit'], env: { PATH: process.env['PATH'] },
  });
  children.push(child);
  let output = '';
  return new Promise((resolve, reject) => {
    child.once('exit', () => reject(new Error(`The example has ended:\n${output}`)));
    child.stdout.on('data', (data: Buffer) => {
      output += data.toString();
      if (output.includes('Ctrl-C')) resolve({ child, output });
    });
  });
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.kill('SIGTERM')) await once(child, 'exit');
}

/** The keys and values of all records in the page's IndexedDB, as text. */
const recordsOf = (page: Page): Promise<string[]> => page.evaluate<string[]>(`(async () => {
  const result = (request) => new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
  const texts = [];
  for (const { name } of await indexedDB.databases()) {
    const database = await result(indexedDB.open(name));
    for (const storeName of database.objectStoreNames) {
      const store = database.transaction(storeName).objectStore(storeName);
      const [keys, values] = await Promise.all([result(store.getAllKeys()), result(store.getAll())]);
      for (const [at, value] of values.entries()) {
        const isBytes = value instanceof ArrayBuffer || ArrayBuffer.isView(value);
        texts.push(keys[at] + ' ' + (isBytes ? new TextDecoder().decode(value) : JSON.stringify(value)));
      }
    }
    database.close();
  }
  return texts;
})()`);

/** The sites and months of which any record holds an inspection or an answer. */
async function monthsOn(page: Page): Promise<string[]> {
  const ids = (await recordsOf(page)).flatMap((text) => text.match(/site-\d+-\d{4}-\d\d/g) ?? []);
  return [...new Set(ids)].sort();
}
const thisMonthOf = (...sites: number[]): string[] => sites.map((site) => `site-${site}-${month}`);

/** A PNG of noise, so that it has about 3 MB, which are several chunks. */
async function photoBy(page: Page, name: string) {
  const url = await page.evaluate<string>(`(() => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 1000, height: 1000 });
    const image = new ImageData(1000, 1000);
    image.data.set(image.data.map((_, at) => (at % 4 === 3 ? 255 : Math.random() * 256)));
    canvas.getContext('2d').putImageData(image, 0, 0);
    return canvas.toDataURL();
  })()`);
  return { name, buffer: Buffer.from(url.slice(url.indexOf(',') + 1), 'base64') };
}

/** The SHA-256 of each picture that the page has decoded, sorted. */
const picturesOn = (page: Page): Promise<string[]> => page.evaluate<string[]>(`Promise.all(
  [...document.images].filter((image) => image.naturalWidth === 1000).map(async ({ src }) => {
    const hash = await crypto.subtle.digest('SHA-256', await (await fetch(src)).arrayBuffer());
    return btoa(String.fromCharCode(...new Uint8Array(hash)));
  })).then((hashes) => hashes.sort())`);

async function barriersOn(page: Page): Promise<string[]> {
  await page.evaluate(axe);
  return page.evaluate<string[]>(`axe.run(document).then(({ violations }) =>
    violations.map(({ id, nodes }) => id + ': ' + nodes.map((node) => node.target).join(', ')))`);
}

describe.runIf(chromium !== undefined)('the inspections example', { timeout: 90_000 }, () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-inspections-'));
  const errors: string[] = [];
  let example: Started;
  let address: string;
  let syncPort: string;
  let browser: Browser;
  let inspector: Page;
  let manager: Page;
  let failedBefore: number;

  const printed = (pattern: RegExp): string => pattern.exec(example.output)?.[1] ?? '';
  const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
  const shows = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor();
  const failedThisMonth = async () =>
    Number(/([\d,]+) failed/.exec(await manager.getByRole('figure').first().innerText())?.[1]?.replace(',', '') ?? 0);

  async function signIn(role: string): Promise<Page> {
    const context = await newPinnedContext(browser, { viewport: { width: 390, height: 844 } });
    const page = await context.newPage();
    page.on('pageerror', (error) => errors.push(`${role}: ${error.message}`));
    await page.goto(address);
    if (role === 'Viewer') {
      await page.getByText('Sign in with a password').click();
      await page.getByLabel('Email').fill('viewer@inspections.example');
      await page.getByLabel('Password').fill(printed(/Password: +(\S+)/));
    }
    await button(page, role === 'Viewer' ? 'Sign in' : `Sign in as ${role}`).click();
    await shows(page, /^Online/);
    return page;
  }

  beforeAll(async () => {
    example = await start(['--data', data, '--port', '0', '--sync-port', '0']);
    address = printed(/Inspections: (\S+)/);
    syncPort = printed(/Sync server: ws:\S+:(\d+)/);
    browser = await launchBrowser(chromium ?? '');
    [inspector, manager] = await Promise.all([signIn('Inspector'), signIn('Manager')]);
  }, 240_000);

  afterAll(async () => {
    await browser?.close();
    for (const child of children) await stop(child);
    rmSync(data, { recursive: true });
    expect(errors).toEqual([]);
  });

  test('of 300,000 rows, the browser of an inspector holds only this month of three sites', async () => {
    expect(Number(printed(/Wrote (\d+)/))).toBeGreaterThanOrEqual(300_000);
    await shows(inspector, '3 sites on this device');
    await expect.poll(() => monthsOn(inspector)).toEqual(thisMonthOf(1, 2, 3));
  });

  test('a site appears without a reload when the manager invites the inspector', async () => {
    await inspector.evaluate('window.isSamePage = true');
    await manager.getByRole('link', { name: 'Sites' }).click();
    await shows(manager, 'and 450 more');
    await manager.getByLabel('Search the sites').fill(FOURTH);
    await manager.getByText(FOURTH, { exact: true }).click();
    await manager.getByText('Members (1)').click();
    await manager.getByLabel('Colleague').selectOption({ label: 'Inspector' });
    await button(manager, 'Invite').click();

    await shows(inspector, FOURTH);
    await expect.poll(() => monthsOn(inspector)).toEqual(thisMonthOf(1, 2, 3, 4));
    expect(await inspector.evaluate('window.isSamePage')).toBe(true);
  });

  test('the rows of a site leave the device when the manager removes the inspector', async () => {
    await button(manager, 'Remove Inspector').click();
    await inspector.getByText(FOURTH).first().waitFor({ state: 'detached' });
    await expect.poll(() => monthsOn(inspector)).toEqual(thisMonthOf(1, 2, 3));
  });

  test('work for a site that the inspector has left meanwhile is explained, and can be discarded', async () => {
    await manager.getByLabel('Colleague').selectOption({ label: 'Inspector' });
    await button(manager, 'Invite').click();
    await inspector.getByRole('link', { name: FOURTH }).first().click();
    await shows(inspector, '6 to answer');
    await expect.poll(() => monthsOn(inspector)).toEqual(thisMonthOf(1, 2, 3, 4));
    await inspector.evaluate('navigator.serviceWorker.ready.then(() => true)');
    await inspector.context().setOffline(true);
    await inspector.reload();
    await button(inspector, 'OK').first().click();
    await button(inspector, 'OK').last().click();
    await button(manager, 'Remove Inspector').click();
    await manager.getByText('Online', { exact: true }).waitFor();
    await inspector.context().setOffline(false);

    await shows(inspector, '2 changes cannot be sent, because you are no longer an inspector');
    await button(inspector, 'Discard').click();
    await Promise.all([inspector.waitForEvent('load'), button(inspector, 'Delete for good').click()]);
    await inspector.getByRole('link', { name: 'Due' }).click();
    await expect.poll(() => monthsOn(inspector)).toEqual(thisMonthOf(1, 2, 3));
    await inspector.getByText('Online', { exact: true }).waitFor();
  });

  test('the manager sees a chart over all 500 sites, and the inspector has none', async () => {
    await manager.getByRole('link', { name: 'Overview' }).click({ timeout: 60_000 });
    await shows(manager, 'Inspections at 500 sites that you manage');
    expect(await manager.getByRole('figure').count()).toBe(4);
    failedBefore = await failedThisMonth();
    expect(await inspector.getByRole('link', { name: 'Overview' }).count()).toBe(0);
  });

  test('the page reloads offline, and the work arrives after a restart of the servers', async () => {
    await inspector.evaluate('navigator.serviceWorker.ready.then(() => true)');
    await stop(example.child);
    await inspector.reload();
    await shows(inspector, /^Offline/);
    await inspector.getByRole('link', { name: 'North Quay Depot 1' }).first().click();
    await shows(inspector, '6 to answer');
    for (const ok of await button(inspector, 'OK').all()) await ok.click();
    await button(inspector, 'Fault').first().click();
    await shows(inspector, 'Offline · 7 to send');
    await inspector.getByLabel('Note').fill('Wasps nest above the door');
    await expect.poll(async () => (await recordsOf(inspector)).join()).toContain('Wasps nest');
    await inspector.reload();
    expect(await inspector.getByLabel('Note').inputValue()).toBe('Wasps nest above the door');
    await button(inspector, 'Finish').click();
    await shows(inspector, 'To approve');
    expect(await button(inspector, 'Approve').count()).toBe(0);

    example = await start(['--data', data, '--port', new URL(address).port, '--sync-port', syncPort]);
    await manager.getByRole('link', { name: 'Findings' }).click();
    await manager.getByLabel('Search the notes').fill('door wasp');
    await manager.getByText('Wasps nest above the door').click({ timeout: 60_000 });
    await shows(manager, 'To approve');
  });

  test('two people write in one note, and words that come after the approval are shown', async () => {
    const type = async (page: Page, key: string, text: string) => {
      await page.getByLabel('Note').press(key);
      await page.keyboard.type(text);
    };
    const offline = inspector.getByRole('switch', { name: 'Work offline' });
    await offline.check();
    await inspector.reload();
    await type(inspector, 'Control+End', ', near the lamp');
    await type(manager, 'Control+Home', 'Urgent: ');
    await shows(inspector, /^Offline · \d+ to send/);
    await offline.uncheck();
    const note = 'Urgent: Wasps nest above the door, near the lamp';
    for (const page of [inspector, manager]) await expect.poll(() => page.getByLabel('Note').inputValue()).toBe(note);

    await offline.check();
    await type(inspector, 'Control+End', '. Hornets, too');
    await button(manager, 'Approve').click();
    await shows(manager, /^Approved by Manager on/);
    await offline.uncheck();
    await expect.poll(() => inspector.getByRole('alert').allInnerTexts()).toEqual([expect.stringMatching(/already approved\.\s+\. Hornets, too/)]);
    await inspector.getByText(note, { exact: true }).waitFor();
    expect(await inspector.getByLabel('Note').count()).toBe(0);
    await button(inspector, 'Discard').click();
    await inspector.getByRole('alert').waitFor({ state: 'detached' });
  });

  test('a fault of the demo has a photo, and a sample can be added', async () => {
    const samples = () => manager.evaluate('[...document.images].filter((image) => image.naturalWidth === 640).length');
    await manager.goto(`${address}#/sites/site-1/${addMonths(month, -1)}/site-1-${addMonths(month, -1)}-01`);
    await expect.poll(samples).toBe(1);
    await manager.goto(`${address}#/sites/site-5/${month}/site-5-${month}-28`);
    await button(manager, 'Add a sample photo').click();
    await expect.poll(samples).toBe(1);
  });

  test('the inspection that has failed is mailed once, and counts in the chart', async () => {
    await manager.getByRole('link', { name: 'Overview' }).click();
    await expect.poll(failedThisMonth, { timeout: 60_000 }).toBe(failedBefore + 1);
    const failures = () => readdirSync(join(data, 'mail')).map((file) => readFileSync(join(data, 'mail', file), 'utf8').replaceAll(/=\r?\n/g, ''))
      .filter((mail) => mail.includes('Subject: Failed'));
    await expect.poll(failures).toEqual([expect.stringMatching(/To: manager@[^]*North Quay Depot 1[^]*Wasps nest[^]*#\/sites\/site-1\//)]);
  });

  test('a viewer sees the inspections, and nothing to change them with', async () => {
    const viewer = await signIn('Viewer');
    await viewer.getByRole('link', { name: 'North Quay Depot 1' }).first().click();
    await viewer.getByRole('group').first().waitFor();
    expect(await viewer.locator('main :is(button, textarea, input):enabled').count()).toBe(0);
    await viewer.getByRole('link', { name: '‹ North Quay Depot 1' }).click();
    await shows(viewer, 'Members (3)');
    expect(await viewer.getByText('Plan an inspection').count()).toBe(0);

    await manager.goto(new URL(`#/sites/site-9/${month}`, manager.url()).href);
    await manager.getByText('Members (1)').click();
    await button(manager, 'Make a link for an inspector').click();
    const link = await manager.getByLabel('can join with this link').inputValue();
    await expect.poll(() => manager.getByRole('banner').getByRole('status').innerText()).toBe('Online');
    await viewer.goto(link);
    await button(viewer, 'Join').click();
    await shows(viewer, 'Members (2)');

    await button(viewer, 'Sign out').click();
    await button(viewer, 'Sign in as Viewer').waitFor();
    expect(await monthsOn(viewer)).toEqual([]);
    expect(await barriersOn(viewer)).toEqual([]);
  });

  test('axe finds nothing on any screen, in light and dark', async () => {
    const screens = [
      ['due', '3 sites'], ['search', 'Wasps'], ['sites', 'Harbour Logistics'], ['overview', 'that you manage'],
      [`sites/site-2/${month}`, 'Plan an inspection'],
      [`sites/site-2/${month}/site-2-${month}-28`, '6 to answer'],
    ] as const;
    for (const [route, text] of screens) {
      await manager.goto(`${address}#/${route}`);
      await shows(manager, text);
      await manager.evaluate(`document.querySelectorAll('details').forEach((one) => { one.open = true; })`);
      for (const colorScheme of ['light', 'dark'] as const) {
        await manager.emulateMedia({ colorScheme });
        expect(await barriersOn(manager), `${route}, ${colorScheme}`).toEqual([]);
      }
    }
  });

  test('photos that are added offline survive a reload and a cut upload, and reach a colleague', async () => {
    const screen = `${address}#/sites/site-3/${month}/site-3-${month}-28`;
    const photos = await Promise.all(['a.png', 'b.png', 'c.png'].map((name) => photoBy(inspector, name)));
    const hashes = photos.map(({ buffer }) => createHash('sha256').update(buffer).digest('base64')).sort();
    const tooLarge = { name: 'poster.png', buffer: Buffer.alloc(30e6 + 1) };
    await Promise.all([inspector.goto(screen), manager.goto(screen)]);
    await inspector.context().setOffline(true);
    await inspector.reload();
    // Playwright would need many seconds to pass a buffer of this size to the page.
    const picked = mkdtempSync(join(tmpdir(), 'oxbow-photos-'));
    onTestFinished(() => rmSync(picked, { recursive: true }));
    for (const { name, buffer } of [tooLarge, ...photos]) writeFileSync(join(picked, name), buffer);
    await inspector.getByLabel('Add photos').setInputFiles([tooLarge, ...photos].map(({ name }) => join(picked, name)));
    await shows(inspector, 'poster.png was not added. It is larger than 30 MB.');
    await shows(inspector, 'Offline · 6 to send');
    await inspector.reload();
    await expect.poll(() => picturesOn(inspector)).toEqual(hashes);

    // Two chunks arrive, and then the connection breaks for all others.
    const arrivedBytes: number[] = [];
    let [allowed, cuts] = [2, 0];
    await inspector.context().route(/\/files\/oxfile[^/]*\/\d+\?/, (route) => {
      if (arrivedBytes.length < allowed) {
        arrivedBytes.push(route.request().postDataBuffer()?.length ?? 0);
        return route.continue();
      }
      cuts += 1;
      return route.abort('connectionreset');
    });
    await inspector.context().setOffline(false);
    await expect.poll(() => manager.getByText('Not sent yet').count()).toBe(3);
    await expect.poll(() => cuts).toBeGreaterThan(4);
    expect(await picturesOn(manager)).toEqual([]);
    expect(await barriersOn(inspector)).toEqual([]);

    allowed = Infinity;
    await expect.poll(() => picturesOn(manager), { timeout: 70_000 }).toEqual(hashes);
    await inspector.getByText('Online', { exact: true }).waitFor();
    // After a cut, chunks travel in parts, but no byte is sent twice.
    expect(arrivedBytes.reduce((sum, bytes) => sum + bytes)).toBe(photos.reduce((sum, { buffer }) => sum + buffer.length, 0));

    await manager.evaluate('navigator.serviceWorker.ready.then(() => true)');
    await stop(example.child);
    await manager.reload();
    await expect.poll(() => picturesOn(manager)).toEqual(hashes);
  });
});
