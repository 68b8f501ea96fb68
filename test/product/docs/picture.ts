/**
 * `npm run picture` takes screenshots of the real demos. In the first picture for the README, two
 * people book the same room while both are offline, and then go online. It has a version for light
 * and one for dark pages. The others show the inspector, for docs/build/dev-loop.md, and the
 * cluster.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { findChromium, launchBrowser } from '../e2e/browser.js';
import { buildCalendarPage } from '../e2e/calendar-page.js';
import { portForNodes, runClusterDemo } from '../e2e/cluster-demo.js';
import { freePort, PageServer, printed, SyncServer } from '../e2e/processes.js';

const docs = fileURLToPath(new URL('../../../docs/', import.meta.url));
const MORNING = new Date('2027-06-16T08:20:00');
/**
 * The size of a small phone. The picture shows only the hour after nine and the message below it.
 */
const SCREEN = { width: 400, height: 540 };
const TOP = 260;
const HEIGHT = { offline: 152, online: 200 };
const INSPECTOR_SCREEN = { width: 1060, height: 800 };
const CLUSTER_SCREEN = { width: 1366, height: 768 };

interface Panel {
  readonly caption: string;
  readonly image: Buffer;
}

/** Opens the calendar in a separate browser profile. */
async function arrive(browser: Browser, name: string, options: { url: string; scheme: 'light' | 'dark' }): Promise<Page> {
  const context = await browser.newContext({
    viewport: SCREEN, deviceScaleFactor: 2, locale: 'en-GB', colorScheme: options.scheme, reducedMotion: 'reduce',
  });
  const page = await context.newPage();
  await page.clock.install({ time: MORNING });
  await page.goto(options.url);
  await page.getByTestId('name').fill(name);
  await page.getByTestId('enter').click();
  return page;
}

/** Books the room Harbour from nine to ten. If it is taken, the calendar chooses another room. */
async function book(page: Page, title: string): Promise<void> {
  await page.keyboard.press('n');
  const dialog = page.getByTestId('booking-dialog');
  await dialog.getByTestId('field-title').fill(title);
  await dialog.getByTestId('field-room').first().selectOption('room-harbour');
  await dialog.getByTestId('field-from').fill('09:00');
  await dialog.getByTestId('field-to').fill('10:00');
  await dialog.getByTestId('save-booking').click();
  await dialog.waitFor({ state: 'detached' });
}

/**
 * Takes a screenshot. The focused element loses its focus first, so that no frame is visible around
 * it.
 */
async function shown(page: Page, state: keyof typeof HEIGHT, caption: string): Promise<Panel> {
  await page.evaluate('document.activeElement.blur()');
  const clip = { x: 0, y: TOP, width: SCREEN.width, height: HEIGHT[state] };
  return { caption, image: await page.screenshot({ clip }) };
}

async function scene(browser: Browser, url: string, scheme: 'light' | 'dark'): Promise<Panel[]> {
  const options = { url: `${url}?space=team-${scheme}`, scheme };
  const ann = await arrive(browser, 'Ann', options);
  await ann.getByTestId('starter-rooms').click();
  await ann.getByTestId('board').waitFor();
  const ben = await arrive(browser, 'Ben', options);
  await ben.getByTestId('board').waitFor();
  const people = [ann, ben];
  for (const page of people) await page.getByTestId('offline-switch').click();
  await book(ann, 'Planning');
  const annBefore = await shown(ann, 'offline', 'Ann is offline and books a room.');
  await book(ben, 'Interview');
  const benBefore = await shown(ben, 'offline', 'So is Ben. He books the same room.');
  for (const page of people) {
    await page.getByTestId('offline-switch').click();
    await page.locator('[data-testid=booking][data-stage=committed]').first().waitFor();
  }
  await ben.getByTestId('toast').waitFor();
  // The message about her booking disappears after eight seconds.
  await ann.clock.runFor(9_000);
  return [
    annBefore,
    benBefore,
    await shown(ann, 'online', 'Both go online. Ann keeps the room.'),
    await shown(ben, 'online', 'Ben gets another room and is notified.'),
  ];
}

