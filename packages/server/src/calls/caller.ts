/**
 * Makes the requests of HTTP callers as an ordinary client of this node. It keeps a link for each
 * token, and tries again while a leader is elected or a space moves.
 *
 * A failure must be true: any error but `call-unconfirmed` promises that this request has changed
 * nothing. So a call whose answer was lost is repeated only if it has an idempotency key, and stays
 * unconfirmed until a leader has looked that key up.
 */
import {
  LISTED_NAMES_MAX, type AppDefinition, type EncodedValue, type QueryQuestion, type ReplicaId,
  type SpaceId,
} from '@oxbow/sdk/internal';
import { STOPPING } from '../clients/refused.js';
import {
  CallLink, type Call, type Called, type Done, type GiveUp, type Listed, type Setback,
} from './call-link.js';
import { callLimits } from './limits.js';
import { NO_ROOM, statusOf, type Problem } from './reply.js';
import type { Responder } from './responder.js';
import { Writers } from './writers.js';

export interface Credentials {
  readonly token: string | undefined;
  /** For the log. */
  readonly address?: string | undefined;
}

export interface Requester extends Credentials {
  readonly responder: Responder;
}

/** The server's end of a new link. It must not call `events` from within these functions. */
export interface Connection {
  send(frame: string): void;
  close(): void;
}

export interface ConnectionEvents {
  /** The token is valid until then, in ms since 1970. */
  expires(atMs: number): void;
  received(frame: string): void;
  closed(code: string): void;
}

export interface CallerParts {
  readonly app: Pick<AppDefinition, 'name' | 'version'>;
  readonly clock: {
    now(): number;
    after(delayMs: number, task: () => void): () => void;
  };
  /** See `NodeLimits`. Links that are kept for later requests take only a small share of it. */
  readonly linksMax: number;
  readonly newId: () => ReplicaId;
  readonly connect: (address: string | undefined, events: ConnectionEvents) => Connection;
}

export interface Listing {
  readonly pattern: string;
  readonly after: string;
  readonly countMax: number;
}

type Answer<Result> = (result: Result | Problem) => void;

interface TokenLink {
  readonly link: CallLink;
  expiresAtMs: number;
}

/** What a string takes at most. */
const BYTES_PER_CHAR = 2;
/** The pause before the next attempt. A server that asks for a longer one is not waited for. */
const PAUSE_MS = { min: 10, max: 250, askedMax: 5_000 };
/** Asking this node again would not help within the time of a request. */
const LASTING = new Set([
  STOPPING.code, 'nodes-outdated', 'server-outdated', 'too-many-links', 'auth-unavailable',
  'recovery-waits',
]);

export class Caller {
  readonly #parts: CallerParts;
  readonly #writers: Writers;
  /** The links that take requests. The one that was used last comes last. */
  readonly #byToken = new Map<string | undefined, TokenLink>();
  /** The oldest link of a user comes first. */
  readonly #byUser = new Map<string | null, Set<CallLink>>();
  readonly #all = new Set<CallLink>();
  #isStopped = false;

  constructor(parts: CallerParts) {
    this.#parts = parts;
    this.#writers = new Writers(parts.newId);
  }

  /** Checks the token. */
  identify(who: Credentials, done: Answer<{ readonly user: string | null }>): void {
    this.#persist(who, (link, next) => link.identify(next), done);
  }

  /** Finds the first `countMax` spaces after `after` that match, and that the user may read. */
  list(who: Credentials, { pattern, after, countMax }: Listing, done: Answer<Listed>): void {
    const names: SpaceId[] = [];
    const nextPage = (link: CallLink, next: Done<Listed>): GiveUp => {
      let giveUp: GiveUp;
      const ask = (resumes: boolean): void => {
        const limit = Math.min(countMax - names.length, LISTED_NAMES_MAX);
        giveUp = link.list({ pattern, after: names.at(-1) ?? after, limit, resumes }, (page) => {
          if ('code' in page) return next(page);
          names.push(...page.names);
          if (page.isEnd || names.length >= countMax) next({ names, isEnd: page.isEnd });
          else ask(true);
        });
      };
      ask(false);
      return (why) => giveUp(why);
    };
    this.#persist(who, nextPage, done);
  }

