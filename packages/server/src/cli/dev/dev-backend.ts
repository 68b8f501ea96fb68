/**
 * The app's backend in the dev loop. It has watched files of its own, so a change of a job handler
 * cuts no page's connection. A mistake in the backend stops only the backend: its jobs wait.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { asApp } from '../../drivers/process/app-work.js';
import { loadModule, type Alias } from '../loading/load-source.js';
import { isBuildFailure, mistakeOf, REBUILD_MS, textOf } from '../loading/mistake.js';
import type { Terminal } from './terminal-log.js';
import { WatchedFiles } from '../loading/watched-files.js';

/** Pages wait for the next server meanwhile. */
const STOP_MS_MAX = 3_000;

export class DevBackend {
  readonly token: string;
  readonly #file: string;
  readonly #terminal: Terminal;
  readonly #alias: Alias | undefined;
  #files = new WatchedFiles();
  #startAtMs = 0;
  #running: { readonly stop: AbortController; readonly ended: Promise<void> } | undefined;
  #reported: string | undefined;

  constructor(file: string, terminal: Terminal, alias: Alias | undefined, token?: string) {
    this.token = token ?? randomUUID();
    this.#file = file;
    this.#terminal = terminal;
    this.#alias = alias;
  }

  /** Whether the backend should be started, for the first time or again. */
  get isDue(): boolean {
    return performance.now() >= this.#startAtMs || this.#files.hasChanged;
  }

  /** `served` are the files of the app that the server at `url` runs. Mistakes are printed. */
  async start(url: string, served: WatchedFiles): Promise<void> {
    this.#files = new WatchedFiles();
    this.#files.add(this.#file);
    this.#startAtMs = Infinity;
    try {
      const { default: run } = await loadModule('backend', this.#file, this.#files, this.#alias);
      if (typeof run !== 'function') {
        throw new OxbowError('app-invalid', `Cannot run the backend: '${this.#file}' must export a function as default.`);
      }
      // The backend has loaded a newer app than the server. Both start again in a moment.
      if (served.hasChanged) return;
      this.#reported = undefined;
      this.#terminal.info('runs the backend');
      const stop = new AbortController();
      const context = { url, token: this.token, signal: stop.signal };
      const ended = asApp(async () => void await run(context)).catch((cause: unknown) => {
        if (stop.signal.aborted && cause instanceof Error && cause.name === 'AbortError') return;
        this.#report(new OxbowError('app-invalid', `The backend has failed: ${errorMessage(cause)}`, { cause }));
      });
      this.#running = { stop, ended };
    } catch (error) {
      if (error instanceof Error && isBuildFailure(error.cause)) {
        this.#startAtMs = performance.now() + REBUILD_MS;
      }
      this.#report(error);
    }
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    this.#startAtMs = 0;
    if (running === undefined) return;
    running.stop.abort();
    const isLate = await Promise.race([running.ended, sleep(STOP_MS_MAX, true, { ref: false })]);
    if (isLate !== true) return;
    this.#terminal.warn(
      `the backend has not ended within ${STOP_MS_MAX / 1_000} s, and its old code may still run. ` +
        'Let it end when its `signal` aborts.',
    );
  }

  #report(error: unknown): void {
    const text = textOf(mistakeOf(error));
    if (text !== this.#reported) this.#terminal.error(`${text}\nThe backend starts again when you save it.`);
    this.#reported = text;
  }
}
