/**
 * One named query of one client about one space (docs/internals/queries.md). Each run takes these
 * steps:
 *
 * 1. The user must have the right to read, or the right to write and a query with
 *    `server.authorize`. If the app's `access` gives it, it is watched until the query ends.
 * 2. The query opens the space, as a client would. Before its first run it also passes a barrier,
 *    so that it sees every commit that anybody has been told of.
 * 3. It runs on the rows in memory, when its user has a turn and its link has room.
 * 4. These rows are ahead of the log. So the answer waits until their last commit is chosen, and
 *    while the right may have changed.
 * 5. The query lets go of the space. A live one keeps what it has read, and begins again when a
 *    commit changes that (read-sets.ts).
 *
 * A query about the past is carried out like the task of a report instead.
 */
import {
  answerQuery, decodeQueryValue, OxbowError, queryForbidden, queryNames, queryOf, type EncodedValue,
  type Observed, type QueryAnswer, type QueryQuestion, type QueryRefusal, type Reader, type SpaceId,
} from '@oxbow/sdk/internal';
import type { Claims } from '../../clients/outputs.js';
import { wasTaken } from '../../clients/rights.js';
import { SPACE_MOVED } from '../../clients/refused.js';
import type { SpaceActor } from '../../space/actor.js';
import { includesRead } from '../../space/running/right.js';
import { claimsIn } from '../../space/running/server-context.js';
import { narrowed } from '../../space/running/write-only.js';
import { uptimeMs } from '../parts/config.js';
import type { BarrierReader } from '../reads/barriers.js';
import type { Guest } from '../spaces/space-directory.js';
import { Task, tooSlow, type TaskAnswer } from '../tasks/report-tasks.js';
import type { QueuedTask } from '../tasks/task-queue.js';
import { TaskRight } from '../tasks/task-right.js';
import type { GroupQueries, ScheduledQuery } from './group-queries.js';
import type { Reading } from './read-sets.js';

/** What a query needs of its client's connection. */
export interface QueryClient {
  readonly claims: Claims;
  /** If the link has no room for an answer, returns false and calls `resume` when it has. */
  hasRoomFor(query: ServedQuery): boolean;
  /** The answers that wait for the log have grown or shrunk by so many chars. */
  holding(chars: number): void;
  send(query: ServedQuery, answer: QueryAnswer): void;
  /** The app's function has failed or was stopped. */
  failed(query: ServedQuery, why: QueryRefusal): void;
  ended(query: ServedQuery): void;
}

type Phase =
  /** Nothing is to do until a commit, another right or room on the link says so. */
  | { readonly kind: 'resting' }
  /** Steps 1 to 3. */
  | { readonly kind: 'scheduled' | 'asking-right' | 'opening' }
  | { readonly kind: 'due'; readonly actor: SpaceActor }
  /** Step 4. */
  | {
    readonly kind: 'holding'; readonly actor: SpaceActor; readonly csn: number;
    readonly answer: QueryAnswer;
  }
  | { readonly kind: 'past'; readonly task: Task }
  | { readonly kind: 'over' };

/** A live query pauses for this long between two runs, or for some times as long as it has run. */
const PAUSE_MS = 100;
const PAUSE_PER_RUN = 4;
/** What a query takes without its arguments, its read set and its last answer. */
const OWN_BYTES = 1_024;
const RESTING = { kind: 'resting' } as const;
const MOVED = { code: 'not-leader', message: 'The space has another leader. Try again.' };
/** After these failures, other rows cannot help. */
const FINAL: ReadonlySet<string> = new Set(['args-invalid', 'schema-async']);
const FINAL_IN_PAST: Readonly<Record<string, string>> = {
  'history-off': 'The server keeps no past. Start it with --history.',
  'history-missing': 'The server no longer has the rows of that moment. Ask for a later one.',
  'date-wrong': "The server's time is ahead of the date. Use the timestamp of a receipt.",
};

