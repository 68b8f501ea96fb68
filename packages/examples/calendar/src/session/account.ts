/** The page's side of real sign-in: who is signed in, their tokens, and signing in and out. */
import { destroyStorage, indexedDb } from '@oxbow/sdk';
import {
  COOKIE_SECONDS_MAX, cookieText, readCookie, SIGN_IN_PATH, TOKEN_PATH, USER_COOKIE, userIn,
} from '../addresses.js';
import { rememberOffline } from '../stores/remembered.js';
import { hasWork } from './copies.js';
import { storeOf } from './open.js';
import type { Session } from './session.js';

export interface Leaving {
  readonly discard?: boolean;
}

const SIGNED_OUT = 'signed-out';

/** Tells the other tabs that the user may have changed. A channel never hears its own messages. */
let otherTabs: BroadcastChannel | undefined;

const userCookie = (): string | undefined =>
  readCookie(new URL(location.origin), document.cookie, USER_COOKIE);

/** The user who has signed in last in this browser, even if their session has expired. */
export const signedInUser = (): string | undefined => userIn(userCookie());

/**
 * The link that signs in and returns to the days that the page shows. After a sign-out, the
 * provider must ask again, or the next person at this computer would enter as the previous one.
 */
export function signInLink(isFresh: boolean): string {
  const fresh = (isFresh || userCookie() === SIGNED_OUT) && { fresh: '' };
  const query = new URLSearchParams({ back: location.search, ...fresh });
  return `${SIGN_IN_PATH}?${query}`;
}

/** The status 401 tells the SDK that the user has to sign in, and isn't merely offline. */
export async function tokenOf(me: string): Promise<string> {
  const answer = await fetch(TOKEN_PATH, { method: 'POST' });
  // If somebody else has signed in meanwhile, their token must not carry this user's changes.
  const status = signedInUser() === me ? answer.status : 401;
  if (status === 200) return answer.text();
  throw Object.assign(new Error(`The server has given no token (${status}).`), { status });
}

/** Reloads the page when another tab signs out, or signs in as somebody else. */
export function followOtherTabs(): void {
  const me = signedInUser();
  otherTabs = new BroadcastChannel('oxbow-calendar.account');
  const check = (): void => {
    if (signedInUser() !== me) location.reload();
  };
  otherTabs.addEventListener('message', check);
  // The Back button can bring back a page that has slept through the message.
  addEventListener('pageshow', check);
  otherTabs.postMessage('changed');
}

/**
 * Works offline too. Pass `discard` if the server has confirmed that it has a copy, or if the user
 * has agreed. That deletes the user's data from the browser, unless it has changes which the server
 * lacks, or unread notices of refused ones. Errors: those of `destroyStorage`.
 */
export async function signOut(session: Session, { discard = false }: Leaving = {}): Promise<void> {
  const isKept = hasWork(session) || !discard;
  const origin = new URL(location.origin);
  document.cookie = cookieText(origin, USER_COOKIE, SIGNED_OUT, COOKIE_SECONDS_MAX);
  otherTabs?.postMessage('changed');
  await session.close({ discard });
  if (isKept) return;
  // After the next sign-in, the calendar has to be fetched again.
  rememberOffline(session.me, false);
  await destroyStorage(indexedDb(storeOf(session.me)));
}
