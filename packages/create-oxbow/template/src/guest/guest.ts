/**
 * A guest is an ordinary user whose replica never connects. Their ID is the hash of a secret that
 * stays in this browser, and server/guests.ts gives that ID to the account that they create.
 */
import { destroyStorage, indexedDb } from '@oxbow/sdk';
import app from '../app/app.ts';
import type { User } from '../kit/user.ts';

export const GUEST_KEY = 'oxbow-app-guest';
/** Stores the ID of a guest whose store has not been deleted yet. */
const FORMER_KEY = 'oxbow-app-former-guest';

export interface Guest {
  id: string;
  secret: string;
}

/** After a sign-in, the guest stays stored until the account has all of their work. */
export function storedGuest(): Guest | null {
  return JSON.parse(localStorage.getItem(GUEST_KEY) ?? 'null');
}

export function storeGuest(guest: Guest): void {
  localStorage.setItem(GUEST_KEY, JSON.stringify(guest));
}

export function guestUser(): User | null {
  const guest = storedGuest();
  return guest && { id: guest.id, name: 'Guest', email: '', isGuest: true };
}

/** A sign-up sends the secret and never the ID, so that nobody can ask for somebody else's. */
export function guestHeaders(): Record<string, string> {
  const guest = storedGuest();
  return guest === null ? {} : { 'x-guest-secret': guest.secret };
}

/** The store that the client in session.ts has opened for the guest. */
export function storageOf(id: string) {
  return indexedDb(`${app.name}-${id}`);
}

/** True if this device has a guest's work that the user's account lacks. */
export function hasGuestWork(user: User): boolean {
  const guest = storedGuest();
  return guest !== null && guest.id !== user.id;
}

/** Ends the guest at once. `deleteFormerGuest` removes their store, which a tab may still hold. */
export function endGuest(): void {
  const guest = storedGuest();
  localStorage.removeItem(GUEST_KEY);
  if (guest !== null) localStorage.setItem(FORMER_KEY, guest.id);
}

/** Keeps the store if it has become that of `user`, who has signed up with the guest's ID. */
export async function deleteFormerGuest(user: User | null): Promise<void> {
  const id = localStorage.getItem(FORMER_KEY);
  if (id === null) return;
  if (id !== user?.id) await destroyStorage(storageOf(id));
  localStorage.removeItem(FORMER_KEY);
}
