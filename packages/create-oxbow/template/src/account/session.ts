/**
 * The signed-in user and their replica, which is this device's copy of the data. The user is
 * remembered in localStorage so that the app can start offline.
 */
import { defineClient, OxbowError, warnBeforeUnload } from '@oxbow/sdk';
import { homeSpace } from '@oxbow/sdk/workspaces';
import { useSyncExternalStore } from 'react';
import app from '../app/app.ts';
import { navigate, restart } from '../kit/hash.ts';
import type { User } from '../kit/user.ts';
import { authenticate, callAuth } from './auth.ts';
import { noteTokenResponse, setAccountMissing } from './missing.ts';
import { confirmLoss, confirmLossOffline } from './unsent.ts';

export type { User };
export type Session = Awaited<ReturnType<typeof openSession>>;
export type Space = Session['home'];

const USER_KEY = 'oxbow-app-user';
/** Stores the ID of a user whose sign-out has not finished yet. */
const SIGN_OUT_KEY = 'oxbow-app-signing-out';
const SIGN_OUT_RETRY_MS = 10_000;

export const client = defineClient({ app, url: '/sync', token: fetchToken });

/** What signing in and out must know about work that was done without an account. */
interface Trial {
  signUpHeaders(): Record<string, string>;
  /** True if this device has such work, and the user's account lacks it. */
  hasWork(user: User): boolean;
  end(): void;
}

let trial: Trial | undefined;

export function setTrial(given: Trial): void {
  trial = given;
}

export function rememberedUser(): User | null {
  return JSON.parse(localStorage.getItem(USER_KEY) ?? 'null');
}

function remember(user: User | null): void {
  setAccountMissing(null);
  localStorage.setItem(USER_KEY, JSON.stringify(user));
  restartAsUser();
}

// Follow another tab that signs in or out.
addEventListener('storage', ({ key }) => {
  if (key === USER_KEY) restartAsUser();
});

function onUserChange(listener: () => void) {
  addEventListener('userchange', listener);
  return () => removeEventListener('userchange', listener);
}

export function useIsSignedOut(): boolean {
  return useSyncExternalStore(onUserChange, () => rememberedUser() === null);
}

function restartAsUser(): void {
  // QuickAdd.tsx keeps its text there, which the next user must not find.
  if (rememberedUser() === null) sessionStorage.clear();
  // A user with typing can refuse the reload, so tell the page that stays.
  dispatchEvent(new Event('userchange'));
  restart();
}

export async function openSession(user: User) {
  const replica = await client.open(user.id);
  warnBeforeUnload(replica);
  // The first screen appears at once, and says itself that it is loading.
  const home = await replica.open(homeSpace(user.id), { wait: false });
  return { user, replica, home };
}

/** The replica calls this for each connection. If it fails, changes stay pending. */
async function fetchToken(id: string): Promise<string> {
  // A guest's replica must not connect, even if this browser still has somebody's cookie.
  if (rememberedUser()?.id !== id) {
    throw Object.assign(new Error('This user has not signed in.'), { status: 401 });
  }
  const signal = AbortSignal.timeout(15_000);
  const response = await fetch(`/api/auth/token?user=${id}`, { signal });
  const { ok, status } = response;
  await noteTokenResponse(response);
  // The status 401 turns on `health.loginRequired`.
  if (!ok) throw Object.assign(new Error(`The token route answered with ${status}.`), { status });
  const { token } = await response.json();
  return token;
}

/**
 * Signs in, and first creates the account if the form has a name. Throws an `UnverifiedError` if
 * the user must confirm their address, in which case the server has sent them a link. `headers`
 * say which ID a new account gets.
 */
export async function signIn(
  form: FormData,
  headers = trial?.signUpHeaders() ?? {},
): Promise<void> {
  await finishSignOut();
  const user = await authenticate(form, headers);

  const previous = rememberedUser();
  if (previous !== null && previous.id !== user.id) {
    // This address belongs to a new account now, so the old account's data has to go first.
    if (!(await confirmRemoval(previous, 'Continue anyway?'))) {
      await callAuth((auth) => auth.signOut());
      throw new Error('This address now belongs to another account.');
    }
    localStorage.setItem(SIGN_OUT_KEY, previous.id);
    remember(null);
    return;
  }
  const replica = client.replicaOf(user.id);
  if (replica?.health.cannotSave) {
    // Restarting the page would lose the changes that are only in its memory.
    localStorage.setItem(USER_KEY, JSON.stringify(user));
    replica.wake();
    return navigate({ screen: null });
  }
  remember(user);
}

/**
 * Deletes the user's data on this device, after asking if that could lose work. It works offline,
 * because `finishSignOut` ends the session on the server later.
 */
export async function signOut(user: User, { discard = false } = {}): Promise<void> {
  const { id } = user;
  if (!discard && trial?.hasWork(user)) {
    if (!confirm('You will lose the work that you did as a guest. Sign out anyway?')) return;
  }
  try {
    const isInDoubt = !discard && !(await reachesServer(id));
    if (isInDoubt && !confirmLossOffline(await client.unsentWork(id), 'Sign out anyway?')) return;
    try {
      await client.signOut(id, { discard: discard || isInDoubt });
    } catch (error) {
      if (!(error instanceof OxbowError && error.work)) throw error;
      if (!confirmLoss(error.work, 'Sign out anyway?')) return;
      await client.signOut(id, { discard: true });
    }
  } catch (error) {
    // The usual cause is a tab that the browser has frozen.
    reportError(error);
    alert('Some data is still on this device. Close the other tabs of this app.');
  }
  trial?.end();
  localStorage.setItem(SIGN_OUT_KEY, id);
  remember(null);
}

/** `health.online` alone proves nothing, because it stays true for a while after a server dies. */
async function reachesServer(id: string): Promise<boolean> {
  const replica = client.replicaOf(id);
  if (!replica?.health.online) return false;
  try {
    await replica.read([homeSpace(id)], () => undefined);
    return true;
  } catch {
    return false;
  }
}

/**
 * Asks before the data of an account that no longer exists is removed. If a restore has lost the
 * account, even its synced work is only on this device.
 */
export async function confirmRemoval(user: User, question: string): Promise<boolean> {
  const replica = await client.open(user.id);
  const home = await replica.open(homeSpace(user.id), { wait: false });
  const names = home.query((tx) => tx.workspace.all()).map(({ name }) => `“${name}”`);
  home.close();
  const work = names.length > 0 ? `your work in ${names.join(', ')}` : 'your work';
  const guestWork = trial?.hasWork(user) ? ' and as a guest' : '';
  return confirm(
    `This device may have the only copy of ${work}${guestWork}, which you will lose. ${question}`,
  );
}

/** Only the server can end the session and remove its cookie. */
async function finishSignOut(): Promise<void> {
  const id = localStorage.getItem(SIGN_OUT_KEY);
  if (id === null) return;
  await Promise.all([callAuth((auth) => auth.signOut()), client.signOut(id, { discard: true })]);
  localStorage.removeItem(SIGN_OUT_KEY);
}

export function keepFinishingSignOut(): void {
  finishSignOut().catch(() => setTimeout(keepFinishingSignOut, SIGN_OUT_RETRY_MS));
}
