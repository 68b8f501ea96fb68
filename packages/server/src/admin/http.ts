/**
 * The node's HTTP server: health checks, metrics, the routes for files, calls and operators, and
 * the links of clients over WebSocket or HTTP.
 *
 * `/livez` says "do not restart me", and `/readyz` says "send me traffic". A node that is still
 * starting, or about to stop, is alive but not ready. etcd #13340 and #16007 show what happens to
 * clusters in which both checks mean the same.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { OxbowError } from '@oxbow/sdk/internal';
import { isCallPath } from '../calls/call-routes.js';
import { socketLimits } from '../clients/limits.js';
import type { CallsHttp } from '../drivers/calls/calls-http.js';
import { endHandshake, SYNC_PATH } from '../drivers/client-links/client-links.js';
import { DISCARDING, endResponse, hasBody } from '../drivers/client-links/end-response.js';
import { isPollRequest } from '../drivers/client-links/polling-http.js';
import type { Siblings } from '../drivers/client-links/sibling-relay.js';
import { FILES_PATH } from '../drivers/files/files-http.js';
import { noteConnection } from '../drivers/process/turn-end.js';
import { ADMIN_PATH, admit } from './admin-http.js';
import { isWebSocketUpgrade } from './websocket-upgrade.js';

/**
 * How many connections may wait in the kernel. Node's default of 511 overflows when many devices
 * return at once, and a dropped connection is tried again only after a second.
 */
export const LISTEN_BACKLOG = 4_096;

export interface Readiness {
  readonly ready: boolean;
  /** `starting`, `ready`, `unavailable`, `draining`, `failed`. */
  readonly state: string;
  /** Why the node is not ready, as a code of docs/errors.md, if the cause is outside the node. */
  readonly reason?: string | undefined;
  /** What an operator should know although the node works, such as development mode. */
  readonly warnings: readonly string[];
}

export interface HttpOptions {
  readonly host: string;
  /** 0 means any free port. */
  readonly port: number;
  /** Set if another process listens, and hands some of its clients over to this one. */
  readonly shared?: SharedPort | undefined;
  /**
   * The limit for open connections. Beyond it, a new connection replaces the oldest one that is
   * neither a WebSocket link nor busy with a file or a request of an operator.
   */
  readonly connectionsMax: number;
  /** How long a client may take to send a request's headers. Default: `socketLimits.headersMs`. */
  readonly headersMs?: number;
  readiness(): Readiness;
  metrics(): Promise<{ readonly type: string; readonly text: string }>;
  /** The tokens that open `/metrics` for this request. Undefined: it needs none. */
  readonly metricsTokens?: (request: IncomingMessage) => readonly string[] | undefined;
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  /**
   * Called when a connection could not be accepted, for instance because there are no file
   * descriptors left. The server goes on listening.
   */
  failedToAccept(error: Error): void;
  /** Answers requests to `/cluster` and below. */
  admin(request: IncomingMessage, response: ServerResponse): void;
  /** Answers requests below `/sync/files/`, and ends those that take too long. */
  files(request: IncomingMessage, response: ServerResponse): void;
  /** Answers the requests of links over HTTP. */
  readonly poll?: (request: IncomingMessage, response: ServerResponse) => void;
  /** Called for a WebSocket handshake that has lost its `Upgrade` header on the way. */
  readonly upgradeRemoved?: (request: IncomingMessage) => void;
  /** The routes for calls. They end requests that take too long. Undefined: calls are off. */
  readonly calls?: Pick<CallsHttp, 'has' | 'answer'> | undefined;
}

/** A port on which another process listens for this one. */
export interface SharedPort {
  readonly address: AddressInfo;
  /** Calls `accept` with each client that the other process hands over. */
  clients(accept: (socket: Socket) => void): void;
  readonly siblings?: Siblings;
}

export interface HttpServer {
  readonly address: AddressInfo;
  /** Stops listening and cuts all connections. */
  close(done: () => void): void;
}

/** Starts to listen. Errors: `port-in-use`, `listen-failed`. */
export function listenHttp(options: HttpOptions): Promise<HttpServer> {
  const { headersMs = socketLimits.headersMs } = options;
  const server = createServer(
    {
      maxHeaderSize: socketLimits.headerBytesMax,
      headersTimeout: headersMs,
      // A chunk of a file may take minutes. Routes with a body watch the time themselves.
      requestTimeout: 0,
      // How often Node looks for requests that are too late. The default, 30 s, is too rare.
      connectionsCheckingInterval: headersMs / 4,
      keepAliveTimeout: socketLimits.keepAliveMs,
      noDelay: true,
      shouldUpgradeCallback: isWebSocketUpgrade,
    },
    (request, response) => answer(request, response, options),
  );
  const sockets = boundSockets(server, options.connectionsMax);
  server.on('connection', noteConnection);
  server.on('upgrade', (request, socket, head) => {
    if (pathOf(request) === SYNC_PATH) options.upgrade(request, socket, head);
    else endHandshake(socket, { status: '404 Not Found', text: `not-found: use ${SYNC_PATH}` });
  });
  const refused = new WeakSet<Duplex>();
  server.on('clientError', (_error, socket) => {
    if (socket.writable) endHandshake(socket, { status: '400 Bad Request', text: 'bad-request' });
    // Each further part of a refused request is an error again.
    else if (!refused.has(socket)) socket.destroy();
    refused.add(socket);
  });
  const { shared } = options;
  if (shared !== undefined) {
    // The server begins to watch for slow requests at this event. It does not listen itself.
    server.emit('listening');
    shared.clients((socket) => {
      socket.setNoDelay(true);
      server.emit('connection', socket);
    });
    return Promise.resolve(started(server, shared.address, sockets));
  }
  return new Promise((resolve, reject) => {
    const refuse = (error: Error): void => reject(listenError(error, options));
    server.once('error', refuse);
    server.listen(options.port, options.host, LISTEN_BACKLOG, () => {
      server.off('error', refuse);
      server.on('error', (error) => options.failedToAccept(error));
      const address = server.address();
      if (typeof address === 'object' && address !== null) resolve(started(server, address, sockets));
    });
  });
}

