/**
 * The routes for calls, without the sockets. A request takes two steps, so that nobody without a
 * valid token can make the server read a body:
 *
 * 1. `admit` checks what the headers say: token, route, content type and the user's share.
 * 2. The driver reads the body, and passes it to `answer` of the result.
 */
import { exactJson, limits } from '@oxbow/sdk/internal';
import type { FairMemory } from '../clients/fair-memory.js';
import { isTooDeep } from '../clients/nesting.js';
import { parsedBytesOf, type BodyMemory } from './body-memory.js';
import type { Caller, Credentials, Requester } from './caller.js';
import { callLimits } from './limits.js';
import { RPC_ERRORS, type McpHeaders } from './mcp-revisions.js';
import { Mcp, rpcFailure } from './mcp.js';
import type { Offers } from './offers.js';
import { openApiOf } from './openapi.js';
import { Operations, type OperationsParts } from './operations.js';
import { badRequest, failure, refusable, type Problem, type Reply } from './reply.js';
import { Responder, type Outlet } from './responder.js';

export const MCP_PATH = '/sync/mcp';
const OPENAPI_PATH = '/sync/openapi.json';
const NAMED_PATH = /^\/sync\/(call|query)\/(.*)$/s;

export const isCallPath = (path: string): boolean =>
  path === MCP_PATH || path === OPENAPI_PATH || NAMED_PATH.test(path);

/** `call`, `query`, `mcp`, or `document` for what describes them. */
export const routeOf = (path: string): string =>
  (path === MCP_PATH ? 'mcp' : NAMED_PATH.exec(path)?.[1] ?? 'document');

export const methodsFor = (path: string): readonly string[] =>
  (routeOf(path) === 'document' ? ['GET', 'HEAD'] : ['POST']);

export interface RequestHead extends Credentials {
  /** One for which `isCallPath` is true. */
  readonly path: string;
  readonly contentType: string | undefined;
  readonly idempotencyKey: string | undefined;
  readonly mcp: McpHeaders;
}

type Handler = (who: Requester, body: unknown) => void;

export interface Admitted {
  readonly needsBody: boolean;
  /** Call this with the bytes of the body so far. After a problem, drop them and refuse. */
  arrived(bytes: number): Problem | undefined;
  answer(body: string): void;
  /** Call this when the response has closed. */
  closed(): void;
  /** Call this once, when the request takes neither work nor memory any more. */
  release(): void;
}

export interface CallMemory {
  readonly bodies: BodyMemory;
  readonly answers: FairMemory;
}

export class CallRoutes {
  readonly #caller: Caller;
  readonly #offers: Offers;
  readonly #operations: Operations;
  readonly #mcp: Mcp;
  readonly #openApi: Reply;
  readonly #memory: CallMemory;
  /** How many requests each user has under way. */
  readonly #requests = new Map<string | null, number>();

  constructor(offers: Offers, memory: CallMemory, parts: OperationsParts) {
    const { app, caller } = parts;
    this.#caller = caller;
    this.#offers = offers;
    this.#operations = new Operations(parts);
    this.#mcp = new Mcp(app, offers, this.#operations);
    this.#openApi = refusable({ status: 200, body: openApiOf(app, offers) });
    this.#memory = memory;
  }

