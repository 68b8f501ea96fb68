/**
 * What to do when a server refuses this client. The server names a code, which is stable
 * (docs/errors.md). For an unknown code, perhaps of a newer server, we wait and try again: that is
 * better than giving up for ever.
 */

export type Remedy =
  /** Ask the app for another token. */
  | 'new-token'
  /**
   * Another client uses the same replica id. Take a new one, unless updates of one user would then
   * be sent in the name of another.
   */
  | 'new-replica'
  /**
   * Only the user, the app or the server can solve this. Try again rarely, in case something has
   * changed.
   */
  | 'change'
  /** The problem may pass by itself. Try again after a pause. */
  | 'wait';

const REMEDIES: ReadonlyMap<string, Remedy> = new Map<string, Remedy>([
  ['token-expired', 'new-token'],
  ['replica-not-yours', 'new-replica'],
  ['replica-cloned', 'new-replica'],
  ['token-invalid', 'change'],
  ['token-missing', 'change'],
  ['protocol-version', 'change'],
  ['app-unknown', 'change'],
  ['app-newer', 'change'],
  ['store-other-user', 'change'],
]);

export function remedyFor(code: string): Remedy {
  return REMEDIES.get(code) ?? 'wait';
}

/**
 * With one of these codes, all servers of a service would refuse us. Any other code may be the
 * problem of a single server.
 */
const OF_ALL_NODES: ReadonlySet<string> = new Set(['superseded', 'app-newer', 'client-refused']);

/** True if another server of the same service may accept us. */
export const isOfOneNode = (code: string): boolean => !OF_ALL_NODES.has(code);

/** True if the reason begins with a code by which a server says that our frames don't arrive. */
export const isUnheard = (reason: string): boolean =>
  /^(hello-timeout|link-silent|link-stalled)/.test(reason);
