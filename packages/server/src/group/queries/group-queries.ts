/**
 * The named queries that one group answers, and when each of them may begin its next run
 * (served-query.ts). A query whose space is in memory begins at once. The others take turns, a few
 * at a time, so that a search in a thousand spaces holds only a few of them.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Tenant } from '../../clients/fair-memory.js';
import { minVersionOfRows } from '../../space/running/migrate.js';
import type { Barriers } from '../reads/barriers.js';
import type { SpaceDirectory } from '../spaces/space-directory.js';
import type { ReportTasks, ReportTasksParts } from '../tasks/report-tasks.js';
import { ReadSets } from './read-sets.js';

export interface QueriesParts extends ReportTasksParts {
  readonly spaces: SpaceDirectory;
  readonly barriers: Pick<Barriers, 'ask'>;
  readonly reports: ReportTasks;
}

export interface ScheduledQuery extends Tenant {
  readonly space: SpaceId;
  /** The name and the arguments, which are the same in all spaces that a client asks about. */
  readonly call: string;
  /** True if the run may have to read from disk. */
  readonly isCold: boolean;
  begin(): void;
  /** Sends the answer that waits, if that is safe now. */
  maybeAnswer(): void;
  /** The space belongs to another group from now on. */
  moved(): void;
}

/** Other groups of the node do not tell when they have finished a load. */
const ASK_ROOM_MS = 10;

export class GroupQueries {
  readonly parts: QueriesParts;
  readonly reads: ReadSets;
  /** Goes with each result, because queries run only on rows that have had all steps. */
  readonly minVersion: number | undefined;
  readonly all = new Set<ScheduledQuery>();
  /** Queries that must run again, with the earliest time in `Turn.elapsedMs`. */
  readonly #paused = new Map<ScheduledQuery, number>();
  #firstPauseEndsMs = Infinity;
  readonly #warm = new Set<ScheduledQuery>();
  /** By user and then by call, both in the order of their turns. */
  readonly #cold = new Map<Tenant['user'], Map<string, Set<ScheduledQuery>>>();
  readonly #toAnswer = new Set<ScheduledQuery>();
  #needsTurn = false;

  constructor(parts: QueriesParts) {
    this.parts = parts;
    this.reads = new ReadSets(parts.node.config.app);
    this.minVersion = minVersionOfRows(parts.node.config.app);
  }

  get isDue(): boolean {
    return this.#needsTurn || this.#warm.size > 0 || this.#toAnswer.size > 0 ||
      this.reads.hasChanges;
  }

  get dueMs(): number {
    const { now, elapsedMs } = this.parts.node.turn;
    const pauseMs = Math.ceil(Math.max(1, this.#firstPauseEndsMs - elapsedMs));
    return now + Math.min(pauseMs, this.#cold.size > 0 ? ASK_ROOM_MS : Infinity);
  }

  /** Calls `begin` in this turn or a later one, but not before `notBeforeMs`. */
  schedule(query: ScheduledQuery, notBeforeMs = 0): void {
    if (notBeforeMs > this.parts.node.turn.elapsedMs) {
      this.#paused.set(query, notBeforeMs);
      this.#firstPauseEndsMs = Math.min(this.#firstPauseEndsMs, notBeforeMs);
    } else if (query.isCold) {
      const { user, call } = query;
      const calls = this.#cold.get(user) ?? new Map<string, Set<ScheduledQuery>>();
      const queries = calls.get(call) ?? new Set<ScheduledQuery>();
      this.#cold.set(user, calls.set(call, queries.add(query)));
      this.#needsTurn = true;
    } else this.#warm.add(query);
  }

  /** Undoes `schedule`, and frees the query's place for reading from disk. */
  unschedule(query: ScheduledQuery): void {
    this.#paused.delete(query);
    this.#warm.delete(query);
    this.#toAnswer.delete(query);
    this.#leaveCold(query);
    const isFreed = this.parts.node.budgets.queries.endLoad(query);
    if (isFreed && this.#cold.size > 0) this.#needsTurn = true;
  }

  /** Calls `maybeAnswer` after the commits of this turn were sent. */
  answerSoon(query: ScheduledQuery): void {
    this.#toAnswer.add(query);
  }

  /** The log is asked only once in a turn, so a barrier that comes after that needs another. */
  askedBarrier(): void {
    this.#needsTurn = true;
  }

  step(): void {
    if (this.parts.node.turn.elapsedMs >= this.#firstPauseEndsMs) this.#endPauses();
    for (const query of this.#warm) {
      this.#warm.delete(query);
      query.begin();
    }
    if (this.#cold.size > 0) this.#beginLoads();
    this.#needsTurn = false;
  }

  #endPauses(): void {
    const paused = [...this.#paused];
    this.#paused.clear();
    this.#firstPauseEndsMs = Infinity;
    for (const [query, untilMs] of paused) this.schedule(query, untilMs);
  }

  #beginLoads(): void {
    const { turn: { now }, budgets: { queries: room } } = this.parts.node;
    if (room.isBusy(now)) return;
    for (const [user, calls] of [...this.#cold]) {
      // A call that moves to the end of the map comes up again in this loop.
      for (const [call, queries] of calls) {
        const [query] = queries;
        if (query === undefined || (query.isCold && !room.beginLoad(query, now))) break;
        this.#leaveCold(query);
        if (calls.delete(call)) calls.set(call, queries);
        if (this.#cold.delete(user)) this.#cold.set(user, calls);
        query.begin();
      }
    }
  }

  #leaveCold(query: ScheduledQuery): void {
    const calls = this.#cold.get(query.user);
    const queries = calls?.get(query.call);
    if (queries?.delete(query) === true && queries.size === 0) calls?.delete(query.call);
    if (calls?.size === 0) this.#cold.delete(query.user);
  }

  /** Call this at the end of each turn, before `TaskQueue.told`. */
  told(): void {
    this.reads.compare();
    for (const query of this.#toAnswer) {
      this.#toAnswer.delete(query);
      query.maybeAnswer();
    }
  }

  /** Call this when `hasSpace` has become false for some spaces. */
  giveSpaces(): void {
    const { hasSpace } = this.parts.node.config;
    for (const query of [...this.all]) if (hasSpace?.(query.space) === false) query.moved();
  }
}
