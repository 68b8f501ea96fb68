/**
 * Carries out the tasks of reports (docs/internals/reports.md). A task runs `map` on the rows that
 * one space had at a past moment, and a named query about the past does the same:
 *
 * 1. The client must have the right to read. If the app's `access` gives it, it is watched until
 *    the answer is sent.
 * 2. The task opens the space, as a client would. So it ends if the space moves or is erased.
 * 3. It waits until no commit of that moment can still come (past-reads.ts).
 * 4. If the space has no later commit, the rows in memory are those of the moment. Otherwise the
 *    task reads them from the database, page by page.
 * 5. It runs `map`, when it has its turn (task-queue.ts) and for a limited time.
 *
 * The leader keeps nothing of a task after its answer. If it fails, the client asks the next one.
 */
import {
  formRowOf, inPresentForm, isAboutForm, limits as protocolLimits, OxbowError, type PageRow,
  type Reader, type SpaceId, type TaskResult,
} from '@oxbow/sdk/internal';
import type { NodeLimits } from '../../clients/limits.js';
import type { Claims } from '../../clients/outputs.js';
import { ACCESS_FAILED } from '../../space/running/access-rule.js';
import type { SpaceActor } from '../../space/actor.js';
import type { AppCode, Stopped } from '../../space/running/app-code.js';
import { IndexedRows, tablesWithoutIndexes } from '../../space/running/indexed-rows.js';
import { includesRead } from '../../space/running/right.js';
import type { PastFound } from '../../space/store/state-store.js';
import { rowBytes } from '../../transactions/row-bytes.js';
import type { GroupContext } from '../parts/config.js';
import type { PastReader, PastReads } from '../reads/past-reads.js';
import type { RightWatches } from '../rights/right-watches.js';
import type { SpaceDirectory } from '../spaces/space-directory.js';
import type { QueuedTask, TaskQueue } from './task-queue.js';
import { TaskRight } from './task-right.js';

export type TaskAnswer =
  | { readonly result: TaskResult }
  /** `past`: see protocol/wire/report-task.ts, and `BarrierFailed`. */
  | { readonly code: string; readonly past?: string | number | undefined };

/** The code of the app that a task runs. */
export interface Job {
  readonly what: 'report' | 'query';
  readonly name: string;
  readonly run: (rows: Reader) => TaskResult['pairs'];
}

export interface TaskCall {
  readonly space: SpaceId;
  readonly atUs: number;
  readonly job: Job;
  readonly claims: Claims;
  /** Called once, unless the task is cancelled. */
  readonly answered: (answer: TaskAnswer) => void;
}

export interface ReportTasksParts {
  readonly node: GroupContext;
  readonly code: AppCode;
  readonly spaces: Pick<SpaceDirectory, 'want' | 'leave'>;
  readonly past: Pick<PastReads, 'ask'>;
  readonly watches: RightWatches | undefined;
  readonly queue: TaskQueue;
}

/** How many tasks may hold rows of the past. */
const READING_MAX = 2;
/** These rows do not count as those of open spaces, so a task gets a part of a space's room. */
const READ_SHARE = 1 / 8;

/** The tasks of one group. */
export class ReportTasks {
  readonly parts: ReportTasksParts;
  /** Tasks that wait until they may read the past, in order, and how to begin. */
  readonly #toRead = new Map<Task, () => void>();
  readonly #reading = new Set<Task>();
  /** A time by which a space had this commit already. */
  readonly #seen = new WeakMap<SpaceActor, { readonly csn: number; readonly us: number }>();

  constructor(parts: ReportTasksParts) {
    this.parts = parts;
  }

  /** True if another turn is needed. */
  get isDue(): boolean {
    return this.#reading.size < READING_MAX && this.#toRead.size > 0;
  }

