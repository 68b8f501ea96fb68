/**
 * People share a calendar without any sync server. Each has a real browser profile, and the page
 * comes from static files. A page that is loaded anew has lost its links: that is how they part.
 */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { memory, openReplica, server as serverAt } from '@oxbow/sdk/node';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { calendar } from '../../../packages/examples/calendar/src/app.js';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { allowConnections, chromiumFor, launchConnectable } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('a calendar without a server');
const DAY = '2027-06-16';
const PHONE = { viewport: { width: 390, height: 800 }, hasTouch: true, isMobile: true };
const PATIENCE = { timeout: 90_000 };
const TEST_MS = 600_000;
/** For each part of the code, a text that only this part has. */
const PARTS = { group: 'Do this on the primary.', server: 'This primary does not commit now.' };

const harbourAt = (hour: number) => ({ room: 'Harbour', from: `${hour}:00`, to: `${hour + 1}:00` });

/** A person with the things that people do in a calendar without a server. */
class Member extends Person {
  /** The page ignores a quick second click at one place, unless a key was pressed in between. */
  async push(testId: string): Promise<void> {
    await this.page.keyboard.press('Shift');
    await this.at(testId).click();
  }

  /** Presses a button of the sidebar, which a phone hides behind its menu. */
  async choose(testId: string): Promise<void> {
    await this.page.bringToFront();
    await this.at('group').waitFor({ state: 'attached' });
    if (await this.at('menu').isVisible()) await this.push('menu');
    await this.push(testId);
  }

  async manage(testId: string): Promise<void> {
    await this.choose('group-members');
    await this.push(testId);
  }

  /** Returns the link of the invitation. The dialog stays open for the answer. */
  async invite(name: string): Promise<string> {
    await this.manage('group-invite');
    await this.at('invite-name').fill(name);
    await this.push('group-confirm');
    return this.at('nearby-shown').inputValue();
  }

  async paste(link: string): Promise<void> {
    await this.at('nearby-entered').fill(link);
    await this.push('nearby-next');
  }

