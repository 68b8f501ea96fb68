/**
 * The clock of the simulation. All events wait in one queue and run in the order of their virtual
 * times. If two events have the same time, the random seed decides which is first. Tasks that were
 * added by `soon` run before the next event.
 *
 * A `Process` is a simulated program. It can crash, and then all tasks that it has planned are
 * dropped.
 */
import type { Clock } from '../../../../packages/sdk/src/drivers/clock.js';
import type { Random } from './random.js';

interface Event {
  readonly at: number;
  readonly tie: number;
  readonly order: number;
  readonly run: () => void;
  cancelled: boolean;
}

const before = (a: Event, b: Event): boolean =>
  a.at !== b.at ? a.at < b.at : a.tie !== b.tie ? a.tie < b.tie : a.order < b.order;

const EVENTS_MAX = 600_000;
/** As the real watchdog, a process in a long turn sends its first pulse late, and then often. */
const PULSE_MS = { first: 400, next: 80 };

/** 2026-01-01, so that timestamps look real. */
export const EPOCH_MS = 1_767_225_600_000;

export class World {
  #now = 0;
  #order = 0;
  #hash = 0x811c9dc5;
  readonly #heap: Event[] = [];
  readonly #soon: (() => void)[] = [];
  readonly #ties: Random;
  readonly #log: string[] | undefined;
  events = 0;

  constructor(random: Random, keepLog: boolean) {
    this.#ties = random.fork('ties');
    this.#log = keepLog ? [] : undefined;
  }

  /** The virtual time, in ms since the start of the run. */
  get now(): number {
    return this.#now;
  }

  /** A hash of all lines of the trace. Two runs of one seed must have the same hash. */
  get traceHash(): string {
    return (this.#hash >>> 0).toString(16).padStart(8, '0');
  }

  get log(): readonly string[] {
    return this.#log ?? [];
  }

  /** Adds a line to the trace. */
  trace(line: string): void {
    let hash = this.#hash;
    for (let i = 0; i < line.length; i++) hash = Math.imul(hash ^ line.charCodeAt(i), 0x01000193);
    this.#hash = Math.imul(hash ^ Math.floor(this.#now * 1000), 0x01000193);
    this.#log?.push(`${this.#now.toFixed(3).padStart(12)} ${line}`);
  }

  soon(task: () => void): void {
    this.#soon.push(task);
  }

  after(delayMs: number, run: () => void): () => void {
    const event: Event = {
      at: this.#now + Math.max(0, delayMs), tie: this.#ties.uint32(), order: this.#order++, run, cancelled: false,
    };
    this.#push(event);
    return () => {
      event.cancelled = true;
    };
  }

  /** Runs all events until the virtual time `untilMs`. */
  run(untilMs: number): void {
    this.#drain();
    for (let next = this.#heap[0]; next !== undefined && next.at <= untilMs; next = this.#heap[0]) {
      this.#pop();
      this.#now = next.at;
      if (next.cancelled) continue;
      this.events++;
      if (this.events > EVENTS_MAX) throw new Error(`more than ${EVENTS_MAX} events: something goes round in circles`);
      next.run();
      this.#drain();
    }
    this.#now = Math.max(this.#now, untilMs);
  }

  #drain(): void {
    for (let i = 0; i < this.#soon.length; i++) this.#soon[i]?.();
    this.#soon.length = 0;
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let at = heap.push(event) - 1;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = heap[parent];
      if (above === undefined || before(above, event)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      const left = heap[child];
      if (left === undefined) break;
      const right = heap[child + 1];
      let least = left;
      if (right !== undefined && before(right, left)) {
        least = right;
        child++;
      }
      if (before(last, least)) break;
      heap[at] = least;
      at = child;
    }
    heap[at] = last;
  }
}

/**
 * A simulated program. It can crash and start again, or be paused for a while (SIGSTOP). Its clock
 * may be wrong by `skewMs`, and may run faster or slower than real time (`rate`).
 */
export class Process {
  readonly name: string;
  readonly #world: World;
  readonly #rate: number;
  #skewMs: number;
  #incarnation = 0;
  #alive = false;
  /**
   * The tasks that were due while the process was paused, in order. Undefined while the process
   * runs.
   */
  #held: (() => void)[] | undefined;
  /**
   * True while the process, after a pause, runs one of the tasks that have waited, or a microtask
   * of it.
   */
  #isCatchingUp = false;
  /** Set during a long turn: what the process does as soon as that is over. */
  #afterWork: (() => void)[] | undefined;
  /** When the last long turn ends, by the world's clock. */
  #workEndsAtMs = 0;
  /** Called again and again during a long turn, as if by another thread. */
  pulse = (): void => undefined;

