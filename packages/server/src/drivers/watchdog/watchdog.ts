/**
 * Stops code of the app that runs for too long or takes too much memory. A thread watches a
 * counter, and sends SIGINT to its own process. That ends a script which runs with `breakOnSigint`,
 * and every function that the script has called. That costs a tenth of what a timer costs.
 *
 * It needs the signal for itself. So on Windows, and in a program that listens for SIGINT, each
 * call gets a timer instead (docs/internals/app-code.md).
 */
import { clearInterval, setInterval } from 'node:timers';
import { runInThisContext, Script } from 'node:vm';
import { isMainThread, Worker } from 'node:worker_threads';
import type { AppCall, Ran, Stopped } from '../../space/running/app-code.js';
import { processBytes } from '../process/process-memory.js';
import { pulseCounter } from '../process/pulse-counter.js';
import { withFairLimit } from './fair-limit.js';
import { ThreadTime } from './thread-time.js';
import { withTimer } from './timer-limit.js';
import {
  CELL, REST_MS, TURN_MS, WATCHDOG_THREAD, type SlowCall, type ThreadData,
} from './watchdog-thread.js';

const TEXT_CHARS = 8 * 1024;
const NEWLINE = 10;
const GROWTH_BYTES_MAX = 256 * 1024 * 1024;
const BY_SIGNAL = { breakOnSigint: true, displayErrors: false };
/** A script reaches only global names. A process may have two copies of this module. */
const JOB = `oxbowJob${Math.random().toString(36).slice(2)}`;
const CALL = new Script(`${JOB}()`);

/** `isNoted`: the thread has added the call to the file. */
export type Watched<T> = Ran<T> & { readonly isNoted?: boolean };

class Watchdog {
  readonly #cells = new Int32Array(new SharedArrayBuffer(4 * Object.keys(CELL).length));
  readonly #text = new Uint16Array(new SharedArrayBuffer(2 * TEXT_CHARS));
  readonly #seq = new Float64Array(new SharedArrayBuffer(8));
  readonly #listeners: (() => void)[] = [];
  /** The open servers. Each is told of slow calls. */
  readonly #servers = new Set<(slow: SlowCall) => void>();
  /** Those of them that have other nodes. */
  readonly #linkedServers = new Set<unknown>();
  #turnTimer: NodeJS.Timeout | undefined;
  #time: ThreadTime | undefined;
  #started: Promise<void> | undefined;
  #hasSignal = false;
  #count = 0;
  /** The first line of `#text`. */
  #file: string | undefined;
  #job: (() => void) | undefined;

