/**
 * Structured logs through pino: one JSON object per line on standard output. Callers must not pass
 * tokens or secrets to the logger. If one does by mistake, the list below hides them.
 */
import { fstatSync } from 'node:fs';
import { errorMessage, mustKnowOptions } from '@oxbow/sdk/internal';
import { pino, type DestinationStream } from 'pino';
import type { LogLevel } from '../../clients/outputs.js';
import { printable } from './printable.js';

/**
 * Receives the server's log. `event` is a stable name from docs/reference/log-events.md, and
 * `fields` holds the details.
 */
export interface Logger {
  log(level: LogLevel, event: string, fields: Readonly<Record<string, unknown>>): void;
}

/** A logger that discards everything. */
export const silentLogger: Logger = { log: () => undefined };

const SECRETS = ['token', 'secret', 'authorization', 'jwt', 'password', 'key'];

/** The options of {@link createLogger}. */
export interface LoggerOptions {
  /** The lowest level that is written. */
  readonly level: LogLevel | 'silent';
  /** Receives each line. By default, lines go to standard output. */
  readonly write?: (line: string) => void;
}

/** Makes a logger that writes one line of JSON for each event. */
export function createLogger(options: LoggerOptions): Logger {
  mustKnowOptions('createLogger', options, { level: true, write: true }, 'config-invalid');
  const { write } = options;
  const paths = SECRETS.flatMap((name) => [name, `*.${name}`]);
  const settings = {
    level: options.level,
    base: null,
    timestamp: () => `,"time":"${new Date().toISOString()}"`,
    formatters: { level: (label: string) => ({ level: label }) },
    redact: { paths, censor: '[secret]' },
  };
  const output = write === undefined ? standardOutput() : { write };
  const sink = pino(settings, { write: (line) => output.write(printable(line)) });
  return { log: (level, event, fields) => sink[level]({ event, ...described(event, fields) }) };
}

/** How many characters wait for a slow reader of the log. Further lines are dropped. */
const UNWRITTEN_CHARS_MAX = 1024 * 1024;

/**
 * Writes to standard output in such a way that the log can neither delay nor end the server.
 *
 * - The reader of a pipe may stand still. `process.stdout` queues what the pipe does not take.
 *   pino's own destination would block a thread, and the process could not exit.
 * - A file or a terminal accepts a line at once or fails, because the disk is full or the window
 *   was closed. The error is ignored, because there is no other place to report it.
 */
function standardOutput(): DestinationStream {
  if (isPiped()) {
    const { stdout } = process;
    // A program may create many loggers, for example one for each test server.
    stdout.off('error', ignore).on('error', ignore);
    return {
      write: (line) => {
        if (stdout.writableLength < UNWRITTEN_CHARS_MAX) stdout.write(line);
      },
    };
  }
  const output = pino.destination({ fd: 1, sync: true });
  output.on('error', ignore);
  return output;
}

const ignore = (): void => undefined;

function isPiped(): boolean {
  // Without `bigint`, Node keeps the result in a buffer that its `realpathSync` reads by mistake.
  // After a pipe, the next import would not follow symbolic links, which pnpm's packages need.
  const at = fstatSync(1, { bigint: true });
  return at.isFIFO() || at.isSocket();
}

/**
 * Call this before the process exits. It waits until the reader of the pipe has got every line, but
 * at most `waitMs`. Files and terminals have every line already.
 */
export function logWritten(waitMs: number): Promise<void> {
  if (!isPiped()) return Promise.resolve();
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, waitMs);
    process.stdout.write('', () => {
      clearTimeout(timer);
      resolve();
    });
  });
}

/** Errors have no enumerable fields, so JSON would lose their message and cause. */
function described(
  event: string, fields: Readonly<Record<string, unknown>>,
): Record<string, unknown> {
  const describe = event === 'app-code-failed' ? traceOf : pino.stdSerializers.errWithCause;
  return Object.fromEntries(Object.entries(fields).map(([name, value]) =>
    [name, value instanceof Error ? describe(value) : value]));
}

const CAUSES_MAX = 3;

/**
 * Leaves out the error's own fields, in which schema libraries and assertions keep the values that
 * they have refused.
 */
function traceOf(error: Error, causesLeft = CAUSES_MAX): object {
  const message = errorMessage(error);
  try {
    const { name: type, stack, cause } = error;
    const hasCause = cause instanceof Error && causesLeft > 0;
    return { type, message, stack, cause: hasCause ? traceOf(cause, causesLeft - 1) : undefined };
  } catch {
    // The app's error has a getter that throws, which must not end the server.
    return { message };
  }
}