  constructor(world: World, name: string, skewMs: number, rate = 1) {
    this.#world = world;
    this.name = name;
    this.#skewMs = skewMs;
    this.#rate = rate;
  }

  get isAlive(): boolean {
    return this.#alive;
  }

  get isPaused(): boolean {
    return this.#held !== undefined;
  }

  /** When the last long turn ended or will end, by the world's clock. 0 if there was none. */
  get workEndsAtMs(): number {
    return this.#workEndsAtMs;
  }

  start(): void {
    this.#incarnation++;
    this.#alive = true;
    this.#world.trace(`${this.name} starts`);
  }

  crash(): void {
    this.#alive = false;
    this.#held = undefined;
    this.#isCatchingUp = false;
    this.#afterWork = undefined;
    this.#workEndsAtMs = 0;
    this.#world.trace(`${this.name} crashes`);
  }

  /**
   * Makes the present turn take this long. The code runs in no time, so the process stands still
   * afterwards, and `afterWork` holds back the results. Does nothing if the turn is long already.
   */
  work(ms: number): void {
    if (this.#afterWork !== undefined) return;
    const tasks: (() => void)[] = [];
    this.#afterWork = tasks;
    this.#workEndsAtMs = this.#world.now + ms;
    this.pause();
    const pulse = (): void => {
      if (this.#afterWork !== tasks) return;
      this.pulse();
      this.#world.after(PULSE_MS.next, pulse);
    };
    this.#world.after(PULSE_MS.first, pulse);
    this.#world.after(ms, () => {
      if (this.#afterWork !== tasks) return;
      this.#afterWork = undefined;
      for (const task of tasks) task();
      this.resume();
    });
  }

  /** Returns false if the process is in no long turn, so that the task need not wait. */
  afterWork(task: () => void): boolean {
    return this.#afterWork?.push(task) !== undefined;
  }

  /** Stops the process until `resume` is called. Its tasks wait. */
  pause(): void {
    this.#held ??= [];
    this.#world.trace(`${this.name} stands still`);
  }

  /** Lets the process go on. First it runs the tasks that have waited, one after the other. */
  resume(): void {
    const held = this.#held;
    if (held === undefined || this.#afterWork !== undefined) return;
    this.#world.trace(`${this.name} goes on`);
    const next = (): void => {
      if (this.#held !== held || this.#afterWork !== undefined) return;
      const task = held.shift();
      if (task === undefined) {
        this.#held = undefined;
        return;
      }
      this.runDespitePause(task);
      this.#world.after(0, next);
    };
    this.#world.after(0, next);
  }

  /** Runs one task and its microtasks, while all other tasks go on waiting. */
  runDespitePause(task: () => void): void {
    this.#isCatchingUp = true;
    task();
    this.#world.soon(() => this.#world.soon(() => {
      this.#isCatchingUp = false;
    }));
  }

  /** Somebody changes the time of the machine's clock. Timers and `monotonic` are not affected. */
  jumpWall(byMs: number): void {
    this.#skewMs += byMs;
    this.#world.trace(`the wall clock of ${this.name} jumps by ${byMs} ms`);
  }

  /**
   * Wraps a callback of this process. It does nothing if the process has crashed or was restarted
   * meanwhile, and it waits while the process is paused.
   */
  bound<A extends readonly unknown[]>(run: (...args: A) => void): (...args: A) => void {
    const incarnation = this.#incarnation;
    return (...args) => {
      if (!this.#alive || this.#incarnation !== incarnation) return;
      if (this.#held !== undefined && !this.#isCatchingUp) this.#held.push(() => run(...args));
      else run(...args);
    };
  }

  /** The time that has passed on this machine, in ms. It never goes back. */
  readonly monotonic = (): number => this.#world.now * this.#rate;

  /** Like `monotonic`, but code that has called `work` sees at once how long that has taken. */
  readonly stopwatch = (): number => Math.max(this.#world.now, this.#workEndsAtMs) * this.#rate;

  readonly clock: Clock = {
    now: () => Math.floor(EPOCH_MS + this.monotonic() + this.#skewMs),
    after: (delayMs, task) => {
      // If the process was paused when the timer was due, the task still waits. It can then still
      // be cancelled.
      let isCancelled = false;
      const run = this.bound(() => { if (!isCancelled) task(); });
      const cancel = this.#world.after(delayMs / this.#rate, run);
      return () => {
        isCancelled = true;
        cancel();
      };
    },
    soon: (task) => this.#world.soon(this.bound(task)),
  };
}
