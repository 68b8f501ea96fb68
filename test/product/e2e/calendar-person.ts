/**
 * One person who uses the calendar in their own browser. The methods say what the person does and
 * sees. They find elements by the page's test ids.
 */
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import type { BrowserContext, Locator, Page } from 'playwright-core';
import { expect, vi } from 'vitest';

export interface Place {
  /** The name of the room, as the form shows it. */
  readonly room: string;
  /** A time such as `09:00`, on the day of the test. */
  readonly from: string;
}

export interface Wanted extends Place {
  readonly title: string;
  readonly to: string;
  readonly orElse?: readonly Place[];
  /** True leaves "Any free room" ticked, as the form has it at first. Default: it is unticked. */
  readonly anyRoom?: boolean;
  /** The names of the people who are invited. */
  readonly invited?: readonly string[];
  /** If set, the booking repeats every day or every week, ten times. */
  readonly repeats?: 'day' | 'week';
  readonly isPrivate?: boolean;
}

/** A booking as the board shows it. */
export interface Seen {
  readonly id: string;
  readonly title: string;
  readonly room: string;
  readonly start: number;
  readonly end: number;
  readonly stage: string;
}

export interface Told {
  readonly kind: string;
  readonly headline: string;
  readonly text: string;
}

const axeFile = createRequire(import.meta.url).resolve('axe-core/axe.min.js');

interface Barrier {
  readonly id: string;
  readonly nodes: readonly { readonly target: readonly unknown[] }[];
}

/** A test fails if a change does not reach another person's screen within this time. */
const PATIENCE_MS = 30_000;

/** Matches days of June 2027, with or without the comma that some versions of Chromium write. */
export const days = (text: string): unknown => expect.stringMatching(
  new RegExp(`^${text.replaceAll(/(\w+) (\d+ Jun)/g, '$1,? $2 2027')}$`));

export class Person {
  readonly name: string;
  readonly page: Page;
  readonly errors: string[] = [];
  readonly #day: string;

  /**
   * Use this for a person who has entered their name in this browser before. `day` has the form
   * YYYY-MM-DD.
   */
  constructor(name: string, page: Page, day: string) {
    this.name = name;
    this.page = page;
    this.#day = day;
    page.on('pageerror', (error) => this.errors.push(error.message));
  }

  /** Opens the calendar for the first time and enters the name. `day` has the form YYYY-MM-DD. */
  static async arrive(
    context: BrowserContext,
    name: string,
    options: { url: string; day: string },
  ): Promise<Person> {
    const person = new Person(name, await context.newPage(), options.day);
    await person.page.goto(options.url);
    await person.at('name').fill(name);
    await person.at('enter').click();
    await person.at('space').waitFor();
    return person;
  }

  at(testId: string): Locator {
    return this.page.getByTestId(testId);
  }

  async addStarterRooms(): Promise<void> {
    await this.at('starter-rooms').click();
    await this.lookAtTheDay();
  }

