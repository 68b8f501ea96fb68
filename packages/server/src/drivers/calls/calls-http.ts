/**
 * The HTTP side of calls: headers, CORS, and reading a body within its limits. Cookies are never
 * read, so another site cannot make a browser call in its user's name.
 */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { limits, OWN_ANSWER_HEADER } from '@oxbow/sdk/internal';
import { TLSSocket } from 'node:tls';
import {
  isCallPath, MCP_PATH, methodsFor, routeOf, type Admitted, type CallRoutes, type RequestHead,
} from '../../calls/call-routes.js';
import { callLimits } from '../../calls/limits.js';
import { badRequest, failure, textOf, type Problem, type Reply } from '../../calls/reply.js';
import { clientAddress } from '../client-links/client-address.js';
import { mayConnect, type Origins } from '../client-links/origins.js';
import type { Logger } from '../process/log.js';
import { HttpOutlet, type OutletParts } from './http-outlet.js';

/**
 * Both tell an MCP client where its user can sign in (RFC 9728). A 401 names the first, because a
 * proxy may forward only /sync. A client that has not seen the 401 tries the second.
 */
const RESOURCE_PATH = '/sync/oauth-protected-resource';
const RESOURCE_PATHS = [RESOURCE_PATH, `/.well-known/oauth-protected-resource${MCP_PATH}`];

export interface CallsHttpOptions {
  readonly routes: CallRoutes;
  /** Undefined: any page. */
  readonly origins: Origins | undefined;
  readonly behindProxy: boolean;
  /** The address of the app's OAuth server. */
  readonly issuer: string | undefined;
  /** What a client asks that server for, separated by blanks. */
  readonly scope: string | undefined;
  readonly meter: OutletParts['meter'];
  readonly logger: Logger;
}

const PREFLIGHT = {
  'Access-Control-Allow-Methods': 'GET, HEAD, POST',
  // Tracing libraries add headers to every `fetch`. The wildcard doesn't cover `Authorization`.
  'Access-Control-Allow-Headers': 'Authorization, Content-Type, Idempotency-Key, MCP-Protocol-Version, Mcp-Method, Mcp-Name, *',
  'Access-Control-Max-Age': '7200',
};

export class CallsHttp {
  readonly #options: CallsHttpOptions;

  constructor(options: CallsHttpOptions) {
    this.#options = options;
  }

  has(path: string): boolean {
    return RESOURCE_PATHS.includes(path) ? this.#options.issuer !== undefined : isCallPath(path);
  }

  answer(path: string, request: IncomingMessage, response: ServerResponse): void {
    // A pipelined request waits for its turn, so each connection has only one under way.
    if (response.socket === null) {
      response.once('socket', () => queueMicrotask(() => this.answer(path, request, response)));
      return;
    }
    const { logger, meter } = this.#options;
    const failed = (error: unknown): void => logger.log('error', 'internal-error', { error });
    const outlet = new HttpOutlet(response, {
      meter, failed, route: routeOf(path),
      headersFor: (status) => ({
        ...(status === 401 && { 'WWW-Authenticate': this.#challenge(request) }),
        ...(status === 405 && { Allow: methodsFor(path).join(', ') }),
      }),
    });
    this.#serve(path, request, response, outlet).catch((error: unknown) => {
      failed(error);
      if (response.headersSent) response.destroy();
      else outlet.send(textOf(failure(FAILED)));
    });
  }

  async #serve(
    path: string, request: IncomingMessage, response: ServerResponse, outlet: HttpOutlet,
  ): Promise<void> {
    const { routes, origins, behindProxy } = this.#options;
    const { method = '', headers } = request;
    const send = (reply: Reply): void => outlet.send(textOf(reply));
    if (origins !== undefined && !mayConnect(origins, { ...headers, host: hostOf(request) })) {
      return send(failure(FOREIGN));
    }
    if (headers.origin !== undefined) {
      response.setHeader('Access-Control-Allow-Origin', origins ? headers.origin : '*');
      response.setHeader('Access-Control-Expose-Headers', `Retry-After, WWW-Authenticate, ${OWN_ANSWER_HEADER}`);
    }
    if (method === 'OPTIONS') {
      for (const [name, value] of Object.entries(PREFLIGHT)) response.setHeader(name, value);
      return send({ status: 204, body: undefined });
    }
    const methods = methodsFor(path);
    if (!methods.includes(method)) {
      return send(failure({ code: 'method-not-allowed', message: `Use ${methods.join(' or ')} for this route.` }));
    }
    if (RESOURCE_PATHS.includes(path)) return send({ status: 200, body: this.#resource(request) });
    const head = headOf(path, request, behindProxy);
    if ('code' in head) return send(failure(head));
    const admitted = await new Promise<Admitted | Problem>((done) =>
      routes.admit(head, outlet, done));
    if ('code' in admitted) return send(failure(admitted));
    try {
      const problem = await this.#answerBody(admitted, request, outlet);
      if (problem !== undefined) send(failure(problem));
    } finally {
      admitted.release();
    }
  }

  /** Resolves when the work is done and the response has closed, or with why the body is bad. */
  async #answerBody(
    admitted: Admitted, request: IncomingMessage, outlet: HttpOutlet,
  ): Promise<Problem | undefined> {
    const closed = outlet.closed.then(() => admitted.closed());
    const answer = async (body: string): Promise<undefined> => {
      admitted.answer(body);
      await Promise.all([outlet.answered, closed]);
    };
    if (!admitted.needsBody) return answer('');
    const { 'content-length': length, 'content-encoding': encoding = 'identity' } = request.headers;
    if (encoding !== 'identity') return COMPRESSED;
    if (Number(length) > callLimits.bodyBytesMax) return TOO_LARGE;
    if (request.readableEnded) return READ_BEFORE;
    const body = await readBody(request, admitted);
    return typeof body === 'string' ? answer(body) : body;
  }

  #resource(request: IncomingMessage): object {
    const { issuer, scope } = this.#options;
    return {
      resource: this.#originOf(request) + MCP_PATH, authorization_servers: [issuer],
      bearer_methods_supported: ['header'], scopes_supported: scope?.split(' '),
    };
  }

  /** RFC 6750 names an error only if the request had a bearer token. */
  #challenge(request: IncomingMessage): string {
    const { issuer, scope } = this.#options;
    return [
      issuer === undefined ? 'Bearer realm="oxbow"'
        : `Bearer resource_metadata="${this.#originOf(request)}${RESOURCE_PATH}"`,
      ...scope === undefined ? [] : [`scope="${scope}"`],
      ...BEARER.test(request.headers.authorization ?? '') ? ['error="invalid_token"'] : [],
    ].join(', ');
  }

  /** The address under which the caller has reached this server. */
  #originOf(request: IncomingMessage): string {
    const forwarded = (name: string): string | undefined =>
      (this.#options.behindProxy ? request.headers[name]?.toString().split(',')[0]?.trim() : undefined);
    const isSecure = request.socket instanceof TLSSocket || forwarded('x-forwarded-proto') === 'https';
    const host = forwarded('x-forwarded-host') ?? hostOf(request);
    return `${isSecure ? 'https' : 'http'}://${host.replace(/[^\w.:[\]-]/g, '')}`;
  }
}

