/**
 * A day in an office that runs the production build of the calendar: with a real sign-in provider,
 * the office program, and a browser profile for each person. Each test goes on from the one before.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server as serverAt } from '@oxbow/sdk/node';
import ical from 'node-ical';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { calendar } from '../../../packages/examples/calendar/src/app.js';
import { Visitor } from '../calendar/office.js';
import { startProvider, type TestProvider } from '../calendar/provider.js';
import { allowConnections, chromiumFor, launchConnectable } from './browser.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, Office, ProductionServer } from './processes.js';

const chromium = chromiumFor('the calendar in production');
const DAY = '2027-06-16';
const PATIENCE = { timeout: 60_000 };
const DESK = { width: 1280, height: 900 };
const PHONE = { width: 360, height: 740 };

describe.runIf(chromium !== undefined)('an office with real sign-in', () => {
  let folder: string;
  let origin: string;
  let provider: TestProvider;
  let server: ProductionServer;
  let office: Office;
  let browser: Browser;
  let ann: Person;
  let ben: Person;
  let cleo: Person;
  const sockets = new Set<string>();

  const newOffice = async (name: string, tokenFile?: string): Promise<Office> => new Office({
    server: `${origin.replace('http', 'ws')}/sync`, port: await freePort(), data: join(folder, name), ...(tokenFile && { tokenFile }),
  });

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-production-'));
    const port = await freePort();
    origin = `http://127.0.0.1:${port}`;
    provider = await startProvider(origin);
    server = new ProductionServer(folder);
    await expect(server.start()).rejects.toThrow('OIDC_ISSUER is not set.');

    const settings = { ...provider.env, ORIGIN: origin, HOST: '127.0.0.1', PORT: port, ALLOWED: '@example.com', ADMINS: 'ann@example.com', CALENDAR_NAME: 'Mill & Co' };
    await writeFile(join(folder, '.env'), `\ufeff${Object.entries(settings).map((pair) => pair.join('=')).join('\r\n')}`);
    await server.start();
    office = await newOffice('office', join(folder, '.data/office-token'));
    await office.start(/Connected with the server/);
    browser = await launchConnectable(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await office?.kill();
    await server?.kill();
    await provider?.close();
    await rm(folder, { recursive: true, force: true });
  });

  async function visit(name: string, query = ''): Promise<Person> {
    const context = await newPinnedContext(browser, { viewport: DESK, locale: 'en-GB', timezoneId: 'Europe/Berlin', reducedMotion: 'reduce' });
    await allowConnections(context);
    const person = new Person(name, await context.newPage(), DAY);
    person.page.on('websocket', (socket) => sockets.add(socket.url()));
    await person.page.goto(`${origin}/${query}`);
    return person;
  }

  async function signIn(person: Person, address = `${person.name}@example.com`): Promise<Person> {
    await person.at('sign-in').click();
    await person.page.getByLabel('Account').fill(address);
    await person.page.getByRole('button', { name: 'Continue' }).click();
    return person;
  }

  /** Checks what the page shows now on a phone in dark mode. */
  async function fitsPhone(person: Person, screen: string): Promise<void> {
    const { page } = person;
    await page.setViewportSize(PHONE);
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await person.barriers(), screen).toEqual([]);
    const tooWide = await page.locator('html, dialog[open]').evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).length);
    expect(tooWide, screen).toBe(0);
    await page.setViewportSize(DESK);
    await page.emulateMedia({ colorScheme: 'light' });
  }

  async function newFeed(person: Person): Promise<string> {
    await person.at('subscribe').click();
    await person.at('feed-room').selectOption({ label: 'Harbour' });
    await person.at('add-feed').click();
    const address = await person.at('feed-address').inputValue();
    await fitsPhone(person, 'feeds');
    await person.page.keyboard.press('Escape');
    return address;
  }

  it('lets three colleagues in, whatever server their link names, and turns a stranger away', async () => {
    const eve = await visit('eve');
    await eve.at('sign-in').waitFor();
    await fitsPhone(eve, 'sign-in');
    await signIn(eve, 'eve@example.org');
    await eve.page.getByText('This account isn’t allowed').waitFor();
    await fitsPhone(eve, 'refused');
    expect((await eve.page.request.post(`${origin}/auth/token`)).status()).toBe(401);
    for (const path of ['/demo.html', '/%64emo-device.html'])
      expect((await eve.page.request.get(origin + path)).status()).toBe(404);
    await eve.page.context().close();

    ben = await signIn(await visit('ben', `?server=ws://127.0.0.1:${await freePort()}/sync&space=other&group`));
    await ben.page.getByText('as soon as an administrator adds them').waitFor();
    ann = await signIn(await visit('ann'));
    await ann.addStarterRooms();
    cleo = await signIn(await visit('cleo'));
    for (const person of [ben, cleo]) await person.lookAtTheDay();
    await ann.knows('Ben', 'Cleo');
    expect(await ann.at('people').locator('li').count()).toBe(3);
    expect(await ann.at('space').textContent()).toBe('Mill & Co');
    expect(await ben.at('add-room').or(ben.at('members')).count()).toBe(0);
    expect([...sockets].map((url) => new URL(url).host)).toEqual([new URL(origin).host]);
  });

  it('gives a room that two book offline to the first, and tells the other that theirs is smaller', async () => {
    for (const person of [ann, ben]) await person.goOffline();
    await ann.book({ title: 'All hands', room: 'Assembly', from: '09:00', to: '10:00' });
    await ben.book({ title: 'Training', room: 'Assembly', from: '09:00', to: '10:00', anyRoom: true });
    await ann.goOnline();
    await ann.inSync();
    await ben.goOnline();
    expect(await ben.isTold(1)).toMatchObject([{ text: expect.stringContaining('went to Ann. Orchard is smaller: it has 8 seats instead of 24.') }]);
    await ben.at('notice-dismiss').click();
  });

  it('lets a guest decline, but not cancel, even by calling the mutation', async () => {
    await ben.book({ title: 'Review', room: 'Harbour', from: '11:00', to: '12:00', invited: ['Ann', 'Cleo'], repeats: 'week' });
    const { id } = await cleo.seesBooking('Review', 'committed');
    await cleo.press('Review', 'Delete');
    await cleo.at('not-yours').waitFor();
    expect(await cleo.at('cancel-booking').or(cleo.at('edit-booking')).count()).toBe(0);
    await fitsPhone(cleo, 'decline');
    await cleo.at('decline').click();
    expect(await ben.isTold(1)).toMatchObject([{ headline: expect.stringMatching(/^Cleo has declined “Review” on Wed,? 16 Jun/) }]);
    await fitsPhone(ben, 'declined');
    await ben.at('notice-dismiss').click();

    const token = await (await cleo.page.request.post(`${origin}/auth/token`)).text();
    const replica = await openReplica({ app: calendar, storage: memory(), sync: [serverAt(`${origin.replace('http', 'ws')}/sync`, { token })] });
    const team = await replica.open('team-42');
    const people = await team.read((tx) => tx.booking.get(id)?.people ?? []);
    expect(await team.mutate.cancel({ id, people }).until('decided')).toMatchObject({ kind: 'rejected', code: 'not-organiser' });
    await replica.close({ discard: true });
    await ann.seesBooking('Review', 'committed');
  });

  it('extends a series', async () => {
    await ben.press('Review', 'Enter');
    await ben.at('extend-series').waitFor();
    await fitsPhone(ben, 'series');
    await ben.at('extend-series').click();
    expect(await ben.at('field-repeat').inputValue()).toBe('week');
    await ben.at('field-repeat').selectOption({ label: 'Every month on the last Wednesday' });
    await ben.at('field-times').fill('4');
    expect(await ben.at('dates').textContent()).toMatch(/^4 dates from Wed,? 25 Aug 2027 until Wed,? 24 Nov 2027$/);
    await fitsPhone(ben, 'extend');
    await ben.at('save-extension').click();
    await ben.inSync();
  });

  it('goes on over peers while the server is down, also with a meeting and after a reload', async () => {
    for (const person of [ann, ben, cleo]) {
      await person.at('nearby-switch').click();
      await person.page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
    }
    await ann.isConnectedWith('Ben', 'Cleo', 'office');
    await server.kill();
    await ben.book({ title: 'Lunch', room: 'Kiln', from: '12:00', to: '13:00', invited: ['Cleo'] });
    await cleo.seesBooking('Lunch', 'tentative');

    await cleo.page.reload();
    await cleo.lookAtTheDay();
    await cleo.book({ title: 'Focus', room: 'Kiln', from: '14:00', to: '15:00' });
    await ann.seesBooking('Focus', 'tentative');

    // Colleagues deliver these two, because their authors stay offline.
    for (const person of [ben, cleo]) await person.goOffline();
    await server.start();
    for (const title of ['Lunch', 'Focus']) await ann.seesBooking(title, 'committed');
    for (const person of [ben, cleo]) await person.goOnline();
    await cleo.meets('Lunch', 'Focus');
    for (const person of [ann, ben, cleo]) await person.inSync();
  });

  it('keeps the work of somebody whose sign-in has expired', async () => {
    await ben.goOffline();
    await ben.book({ title: 'Late', room: 'Orchard', from: '16:00', to: '17:00' });
    await ben.at('nearby-switch').click();
    await ben.page.context().clearCookies({ name: 'calendar-session' });
    await ben.goOnline();
    await ben.page.reload();
    await expect.poll(() => ben.at('sign-in-banner').textContent(), PATIENCE).toContain('1 change is kept here until you sign in again');
    await fitsPhone(ben, 'expired');
    await ben.at('sign-in').click();
    await ben.seesBooking('Late', 'committed');
  });

  it('gives a removed colleague nothing new from the server, the feed or peers', async () => {
    const feed = await newFeed(cleo);
    const events = Object.values(ical.sync.parseICS(await (await fetch(feed)).text())).filter((part) => part?.type === 'VEVENT');
    expect(events.map(({ start }) => start.toISOString()).sort().slice(-2)).toEqual(['2027-10-27T09:00:00.000Z', '2027-11-24T10:00:00.000Z']);

    await ann.at('members').click();
    // A feed's address has the ID by which the status of a recovery names its owner.
    const id = new URL(feed).pathname.split('/')[2] ?? '';
    const entry = ann.at('member').filter({ hasText: 'Cleo' });
    expect(await entry.textContent()).toContain(`ID ${id.slice(0, 6)}`);
    await ann.page.getByLabel('Remove: Cleo').click();
    await fitsPhone(ann, 'members');
    await ann.at('confirm-remove').click();
    await ann.page.locator('[data-role=removed][data-waiting=false]').waitFor();
    await ann.page.keyboard.press('Escape');
    await ann.book({ title: 'Secret', room: 'Harbour', from: '17:00', to: '18:00' });
    await ben.seesBooking('Secret', 'committed');

    await cleo.at('no-member').waitFor();
    await fitsPhone(cleo, 'removed');
    expect(await cleo.page.content()).not.toMatch(/Secret|Lunch|Orchard/);
    expect((await fetch(feed)).status).toBe(404);
    await expect.poll(() => ann.at('nearby').getAttribute('data-people'), PATIENCE).not.toContain('Cleo');
    await cleo.at('sign-in').click();
    await cleo.page.getByText('An administrator has removed you').waitFor();
  });

  it('warns of a revocation that has not been sent, and lets the next user work online', async () => {
    const fay = await signIn(await visit('fay'));
    const feed = await newFeed(fay);
    await fay.goOffline();
    await fay.at('subscribe').click();
    await fay.at('revoke-feed').click();
    await fay.page.keyboard.press('Escape');
    await fay.at('sign-out').click();
    await fay.at('still-subscribed').waitFor();
    expect(await fay.at('leave-dialog').textContent()).toContain('1 change by Fay');
    await fay.at('leave').click();

    await signIn(fay, 'gus@example.com');
    await fay.inSync();
    await fay.lookAtTheDay();
    await fay.seesBooking('Late', 'committed');
    await fay.at('sign-out').click();
    await signIn(fay);
    await fay.waiting(1);
    await fay.goOnline();
    await fay.inSync();
    expect((await fetch(feed)).status).toBe(404);
    await fay.page.context().close();
  });

  it('keeps "My meetings" in sight in an office with many rooms and people', async () => {
    const visitors = Array.from({ length: 12 }, () => new Visitor(origin));
    for (const [n, visitor] of visitors.entries()) await visitor.signIn(`visitor${n}@example.com`);
    const token = await (await ann.page.request.post(`${origin}/auth/token`)).text();
    const replica = await openReplica({ app: calendar, storage: memory(), sync: [serverAt(`${origin.replace('http', 'ws')}/sync`, { token })] });
    const team = await replica.open('team-42');
    for (let n = 0; n < 26; n++)
      await team.mutate.addRoom({ id: `${n}`, name: `Studio ${n}`, colour: '#2f74b5', capacity: 2 }).until('decided');
    await replica.close({ discard: true });

    await ann.page.getByRole('button', { name: 'Show all 30 rooms' }).waitFor();
    const heading = await ann.page.getByRole('heading', { name: 'My meetings' }).boundingBox();
    expect(heading?.y).toBeLessThan(DESK.height / 2);
    expect(await ann.at('people').locator('li').count()).toBe(6);
    await ann.at('all-people').click();
    await ann.knows('Visitor9');

    await ann.at('members').click();
    await ann.at('find-member').fill('VISITOR9@');
    expect(await ann.at('member').count()).toBe(1);
    await ann.page.keyboard.press('Escape');
  });

  it('signs out offline and in every tab, deletes the data, and then asks who signs in', async () => {
    const tab = await ben.page.context().newPage();
    await tab.goto(origin);
    await tab.getByTestId('board').waitFor();
    await ben.goOffline();
    await ben.page.context().setOffline(true);
    await ben.at('sign-out').click();
    await ben.at('leave-and-delete').click();
    for (const page of [ben.page, tab]) await page.getByTestId('sign-in-page').waitFor();
    expect(await ben.at('sign-in-problem').textContent()).toBe('');
    expect(await tab.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name))).toEqual([]);
    await ben.page.context().setOffline(false);
    expect((await tab.request.post(`${origin}/auth/token`)).status()).toBe(401);
    await signIn(ben, 'dan@example.com');
    await ann.knows('Dan');
    expect([...ann.errors, ...ben.errors, ...cleo.errors]).toEqual([]);
  });

  it('says that a sign-out keeps the calendar until a refused change has been read', async () => {
    const kim = await signIn(await visit('kim'));
    const slot = { room: 'Kiln', from: '07:00', to: '07:30' };
    await kim.lookAtTheDay();
    await kim.knows('Ann');
    await kim.goOffline();
    await kim.book({ title: 'Second', ...slot });
    await ann.lookAtTheDay();
    await ann.book({ title: 'First', ...slot });
    await ann.inSync();
    await kim.goOnline();
    await kim.inSync();
    await kim.at('sign-out').click();
    await expect.poll(() => kim.at('leave-dialog').textContent()).toContain('will stay in this browser');
    await kim.page.getByRole('button', { name: 'Stay', exact: true }).click();

    await kim.isTold(1);
    await kim.at('notice-dismiss').click();
    await kim.page.keyboard.press('Escape');
    await kim.at('sign-out').click();
    await kim.at('sign-in-page').waitFor();
    expect(await kim.page.evaluate(() => indexedDB.databases())).toEqual([]);
    await kim.page.context().close();
  });

  it('asks before a sign-out if the server does not answer, although the page is still online', async () => {
    const lea = await signIn(await visit('lea'));
    await lea.inSync();
    await server.whileFrozen(async () => {
      await lea.at('sign-out').click();
      expect(await lea.at('leave-dialog').textContent()).toContain('may have the only copy');
      await lea.page.getByRole('button', { name: 'Stay', exact: true }).click();
    });

    await lea.inSync();
    await lea.at('sign-out').click();
    await lea.at('sign-in-page').waitFor();
    expect(await lea.page.evaluate(() => indexedDB.databases())).toEqual([]);
    expect(lea.errors).toEqual([]);
    await lea.page.context().close();
  });

  it('asks before a sign-out deletes work that a restore has lost, and gets that work back', async () => {
    await server.operate('backup');
    const hal = await signIn(await visit('hal'));
    await hal.lookAtTheDay();
    await hal.book({ title: 'Audit', room: 'Kiln', from: '08:00', to: '09:00' });
    await hal.seesBooking('Audit', 'committed');
    await hal.inSync();

    await server.kill();
    await server.operate('restore');
    await hal.page.locator('[data-testid=sync-status][data-link=offline]').waitFor();
    await hal.at('sign-out').click();
    await expect.poll(() => hal.at('leave-dialog').textContent()).toContain('may have the only copy');
    await fitsPhone(hal, 'only copy');
    await hal.page.getByRole('button', { name: 'Stay', exact: true }).click();

    // Hal is connected again, but the backup doesn't know him.
    await server.start();
    await hal.page.getByText('You are no longer a member').filter({ visible: true }).waitFor();
    await hal.at('sign-out').click();
    await hal.page.getByRole('button', { name: 'Keep and sign out' }).click();
    await hal.at('sign-in-page').waitFor();
    await signIn(hal);

    const ivy = await signIn(await visit('ivy'));
    await ivy.lookAtTheDay();
    await ivy.seesBooking('Audit', 'committed');
    expect(hal.errors).toEqual([]);
  });

  it('has an office program that says so if the server refuses its token', async () => {
    const other = await newOffice('other office');
    await other.start(/The server refuses the token/);
    await other.kill();
  });
});