  call(who: Credentials, call: Call, done: Answer<Called>): void {
    let isUnconfirmed = false;
    const attempt = (link: CallLink, next: Done<Called>): GiveUp => link.call(call, (result) => {
      if (!('code' in result) || result.isUnconfirmed !== true) return next(result);
      isUnconfirmed = true;
      next(call.key === undefined ? { ...result, retryMs: undefined } : result);
    });
    this.#persist(who, attempt, (result) => {
      const isOpen = isUnconfirmed && 'code' in result && result.code !== 'key-reused';
      done(isOpen ? unconfirmed(call, result) : result);
    });
  }

  /** Asks a few spaces at a time. The results are in the order of the spaces. */
  query(
    who: Requester, spaces: readonly SpaceId[], question: Omit<QueryQuestion, 'space'>,
    done: Answer<{ readonly parts: readonly EncodedValue[] }>,
  ): void {
    const { clock } = this.#parts;
    const deadlineMs = clock.now() + callLimits.answerMs;
    const parts: EncodedValue[] = [];
    let [asked, answered, chars, hasFailed] = [0, 0, 0, false];
    const open = new Map<number, GiveUp>();
    const fail = (problem: Problem): void => {
      hasFailed = true;
      parts.length = 0;
      for (const giveUp of open.values()) giveUp({ code: problem.code, message: problem.message });
      done(problem);
    };
    const askNext = (): void => {
      const [at, space] = [asked, spaces[asked]];
      if (space === undefined || hasFailed) return;
      asked += 1;
      const attempt = (link: CallLink, next: Done<{ readonly value: EncodedValue }>): GiveUp =>
        link.query({ ...question, space }, next);
      open.set(at, this.#persist(who, attempt, (result) => {
        open.delete(at);
        if (hasFailed) return;
        if ('code' in result) return fail(result);
        parts[at] = result.value;
        chars += result.value.json.length + (result.value.meta?.length ?? 0);
        answered += 1;
        if (chars > callLimits.queryCharsMax) return fail(TOO_LARGE);
        if (answered === spaces.length) return done({ parts });
        who.responder.hold(BYTES_PER_CHAR * chars, () => fail(NO_ROOM));
        askNext();
      }, Math.min(callLimits.answerMs, deadlineMs - clock.now())));
    };
    if (spaces.length === 0) done({ parts });
    for (let i = 0; i < callLimits.querySpacesAtOnce; i++) askNext();
  }

  /** Ends all requests and links. */
  stop(): void {
    this.#isStopped = true;
    for (const link of [...this.#all]) link.closed(STOPPING);
  }

  /** Makes attempts until one has a result, or a setback that will last, or the time is up. */
  #persist<Result extends object>(
    who: Credentials, attempt: (link: CallLink, done: Done<Result>) => GiveUp, done: Answer<Result>,
    withinMs: number = callLimits.answerMs,
  ): GiveUp {
    const { clock } = this.#parts;
    let attempts = 0;
    let timeOut = (): void => undefined;
    let giveUp: GiveUp = () => undefined;
    const cancelDeadline = clock.after(withinMs, () => timeOut());
    const finish = (result: Result | Problem): void => {
      cancelDeadline();
      done(result);
    };
    const pauseAfter = (setback: Setback, askedMs: number): void => {
      const pauseMs = Math.min(Math.max(askedMs, PAUSE_MS.min * attempts), PAUSE_MS.max);
      const cancelPause = clock.after(pauseMs, begin);
      giveUp = (why) => {
        cancelPause();
        finish(why);
      };
      timeOut = () => giveUp(setback);
    };
    const begin = (): void => {
      if (this.#isStopped) return finish(STOPPING);
      const link = this.#linkOf(who);
      attempts += 1;
      timeOut = () => {
        // The link may be stuck, so the next request gets another one.
        link.retire();
        giveUp(NO_ANSWER);
      };
      giveUp = attempt(link, (result) => {
        if (isSetback(result) && isPassing(result)) pauseAfter(result, result.retryMs ?? 0);
        else finish(result);
      });
    };
    begin();
    return (why) => giveUp(why);
  }

  #linkOf(who: Credentials): CallLink {
    const known = this.#byToken.get(who.token);
    this.#byToken.delete(who.token);
    if (known?.link.isServing === true && this.#parts.clock.now() < known.expiresAtMs) {
      this.#byToken.set(who.token, known);
      return known.link;
    }
    known?.link.retire();
    const [oldest] = this.#byToken;
    const keptMax = this.#parts.linksMax * callLimits.linksShare;
    if (oldest !== undefined && this.#byToken.size >= keptMax) {
      this.#byToken.delete(oldest[0]);
      oldest[1].link.retire();
    }
    return this.#connect(who);
  }

  #connect({ token, address }: Credentials): CallLink {
    const { app, clock, newId, connect } = this.#parts;
    let owner: string | null | undefined;
    const link: CallLink = new CallLink({
      hello: {
        app: app.name, appVersion: app.version, replica: newId(),
        ...(token !== undefined && { token }),
      },
      writers: this.#writers,
      send: (frame) => connection.send(frame),
      welcomed: (user) => this.#countFor(owner = user, link),
      ended: () => {
        cancelRetiring();
        connection.close();
        this.#all.delete(link);
        if (this.#byToken.get(token) === entry) this.#byToken.delete(token);
        if (owner !== undefined) this.#uncountFor(owner, link);
      },
    });
    const entry: TokenLink = { link, expiresAtMs: Infinity };
    const cancelRetiring = clock.after(callLimits.linkMs, () => link.retire());
    const connection = connect(address, {
      expires: (atMs) => void (entry.expiresAtMs = atMs),
      received: (frame) => link.received(frame),
      closed: (code) => link.closed({ code, message: CLOSED, retryMs: 0 }),
    });
    this.#all.add(link);
    this.#byToken.set(token, entry);
    link.start();
    return link;
  }

  #countFor(user: string | null, link: CallLink): void {
    const links = (this.#byUser.get(user) ?? new Set()).add(link);
    this.#byUser.set(user, links);
    const [oldest] = links;
    if (links.size <= callLimits.linksPerUserMax || oldest === undefined) return;
    links.delete(oldest);
    oldest.retire();
  }

  #uncountFor(user: string | null, link: CallLink): void {
    const links = this.#byUser.get(user);
    links?.delete(link);
    if (links?.size === 0) this.#byUser.delete(user);
  }
}

const isSetback = (result: object): result is Setback => 'code' in result;

const isPassing = ({ code, retryMs = Infinity }: Setback): boolean =>
  retryMs <= PAUSE_MS.askedMax && !LASTING.has(code) && statusOf(code) !== 429;

const CLOSED = 'This server cannot serve the request now. Try again.';
const NO_ANSWER: Setback = {
  code: 'no-answer', message: `No answer came within ${callLimits.answerMs / 1_000} seconds. Try again.`,
};

const TOO_LARGE: Problem = {
  code: 'query-too-large',
  message: `The results of the spaces have more than ${callLimits.queryCharsMax} characters together. Ask fewer spaces at once.`,
};

function unconfirmed({ key }: Call, { code }: Problem): Problem {
  const cure = key === undefined
    ? 'It had no idempotency key, so check the data before you repeat it.'
    : 'Repeat it with the same idempotency key to find out.';
  return { code: 'call-unconfirmed', message: `The call may or may not have taken effect (${code}). ${cure}` };
}
