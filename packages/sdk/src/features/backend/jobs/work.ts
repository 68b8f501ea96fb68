/** The public functions for jobs. They connect the app's asynchronous handlers to a `Worker`. */
import { mustBeFunction, mustBeOptions } from '../../../api/arguments.js';
import type { Space } from '../../../api/space.js';
import type { AppDefinition } from '../../../model/index.js';
import { errorMessage, OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { untilClosed } from '../backend-space.js';
import { withLoadedSpaces } from '../loaded-spaces.js';
import { LEASE_MS } from '../locks/candidate.js';
import { lockOf, type Lock } from '../locks/lead.js';
import { NOT_FAILED } from '../rows/jobs.js';
import { Timetable, type Schedule } from './timetable.js';
import { Worker, type BegunJob } from './worker.js';

/** What a handler gets besides the arguments. */
export interface Job {
  /** A UUID that is the same in each attempt. Give it to other services as an idempotency key. */
  readonly key: string;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** Aborts with `job-timeout`, with `lock-lost`, and when the space or the replica is closed. */
  readonly signal: AbortSignal;
  /** The lock under which the job runs, for `holds`. Its signal is that of the job. */
  readonly lock: Lock;
}

// This is the type of a method, because only then may a handler narrow its arguments.
/**
 * Does one job. It succeeds unless it throws or rejects, and opening or querying a space that
 * hasn't loaded throws `space-not-loaded` in it. A handler may declare the type of its arguments.
 */
export type Handler = { handle(args: unknown, job: Job): unknown }['handle'];

/** Options of `work`. */
export interface WorkOptions {
  /** How many handlers run at the same time, up to 1,000. Default: 8. */
  readonly atOnce?: number;
  /** A handler that takes longer is aborted, and its attempt has failed. Default: 60,000. */
  readonly timeoutMs?: number;
  /**
   * After this many attempts, a job is given up and stays in `failedJobs`. The default of 20 takes
   * about 6 hours.
   */
  readonly attempts?: number;
  /** The longest pause after the first attempt. It doubles, up to an hour. Default: 1,000. */
  readonly pauseMs?: number;
  /** Recurring jobs, by the name of their handler. Use the same schedules in all backends. */
  readonly schedules?: Readonly<Record<string, Schedule>>;
  /** As for `lead`. Default: 10,000. */
  readonly leaseMs?: number;
  /** As for `lead`. */
  readonly label?: string;
  /**
   * Stops the work. Running handlers may finish, and then another backend takes over immediately.
   */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Runs the jobs of a space until `signal` is aborted. You can call it in any number of processes:
 * one does the work while the others stand by. Each job runs at least once, and the most overdue
 * job starts first.
 *
 * A failed attempt doesn't stop other jobs. It goes to `onReport` as `job-failed`, `job-timeout`,
 * `job-unknown` or `job-interrupted`.
 *
 * Errors: `backends-only`, `coordination-missing`, `bad-argument`, `bad-schedule`,
 * `space-not-open`, `replica-closed`.
 *
 * @example
 * ```ts
 * const handlers = {
 *   confirm: ({ to }: { to: string }, { key, signal }: Job) =>
 *     mail.send(to, { key, signal }),
 *   summary: ({ since, at }: ScheduledRun) => mail.sendSummary(since, at),
 * };
 * await work(await replica.open('jobs/mail'), handlers, {
 *   schedules: { summary: { cron: '0 6 * * *', timeZone: 'Europe/Berlin' } },
 * });
 * ```
 */
export async function work<A extends AppDefinition>(
  space: Space<A>, handlers: Readonly<Record<string, Handler>>, options: WorkOptions = {},
): Promise<void> {
  const usage = 'work(space, { kind: async (args, job) => … }, { atOnce })';
  mustBeOptions(handlers, usage);
  mustBeOptions(options, usage);
  mustKnowOptions('work', options, {
    atOnce: true, timeoutMs: true, attempts: true, pauseMs: true, schedules: true, leaseMs: true,
    label: true, signal: true,
  });
  const byKind = new Map(Object.entries(handlers));
  for (const handler of byKind.values()) mustBeFunction(handler, usage);
  const { atOnce = 8, timeoutMs = 60_000, attempts = 20, pauseMs = 1_000 } = options;
  const { leaseMs = LEASE_MS, label, schedules = {}, signal } = options;
  const timetables = Object.entries(schedules).map(([kind, schedule]) => {
    mustBeOptions(schedule, 'schedules: { kind: { cron, timeZone } }');
    mustKnowOptions(`the schedule '${kind}'`, schedule, { cron: true, timeZone: true });
    if (byKind.has(kind)) return new Timetable(kind, schedule);
    throw new OxbowError('bad-schedule', `The schedule '${kind}' needs a handler of that name.`);
  });
  if (signal?.aborted === true) return;
  let stop = (): void => undefined;
  try {
    await untilClosed<A, void>(space, (backend, resolve, reject) => {
      const worker = new Worker(
        backend, { atOnce, timeoutMs, attempts, pauseMs, leaseMs, label, timetables },
        { run: (job, done) => run(byKind.get(job.kind), job, done), failed: reject },
      );
      stop = () => worker.stop(resolve);
      signal?.addEventListener('abort', stop);
      return (error) => worker.abandon(error);
    });
  } finally {
    signal?.removeEventListener('abort', stop);
  }
}

function run(
  handler: Handler | undefined, { key, kind, args, attempt, lease }: BegunJob,
  done: (error?: OxbowError) => void,
): (reason: unknown) => void {
  const end = new AbortController();
  const { signal } = end;
  const handle = async (): Promise<OxbowError | undefined> => {
    if (handler === undefined) {
      return new OxbowError('job-unknown', `No handler is named '${kind}'. Add it to \`work\`.`);
    }
    try {
      const job = { key, attempt, signal, lock: lockOf(lease, signal) };
      await withLoadedSpaces(() => handler(args, job));
      return undefined;
    } catch (cause) {
      return new OxbowError('job-failed', `The job '${kind}' threw: ${errorMessage(cause)}`, { cause });
    }
  };
  // The handler must not run inside a listener of the replica.
  void Promise.resolve().then(handle).then(done);
  return (reason) => end.abort(reason);
}

/**
 * Gives a failed job a fresh set of attempts under the same key. It resolves once that is
 * committed, to false if the space has no such failed job.
 *
 * Errors: the same as for `work`.
 */
export const retry = <A extends AppDefinition>(space: Space<A>, key: string): Promise<boolean> =>
  settle(space, 'oxbowRetryJob', key);

/** Deletes a failed job. It resolves and fails in the same way as {@link retry}. */
export const discard = <A extends AppDefinition>(space: Space<A>, key: string): Promise<boolean> =>
  settle(space, 'oxbowDiscardJob', key);

const settle = <A extends AppDefinition>(
  space: Space<A>, name: 'oxbowRetryJob' | 'oxbowDiscardJob', key: string,
): Promise<boolean> => untilClosed(space, (backend, resolve, reject) => {
  if (typeof key !== 'string') throw new OxbowError('bad-argument', 'Pass the `key` of a failed job.');
  backend.call(name, { key }, (outcome) => {
    if (outcome.kind !== 'rejected' || outcome.code === NOT_FAILED) resolve(outcome.kind === 'applied');
    else reject(backend.refused(outcome.code));
  });
  return () => undefined;
});
