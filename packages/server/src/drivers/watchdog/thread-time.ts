/**
 * The processor time of one thread. That of the whole process would blame the app's code for what
 * other threads do, such as hashing passwords. Only Linux lets one thread measure another.
 */
import { openSync, readSync } from 'node:fs';
import { performance } from 'node:perf_hooks';

/** Linux counts processor time in hundredths of a second on every platform that Node supports. */
export const MS_PER_TICK = 10;
/** Finds the state, the user time and the system time after the name in a `stat` file of /proc. */
export const STAT_FIELDS = /\) (\S) (?:\S+ ){10}(\d+) (\d+) [^)]*$/;

export class ThreadTime {
  /** The open `stat` file of the thread that has made this object. Undefined: there is none. */
  readonly statFile = openStatFile();
  readonly #buffer = Buffer.alloc(1_024);
  #last = { atMs: -Infinity, usedMs: 0 };

  /** Measuring costs a system call, so it is not repeated sooner than its result can change. */
  usedMs(): number {
    const atMs = performance.now();
    if (atMs - this.#last.atMs >= MS_PER_TICK) this.#last = { atMs, usedMs: this.#measure() };
    return this.#last.usedMs;
  }

  #measure(): number {
    if (this.statFile === undefined) {
      const { user, system } = process.threadCpuUsage();
      return (user + system) / 1_000;
    }
    const length = readSync(this.statFile, this.#buffer, 0, this.#buffer.length, 0);
    const [, , user, system] = STAT_FIELDS.exec(this.#buffer.toString('latin1', 0, length)) ?? [];
    return (Number(user) + Number(system)) * MS_PER_TICK;
  }
}

function openStatFile(): number | undefined {
  try {
    return openSync('/proc/thread-self/stat', 'r');
  } catch {
    // This is not Linux, or the process may not read /proc.
    return undefined;
  }
}