  admit(head: RequestHead, outlet: Outlet, done: (result: Admitted | Problem) => void): void {
    const { path, token, address, contentType = '' } = head;
    this.#caller.identify(head, (identity) => {
      if ('code' in identity) return done(identity);
      const handler = this.#handlerOf(head);
      if ('code' in handler) return done(handler);
      const needsBody = path !== OPENAPI_PATH;
      if (needsBody && !JSON_TYPE.test(contentType)) return done(NOT_JSON);
      const { user } = identity;
      const underWay = this.#requests.get(user) ?? 0;
      if (underWay >= callLimits.requestsPerUserMax) return done(TOO_MANY);
      this.#count(user, 1);
      const responder = new Responder(user, this.#memory.answers, outlet);
      const weighBody = this.#memory.bodies.begin(user);
      done({
        needsBody,
        closed: () => responder.closed(),
        release: () => {
          weighBody(0);
          this.#count(user, -1);
        },
        arrived: weighBody,
        answer: (text) => {
          const noRoom = weighBody(parsedBytesOf(text));
          if (noRoom !== undefined) return responder.send(failure(noRoom));
          const body = needsBody ? parse(text) : { json: undefined };
          if ('json' in body) handler({ token, address, responder }, body.json);
          else if (path === MCP_PATH) responder.send(rpcFailure(RPC_ERRORS.parse, body.message));
          else responder.send(failure(body));
        },
      });
    });
  }

  #handlerOf({ path, idempotencyKey, mcp }: RequestHead): Handler | Problem {
    if (path === OPENAPI_PATH) return ({ responder }) => responder.send(this.#openApi);
    if (path === MCP_PATH) {
      if (idempotencyKey !== undefined) return KEY_IN_HEADER;
      return (who, body) => this.#mcp.answer(who, body, mcp);
    }
    const [, route, name = ''] = NAMED_PATH.exec(path) ?? [];
    const kind = route === 'call' ? 'mutation' : 'query';
    const offer = this.#offers.get(name);
    if (offer?.kind !== kind) {
      const message = `The app offers no ${kind} '${name.slice(0, limits.nameCharsMax)}'. Only those with a \`description\` are offered.`;
      return { code: kind === 'mutation' ? 'mutation-unknown' : 'query-unknown', message };
    }
    if (kind === 'query') return (who, body) => this.#operations.query(who, offer, body, who.responder.send);
    // The IETF's draft for this header puts the key in quotes, but most clients do not.
    const key = idempotencyKey?.replace(/^"(.*)"$/, '$1');
    return (who, body) => this.#operations.mutate(who, offer, { body, key }, who.responder.send);
  }

  #count(user: string | null, by: number): void {
    const count = (this.#requests.get(user) ?? 0) + by;
    if (count === 0) this.#requests.delete(user);
    else this.#requests.set(user, count);
  }
}

function parse(text: string): { readonly json: unknown } | Problem {
  if (isTooDeep(text)) return badRequest(`The body is nested too deeply. Values may have ${limits.valueDepthMax} levels.`);
  try {
    const json: unknown = exactJson(text);
    const rounded = roundedNumberIn(text);
    if (rounded === undefined) return { json };
    return badRequest(`The number ${rounded.slice(0, 40)} is too large for JavaScript, which would round it. Send it as a string.`);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return badRequest(`The body is not valid JSON: ${error.message}`);
  }
}

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** Other languages have integers of 64 bits, and a rounded id would name another row. */
function roundedNumberIn(json: string): string | undefined {
  if (!/\d{16}|[eE]\+?\d{3}/.test(json)) return undefined;
  for (const [token] of json.matchAll(STRING_OR_NUMBER)) {
    if (token.startsWith('"')) continue;
    const number = Number(token);
    if (!Number.isFinite(number)) return token;
    const isLong = /^-?\d{16,}$/.test(token) && String(number) !== token;
    if (isLong && BigInt(number) !== BigInt(token)) return token;
  }
  return undefined;
}

const JSON_TYPE = /^application\/json\s*(;\s*charset="?utf-?8"?\s*)?;?$/i;
const KEY_IN_HEADER = badRequest('A tool takes its idempotency key as the argument `key`, not as a header.');
const NOT_JSON: Problem = {
  code: 'content-type-unsupported', message: 'Send JSON in UTF-8, with the header Content-Type: application/json.',
};
const TOO_MANY: Problem = {
  code: 'too-many-calls',
  message: `You have ${callLimits.requestsPerUserMax} requests under way on this server. Wait for their answers, and try again.`,
};
