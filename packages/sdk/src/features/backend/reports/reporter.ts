/**
 * The master of a report, which runs in the caller (docs/internals/reports.md). One *round* finds
 * the values of one moment:
 *
 * 1. It waits for a mark of the heads. Then it knows every space that had commits at that moment.
 * 2. It sends a task to the leader of each space whose result it lacks. The rows of a past moment
 *    never change, so a task that gets no result is simply sent again.
 * 3. It reduces the results, in the order of the spaces' names.
 *
 * A result is kept for the next round, with the space's last commit. It still holds as long as the
 * head has not moved. So `reduce` needs no inverse.
 */
import type { Clock } from '../../../drivers/clock.js';
import type { AppDefinition } from '../../../model/index.js';
import { reportOf, type ReportDefinition } from '../../../model/define/report.js';
import { combine, reportArgs, reportFailed } from '../../../model/run/map-reduce.js';
import { copyValue } from '../../../model/values/copy.js';
import {
  OxbowError, type BarrierAt, type BarrierFailed, type SpaceId, type Value,
} from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import { encodeValue, type EncodedValue } from '../../../protocol/data/value.js';
import {
  charsOf, decodePairs, readTaskResult, TASK_ARGS_CHARS_MAX, type ReportTask,
} from '../../../protocol/wire/report-task.js';
import { readsOf, type ReadingMachine } from '../../../replica/links/reads.js';
import { HeadWatch, type Mark, type WatchHost } from '../../heads/head-watch.js';
import { refusalOf } from '../../multi-space/past.js';
import { Timers } from '../timers.js';

export interface ReporterParts {
  readonly app: AppDefinition;
  readonly clock: Clock;
  readonly host: () => WatchHost & { readonly machine: ReadingMachine };
}

export interface ReportCall {
  readonly report: string;
  /** The name of a space, or a prefix and `*`. */
  readonly spaces: string;
  readonly args: Value;
  /** Spaces that the user may not read are left out, instead of failing the round. */
  readonly readableOnly?: boolean | undefined;
}

/** How far a running report has got. */
export interface ReportProgress {
  /** How many spaces have their result. */
  readonly done: number;
  /** How many spaces the report covers. */
  readonly total: number;
}

export interface RoundResult {
  readonly atUs: number;
  readonly values: ReadonlyMap<string, Value>;
  readonly spaces: number;
  readonly mapped: number;
}

export interface RoundOptions {
  /** Undefined: the server chooses its present. A reporter's moments must not go back. */
  readonly atUs?: number | undefined;
  /** The round fails if it makes no progress for this long. Default: it waits. */
  readonly timeoutMs?: number | undefined;
  readonly progress?: (progress: ReportProgress) => void;
  /** Called once, unless the reporter is stopped. */
  readonly done: (result: RoundResult | OxbowError) => void;
}

interface Kept {
  /** Undefined: the space does not count. */
  readonly pairs: EncodedValue | undefined;
  /** The result holds while this is the space's head. Undefined: it holds only for its round. */
  readonly csn: number | undefined;
  /** The right may return without a commit, so each round asks again. */
  readonly isForbidden?: true;
}

/** A round between its mark and its end. A round that begins again gets a new one. */
interface Attempt {
  readonly atUs: number;
  readonly total: number;
  /** The spaces whose tasks must still be sent, as a queue. */
  readonly unsent: Set<SpaceId>;
  /** A new iterator would have to skip all entries that were deleted. */
  readonly next: Iterator<SpaceId, undefined>;
  /** Tasks that wait for their answers, or for another try. */
  open: number;
  readonly pauses: Timers;
}

interface Round extends RoundOptions {
  attempt: Attempt | undefined;
  mapped: number;
  /** The most spaces that have had their results. */
  mostDone: number;
  /** How many tasks were stopped on a busy machine since the last result. */
  stopped: number;
  /** Why the last task has got no result. */
  obstacle: string | undefined;
  cancelMark: () => void;
  cancelTimeout: () => void;
}

const TASKS_AT_ONCE = 16;
/** A task without an answer is sent again after this time, which then doubles. */
const REPEAT_MS = 10_000;
/** A `map` that waits uses no processor, so to the server it always looks like a busy machine. */
const STOPPED_MAX = 3;
/** The results of all spaces together, as text. */
const KEPT_CHARS_MAX = 128 * 1024 * 1024;
const NO_MARK = 'the moment has not passed, a leader is missing, or the clocks of the servers disagree';
const NOTHING = (): void => undefined;

export class Reporter {
  readonly #parts: ReporterParts;
  readonly #report: string;
  readonly #definition: ReportDefinition;
  readonly #args: EncodedValue;
  readonly #watch: HeadWatch;
  readonly #spaces: string;
  readonly #readableOnly: boolean;
  /** The history in which the kept results count. */
  #history = '';
  readonly #kept = new Map<SpaceId, Kept>();
  #keptChars = 0;
  #round: Round | undefined;

