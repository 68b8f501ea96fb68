/** `runReport` and `liveReport`: the rounds of a `Reporter` as promises. */
import { mustBeFunction, mustBeOptions } from '../../../api/arguments.js';
import type { CallParts } from '../../../api/features.js';
import { INSIDES } from '../../../api/insides.js';
import type { Replica } from '../../../api/replica.js';
import type { Waiting } from '../../../host/closing.js';
import type { AppDefinition } from '../../../model/index.js';
import type { ReportArgs, ReportName, ReportValue } from '../../../model/define/report.js';
import { isSpaceId, OxbowError, type Value } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { momentOf, timestampOf } from '../../multi-space/past.js';
import { Reporter, type ReportProgress } from './reporter.js';

/** Options of `runReport` and `liveReport`. */
export interface ReportCallOptions extends Waiting {
  /** A prefix and `*`, or the name of one space. */
  readonly spaces: string;
  /**
   * Counts only the spaces that the user may read. By default, the call fails with `report-partial`
   * unless the token itself gives the right to read all of `spaces`.
   */
  readonly readableOnly?: boolean;
  /** Called whenever one more space has its result. */
  readonly onProgress?: (progress: ReportProgress) => void;
  /**
   * The call fails with `report-unavailable` if it makes no progress for this long. Default: 30,000
   * for `runReport`. `liveReport` waits until the servers are back.
   */
  readonly timeoutMs?: number;
}

/** The options of {@link runReport}. */
export interface RunReportOptions extends ReportCallOptions {
  /**
   * The moment to report on: the `at` of an earlier result, a receipt's `timestamp`, a date, or
   * milliseconds since 1970. Default: the server's current time.
   */
  readonly at?: Date | number | 'now';
}

/** The options of {@link liveReport}. */
export interface LiveReportOptions extends ReportCallOptions {
  /** The shortest pause between two rounds. Default: 1,000. */
  readonly everyMs?: number;
}

/** The `args` option of a report call, which is optional if the schema accepts undefined. */
export type WithReportArgs<Args> =
  undefined extends Args ? { readonly args?: Args } : { readonly args: Args };

/** The result of a report. */
export interface ReportResult<V> {
  /**
   * The moment that the rows are from. You can pass it as `at` to `runReport` or `replica.read`.
   */
  readonly at: number;
  /** The value for each key, ordered by key. */
  readonly values: ReadonlyMap<string, V>;
  /** How many spaces had rows at that moment. */
  readonly spaces: number;
  /** How many of those spaces `map` had to run on for this result. */
  readonly mapped: number;
}

type AnyOptions = ReportCallOptions & { readonly args?: Value };

/**
 * Runs one of the app's reports over many spaces as they all were at one moment. The servers run
 * `map`, so no rows are downloaded. They must keep history (`oxbow serve --history 1h`).
 *
 * Errors: `report-failed`, `report-too-large`, `report-too-slow`, `report-unavailable`,
 * `report-unknown`, `report-partial`, `args-invalid`, `history-off`, `history-missing`,
 * `app-outdated`, `replica-closed`, or the signal's reason.
 *
 * @example
 * ```ts
 * const { values } = await runReport(replica, 'hoursByRoom', {
 *   spaces: 'team/*',
 *   args: { from },
 * });
 * ```
 */
export async function runReport<A extends AppDefinition, N extends ReportName<A>>(
  replica: Replica<A>, name: N, options: RunReportOptions & WithReportArgs<ReportArgs<A, N>>,
): Promise<ReportResult<ReportValue<A, N>>> {
  const parts = partsOf(replica, options, "runReport(replica, name, { spaces: 'team/*', args })");
  mustKnowOptions<RunReportOptions & { args?: unknown }>('runReport', options, {
    spaces: true, args: true, at: true, onProgress: true, timeoutMs: true, signal: true,
    readableOnly: true,
  });
  const { at = 'now', timeoutMs = 30_000 } = options;
  const atUs = at === 'now' ? undefined : momentOf(at);
  const reporter = reporterOf(parts, name, options);
  try {
    return await round(parts, reporter, { ...options, timeoutMs }, atUs);
  } finally {
    reporter.stop();
  }
}

