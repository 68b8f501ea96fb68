/**
 * Stops synchronous code that runs for too long. No timer can do that, because timers wait for that
 * code. But V8 can terminate a script from another thread, and with it every function that the
 * script has called. Their `finally` blocks do not run.
 */
import { createContext, Script, type Context } from 'node:vm';
import type { Timed } from '../../group/config.js';

const CALL = new Script('run()');
let context: Context | undefined;

/** Errors: those of `run`. */
export function withinTime<T>(limitMs: number, run: () => T): Timed<T> {
  const before = process.cpuUsage();
  let timed: Timed<T> = { kind: 'too-slow' };
  context ??= createContext();
  context['run'] = (): void => {
    timed = { kind: 'done', result: run() };
  };
  try {
    CALL.runInContext(context, { timeout: limitMs, displayErrors: false });
  } catch (error) {
    // The error is made in the script's context, so `instanceof` would not know it.
    const { code }: { readonly code?: unknown } = Object(error);
    if (code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
    const { user, system } = process.cpuUsage(before);
    if ((user + system) / 1_000 < limitMs / 4) return { kind: 'starved' };
  } finally {
    context['run'] = undefined;
  }
  return timed;
}
