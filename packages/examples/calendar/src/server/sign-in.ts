/**
 * The routes with which a browser signs in and gets its tokens for the sync server. A session is a
 * signed cookie, so the server stores nothing about it. It only says who somebody is, and the rows
 * of the team decide what they may do (rights.ts).
 */
import { hash, randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Authorized } from '@oxbow/server';
import { errors, jwtVerify, SignJWT, type JWTPayload } from 'jose';
import {
  COOKIE_SECONDS_MAX, cookieText, readCookie, USER_COOKIE, type Refusal,
} from '../addresses.js';
import { TOKEN_RIGHTS } from '../rights.js';
import { admit, type Backend } from './members.js';
import {
  identify, loginPage, newAttempt, type Attempt, type Identity, type Refused,
} from './provider.js';
import { mayEnter, type Settings } from './settings.js';

/** Each attempt has a cookie of its own, because several tabs may be at the provider at once. */
const attemptCookie = (state: string): string => `calendar-attempt-${state}`;
const ATTEMPT_STATES = /(?<=calendar-attempt-)[\w-]+(?==)/g;
/** Each request carries the cookies of abandoned attempts, and headers have a limited size. */
const ATTEMPTS_MAX = 4;
const SESSION_COOKIE = 'calendar-session';

const ATTEMPT_S = 30 * 60;
/** Somebody whom the provider no longer knows can stay this long, unless they are removed here. */
const SESSION_S = 7 * 86_400;
const TOKEN_S = 15 * 60;

/** What the server signs. The name is the audience, so that none passes for another. */
interface Signed {
  /** `search` is the query of the page to which the browser returns. */
  readonly attempt: Attempt & { readonly search: string };
  /** `userHash` is the hash of the value that USER_COOKIE must have. */
  readonly session:
    Pick<Identity, 'email' | 'organisation'> & { readonly sub: string; readonly userHash: string };
  readonly sync: { readonly sub: string };
}

/**
 * The session's cookie outlives a sign-out, and the next person at that computer can read it. If it
 * had the value of USER_COOKIE, they could put that back.
 */
const hashOf = (userCookie = ''): string =>
  hash('sha256', userCookie, 'base64url');

export interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string | string[]>>;
  readonly body?: string;
}

interface Parts {
  readonly settings: Settings;
  readonly key: Uint8Array;
  warn(message: string, error: unknown): void;
}

