/**
 * A figure that takes long to measure, such as the size of a large table. A request for the metrics
 * gets the last result, and starts the next measurement if that is due. So a server that nobody
 * watches measures nothing.
 */
import type { Logger } from './log.js';

export interface SlowFigureParts<T> {
  readonly measure: () => Promise<T>;
  /** The least pause between two measurements. */
  readonly pauseMs: number;
  readonly monotonicMs: () => number;
  readonly logger: Logger;
}

/** A pause is also this many times as long as the measurement before it. */
const PAUSE_FACTOR = 30;

/** The returned function gives undefined before the first result, and after a failure. */
export function slowFigure<T>(parts: SlowFigureParts<T>): () => T | undefined {
  const { measure, pauseMs, monotonicMs, logger } = parts;
  let last: T | undefined;
  let dueMs = -Infinity;
  const renew = async (): Promise<void> => {
    const startedMs = monotonicMs();
    dueMs = Infinity;
    try {
      last = await measure();
      dueMs = monotonicMs() + Math.max(pauseMs, PAUSE_FACTOR * (monotonicMs() - startedMs));
    } catch (error) {
      last = undefined;
      dueMs = monotonicMs() + pauseMs;
      logger.log('debug', 'size-not-measured', { error });
    }
  };
  return () => {
    if (monotonicMs() >= dueMs) void renew();
    return last;
  };
}
