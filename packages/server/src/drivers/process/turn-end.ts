/**
 * The end of a turn of the event loop, when everything that has arrived together is handled. First
 * the frames of clients are handed on, and all groups end their turns. Then each socket is written
 * once, and the log is synced once.
 *
 * With a `setImmediate` for each task, Node would run the `nextTick` callbacks between them. Each
 * group would then pay for its own system calls.
 */

type Task = () => void;

let first: Task[] = [];
let soon: Task[] = [];
let last: Task[] = [];
let isScheduled = false;
let isEnding = false;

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

function endTurn(): void {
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
