/**
 * Errors in code of the app that runs after its mutation has ended. A mutation can start a promise,
 * a timer or a request and not wait for it (`items.forEach(async …)`). If that fails, Node would
 * end the server for all users, and again whenever the update is repeated. So the server goes on
 * after errors of the app. After other errors it must end, because its own state may be wrong.
 */
import { existsSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { isAppWork } from '../../drivers/process/app-work.js';
import type { Logger } from '../../drivers/process/log.js';
import { PACKAGE_URL } from '../../host/version.js';
import { complain } from './terminal.js';

const CURE = 'The app\'s code failed after its mutation had ended. The server goes on. Catch it there: ' +
  '`.catch(…)` behind a promise, `try` in a callback, `on(\'error\', …)` on a connection.';

const BUG = 'Nothing has caught this error, so the process ends. Nothing that it has acknowledged is lost. ' +
  'Start it again. If the stack names no code of yours, report it as a bug of Oxbow.';

/**
 * Handles errors that nothing has caught, until the returned function is called. `app`: the path of
 * the app's module.
 */
export function surviveApp(app: string, logger: Logger): () => void {
  const rejected = (reason: unknown): void => {
    if (!isAppWork() && !isOfApp(reason, app)) throw reason;
    logger.log('error', 'promise-rejected', { reason, message: CURE });
  };
  const thrown = (error: Error): void => {
    if (isAppWork() || isOfAppAlone(error, app)) {
      logger.log('error', 'callback-failed', { reason: error, message: CURE });
      return;
    }
    logger.log('error', 'process-fails', { error, message: BUG });
    complain(inspect(error));
    process.exit(1);
  };
  process.on('unhandledRejection', rejected).on('uncaughtException', thrown);
  return () => void process.off('unhandledRejection', rejected).off('uncaughtException', thrown);
}

/** True if code from the folder of the app's module is in the error's stack. */
export function isOfApp(reason: unknown, app: string): boolean {
  // The server itself only throws instances of `Error`.
  if (!(reason instanceof Error)) return true;
  // Node names a module by its real path, not by a link to it.
  const file = existsSync(app) ? realpathSync(app) : resolve(app);
  const folder = new URL('.', pathToFileURL(file)).href;
  return linesOf(reason).some((line) =>
    line.includes(folder) && !line.includes('/node_modules/') && !line.includes(PACKAGE_URL));
}

/**
 * True if code of the app is in the stack, and no code of the server. If the server's own code was
 * running, a step of it may be half done.
 */
export function isOfAppAlone(error: unknown, app: string): boolean {
  return isOfApp(error, app) && !linesOf(error).some((line) => line.includes(PACKAGE_URL));
}

const linesOf = (error: unknown): readonly string[] =>
  error instanceof Error ? (error.stack ?? '').split('\n') : [];
