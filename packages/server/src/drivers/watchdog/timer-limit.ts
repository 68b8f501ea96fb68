/**
 * Stops synchronous code with the `timeout` of `node:vm`. That works everywhere, but starts a
 * thread for each call, and does not watch memory.
 */
import { createContext, Script, type Context } from 'node:vm';
import type { Ran } from '../../space/running/app-code.js';

const CALL = new Script('run()');
let context: Context | undefined;
/** Starting and stopping take some of the time, so a call never gets quite all of it. */
const USED_SHARE = 0.8;

/** Called around each run. */
export interface Marks {
  begin(): void;
  end(): void;
  /** The processor time of this thread so far. */
  usedMs(): number;
}

/** Errors: those of `run`. */
export function withTimer<T>(limitMs: number, run: () => T, marks: Marks): Ran<T> {
  // The timeout counts wall time. If other programs had the processor, the code gets another run.
  for (let timeout = limitMs; ; timeout *= 2) {
    const beforeMs = marks.usedMs();
    const ran = attempt(timeout, run, marks);
    if (ran.kind === 'done') return ran;
    if (marks.usedMs() - beforeMs >= limitMs * USED_SHARE || timeout >= limitMs * 64) return ran;
  }
}

function attempt<T>(timeout: number, run: () => T, marks: Marks): Ran<T> {
  let ran: Ran<T> = { kind: 'stopped', why: 'time' };
  context ??= createContext();
  context['run'] = (): void => {
    ran = { kind: 'done', result: run() };
  };
  marks.begin();
  try {
    CALL.runInContext(context, { timeout, displayErrors: false });
  } catch (error) {
    // The error is made in the script's context, so `instanceof` would not know it.
    const { code }: { readonly code?: unknown } = Object(error);
    if (code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
  } finally {
    context['run'] = undefined;
    marks.end();
  }
  return ran;
}
