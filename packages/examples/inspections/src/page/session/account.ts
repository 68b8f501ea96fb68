/**
 * Who is signed in. The session is a cookie that only the server can check, so the page remembers
 * the user by itself. That lets it start offline.
 */
import { createAuthClient } from 'better-auth/client';
import { jwtClient } from 'better-auth/client/plugins';
import * as z from 'zod';

const KEY = 'inspections-account';
const schema = z.object({ user: z.string(), name: z.string() });
export type Account = z.infer<typeof schema>;

const auth = createAuthClient({ plugins: [jwtClient()] });

export const rememberedAccount = (): Account | undefined =>
  schema.safeParse(JSON.parse(localStorage.getItem(KEY) ?? 'null')).data;

/** Loads the page again whenever another tab signs in or out, or starts afresh. */
export function followOtherTabs(): void {
  addEventListener('storage', ({ key }) => {
    if (key === KEY) location.reload();
  });
}

export async function signIn(email: string, password: string): Promise<void> {
  const { data, error } = await auth.signIn.email({ email, password });
  if (error !== null) throw new Error(error.message ?? 'Signing in has failed.');
  reloadAllTabs({ user: data.user.id, name: data.user.name });
}

/** Other tabs hear only of a value that differs, so the time is part of it. */
export function reloadAllTabs(account: Account): void {
  localStorage.setItem(KEY, JSON.stringify({ ...account, at: Date.now() }));
  location.reload();
}

/** Needs the server, because only the server can end the session. */
export async function endSession(): Promise<void> {
  const { error } = await auth.signOut();
  if (error !== null) throw new Error(error.message ?? 'Signing out has failed.');
}

export function showSignIn(): void {
  localStorage.removeItem(KEY);
  location.reload();
}

export async function fetchToken(): Promise<string> {
  const { data, error } = await auth.token({ fetchOptions: { timeout: 15_000 } });
  if (error === null) return data.token;
  // The session has ended. The store stays, so waiting updates are sent after the next sign-in.
  if (error.status === 401) showSignIn();
  throw new Error(`No token: ${error.status}`);
}