export class SignIn {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Sends the browser to the provider. */
  async begin({ headers }: IncomingMessage, { searchParams }: URL): Promise<Answer> {
    const { settings, warn } = this.#parts;
    const attempt = { ...newAttempt(), search: (searchParams.get('back') ?? '').slice(0, 1_000) };
    try {
      const page = await loginPage(settings, attempt, searchParams.has('fresh'));
      const signed = await this.#sign('attempt', attempt, ATTEMPT_S);
      // Browsers send their oldest cookies first (RFC 6265 §5.4).
      const abandoned = (headers.cookie?.match(ATTEMPT_STATES) ?? []).slice(0, 1 - ATTEMPTS_MAX);
      const cookies = [
        ...abandoned.map((state) => this.#hiddenCookie(attemptCookie(state), '', 0)),
        this.#hiddenCookie(attemptCookie(attempt.state), signed, ATTEMPT_S),
      ];
      return { status: 303, headers: { location: page.href, 'set-cookie': cookies } };
    } catch (error) {
      warn('Nobody can sign in. Check OIDC_ISSUER, and whether the provider is running', error);
      return this.#backToPage(attempt.search, { refused: 'provider' });
    }
  }

  /** Takes the provider's answer, and starts a session if the person may enter. */
  async finish(backend: Backend, request: IncomingMessage, callback: URL): Promise<Answer> {
    const { settings, warn } = this.#parts;
    const state = callback.searchParams.get('state') ?? '';
    const attempt = await this.#verify('attempt', this.#cookie(request, attemptCookie(state)));
    if (attempt?.state !== state) {
      const why = 'It did not begin in this browser within the last half hour. If that happens to everybody, check that they open the calendar at ORIGIN.';
      return this.#refuse('', { refused: 'interrupted', why });
    }

    let identity;
    try {
      identity = await identify(settings, attempt, callback);
    } catch (error) {
      warn('A sign-in has failed. Check OIDC_CLIENT_ID and OIDC_CLIENT_SECRET', error);
      return this.#backToPage(attempt.search, { refused: 'provider' });
    }
    if ('refused' in identity) return this.#refuse(attempt.search, identity);
    const refusal = await admit(backend, settings, identity);
    if (refusal !== undefined) return this.#refuse(attempt.search, refusal);

    const { user, name: _, ...account } = identity;
    const userCookie = `${user}.${randomUUID()}`;
    const claims = { sub: user, ...account, userHash: hashOf(userCookie) };
    const session = await this.#sign('session', claims, SESSION_S);
    return this.#backToPage(attempt.search, {
      cookies: [
        this.#hiddenCookie(attemptCookie(state), '', 0),
        this.#hiddenCookie(SESSION_COOKIE, session, SESSION_S),
        cookieText(settings.origin, USER_COOKIE, userCookie, COOKIE_SECONDS_MAX),
      ],
    });
  }

  /**
   * A removed member gets a token too. It opens nothing, but it lets their device learn of the
   * removal and delete its copy of the calendar.
   */
  async token(request: IncomingMessage): Promise<Answer> {
    const session = await this.#verify('session', this.#cookie(request, SESSION_COOKIE));
    const isValid = session !== undefined
      && session.userHash === hashOf(this.#cookie(request, USER_COOKIE))
      && mayEnter(this.#parts.settings, session.email, session.organisation);
    if (!isValid) return { status: 401, body: 'Sign in first.' };
    return { status: 200, body: await this.#sign('sync', { sub: session.sub }, TOKEN_S) };
  }

  /** Checks a token for the sync server. */
  async authorize(token: string | undefined): Promise<Authorized | undefined> {
    const claims = await this.#verify('sync', token);
    return claims && { user: claims.sub, spaces: TOKEN_RIGHTS, expiresAtMs: claims.exp * 1000 };
  }

  #refuse(search: string, { refused, why }: Refused): Answer {
    this.#parts.warn('A sign-in was refused', why);
    return this.#backToPage(search, { refused });
  }

  /** Only the query comes from the browser, so the redirect can't leave the calendar. */
  #backToPage(
    search: string, { refused, cookies = [] }: { refused?: Refusal; cookies?: string[] },
  ): Answer {
    const page = new URL(this.#parts.settings.origin);
    page.search = search;
    if (refused !== undefined) page.searchParams.set('refused', refused);
    return { status: 303, headers: { location: page.href, 'set-cookie': cookies } };
  }

  #cookie({ headers }: IncomingMessage, name: string): string | undefined {
    return readCookie(this.#parts.settings.origin, headers.cookie ?? '', name);
  }

  #hiddenCookie(name: string, value: string, seconds: number): string {
    return `${cookieText(this.#parts.settings.origin, name, value, seconds)}; HttpOnly`;
  }

  #sign<K extends keyof Signed>(kind: K, claims: Signed[K], seconds: number): Promise<string> {
    return new SignJWT({ ...claims } satisfies JWTPayload)
      .setProtectedHeader({ alg: 'HS256' })
      .setAudience(kind)
      .setExpirationTime(`${seconds}s`)
      .sign(this.#parts.key);
  }

  /** Returns undefined if the text is missing, forged or expired. */
  async #verify<K extends keyof Signed>(kind: K, text = '') {
    try {
      const options = { audience: kind, algorithms: ['HS256'] };
      return (await jwtVerify<Signed[K] & { exp: number }>(text, this.#parts.key, options)).payload;
    } catch (error) {
      if (error instanceof errors.JOSEError) return undefined;
      throw error;
    }
  }
}
