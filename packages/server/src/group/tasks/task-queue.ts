/**
 * Gives reports and queries their turns. Their code blocks the server, so a turn runs one long
 * task, or short ones for a few milliseconds. The user who has had the least time goes first
 * (user-time.ts).
 */
import { uptimeMs, type GroupContext } from '../parts/config.js';

export interface QueuedTask {
  readonly user: string | null;
  /** Returns true if the work was of a kind of which several fit into one turn. */
  takeTurn(): boolean | void;
}

const RESTED_MS = 10;
const TURN_MS = 4;
const TASKS_PER_TURN_MAX = 256;

export class TaskQueue {
  readonly #node: GroupContext;
  /** The tasks of each user, in order. The user whose last turn was longest ago comes first. */
  readonly #due = new Map<string | null, Set<QueuedTask>>();

  constructor(node: GroupContext) {
    this.#node = node;
  }

  /** True if another turn is needed. */
  get isDue(): boolean {
    return this.#next() !== undefined;
  }

  /** When to look again whether a user has rested, as a time of day. */
  get dueMs(): number {
    return this.#due.size > 0 ? this.#node.turn.now + RESTED_MS : Infinity;
  }

  add(task: QueuedTask): void {
    this.#due.set(task.user, (this.#due.get(task.user) ?? new Set<QueuedTask>()).add(task));
  }

  delete(task: QueuedTask): void {
    const tasks = this.#due.get(task.user);
    if (tasks?.delete(task) === true && tasks.size === 0) this.#due.delete(task.user);
  }

  /** Call this at the end of each turn, after `PastReads.told`. */
  told(): void {
    if (this.#due.size === 0) return;
    const { config, budgets: { time } } = this.#node;
    let fromMs = uptimeMs(config);
    const untilMs = fromMs + TURN_MS;
    for (let count = 0; count < TASKS_PER_TURN_MAX && fromMs < untilMs; count++) {
      const task = this.#next();
      if (task === undefined) return;
      this.#take(task);
      const isShort = task.takeTurn() === true;
      const toMs = uptimeMs(config);
      time.spend(task.user, fromMs, toMs);
      if (!isShort) return;
      fromMs = toMs;
    }
  }

  #take(task: QueuedTask): void {
    const tasks = this.#due.get(task.user);
    tasks?.delete(task);
    this.#due.delete(task.user);
    if (tasks !== undefined && tasks.size > 0) this.#due.set(task.user, tasks);
  }

  /** The first task of the user who has had the least time, unless that user must rest. */
  #next(): QueuedTask | undefined {
    if (this.#due.size === 0) return undefined;
    const { config, budgets: { time } } = this.#node;
    const nowMs = uptimeMs(config);
    let [best, leastMs]: [ReadonlySet<QueuedTask> | undefined, number] = [undefined, Infinity];
    for (const [user, tasks] of this.#due) {
      const aheadMs = time.aheadMs(user, nowMs);
      if (aheadMs < leastMs) [best, leastMs] = [tasks, aheadMs];
      if (aheadMs === 0) break;
    }
    const [task] = best ?? [];
    return task && !time.mustRest(task.user, nowMs) ? task : undefined;
  }
}