  /** Call this at the end of each turn, after `TaskQueue.told`. */
  told(): void {
    while (this.#reading.size < READING_MAX && this.#toRead.size > 0) {
      const readers = [...this.#reading].map(({ user }) => user);
      const waiting = [...this.#toRead];
      const ofOther = waiting.find(([{ user }]) => !readers.includes(user));
      const [task, read] = ofOther ?? waiting[0] ?? [];
      if (task === undefined) return;
      this.#toRead.delete(task);
      this.#reading.add(task);
      read?.();
    }
  }

  awaitTurn(task: Task): void {
    this.parts.queue.add(task);
  }

  awaitReading(task: Task, read: () => void): void {
    this.#toRead.set(task, read);
  }

  ended(task: Task): void {
    this.parts.queue.delete(task);
    this.#toRead.delete(task);
    this.#reading.delete(task);
  }

  /** True if the rows in memory are sure to be those of the moment, which must be settled. */
  isUnchangedSince(actor: SpaceActor, atUs: number): boolean {
    const csn = actor.chosenCsn;
    if (actor.entriesInFlight > 0) return false;
    if (csn === 0) return true;
    const lastUs = actor.timestampOf(csn);
    if (lastUs !== undefined && lastUs <= atUs) return true;
    // Erasures and the commits of older programs have no timestamp, and others may bear a wrong
    // date. Without this, a live report would map such a space in every round.
    const seen = this.#seen.get(actor);
    if (seen?.csn === csn) return seen.us <= atUs;
    const { hasPassed, timestamp } = this.parts.node.config;
    const us = hasPassed?.(0) === true ? timestamp?.(0) : undefined;
    if (us !== undefined) this.#seen.set(actor, { csn, us });
    return false;
  }
}

export class Task implements PastReader, QueuedTask {
  readonly #tasks: ReportTasks;
  readonly #call: TaskCall;
  #right: TaskRight | undefined;
  #isWanted = false;
  #actor: SpaceActor | undefined;
  /** Begins to read the past. Undefined before the moment is settled, and once it has begun. */
  #read: (() => void) | undefined;
  readonly #pastRows = new Map<string, PageRow[]>();
  #pastBytes = 0;
  /** The same rows for `map`. It keeps its indexes from turn to turn. */
  #past: Reader | undefined;
  #isOver = false;

  constructor(tasks: ReportTasks, call: TaskCall) {
    this.#tasks = tasks;
    this.#call = call;
  }

  get user(): string | null {
    return this.#call.claims.user;
  }

  get report(): string {
    return this.#call.job.name;
  }

  // 1. The right.

  start(): void {
    const { space } = this.#call;
    const right: TaskRight = new TaskRight(this.#tasks.parts, this.#call, {
      rightChanged: () => (includesRead(right.value) ? this.#open() : this.fail('forbidden')),
      doubtEnded: () => undefined,
      failed: (code, message, isPassing) =>
        this.spaceRefused(space, code, message, isPassing && code !== ACCESS_FAILED),
    });
    this.#right = right;
    right.start();
  }

  // 2. The space.

  #open(): void {
    if (this.#isWanted || this.#isOver) return;
    this.#isWanted = true;
    this.#tasks.parts.spaces.want(this.#call.space, this);
  }

  spaceReady(actor: SpaceActor): void {
    this.#actor = actor;
    this.#ask(undefined, (read) => {
      if (this.#isOver) return;
      this.#read = read;
      this.#tasks.awaitTurn(this);
    });
  }

  spaceRefused(_space: SpaceId, code: string, message: string, isPassing: boolean): void {
    this.fail(code, isPassing ? undefined : message);
  }

  // 3. and 4. The rows of the moment.

  #ask(after: string | undefined, settled?: (read: () => void) => void): void {
    const { space, atUs } = this.#call;
    this.#tasks.parts.past.ask({ reader: this, space, id: 0, atUs, after, settled });
  }

