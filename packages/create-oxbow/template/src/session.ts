/** The signed-in user and their replica. The page remembers the user, so that it starts offline. */
import { destroyStorage, indexedDb, openReplica, server, tabs, type Replica, type ReplicaHealth } from '@oxbow/sdk';
import { homeSpace } from '@oxbow/sdk/workspaces';
import { createAuthClient } from 'better-auth/client';
import { jwtClient } from 'better-auth/client/plugins';
import { useSyncExternalStore } from 'react';
import app from './app.ts';

/** The id never changes, and is `tx.user` in mutations. The name is only for display. */
export type User = { id: string; name: string };
export type Session = Awaited<ReturnType<typeof openSession>>;
export type Space = Session['home'];

const KEY = 'oxbow-app-user';
const auth = createAuthClient({ plugins: [jwtClient()] });
const storageOf = (user: User) => indexedDb(`oxbow-app-${user.id}`);

export const rememberedUser = (): User | null => JSON.parse(localStorage.getItem(KEY) ?? 'null');
/** How many changes and files are only on this device. */
export const unsentOf = ({ unsynced, files }: Pick<ReplicaHealth, 'unsynced' | 'files'>) => unsynced + (files?.unsynced ?? 0);

export async function openSession(user: User) {
  const sync = [server('/sync', { token }), tabs()];
  const replica = await openReplica({ app, user: user.id, storage: storageOf(user), sync });
  return { user, replica, home: await replica.open(homeSpace(user.id)) };
}

async function token(): Promise<string> {
  const answer = await auth.token();
  // The session has ended. The store stays, so waiting changes are sent after the next sign-in.
  if (answer.error?.status === 401) remember(null);
  return (await dataOf(answer)).token;
}

/** A form with a name makes a new account. */
export async function signIn(form: FormData): Promise<void> {
  const login = { email: String(form.get('email')), password: String(form.get('password')) };
  const { user } = form.has('name')
    ? await dataOf(auth.signUp.email({ ...login, name: String(form.get('name')) }))
    : await dataOf(auth.signIn.email(login));
  remember({ id: user.id, name: user.name });
}

/** Deletes the data on this device. */
export async function signOut(user: User, replica: Replica<typeof app>): Promise<void> {
  const unsent = unsentOf(replica.health);
  if (unsent > 0 && !confirm(`Changes and files that are not sent yet: ${unsent}. Discard them?`)) return;
  await dataOf(auth.signOut());
  await replica.close();
  await destroyStorage(storageOf(user));
  remember(null);
}

type Answer<Data> = { data: Data | null; error: { message?: string } | null };
async function dataOf<Data>(asked: Answer<Data> | Promise<Answer<Data>>): Promise<Data> {
  const { data, error } = await Promise.resolve(asked).catch((cause: unknown) => {
    throw new Error('The server cannot be reached.', { cause });
  });
  if (data === null) throw new Error(error?.message ?? 'The server has failed.');
  return data;
}

function remember(user: User | null): void {
  localStorage.setItem(KEY, JSON.stringify(user));
  location.reload();
}
// Follow another tab that signs in or out.
addEventListener('storage', ({ key }) => key === KEY && location.reload());

function onHashChange(listener: () => void) {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}
/** A value of the address, as in `#workspace=…`. Browsers do not send this part to a server. */
export const useHash = (name: string) =>
  useSyncExternalStore(onHashChange, () => new URLSearchParams(location.hash.slice(1)).get(name));
