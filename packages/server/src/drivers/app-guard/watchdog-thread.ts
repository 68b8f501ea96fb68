/**
 * The program of the watchdog's thread, and the memory that it shares with the main thread. The
 * program is a text, so that an app that bundles the server needs no second file.
 */

/** The places in the shared integers. */
export const CELL = {
  /** Odd while a call runs. The thread sets it to -1 when the call must stop. */
  call: 0,
  limitMs: 1,
  /** The length of the call's text. */
  chars: 2,
  /** Why the call must stop: 1 for time, 2 for memory. It is set when the note is written. */
  why: 3,
  /** 1 if the call is stopped by SIGINT. Otherwise it has a timer, and the thread only watches. */
  isBySignal: 4,
  /** 1 if the program has a use for SIGINT, and must not be ended by it. */
  isHeard: 5,
  /** Never changes. Waiting on it is a sleep. */
  sleep: 6,
} as const;

export interface ThreadData {
  readonly cells: Int32Array;
  /** Lines: the file for the note, and the call's `what`, `space`, replica, `name` and `user`. */
  readonly text: Uint16Array;
  /** The number of the call's update. */
  readonly seq: Float64Array;
  readonly growthBytesMax: number;
  readonly takesSignal: boolean;
}

const LOOK_MS = 40;
/**
 * Code may also block without using the processor, as in `Atomics.wait`. A look at it counts only
 * for so much, because honest code also sleeps for moments, while V8's other threads work.
 */
const ASLEEP_MS = LOOK_MS / 4;
/**
 * After this much more processor time, the call is in one function of V8 that cannot be stopped.
 */
const HOPELESS_MS = 2_500;
const ENDS = "The app's code cannot be stopped, so the process ends. Start it again: it will refuse " +
  'this call. Look for a huge array or text in that code.';

export const WATCHDOG_THREAD = `
const { parentPort, workerData } = require('node:worker_threads');
const { appendFileSync, readFileSync, writeSync } = require('node:fs');
const { runInThisContext } = require('node:vm');
const { cells, text, seq, growthBytesMax, takesSignal } = workerData;
const CELL = ${JSON.stringify(CELL)};
const usedMs = () => { const { user, system } = process.cpuUsage(); return (user + system) / 1000; };
// A full disk or a closed pipe must not keep the thread from stopping the call.
const tried = (write) => { try { write(); } catch (error) { return error.code; } };
// Only Linux tells whether the main thread sleeps, or only waits for a processor or a disk.
const isAsleep = () => { try { return /\\) S [^)]*$/.test(readFileSync('/proc/self/stat', 'latin1')); } catch { return false; } };

globalThis.watch = () => {
  let [seen, spentMs, lastMs, lastUsedMs, firstBytes, dueMs, unnoted] = [0, 0, 0, 0, 0, Infinity];
  parentPort.postMessage('ready');
  for (;;) {
    Atomics.wait(cells, CELL.sleep, 0, ${LOOK_MS});
    const call = Atomics.load(cells, CELL.call);
    if (call % 2 === 0) { seen = call; continue; }
    const [nowMs, nowUsedMs, bytes] = [performance.now(), usedMs(), process.memoryUsage.rss()];
    if (call !== seen) [seen, spentMs, firstBytes, dueMs] = [call, 0, bytes, Infinity];
    // Other threads add to the processor time, and other programs to the wall time.
    else {
      const asleepMs = cells[CELL.isBySignal] === 1 && isAsleep() ? ${ASLEEP_MS} : 0;
      spentMs += Math.min(nowMs - lastMs, nowUsedMs - lastUsedMs + asleepMs);
    }
    [lastMs, lastUsedMs] = [nowMs, nowUsedMs];
    const [file, ...fields] = String.fromCharCode(...text.subarray(0, cells[CELL.chars])).split('\\n');
    if (fields[2]) fields[2] += '/' + seq[0];
    if (spentMs > dueMs) {
      const [what, space, id, name, ...user] = fields;
      const line = { level: 'error', time: new Date(), event: 'app-code-ends-process', what, space, id, name, user: user.join('\\n') };
      tried(() => writeSync(2, JSON.stringify({ ...line, unnoted, message: ${JSON.stringify(ENDS)} }) + '\\n'));
      // The first process of a container cannot kill itself. Its liveness probe does that.
      process.kill(process.pid, 'SIGKILL');
      dueMs = Number.MAX_VALUE;
    }
    const why = bytes - firstBytes > growthBytesMax ? 2 : spentMs > cells[CELL.limitMs] ? 1 : 0;
    if (why === 0 || dueMs < Infinity) continue;
    const isBySignal = Atomics.load(cells, CELL.isBySignal) === 1;
    if (Atomics.compareExchange(cells, CELL.call, call, -1) !== call) continue;
    // The note comes first: V8 may end the process by itself, for lack of memory.
    unnoted = tried(() => appendFileSync(file, Date.now() + ' ' + JSON.stringify(fields.join('\\n')) + '\\n'));
    [seen, dueMs] = [-1, spentMs + ${HOPELESS_MS}];
    Atomics.store(cells, CELL.why, why);
    if (isBySignal) process.kill(process.pid, 'SIGINT');
    Atomics.notify(cells, CELL.why);
  }
};

if (takesSignal) {
  // While any call waits for SIGINT, Node keeps the thread that receives it. Otherwise each call of
  // the main thread would start one. The newest call gets the signal, so only a real one ends this.
  try {
    runInThisContext('watch()', { breakOnSigint: true });
  } catch (error) {
    if (error.code !== 'ERR_SCRIPT_EXECUTION_INTERRUPTED') throw error;
  }
  if (Atomics.load(cells, CELL.isHeard) === 1) parentPort.postMessage('signal');
  else process.kill(process.pid, 'SIGINT');
}
watch();
`;
