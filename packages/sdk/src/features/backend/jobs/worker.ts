/**
 * Runs the jobs of one space while this process holds its lock.
 *
 * 1. It commits the number of the attempt and the time of the next one. So a job that crashes its
 *    process is counted, and the next holder knows when to try it again.
 * 2. It calls the handler.
 * 3. It deletes the row after a success. A crash before that commit runs the job again.
 *
 * The jobs of one turn share one update for each step.
 */
import { copyValue } from '../../../model/index.js';
import { backoffMs } from '../../../protocol/data/backoff.js';
import { errorMessage, OxbowError, type Value } from '../../../protocol/index.js';
import { JOBS_LOCK } from '../../../protocol/wire/returning.js';
import type { FinalOutcome } from '../../../replica/log/receipt.js';
import { seededRandom } from '../../../replica/primitives/seeded-random.js';
import { mustBeWithin, type BackendSpace } from '../backend-space.js';
import { Candidate, type Lease } from '../locks/candidate.js';
import type { Attempt, Failure, JobRow } from '../rows/jobs.js';
import { LOCK_LOST } from '../rows/tickets.js';
import { Timers } from '../timers.js';
import { DueJobs, INTERRUPTED, PAUSE_MS_MAX, type Company } from './due-jobs.js';
import type { Timetable } from './timetable.js';

const TIMEOUT_MS_MAX = 7 * 86_400_000;
const AT_ONCE_MAX = 1_000;
const MESSAGE_CHARS_MAX = 500;
/** So many fit into one update, even if JSON needs six characters for each one of a message. */
const FAILURES_AT_ONCE = 250;
/** After the server has rejected an update, the same one is not sent again at once. */
const REFUSED_MS = 1_000;

export interface WorkerOptions {
  readonly atOnce: number;
  readonly attempts: number;
  readonly pauseMs: number;
  readonly timeoutMs: number;
  readonly leaseMs: number;
  readonly label?: string | undefined;
  readonly timetables: readonly Timetable[];
}

export interface BegunJob {
  readonly key: string;
  readonly kind: string;
  readonly args: Value;
  readonly attempt: number;
  readonly lease: Lease;
}

type Abort = (reason: unknown) => void;

export interface WorkerEvents {
  /** Starts the handler, and calls `done` in a later turn. Returns how to abort it. */
  run(job: BegunJob, done: (error?: OxbowError) => void): Abort;
  elected?(lease: Lease): void;
  deposed?(error: OxbowError): void;
  /** The server will never let this process work. Call `abandon`. */
  failed(error: OxbowError): void;
}

export class Worker {
  readonly #space: BackendSpace;
  readonly #options: WorkerOptions;
  readonly #events: WorkerEvents;
  readonly #random: () => number;
  readonly #timers: Timers;
  readonly #dueJobs: DueJobs;
  readonly #candidate: Candidate;
  readonly #unsubscribe: () => void;
  /** The jobs that must not be picked: from their pick until their end is committed. */
  readonly #busy = new Map<string, Company>();
  readonly #running = new Map<string, Abort>();
  readonly #busyTimetables = new Set<Timetable>();
  /** The successes that are not sent yet, each with the history in which its attempt began. */
  readonly #done: { readonly key: string; readonly history: string }[] = [];
  readonly #failures: Failure[] = [];
  #beginning = 0;
  #lease: Lease | undefined;
  #cancelWake: (() => void) | undefined;
  #isTurnAsked = false;
  #isResting = false;
  #isEnded = false;
  #onStopped: (() => void) | undefined;

