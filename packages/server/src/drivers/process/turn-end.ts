/**
 * The end of a turn of the event loop, when everything that has arrived together is handled. First
 * the frames of clients are handed on, and all groups end their turns. Then each socket is written
 * once, and the log is synced once.
 *
 * With a `setImmediate` for each task, Node would run the `nextTick` callbacks between them. Each
 * group would then pay for its own system calls.
 *
 * Node accepts only one connection each time its event loop goes round. If each round did a whole
 * turn's work, devices and health checks would wait in the kernel's queue until they give up. So a
 * turn stays open while connections arrive, for at most about as long as the last turns took.
 */

type Task = () => void;

const OPEN_MS_MIN = 20;
const OPEN_MS_MAX = 100;
/**
 * A turn waits for another connection for this part of its length, because with `--processes`, the
 * next one is handed over only when the main process has heard that the last one has arrived.
 */
const GAP_SHARE = 0.1;

/** The connections for which the turn stays open. */
interface Arrivals {
  readonly firstMs: number;
  readonly lastMs: number;
  /** True if the last one came in this round of the event loop. */
  isFresh: boolean;
}

let first: Task[] = [];
let soon: Task[] = [];
let last: Task[] = [];
let isScheduled = false;
let isEnding = false;
let arrivals: Arrivals | undefined;
let recentTurnMs = 0;

/** Listen for the `connection` event of a server with this function. */
export function noteConnection(): void {
  const nowMs = performance.now();
  arrivals = { firstMs: arrivals?.firstMs ?? nowMs, lastMs: nowMs, isFresh: true };
  schedule();
}

/** Work that runs in slices should wait for the end of such a turn. */
export const isAcceptingConnections = (): boolean => arrivals !== undefined;

/** Runs `task` before all tasks of `atTurnEnd`, also before those that it adds. */
export function beforeTurnEnd(task: Task): void {
  first.push(task);
  schedule();
}

/** A task that this task adds runs in the next turn, so that sockets are read in between. */
export function atTurnEnd(task: Task): void {
  soon.push(task);
  schedule();
}

/** Runs `task` after all tasks of `atTurnEnd`. One that these add still runs in the same turn. */
export function afterTurnEnd(task: Task): void {
  last.push(task);
  if (!isEnding) schedule();
}

function schedule(): void {
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(endTurn);
}

function staysOpen({ firstMs, lastMs, isFresh }: Arrivals, nowMs: number): boolean {
  const mayMoreArrive = isFresh || nowMs - lastMs < GAP_SHARE * recentTurnMs;
  return mayMoreArrive && nowMs - firstMs < Math.max(OPEN_MS_MIN, recentTurnMs);
}

function endTurn(): void {
  const startedMs = performance.now();
  if (arrivals !== undefined && staysOpen(arrivals, startedMs)) {
    arrivals.isFresh = false;
    return void setImmediate(endTurn);
  }
  arrivals = undefined;
  for (const task of first) run(task);
  first = [];
  const tasks = soon;
  soon = [];
  isScheduled = false;
  isEnding = true;
  for (const task of tasks) run(task);
  // The loop also reaches the tasks that are added while it runs.
  for (const task of last) run(task);
  last = [];
  isEnding = false;
  recentTurnMs = Math.min(OPEN_MS_MAX, Math.max(performance.now() - startedMs, recentTurnMs / 2));
}

/** An exception reaches the process like that of any callback, and the other tasks still run. */
function run(task: Task): void {
  try {
    task();
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
}
