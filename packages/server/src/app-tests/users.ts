/** The users of a test. They need no account: a token names the user, and the test the rights. */
import { OxbowError, type OpenOptions, type Replica } from '@oxbow/sdk';
import type { AppDefinition } from '@oxbow/sdk/internal';
import type { Authorized } from '../drivers/tokens/authorize.js';

/** The rights and claims that the users in a test have. */
export interface Users {
  /**
   * The rights that your sign-in puts into the token of this user, such as
   * `(user) => ({ ['home/' + user]: 'rw', 'team/*': 'ask' })`. Use the app's own function.
   */
  readonly rights: (user: string) => Authorized['spaces'];
  /** What the app's `server` rules get as `claims`. Default: `{ sub: user }`. */
  readonly claims?: (user: string) => Authorized['claims'];
}

/** Options of `openReplica`. By default, a device has the server's app and an empty `memory()`. */
export type DeviceOptions<A extends AppDefinition> =
  Partial<Pick<OpenOptions<A>, 'app' | 'storage' | 'offline' | 'onReport'>>;

/** Opens replicas that are connected to the server under test. */
export interface Devices<A extends AppDefinition> {
  /** Opens a new device of this user. `goOffline()` and `goOnline()` switch its connection. */
  readonly device: (user: string, options?: DeviceOptions<A>) => Promise<Replica<A>>;
  /** Opens a replica of the user `backend` with the right `all` to every space, for `transact`. */
  readonly backend: () => Promise<Replica<A>>;
}

/** Closes a device at the end of a test, without waiting for work that nobody needs any more. */
export function closeAtOnce<A extends AppDefinition>(replica: Replica<A>): Promise<void> {
  try {
    replica.goOffline();
  } catch (error) {
    // The test may have closed the device itself.
    if (!(error instanceof OxbowError && error.code === 'replica-closed')) throw error;
  }
  return replica.close({ discard: true });
}

export const BACKEND = 'backend';

/** No name of a user gives the token of the backend, because it lacks this prefix. */
const USER_PREFIX = 'user:';

export const tokenOf = (user: string): string => USER_PREFIX + user;

export function authorized(users: Users, token: string | undefined): Authorized | undefined {
  if (token === BACKEND) return { user: BACKEND, spaces: { '*': 'all' }, claims: { sub: BACKEND } };
  if (!token?.startsWith(USER_PREFIX)) return undefined;
  const user = token.slice(USER_PREFIX.length);
  return { user, spaces: users.rights(user), claims: users.claims?.(user) ?? { sub: user } };
}
