/**
 * Keeps spaces that haven't loaded from the handlers of jobs and feeds. A handler that found no
 * rows would succeed and never be called again, so it fails instead. Because it can reach any
 * replica of the process, it is recognised by its asynchronous context.
 *
 * Spaces sync independently, so even a loaded one may lack the commit that made the job. A
 * handler's `open` therefore waits until the space has caught up with the server.
 */
import { loadGuard } from '../../api/load-guard.js';
import { OxbowError } from '../../protocol/index.js';

/** Timers and sockets inherit the context of a handler, and may outlive it. */
interface Call {
  isRunning: boolean;
}

interface Calls {
  run<R>(call: Call, fn: () => R): R;
  getStore(): Call | undefined;
}

let calls: Calls | undefined;

/** While `handler` runs, it gets `space-not-loaded` for opening or querying such a space. */
export async function withLoadedSpaces(handler: () => unknown): Promise<void> {
  calls ??= watchCalls();
  const call = { isRunning: true };
  try {
    await (calls === undefined ? handler() : calls.run(call, handler));
  } finally {
    call.isRunning = false;
  }
}

/** Returns undefined in a browser, which has no asynchronous context. */
function watchCalls(): Calls | undefined {
  const hooks = globalThis.process?.getBuiltinModule?.('node:async_hooks');
  if (hooks === undefined) return undefined;
  const storage = new hooks.AsyncLocalStorage<Call>();
  const isInHandler = (): boolean => storage.getStore()?.isRunning === true;
  loadGuard.check = (missing) => {
    const space = isInHandler() ? missing() : undefined;
    if (space !== undefined) throw notLoaded(space);
  };
  loadGuard.catchUp = async (space, signal) => {
    if (isInHandler()) await space.read(() => undefined, { signal });
  };
  return storage;
}

const notLoaded = (space: string): OxbowError => new OxbowError(
  'space-not-loaded',
  `Space '${space}' has not loaded, so a handler would take it for empty. ` +
    "If this persists, check the backend's connection and its right to the space.",
);
