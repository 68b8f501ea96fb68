/**
 * Runs the calendar's servers as child processes. Tests can kill them at any moment, and start them
 * again on the same disk. They have the same pinned date as the calendar's pages.
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { WITH_PINNED_DATE } from './pinned-date.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));

export { freePort } from '../../shared/bench/free-ports.js';

/**
 * Waits until the process has printed something that matches `pattern`. If the process ends before,
 * throws an error with everything that it has printed.
 */
export function printed(child: ChildProcess, pattern: RegExp): Promise<RegExpExecArray> {
  let text = '';
  return new Promise((resolve, reject) => {
    const read = (part: Buffer): void => {
      text += part.toString();
      const match = pattern.exec(text);
      if (match !== null) resolve(match);
    };
    child.stdout?.on('data', read);
    child.stderr?.on('data', read);
    child.once('exit', (code) =>
      reject(new Error(`The process ended (${code}) before ${pattern}:\n${text}`)),
    );
  });
}

/** All servers that were started. They are killed when the test run ends. */
const children = new Set<ChildProcess>();
process.once('exit', () => children.forEach((child) => child.kill('SIGKILL')));

function node(args: readonly string[], cwd = root): ChildProcess {
  const child = spawn(process.execPath, [WITH_PINNED_DATE, ...args], { cwd, stdio: ['ignore', 'pipe', 'pipe'] });
  children.add(child);
  child.once('exit', () => children.delete(child));
  return child;
}

async function ended(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exit = once(child, 'exit');
  child.kill(signal);
  await exit;
}

/** Runs `oxbow serve` with the calendar's app, in development mode. Needs `npm run build`. */
export class SyncServer {
  readonly #port: number;
  readonly #data: string;
  readonly #flags: readonly string[];
  readonly #auth: readonly string[];
  #child: ChildProcess | undefined;

  /**
   * `flags` are more options, such as those for a node of a cluster. `auth` are the options for
   * authentication; by default the server accepts anyone.
   */
  constructor(options: {
    readonly port: number;
    readonly data: string;
    readonly flags?: readonly string[];
    readonly auth?: readonly string[];
  }) {
    this.#port = options.port;
    this.#data = options.data;
    this.#flags = options.flags ?? [];
    this.#auth = options.auth ?? ['--dev-auth'];
  }

  get url(): string {
    return `ws://127.0.0.1:${this.#port}/sync`;
  }

  async start(): Promise<void> {
    this.#child = node([
      'packages/server/bin/oxbow.js',
      'serve',
      '--app',
      'packages/examples/calendar/dist-app/app.js',
      '--data',
      this.#data,
      '--port',
      String(this.#port),
      '--host',
      '127.0.0.1',
      ...this.#auth,
      '--log-level',
      'info',
      ...this.#flags,
    ]);
    // Wait until the server is ready. If its process ends before, the second promise fails with its
    // output.
    await Promise.race([this.#ready(this.#child), printed(this.#child, /(?!)/)]);
  }

  /**
   * Kills the process with SIGKILL, so that it can neither close connections nor write to the disk.
   */
  async kill(): Promise<void> {
    if (this.#child !== undefined) await ended(this.#child, 'SIGKILL');
  }

  async stop(): Promise<void> {
    if (this.#child !== undefined) await ended(this.#child, 'SIGTERM');
  }

  async #ready(child: ChildProcess): Promise<void> {
    while (child.exitCode === null) {
      const answer = await fetch(`http://127.0.0.1:${this.#port}/readyz`).catch(() => undefined);
      if (answer?.ok === true) return;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}

/**
 * The web server for the built page. It is a process of its own, so it keeps running while the sync
 * server is down.
 */
export class PageServer {
  readonly #child: ChildProcess;
  readonly url: string;

  private constructor(child: ChildProcess, url: string) {
    this.#child = child;
    this.url = url;
  }

  /** `more` are further options of serve.mjs. */
  static async start(folder: string, ...more: readonly string[]): Promise<PageServer> {
    const serve = 'packages/examples/calendar/serve.mjs';
    const child = node([serve, '--port', '0', '--root', folder, ...more]);
    const [, url = ''] = await printed(child, /Calendar at (\S+)/);
    return new PageServer(child, url);
  }

  stop(): Promise<void> {
    return ended(this.#child, 'SIGTERM');
  }
}

/** Runs production.mjs in `folder`, which has its file .env. Needs `npm run build`. */
export class ProductionServer {
  readonly #folder: string;
  #child: ChildProcess | undefined;

  constructor(folder: string) {
    this.#folder = folder;
  }

  async start(): Promise<void> {
    this.#child = node([`${root}packages/examples/calendar/production.mjs`], this.#folder);
    await printed(this.#child, /The calendar listens/);
  }

  /** The server answers nothing during `work`, but its connections stay open. */
  async whileFrozen(work: () => Promise<void>): Promise<void> {
    this.#child?.kill('SIGSTOP');
    await work().finally(() => this.#child?.kill('SIGCONT'));
  }

  async operate(command: 'backup' | 'restore'): Promise<void> {
    const args = [`${root}packages/examples/calendar/operate.mjs`, command];
    const env = { ...process.env, NODE_OPTIONS: WITH_PINNED_DATE };
    await promisify(execFile)(process.execPath, args, { cwd: this.#folder, env });
  }

  async kill(): Promise<void> {
    if (this.#child !== undefined) await ended(this.#child, 'SIGKILL');
  }
}

/** The program that keeps a calendar in sync in the office while the server is down. */
export class Office {
  readonly #args: readonly string[];
  #child: ChildProcess | undefined;

  constructor(options: { readonly server: string; readonly port: number; readonly data: string; readonly tokenFile?: string }) {
    const { server, port, data, tokenFile } = options;
    this.#args = [
      '--conditions=oxbow-source', '--import', 'tsx', 'packages/examples/calendar/office.mjs',
      '--app', 'packages/examples/calendar/src/app.ts', '--server', server, '--data', data,
      '--port', String(port), '--host', '127.0.0.1', ...(tokenFile ? ['--token-file', tokenFile] : []),
    ];
  }

  /** Waits until the program has printed `expected`. */
  async start(expected = /Ready/): Promise<void> {
    this.#child = node(this.#args);
    await printed(this.#child, expected);
  }

  /** Kills the process with SIGKILL, so that it cannot close its connections. */
  async kill(): Promise<void> {
    if (this.#child !== undefined) await ended(this.#child, 'SIGKILL');
  }
}