  takeTurn(): void {
    const [actor, read] = [this.#actor, this.#read];
    if (actor === undefined) return;
    const { app, limits } = this.#tasks.parts.node.config;
    const isUnchanged = this.#tasks.isUnchangedSince(actor, this.#call.atUs);
    const csn = isUnchanged ? actor.chosenCsn : undefined;
    if (read === undefined) {
      const past = { rows: tablesWithoutIndexes(), form: formRowOf(actor.rows) };
      if (this.#past === undefined) {
        for (const [table, rows] of this.#pastRows) past.rows.load(table, rows.sort(byKey));
      }
      return this.#map(() => (this.#past ??= new IndexedRows(
        app, inPresentForm(app, past, this.#noteNotMigrated()), this.#tasks.parts.code)), csn);
    }
    // A server that keeps no past must say so, whether a space is busy or not.
    if (isUnchanged && limits.historyMs > 0) return this.#map(() => actor.rows, csn);
    this.#read = undefined;
    this.#tasks.awaitReading(this, read);
  }

  pastFound(space: SpaceId, _id: number, found: PastFound): void {
    if (this.#isOver) return;
    if (found.kind === 'off') return this.fail('history-off');
    if (found.kind === 'missing') {
      return this.fail('history-missing', found.sinceUs === Infinity ? undefined : found.sinceUs);
    }
    const { app, limits } = this.#tasks.parts.node.config;
    for (const { table, key, row } of found.rows) {
      if (row === null || (!app.shapes.has(table) && !isAboutForm(table))) continue;
      const rows = this.#pastRows.get(table);
      if (rows === undefined) this.#pastRows.set(table, [[key, row]]);
      else rows.push([key, row]);
      this.#pastBytes += rowBytes(row);
    }
    if (this.#pastBytes > limits.spaceBytesMax * READ_SHARE) {
      return this.fail(`${this.#call.job.what}-too-large`, `The rows that '${space}' had at that moment take too much of the server's memory. Cut the space into smaller ones, or give the server more memory.`);
    }
    if (found.next === undefined) this.#tasks.awaitTurn(this);
    else this.#ask(found.next);
  }

  pastFailed(_space: SpaceId, _id: number, code: string): void {
    // The client takes `space-not-open` for the answer of a server that knows no tasks.
    this.fail(code === 'space-not-open' ? 'store-busy' : code);
  }

  /** Logs only the first row, because all rows of a table may fail for one reason. */
  #noteNotMigrated(): (error: OxbowError) => void {
    const { outputs } = this.#tasks.parts.node;
    let count = 0;
    return ({ code, message: reason }) => {
      if (++count === 1) outputs.log('error', 'row-not-migrated', { space: this.#call.space, code, reason });
    };
  }

  // 5. Map.

  /** `rowsOf` runs within the time limit, too, because migrations are code of the app. */
  #map(rowsOf: () => Reader, csn: number | undefined): void {
    const { code, node: { config, tally } } = this.#tasks.parts;
    const { history, limits } = config;
    const { space, job: { what, name, run } } = this.#call;
    if (this.#right?.watch?.isInDoubt() === true) return this.fail('store-busy');
    const call = { what, space, user: this.user, name };
    const ran = this.#failing(() =>
      code.attempt(call, () => run(rowsOf()), limits.reportMapMs));
    if (ran?.kind === 'indexing') return this.#tasks.awaitTurn(this);
    tally.add(what === 'report' ? 'report_tasks' : 'query_runs');
    if (ran?.kind === 'done') this.#answer({ result: { pairs: ran.result, history, csn } });
    else if (ran !== undefined) {
      const why = tooSlow(call, ran, limits);
      this.fail(why.code, why.message);
    }
  }

  /** Undefined: `run` has thrown, and the task has failed. */
  #failing<T>(run: () => T): T | undefined {
    try {
      return run();
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
      const { space, job: { what, name } } = this.#call;
      if (error.code === `${what}-failed`) {
        this.#tasks.parts.code.threw({ what, space, user: this.user, name }, error.cause);
      }
      this.fail(error.code, error.message.slice(0, protocolLimits.textCharsMax));
      return undefined;
    }
  }

  // The end.

  /** `past`: see `TaskAnswer`. */
  fail(code: string, past?: string | number): void {
    this.#answer({ code, past });
  }

  #answer(answer: TaskAnswer): void {
    if (this.#isOver) return;
    this.cancel();
    this.#call.answered(answer);
  }

  cancel(): void {
    this.#isOver = true;
    this.#pastRows.clear();
    this.#past = undefined;
    this.#tasks.ended(this);
    this.#right?.watch?.end();
    this.#tasks.parts.spaces.leave(this.#call.space, this);
  }
}

export function tooSlow(
  { what, name, space }: Omit<Job, 'run'> & { readonly space: SpaceId }, { why }: Stopped,
  { reportMapMs }: NodeLimits,
): { readonly code: string; readonly message: string } {
  const when = why === 'time' ? `after ${reportMapMs} ms` : 'for taking too much memory';
  return {
    code: `${what}-too-slow`,
    message: `The ${what} '${name}' was stopped ${when} in '${space}'. Look for an endless loop, or narrow it by an index.`,
  };
}

/** Stores order keys by their bytes. */
const byKey = (a: PageRow, b: PageRow): number => (a[0] < b[0] ? -1 : 1);
