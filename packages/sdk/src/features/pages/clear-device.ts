/** The steps of a logout that are the same in every app with cached pages. */
import { OxbowError, type UnsentWork } from '../../protocol/index.js';
import { forgetPagesWith } from './page-store.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';

/** The options of {@link clearDevice}. By default, both show a dialog of the browser in English. */
export interface ClearDeviceOptions {
  /**
   * Asks the user whether to log out although this work would be lost. If the server can't be
   * reached, all counts may be 0 while `isCounted` is false.
   */
  readonly confirmLoss?: (work: UnsentWork) => boolean | Promise<boolean>;
  /** Tells the user that some data could not be deleted. You should still end their session. */
  readonly onError?: (error: unknown) => void;
}

/**
 * Deletes a user's replica and cached pages before you end their session. Returns false, and
 * deletes nothing, if the user would rather keep their changes. It also asks if the server can't be
 * reached, because only the server can tell whether a restore has lost synced work.
 *
 * @example
 * ```ts
 * if (await clearDevice(client, user)) await logOut();
 * ```
 */
export async function clearDevice(
  client: {
    signOut(user: string, options?: { readonly discard?: boolean }): Promise<void>;
    unsentWork?(user: string): Promise<UnsentWork>;
    replicaOf?(user: string): {
      readonly health: { readonly online: boolean };
      stored(): Promise<string[]>;
      read(names: readonly string[], fn: () => boolean): Promise<boolean>;
    } | undefined;
  },
  user: string,
  options: ClearDeviceOptions = {},
): Promise<boolean> {
  mustKnowOptions('clearDevice', options, { confirmLoss: true, onError: true });
  const {
    confirmLoss = () => confirm('You may lose changes. Log out anyway?'),
    onError = (error) => alert(`Some of your data is still on this device. ${String(error)}`),
  } = options;
  const work = await signOutIfSafe(client, user).catch((error: unknown) => {
    onError(error);
    return undefined;
  });
  if (work !== undefined) {
    if (!(await confirmLoss(work))) return false;
    await client.signOut(user, { discard: true }).catch(onError);
  }
  await forgetPagesWith(user).catch(onError);
  return true;
}

type Client = Parameters<typeof clearDevice>[0];

/** Returns the work that is at risk, or undefined if it has signed the user out. */
async function signOutIfSafe(client: Client, user: string): Promise<UnsentWork | undefined> {
  if (client.unsentWork !== undefined && await mayHaveOnlyCopy(client, user)) {
    return { ...await client.unsentWork(user), isCounted: false };
  }
  try {
    await client.signOut(user);
    return undefined;
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'unsent-work') return error.work;
    throw error;
  }
}

/** `health.online` alone proves nothing, because it stays true for a while after a server dies. */
async function mayHaveOnlyCopy(client: Client, user: string): Promise<boolean> {
  const replica = client.replicaOf?.(user);
  if (replica === undefined) return true;
  try {
    const [space] = await replica.stored();
    if (space === undefined) return false;
    return !replica.health.online || await replica.read([space], () => false);
  } catch {
    // The user is asked, whatever has kept the server from answering.
    return true;
  }
}
