/** Controls Firefox through WebDriver BiDi, a protocol that Firefox has built in. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { WebSocket } from 'ws';
import { OwnProcess } from './own-process.js';
import { keyActions, Tab, type Profile } from './tab.js';

export async function launchFirefox(
  program: string, folder: string, preferences: Readonly<Record<string, unknown>> = {},
): Promise<Profile> {
  mkdirSync(folder, { recursive: true });
  const lines = Object.entries(preferences)
    .map(([name, value]) => `user_pref(${JSON.stringify(name)}, ${JSON.stringify(value)});\n`);
  writeFileSync(join(folder, 'user.js'), lines.join(''));
  const browser = start(program, folder);
  const address = await browser.says(/WebDriver BiDi listening on (\S+)/);
  const session = await BidiSession.start(`${address}/session`);
  return new FirefoxProfile(browser, session);
}

export async function showFirefox(
  program: string, folder: string, url: string,
): Promise<() => Promise<void>> {
  mkdirSync(folder, { recursive: true });
  const browser = start(program, folder, url);
  return () => browser.kill();
}

/**
 * Starts Firefox with a debugging port. It then does not start the services that use the internet,
 * such as updates.
 */
const start = (program: string, folder: string, ...pages: readonly string[]): OwnProcess =>
  new OwnProcess(
    [program, '--headless', '--no-remote', '--profile', folder, '--remote-debugging-port', '0', ...pages],
    { HOME: folder },
  );

class FirefoxProfile implements Profile {
  readonly #browser: OwnProcess;
  readonly #session: BidiSession;

  constructor(browser: OwnProcess, session: BidiSession) {
    this.#browser = browser;
    this.#session = session;
  }

  async open(url: string): Promise<Tab> {
    // Open a window, not a tab, because Firefox slows down the timers of tabs in the background.
    const { context } = await this.#session.command('browsingContext.create', { type: 'window' });
    const tab = new FirefoxTab(this.#session, String(context));
    await tab.goto(url);
    return tab;
  }

  close(): Promise<void> {
    return this.#browser.kill();
  }
}

class FirefoxTab extends Tab {
  readonly #session: BidiSession;
  readonly #context: string;

  constructor(session: BidiSession, context: string) {
    super();
    this.#session = session;
    this.#context = context;
  }

  async goto(url: string): Promise<void> {
    await this.#command('browsingContext.navigate', { url, wait: 'complete' });
  }

  async reload(): Promise<void> {
    await this.#command('browsingContext.reload', { wait: 'complete' });
  }

  async close(): Promise<void> {
    await this.#command('browsingContext.close', {});
  }

  async type(keys: string, withControl?: boolean): Promise<void> {
    await this.#command('input.performActions', { actions: keyActions(keys, withControl) });
  }

  protected async run(source: string): Promise<string> {
    const answer = await this.#session.command('script.callFunction', {
      functionDeclaration: source, awaitPromise: true, target: { context: this.#context },
    });
    // reason: the answer of script.callFunction, as WebDriver BiDi defines it.
    const { result, exceptionDetails } = answer as {
      result?: { value: string }; exceptionDetails?: { text: string };
    };
    if (result === undefined) throw new Error(exceptionDetails?.text ?? 'The page gave no answer.');
    return result.value;
  }

  #command(method: string, params: object): Promise<object> {
    return this.#session.command(method, { context: this.#context, ...params });
  }
}

type Answer = Readonly<Record<string, unknown>>;

/**
 * One WebSocket for all commands. Commands have numbers, because their answers come in any order.
 */
class BidiSession {
  readonly #socket: WebSocket;
  readonly #waiting = new Map<number, (answer: Answer) => void>();
  #last = 0;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    socket.on('message', (data) => {
      // reason: WebDriver BiDi sends objects.
      const answer = JSON.parse(String(data)) as Answer;
      this.#settle(Number(answer['id']), answer);
    });
    socket.on('close', () => {
      for (const id of this.#waiting.keys()) this.#settle(id, { message: 'Firefox has ended.' });
    });
  }

  static async start(url: string): Promise<BidiSession> {
    const socket = new WebSocket(url);
    await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));
    const session = new BidiSession(socket);
    await session.command('session.new', { capabilities: {} });
    return session;
  }

  async command(method: string, params: object): Promise<Answer> {
    const id = ++this.#last;
    const answer = await new Promise<Answer>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#socket.send(JSON.stringify({ id, method, params }));
    });
    if (answer['type'] !== 'success') throw new Error(`${method}: ${String(answer['message'])}`);
    // reason: every success has a result object.
    return answer['result'] as Answer;
  }

  #settle(id: number, answer: Answer): void {
    this.#waiting.get(id)?.(answer);
    this.#waiting.delete(id);
  }
}