  async lookAtTheDay(): Promise<void> {
    await this.at('board').waitFor();
    await this.at('view-day').click();
    await this.at('go-to-date').fill(this.#day);
  }

  async goOffline(): Promise<void> {
    await this.at('offline-switch').click();
    await this.#status('link', 'offline');
  }

  async goOnline(): Promise<void> {
    await this.at('offline-switch').click();
    await expect.poll(() => this.at('offline-switch').getAttribute('aria-checked')).toBe('false');
  }

  /** Waits until the page is connected and no change is waiting. */
  async inSync(): Promise<void> {
    await this.#status('link', 'online');
    await this.#status('waiting', '0');
  }

  /**
   * Waits until the devices of exactly these people are connected with this one directly. On a busy
   * machine, the first attempts may fail.
   */
  async isConnectedWith(...names: readonly string[]): Promise<void> {
    await expect
      .poll(() => this.at('nearby').getAttribute('data-people'), { timeout: 3 * PATIENCE_MS })
      .toBe(names.join(' '));
  }

  /** Waits until the devices of others accept this one. */
  async isAccepted(): Promise<void> {
    await expect
      .poll(() => this.at('nearby').getAttribute('data-accepted'), { timeout: PATIENCE_MS })
      .toBe('true');
  }

  async waiting(count: number): Promise<void> {
    await this.#status('waiting', String(count));
  }

  async book(wanted: Wanted): Promise<void> {
    const { title, room, from, to, orElse = [], invited = [], repeats, anyRoom = false } = wanted;
    // A page in the background draws rarely, and each step waits for that.
    await this.page.bringToFront();
    await this.at('new-booking').click();
    const dialog = this.at('booking-dialog');
    await dialog.getByTestId('field-title').fill(title);
    await dialog
      .getByTestId('field-room')
      .first()
      .selectOption({ label: await this.#roomLabel(room) });
    await dialog.getByTestId('field-date').fill(this.#day);
    await dialog.getByTestId('field-from').fill(from);
    await dialog.getByTestId('field-to').fill(to);
    if (wanted.isPrivate) await dialog.getByTestId('field-private').check();
    if (!anyRoom) await dialog.getByTestId('any-room').uncheck();
    if (repeats !== undefined) await dialog.getByTestId('field-repeat').selectOption(repeats);
    for (const name of invited) await dialog.getByLabel(name, { exact: true }).check();
    for (const [index, place] of orElse.entries()) {
      await dialog.getByTestId('add-time-wish').click();
      const wish = dialog.getByTestId('wish').nth(index);
      await wish
        .getByTestId('field-room')
        .selectOption({ label: await this.#roomLabel(place.room) });
      await wish.locator('input[type=date]').fill(this.#day);
      await wish.locator('input[type=time]').fill(place.from);
    }
    await dialog.getByTestId('save-booking').click();
    await dialog.waitFor({ state: 'detached' });
  }

  /** Drags a booking with the mouse, straight down or up in its column. */
  async drag(title: string, { hours }: { readonly hours: number }): Promise<void> {
    // The card is replaced when the booking is committed, so wait for that first.
    const data = await this.seesBooking(title, 'committed');
    const card = this.#card(title);
    await card.scrollIntoViewIfNeeded();
    const box = await card.boundingBox();
    if (box === null) throw new Error(`“${title}” is not to be seen.`);
    const pixelsPerHour = box.height / ((data.end - data.start) / 3_600_000);
    const [x, y] = [box.x + box.width / 2, box.y + 8];
    await this.page.mouse.move(x, y);
    await this.page.mouse.down();
    await this.page.mouse.move(x, y + 12, { steps: 3 });
    // The card is slightly lower than its hours, because its border and margin take some space.
    await this.page.mouse.move(x, y + hours * (pixelsPerHour + 1), { steps: 10 });
    await this.page.mouse.up();
  }

  /** Presses a key while the booking has the focus. */
  async press(title: string, key: string): Promise<void> {
    const card = this.#card(title);
    await card.focus();
    await card.press(key);
  }

  /** Opens the form of a booking, by way of its details. */
  async edit(title: string): Promise<void> {
    await this.press(title, 'Enter');
    await this.at('edit-booking').press('Enter');
  }

  /** The bookings on the board, sorted by room, time and title. */
  async sees(): Promise<Seen[]> {
    const found = await this.at('booking').evaluateAll((cards) =>
      cards.map((card) => {
        // reason: the page's bookings are HTML elements with data attributes.
        const {
          bookingId = '',
          title = '',
          room = '',
          start,
          end,
          stage = '',
        } = (card as HTMLElement).dataset;
        return { id: bookingId, title, room, start: Number(start), end: Number(end), stage };
      }),
    );
    const order = (seen: Seen): string =>
      `${seen.room} ${String(seen.start).padStart(16, '0')} ${seen.title}`;
    return found.sort((a, b) => (order(a) < order(b) ? -1 : 1));
  }

  /** Waits until the board shows a booking with this title at this stage. */
  async seesBooking(title: string, stage: 'tentative' | 'committed'): Promise<Seen> {
    const find = async (): Promise<Seen | undefined> =>
      (await this.sees()).find((s) => s.title === title);
    await expect.poll(async () => (await find())?.stage, { timeout: PATIENCE_MS }).toBe(stage);
    const seen = await find();
    if (seen === undefined) throw new Error(`“${title}” came and went.`);
    return seen;
  }

  /** Waits until both boards show the same bookings. Either of them may be the one that lags. */
  async seesTheSameAs(other: Person): Promise<void> {
    await vi.waitFor(async () => expect(await this.sees()).toEqual(await other.sees()), PATIENCE_MS);
  }

  /** Waits until these people are in the calendar, so that they can be invited. */
  async knows(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.at('people').getByTitle(name, { exact: true }).waitFor();
  }

  /** Waits until the person's own calendar lists exactly these meetings. */
  async meets(...titles: readonly string[]): Promise<void> {
    const read = (): Promise<(string | null)[]> => this.at('my-meetings').locator('li')
      .evaluateAll((items) => items.map((item) => item.getAttribute('data-title')));
    await expect
      .poll(read, { timeout: PATIENCE_MS, message: `${this.name}: own meetings` })
      .toEqual(titles);
  }

  /** Opens a booking and changes who is invited. */
  async reinvite(title: string, names: Readonly<Record<string, boolean>>): Promise<void> {
    await this.edit(title);
    const dialog = this.at('booking-dialog');
    for (const [name, isInvited] of Object.entries(names))
      await dialog.getByLabel(name, { exact: true }).setChecked(isInvited);
    await dialog.getByTestId('save-booking').click();
    await dialog.waitFor({ state: 'detached' });
  }

  /** Opens the agenda of a booking. Its editor then has the focus. */
  async openAgenda(title: string): Promise<void> {
    await this.press(title, 'Enter');
    await this.at('open-agenda').press('Enter');
    await this.at('agenda-text').focus();
  }

  /** Waits until the open agenda has exactly these blocks, such as `h3 Goals`. */
  async readsAgenda(...blocks: readonly string[]): Promise<void> {
    const read = (): Promise<string[]> => this.at('agenda-text').evaluate((editor) =>
      [...editor.children].map((block) => {
        const copy = document.importNode(block, true);
        for (const cursor of copy.querySelectorAll('.oxbow-cursor')) cursor.remove();
        return `${block.localName} ${copy.textContent}`;
      }));
    await expect.poll(read, { timeout: PATIENCE_MS, message: `${this.name}: agenda` }).toEqual(blocks);
  }

  /** Waits until the list of notices has this length. */
  async isTold(count: number): Promise<Told[]> {
    await expect
      .poll(() => this.at('bell').getAttribute('data-count'), { timeout: PATIENCE_MS })
      .toBe(String(count));
    if (count === 0) return [];
    if (!(await this.at('notices').isVisible())) await this.at('bell').click();
    const told = await this.at('notice').evaluateAll((items) =>
      items.map((item) => ({
        kind: item.getAttribute('data-kind') ?? '',
        headline: item.querySelector('h3')?.textContent ?? '',
        text: item.querySelector('p')?.textContent ?? '',
      })),
    );
    return told;
  }

  /** All that the calendar keeps in this browser's databases, with bytes read as text. */
  stored(): Promise<string> {
    return this.page.evaluate(async () => {
      const resultOf = <T>(request: IDBRequest<T>) => new Promise<T>((resolve, reject) => {
        request.onsuccess = () => resolve(request.result);
        request.onerror = () => reject(request.error);
      });
      const records: unknown[] = [];
      for (const { name = '' } of await indexedDB.databases()) {
        const database = await resultOf(indexedDB.open(name));
        for (const store of Array.from(database.objectStoreNames))
          records.push(await resultOf(database.transaction(store).objectStore(store).getAll()));
        database.close();
      }
      return JSON.stringify(records, (_, value: unknown) =>
        (value instanceof Uint8Array || value instanceof ArrayBuffer ? new TextDecoder().decode(value) : value));
    });
  }

  #card(title: string): Locator {
    return this.page.locator(`[data-testid=booking][data-title="${title}"]`);
  }

  async #roomLabel(name: string): Promise<string> {
    const labels = await this.at('booking-dialog')
      .getByTestId('field-room')
      .first()
      .locator('option')
      .allTextContents();
    const label = labels.find((text) => text.startsWith(`${name} (`));
    if (label === undefined)
      throw new Error(`There is no room ${name} among ${labels.join(', ')}.`);
    return label;
  }

  async #status(attribute: 'link' | 'waiting', value: string): Promise<void> {
    const read = (): Promise<string | null> =>
      this.at('sync-status').getAttribute(`data-${attribute}`);
    await expect
      .poll(read, { timeout: PATIENCE_MS, message: `${this.name}: ${attribute}` })
      .toBe(value);
  }

  /**
   * The accessibility problems that axe finds, and where. Animations are off, because colours in
   * the middle of a fade would be reported.
   */
  async barriers(): Promise<string[]> {
    await this.page.emulateMedia({ reducedMotion: 'reduce' });
    await this.page.evaluate(await readFile(axeFile, 'utf8'));
    const found = await this.page.evaluate<readonly Barrier[]>(
      `axe.run(document, { resultTypes: ['violations'] }).then((result) => result.violations)`,
    );
    return found.map(({ id, nodes }) => `${id}: ${nodes.map((n) => n.target.join(' ')).join(', ')}`);
  }
}
