/**
 * The program of the watchdog's thread, and the memory that it shares with the main thread. The
 * program is a text, so that an app that bundles the server needs no second file.
 *
 * The thread watches two counters. One counts the calls of the app's code, and a call that takes
 * too much is stopped. The other counts turns of the event loop: a long turn causes pulses, which
 * keep other nodes from replacing this one, and a turn that does not end is logged.
 *
 * A single server needs no pulses, so its thread rests between calls, and the next call wakes it.
 */
import { MS_PER_TICK, STAT_FIELDS } from './thread-time.js';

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
  /** Changes every `TURN_MS` while the event loop turns. It is 0 while no server is open. */
  turn: 7,
  /** 1 if a debugger can attach to the process. */
  isDebugged: 8,
  /** 1 if no open server has other nodes that need pulses. */
  isAlone: 9,
  /** 1 while the thread waits for `call` to change. Whoever changes it must notify the thread. */
  isResting: 10,
} as const;

export interface ThreadData {
  readonly cells: Int32Array;
  /** Lines: the file for the note, and the call's `what`, `space`, replica, `name` and `user`. */
  readonly text: Uint16Array;
  /** The number of the call's update. */
  readonly seq: Float64Array;
  readonly growthBytesMax: number;
  readonly takesSignal: boolean;
  /** See `ThreadTime.statFile`. */
  readonly statFile: number | undefined;
  readonly pulseCounter: Int32Array;
}

