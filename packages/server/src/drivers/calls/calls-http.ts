/**
 * The HTTP side of calls: headers, CORS, and reading a body within its limits. Cookies are never
 * read, so another site cannot make a browser call in its user's name.
 */
import { isUtf8 } from 'node:buffer';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { TLSSocket } from 'node:tls';
import { limits } from '@oxbow/sdk/protocol';
import {
  isCallPath, MCP_PATH, methodFor, type Admitted, type CallRoutes, type RequestHead,
} from '../../calls/call-routes.js';
import { callLimits } from '../../calls/limits.js';
import { badRequest, failure, type Problem, type Reply } from '../../calls/reply.js';
import { clientAddress } from '../client-links/client-address.js';
import { mayConnect, type Origins } from '../client-links/origins.js';
import type { Logger } from '../process/log.js';

/** Tells an MCP client where its user can sign in (RFC 9728). */
const RESOURCE_PATH = '/sync/oauth-protected-resource';

export interface CallsHttpOptions {
  readonly routes: CallRoutes;
  /** Undefined: any page. */
  readonly origins: Origins | undefined;
  readonly behindProxy: boolean;
  /** The address of the app's OAuth server. */
  readonly issuer: string | undefined;
  readonly logger: Logger;
  readonly limits?: { readonly bodyMs: number; readonly bodiesBytesMax: number };
}

const PREFLIGHT = {
  'Access-Control-Allow-Methods': 'GET, POST',
  'Access-Control-Allow-Headers': 'Authorization, Content-Type, Idempotency-Key, MCP-Protocol-Version',
  'Access-Control-Max-Age': '7200',
};

export class CallsHttp {
  readonly #options: CallsHttpOptions;
  #bodiesBytes = 0;

  constructor(options: CallsHttpOptions) {
    this.#options = options;
  }