  /**
   * `changed` is called when `isBehind` may have become true. Call `stop` in the end. Errors:
   * `report-unknown`, `args-invalid`, `args-too-large`, `bad-value`.
   */
  constructor(parts: ReporterParts, call: ReportCall, changed = NOTHING) {
    const { report, spaces, args, readableOnly } = call;
    this.#parts = parts;
    this.#report = report;
    this.#spaces = spaces;
    this.#readableOnly = readableOnly === true;
    this.#definition = reportOf(parts.app, report);
    reportArgs(this.#definition, report, copyValue(args));
    this.#args = encodeValue(copyValue(args));
    if (charsOf(this.#args) > TASK_ARGS_CHARS_MAX) {
      throw new OxbowError('args-too-large', `The arguments of a report may have ${TASK_ARGS_CHARS_MAX} characters. Pass less.`);
    }
    // The kept results then count in no history, and the next answer makes a round begin again.
    const wentBack = (): void => void (this.#history = '');
    this.#watch = new HeadWatch(parts, spaces, { changed, wentBack, listed: changed });
  }

  /** True if another round may find other values. */
  get isBehind(): boolean {
    const { heads, history } = this.#watch;
    if (this.#lacksRights) return true;
    if (history !== this.#history || heads.size !== this.#kept.size) return true;
    for (const [space, csn] of heads) if (!this.#covers(space, csn)) return true;
    return false;
  }

  /** The server never names a space that the user can't read, so only the token tells this. */
  get #lacksRights(): boolean {
    return this.#watch.isPartial && !this.#readableOnly;
  }

  /** Only one round may run at a time. */
  round(options: RoundOptions): void {
    const round: Round = {
      ...options, attempt: undefined, mapped: 0, stopped: 0, mostDone: -1, obstacle: undefined,
      cancelMark: NOTHING, cancelTimeout: NOTHING,
    };
    this.#round = round;
    this.#restartTimeout(round);
    this.#begin(round);
  }

  stop(): void {
    this.#endRound();
    this.#watch.stop();
  }

  // 1. The moment, and its spaces.

  #begin(round: Round): void {
    this.#endAttempt(round);
    round.cancelMark = this.#watch.mark(round.atUs, (mark) =>
      (mark instanceof OxbowError ? this.#finish(round, mark) : this.#onMark(round, mark)));
  }

  #onMark(round: Round, { atUs, held }: Mark): void {
    const { heads, history, lacksPast } = this.#watch;
    // A task would find this out, too, but a new server has no space to send one to.
    const refusal = lacksPast ? refusalOf('', { code: 'history-off' }) : undefined;
    if (refusal !== undefined) return this.#finish(round, refusal);
    if (this.#lacksRights) return this.#finish(round, partial(this.#report, this.#spaces));
    for (const space of this.#kept.keys()) {
      if (history !== this.#history || !heads.has(space)) this.#keep(space, undefined);
    }
    this.#history = history;
    // A held space may still get a commit with an earlier timestamp.
    const unsent = new Set(held);
    for (const [space, csn] of heads) {
      if (!this.#covers(space, csn) || this.#kept.get(space)?.isForbidden) unsent.add(space);
    }
    const total = heads.size + held.filter((space) => !heads.has(space)).length;
    const pauses = new Timers(this.#parts.clock);
    round.attempt = { atUs, total, unsent, next: unsent.values(), open: 0, pauses };
    this.#advance(round, round.attempt);
  }

  #covers(space: SpaceId, head: number): boolean {
    return head <= (this.#kept.get(space)?.csn ?? -1);
  }

  // 2. The tasks.

  #advance(round: Round, attempt: Attempt): void {
    const { total, unsent, open } = attempt;
    const done = total - unsent.size - open;
    if (done > round.mostDone) {
      round.mostDone = done;
      this.#restartTimeout(round);
      round.progress?.({ done, total });
    }
    if (done === total) return this.#finish(round, this.#reduce(round, attempt));
    while (unsent.size > 0 && attempt.open < TASKS_AT_ONCE && round.attempt === attempt) {
      const { value: space } = attempt.next.next();
      if (space === undefined) return;
      unsent.delete(space);
      attempt.open += 1;
      this.#send(round, attempt, space);
    }
  }

  #send(round: Round, attempt: Attempt, space: SpaceId): void {
    const { app, host } = this.#parts;
    const task: ReportTask = {
      report: this.#report, at: attempt.atUs, appVersion: app.version, args: this.#args,
    };
    let isAnswered = false;
    let cancelRepeat = NOTHING;
    const ask = (waitMs: number): void => {
      cancelRepeat = attempt.pauses.after(waitMs, () => ask(2 * waitMs));
      readsOf(host().machine).ask(space, (answer) => {
        if (isAnswered || round.attempt !== attempt) return;
        isAnswered = true;
        cancelRepeat();
        this.#onAnswer(round, attempt, space, answer);
      }, task);
    };
    ask(REPEAT_MS);
  }

  #onAnswer(
    round: Round, attempt: Attempt, space: SpaceId, answer: BarrierAt | BarrierFailed | undefined,
  ): void {
    const next = answer === undefined ? { again: 'not-connected' } : this.#read(round, answer);
    if (next instanceof OxbowError) return this.#finish(round, next);
    if (next === 'other-moment') return this.#begin(round);
    if ('again' in next) {
      round.obstacle = `${next.again} for '${space}'`;
      attempt.pauses.after(limits.barrierRetryMs, () => {
        attempt.open -= 1;
        attempt.unsent.add(space);
        this.#advance(round, attempt);
      });
      return;
    }
    this.#keep(space, next);
    if (this.#keptChars > KEPT_CHARS_MAX) return this.#finish(round, tooLarge(this.#report));
    if (next.pairs !== undefined) round.mapped += 1;
    round.stopped = 0;
    attempt.open -= 1;
    this.#advance(round, attempt);
  }

  #read(
    round: Round, answer: BarrierAt | BarrierFailed,
  ): Kept | OxbowError | { readonly again: string } | 'other-moment' {
    const { space, past } = answer;
    if (answer.kind === 'barrier-at') {
      const result = readTaskResult(past);
      if (result === undefined) return unreadable(space);
      const { pairs, csn, history } = result;
      // The server was restored from a backup since the mark.
      return history === this.#history ? { pairs, csn } : 'other-moment';
    }
    const { code } = answer;
    if (typeof past === 'string') return new OxbowError(code, past);
    if (code === 'report-too-slow' && ++round.stopped >= STOPPED_MAX) {
      return tooSlow(this.#report, space);
    }
    if (code === 'forbidden') {
      if (!this.#readableOnly) return partial(this.#report, this.#spaces);
      return { pairs: undefined, csn: this.#watch.heads.get(space), isForbidden: true };
    }
    const since = typeof past === 'number' ? past : undefined;
    // The past of the space was erased since the mark, or the moment has grown too old.
    if (since !== undefined && round.atUs === undefined) return 'other-moment';
    return refusalOf(space, { code, since }) ?? { again: code };
  }

  #keep(space: SpaceId, kept: Kept | undefined): void {
    this.#keptChars += keptChars(kept) - keptChars(this.#kept.get(space));
    if (kept === undefined) this.#kept.delete(space);
    else this.#kept.set(space, kept);
  }

  // 3. The values.

  #reduce({ mapped }: Round, { atUs }: Attempt): RoundResult | OxbowError {
    const values = new Map<string, Value>();
    let spaces = 0;
    for (const [space, { pairs }] of [...this.#kept].sort(byName)) {
      if (pairs === undefined) continue;
      spaces += 1;
      try {
        for (const [key, value] of decodePairs(pairs)) {
          combine(values, this.#definition, key, value);
        }
      } catch (error) {
        return reportFailed({ report: this.#report, space }, error);
      }
    }
    return { atUs, values: new Map([...values].sort(byName)), spaces, mapped };
  }

  // The end of a round.

  #restartTimeout(round: Round): void {
    const { timeoutMs } = round;
    round.cancelTimeout();
    if (timeoutMs === undefined) return;
    round.cancelTimeout = this.#parts.clock.after(timeoutMs, () => {
      const why = round.attempt === undefined
        ? this.#watch.obstacle ?? NO_MARK : round.obstacle ?? 'a task has got no answer';
      this.#finish(round, unavailable(this.#report, timeoutMs, why));
    });
  }

  #finish(round: Round, result: RoundResult | OxbowError): void {
    if (this.#round !== round) return;
    this.#endRound();
    round.done(result);
  }

  #endRound(): void {
    const round = this.#round;
    if (round === undefined) return;
    this.#round = undefined;
    round.cancelTimeout();
    this.#endAttempt(round);
  }

  #endAttempt(round: Round): void {
    round.cancelMark();
    round.attempt?.pauses.cancelAll();
    round.attempt = undefined;
  }
}

const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number =>
  (a < b ? -1 : 1);

const keptChars = (kept: Kept | undefined): number =>
  (kept?.pairs === undefined ? 0 : charsOf(kept.pairs));

const unreadable = (space: string): OxbowError => new OxbowError(
  'bad-message', `Cannot read the server's result for '${space}'. Update all nodes.`,
);

const partial = (report: string, spaces: string): OxbowError => new OxbowError(
  'report-partial',
  `The report '${report}' could miss spaces, because the token doesn't give the right to read '${spaces}'. Give it that right, or pass readableOnly: true to count only the spaces that this user may read.`,
);

const tooSlow = (report: string, space: string): OxbowError => new OxbowError(
  'report-too-slow',
  `The report '${report}' was stopped again and again, last in '${space}'. The server is overloaded, or map waits for something.`,
);

const tooLarge = (report: string): OxbowError => new OxbowError(
  'report-too-large',
  `The results of the report '${report}' have more than ${KEPT_CHARS_MAX} characters in all. Emit less, or name fewer spaces.`,
);

const unavailable = (report: string, timeoutMs: number, why: string): OxbowError => new OxbowError(
  'report-unavailable',
  `The report '${report}' has made no progress for ${timeoutMs} ms (${why}). Try again when the servers are back, or raise timeoutMs.`,
);
