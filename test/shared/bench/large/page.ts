/** What a user does in the tracker, with any of the libraries. This file runs in the page. */
import { issueId, listOf, type Comment, type Issue } from './tracker.js';

export interface Library {
  /** Opens what the device has stored. Only Oxbow uses the server at `url`. */
  open(url: string): Promise<void>;
  /** Gets all rows. */
  sync(): Promise<void>;
  /** Gets what the team has changed since. */
  catchUp(): Promise<void>;
  newest(count: number): Promise<readonly Issue[]>;
  thread(issue: string): Promise<readonly [Issue | undefined, ...Comment[]]>;
  commentCounts(issues: readonly string[]): Promise<readonly number[]>;
  /** Makes offline edits, and waits until each is saved. Only Oxbow's builds are compared in it. */
  edit?(): Promise<void>;
  close(): Promise<void>;
}

export interface Chunk {
  readonly issues: readonly Issue[];
  readonly comments: readonly Comment[];
  readonly isLast: boolean;
}

/** The other libraries have no server of their own, so they fetch the rows from the site. */
export const fetchChunk = async (n: number | 'later'): Promise<Chunk> => (await fetch(`/rows-${n}.js`)).json();

export const REPEATS = 100;
/** Longer than any of the libraries waits before it writes. */
const QUIET_MS = 3_000;
const LISTED = Array.from({ length: 50 }, (_, n) => issueId(n));

const pause = (ms = 0): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const idsOf = (rows: readonly ({ id: string } | undefined)[]): string => rows.map((row) => row?.id).join();

/** Short timers and the ends of transactions count as events. */
const activity = { events: 0, transactions: 0, writtenBytes: 0 };

/** Waits until the library has stopped writing and setting short timers. */
export async function rest(): Promise<void> {
  for (let before = -1; before < activity.events || activity.transactions > 0;) {
    before = activity.events;
    await pause(QUIET_MS);
  }
}

const stepsOf = (library: Library) => ({
  open: (url: string) => library.open(url),
  sync: () => library.sync(),
  catchUp: () => library.catchUp(),
  list: async () => listOf(await library.newest(50)),
  async issues() {
    const rows = [];
    for (let n = 1; n <= 5; n++) {
      rows.push(...await library.thread(issueId(4 * n)));
      await pause();
    }
    return idsOf(rows);
  },
  lookups: async () => (await library.commentCounts(LISTED)).join(),
  async repeated() {
    for (let n = 0; n < REPEATS; n++) await library.commentCounts(LISTED);
  },
  edit: async () => library.edit?.(),
  rest,
  close: () => library.close(),
});

export type Step = keyof ReturnType<typeof stepsOf>;

declare global {
  interface Window {
    runStep(step: Step, url: string): Promise<{ result: unknown; ms: number; writtenBytes: number }>;
  }
}

export function install(library: Library): void {
  installSteps(stepsOf(library));
}

/** Also for other benchmarks, which have only some of these steps. */
export function installSteps(steps: Partial<Record<Step, (url: string) => Promise<unknown>>>): void {
  const { put } = IDBObjectStore.prototype;
  IDBObjectStore.prototype.put = function counted(value: { length?: number }, key) {
    activity.writtenBytes += value.length ?? 0;
    return put.call(this, value, key);
  };
  const { transaction } = IDBDatabase.prototype;
  const ended = (): void => {
    activity.transactions -= 1;
    activity.events += 1;
  };
  IDBDatabase.prototype.transaction = function counted(...args) {
    const begun = transaction.apply(this, args);
    activity.transactions += 1;
    for (const end of ['complete', 'abort']) begun.addEventListener(end, ended);
    return begun;
  };
  const setTimer = window.setTimeout.bind(window);
  const countedTimer = (task: () => void, ms = 0): number => {
    if (ms < 10) activity.events += 1;
    return setTimer(task, ms);
  };
  window.runStep = async (step, url) => {
    // Code that the debugger calls is not part of any task in the trace.
    await pause();
    const { startTime } = performance.mark('step');
    const result = await steps[step]?.(url);
    const ms = performance.now() - startTime;
    await pause();
    return { result, ms, writtenBytes: activity.writtenBytes };
  };
  // `Sessions` waits for a workload.
  Object.assign(window, { setTimeout: countedTimer, workload: steps });
}