const BEARER = /^Bearer +(.+)$/i;

const hostOf = ({ headers }: IncomingMessage): string =>
  headers.host ?? String(headers[':authority']);

function headOf(
  path: string, request: IncomingMessage, behindProxy: boolean,
): RequestHead | Problem {
  const { headers, rawHeaders } = request;
  const { authorization } = headers;
  const token = BEARER.exec(authorization ?? '')?.[1];
  if (authorization !== undefined && (token === undefined || token.length > limits.tokenCharsMax)) {
    return { code: 'token-invalid', message: 'Send the token in the header Authorization: Bearer TOKEN.' };
  }
  // Node would join two keys with a comma, and so make a third one.
  const keys = rawHeaders.filter((_, at) =>
    at % 2 === 1 && rawHeaders[at - 1]?.toLowerCase() === 'idempotency-key');
  if (keys.length > 1) return badRequest('Send only one Idempotency-Key.');
  return {
    path, token, address: clientAddress(request, behindProxy),
    contentType: headers['content-type'], idempotencyKey: keys[0],
    mcp: {
      version: headers['mcp-protocol-version']?.toString(), method: headers['mcp-method']?.toString(),
      name: headers['mcp-name']?.toString()
        .replace(/^=\?base64\?([A-Za-z\d+/]*={0,2})\?=$/, (_, name: string) => Buffer.from(name, 'base64').toString()),
    },
  };
}

function readBody(request: IncomingMessage, admitted: Admitted): Promise<string | Problem> {
  if (request.destroyed) return Promise.resolve(CUT);
  return new Promise((resolve) => {
    const parts: Buffer[] = [];
    let bytes = 0;
    const timer = setTimeout(() => end(TOO_SLOW), callLimits.bodyMs);
    const add = (part: Buffer): void => {
      bytes += part.length;
      const problem = bytes > callLimits.bodyBytesMax ? TOO_LARGE : admitted.arrived(bytes);
      if (problem === undefined) parts.push(part);
      else end(problem);
    };
    const end = (result: string | Problem): void => {
      clearTimeout(timer);
      request.off('data', add);
      parts.length = 0;
      resolve(result);
    };
    request.on('data', add);
    request.on('close', () => end(CUT));
    request.on('end', () => {
      const body = Buffer.concat(parts);
      // Decoding would silently replace the bad bytes. Some Windows tools send a byte order mark.
      end(isUtf8(body) ? body.toString().replace(/^\uFEFF/, '') : badRequest('The body is not valid UTF-8.'));
    });
  });
}

const TOO_SLOW: Problem = {
  code: 'body-too-slow', message: `The body did not arrive within ${callLimits.bodyMs / 1_000} seconds. Check Content-Length, and try again.`,
};
const CUT = badRequest('The connection ended before the body was complete.');
const TOO_LARGE: Problem = {
  code: 'body-too-large', message: `The body has more than ${callLimits.bodyBytesMax} bytes. Send less at once.`,
};
const COMPRESSED: Problem = { code: 'content-type-unsupported', message: 'Send the body without compression.' };
const READ_BEFORE: Problem = {
  code: 'body-already-read',
  message: 'Other code has read the body of this request. Call handleRequest before any body parser.',
};
const FOREIGN: Problem = { code: 'origin-refused', message: 'Pages of this origin may not use this server (--origin).' };
const FAILED: Problem = { code: 'internal-error', message: 'The server failed on this request. Its log says why.' };