  has(path: string): boolean {
    return isCallPath(path) || (path === RESOURCE_PATH && this.#options.issuer !== undefined);
  }

  answer(path: string, request: IncomingMessage, response: ServerResponse): void {
    // A pipelined request waits for its turn, so each connection has only one under way.
    if (response.socket === null) {
      response.once('socket', () => queueMicrotask(() => this.answer(path, request, response)));
      return;
    }
    this.#serve(path, request, response).catch((error: unknown) => {
      this.#options.logger.log('error', 'internal-error', { error });
      if (response.headersSent) response.destroy();
      else this.#send(path, request, response, failure(FAILED));
    });
  }

  async #serve(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { routes, origins, issuer, behindProxy } = this.#options;
    const { method, headers } = request;
    const send = (reply: Reply): void => this.#send(path, request, response, reply);
    if (origins !== undefined && !mayConnect(origins, { ...headers, host: hostOf(request) })) {
      return send(failure(FOREIGN));
    }
    if (headers.origin !== undefined) {
      response.setHeader('Access-Control-Allow-Origin', origins ? headers.origin : '*');
      response.setHeader('Access-Control-Expose-Headers', 'Retry-After, WWW-Authenticate');
    }
    if (method === 'OPTIONS') {
      for (const [name, value] of Object.entries(PREFLIGHT)) response.setHeader(name, value);
      return send({ status: 204, body: undefined });
    }
    if (path === RESOURCE_PATH) {
      const resource = this.#originOf(request) + MCP_PATH;
      const body = { resource, authorization_servers: [issuer], bearer_methods_supported: ['header'] };
      return send({ status: 200, body });
    }
    const head = headOf(path, request, behindProxy);
    if ('code' in head) return send(failure(head));
    const admitted = await new Promise<Admitted | Reply>((done) => routes.admit(head, done));
    if ('status' in admitted) return send(admitted);
    try {
      send(await this.#answerBody(admitted, request));
    } finally {
      admitted.release();
    }
  }

  async #answerBody(admitted: Admitted, request: IncomingMessage): Promise<Reply> {
    const { bodyMs, bodiesBytesMax } = this.#options.limits ?? callLimits;
    const { 'content-length': length, 'content-encoding': encoding = 'identity' } = request.headers;
    const bytes = Number(length ?? callLimits.bodyBytesMax);
    if (encoding !== 'identity') return failure(COMPRESSED);
    if (bytes > callLimits.bodyBytesMax) return failure(TOO_LARGE);
    if (request.readableEnded) return failure(READ_BEFORE);
    if (this.#bodiesBytes + bytes > bodiesBytesMax) return failure(BUSY);
    this.#bodiesBytes += bytes;
    try {
      const body = await readBody(request, bodyMs);
      if (typeof body !== 'string') return failure(body);
      return await new Promise<Reply>((done) => admitted.answer(body, done));
    } finally {
      this.#bodiesBytes -= bytes;
    }
  }

  #send(path: string, request: IncomingMessage, response: ServerResponse, reply: Reply): void {
    const { status, body, retryAfterS } = reply;
    const text = body === undefined ? '' : JSON.stringify(body);
    response.writeHead(status, {
      'Cache-Control': 'no-store',
      'X-Content-Type-Options': 'nosniff',
      ...(body !== undefined && { 'Content-Type': 'application/json' }),
      ...(status !== 204 && { 'Content-Length': Buffer.byteLength(text) }),
      ...(status === 401 && { 'WWW-Authenticate': this.#challenge(request) }),
      ...(status === 405 && { Allow: methodFor(path) }),
      ...(retryAfterS !== undefined && { 'Retry-After': retryAfterS }),
    }).end(text);
    if (!request.complete) discardBody(request);
  }

  #challenge(request: IncomingMessage): string {
    if (this.#options.issuer === undefined) return 'Bearer realm="oxbow"';
    return `Bearer resource_metadata="${this.#originOf(request)}${RESOURCE_PATH}"`;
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

const hostOf = ({ headers }: IncomingMessage): string =>
  headers.host ?? String(headers[':authority']);

function headOf(
  path: string, request: IncomingMessage, behindProxy: boolean,
): RequestHead | Problem {
  const { method = '', headers, rawHeaders } = request;
  const { authorization } = headers;
  const token = /^Bearer +(.+)$/i.exec(authorization ?? '')?.[1];
  if (authorization !== undefined && (token === undefined || token.length > limits.tokenCharsMax)) {
    return { code: 'token-invalid', message: 'Send the token in the header Authorization: Bearer TOKEN.' };
  }
  // Node would join two keys with a comma, and so make a third one.
  const keys = rawHeaders.filter((_, at) =>
    at % 2 === 1 && rawHeaders[at - 1]?.toLowerCase() === 'idempotency-key');
  if (keys.length > 1) return badRequest('Send only one Idempotency-Key.');
  return {
    method, path, token, address: clientAddress(request, behindProxy),
    contentType: headers['content-type'], idempotencyKey: keys[0],
    mcpVersion: headers['mcp-protocol-version']?.toString(),
  };
}

function readBody(request: IncomingMessage, withinMs: number): Promise<string | Problem> {
  if (request.destroyed) return Promise.resolve(CUT);
  return new Promise((resolve) => {
    const parts: Buffer[] = [];
    let bytes = 0;
    const timer = setTimeout(() => end(tooSlow(withinMs)), withinMs);
    const add = (part: Buffer): void => {
      bytes += part.length;
      if (bytes > callLimits.bodyBytesMax) end(TOO_LARGE);
      else parts.push(part);
    };
    const end = (result: string | Problem): void => {
      clearTimeout(timer);
      request.off('data', add);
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

/** How long the rest of a refused body is read before the connection is cut. */
const DISCARD_MS = 2_000;

/** Many clients read the answer only after they have sent their body, so a cut would hide it. */
function discardBody(request: IncomingMessage): void {
  const timer = setTimeout(() => request.complete || request.destroy(), DISCARD_MS).unref();
  request.once('end', () => clearTimeout(timer)).resume();
}

const tooSlow = (withinMs: number): Problem => ({
  code: 'body-too-slow', message: `The body did not arrive within ${withinMs / 1_000} seconds. Check Content-Length, and try again.`,
});
const CUT = badRequest('The connection ended before the body was complete.');
const TOO_LARGE: Problem = {
  code: 'body-too-large', message: `The body has more than ${callLimits.bodyBytesMax} bytes. Send less at once.`,
};
const COMPRESSED: Problem = { code: 'content-type-unsupported', message: 'Send the body without compression.' };
const READ_BEFORE: Problem = {
  code: 'body-already-read',
  message: 'Other code has read the body of this request. Call handleRequest before any body parser.',
};
const BUSY: Problem = { code: 'server-busy', message: 'Too many large requests are under way. Try again.' };
const FOREIGN: Problem = { code: 'origin-refused', message: 'Pages of this origin may not use this server (--origin).' };
const FAILED: Problem = { code: 'internal-error', message: 'The server failed on this request. Its log says why.' };
