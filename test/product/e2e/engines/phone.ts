/**
 * A Chromium that treats its tabs as Chrome on Android does: only one is visible, and the others
 * are frozen after a while. Playwright makes every page believe that it is visible, so this speaks
 * the DevTools protocol itself.
 */
import { once } from 'node:events';
import { WebSocket } from 'ws';
import { flagsFor } from '../browser.js';
import { OwnProcess } from './own-process.js';
import { Tab, type Profile } from './tab.js';

interface Answer {
  readonly targetId?: string;
  readonly sessionId?: string;
  readonly result?: { readonly value?: string; readonly description?: string };
  readonly exceptionDetails?: object;
}

export class Phone implements Profile {
  #lastId = 0;

  private constructor(readonly browser: OwnProcess, readonly socket: WebSocket) {
    socket.on('message', (text: Buffer) => {
      const message = JSON.parse(text.toString());
      socket.emit(message.method ? `${message.method} ${message.sessionId}` : `answer ${message.id}`, message);
    });
  }

  static async launch(program: string, folder: string, freezeAfterMs: number): Promise<Phone> {
    const browser = new OwnProcess([
      program, ...flagsFor('SQLite', `stop-in-background:DelayForBackgroundTabFreezingMills/${freezeAfterMs}`),
      '--remote-debugging-port=0', `--user-data-dir=${folder}`, 'about:blank',
    ]);
    const socket = new WebSocket(await browser.says(/(ws:\S+)\n/));
    await once(socket, 'open');
    return new Phone(browser, socket);
  }

  /** Sends a command, and returns its number. */
  tell(method: string, params: object, sessionId?: string): number {
    this.socket.send(JSON.stringify({ id: ++this.#lastId, method, params, sessionId }));
    return this.#lastId;
  }

  async ask(method: string, params: object, sessionId?: string): Promise<Answer> {
    const [{ result, error }] = await once(this.socket, `answer ${this.tell(method, params, sessionId)}`);
    if (error) throw new Error(`${method}: ${error.message}`);
    return result;
  }

  async open(url: string): Promise<PhoneTab> {
    const { targetId = '' } = await this.ask('Target.createTarget', { url: 'about:blank' });
    const { sessionId = '' } = await this.ask('Target.attachToTarget', { targetId, flatten: true });
    const tab = new PhoneTab(this, targetId, sessionId);
    await tab.until(() => document.readyState === 'complete');
    await this.ask('Page.enable', {}, sessionId);
    await tab.goto(url);
    return tab;
  }

  async close(): Promise<void> {
    this.socket.terminate();
    await this.browser.kill();
  }
}

export class PhoneTab extends Tab {
  #isSuspended = false;

  constructor(readonly phone: Phone, readonly targetId: string, readonly sessionId: string) {
    super();
  }

  goto(url: string): Promise<void> {
    return this.#cause('Page.loadEventFired', 'Page.navigate', { url });
  }

  reload(): Promise<void> {
    return this.#cause('Page.loadEventFired', 'Page.reload');
  }

  /** Hides all other tabs. */
  async show(): Promise<void> {
    if (this.#isSuspended) await this.#ask('Debugger.disable');
    this.#isSuspended = false;
    await this.#ask('Page.bringToFront');
    await this.until(() => !document.hidden);
  }

  /** Stops a hidden page without any event, as iOS does. */
  async suspend(): Promise<void> {
    await this.until(() => document.hidden);
    await this.#ask('Debugger.enable');
    await this.#cause('Debugger.paused', 'Runtime.evaluate', { expression: 'debugger' });
    this.#isSuspended = true;
  }

  override async crash(): Promise<void> {
    await this.#cause('Inspector.targetCrashed', 'Page.crash');
    await this.close();
  }

  async close(): Promise<void> {
    await this.phone.ask('Target.closeTarget', { targetId: this.targetId });
  }

  async type(text: string): Promise<void> {
    await this.#ask('Input.insertText', { text });
  }

  protected async run(source: string): Promise<string> {
    const { result, exceptionDetails } = await this.#ask('Runtime.evaluate', { expression: `(${source})()`, awaitPromise: true });
    if (exceptionDetails) throw new Error(result?.description);
    return result?.value ?? '';
  }

  #ask(method: string, params: object = {}): Promise<Answer> {
    return this.phone.ask(method, params, this.sessionId);
  }

  async #cause(event: string, method: string, params: object = {}): Promise<void> {
    this.phone.tell(method, params, this.sessionId);
    await once(this.phone.socket, `${event} ${this.sessionId}`);
  }
}