/**
 * Limits the number of connections, and returns the open ones. Node's own `maxConnections` refuses
 * new connections instead of closing old ones, so idle strangers could keep everybody out.
 */
function boundSockets(server: Server, connectionsMax: number): ReadonlySet<Socket> {
  const sockets = new Set<Socket>();
  /** Connections that may be closed to make room, the oldest first. */
  const strangers = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    strangers.add(socket);
    socket.on('close', () => {
      sockets.delete(socket);
      strangers.delete(socket);
    });
    const [oldest] = strangers;
    if (sockets.size <= connectionsMax || oldest === undefined) return;
    strangers.delete(oldest);
    oldest.destroy();
  });
  server.on('upgrade', ({ socket }) => {
    strangers.delete(socket);
    socket.once('finish', () => socket.destroyed || strangers.add(socket));
  });
  // Backups and files take long, so they are not cut to make room.
  server.prependListener('request', (request, response) => {
    if (!isAdmin(pathOf(request)) && !pathOf(request).startsWith(FILES_PATH)) return;
    const { socket } = request;
    strangers.delete(socket);
    const done = (): unknown => socket.destroyed || strangers.add(socket);
    response.on('close', done).on(DISCARDING, done);
  });
  return sockets;
}

function started(
  server: Server, address: AddressInfo, sockets: ReadonlySet<Socket>,
): HttpServer {
  return {
    address,
    close(done) {
      server.close(() => done());
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Connections that have carried a request of a link over HTTP. */
const polling = new WeakSet<object>();

/**
 * Takes a request for the path of the WebSocket if it comes from one of our clients. Returns false
 * for any other, which may be meant for the app's own server.
 */
export function answerLink(
  request: IncomingMessage, response: ServerResponse,
  { poll, upgradeRemoved }: Pick<HttpOptions, 'poll' | 'upgradeRemoved'>,
): boolean {
  // No client of ours pipelines requests, and any number of them could pile up behind a poll.
  if (response.socket === null && polling.has(request.socket)) {
    request.socket.destroy();
    return true;
  }
  if (pathOf(request) !== SYNC_PATH) return false;
  if (poll !== undefined && isPollRequest(request)) {
    polling.add(request.socket);
    poll(request, response);
    return true;
  }
  if (!('sec-websocket-key' in request.headers)) return false;
  upgradeRemoved?.(request);
  reply(response, 426, 'text/plain', 'upgrade-required: a proxy has removed the header Upgrade\n');
  return true;
}

function answer(request: IncomingMessage, response: ServerResponse, options: HttpOptions): void {
  if (answerLink(request, response, options)) return;
  const path = pathOf(request);
  if (path.startsWith(FILES_PATH)) return options.files(request, response);
  if (options.calls?.has(path) === true) return options.calls.answer(path, request, response);
  // Most other routes read no body, so a connection that has brought one is not used again.
  const isRead = request.method === 'GET' || request.method === 'HEAD';
  if (!isRead || hasBody(request)) response.setHeader('Connection', 'close');
  if (isAdmin(path)) return options.admin(request, response);
  if (isCallPath(path)) return reply(response, 404, 'text/plain', 'not-found: this server runs without --calls\n');
  if (!isRead) {
    reply(response, 405, 'text/plain', 'method-not-allowed\n');
    return;
  }
  switch (path) {
    case '/livez':
      reply(response, 200, 'text/plain', 'ok\n');
      return;
    case '/readyz': {
      const readiness = options.readiness();
      const text = `${JSON.stringify(readiness)}\n`;
      reply(response, readiness.ready ? 200 : 503, 'application/json', text);
      return;
    }
    case '/metrics': {
      const tokens = options.metricsTokens?.(request);
      if (tokens !== undefined && !admit(request, response, tokens)) return;
      options.metrics().then(
        ({ type, text }) => reply(response, 200, type, text),
        () => reply(response, 500, 'text/plain', 'metrics-failed\n'),
      );
      return;
    }
    case SYNC_PATH:
      reply(response, 426, 'text/plain', 'upgrade-required: this is a WebSocket address\n');
      return;
    default:
      reply(response, 404, 'text/plain', 'not-found\n');
  }
}

function reply(response: ServerResponse, status: number, type: string, text: string): void {
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(text),
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  });
  endResponse(response, text);
}

export function pathOf({ url = '' }: { readonly url?: string | undefined }): string {
  return url.replace(/[?#].*$/s, '');
}

const isAdmin = (path: string): boolean =>
  path === ADMIN_PATH || path.startsWith(`${ADMIN_PATH}/`);

/** Explains why the server cannot listen. */
export function listenError(
  error: Error, { host, port }: Pick<HttpOptions, 'host' | 'port'>,
): OxbowError {
  if ('code' in error && error.code === 'EADDRINUSE') {
    return new OxbowError(
      'port-in-use',
      `Cannot listen on ${host}:${port}: another program is using this port. Stop it or choose another one.`,
      { cause: error },
    );
  }
  const cure = 'code' in error && error.code === 'EACCES'
    ? 'Choose another port: those below 1024 may need privileges, and Windows reserves whole ranges for Hyper-V, WSL and Docker.'
    : 'Check host and port.';
  return new OxbowError(
    'listen-failed',
    `Cannot listen on ${host}:${port}: ${error.message}. ${cure}`,
    { cause: error },
  );
}
