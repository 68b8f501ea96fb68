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
import { explain } from '../protocol/data/explain.js';
import { withCure } from '../protocol/data/with-cure.js';
import { errorMessage, OxbowError } from '../protocol/index.js';

/**
 * Waits for a part of the SDK. `what` names it in the error message. Errors: `part-unavailable`.
 */
export async function loaded<T>(what: string, load: Promise<T>): Promise<T> {
  try {
    return await load;
  } catch (cause) {
    throw new OxbowError(
      'part-unavailable',
      withCure(
        `Cannot load ${what}.`, explain('Go online, or let the service worker keep all files.'),
      ),
      { cause },
    );
  }
}

const arrived = new Map<string, unknown>();
let retries = 0;

/** A part calls this as it runs, so that `loadedPart` finds it under whichever address it came. */
export function provide<T>(name: string, part: T): T {
  arrived.set(name, part);
  return part;
}

/**
 * Like `loaded`, for the parts that a page needs while it may have unsaved work. Firefox remembers
 * a failed `import()` until the page is reloaded, so this requests the file under a new address.
 */
export function loadedPart<T>(what: string, name: string, load: Promise<{ part: T }>): Promise<T> {
  return loaded(what, load.then(({ part }) => part, async (cause: unknown) => {
    const url = /imported module: (\S+)$/.exec(errorMessage(cause))?.[1];
    if (!arrived.has(name) && url !== undefined) await runAgain(url);
    if (!arrived.has(name)) throw cause;
    // reason: the part of this name has provided what it also exports.
    return arrived.get(name) as T;
  }));
}

/** An `import()` of a variable would trouble bundlers, which also rename a file's exports. */
async function runAgain(url: string): Promise<void> {
  if (typeof document === 'undefined') return;
  const script = document.createElement('script');
  script.type = 'module';
  script.src = `${url}${url.includes('?') ? '&' : '?'}retry=${++retries}`;
  document.head.append(script);
  await new Promise((resolve) => { script.onload = script.onerror = resolve; });
  script.remove();
}

/**
 * Gives all callers one promise, unless it fails. Each `import()` may end in a turn of its own, so
 * calls that were made together could no longer share a request.
 */
export function sharedLoad<T>(load: () => Promise<T>): () => Promise<T> {
  let loading: Promise<T> | undefined;
  return () => (loading ??= load().catch((error: unknown) => {
    loading = undefined;
    throw error;
  }));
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