export class ServedQuery implements ScheduledQuery, QueuedTask, Reading, Guest, BarrierReader {
  readonly id: number;
  readonly question: QueryQuestion;
  readonly space: SpaceId;
  readonly user: string | null;
  /** False until the function has run once. */
  hasRun = false;
  readonly #queries: GroupQueries;
  readonly #client: QueryClient;
  #phase: Phase = RESTING;
  #right: TaskRight | undefined;
  #isRightKnown = false;
  #hasPassedBarrier = false;
  /** Counts the barriers, so that the answer to an earlier one is recognised. */
  #barriers = 0;
  #isOutdated = false;
  #nextRunMs = 0;
  /** The last answer that was sent. */
  #told: QueryAnswer | undefined;

  constructor(queries: GroupQueries, client: QueryClient, id: number, question: QueryQuestion) {
    this.#queries = queries;
    this.#client = client;
    this.id = id;
    this.question = question;
    this.space = question.space;
    this.user = client.claims.user;
  }

  get call(): string {
    return `${this.question.name} ${this.question.args.json}`;
  }

  get isCold(): boolean {
    const { spaces } = this.#queries.parts;
    return this.question.at !== undefined || spaces.actor(this.space) === undefined;
  }

  start(): void {
    const { app } = this.#queries.parts.node.config;
    this.#queries.all.add(this);
    const { name } = this.question;
    if (!queryNames(app).includes(name)) {
      const message = `The server's app has no query '${name}'. Run the same version of the app on the server and on this client.`;
      return this.fail({ code: 'query-unknown', message });
    }
    this.resume();
    this.#weigh(0);
  }

