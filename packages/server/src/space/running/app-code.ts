/**
 * The one door through which a group runs code of the app: schemas, checks, rules, `access`,
 * migrations, reports and queries. Such code may never end, so the host can stop it. It only reads
 * and collects results, so a stop leaves nothing half done (docs/internals/app-code.md).
 */
import { frozenValues, type SpaceId, type UpdateId } from '@oxbow/sdk/internal';

/** Names a run for the log, and for the next process if this one has to end. */
export interface AppCall {
  readonly what: 'mutation' | 'access' | 'migration' | 'report' | 'query' | 'import';
  readonly space: SpaceId;
  readonly user?: string | null;
  /** Of the mutation, the report, the query or the table. */
  readonly name?: string;
  readonly id?: UpdateId;
}

type Run<T> = () => T;

/** `ended`: the same call could not be stopped, and has ended the last process. */
export interface Stopped {
  readonly kind: 'stopped';
  readonly why: 'time' | 'memory' | 'ended';
}
export type Ran<T> = { readonly kind: 'done'; readonly result: T } | Stopped;

/**
 * Calls `run`, and stops it after `limitMs` of processor time. Its `finally` blocks do not run
 * then, and it may be called again. Errors: those of `run`.
 */
export type AsApp = <T>(call: AppCall, limitMs: number, run: () => T) => Ran<T>;

/** An index that lacks rows (indexed-rows.ts). */
export interface Unfinished {
  /** Adds rows for about this much work. Returns how much of it is left. */
  advance(units: number): number;
}

/** A part of an index is built in a few milliseconds. */
export const INDEX_UNITS = 1_000;

export interface AppCodeParts {
  /** Default: nothing is ever stopped. */
  readonly asApp?: AsApp | undefined;
  readonly limitMs: number;
  readonly indexUnits?: number | undefined;
  /** The time for timeouts. */
  readonly elapsedMs: () => number;
  readonly stopped: (call: AppCall, stopped: Stopped) => void;
  readonly threw?: (call: AppCall, error: unknown) => void;
}

export const plainly: AsApp = (_call, _limitMs, run) => ({ kind: 'done', result: run() });
const UNWATCHED: AppCodeParts = { limitMs: Infinity, elapsedMs: () => 0, stopped: () => undefined };
const INDEXING = { kind: 'indexing' } as const;
const UNFINISHED = new Error('An index is still being built. This run does not count.');
/** Clients ask for a right or a space again and again. Such a call is not repeated for so long. */
const REMEMBERED_MS = 60_000;
/** Several times what it takes to freeze a part of a row, even on a slow machine. */
const FREEZE_MS_PER_VALUE = 0.001;
/** A node stops sending pulses after twice the limit plus 3 s, and both runs must end before. */
const FREEZE_MS_MAX = 2_000;

const isTooSlow = (ran: Ran<unknown>): boolean => ran.kind === 'stopped' && ran.why === 'time';

export class AppCode {
  readonly #parts: AppCodeParts;
  readonly #remembered = new Map<string, { readonly stopped: Stopped; readonly untilMs: number }>();
  #isRunning = false;
  #unitsLeft = 0;
  #unfinished: Unfinished | undefined;

  constructor(parts: AppCodeParts = UNWATCHED) {
    this.#parts = parts;
  }

  /** True if the present run does not count, so that its mistakes mean nothing. */
  get isVoid(): boolean {
    return this.#unfinished !== undefined;
  }

  /** Reports what the app's code has thrown. */
  threw(call: AppCall, error: unknown): void {
    if (!this.isVoid) this.#parts.threw?.(call, error);
  }

  /** Builds at once every index that the code needs. Errors: those of `run`. */
  run<T>(call: AppCall, run: Run<T>): Ran<T> {
    for (;;) {
      const ran = this.#attempt(call, this.#parts.limitMs, run, Infinity);
      if (ran.kind !== 'indexing') return ran;
    }
  }

  /**
   * For a caller that can wait. `indexing`: a part of an index was built instead, and the caller
   * must try again in a later turn. Errors: those of `run`.
   */
  attempt<T>(call: AppCall, run: Run<T>, limitMs = this.#parts.limitMs): Ran<T> | typeof INDEXING {
    return this.#attempt(call, limitMs, run, this.#parts.indexUnits ?? INDEX_UNITS);
  }

  #attempt<T>(
    call: AppCall, limitMs: number, run: Run<T>, units: number,
  ): Ran<T> | typeof INDEXING {
    // A mutation may ask for a right. The limit is for both together.
    if (this.#isRunning) return { kind: 'done', result: run() };
    const known = this.#remembered.size === 0 ? undefined : this.#rememberedOf(call);
    if (known !== undefined) return known;
    const { indexUnits = INDEX_UNITS } = this.#parts;
    this.#isRunning = true;
    this.#unitsLeft = indexUnits;
    let ran: Ran<T> | undefined;
    try {
      ran = this.#withinLimit(call, limitMs, run);
    } catch (error) {
      if (!this.isVoid) throw error;
    } finally {
      this.#isRunning = false;
    }
    const unfinished = this.#unfinished;
    this.#unfinished = undefined;
    unfinished?.advance(units);
    if (ran === undefined || unfinished !== undefined) return INDEXING;
    if (ran.kind === 'stopped') this.#stopped(call, ran);
    return ran;
  }

  /**
   * The rows that a run reads are frozen, which must not get it stopped. If that can have taken
   * half of its time, it runs once more, with that time on top of the limit.
   */
  #withinLimit<T>(call: AppCall, limitMs: number, run: Run<T>): Ran<T> {
    const { asApp = plainly } = this.#parts;
    const valuesBefore = frozenValues;
    const ran = asApp(call, limitMs, run);
    const freezeMs = Math.ceil((frozenValues - valuesBefore) * FREEZE_MS_PER_VALUE);
    if (!isTooSlow(ran) || this.isVoid || freezeMs < limitMs / 2) return ran;
    return asApp(call, limitMs + Math.min(freezeMs, FREEZE_MS_MAX), run);
  }

  #stopped(call: AppCall, stopped: Stopped): void {
    const { elapsedMs } = this.#parts;
    this.#parts.stopped(call, stopped);
    if (call.what !== 'access') return;
    for (const [key, { untilMs }] of this.#remembered) {
      if (untilMs <= elapsedMs()) this.#remembered.delete(key);
    }
    this.#remembered.set(JSON.stringify(call), { stopped, untilMs: elapsedMs() + REMEMBERED_MS });
  }

  #rememberedOf(call: AppCall): Stopped | undefined {
    if (call.what !== 'access') return undefined;
    const known = this.#remembered.get(JSON.stringify(call));
    return known && known.untilMs > this.#parts.elapsedMs() ? known.stopped : undefined;
  }

  /** Begins an index that nobody else has seen yet. So it does no harm if a stop hits this work. */
  begin(index: Unfinished): void {
    if (this.#isRunning) this.#unitsLeft = index.advance(this.#unitsLeft);
  }

  /** Completes the index. During a run it throws instead, and that run does not count. */
  need(index: Unfinished): void {
    if (!this.#isRunning) return void index.advance(Infinity);
    this.#unfinished = index;
    throw UNFINISHED;
  }
}

const HOW: Readonly<Record<Stopped['why'], string>> = {
  time: 'ran for too long', memory: 'took too much memory', ended: 'has ended the server before',
};

/** Completes a sentence that begins with the name of the code. */
export const wasStopped = ({ why }: Stopped): string =>
  `was stopped, because it ${HOW[why]}. Look for an endless loop or a slow regular expression.`;
