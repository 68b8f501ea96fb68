/** The steps of a logout that are the same in every app with cached pages. */
import type { UnsentWork } from '../stored-spaces/unsent-work.js';
import { forgetPagesWith } from './page-store.js';

/** The options of {@link clearDevice}. By default, both show a dialog of the browser in English. */
export interface ClearDeviceOptions {
  /** Asks the user whether to log out although this work would be lost. */
  readonly confirmLoss?: (work: UnsentWork) => boolean | Promise<boolean>;
  /** Tells the user that some data could not be deleted. You should still end their session. */
  readonly onError?: (error: unknown) => void;
}

/**
 * Deletes a user's replica and cached pages before you end their session. Returns false, and
 * deletes nothing, if the user would rather keep their unsent changes.
 *
 * @example
 * ```ts
 * if (await clearDevice(client, user)) await logOut();
 * ```
 */
export async function clearDevice(
  client: {
    signOut(user: string, options?: { readonly discard?: boolean }): Promise<
      { readonly kind: 'signed-out' } | ({ readonly kind: 'refused' } & UnsentWork)
    >;
  },
  user: string,
  options: ClearDeviceOptions = {},
): Promise<boolean> {
  const {
    confirmLoss = () => confirm('You may lose changes. Log out anyway?'),
    onError = (error) => alert(`Some of your data is still on this device. ${String(error)}`),
  } = options;
  const result = await client.signOut(user).catch(onError);
  if (result?.kind === 'refused') {
    if (!(await confirmLoss(result))) return false;
    await client.signOut(user, { discard: true }).catch(onError);
  }
  await forgetPagesWith(user).catch(onError);
  return true;
}
