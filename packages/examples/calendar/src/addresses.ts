/** The paths and the cookie on which the page and a server with real sign-in have to agree. */
import { parseCookie, stringifySetCookie } from 'cookie';

export const SIGN_IN_PATH = '/auth/sign-in';
export const CALLBACK_PATH = '/auth/callback';
export const TOKEN_PATH = '/auth/token';

export const feedPath = (user: string, secret: string): string => `/feeds/${user}/${secret}.ics`;
export const FEED_PATH = /^\/feeds\/([0-9a-f]{32})\/([0-9a-f]{32})\.ics$/;

/** Why a sign-in has failed. The server sends the browser back to the page with `?refused=`. */
export type Refusal = 'unverified' | 'not-allowed' | 'removed' | 'interrupted' | 'provider';

/**
 * The page reads from this cookie who is signed in, so it also knows that offline, and after the
 * session has expired. The value is the user's id, a dot, and a random key without which the server
 * doesn't accept the session. So the page can sign out without the server, by overwriting it.
 */
export const USER_COOKIE = 'calendar-user';

export const userIn = (cookie: string | undefined): string | undefined =>
  /^([0-9a-f]{32})\./.exec(cookie ?? '')?.[1];

/** The prefix keeps other sites under the office's domain from setting our cookies. */
const fullName = (origin: URL, name: string): string =>
  (origin.protocol === 'https:' ? `__Host-${name}` : name);

export const readCookie = (origin: URL, cookies: string, name: string): string | undefined =>
  parseCookie(cookies)[fullName(origin, name)];

/** Browsers keep no cookie for longer than this. */
export const COOKIE_SECONDS_MAX = 400 * 86_400;

export function cookieText(origin: URL, name: string, value: string, seconds: number): string {
  return stringifySetCookie({
    name: fullName(origin, name), value, path: '/', maxAge: seconds, sameSite: 'lax',
    secure: origin.protocol === 'https:',
  });
}
