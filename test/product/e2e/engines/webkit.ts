/**
 * Controls MiniBrowser, the small browser of WebKitGTK, through classic WebDriver. MiniBrowser
 * needs a window, so each browser gets a display that exists only in memory.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import type { Browsers } from '../../../../scripts/browsers.mjs';
import { freePort } from '../processes.js';
import { OwnProcess } from './own-process.js';
import { keyActions, poll, Tab, type Profile } from './tab.js';

type Programs = NonNullable<Browsers['WebKit']>;

export async function launchWebKit(programs: Programs, folder: string): Promise<Profile> {
  const display = startDisplay(programs);
  const port = await freePort();
  const environment = await environmentOf(display, folder);
  const driver = new OwnProcess([programs.driver, `--port=${port}`], environment);
  const session = await DriverSession.start(`http://127.0.0.1:${port}`, driver, programs.browser);
  return new WebKitProfile(session, [driver, display]);
}

export async function showWebKit(
  programs: Programs, folder: string, url: string,
): Promise<() => Promise<void>> {
  const display = startDisplay(programs);
  const browser = new OwnProcess([programs.browser, url], await environmentOf(display, folder));
  return async () => {
    await browser.kill();
    await display.kill();
  };
}

const startDisplay = ({ display }: Programs): OwnProcess =>
  new OwnProcess([display, '-displayfd', '1', '-screen', '0', '1280x1024x24', '-nolisten', 'tcp']);

/** Makes the browser use this display, and write all its files into this folder. */
async function environmentOf(display: OwnProcess, folder: string): Promise<NodeJS.ProcessEnv> {
  mkdirSync(folder, { recursive: true });
  return {
    DISPLAY: `:${await display.says(/(\d+)\n/)}`,
    HOME: folder, XDG_DATA_HOME: folder, XDG_CACHE_HOME: folder, XDG_CONFIG_HOME: folder,
  };
}

class WebKitProfile implements Profile {
  readonly #session: DriverSession;
  readonly #programs: readonly OwnProcess[];

  constructor(session: DriverSession, programs: readonly OwnProcess[]) {
    this.#session = session;
    this.#programs = programs;
  }

  async open(url: string): Promise<Tab> {
    const tab = new WebKitTab(this.#session, await this.#session.newWindow());
    await tab.goto(url);
    return tab;
  }

  /** Ends the display, and the browser ends with it. */
  async close(): Promise<void> {
    for (const program of this.#programs) await program.kill();
  }
}

class WebKitTab extends Tab {
  readonly #session: DriverSession;
  readonly #window: string;
  #runs = 0;

  constructor(session: DriverSession, window: string) {
    super();
    this.#session = session;
    this.#window = window;
  }

  async goto(url: string): Promise<void> {
    await this.#command('POST', '/url', { url });
  }

  async reload(): Promise<void> {
    await this.#command('POST', '/refresh', {});
  }

  async close(): Promise<void> {
    await this.#command('DELETE', '/window');
  }

  async type(keys: string, withControl?: boolean): Promise<void> {
    await this.#command('POST', '/actions', { actions: keyActions(keys, withControl) });
  }

  override async begin(run: () => void): Promise<void> {
    await this.#script(`setTimeout(${run.toString()});`);
  }

  /**
   * While a script's promise is pending, the driver answers no other command, not even for other
   * tabs. So the page stores the result, and we ask for it until it is there.
   */
  protected async run(source: string): Promise<string> {
    const key = `outcome ${++this.#runs}`;
    await this.#script(
      `window[${JSON.stringify(key)}] = {};
       (${source})().then((text) => ({ text }), (error) => ({ error: String(error) }))
         .then((outcome) => { window[${JSON.stringify(key)}] = outcome; });`,
    );
    let outcome: { text?: string; error?: string } | undefined;
    const look = `return window[${JSON.stringify(key)}] ?? { error: 'The page was left.' }`;
    await poll(async () => {
      // reason: the script above wrote it.
      outcome = await this.#script(look) as typeof outcome;
      return outcome?.text !== undefined || outcome?.error !== undefined;
    }, () => `The page gave no answer to: ${source}`);
    if (outcome?.text === undefined) throw new Error(outcome?.error);
    return outcome.text;
  }

  #script(script: string): Promise<unknown> {
    return this.#command('POST', '/execute/sync', { script, args: [] });
  }

  #command(method: string, path: string, body?: object): Promise<unknown> {
    return this.#session.inWindow(this.#window, method, path, body);
  }
}

/**
 * The connection to one browser. It has only one current window, so commands for different tabs
 * must run one after the other.
 */
class DriverSession {
  readonly #url: string;
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(url: string) {
    this.#url = url;
  }

  static async start(url: string, driver: OwnProcess, browser: string): Promise<DriverSession> {
    await poll(async () => {
      driver.mustRun();
      return fetch(`${url}/status`).then(({ ok }) => ok, () => false);
    }, () => 'WebKitWebDriver does not answer.');
    const { sessionId } = await ask('POST', `${url}/session`, {
      capabilities: {
        alwaysMatch: { 'webkitgtk:browserOptions': { binary: browser, args: ['--automation'] } },
      },
    }) as { sessionId: string };
    return new DriverSession(`${url}/session/${sessionId}`);
  }

  async newWindow(): Promise<string> {
    const { handle } = await this.#inTurn(() => ask('POST', `${this.#url}/window/new`, { type: 'window' })) as { handle: string };
    return handle;
  }

  inWindow(handle: string, method: string, path: string, body?: object): Promise<unknown> {
    return this.#inTurn(async () => {
      await ask('POST', `${this.#url}/window`, { handle });
      return ask(method, `${this.#url}${path}`, body);
    });
  }

  #inTurn<T>(job: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(job);
    // The next command runs even if this one fails. The caller of this one gets the error.
    this.#turn = done.catch(() => undefined);
    return done;
  }
}

async function ask(method: string, url: string, body?: object): Promise<unknown> {
  const response = await fetch(url, { method, ...(body && { body: JSON.stringify(body) }) });
  // reason: every answer of a WebDriver has this form.
  const { value } = await response.json() as { value: { error?: string; message?: string } | null };
  if (!response.ok) throw new Error(`${method} ${url}: ${value?.error}: ${value?.message}`);
  return value;
}

/** Kills the process with the network and IndexedDB, as iOS does, in our own browsers. */
export function endNetworkProcesses(pid = String(process.pid)): number {
  const read = (file: string): string => (existsSync(`/proc/${pid}/${file}`) ? readFileSync(`/proc/${pid}/${file}`, 'utf8') : '');
  if (read('comm').startsWith('WebKitNetwork')) return Number(process.kill(Number(pid), 'SIGKILL'));
  const children = readdirSync(`/proc/${pid}/task`).flatMap((task) => read(`task/${task}/children`).split(' '));
  return children.filter(Boolean).reduce((count, child) => count + endNetworkProcesses(child), 0);
}