  /** Begins a run, unless one is under way. */
  resume(): void {
    if (this.#phase.kind !== 'resting') return;
    this.#phase = { kind: 'scheduled' };
    this.#queries.schedule(this, this.#nextRunMs);
  }

  outdated(): void {
    this.#isOutdated = true;
    this.resume();
  }

  // 1. The right.

  begin(): void {
    if (!this.#client.hasRoomFor(this)) return this.#rest();
    const { at } = this.question;
    if (at !== undefined) return this.#readPast(at);
    if (this.#isRightKnown) return this.#open();
    this.#phase = { kind: 'asking-right' };
    const asked = { space: this.space, claims: this.#client.claims };
    this.#right = new TaskRight(this.#queries.parts, asked, {
      rightChanged: () => this.#onRightChanged(),
      doubtEnded: () => this.spaceChanged(),
      failed: (...why) => this.spaceRefused(this.space, ...why),
    });
    this.#right.start();
  }

  get #mayRun(): boolean {
    const { app } = this.#queries.parts.node.config;
    const right = narrowed(this.#right?.value ?? 'none', app, this.space);
    const { server } = queryOf(app, this.question.name);
    return includesRead(right) || (right === 'w' && server?.authorize !== undefined);
  }

  /** An answer that waits was made under the former right, so it is dropped. */
  #onRightChanged(): void {
    if (this.#phase.kind === 'over') return;
    this.#isRightKnown = true;
    if (this.#phase.kind === 'asking-right' && this.#mayRun) return this.#open();
    this.#rest();
    this.#queries.reads.drop(this);
    if (this.#mayRun) this.resume();
    else this.#tell(this.#forbidden);
  }

  get #forbidden(): QueryRefusal {
    // A new link would forget what was taken, before the device has asked about its closed spaces.
    const isTaken = this.question.isLive === true && wasTaken(this.space, this.#client.claims);
    const isDecided = isTaken || this.#right?.watch !== undefined || undefined;
    return { ...refusalOf(queryForbidden(this.question)), isDecided };
  }

  // 2. The space.

  #open(): void {
    if (!this.#mayRun) return this.#rest();
    this.#phase = { kind: 'opening' };
    this.#queries.parts.spaces.want(this.space, this);
  }

  spaceReady(actor: SpaceActor): void {
    if (this.#phase.kind !== 'opening') return;
    this.#phase = { kind: 'due', actor };
    const { barriers, queue, spaces } = this.#queries.parts;
    spaces.keepForQueries(this.space);
    if (this.#hasPassedBarrier) return queue.add(this);
    barriers.ask({ guest: this, reader: this, space: this.space, id: ++this.#barriers });
    this.#queries.askedBarrier();
  }

  spaceRefused(_space: SpaceId, code: string, message: string, isPassing: boolean): void {
    this.fail({ ...code === SPACE_MOVED ? MOVED : { code, message }, isPassing });
  }

  moved(): void {
    this.fail({ ...MOVED, isPassing: true });
  }

  barrierReached(): void {
    this.#hasPassedBarrier = true;
    if (this.#phase.kind === 'due') this.#queries.parts.queue.add(this);
  }

  barrierFailed(_space: SpaceId, id: number): void {
    if (id === this.#barriers && this.#phase.kind === 'due' && !this.#hasPassedBarrier) this.moved();
  }

  // 3. The run.

  takeTurn(): boolean {
    if (this.#phase.kind !== 'due') return true;
    const { actor } = this.#phase;
    const { code, queue, node: { config, tally, turn } } = this.#queries.parts;
    const { space, user, question: { name, isLive } } = this;
    // A space that a transaction holds is given to its guests before it is migrated.
    if (actor.needsMigration) {
      this.fail({ code: 'migration-waits', message: 'The space is being migrated.', isPassing: true });
      return true;
    }
    if (!this.#client.hasRoomFor(this)) {
      this.#rest();
      return true;
    }
    const isOutsider = !includesRead(this.#right?.value ?? 'none');
    const fromMs = uptimeMs(config);
    const ran = code.attempt(
      { what: 'query', space, user, name }, () => this.#run(actor.rows, isOutsider),
      config.limits.reportMapMs);
    if (ran.kind === 'indexing') {
      queue.add(this);
      return false;
    }
    tally.add('query_runs');
    this.hasRun = true;
    if (ran.kind === 'stopped') {
      this.#stopped(tooSlow({ what: 'query', name, space }, ran, config.limits));
      return false;
    }
    const pauseMs = Math.max(PAUSE_MS, PAUSE_PER_RUN * (uptimeMs(config) - fromMs));
    this.#nextRunMs = turn.elapsedMs + pauseMs;
    this.#isOutdated = false;
    const csn = actor.nextCsn - 1;
    const answer = ran.result.ok
      ? { history: config.history, csn, value: ran.result.result }
      : this.#failureOf(ran.result.error, isOutsider);
    this.#queries.unschedule(this);
    this.#phase = { kind: 'holding', actor, csn, answer };
    this.#client.holding(charsIn(answer));
    if (isLive === true) {
      this.#weigh(this.#queries.reads.note(this, ran.result.reads) + 2 * charsIn(answer));
    }
    this.maybeAnswer();
    return true;
  }

  #run(rows: Reader, isOutsider: boolean): Observed<EncodedValue> {
    const { app } = this.#queries.parts.node.config;
    const { space, user, question: { name, args } } = this;
    const outsider = isOutsider ? claimsIn(this.#client.claims.payload) : undefined;
    const call = { name, space, user, outsider, args: decodeQueryValue(args) };
    return answerQuery(app, rows, call);
  }

  #failureOf(error: unknown, isOutsider: boolean): QueryAnswer {
    const { code, message } = refusalOf(error);
    if (code === 'forbidden') return this.#forbidden;
    if (code !== 'query-failed') return { code, message, ends: FINAL.has(code) };
    this.#client.failed(this, { code, message });
    const { space, user, question: { name } } = this;
    this.#queries.parts.code.threw({ what: 'query', space, user, name }, Object(error).cause);
    // The text of an error may quote rows.
    const plain = `The query '${name}' has failed. The server's log says why.`;
    return { code, message: isOutsider ? plain : message };
  }

  #stopped(why: QueryRefusal): void {
    this.fail(why);
    this.#client.failed(this, why);
  }

  #weigh(moreBytes: number): void {
    const { json, meta = '' } = this.question.args;
    const bytes = OWN_BYTES + 2 * (json.length + meta.length) + moreBytes;
    this.#queries.parts.node.budgets.queries.weigh(this, bytes);
  }

  giveWay(): void {
    const message = 'The server holds as many queries as it can, and you have the most. Close some.';
    this.fail({ code: 'too-many-queries', message, isPassing: true });
  }

  // 4. The answer.

  spaceChanged(): void {
    if (this.#phase.kind === 'holding') this.#queries.answerSoon(this);
  }

  maybeAnswer(): void {
    if (this.#phase.kind !== 'holding') return;
    const { actor, csn, answer } = this.#phase;
    if (actor.chosenCsn < csn) return;
    if (this.#right?.watch?.mayBeChanging() === true) return;
    this.#rest();
    this.#tell(answer);
    if (this.#isOutdated) this.resume();
  }

  #tell(answer: QueryAnswer): void {
    if (this.question.isLive !== true || answer.ends === true) return this.#end(answer);
    if (this.#told !== undefined && isSameAnswer(this.#told, answer)) return;
    this.#told = answer;
    this.#client.send(this, answer);
  }

  // 5. Between two runs.

  #rest(): void {
    const phase = this.#phase;
    const { queue, spaces } = this.#queries.parts;
    if (phase.kind === 'over') return;
    this.#phase = RESTING;
    if (phase.kind === 'holding') this.#client.holding(-charsIn(phase.answer));
    if (phase.kind === 'past') phase.task.cancel();
    this.#queries.unschedule(this);
    queue.delete(this);
    spaces.leave(this.space, this);
  }

  // The past.

  /** `server.authorize` would judge by rows of the past, too. So only readers get an answer. */
  #readPast(atUs: number): void {
    const { reports, node: { config } } = this.#queries.parts;
    const { space, question: { name } } = this;
    const run = (rows: Reader): EncodedValue => {
      const observed = this.#run(rows, false);
      if (observed.ok) return observed.result;
      throw observed.error;
    };
    const answered = (answer: TaskAnswer): void => {
      if ('result' in answer) {
        const { pairs: value = NOTHING, csn = 0 } = answer.result;
        return this.#end({ history: config.history, csn, value });
      }
      const { code, past } = answer;
      const message = typeof past === 'string' ? past : FINAL_IN_PAST[code];
      if (code === 'forbidden') this.fail(this.#forbidden);
      else if (message === undefined) this.spaceRefused(space, code, 'The server cannot read the past now.', true);
      else if (code === 'query-too-slow') this.#stopped({ code, message });
      else this.fail({ code, message });
    };
    const task = new Task(reports, {
      space, atUs, answered, claims: this.#client.claims, job: { what: 'query', name, run },
    });
    this.#phase = { kind: 'past', task };
    task.start();
  }

  // The end.

  fail(why: QueryRefusal): void {
    this.#end(why);
  }

  #end(answer: QueryAnswer): void {
    if (this.#phase.kind === 'over') return;
    this.cancel();
    this.#client.send(this, { ...answer, ends: true });
  }

  cancel(): void {
    this.#rest();
    this.#phase = { kind: 'over' };
    this.#right?.watch?.end();
    this.#queries.reads.drop(this);
    this.#queries.all.delete(this);
    this.#queries.parts.node.budgets.queries.leave(this);
    this.#client.ended(this);
  }
}

const NOTHING: EncodedValue = { json: 'null' };

const charsIn = (answer: QueryAnswer): number =>
  ('code' in answer ? answer.message.length : answer.value.json.length + (answer.value.meta?.length ?? 0));

const isSameAnswer = (a: QueryAnswer, b: QueryAnswer): boolean => ('code' in a
  ? 'code' in b && a.message === b.message
  : 'value' in b && a.value.json === b.value.json && a.value.meta === b.value.meta);

function refusalOf(error: unknown): QueryRefusal {
  if (!(error instanceof OxbowError)) throw error;
  return { code: error.code, message: error.message };
}
