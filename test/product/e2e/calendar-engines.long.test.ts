/** Two people use the calendar, one of them offline, in each browser engine. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, onTestFinished, test } from 'vitest';
import { buildCalendarPage } from './calendar-page.js';
import { ENGINES, SCENE_MS } from './engines/engines.js';
import type { Engine, Tab } from './engines/tab.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const DAY = '2027-06-16';

let folder: string;
let pages: PageServer;
let server: SyncServer;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'oxbow-calendar-'));
  await buildCalendarPage(join(folder, 'page'));
  server = new SyncServer({ port: await freePort(), data: join(folder, 'data') });
  await server.start();
  pages = await PageServer.start(join(folder, 'page'), '--server', server.url);
});
afterAll(async () => {
  await pages?.stop();
  await server?.kill();
  await rm(folder, { recursive: true, force: true, maxRetries: 10 });
});

/** A person who uses the calendar in a browser of their own. */
class Visitor {
  readonly #tab: Tab;

  private constructor(tab: Tab) {
    this.#tab = tab;
  }

  static async arrive(engine: Engine, name: string): Promise<Visitor> {
    const profile = await engine.launch(join(folder, engine.name, name));
    onTestFinished(() => profile.close());
    const visitor = new Visitor(await profile.open(`${pages.url}?space=in-${engine.name}`));
    await visitor.fill('name', name);
    await visitor.click('enter');
    return visitor;
  }

  async lookAtTheDay(): Promise<void> {
    await this.click('view-day');
    await this.fill('go-to-date', DAY);
  }

  async book(title: string, room: string): Promise<void> {
    await this.click('new-booking');
    const fields = {
      'field-title': title, 'field-room': room, 'field-date': DAY, 'field-from': '09:00', 'field-to': '10:00',
    };
    for (const [field, value] of Object.entries(fields)) await this.fill(field, value);
    await this.click('any-room');
    await this.click('save-booking');
    await this.#tab.until(() => document.querySelector('[data-testid=booking-dialog]') === null);
  }

  /** Waits until the first element with this test id has this value in its attribute. */
  shows(testId: string, attribute: string, value: string): Promise<void> {
    return this.#tab.until(
      ([id, name, wanted]) => document.querySelector(`[data-testid=${id}]`)?.getAttribute(name) === wanted,
      [testId, attribute, value] as const,
    );
  }

  /** Waits until the board shows exactly these bookings, each with its stage. */
  sees(bookings: readonly string[]): Promise<void> {
    return this.#tab.until((wanted) => {
      const shown = [...document.querySelectorAll('[data-testid=booking]')]
        .map((card) => `${card.getAttribute('data-title')}: ${card.getAttribute('data-stage')}`);
      return shown.sort().join() === wanted.join();
    }, bookings);
  }

  async click(testId: string): Promise<void> {
    await this.#wait(testId);
    await this.#tab.evaluate((id) => document.querySelector<HTMLElement>(`[data-testid=${id}]`)?.click(), testId);
  }

  async fill(testId: string, text: string): Promise<void> {
    await this.#wait(testId);
    await this.#tab.evaluate(([id, value]) => {
      const field = document.querySelector(`[data-testid=${id}]`);
      // React replaces the field's `value` property, and does not notice values that are set
      // through its own. So use the original property.
      const own = Object.getOwnPropertyDescriptor(Object.getPrototypeOf(field), 'value');
      own?.set?.call(field, value);
      for (const type of ['input', 'change']) field?.dispatchEvent(new Event(type, { bubbles: true }));
    }, [testId, text] as const);
  }

  #wait(testId: string): Promise<void> {
    return this.#tab.until((id) => document.querySelector(`[data-testid=${id}]:not(:disabled)`), testId);
  }
}

for (const engine of ENGINES) {
  test.runIf(engine.isHere)(`in ${engine.name}, a booking made offline shows at once, and is refused later if another person was faster`, async () => {
    const ann = await Visitor.arrive(engine, 'ann');
    await ann.click('starter-rooms');
    const bob = await Visitor.arrive(engine, 'bob');
    for (const person of [ann, bob]) await person.lookAtTheDay();
    await ann.click('offline-switch');
    await ann.shows('sync-status', 'data-link', 'offline');
    await ann.book('Planning', 'room-harbour');
    await ann.book('Review', 'room-kiln');
    await ann.sees(['Planning: tentative', 'Review: tentative']);
    await bob.book('Sync', 'room-harbour');
    await bob.sees(['Sync: committed']);
    await ann.click('offline-switch');
    await ann.shows('bell', 'data-count', '1');
    for (const person of [ann, bob]) await person.sees(['Review: committed', 'Sync: committed']);
  }, SCENE_MS);
}
