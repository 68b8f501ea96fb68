/**
 * One interface to Chromium, Firefox and WebKit, for the tests that run in all three. It has only
 * what those tests need. Tests that need Chromium's devtools use playwright (../browser.ts).
 */

/** A test fails if a condition does not become true within this time. */
const PATIENCE_MS = 60_000;
const PAUSE_MS = 20;

export interface Engine {
  readonly name: string;
  /** True if this browser is installed. */
  readonly isHere: boolean;
  /**
   * Starts a browser with its profile in `folder`. WebKitGTK keeps the profile of an automated
   * browser in memory, so it is empty again at the next start.
   */
  launch(folder: string): Promise<Profile>;
  /**
   * Starts a browser without automation, with its profile on disk. It shows one page. Returns a
   * function that kills the browser.
   */
  show(folder: string, url: string): Promise<() => Promise<void>>;
}

/** One person's browser. */
export interface Profile {
  /** Opens a new tab, and waits until the page is loaded. */
  open(url: string): Promise<Tab>;
  close(): Promise<void>;
}

/**
 * One tab of a browser. Its methods run functions of the test inside the page. Such a function sees
 * the page's globals and its own argument, but no variables of the test. Arguments and results are
 * copied as JSON.
 */
export abstract class Tab {
  abstract goto(url: string): Promise<void>;
  abstract reload(): Promise<void>;
  abstract close(): Promise<void>;
  /** Presses real keys. `\n` is Enter, `\b` Backspace, and with `withControl` that key is held. */
  abstract type(keys: string, withControl?: boolean): Promise<void>;
  /** Runs code in the page. `source` is the text of an async function that returns a text. */
  protected abstract run(source: string): Promise<string>;

  /**
   * Kills the page's process. If the engine offers no way to do that, closes the tab instead, which
   * is the same for the other tabs.
   */
  crash(): Promise<void> {
    return this.close();
  }

  /**
   * Runs the function in the page, and returns its result. Waits for the result if it is a promise.
   */
  evaluate<R>(run: () => R): Promise<Awaited<R>>;
  evaluate<R, A>(run: (argument: A) => R, argument: A): Promise<Awaited<R>>;
  async evaluate<R, A>(run: (argument: A) => R, argument?: A): Promise<Awaited<R>> {
    const text = await this.run(`async () => JSON.stringify({ value: await ${callOf(run, argument)} })`);
    // reason: the page has sent the function's result in this form.
    return (JSON.parse(text) as { value: Awaited<R> }).value;
  }

  /**
   * Lets the page run the function a moment later, and does not wait for it. Use this for functions
   * that close or freeze the page.
   */
  async begin(run: () => void): Promise<void> {
    await this.run(`async () => { setTimeout(${run.toString()}); return ''; }`);
  }

  /** Waits until the function returns something true. */
  until(holds: () => unknown): Promise<void>;
  until<A>(holds: (argument: A) => unknown, argument: A): Promise<void>;
  async until<A>(holds: (argument: A) => unknown, argument?: A): Promise<void> {
    const source = `async () => await ${callOf(holds, argument)} ? 'yes' : ''`;
    await poll(() => this.run(source), () => `In the page this never came true: ${holds.toString()}`);
  }

  /**
   * Runs a function that leads to another address, such as `history.back()` or a click on a link.
   * Waits until the new page is complete.
   */
  async leave(by: () => void): Promise<void> {
    const from = await this.evaluate(() => location.href);
    await this.begin(by);
    let last: unknown;
    await poll(async () => {
      try {
        return await this.evaluate(
          (left) => ![left, 'about:blank'].includes(location.href) && document.readyState === 'complete',
          from,
        );
      } catch (error) {
        // The old page is gone, and the new one is not loaded yet. Try again.
        last = error;
        return false;
      }
    }, () => `The tab stayed at ${from}. ${String(last ?? '')}`);
  }
}

/** The keys of `type` as the actions of WebDriver. */
export function keyActions(keys: string, withControl = false): object[] {
  const held = withControl ? ['\ue009'] : [];
  const pressed = [...keys.replaceAll('\n', '\ue006').replaceAll('\b', '\ue003')];
  const actions = [
    ...held.map((value) => ({ type: 'keyDown', value })),
    ...pressed.flatMap((value) => [{ type: 'keyDown', value }, { type: 'keyUp', value }]),
    ...held.map((value) => ({ type: 'keyUp', value })),
  ];
  return [{ type: 'key', id: 'keyboard', actions }];
}

/** The source text that calls this function. */
const callOf = <A>(run: (argument: A) => unknown, argument?: A): string =>
  `(${run.toString()})(${JSON.stringify(argument) ?? ''})`;

/**
 * Calls `isSo` again and again until it returns something true. Fails after `PATIENCE_MS` with the
 * text of `complaint`.
 */
export async function poll(isSo: () => Promise<unknown>, complaint: () => string): Promise<void> {
  const end = Date.now() + PATIENCE_MS;
  while (!(await isSo())) {
    if (Date.now() > end) throw new Error(complaint());
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}
