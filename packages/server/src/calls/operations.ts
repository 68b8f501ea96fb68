/**
 * What a request does, from its JSON to its reply. The routes and the MCP tools both end here, so
 * they cannot differ in what they check or answer.
 */
import {
  decodeQueryValue, errorMessage, keyValue, LISTED_NAMES_MAX, OxbowError, reduceParts, valueForm,
  type AppDefinition, type EncodedValue, type SpaceId, type Value,
} from '@oxbow/sdk/internal';
import { IDS_MAX } from '../space/ledger/call-keys.js';
import { wasStopped, type AppCall, type Ran } from '../space/running/app-code.js';
import type { Called } from './call-link.js';
import type { Caller, Credentials, Requester } from './caller.js';
import { callLimits } from './limits.js';
import type { Offer } from './offers.js';
import {
  badRequest, failure, refusable, replyWith, statusOf, type Problem, type Reply,
} from './reply.js';
import {
  AHEAD, badArgs, callIn, isPattern, listingIn, queryIn, tooManySpaces, type CallRequest,
} from './requests.js';
import type { Respond } from './responder.js';

export interface OperationsParts {
  readonly app: AppDefinition;
  readonly caller: Caller;
  /** The time in ms since 1970. */
  readonly now: () => number;
  /** Runs code of the app under the watchdog. */
  readonly runApp: <T>(call: AppCall, run: () => T) => Ran<T>;
}

export class Operations {
  readonly #parts: OperationsParts;
  readonly #caller: Caller;

  constructor(parts: OperationsParts) {
    this.#parts = parts;
    this.#caller = parts.caller;
  }

  mutate(who: Credentials, offer: Offer, request: CallRequest, respond: Respond): void {
    const read = reading(() => callIn(offer, request), respond);
    if (read === undefined) return;
    const { call, objection } = read;
    this.#caller.call(who, call, (result) => {
      if (!('code' in result)) return respond(replyTo(result));
      const { code, message } = result;
      if (code === 'mutation-outdated') return respond(failure(objection ?? result));
      if (code === 'args-invalid') return respond(failure(badArgs(offer, message)));
      respond(failure(statusOf(code) === 403 ? forbidden(call.space) : result));
    });
  }

  query(who: Requester, offer: Offer, body: unknown, respond: Respond): void {
    const request = reading(() => queryIn(offer, body, this.#parts.now()), respond);
    if (request === undefined) return;
    const { spaces, question } = request;
    this.#expand(who, spaces, (names) => {
      if ('code' in names) return respond(failure(names));
      this.#caller.query(who, names, question, (result) => {
        if ('code' in result) return respond(failure(result.code === 'moment-ahead' ? AHEAD : result));
        const reply = reading(() => this.#reduce(offer, names, result.parts), respond);
        if (reply !== undefined) respond(refusable(reply));
      });
    });
  }

  /**
   * Replaces each pattern by the spaces that the user may read. A plain name stays, because a
   * forbidden space must not look empty.
   */
  #expand(
    who: Credentials, given: readonly SpaceId[], done: (names: SpaceId[] | Problem) => void,
  ): void {
    const at = given.findIndex(isPattern);
    const pattern = given[at];
    if (pattern === undefined) return done([...new Set(given)]);
    const listing = { pattern, after: '', countMax: callLimits.querySpacesMax + 1 };
    this.#caller.list(who, listing, (found) => {
      if ('code' in found) return done(found);
      this.#expand(who, given.slice(at + 1), (later) => {
        if ('code' in later) return done(later);
        const names = [...new Set([...given.slice(0, at), ...found.names, ...later])];
        done(names.length > callLimits.querySpacesMax ? tooManySpaces() : names);
      });
    });
  }

  #reduce({ name }: Offer, [space]: readonly SpaceId[], parts: readonly EncodedValue[]): Reply {
    const { app, runApp } = this.#parts;
    const reduce = (): Value => reduceParts(app, name, parts.map(decodeQueryValue));
    const ran: Ran<Value> = space === undefined || parts.length === 1
      ? { kind: 'done', result: reduce() } : runApp({ what: 'query', space, name }, reduce);
    if (ran.kind === 'stopped') {
      throw new OxbowError('query-too-slow', `The reduce of the query '${name}' ${wasStopped(ran)}`);
    }
    if (ran.result === undefined) return { status: 200, body: { value: null, types: [[['value'], 'undefined']] } };
    try {
      valueForm(ran.result);
    } catch (cause) {
      throw new OxbowError('query-failed', `The query '${name}' has failed: ${errorMessage(cause)}`, { cause });
    }
    return replyWith(200, { value: ran.result });
  }

  /** Lists one page of the spaces that the user may read. */
  listSpaces(who: Credentials, body: unknown, respond: Respond): void {
    const question = reading(() => listingIn(body), respond);
    if (question === undefined) return;
    this.#caller.list(who, { ...question, countMax: LISTED_NAMES_MAX }, (result) =>
      respond('code' in result ? failure(result)
        : refusable(replyWith(200, { spaces: result.names, hasMore: !result.isEnd }))));
  }
}

/** Returns undefined if `read` has failed. The request then has its reply. */
function reading<Request>(read: () => Request, respond: Respond): Request | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
    respond(failure(error.code === 'bad-value' ? badRequest(error.message) : error));
    return undefined;
  }
}

const forbidden = (space: SpaceId): Problem =>
  ({ code: 'forbidden', message: `A call needs the right to read and write '${space}' (rw), which you do not have.` });

function replyTo(called: Called): Reply {
  const { outcome, timestampUs } = 'entry' in called ? called.entry : called;
  if (outcome.kind === 'rejected') return refusable(replyWith(409, { outcome }));
  const timestamp = timestampUs && timestampUs / 1_000;
  const repeated = ('isRepeat' in called && called.isRepeat) || undefined;
  // The names of the server's own tables begin with a dot.
  const rows = 'entry' in called
    ? called.entry.effects.filter(({ table }) => !table.startsWith('.'))
      .map(({ table, key, row }) => ({ table, key: keyValue(key), row }))
    : undefined;
  const ids = called.ids?.slice(0, IDS_MAX);
  const hasMoreIds = ids?.length !== called.ids?.length || undefined;
  return {
    ...replyWith(200, { outcome, timestamp, repeated, rows, ids, hasMoreIds }),
    // The call has taken effect, so a refusal would be a lie.
    shorter: replyWith(200, { outcome, timestamp, repeated, truncated: true }),
  };
}
