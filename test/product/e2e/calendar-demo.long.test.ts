/**
 * A visitor plays the four acts of the demo, in a real browser and with a server in its own
 * process. The tests look at the two calendars themselves, and not only at what the demo says.
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { allowConnections, chromiumFor, launchConnectable } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('the demo');
const axeFile = createRequire(import.meta.url).resolve('axe-core/axe.min.js');
const PATIENCE = { timeout: 30_000 };
const BOTH = ['ann', 'ben'] as const;

class Visitor {
  readonly page: Page;
  readonly errors: string[] = [];
  /** How many sockets to the server are open, in all frames. */
  sockets = 0;

  constructor(page: Page) {
    this.page = page;
    page.on('pageerror', (error) => this.errors.push(error.message));
    page.on('websocket', (socket) => {
      this.sockets += 1;
      socket.on('close', () => { this.sockets -= 1; });
    });
  }

  at(who: string, testId: string) {
    return this.page.frameLocator(`[name=${who}]`).getByTestId(testId);
  }

  /** Presses Enter without moving the focus, as soon as the focused button has this label. */
  async press(label: string): Promise<void> {
    await this.page.locator('[data-testid=next-step][aria-disabled=false]:focus', { hasText: label })
      .waitFor();
    await this.page.keyboard.press('Enter');
  }

  choose(name: string): Promise<void> {
    return this.page.getByRole('button', { name }).click();
  }

  reads(text: string): Promise<void> {
    return expect.poll(() => this.page.getByTestId('narration').innerText(), PATIENCE)
      .toContain(text);
  }

  /** Waits until the board of this person shows exactly these bookings of the acts. */
  sees(who: string, ...bookings: readonly string[]): Promise<void> {
    const read = () => this.at(who, 'booking').evaluateAll((cards) => cards
      .filter((card) => card.getAttribute('data-booking-id')?.startsWith('act-'))
      .map((card) => ['title', 'room', 'stage'].map((n) => card.getAttribute(`data-${n}`)).join(' '))
      .sort());
    return expect.poll(read, { ...PATIENCE, message: who }).toEqual(bookings);
  }

  agenda(who: string, ...lines: readonly string[]): Promise<void> {
    const read = () => this.at(who, 'agenda-text').locator('p').allInnerTexts();
    return expect.poll(read, { ...PATIENCE, message: who }).toEqual(lines);
  }

  seesTheWeek(): Promise<unknown> {
    return Promise.all(BOTH.map((who) =>
      expect.poll(() => this.at(who, 'booking').count(), PATIENCE).toBeGreaterThanOrEqual(20)));
  }

  table(...rows: readonly string[]): Promise<void> {
    const read = async () => (await this.page.getByTestId('seen').allInnerTexts())
      .map((row) => row.replace(/\s+/g, ' ').trim());
    return expect.poll(read, PATIENCE).toEqual(rows);
  }

  /** What axe finds in the page around the frames. The calendar has its own tests. */
  async barriers(): Promise<readonly string[]> {
    await this.page.evaluate(await readFile(axeFile, 'utf8'));
    return this.page.evaluate(`axe.run(document, { iframes: false }).then(({ violations }) =>
      violations.map(({ id, nodes }) => id + ': ' + nodes.map(({ target }) => target)))`);
  }
}

