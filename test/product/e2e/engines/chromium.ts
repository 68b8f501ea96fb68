/** Controls Chromium through Playwright. */
import type { BrowserContext, Page } from 'playwright-core';
import type { Backend } from '../backends.js';
import { flagsFor, launchProfile } from '../browser.js';
import { OwnProcess } from './own-process.js';
import { Tab, type Profile } from './tab.js';

export async function launchChromium(
  program: string, folder: string, backend: Backend,
): Promise<Profile> {
  return new ChromiumProfile(await launchProfile(program, folder, { keepsPages: true, backend }));
}

export async function showChromium(
  program: string, folder: string, url: string, backend: Backend,
): Promise<() => Promise<void>> {
  const browser = new OwnProcess([program, ...flagsFor(backend), `--user-data-dir=${folder}`, url]);
  return () => browser.kill();
}

class ChromiumProfile implements Profile {
  readonly #context: BrowserContext;

  constructor(context: BrowserContext) {
    this.#context = context;
  }

  async open(url: string): Promise<Tab> {
    const tab = new ChromiumTab(await this.#context.newPage());
    await tab.goto(url);
    return tab;
  }

  close(): Promise<void> {
    return this.#context.close();
  }
}

class ChromiumTab extends Tab {
  readonly #page: Page;

  constructor(page: Page) {
    super();
    this.#page = page;
  }

  async goto(url: string): Promise<void> {
    await this.#page.goto(url);
  }

  async reload(): Promise<void> {
    await this.#page.reload();
  }

  close(): Promise<void> {
    return this.#page.close();
  }

  async type(keys: string, withControl = false): Promise<void> {
    for (const key of keys) await this.#page.keyboard.press((withControl ? 'Control+' : '') + (key === '\b' ? 'Backspace' : key));
  }

  override async crash(): Promise<void> {
    const devtools = await this.#page.context().newCDPSession(this.#page);
    const crashed = this.#page.waitForEvent('crash');
    // Do not wait for an answer to this command: the page has crashed and cannot give one.
    void devtools.send('Page.crash').catch(() => undefined);
    await crashed;
  }

  protected run(source: string): Promise<string> {
    return this.#page.evaluate<string>(`(${source})()`);
  }
}