  /** Gives the open dialog the answer that `other` shows, and closes it when they are connected. */
  async takeAnswerOf(other: Member): Promise<void> {
    await expect.poll(() => other.at('nearby-shown').inputValue(), PATIENCE).toMatch(/#near=[aj],/);
    await this.paste(await other.at('nearby-shown').inputValue());
    await this.at('nearby-met').waitFor(PATIENCE);
    await this.closeDialog();
  }

  async connectWith(other: Member): Promise<void> {
    await Promise.all([other.choose('nearby-connect'), this.choose('nearby-connect')]);
    await other.at('nearby-shown').waitFor();
    await other.paste(await this.at('nearby-shown').inputValue());
    await this.takeAnswerOf(other);
    await other.closeDialog();
  }

  async closeDialog(): Promise<void> {
    await this.page.locator('dialog[open]').waitFor();
    await this.page.keyboard.press('Escape');
    await this.page.locator('dialog').waitFor({ state: 'detached' });
  }

  async nameDeputy(name: string): Promise<void> {
    await this.choose('group-members');
    await this.page.getByLabel(`Allow to step in: ${name}`).press('Enter');
    await this.shows('deputy', name);
    await this.closeDialog();
  }

  /** Waits until no connected device counts the former primary as reached any more. */
  async takeOver(): Promise<void> {
    await this.manage('group-take-over');
    await expect.poll(async () => {
      if (await this.at('group').getAttribute('data-role') === 'primary') return 'primary';
      // The dialog closes at any moment when an earlier attempt succeeds.
      await this.page.evaluate(() => document.querySelector<HTMLElement>('[data-testid=group-confirm]')?.click());
      return this.at('group-problem').allTextContents();
    }, { ...PATIENCE, interval: 1_000 }).toBe('primary');
  }

  async shows(what: 'role' | 'primary' | 'deputy', value: string): Promise<void> {
    const read = (): Promise<string | null> => this.at('group').getAttribute(`data-${what}`);
    await expect.poll(read, { ...PATIENCE, message: `${this.name}: ${what}` }).toBe(value);
  }

  async isRefused(words: string): Promise<void> {
    const problems = this.page.locator('[data-testid=group-problem], [data-testid=nearby-problem]');
    await expect.poll(async () => (await problems.allTextContents()).join(), PATIENCE).toContain(words);
  }

  async seesOnly(...bookings: readonly string[]): Promise<void> {
    const read = async (): Promise<string[]> => (await this.sees()).map(({ title, stage }) => `${title}: ${stage}`);
    await expect.poll(read, { ...PATIENCE, message: this.name }).toEqual(bookings);
  }

  async part(): Promise<void> {
    await this.page.reload();
    await this.at('board').waitFor();
  }
}

/** Returns a function that says which of the optional parts the page has loaded since. */
function partsIn(page: Page): () => Promise<string[]> {
  const urls = new Set<string>();
  page.on('request', (request) => urls.add(request.url()));
  return async () => {
    const scripts = [...urls].filter((url) => url.endsWith('.js'));
    const code = (await Promise.all(scripts.map(async (url) => (await fetch(url)).text()))).join();
    return Object.entries(PARTS).flatMap(([part, text]) => (code.includes(text) ? [part] : []));
  };
}

describe.runIf(chromium !== undefined)('a calendar without a server', () => {
  let folder: string;
  let pages: PageServer;
  let browser: Browser;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-group-'));
    await buildCalendarPage(join(folder, 'page'));
    // Nothing listens there. It keeps the ordinary calendar away from the default port.
    pages = await PageServer.start(join(folder, 'page'), '--server', `ws://127.0.0.1:${await freePort()}/sync`);
    browser = await launchConnectable(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.stop();
    await rm(folder, { recursive: true, force: true });
  });

  async function newPage(options: BrowserContextOptions = {}): Promise<Page> {
    const context = await newPinnedContext(browser, {
      viewport: { width: 1000, height: 760 }, locale: 'en-GB', serviceWorkers: 'block',
      reducedMotion: 'reduce', ...options,
    });
    onTestFinished(() => context.close());
    context.setDefaultTimeout(PATIENCE.timeout);
    await allowConnections(context);
    // Without a graphics card, the blur behind dialogs takes most of the processor.
    await context.addInitScript(() => {
      const sheet = new CSSStyleSheet();
      sheet.replaceSync('::backdrop { backdrop-filter: none !important; }');
      document.adoptedStyleSheets = [sheet];
    });
    return context.newPage();
  }

  async function found(name: string, page: Page): Promise<Member> {
    const person = new Member(name, page, DAY);
    await page.goto(pages.url);
    await person.at('without-server').click();
    await person.at('group-title').fill('Boat club');
    await person.at('name').fill(name);
    await person.push('group-found');
    await person.addStarterRooms();
    return person;
  }

  async function admit(primary: Member, name: string, page: Page): Promise<Member> {
    const person = new Member(name, page, DAY);
    await page.goto(await primary.invite(name));
    await primary.takeAnswerOf(person);
    await person.lookAtTheDay();
    return person;
  }

  it('books no room twice and loses no update, through a take-over and a move to a server', async () => {
    const sockets: string[] = [];
    const watched = async (): Promise<Page> => (await newPage()).on('websocket', (socket) => sockets.push(socket.url()));
    const ann = await found('Ann', await watched());
    const bob = await admit(ann, 'Bob', await watched());
    const cleo = await admit(ann, 'Cleo', await watched());
    const all = [ann, bob, cleo];
    await ann.nameDeputy('Bob');
    for (const person of all) await person.shows('deputy', 'Bob');

    // Two book the same room while they are apart. Cleo is first, but Bob meets the primary first.
    await Promise.all([bob.part(), cleo.part()]);
    await cleo.book({ title: 'Choir', ...harbourAt(10) });
    await bob.book({ title: 'Board', ...harbourAt(10) });
    await cleo.seesOnly('Choir: tentative');
    await bob.seesOnly('Board: tentative');
    await ann.connectWith(bob);
    await bob.seesOnly('Board: committed');
    await ann.connectWith(cleo);
    for (const person of all) await person.seesOnly('Board: committed');
    await bob.isConnectedWith('Ann', 'Cleo');

    // The primary commits a booking that nobody else gets, and is closed.
    const address = ann.page.url();
    await ann.part();
    await ann.book({ title: 'Alone', ...harbourAt(12) });
    await ann.seesOnly('Board: committed', 'Alone: committed');
    await ann.page.goto('about:blank');
    await cleo.book({ title: 'Lunch', ...harbourAt(12) });
    await bob.seesOnly('Board: committed', 'Lunch: tentative');
    await bob.takeOver();
    await cleo.shows('primary', 'Bob');
    await cleo.seesOnly('Board: committed', 'Lunch: committed');

    // The old primary returns. It learns of its successor from a member, and steps down.
    await ann.page.goto(address);
    await ann.lookAtTheDay();
    await ann.shows('role', 'primary');
    await ann.connectWith(cleo);
    await ann.shows('role', 'member');
    await ann.shows('primary', 'Bob');
    for (const person of all) await person.seesOnly('Board: committed', 'Lunch: committed');
    await ann.book({ title: 'Back', ...harbourAt(14) });
    const final = ['Board: committed', 'Lunch: committed', 'Back: committed'];
    for (const person of all) await person.seesOnly(...final);
    expect(sockets).toEqual([]);

    // The calendar moves to a server. One booking is made in between, and all three carry it.
    await bob.manage('group-move');
    const [saved] = await Promise.all([bob.page.waitForEvent('download'), bob.push('move-export')]);
    const file = join(folder, saved.suggestedFilename());
    await saved.saveAs(file);
    await cleo.book({ title: 'Late', ...harbourAt(16) });
    for (const person of all) await person.seesOnly(...final, 'Late: tentative');
    const admin = ['--admin-token-file', join(folder, 'token')];
    await writeFile(join(folder, 'token'), crypto.randomUUID(), { mode: 0o600 });
    const port = await freePort();
    const server = new SyncServer({ port, data: join(folder, 'data'), flags: admin });
    onTestFinished(() => server.kill());
    await server.start();
    await bob.at('move-address').fill(server.url);
    await bob.push('group-confirm');
    await bob.isRefused('does not have the calendar yet');
    await bob.closeDialog();
    await promisify(execFile)(process.execPath, [
      'packages/server/bin/oxbow.js', 'space', 'import', file, '--url', `http://127.0.0.1:${port}`, ...admin,
    ]);
    const auditor = await openReplica({ app: calendar, storage: memory(), sync: [serverAt(server.url, { token: 'dev:auditor' })] });
    onTestFinished(() => auditor.close({ discard: true }));
    const team = await auditor.open(new URL(address).searchParams.get('space') ?? '');
    const booked = (): Promise<string[]> => team.read((tx) =>
      tx.booking.index('byStart').all().map(({ title, by }) => `${title} by ${by}`), { timeoutMs: PATIENCE.timeout });
    expect(await booked()).toEqual(['Board by Bob', 'Lunch by Cleo', 'Back by Ann']);
    const imported = team.health.csn;
    const move = async (person: Member): Promise<void> => {
      await person.manage('group-move');
      await person.at('move-address').fill(server.url);
      await Promise.all([person.page.waitForEvent('load'), person.push('group-confirm')]);
      await person.inSync();
    };
    // Ann races with Cleo, and Bob still carries Cleo's booking when the server has it already.
    await Promise.all([move(ann), move(cleo)]);
    await move(bob);
    for (const person of all) await person.seesOnly(...final, 'Late: committed');
    expect(await booked()).toEqual(['Board by Bob', 'Lunch by Cleo', 'Back by Ann', 'Late by Cleo']);
    // An update that came again would be refused as a commit of its own, and no board shows that.
    // The server makes a commit without a user if a device asks for the rows after Cleo's arrived.
    const commits = team[INSIDES].parts.replica.insides.state.kept.since(imported).map(({ entry }) => entry);
    expect(commits.flatMap(({ user }) => user ?? [])).toEqual(['Cleo']);

    // The two other updates are in the conflicts of their authors.
    expect(await cleo.isTold(1)).toMatchObject([{ kind: 'refused', headline: expect.stringContaining('Choir') }]);
    expect(await ann.isTold(1)).toMatchObject([{
      headline: expect.stringContaining('Alone'), text: expect.stringContaining('Do it again'),
    }]);
    await bob.isTold(0);
    expect(all.flatMap(({ errors }) => errors)).toEqual([]);
  }, TEST_MS);

  it('tells a removed member so, also after a reload, and lets them book again only after a new invitation', async () => {
    const ann = await found('Ann', await newPage());
    const bob = await admit(ann, 'Bob', await newPage(PHONE));
    const remove = async (): Promise<void> => {
      await ann.choose('group-members');
      await ann.page.getByLabel('Remove Bob').press('Enter');
      await ann.push('group-confirm');
      await ann.at('remove-dialog').waitFor({ state: 'detached' });
      await ann.closeDialog();
      await bob.at('group-removed').waitFor();
    };
    await remove();
    await bob.page.reload();
    expect(await bob.at('group-removed').innerText()).toContain('ask Ann for a new invitation');
    expect([await bob.at('board').count(), await bob.barriers()]).toEqual([0, []]);

    await ann.book({ title: 'Meanwhile', ...harbourAt(10) });
    const link = await ann.invite('Bob');
    await bob.push('group-scan');
    await bob.paste(link);
    await ann.takeAnswerOf(bob);
    await bob.lookAtTheDay();
    await bob.seesOnly('Meanwhile: committed');
    await bob.part();

    await ann.connectWith(bob);
    await remove();
    await bob.push('group-clear');
    await bob.push('group-confirm');
    await bob.at('group-start').waitFor();
    expect(await bob.at('group-known').count()).toBe(0);
    expect([ann, bob].flatMap(({ errors }) => errors)).toEqual([]);
  }, TEST_MS);

  it('refuses a used invitation, ends a split, and asks before a phone deletes the only copy of a booking', async () => {
    const ann = await found('Ann', await newPage());
    const bob = new Member('Bob', await newPage(PHONE), DAY);
    const loaded = partsIn(bob.page);
    await bob.page.goto(pages.url);
    await bob.at('name').fill('Bob');
    await bob.at('enter').click();
    await bob.at('no-rooms').waitFor();
    expect(await loaded()).toEqual([]);
    const link = await ann.invite('Bob');
    await bob.page.goto(link.slice(0, link.indexOf('#near=') + 20));
    await bob.isRefused('copy the whole link');
    await bob.paste(link);
    await expect.poll(() => bob.at('nearby-shown').inputValue(), PATIENCE).toContain('#near=j,');
    expect(await bob.barriers()).toEqual([]);
    const answer = await bob.at('nearby-shown').inputValue();
    await ann.takeAnswerOf(bob);
    await bob.lookAtTheDay();
    expect(await loaded()).toEqual(['group']);
    await ann.choose('nearby-connect');
    await ann.paste(answer);
    await ann.isRefused('has already been used');
    await ann.closeDialog();

    // Ann changes the roles while Bob takes over, so neither side descends from the other.
    const cleo = await admit(ann, 'Cleo', await newPage());
    await ann.nameDeputy('Bob');
    await bob.shows('role', 'deputy');
    await bob.manage('group-take-over');
    await bob.push('group-confirm');
    await bob.isRefused('confirms the bookings is still connected');
    await bob.part();
    await ann.nameDeputy('Cleo');
    await bob.takeOver();
    expect(await loaded()).toEqual(['group', 'server']);
    await ann.connectWith(bob);
    for (const person of [bob, ann]) await person.page.getByRole('button', { name: 'Choose one device' }).press('Enter');
    expect(await bob.barriers()).toEqual([]);
    await bob.closeDialog();
    await ann.push('group-confirm');
    await bob.shows('primary', 'Ann');
    await ann.book({ title: 'Agreed', ...harbourAt(12) });
    for (const person of [bob, cleo]) await person.seesOnly('Agreed: committed');
    expect(await ann.at('group-banner').count()).toBe(0);
    for (const person of [cleo, ann]) await person.openAgenda('Agreed');
    await ann.page.keyboard.type('Songs.');
    await cleo.readsAgenda('p Songs.');
    await cleo.page.keyboard.press('Escape');

    await ann.page.close();
    await cleo.part();
    await bob.page.locator('.fab').press('Enter');
    await bob.at('field-title').fill('Only here');
    await bob.push('save-booking');
    const onlyHere = (): Promise<string | null> => bob.at('only-here').textContent();
    await bob.manage('group-clear');
    await expect.poll(onlyHere, PATIENCE).toContain('1 change is only on this device');
    await bob.closeDialog();
    await cleo.connectWith(bob);
    await cleo.seesBooking('Only here', 'tentative');
    await bob.manage('group-clear');
    await expect.poll(onlyHere, PATIENCE).toBe('Every change has a copy on another device. This was checked with Cleo.');
    await bob.push('group-confirm');
    await bob.at('group-start').waitFor();
    expect(await bob.at('group-known').count()).toBe(0);
    // Only the ordinary calendar is left, which Bob opened first.
    const databases = await bob.page.evaluate(() => indexedDB.databases());
    expect(databases.map(({ name }) => name).sort()).toEqual(['oxbow/calendar-Bob', 'oxbow/calendar-Bob keys']);
    expect([ann, bob, cleo].flatMap(({ errors }) => errors)).toEqual([]);
  }, TEST_MS);
});