describe.runIf(chromium !== undefined)('the demo', () => {
  let folder: string;
  let pages: PageServer;
  let server: SyncServer;
  let browser: Browser;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-demo-'));
    await buildCalendarPage(join(folder, 'page'));
    const peers = join(folder, 'peers.json');
    addPeersKey(peers);
    server = new SyncServer({
      port: await freePort(), data: join(folder, 'data'), flags: ['--peers', peers],
    });
    await server.start();
    pages = await PageServer.start(join(folder, 'page'), '--server', server.url);
    browser = await launchConnectable(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.stop();
    await server?.kill();
    await rm(folder, { recursive: true, force: true });
  });

  async function profile(colorScheme: 'light' | 'dark'): Promise<BrowserContext> {
    const context = await newPinnedContext(browser, {
      viewport: { width: 1280, height: 720 }, locale: 'en-GB', reducedMotion: 'reduce', colorScheme,
    });
    onTestFinished(() => context.close());
    await allowConnections(context);
    return context;
  }

  async function arrive(context: BrowserContext): Promise<Visitor> {
    const visitor = new Visitor(await context.newPage());
    await visitor.page.goto(`${pages.url}demo.html`);
    await visitor.seesTheWeek();
    return visitor;
  }

  it('leads through its four acts with the Enter key alone', async () => {
    const visitor = await arrive(await profile('light'));
    const { page } = visitor;
    await expect.poll(() => visitor.at('ann', 'here').getAttribute('title'), PATIENCE).toBe('Also here: Ben');
    await page.getByTestId('next-step').focus();
    await visitor.press('Start the first act');
    await visitor.press('Take both offline');
    await visitor.press('Both book Harbour');
    await visitor.sees('ann', 'Planning room-harbour tentative');
    await visitor.sees('ben', 'Interview room-harbour tentative');
    expect(await page.locator('[data-lit=true]').count()).toBe(0);
    await visitor.press('Bring both online');
    await visitor.reads('Ann keeps Harbour. Ben’s booking has moved to Orchard');
    for (const who of BOTH)
      await visitor.sees(who, 'Interview room-orchard committed', 'Planning room-harbour committed');
    expect(await visitor.at('ben', 'bell').getAttribute('data-count')).toBe('1');
    expect(await page.locator('[data-lit=true] code').innerText()).toMatch(/^alternatives: .*orElse/);
    expect(await visitor.barriers()).toEqual([]);

    await visitor.press('next act');
    await visitor.press('Ann invites Ben');
    await visitor.table('Review final final');
    await visitor.press('Ann invites him again');
    await visitor.table('Review final final', 'Budget tentative absent');
    await visitor.press('Bring Ann online');
    await visitor.reads('Ben was busy, so “Budget” is in neither calendar');
    await visitor.table('Review final final', 'Budget absent absent');
    for (const who of BOTH)
      await visitor.sees(who, 'Coaching room-kiln committed', 'Review room-orchard committed');
    expect(await visitor.at('ben', 'bell').getAttribute('data-count')).toBe('1');

    await visitor.press('next act');
    await visitor.press('Both type, offline');
    await visitor.press('Ann deletes');
    await visitor.agenda('ann', 'Launch: we aim for March.', 'Budget: on track. Nothing to decide.');
    await visitor.agenda('ben', 'Launch: we aim for March.', 'Testing: Ben has the plan. We need two more testers.', 'Budget: on track.');
    await visitor.press('Bring both online');
    await visitor.reads('He is told that Ann deleted');
    for (const who of BOTH)
      await visitor.agenda(who, 'Launch: we aim for March.', ' We need two more testers.', 'Budget: on track. Nothing to decide.');
    expect(await visitor.at('ben', 'notice-words').innerText()).toBe('We need two more testers.');
    expect(await visitor.barriers()).toEqual([]);

    await visitor.press('next act');
    await visitor.reads('have a direct connection');
    for (const who of BOTH) {
      await expect.poll(() => visitor.at(who, 'bell').getAttribute('data-count'), PATIENCE).toBe('0');
      expect(await visitor.at(who, 'toast').count()).toBe(0);
    }
    expect(visitor.sockets).toBe(2);
    await visitor.press('Switch the server off');
    await expect.poll(() => visitor.sockets, PATIENCE).toBe(0);
    await visitor.press('Both book a room');
    await visitor.reads('They see each other’s bookings');
    for (const who of BOTH)
      await visitor.sees(who, 'Incident room-harbour tentative', 'Rollback room-assembly tentative');
    expect([visitor.sockets, await visitor.barriers()]).toEqual([0, []]);
    await visitor.press('Switch the server on');
    for (const who of BOTH)
      await visitor.sees(who, 'Incident room-harbour committed', 'Rollback room-assembly committed');
    await visitor.press('What next?');
    expect(await page.getByTestId('next-steps').innerText()).toMatch(/npm run cluster[^]*npm run create/);
    expect(await visitor.barriers()).toEqual([]);
    await visitor.press('Open the plain calendar');
    await page.getByTestId('welcome').waitFor();
    expect(visitor.errors).toEqual([]);

    // The plain calendar has installed its service worker, which must let the demo through.
    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    await page.getByRole('link', { name: 'four short acts' }).click();
    await visitor.seesTheWeek();
  });

  it('shows both calendars and the text on one screen of a phone', async () => {
    const { page } = await arrive(await profile('light'));
    await page.setViewportSize({ width: 390, height: 760 });
    const [ann, ben, text] = await Promise.all(['[name=ann]', '[name=ben]', '.narration']
      .map((part) => page.locator(part).evaluate((element) => element.getBoundingClientRect().toJSON())));
    expect(Math.min(ann.height, ben.height)).toBeGreaterThan(180);
    expect(ben.bottom).toBeLessThanOrEqual(text.top);
    expect(text.bottom).toBeLessThanOrEqual(761);
  });

  it('shows placeholders while the calendars load, and each room’s name on one line in a small window', async () => {
    const visitor = new Visitor(await (await profile('light')).newPage());
    const { page } = visitor;
    await page.setViewportSize({ width: 1100, height: 720 });
    let release = (): void => undefined;
    const released = new Promise<void>((resolve) => { release = resolve; });
    await page.route(/demo-device\.html/, (route) => released.then(() => route.continue()));
    await page.goto(`${pages.url}demo.html`, { waitUntil: 'commit' });
    const placeholders = () => page.getByTestId('placeholder').allTextContents();
    await expect.poll(placeholders, PATIENCE).toEqual(['Opening Ann’s calendar…', 'Opening Ben’s calendar…']);
    release();
    await expect.poll(placeholders, PATIENCE).toEqual([]);
    await visitor.at('ann', 'view-day').click();
    const whole = () => visitor.at('ann', 'board').locator('.ec-col-head > *').evaluateAll((names) => names
      .filter((name) => name.scrollWidth <= name.clientWidth && name.clientHeight < 24).map((name) => name.textContent));
    await expect.poll(whole, PATIENCE).toEqual(['Assembly', 'Harbour', 'Kiln', 'Orchard']);
  });

  it('says that the server is down while the real one does not answer', async () => {
    const visitor = await arrive(await profile('light'));
    const says = (position: string) =>
      expect.poll(() => visitor.page.locator('.server .position').innerText(), PATIENCE).toBe(position);
    await says('on');
    await server.kill();
    try {
      await says('down');
      expect(await visitor.barriers()).toEqual([]);
    } finally {
      await server.start();
    }
    await says('on');
    await visitor.page.getByTestId('server-switch').click();
    await says('off');
  });

  it('tells what really happened if the visitor interferes, and survives a second tab and a reload', async () => {
    const context = await profile('dark');
    await context.addInitScript(() => Reflect.deleteProperty(window, 'RTCPeerConnection'));
    const visitor = await arrive(context);
    await visitor.choose('Offline');
    await visitor.press('Take both offline');
    await visitor.press('Both book Harbour');
    await visitor.reads('tentative');
    await visitor.at('ben', 'offline-switch').click();
    await visitor.sees('ben', 'Interview room-harbour committed');
    await visitor.at('ann', 'offline-switch').click();
    await visitor.reads('Ben keeps Harbour. Ann’s booking has moved to Orchard');
    expect(await visitor.page.locator('[data-lit=true] .decided').innerText()).toBe('Ann');
    expect(await visitor.barriers()).toEqual([]);

    const other = await arrive(context);
    await other.sees('ann');
    await other.page.close();

    await visitor.choose('No server');
    await visitor.reads('There is no direct connection here. This browser cannot connect');
    await visitor.page.getByTestId('server-switch').click();
    await visitor.page.getByTestId('next-step').focus();
    await visitor.press('Both book a room');
    await visitor.reads('each sees only their own');
    await visitor.table('Incident tentative absent', 'Rollback absent tentative');

    await visitor.page.reload();
    await visitor.sees('ann', 'Incident room-harbour committed', 'Rollback room-assembly committed');
    const stores = () => visitor.page.evaluate(async () =>
      new Set((await indexedDB.databases()).map(({ name = '' }) => /\d{4,}/.exec(name)?.[0])).size);
    await expect.poll(stores, { ...PATIENCE, message: 'visits that have stores' }).toBe(1);
    expect(visitor.errors).toEqual([]);
  });

  it('takes one step for a double click, even if the step is over before the second click', async () => {
    const visitor = await arrive(await profile('light'));
    const { page } = visitor;
    const button = (label: string) => page.locator('[data-testid=next-step][aria-disabled=false]', { hasText: label });
    await visitor.choose('Offline');
    await button('Take both offline').click();
    await button('Both book Harbour').hover();
    await page.mouse.down({ clickCount: 2 });
    await page.mouse.up({ clickCount: 2 });
    expect(await button('Both book Harbour').count()).toBe(1);
  });

  it('stops saying “In sync” if the server’s data is deleted, and tells the visitor to start over', async () => {
    const visitor = await arrive(await profile('light'));
    await visitor.choose('Offline');
    await visitor.press('Take both offline');
    await server.kill();
    await rm(join(folder, 'data'), { recursive: true });
    onTestFinished(() => void vi.unstubAllEnvs());
    // In production, the server refuses devices that are ahead of it.
    vi.stubEnv('NODE_ENV', 'production');
    await server.start();
    await visitor.page.reload();
    await expect.poll(() => visitor.at('ann', 'sync-status').textContent(), PATIENCE).toContain('Not syncing');
    await visitor.page.frameLocator('[name=ann]').getByRole('alert').getByText('The server has lost bookings').waitFor();

    // Under `npm start`, it resets them.
    await server.kill();
    await rm(join(folder, 'data'), { recursive: true });
    vi.stubEnv('NODE_ENV', 'development');
    await server.start();
    await visitor.page.reload();
    await visitor.choose('Offline');
    const failure = visitor.page.locator('[data-testid=narration][data-failed=true]');
    expect(await failure.innerText({ timeout: 90_000 })).toContain('The server no longer has this calendar');
    await visitor.choose('Start over');
    await visitor.seesTheWeek();
  });
});