/**
 * Yields the result of a report, and a new result whenever spaces have changed. Each result is
 * exact as of its own moment, although only the changed spaces are mapped again. The next round
 * starts when your loop asks for it, and `break` stops the report.
 *
 * Errors: the same as for `runReport`.
 *
 * @example
 * ```ts
 * const results = liveReport(replica, 'failures', { spaces: 'site/*', signal });
 * for await (const { values } of results) {
 *   draw(values);
 * }
 * ```
 */
export async function* liveReport<A extends AppDefinition, N extends ReportName<A>>(
  replica: Replica<A>, name: N, options: LiveReportOptions & WithReportArgs<ReportArgs<A, N>>,
): AsyncGenerator<ReportResult<ReportValue<A, N>>, never, undefined> {
  const usage = "liveReport(replica, name, { spaces: 'team/*', args })";
  const parts = partsOf(replica, options, usage);
  const { closing, clock } = parts;
  mustKnowOptions<LiveReportOptions & { args?: unknown }>('liveReport', options, {
    spaces: true, args: true, everyMs: true, onProgress: true, timeoutMs: true, signal: true,
    readableOnly: true,
  });
  const { everyMs = 1_000, signal } = options;
  if (!isDuration(everyMs)) throw badArgument('0 or more as everyMs', usage);
  let changed = (): void => undefined;
  const reporter = reporterOf(parts, name, options, () => changed());
  let leave = (): void => undefined;
  // The loop may be busy with a result for long. The watch must end even then.
  const stop = (): void => reporter.stop();
  closing.race<void>((resolve) => {
    leave = resolve;
    return () => undefined;
  }, { signal }).then(stop, stop);
  try {
    for (;;) {
      yield await round(parts, reporter, options, undefined);
      await closing.race<void>((resolve) => clock.after(everyMs, resolve), { signal });
      await closing.race<void>((resolve) => {
        changed = () => {
          if (!reporter.isBehind) return;
          changed = () => undefined;
          resolve();
        };
        changed();
        return () => undefined;
      }, { signal });
    }
  } finally {
    leave();
    stop();
  }
}

/** Errors: `bad-argument`, `replica-closed`. */
function partsOf<A extends AppDefinition>(
  replica: Replica<A>, options: ReportCallOptions, usage: string,
): CallParts<A> {
  const parts: CallParts<A> | undefined = replica?.[INSIDES];
  if (parts?.page === undefined || parts.app === undefined) throw badArgument('a replica', usage);
  mustBeOptions(options, usage);
  const { spaces, onProgress, timeoutMs = 0 } = options;
  if (!isSpaceId(spaces)) throw badArgument('the name of a space, or its start and *', usage);
  if (!isDuration(timeoutMs)) throw badArgument('0 or more as timeoutMs', usage);
  if (onProgress !== undefined) mustBeFunction(onProgress, usage);
  parts.closing.check();
  return parts;
}

const reporterOf = <A extends AppDefinition>(
  { app, clock, page }: CallParts<A>, report: string, { spaces, args, readableOnly }: AnyOptions,
  changed?: () => void,
): Reporter => new Reporter(
  { app, clock, host: () => page.present }, { report, spaces, args, readableOnly }, changed);

function round<A extends AppDefinition, V>(
  { closing, clock }: CallParts<A>, reporter: Reporter, options: AnyOptions,
  atUs: number | undefined,
): Promise<ReportResult<V>> {
  const { onProgress, timeoutMs, signal } = options;
  return closing.race((resolve, reject) => {
    let isOver = false;
    // The app's function must not run inside a turn of the replica.
    const progress = (told: ReportProgress): void => clock.soon(() => {
      try {
        if (!isOver && signal?.aborted !== true) onProgress?.(told);
      } catch (error) {
        reject(error);
      }
    });
    reporter.round({
      atUs, timeoutMs, ...(onProgress && { progress }),
      done: (result) => clock.soon(() => {
        if (result instanceof OxbowError) return reject(result);
        const { spaces, mapped } = result;
        // reason: these are the values of the report's `map` and `reduce`.
        const values = result.values as ReadonlyMap<string, V>;
        resolve({ at: timestampOf(result.atUs), values, spaces, mapped });
      }),
    });
    return () => {
      isOver = true;
    };
  }, { signal });
}

const isDuration = (ms: unknown): boolean => typeof ms === 'number' && ms >= 0;

const badArgument = (wanted: string, usage: string): OxbowError =>
  new OxbowError('bad-argument', `Expected ${wanted}. Write: ${usage}.`);
