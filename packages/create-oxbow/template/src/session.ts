/** The signed-in user and their replica. The page remembers the user, so that it starts offline. */
import { destroyStorage, indexedDb, openReplica, server, tabs } from '@oxbow/sdk';
import { homeSpace } from '@oxbow/sdk/workspaces';
import { callAuth, UnverifiedError } from './account/auth.ts';
import { setExpired } from './account/expiry.ts';
import app from './app.ts';
import { restart } from './frame/hash.ts';

export interface User {
  /** It never changes, and is `tx.user` in mutations. */
  id: string;
  /** Only for display, because two users can choose the same name. */
  name: string;
  email: string;
}
export type Session = Awaited<ReturnType<typeof openSession>>;
export type Space = Session['home'];

const USER_KEY = 'oxbow-app-user';
const SIGN_OUT_KEY = 'oxbow-app-signing-out';
const SIGN_OUT_RETRY_MS = 10_000;

const storageOf = (user: User) => indexedDb(`oxbow-app-${user.id}`);

export function rememberedUser(): User | null {
  return JSON.parse(localStorage.getItem(USER_KEY) ?? 'null');
}

function remember(user: User | null): void {
  setExpired(false);
  localStorage.setItem(USER_KEY, JSON.stringify(user));
  restart();
}

// Follow another tab that signs in or out.
addEventListener('storage', ({ key }) => {
  if (key === USER_KEY) restart();
});

export async function openSession(user: User) {
  const replica = await openReplica({
    app,
    user: user.id,
    storage: storageOf(user),
    sync: [server('/sync', { token: fetchToken }), tabs()],
  });
  const home = await replica.open(homeSpace(user.id));
  return { user, replica, home };
}

/** The replica calls this for each connection. While it fails, changes wait on the device. */
async function fetchToken(): Promise<string> {
  const response = await fetch('/api/auth/token');
  if (response.status === 401) setExpired(true);
  if (!response.ok) throw new Error(`The server gave no token (status ${response.status}).`);
  setExpired(false);
  const { token } = await response.json();
  return token;
}

/**
 * Signs in, and first creates the account if the form has a name. Throws an `UnverifiedError` if
 * the user must confirm their address, in which case the server has sent them a link.
 */
export async function signIn(form: FormData): Promise<void> {
  await finishSignOut();
  const login = { email: String(form.get('email')), password: String(form.get('password')) };
  const name = form.get('name');
  const { user, token } =
    name === null
      ? await callAuth((auth) => auth.signIn.email(login))
      : await callAuth((auth) => auth.signUp.email({ ...login, name: String(name) }));
  if (token === null) throw new UnverifiedError();
  remember({ id: user.id, name: user.name, email: user.email });
}

/** Deletes the user's data on this device, including unsent changes. It works offline. */
export async function signOut({ user, replica }: Session): Promise<void> {
  await replica.close();
  await destroyStorage(storageOf(user));
  // Only the server can end the session and remove its cookie, and it may be out of reach now.
  localStorage.setItem(SIGN_OUT_KEY, 'true');
  remember(null);
}

async function finishSignOut(): Promise<void> {
  if (localStorage.getItem(SIGN_OUT_KEY) === null) return;
  await callAuth((auth) => auth.signOut());
  localStorage.removeItem(SIGN_OUT_KEY);
}

export function finishSignOutWhenOnline(): void {
  finishSignOut().catch(() => setTimeout(finishSignOutWhenOnline, SIGN_OUT_RETRY_MS));
}