/** Shows the inspector of a user who has lost a room to a colleague, and has a booking pending. */
async function inspectorScene(browser: Browser, url: string): Promise<Buffer> {
  const options = { url: `${url}?space=team-42`, scheme: 'light' } as const;
  const ann = await arrive(browser, 'Ann', options);
  await ann.getByTestId('starter-rooms').click();
  await ann.getByTestId('board').waitFor();
  const ben = await arrive(browser, 'Ben', options);
  await ben.getByTestId('board').waitFor();
  const committed = '[data-testid=booking][data-stage=committed]';

  await ben.getByTestId('offline-switch').click();
  await book(ann, 'Planning');
  await ann.locator(committed).waitFor();
  await book(ben, 'Interview');
  await ben.getByTestId('offline-switch').click();
  await ben.getByTestId('toast').waitFor();
  await ben.getByTestId('offline-switch').click();
  await book(ben, 'Retro');

  await ben.setViewportSize(INSPECTOR_SCREEN);
  await ben.getByTestId('inspector').click();
  const panel = ben.locator('[data-oxbow-inspector]');
  await panel.locator('summary', { hasText: 'saved' }).waitFor();
  return panel.screenshot();
}

/** Shows the cluster's demo after a fourth node has taken its share of the ring. */
async function clusterScene(browser: Browser, data: string): Promise<Buffer> {
  const demo = runClusterDemo(data, await portForNodes(), await freePort());
  try {
    const [, url = ''] = await printed(demo.child, /Open the demo: +(\S+)\n/);
    const page = await browser.newPage({ viewport: CLUSTER_SCREEN, reducedMotion: 'reduce' });
    page.setDefaultTimeout(120_000);
    await page.goto(url);
    for (const name of ['2 Shards', 'Add node d']) await page.getByRole('button', { name }).click();
    await page.getByRole('button', { name: 'Replay' }).waitFor();
    await page.mouse.move(0, 0);
    return await page.screenshot();
  } finally {
    demo.child.kill('SIGINT');
    await demo.exitCode;
  }
}

const pageOf = (panels: readonly Panel[], scheme: 'light' | 'dark'): string => `<!doctype html>
<style>
  :root { color-scheme: ${scheme}; font: 600 17px system-ui, sans-serif; color: light-dark(#1f2328, #f0f6fc); }
  body { margin: 0; width: 840px; display: grid; grid-template-columns: 400px 400px; gap: 18px 24px; padding: 8px; }
  figure { margin: 0; }
  figcaption { margin-bottom: 8px; }
  img { display: block; width: 398px; border: 1px solid light-dark(#d1d9e0, #3d444d); border-radius: 10px; }
</style>
${panels.map(({ caption, image }) => `<figure><figcaption>${caption}</figcaption>
<img src="data:image/png;base64,${image.toString('base64')}"></figure>`).join('\n')}`;

/** Puts all screenshots into one image with a transparent background. */
async function composed(browser: Browser, panels: readonly Panel[], scheme: 'light' | 'dark'): Promise<Buffer> {
  const page = await browser.newPage({ viewport: { width: 856, height: 400 }, deviceScaleFactor: 1.5 });
  await page.setContent(pageOf(panels, scheme));
  const image = await page.screenshot({ fullPage: true, omitBackground: true });
  await page.close();
  return image;
}

const chromium = findChromium();
if (chromium === undefined) throw new Error('There is no Chromium. Install it, or set OXBOW_CHROMIUM to its path.');
const folder = await mkdtemp(join(tmpdir(), 'oxbow-picture-'));
await buildCalendarPage(join(folder, 'page'));
const server = new SyncServer({ port: await freePort(), data: join(folder, 'data') });
await server.start();
const pages = await PageServer.start(join(folder, 'page'), '--server', server.url);
const browser = await launchBrowser(chromium);
try {
  for (const scheme of ['light', 'dark'] as const) {
    const panels = await scene(browser, pages.url, scheme);
    await writeFile(`${docs}images/clash-${scheme}.png`, await composed(browser, panels, scheme));
  }
  await writeFile(`${docs}images/inspector.png`, await inspectorScene(browser, pages.url));
  for (const context of browser.contexts()) await context.close();
  await writeFile(`${docs}images/cluster-demo.png`, await clusterScene(browser, join(folder, 'cluster')));
} finally {
  await browser.close();
  await pages.stop();
  await server.kill();
  await rm(folder, { recursive: true, force: true });
}
