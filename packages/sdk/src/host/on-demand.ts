/**
 * Loads parts of the SDK that few pages need. They are separate files, so pages do not load them at
 * the start. Offline they come from the files that the app has cached. If they are not there
 * either, the call fails with an error before anything was changed.
 *
 * The entries of the parts are in parts/. esbuild makes a file for each set of entries that reach
 * the same modules, and so it would cut the first page into many small files. To prevent that, each
 * entry reaches the whole core, with an empty export from replica-host.ts.
 */
import type { Clock } from '../drivers/clock.js';
import { OxbowError } from '../protocol/index.js';

/**
 * Waits for a part of the SDK. `what` names it in the error message. Errors: `part-unavailable`.
 */
export async function loaded<T>(what: string, load: Promise<T>): Promise<T> {
  try {
    return await load;
  } catch (cause) {
    throw new OxbowError(
      'part-unavailable',
      `Cannot load ${what}. Go online, or let the service worker keep all files.`,
      { cause },
    );
  }
}

const RETRY_MS = 10_000;

/**
 * Loads a part in the background, and keeps trying until it has arrived. A failure needs no report,
 * because a call that needs the part gets the error. The result stops what `start` has started.
 */
export function whenLoaded<T>(
  load: () => Promise<T>, clock: Clock, start: (part: T) => () => void,
): () => void {
  let isStopped = false;
  let stop: (() => void) | undefined;
  const attempt = (): void => void load().then(
    (part) => { if (!isStopped) stop = start(part); },
    () => { if (!isStopped) stop = clock.after(RETRY_MS, attempt); },
  );
  attempt();
  return () => {
    isStopped = true;
    stop?.();
  };
}
