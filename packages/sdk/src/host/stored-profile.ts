/**
 * Checks to which app and user a store belongs, before anything else is read. Another app or user
 * must not continue with it.
 */
import type { AppDefinition } from '../model/index.js';
import { failed, succeeded } from '../drivers/storage/store-queue.js';
import type { Done, Store } from '../drivers/storage/storage.js';
import { errorMessage, OxbowError } from '../protocol/index.js';
import {
  otherApp, otherUser, PROFILE_KEY, readProfile, type Profile,
} from '../replica/disk/profile.js';

interface Opener {
  readonly app: AppDefinition;
  readonly user?: string | null | undefined;
}

/**
 * Reads the profile from the store. Errors: `store-damaged`, `store-other-app`, `store-other-user`,
 * and those of reading.
 */
export function readStoredProfile(
  store: Store, opener: Opener, done: Done<Profile | undefined>,
): void {
  store.read('meta', { from: PROFILE_KEY, to: `${PROFILE_KEY}\u0000` }, (read) =>
    done(read.ok ? caught(() => {
      const profile = readProfile(read.value[0]?.[1]);
      const refusal = profile && refusalOf(profile, opener);
      if (refusal !== undefined) throw refusal;
      return profile;
    }) : read));
}

/** Why this app, or the user that it names, may not use the profile. Undefined if it may. */
export const refusalOf = (profile: Profile, { app, user }: Opener): OxbowError | undefined =>
  otherApp(profile, app.name) ?? (user === undefined ? undefined : otherUser(profile, user));

export type Result<T> = Parameters<Done<T>>[0];

/** Turns an error about unreadable stored data into a result. Bugs are thrown again. */
export function caught<T>(task: () => T): Result<T> {
  try {
    return succeeded(task());
  } catch (error) {
    if (error instanceof OxbowError && error.code !== 'invariant') return failed(error);
    throw error;
  }
}

/**
 * For work in a callback of the store, on which a call of the app waits. An exception there would
 * only reach the console, and the call would hang. So `fail` is told before it is thrown again.
 */
export function orFail<T>(task: () => T, fail: (error: OxbowError) => void): T {
  try {
    return task();
  } catch (cause) {
    fail(new OxbowError('invariant', `Could not open: ${errorMessage(cause)}`, { cause }));
    throw cause;
  }
}
