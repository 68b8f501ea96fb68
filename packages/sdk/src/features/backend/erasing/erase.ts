/** Does from code what `oxbow space delete` and `oxbow space forget-history` do. */
import { errorMessage, isSpaceId, OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions, type OptionNames } from '../../../protocol/data/known-options.js';

/** How a backend reaches the server's routes for operators. You can pass a `BackendContext`. */
export interface ServerAccess {
  /** The address of any node on its own port, as `listen()` returns it. */
  readonly url: string;
  /** The server's `backendToken` or its admin token. */
  readonly token: string;
  readonly signal?: AbortSignal | undefined;
}

export const ACCESS_OPTIONS: OptionNames<ServerAccess> = { url: true, token: true, signal: true };

/**
 * Permanently deletes a space with its history and files, including the copies on devices. Once
 * this resolves, nobody can read the data any more, and the nodes are clearing it from their disks.
 * If it fails, you can call it again.
 *
 * Errors: `admin-unauthorized`, `admin-disabled`, `node-unreachable`, `not-leader`,
 * `bad-space`, `bad-argument`, or the signal's reason.
 *
 * @example
 * ```ts
 * await deleteSpace({ url, token }, 'home/u7');
 * ```
 */
export async function deleteSpace(server: ServerAccess, space: string): Promise<void> {
  mustKnowOptions('deleteSpace', server, ACCESS_OPTIONS);
  return erase(server, space, '');
}

/**
 * Erases everything that was deleted or overwritten in a space, and keeps its current rows.
 *
 * Errors: the same as for `deleteSpace`.
 */
export async function forgetHistory(server: ServerAccess, space: string): Promise<void> {
  mustKnowOptions('forgetHistory', server, ACCESS_OPTIONS);
  return erase(server, space, '&history');
}

/** Errors: `bad-argument`. */
export function mustBeAccess(server: ServerAccess): void {
  if (typeof server?.token === 'string' && /^(ws|http)s?:\/\/./.test(server.url)) return;
  throw new OxbowError('bad-argument', "Give the server's `url`, and its `backendToken` or admin token as `token`.");
}

async function erase(server: ServerAccess, space: string, flag: string): Promise<void> {
  mustBeAccess(server);
  if (!isSpaceId(space) || space.endsWith('*')) {
    throw new OxbowError('bad-space', 'Give the name of one space. `replica.spaces(pattern)` lists the names that fit a pattern.');
  }
  const { url, token, signal } = server;
  const route = new URL(`/cluster/space/erase?name=${encodeURIComponent(space)}${flag}`, url.replace(/^ws/, 'http'));
  let text: string;
  try {
    const headers = { authorization: `Bearer ${token}` };
    text = await (await fetch(route, { method: 'POST', headers, signal: signal ?? null })).text();
  } catch (cause) {
    if (signal?.aborted === true) throw signal.reason;
    throw new OxbowError('node-unreachable', `Cannot erase '${space}' at ${route.origin}: ${errorMessage(cause)}. Try again.`, { cause });
  }
  const { code, message } = answerIn(text);
  if (code === 'done') return;
  throw new OxbowError(code, `Cannot erase '${space}'. ${message}`);
}

function answerIn(text: string): { readonly code: string; readonly message: string } {
  try {
    const { code, message } = JSON.parse(text);
    if (typeof code === 'string' && typeof message === 'string') return { code, message };
  } catch {
    // Another program has answered, which the result below says.
  }
  return {
    code: 'node-unreachable',
    message: "The answer is not Oxbow's. Give the address of the sync server's own port, because a mounted server does not serve this route.",
  };
}
