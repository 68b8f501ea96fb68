/**
 * People whose devices are connected directly use the calendar while the server is away. The
 * browser is a real one, and the server runs in its own process.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext, BrowserContextOptions } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { allowConnections, chromiumFor, launchConnectable } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { FakeCamera } from './fake-camera.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('connections between devices');
const DAY = '2027-06-16';
const PHONE = { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true };

/** The white border on each side of the person's QR code, in modules. */
const borderOf = (person: Person): Promise<number[]> =>
  person.at('nearby-code').evaluate((svg) => {
    const [ground, code] = [svg.querySelector('rect'), svg.querySelector('path')];
    if (ground === null || code === null) return [];
    const fills = [ground, code].map((part) => getComputedStyle(part).fill).join(' ');
    if (fills !== 'rgb(255, 255, 255) rgb(0, 0, 0)') return [];
    const [all, { x, y, width, height }] = [ground.getBBox(), code.getBBox()];
    return [x, y, all.width - x - width, all.height - y - height];
  });

describe.runIf(chromium !== undefined)('people who are connected directly', () => {
  let folder: string;
  let pages: PageServer;
  let server: SyncServer;
  let browser: Browser;
  const contexts: BrowserContext[] = [];

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-nearby-'));
    await buildCalendarPage(join(folder, 'page'));
    const peers = join(folder, 'peers.json');
    await writeFile(peers, JSON.stringify({ vouchers: ['bob'] }));
    addPeersKey(peers);
    server = new SyncServer({
      port: await freePort(), data: join(folder, 'data'), flags: ['--peers', peers],
    });
    await server.start();
    browser = await launchConnectable(chromium ?? '');
  });
  beforeEach(async () => {
    pages = await PageServer.start(join(folder, 'page'), '--server', server.url);
  });
  afterEach(async () => {
    for (const context of contexts.splice(0)) await context.close();
    await pages?.stop();
  });
  afterAll(async () => {
    await browser?.close();
    await server?.kill();
    await rm(folder, { recursive: true, force: true });
  });

  async function arrive(
    name: string, options: BrowserContextOptions = {}, query = '?space=team',
  ): Promise<Person> {
    const context = await newPinnedContext(browser, { viewport: { width: 1280, height: 900 }, ...options });
    contexts.push(context);
    await allowConnections(context);
    return Person.arrive(context, name, { url: pages.url + query, day: DAY });
  }

  /** The camera of `reader` opens the link in the code of `shower`. Returns that new tab. */
  async function scan(shower: Person, reader: Person): Promise<Person> {
    await shower.at('nearby-connect').click();
    const link = await shower.at('nearby-shown').inputValue();
    const opened = new Person(reader.name, await reader.page.context().newPage(), DAY);
    await opened.page.goto(link);
    await expect.poll(() => opened.at('nearby-shown').inputValue()).toContain('#near=a,');
    // The first device has no camera, so its user copies the link.
    await shower.at('nearby-entered').fill(await opened.at('nearby-shown').inputValue());
    await shower.at('nearby-next').click();
    return opened;
  }

  it('see each other’s bookings while the server is away, and all are committed when it returns', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    await ann.inSync();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await bob.inSync();
    for (const person of [ann, bob]) await person.at('nearby-switch').click();
    await ann.isConnectedWith('bob');
    await bob.isConnectedWith('ann');

    // Ann's other tab shows it, although it has no connections of its own.
    const tab = new Person('ann', await ann.page.context().newPage(), DAY);
    await tab.page.goto(`${pages.url}?space=team`);
    await tab.isConnectedWith('bob');
    expect(tab.errors).toEqual([]);

    await server.kill();
    await ann.book({ title: 'Review', room: 'Harbour', from: '10:00', to: '11:00' });
    await bob.book({ title: 'Interview', room: 'Harbour', from: '12:00', to: '13:00' });
    await bob.seesBooking('Review', 'tentative');
    await ann.seesBooking('Interview', 'tentative');
    await ann.book({ title: 'Dismissal', room: 'Harbour', from: '14:00', to: '15:00', isPrivate: true });
    await bob.seesBooking('Private', 'tentative');
    await expect.poll(() => bob.stored()).toContain('Private');
    expect(await bob.stored()).not.toContain('Dismissal');

    await server.start();
    await ann.seesBooking('Dismissal', 'committed');
    await bob.seesBooking('Private', 'committed');
    expect(await ann.stored()).toContain('Dismissal');
    expect(await bob.stored()).not.toContain('Dismissal');
    for (const person of [ann, bob]) {
      await person.seesBooking('Review', 'committed');
      await person.seesBooking('Interview', 'committed');
      await person.inSync();
      expect(await person.sees()).toHaveLength(3);
      expect(person.errors).toEqual([]);
    }
  });

  it('scan each other’s codes in the page while offline, and one brings the bookings of both', async () => {
    const [ann, bob] = [await arrive('ann', { colorScheme: 'dark' }), await arrive('bob', PHONE)];
    const asked: string[] = [];
    bob.page.on('request', (request) => asked.push(request.url()));
    for (const person of [ann, bob]) {
      await person.lookAtTheDay();
      await person.inSync();
      await person.isAccepted();
      await person.page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    }
    await server.kill();
    await ann.book({ title: 'Lunch', room: 'Orchard', from: '12:00', to: '13:00' });
    await pages.stop();
    await bob.at('menu').click();
    for (const person of [ann, bob]) await person.at('nearby-connect').click();
    await ann.at('nearby-code').waitFor();
    expect(await borderOf(ann)).toEqual([4, 4, 4, 4]);
    const scannerFiles = await bob.page.evaluate(() =>
      performance.getEntriesByType('resource').filter(({ name }) => /qr-reader|wasm/.test(name)));
    expect(scannerFiles).toEqual([]);

    const cameras = [await FakeCamera.of(bob.page), await FakeCamera.of(ann.page)] as const;
    await cameras[0].sees(await ann.at('nearby-code').screenshot());
    await bob.at('nearby-scan').click();
    await bob.at('nearby-steps').locator('li:nth-child(3)[aria-current]').waitFor();
    expect(await bob.barriers()).toEqual([]);
    await cameras[1].sees(await bob.at('nearby-code').screenshot());
    await ann.at('nearby-scan').click();
    for (const person of [ann, bob]) await person.at('nearby-met').waitFor();
    for (const camera of cameras) expect(await camera.tracks()).toEqual(['ended']);
    expect(asked.filter((url) => url.endsWith('.wasm'))).toHaveLength(1);
    // While the server is away, the page also tries to reach it over HTTP.
    const ownHosts = [pages.url, server.url].map((url) => new URL(url).host);
    expect(asked.filter((url) => !ownHosts.includes(new URL(url).host))).toEqual([]);
    for (const person of [ann, bob]) await person.at('nearby-next').click();
    await bob.seesBooking('Lunch', 'tentative');
    // Ann never meets the server again.
    await ann.page.close();
    await server.start();
    await bob.seesBooking('Lunch', 'committed');
  });

  it('are told what to do if the camera or the clipboard fails, or the link does not fit', async () => {
    const ann = await arrive('ann', { serviceWorkers: 'block' }, '');
    const { page } = ann;
    const camera = await FakeCamera.of(page);
    const isTold = (words: string): Promise<void> =>
      expect.poll(() => ann.at('nearby-problem').innerText()).toContain(words);
    const enter = async (text: string): Promise<void> => {
      await ann.at('nearby-entered').fill(text);
      await ann.at('nearby-next').click();
    };
    await camera.guardsAddresses();
    await ann.at('nearby-connect').click();
    await ann.at('nearby-dialog').getByText('the page may need the camera').waitFor();

    for (const [error, words] of [
      ['NotAllowedError', 'Allow it in the browser’s settings'],
      ['NotFoundError', 'This device has no camera'],
      ['NotReadableError', 'Close other apps'],
    ] as const) {
      await camera.failsWith(error);
      await ann.at('nearby-scan').click();
      await isTold(words);
    }
    await camera.failsWith(undefined);
    await page.route('**/*.wasm', (route) => route.abort());
    await ann.at('nearby-scan').click();
    await isTold('The scanner cannot be loaded');
    await page.unroute('**/*.wasm');
    const link = await ann.at('nearby-shown').inputValue();
    expect(link).toContain(`${pages.url}?space=team-42#near=o,`);
    await camera.sees(await ann.at('nearby-code').screenshot());
    await ann.at('nearby-scan').click();
    await isTold('That is this device’s own link');
    await enter('https://menu.example/lunch');
    await isTold('That didn’t come from the other device');

    // Only the first attempt has the permission, and the last one has no way to copy at all.
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    const pasted = (): Promise<string> => page.evaluate(() => navigator.clipboard.readText());
    await ann.at('nearby-copy').click();
    await expect.poll(pasted).toBe(link);
    await page.evaluate(async () => {
      await navigator.clipboard.writeText('nothing');
      navigator.clipboard.writeText = () => Promise.reject(new DOMException('', 'NotAllowedError'));
    });
    await ann.at('nearby-copy').click();
    await expect.poll(pasted).toBe(link);
    await page.evaluate(() => { document.execCommand = () => false; });
    await ann.at('nearby-copy').click();
    await expect.poll(() => ann.at('nearby-copied').innerText()).toContain('The link is selected');
    expect(await page.evaluate(() => getSelection()?.toString())).toBe(link);

    // The dialog is closed while the camera is on, and while the browser still asks for it.
    await camera.sees(await ann.at('nearby-steps').screenshot());
    await ann.at('nearby-scan').click();
    await expect.poll(() => camera.tracks()).toEqual(['ended', 'ended', 'live']);
    await page.keyboard.press('Escape');
    await ann.at('nearby-connect').click();
    const allow = await camera.asks();
    await ann.at('nearby-scan').click();
    await page.keyboard.press('Escape');
    await ann.at('nearby-dialog').waitFor({ state: 'detached' });
    await allow();
    await expect.poll(() => camera.tracks()).toEqual(['ended', 'ended', 'ended', 'ended']);

    // A link as the released calendar makes it, opened in the tab that shows the calendar.
    await page.goto(link.replace('?space=team-42', ''));
    await expect.poll(() => ann.at('nearby-shown').inputValue()).toContain('#near=a,');
    await enter(link.replace('team-42', 'kiln'));
    await ann.at('nearby-elsewhere').getByRole('link').click();
    await expect.poll(() => ann.at('nearby-shown').inputValue()).toContain('?space=kiln#near=a,');
    expect(await ann.at('space').innerText()).toBe('kiln');
    expect(ann.errors).toEqual([]);
  });

  it('have one row in the top bar and the whole sidebar in a window of 1280×720', async () => {
    const ann = await arrive('ann', { viewport: { width: 1280, height: 720 } }, '?space=team-7');
    await ann.addStarterRooms();
    await ann.isAccepted();
    const misfits = (): Promise<string[]> => ann.page.evaluate(() => {
      const all = (selector: string): Element[] => [...document.querySelectorAll(selector)];
      const found = all('.topbar, .topbar h1, .space-name, .nav, .side, .side-lists')
        .filter((part) => part.scrollWidth > part.clientWidth || part.scrollHeight > part.clientHeight)
        .map((part) => `${part.className || part.tagName} is cut off`);
      const boxes = all('.brand, .nav > *, .status').map((part) => part.getBoundingClientRect());
      const isOneRow = boxes.slice(1).every(({ left, top }, i) =>
        left >= (boxes[i]?.right ?? 0) && top < (boxes[0]?.bottom ?? 0));
      return isOneRow ? found : [...found, 'the top bar is not one row'];
    });
    expect(await misfits()).toEqual([]);
    await ann.goOffline();
    await ann.book({ title: 'Review', room: 'Harbour', from: '10:00', to: '11:00' });
    // Wednesday and September have the longest names, so this date needs the most room.
    await ann.at('go-to-date').fill('2027-09-29');
    for (const view of ['day', 'week', 'month']) {
      await ann.at(`view-${view}`).click();
      expect(await misfits(), view).toEqual([]);
    }
  });

  // The words of a private booking wait for the server.
  it.for([
    { kind: 'public', isPrivate: false, stage: 'done', shown: 'Survey' },
    { kind: 'private', isPrivate: true, stage: 'partly-done', shown: 'Private' },
  ])('take a $kind booking of a device that has never reached the server, and bring it there', async ({ kind, isPrivate, stage: last, shown }) => {
    const query = `?space=${kind}`;
    const bob = await arrive('bob', {}, query);
    await bob.addStarterRooms();
    await bob.inSync();
    await bob.isAccepted();
    await server.kill();
    const cleo = await arrive('cleo', {}, query);
    await cleo.addStarterRooms();
    await cleo.book({ title: 'Survey', room: 'Kiln', from: '09:00', to: '10:00', isPrivate });

    const opened = await scan(cleo, bob);
    const reaches = (person: Person, stage: string): Promise<void> =>
      expect.poll(() => person.at('hand-over').getAttribute('data-stage')).toBe(stage);
    await reaches(cleo, 'offer');
    await cleo.at('hand-over-next').click();
    await reaches(opened, 'asked');
    expect(await opened.at('hand-over-next').innerText()).toBe('Yes, it belongs to cleo');
    await opened.at('hand-over-next').click();
    await reaches(cleo, last);
    await reaches(opened, 'taken');
    await bob.seesBooking(shown, 'tentative');

    // The server rejects a booking unless it comes from the user whom it names as its owner.
    const context = cleo.page.context();
    await cleo.page.close();
    await server.start();
    await bob.seesBooking(shown, 'committed');

    const back = new Person('cleo', await context.newPage(), DAY);
    await back.page.goto(pages.url + query);
    await back.lookAtTheDay();
    await back.seesBooking('Survey', 'committed');
    expect((await bob.stored()).includes('Survey')).toBe(!isPrivate);
    await back.inSync();
    expect((await back.sees()).filter(({ title }) => title === 'Survey')).toHaveLength(1);
    expect([...bob.errors, ...opened.errors, ...back.errors]).toEqual([]);
  });
});