  /** Use this in place of `process.on('SIGINT')`, before `start`. */
  onSigint(listener: () => void): void {
    if (canSignal()) this.#listeners.push(listener);
    else process.on('SIGINT', listener);
    Atomics.store(this.#cells, CELL.isHeard, 1);
    // Until the thread receives the signal, the process does.
    if (this.#listeners.length === 1) process.on('SIGINT', this.#tell);
  }

  readonly #tell = (): void => this.#listeners.forEach((listener) => listener());

  /** Starts the thread once for the process. If it fails, calls still have their timers. */
  start(): Promise<void> {
    return this.#started ??= new Promise((resolve, reject) => {
      const isFree = (): boolean => process.listeners('SIGINT').every((one) => one === this.#tell);
      const takesSignal = canSignal() && isFree();
      if (takesSignal) process.off('SIGINT', this.#tell);
      const workerData: ThreadData = {
        cells: this.#cells, text: this.#text, seq: this.#seq, takesSignal,
        growthBytesMax: Math.min(GROWTH_BYTES_MAX, processBytes() / 4),
        statFile: this.#threadTime.statFile, pulseCounter,
      };
      this.#hasSignal = takesSignal;
      process.on('newListener', (event) => {
        if (event !== 'SIGINT') return;
        this.#hasSignal = false;
        Atomics.store(this.#cells, CELL.isHeard, 1);
        // The new listener takes the signal from the thread.
        if (takesSignal) queueMicrotask(() => this.#listen());
      });
      // V8 finds a global variable sooner than a property of the global object.
      runInThisContext(`let ${JOB}; (job) => { ${JOB} = job; }`)(() => this.#job?.());
      const worker = new Worker(WATCHDOG_THREAD, {
        eval: true, execArgv: [], workerData, resourceLimits: { maxYoungGenerationSizeMb: 1 },
      });
      worker.on('error', (error) => {
        this.#hasSignal = false;
        this.#listen();
        reject(error);
      });
      worker.on('message', (message: 'ready' | 'signal' | SlowCall) => {
        worker.unref();
        if (message === 'ready') resolve();
        else if (message === 'signal') this.#passOn();
        else this.#servers.forEach((tell) => tell(message));
      });
    });
  }

  get #threadTime(): ThreadTime {
    return this.#time ??= new ThreadTime();
  }

  /**
   * Watches the event loop for a server, until the returned function is called. `isAlone`: no other
   * node waits for the server's pulses.
   */
  watchTurns(onSlow: (slow: SlowCall) => void, isAlone = false): () => void {
    this.#servers.add(onSlow);
    if (!isAlone) this.#linkedServers.add(onSlow);
    this.#countTurns();
    return () => {
      this.#linkedServers.delete(onSlow);
      if (this.#servers.delete(onSlow)) this.#countTurns();
    };
  }

  #countTurns(): void {
    const isAlone = this.#linkedServers.size === 0;
    clearInterval(this.#turnTimer);
    Atomics.store(this.#cells, CELL.isAlone, isAlone ? 1 : 0);
    Atomics.notify(this.#cells, CELL.call);
    if (this.#servers.size === 0) return void Atomics.store(this.#cells, CELL.turn, 0);
    this.#turnTimer = setInterval(() => this.#turned(), isAlone ? REST_MS : TURN_MS).unref();
    this.#turned();
  }

  #turned(): void {
    const cells = this.#cells;
    Atomics.store(cells, CELL.turn, Atomics.load(cells, CELL.turn) % 2 ** 30 + 1);
    Atomics.store(cells, CELL.isDebugged, isInspectorOpen() ? 1 : 0);
  }

  #listen(): void {
    const isMissing = this.#listeners.length > 0 && !process.listeners('SIGINT').includes(this.#tell);
    if (isMissing) process.on('SIGINT', this.#tell);
  }

  /** The thread has got a real SIGINT, and Node has put its default handler back. */
  #passOn(): void {
    this.#hasSignal = false;
    const listeners = process.rawListeners('SIGINT');
    process.removeAllListeners('SIGINT');
    // reason: `rawListeners` forgets the type that `on` has checked.
    for (const listener of listeners) process.on('SIGINT', listener as () => void);
    this.#listen();
    if (!process.emit('SIGINT', 'SIGINT')) process.kill(process.pid, 'SIGINT');
  }

  /** `file`: where the thread notes a call that it must stop. Errors: those of `run`. */
  run<T>(file: string, call: AppCall, limitMs: number, run: () => T): Watched<T> {
    const cells = this.#cells;
    if (file !== this.#file) this.#writeLine(0, this.#file = file);
    let at = this.#writeLine(file.length + 1, call.what);
    at = this.#writeLine(at, call.space);
    at = this.#writeLine(at, call.id?.replica ?? '');
    this.#seq[0] = call.id?.seq ?? 0;
    at = this.#writeLine(at, call.name ?? '');
    cells[CELL.chars] = this.#writeLine(at, call.user ?? '') - 1;
    const bySignal = this.#hasSignal ? this.#fairlyBySignal(limitMs, run) : undefined;
    if (bySignal !== undefined) return bySignal;
    cells[CELL.isBySignal] = 0;
    // A timer cannot tell a breakpoint from an endless loop.
    if (cells[CELL.isDebugged] === 1) return { kind: 'done', result: run() };
    const time = this.#threadTime;
    let isNoted = false;
    const ran = withFairLimit(limitMs, time, (allowedMs) => {
      // The timer comes first, unless it cannot stop the code.
      cells[CELL.limitMs] = 2 * (time.statFile === undefined ? allowedMs : limitMs);
      return withTimer(allowedMs, run, {
        begin: () => this.#begin(),
        end: () => void (isNoted = this.#end() !== undefined || isNoted),
      });
    });
    return { ...ran, isNoted };
  }

  /** Joining and encoding the lines would cost half as much as the rest of the watchdog. */
  #writeLine(from: number, line: string): number {
    const text = this.#text;
    for (let at = 0; at < line.length; at++) text[from + at] = line.charCodeAt(at);
    text[from + line.length] = NEWLINE;
    return from + line.length + 1;
  }

  #fairlyBySignal<T>(limitMs: number, run: () => T): Watched<T> | undefined {
    const time = this.#threadTime;
    if (time.statFile !== undefined) return this.#bySignal(limitMs, run);
    let runs = 0;
    const ran = withFairLimit(limitMs, time, (allowedMs) => {
      runs += 1;
      return this.#bySignal(allowedMs, run);
    });
    return ran !== undefined && runs > 1 ? { ...ran, isNoted: true } : ran;
  }

  /** Undefined: a real SIGINT has ended the call. */
  #bySignal<T>(limitMs: number, run: () => T): Watched<T> | undefined {
    const cells = this.#cells;
    cells[CELL.isBySignal] = 1;
    cells[CELL.limitMs] = limitMs;
    let ran: Ran<T> | undefined;
    this.#job = () => {
      this.#begin();
      try {
        ran = { kind: 'done', result: run() };
      } finally {
        // If the signal is on its way, wait for it here. Later it would count as a real one.
        if (!this.#hasEndedInTime()) Atomics.wait(cells, CELL.sleep, 0);
      }
    };
    try {
      CALL.runInThisContext(BY_SIGNAL);
      return ran;
    } catch (error) {
      const { code }: { readonly code?: unknown } = Object(error);
      if (code !== 'ERR_SCRIPT_EXECUTION_INTERRUPTED') throw error;
      const why = this.#end();
      if (why !== undefined) return { ...ran ?? { kind: 'stopped', why }, isNoted: true };
      this.#hasSignal = false;
      process.kill(process.pid, 'SIGINT');
      return ran;
    } finally {
      this.#job = undefined;
    }
  }

  #begin(): void {
    this.#count = (this.#count + 2) % 2 ** 30;
    Atomics.store(this.#cells, CELL.call, this.#count + 1);
    if (Atomics.load(this.#cells, CELL.isResting) === 1) Atomics.notify(this.#cells, CELL.call);
  }

  #hasEndedInTime(): boolean {
    return Atomics.compareExchange(this.#cells, CELL.call, this.#count + 1, this.#count) !== -1;
  }

  /** Returns why the thread wanted to stop the call, if it did. */
  #end(): Stopped['why'] | undefined {
    if (this.#hasEndedInTime()) return undefined;
    const cells = this.#cells;
    Atomics.wait(cells, CELL.why, 0);
    Atomics.store(cells, CELL.call, this.#count);
    return Atomics.exchange(cells, CELL.why, 0) === 2 ? 'memory' : 'time';
  }
}

/** Node can be built without the inspector, and then cannot load its module. */
const isInspectorOpen = (): boolean =>
  process.features.inspector && process.getBuiltinModule('node:inspector').url() !== undefined;

const canSignal = (): boolean => isMainThread && process.platform !== 'win32';

export const watchdog = new Watchdog();