/** A call that has ended by itself after a long time. */
export interface SlowCall {
  /** The file for the note, which tells the servers of one process apart. */
  readonly file: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

export const TURN_MS = 100;
/** How often a single server counts a turn, and how long its thread rests at most. */
export const REST_MS = 500;
const LOOK_MS = 40;
/** If two looks are further apart, the whole process was frozen, and the rest does not count. */
const GAP_MS_MAX = 250;
/**
 * Code may also block without using the processor, as in `Atomics.wait`. A look at it counts only
 * for so much, because honest code also sleeps for moments, while V8's other threads work.
 */
const ASLEEP_MS = LOOK_MS / 4;
/**
 * After this much more processor time, the call is in one function of V8 that cannot be stopped.
 */
const HOPELESS_MS = 2_500;
/** A main thread that has used no processor for this long is blocked, or at a breakpoint. */
const IDLE_MS = 300;
/** A thread that sleeps at so many looks in a row waits for more than the garbage collector. */
const PAUSED_LOOKS = 3;
/** A call that takes this long is logged. */
const SLOW_MS = 1_000;
/** Pulses begin well before the other nodes lose their patience, which takes a second. */
const PULSES_FROM_MS = 250;
/**
 * A turn counts as a hang when it has taken this much processor time beyond twice the limit of a
 * call, or when it has lasted for `HANG_MS`. The pulses then end, so that other nodes take over.
 */
const HANG_USED_MS = 3_000;
const HANG_MS = 30_000;
/** A turn is logged when it has spent this long outside of watched calls. */
const STALLED_MS = 5_000;

const ENDS = "The app's code cannot be stopped, so the process ends. Start it again: it will refuse " +
  'this call. Look for a huge array or text in that code.';
const STALLED = 'The event loop stands still, so this server answers nobody. This line names the last call of the ' +
  "app's code. Look for an endless loop in what that call or one before it has started, such as code after an `await`.";

export const WATCHDOG_THREAD = `
const { parentPort, workerData } = require('node:worker_threads');
const { appendFileSync, readSync, writeSync } = require('node:fs');
const { runInThisContext } = require('node:vm');
const { cells, text, seq, growthBytesMax, takesSignal, statFile, pulseCounter } = workerData;
const CELL = ${JSON.stringify(CELL)};
const buffer = Buffer.alloc(1024);
// A full disk or a closed pipe must not keep the thread from stopping the call.
const tried = (write) => { try { write(); } catch (error) { return error.code; } };
// The logger belongs to the main thread, which may never run again.
const logError = (event, fields) =>
  tried(() => writeSync(2, JSON.stringify({ level: 'error', time: new Date(), event, ...fields }) + '\\n'));

// Only Linux tells the time of the main thread, and whether it sleeps or waits for a processor.
function measure() {
  if (statFile === undefined) {
    const { user, system } = process.cpuUsage();
    return { usedMs: (user + system) / 1000, isAsleep: false };
  }
  const stat = buffer.toString('latin1', 0, readSync(statFile, buffer, 0, buffer.length, 0));
  const [, state, user, system] = ${String(STAT_FIELDS)}.exec(stat);
  return { usedMs: (Number(user) + Number(system)) * ${MS_PER_TICK}, isAsleep: state === 'S' };
}

function lastCall() {
  const [file, ...lines] = String.fromCharCode(...text.subarray(0, cells[CELL.chars])).split('\\n');
  if (lines[2]) lines[2] += '/' + seq[0];
  const [what, space, id, name, ...user] = lines;
  return { file, note: lines.join('\\n'), fields: { what, space, id, name, user: user.join('\\n') } };
}

let call = { count: 0, ms: 0, seenAtMs: 0 };

function watchCall(count, look) {
  if (count !== call.count) {
    if (call.ms >= ${SLOW_MS} && call.dueMs === Infinity && !call.wasPaused) {
      const fields = { ...call.fields, ms: Math.round(call.ms), processorMs: Math.round(call.usedMs) };
      parentPort.postMessage({ file: call.file, fields });
    }
    call = { count, ms: 0, seenAtMs: performance.now(), usedMs: 0, spentMs: 0, asleepLooks: 0, dueMs: Infinity };
    if (count % 2 !== 0) call.firstBytes = process.memoryUsage.rss();
    return;
  }
  if (count % 2 === 0) return;
  // The text is whole by now, because the count has stayed the same for a whole look.
  if (call.fields === undefined) Object.assign(call, lastCall());
  const isBySignal = Atomics.load(cells, CELL.isBySignal) === 1;
  const isDebugged = cells[CELL.isDebugged] === 1;
  // A thread that gets no processor is idle, too. Linux can tell it from one that sleeps.
  call.asleepLooks = look.isAsleep && look.usedMs === 0 ? call.asleepLooks + 1 : 0;
  const isWaiting = statFile === undefined ? look.idleMs >= ${IDLE_MS} : call.asleepLooks >= ${PAUSED_LOOKS};
  // What a developer does at a breakpoint also takes time and memory of the main thread.
  call.wasPaused ||= isDebugged && isWaiting;
  if (call.wasPaused) return;
  call.ms += look.ms;
  call.usedMs += look.usedMs;
  call.spentMs += look.usedMs + (isBySignal && look.isAsleep && !isDebugged ? ${ASLEEP_MS} : 0);
  if (call.spentMs > call.dueMs) {
    logError('app-code-ends-process', { ...call.fields, unnoted: call.unnoted, message: ${JSON.stringify(ENDS)} });
    // The first process of a container cannot kill itself. Its liveness probe does that.
    process.kill(process.pid, 'SIGKILL');
    call.dueMs = Number.MAX_VALUE;
  }
  const limitMs = cells[CELL.limitMs];
  const why = process.memoryUsage.rss() - call.firstBytes > growthBytesMax ? 2 : call.spentMs > limitMs ? 1 : 0;
  if (why === 0 || call.dueMs < Infinity) return;
  if (Atomics.compareExchange(cells, CELL.call, count, -1) !== count) return;
  // The note comes first: V8 may end the process by itself, for lack of memory.
  call.unnoted = tried(() => appendFileSync(call.file, Date.now() + ' ' + JSON.stringify(call.note) + '\\n'));
  call.count = -1;
  call.dueMs = (isBySignal ? call.spentMs : Math.max(call.spentMs, limitMs)) + ${HOPELESS_MS};
  Atomics.store(cells, CELL.why, why);
  if (isBySignal) process.kill(process.pid, 'SIGINT');
  Atomics.notify(cells, CELL.why);
}

let turn = { count: 0, ms: 0 };

function watchTurn(count, isInCall, look) {
  if (count !== turn.count || count === 0) {
    turn = { count, ms: 0, usedMs: 0, unwatchedMs: 0, looks: 0 };
    return;
  }
  turn.ms += look.ms;
  turn.usedMs += look.usedMs;
  if (!isInCall) turn.unwatchedMs += look.ms;
  const limitMs = cells[CELL.limitMs];
  // The watchdog ends a call that blocks. Nothing ends the wait for a broken disk.
  const isAtWork = isInCall || look.idleMs < ${IDLE_MS};
  const hangs = turn.usedMs > 2 * limitMs + ${HANG_USED_MS} || turn.ms > Math.max(${HANG_MS}, 10 * limitMs);
  const isAwaited = turn.ms >= ${PULSES_FROM_MS} && cells[CELL.isAlone] === 0;
  if (isAwaited && isAtWork && !hangs && turn.looks++ % 2 === 0) {
    Atomics.add(pulseCounter, 0, 1);
    Atomics.notify(pulseCounter, 0);
  }
  if (turn.unwatchedMs < ${STALLED_MS} || turn.isLogged || cells[CELL.isDebugged] === 1) return;
  turn.isLogged = true;
  const last = cells[CELL.chars] === 0 ? {} : { ...lastCall().fields, calledMsAgo: Math.round(performance.now() - call.seenAtMs) };
  logError('event-loop-stalled', { ms: Math.round(turn.ms), ...last, message: ${JSON.stringify(STALLED)} });
}

// Returns at once if the count has changed, so no call can begin unnoticed.
function rest(count) {
  Atomics.store(cells, CELL.isResting, 1);
  Atomics.wait(cells, CELL.call, count, ${REST_MS});
  Atomics.store(cells, CELL.isResting, 0);
}

globalThis.watch = () => {
  let [lastMs, last, idleMs, idleUsedMs] = [performance.now(), undefined, 0, 0];
  let isCalm = false;
  parentPort.postMessage('ready');
  for (;;) {
    const rests = isCalm && cells[CELL.isAlone] === 1;
    if (rests) rest(call.count);
    else Atomics.wait(cells, CELL.sleep, 0, ${LOOK_MS});
    const [callCount, turnCount, nowMs] = [Atomics.load(cells, CELL.call), Atomics.load(cells, CELL.turn), performance.now()];
    const isInCall = callCount % 2 !== 0;
    // If calls follow each other closely, looking now and then is cheaper than being woken by each.
    isCalm = !isInCall && (callCount === call.count || (rests && nowMs - lastMs > ${LOOK_MS}));
    const now = isInCall || (!rests && turn.ms > ${TURN_MS}) ? measure() : undefined;
    const ms = Math.min(nowMs - lastMs, rests ? ${REST_MS + GAP_MS_MAX} : ${GAP_MS_MAX});
    let usedMs = now && last ? now.usedMs - last.usedMs : 0;
    // The time of a whole process can pass faster than the clock.
    if (statFile === undefined) usedMs = Math.min(usedMs, nowMs - lastMs);
    [lastMs, last] = [nowMs, now];
    [idleMs, idleUsedMs] = now && idleUsedMs + usedMs < ${MS_PER_TICK} ? [idleMs + ms, idleUsedMs + usedMs] : [0, 0];
    const look = { ms, usedMs, idleMs, isAsleep: now?.isAsleep };
    watchCall(callCount, look);
    watchTurn(turnCount, isInCall, look);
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
