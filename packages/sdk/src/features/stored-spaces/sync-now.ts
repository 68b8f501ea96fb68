/**
 * Waits until the work that is pending now has reached the server, for `replica.sync`, for closing
 * a replica in memory, and for logging out. The replica sends its work in any case, so a call
 * only finds that work (sync-work.ts), and decides when to give up (sync-waits.ts).
 *
 * Waiting for `health.unsynced` to reach zero would not do. It ignores updates that are `shared`
 * but not committed, and it never ends in a program that keeps writing.
 */
import type { CallParts, SyncGoal, SyncOptions } from '../../api/features.js';
import { errorOfRejected } from '../../api/rejections.js';
import type { Clock } from '../../drivers/clock.js';
import { systemClock } from '../../drivers/system-clock.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import { LOOK_MS, SyncWaits, type IdleLimits, type Unfinished } from './sync-waits.js';

/** A replica that lacks a right gets a new token after `resumeMs`, which may have that right. */
const OF_SYNC: IdleLimits = { idleMs: limits.stallMs, refusedMs: 2 * limits.resumeMs };
/** These are short, because tests close replicas whose servers hang or refuse them. */
const OF_CLOSE: IdleLimits = { idleMs: 5_000, refusedMs: 2 * LOOK_MS };

/** The calls of `sync`, by the `closing` of their replica. */
const waitsOfReplicas = new WeakMap<object, Pick<SyncWaits<AppDefinition>, 'wait'>>();

/** See `Replica.sync`. */
export async function syncNow<A extends AppDefinition>(
  parts: CallParts<A>, goal: SyncGoal, { signal, timeoutMs }: SyncOptions,
): Promise<void> {
  if (timeoutMs !== undefined && !(typeof timeoutMs === 'number' && timeoutMs >= 0)) {
    throw new OxbowError('bad-argument', 'timeoutMs must be a number from 0 on. Write: replica.sync({ timeoutMs: 5000 }).');
  }
  const waits = waitsOfReplicas.get(parts.closing) ?? new SyncWaits(parts);
  waitsOfReplicas.set(parts.closing, waits);
  const idle = timeoutMs === undefined ? OF_SYNC : undefined;
  const { left, rejected } = await waits.wait(goal, { signal, timeoutMs, idle });
  for (const { space, id } of rejected) parts.unread.give(space, id);
  if (left !== undefined) throw Object.assign(syncIncomplete(left), { rejected });
  const error = errorOfRejected(rejected);
  if (error !== undefined) throw error;
}

function syncIncomplete(left: Unfinished): OxbowError {
  const what = left.updates + left.files > 0
    ? `The server has not confirmed ${countsOf(left)}.`
    : 'The replica is not in sync.';
  return gaveUp('sync-incomplete', `${what} ${left.reason.message}`, left);
}

/** Delivers the work of a replica whose store ends with it. Returns an error if some is left. */
export async function deliverBeforeClose<A extends AppDefinition>(
  parts: CallParts<A>,
): Promise<OxbowError | undefined> {
  const left = await deliver(parts);
  return left && gaveUp(
    'close-unsaved',
    `This replica was in memory, and has closed before the server confirmed ${countsOf(left)}. `
      + `${left.reason.message.replace(/\.?$/, '.')} Await replica.sync() before you close, store the replica on disk, `
      + 'or give the work up with close({ discard: true }).',
    left,
  );
}

/** Sends the pending work, without waiting for the commits of others. Returns what is left. */
export async function deliver<A extends AppDefinition>(
  parts: CallParts<A>, timeoutMs?: number,
): Promise<Unfinished | undefined> {
  const clock = parts.clock === systemClock ? clockDespiteFakeTimers : parts.clock;
  const waits = new SyncWaits({ ...parts, clock });
  const { left } = await waits.wait({ pending: [], open: [] }, { timeoutMs, idle: OF_CLOSE });
  return left;
}

/**
 * An app's test may close a replica while it fakes the timers, and nobody advances them afterwards.
 * `AbortSignal.timeout` keeps running then, but it keeps no process alive and React Native may lack
 * it, so whichever of the two comes first runs the task.
 */
const clockDespiteFakeTimers: Clock = {
  ...systemClock,
  after(delayMs, task) {
    const hasTimeout = typeof AbortSignal.timeout === 'function';
    const signal = hasTimeout ? AbortSignal.timeout(delayMs) : undefined;
    const cancel = (): void => {
      cancelTimer();
      signal?.removeEventListener('abort', run);
    };
    const run = (): void => {
      cancel();
      task();
    };
    const cancelTimer = systemClock.after(delayMs, run);
    signal?.addEventListener('abort', run);
    return cancel;
  },
};

function gaveUp(code: string, message: string, { updates, files, reason }: Unfinished): OxbowError {
  const cause = reason instanceof OxbowError ? reason : new OxbowError(reason.code, reason.message);
  const unconfirmed = { updates, files };
  return Object.assign(new OxbowError(code, message, { cause }), { unconfirmed });
}

function countsOf({ updates, files }: Unfinished): string {
  const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
  if (files === 0) return counted(updates, 'update');
  if (updates === 0) return counted(files, 'file');
  return `${counted(updates, 'update')} and ${counted(files, 'file')}`;
}