  /** Errors: `bad-argument`. */
  constructor(space: BackendSpace, options: WorkerOptions, events: WorkerEvents) {
    const { atOnce, attempts, pauseMs, timeoutMs, leaseMs, label } = options;
    mustBeWithin('atOnce', atOnce, 1, AT_ONCE_MAX);
    mustBeWithin('attempts', attempts, 1, 1_000_000);
    mustBeWithin('pauseMs', pauseMs, 1, PAUSE_MS_MAX);
    mustBeWithin('timeoutMs', timeoutMs, 1, TIMEOUT_MS_MAX);
    this.#space = space;
    this.#options = options;
    this.#events = events;
    this.#random = seededRandom(space.entropy.seed());
    this.#timers = new Timers(space.clock);
    this.#dueJobs = new DueJobs(attempts);
    this.#candidate = new Candidate(space, { name: JOBS_LOCK, leaseMs, label }, {
      elected: (lease) => {
        this.#lease = lease;
        events.elected?.(lease);
        this.#turnSoon();
      },
      deposed: (error) => {
        this.#lease = undefined;
        events.deposed?.(error);
        for (const abort of this.#running.values()) abort(error);
        space.report(error);
        this.#turnSoon();
      },
      failed: (error) => events.failed(error),
    });
    // Renewals are commits, so a change of the date is noticed within a quarter of a lease.
    this.#unsubscribe = space.subscribe(() => this.#turnSoon());
  }

  /** Begins no further job, waits for those that run, and gives up the lock. */
  stop(done: () => void): void {
    this.#onStopped = done;
    this.#turnSoon();
  }

  /** Ends at once, and writes nothing more. */
  abandon(reason: unknown): void {
    this.#end();
    this.#candidate.abandon();
    for (const abort of this.#running.values()) abort(reason);
  }

  #end(): void {
    this.#isEnded = true;
    this.#timers.cancelAll();
    this.#unsubscribe();
  }

  #turnSoon(): void {
    if (this.#isTurnAsked) return;
    this.#isTurnAsked = true;
    this.#space.clock.soon(() => {
      this.#isTurnAsked = false;
      if (!this.#isEnded) this.#turn();
    });
  }

  #turn(): void {
    const lease = this.#lease;
    const onStopped = this.#onStopped;
    this.#cancelWake?.();
    // While a recovery holds new work, a handler would wait for its commits until it times out.
    if (lease !== undefined && this.#space.recovery?.holdsNewWork === true) this.#rest();
    if (onStopped === undefined && lease?.isHeld === true && !this.#isResting) {
      const now = this.#space.clock.now();
      const wakeAt = Math.min(this.#schedule(lease, now), this.#pick(lease, now));
      if (wakeAt < Infinity) {
        this.#cancelWake = this.#timers.after(wakeAt - now, () => this.#turnSoon());
      }
    }
    this.#sendEnds();
    const isIdle = this.#running.size === 0 && (this.#beginning === 0 || lease === undefined);
    if (onStopped === undefined || !isIdle) return;
    this.#end();
    this.#candidate.stop(onStopped);
  }

  /** Makes the jobs of the schedules that are due. Returns when the next one is. */
  #schedule({ ticket }: Lease, now: number): number {
    let wakeAt = Infinity;
    for (const timetable of this.#options.timetables) {
      if (this.#busyTimetables.has(timetable)) continue;
      const row = this.#space.query((tx) => tx.oxbowSchedule.get(timetable.kind));
      const step = timetable.next(row, now);
      if (typeof step === 'number') {
        wakeAt = Math.min(wakeAt, step);
        continue;
      }
      this.#busyTimetables.add(timetable);
      this.#space.call('oxbowSchedule', { ...step, ticket }, (outcome) => {
        this.#busyTimetables.delete(timetable);
        this.#answered(outcome);
      });
    }
    return wakeAt;
  }

  /** Begins as many due jobs as there is room for. Returns when the next one is due. */
  #pick(lease: Lease, now: number): number {
    const room = this.#options.atOnce - this.#running.size - this.#beginning;
    if (room <= 0) return Infinity;
    const { picked, wakeAt } = this.#space.query((tx) =>
      this.#dueJobs.pick(tx, { busy: this.#busy, room, now }));
    const jobs: Attempt[] = [];
    for (const { job, company } of picked) {
      const { key, attempts } = job;
      this.#busy.set(key, company);
      if (attempts >= this.#options.attempts) this.#fail(job, interrupted(job));
      else jobs.push({ key, attempt: attempts + 1, dueAt: now + this.#pauseAfter(attempts + 1) });
    }
    if (jobs.length > 0) this.#begin(lease, jobs);
    return wakeAt;
  }

  #begin(lease: Lease, jobs: readonly Attempt[]): void {
    this.#beginning += jobs.length;
    this.#space.call('oxbowBeginJobs', { ticket: lease.ticket, jobs }, (outcome) => {
      this.#beginning -= jobs.length;
      for (const { key, attempt } of jobs) {
        const job = this.#space.query((tx) => tx.oxbowJob.get(key));
        const isBegun = job?.attempts === attempt && job.state === 'tried';
        if (outcome.kind === 'applied' && isBegun && lease.isHeld) this.#run(job, lease);
        else this.#busy.delete(key);
      }
      this.#answered(outcome);
    });
  }

  #run(job: JobRow, lease: Lease): void {
    const { key, kind, attempts: attempt } = job;
    const { timeoutMs } = this.#options;
    const { history } = this.#space;
    const args = copyValue(this.#space.query((tx) => tx.oxbowJobArgs.get(key)?.args));
    let isOver = false;
    const end = (error?: OxbowError): void => {
      if (isOver || this.#isEnded) return;
      isOver = true;
      cancel();
      this.#running.delete(key);
      if (error === undefined) this.#done.push({ key, history });
      // Another job may have blocked the thread, and so ended the lease.
      else this.#fail(job, lease.isHeld ? error : interrupted(job, error));
      this.#turnSoon();
    };
    const cancel = this.#timers.after(timeoutMs, () => {
      const error = new OxbowError(
        'job-timeout', `The job '${kind}' has not ended within ${timeoutMs} ms. Mend it, or raise \`timeoutMs\`.`,
      );
      end(error);
      abort(error);
    });
    const abort = this.#events.run({ key, kind, args, attempt, lease }, end);
    this.#running.set(key, abort);
  }

  #fail({ key, attempts: attempt }: JobRow, error: OxbowError): void {
    const isLast = attempt >= this.#options.attempts;
    const dueAt = isLast ? null : this.#space.clock.now() + this.#pauseAfter(attempt);
    const message = errorMessage(error).slice(0, MESSAGE_CHARS_MAX);
    this.#failures.push({ key, attempt, dueAt, error: { code: error.code, message } });
    const next = isLast ? 'was its last. See `failedJobs`' : 'failed, and another follows';
    this.#space.report(new OxbowError(
      error.code, `Attempt ${attempt} of ${key} in '${this.#space.id}' ${next}. ${message}`,
      { cause: error.cause },
    ));
  }

  /** Half of a pause is random, so that jobs do not stay in step with one that crashes. */
  #pauseAfter(attempt: number): number {
    const spanMs = backoffMs({ baseMs: this.#options.pauseMs, maxMs: PAUSE_MS_MAX }, attempt - 1);
    return Math.ceil(spanMs * (1 + this.#random()) / 2);
  }

  /** Successes go by themselves, because even a full space takes an update that only deletes. */
  #sendEnds(): void {
    const keys: string[] = [];
    for (const { key, history } of this.#done.splice(0)) {
      if (history === this.#space.history) keys.push(key);
      else this.#repeat(key);
    }
    if (keys.length > 0) {
      this.#space.call('oxbowEndJobs', { keys }, (outcome) => this.#release(keys, outcome));
    }
    const failures = this.#failures;
    while (failures.length > 0) this.#sendFailures(failures.splice(0, FAILURES_AT_ONCE));
  }

  /** A restored server may have lost what the handler had committed, so the job stays due. */
  #repeat(key: string): void {
    this.#busy.delete(key);
    this.#turnSoon();
  }

  /** A job that cannot be given up is picked for ever, so a full space gets no errors. */
  #sendFailures(jobs: readonly Failure[]): void {
    this.#space.call('oxbowFailJobs', { jobs }, (outcome) => {
      const isFull = outcome.kind === 'rejected' && outcome.code === 'space-full';
      if (isFull && !this.#isEnded && jobs.some(({ error }) => error !== undefined)) {
        this.#sendFailures(jobs.map(({ key, attempt, dueAt }) => ({ key, attempt, dueAt })));
      } else this.#release(jobs.map(({ key }) => key), outcome);
    });
  }

  #release(keys: readonly string[], outcome: FinalOutcome): void {
    for (const key of keys) this.#busy.delete(key);
    this.#answered(outcome);
  }

  #answered(outcome: FinalOutcome): void {
    if (this.#isEnded) return;
    this.#turnSoon();
    if (outcome.kind !== 'rejected' || this.#isResting) return;
    if (outcome.code !== LOCK_LOST) this.#space.report(this.#space.refused(outcome.code));
    this.#rest();
  }

  #rest(): void {
    if (this.#isResting) return;
    this.#isResting = true;
    this.#timers.after(REFUSED_MS, () => {
      this.#isResting = false;
      this.#turnSoon();
    });
  }
}

const interrupted = ({ kind }: JobRow, cause?: OxbowError): OxbowError => new OxbowError(
  INTERRUPTED, `The process that ran the job '${kind}' ended or lost its lock. The job may be the cause.`,
  { cause },
);
