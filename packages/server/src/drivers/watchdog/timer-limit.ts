/**
 * Stops synchronous code with the `timeout` of `node:vm`. That works everywhere, but starts a
 * thread for each call, and does not watch memory.
 */
import { createContext, Script, type Context } from 'node:vm';
import type { Ran } from '../../space/running/app-code.js';

const CALL = new Script('run()');
let context: Context | undefined;

/** Called around each run. */
export interface Marks {
  begin(): void;
  end(): void;
}

/** Errors: those of `run`. */
export function withTimer<T>(timeout: number, run: () => T, marks: Marks): Ran<T> {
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
