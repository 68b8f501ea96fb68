/**
 * The one port of a server for clients, health checks and operators. This file sets its bounds, and
 * logs whom it refuses.
 */
import type { IncomingMessage, RequestListener } from 'node:http';
import { limits } from '@oxbow/sdk/internal';
import { answerAdmin, type AdminOptions } from '../admin/admin-http.js';
import { listenHttp, type HttpOptions, type HttpServer } from '../admin/http.js';
import { socketLimits } from '../clients/limits.js';
import { clientAddress } from '../drivers/client-links/client-address.js';
import { socketLinks } from '../drivers/client-links/client-links.js';
import { LinkTable } from '../drivers/client-links/link-table.js';
import { PollingHttp } from '../drivers/client-links/polling-http.js';
import type { Accept } from '../drivers/client-links/server-link.js';
import { SiblingRelay } from '../drivers/client-links/sibling-relay.js';
import { FilesHttp, type FilesHttpOptions } from '../drivers/files/files-http.js';
import type { Problem } from '../drivers/node-links/greeting.js';
import { RefusalLog } from '../drivers/node-links/refusal-log.js';
import type { Logger } from '../drivers/process/log.js';
import { socketBounds, type SocketBounds } from '../drivers/process/open-files.js';

const PROXY_HEADERS = ['forwarded', 'x-forwarded-for', 'x-real-ip'];

export interface PortOptions extends
  Pick<HttpOptions, 'host' | 'port' | 'shared' | 'readiness' | 'metrics' | 'calls'> {
  /** `near`: only pages from this machine. Undefined: any page. */
  readonly origins: readonly string[] | 'near' | undefined;
  readonly behindProxy: boolean;
  readonly websocketOnly: boolean;
  readonly mountFallback: boolean;
  readonly privateMetrics: boolean;
  readonly unreadBytesInAllMax: number;
  readonly httpLinksBytesMax: number;
  readonly accept: Accept;
  readonly admin: AdminOptions;
  readonly fileRoutes: FilesHttpOptions['routes'];
  readonly logger: Logger;
}

export type ClientRoutes = Pick<HttpOptions, 'upgrade' | 'files' | 'poll' | 'upgradeRemoved'>;

export interface OpenPort {
  readonly http: HttpServer;
  /** For another HTTP server of the process (mount.ts). */
  readonly mounted: ClientRoutes;
  /** Closes the connections of all clients with this code. */
  readonly endLinks: (code: string) => void;
  /** How many clients are connected over HTTP. */
  readonly httpLinks: () => number;
}

/** Errors: `port-in-use`, `listen-failed`. */
export async function openPort(options: PortOptions): Promise<OpenPort> {
  const { accept, origins, behindProxy, logger } = options;
  const bounds = socketBounds();
  if (bounds.linksMax < FEW_LINKS) {
    logger.log('warn', 'open-files-low', { ...bounds, message: FEW_FILES });
  }
  const refusals = new RefusalLog(logger, 'origin-refused');
  const fullness = new RefusalLog(logger, 'too-many-links');
  const strangers = new RefusalLog(logger, 'operator-refused');
  const removals = new RefusalLog(logger, 'upgrade-removed');
  const strays = new RefusalLog(logger, 'sticky-routing-missing');
  const unmounted = new RefusalLog(logger, 'fallback-not-mounted');
  const crowding = new RefusalLog(logger, 'http-links-full');
  const links = new LinkTable({
    accept, origins,
    greetingBytesMax: socketLimits.greetingBytesMax,
    frameBytesMax: limits.frameBytesMax,
    bufferedBytesMax: socketLimits.unreadBytesMax,
    bufferedBytesInAllMax: options.unreadBytesInAllMax,
    linksMax: bounds.linksMax,
    isProxied: behindProxy,
    originRefused: (origin, address) =>
      refusals.refused(originRefused(origin), performance.now(), address),
    full: (address) => fullness.refused(tooManyLinks(bounds), performance.now(), address),
  });
  const files = new FilesHttp({ origins, logger, routes: options.fileRoutes });
  const failedToAccept = (error: Error): void => logger.log('error', 'http-accept-failed', { error });
  const relay = options.shared?.siblings && new SiblingRelay(options.shared.siblings);
  const polling = new PollingHttp(links, {
    bytesMax: options.httpLinksBytesMax,
    crowdedOut: (address) => crowding.refused(CROWDED, performance.now(), address),
    relay: (place, request, response) => relay?.pass(place, request, response) ?? false,
    misrouted: (address) => strays.refused(NOT_STICKY, performance.now(), address),
  });
  const poll: RequestListener = options.websocketOnly
    ? (request, response) => polling.refuse(request, response)
    : (request, response) => polling.answer(request, response);
  await relay?.listen(polling.place, poll, failedToAccept);
  const report = (log: RefusalLog, problem: Problem, request: IncomingMessage): void =>
    log.refused(problem, performance.now(), clientAddress(request, behindProxy));
  const routes: ClientRoutes = {
    upgrade: socketLinks(links), poll,
    upgradeRemoved: (request) => report(removals, upgradeRemoved(options.websocketOnly), request),
    files: (request, response) => files.answer(request, response),
  };
  // An app may guard only its `upgrade` listener, and the fallback would go around that check.
  const mounted: ClientRoutes = options.mountFallback || options.websocketOnly ? routes : {
    ...routes,
    poll(request, response) {
      report(unmounted, NOT_MOUNTED, request);
      polling.refuse(request, response);
    },
    upgradeRemoved: (request) => report(removals, upgradeRemoved(true), request),
  };
  const http = await listenHttp({
    ...options, ...routes, failedToAccept,
    connectionsMax: bounds.connectionsMax,
    // A proxy that forwards every path would otherwise publish the metrics.
    metricsTokens: ({ headers }) =>
      (options.privateMetrics || PROXY_HEADERS.some((name) => name in headers)
        ? options.admin.tokens() : undefined),
    admin: (request, response) => {
      const address = clientAddress(request, behindProxy);
      response.on('finish', () => {
        const { method, url } = request;
        const { statusCode: status } = response;
        if (status === 401) strangers.refused(NO_OPERATOR, performance.now(), address);
        else if (method === 'POST' || url?.startsWith('/cluster/backup') === true) {
          logger.log('info', 'operator-request', { address, method, url, status });
        }
      });
      answerAdmin(request, response, options.admin);
    },
  });
  const endLinks = (code: string): void => {
    links.closeAll(code);
    relay?.close();
  };
  return { http, mounted, endLinks, httpLinks: () => polling.served };
}

/**
 * If a web page from a forbidden origin connects, the log contains this many characters of the
 * origin.
 */
const ORIGIN_CHARS_MAX = 200;

/**
 * The server logs a warning at its start if the operating system allows it fewer connections than
 * this.
 */
const FEW_LINKS = 4_000;
const FEW_FILES = 'This process may open few files, and each client takes one. Raise the limit ' +
  '(`LimitNOFILE=` of systemd, `ulimit -n` of a shell) to serve more.';
const NO_OPERATOR: Problem = {
  code: 'admin-unauthorized', message: 'Somebody asked for an operator\'s page without the admin token.',
};

const NOT_STICKY: Problem = {
  code: 'link-elsewhere',
  message: 'A client without WebSockets cannot sync, because its requests reach different nodes. ' +
    'Let your load balancer route by the query parameter `poll` (docs/operate/networks.md).',
};

const CROWDED: Problem = {
  code: 'server-busy',
  message: 'The memory for clients without WebSockets is full, so some of them wait and connect ' +
    'again. If this lasts, give Node more memory, or raise `limits.httpLinksBytesMax`.',
};

const NOT_MOUNTED: Problem = {
  code: 'websocket-only',
  message: 'A client without a WebSocket was refused, because `handleRequest` serves the fallback ' +
    'to HTTP only if you pass `mountFallback: true` to createServer. If your `upgrade` listener ' +
    'checks who may connect, first put the same check before `handleRequest` (docs/operate/embedding.md). ' +
    'To go on refusing these clients without this warning, pass `websocketOnly: true`.',
};

function upgradeRemoved(isWebsocketOnly: boolean): Problem {
  const result = isWebsocketOnly ? 'The client cannot sync' : 'The client falls back to HTTP, which is slower';
  return {
    code: 'upgrade-required',
    message: `A proxy has removed the upgrade to WebSocket. ${result}. If this happens to all ` +
      'clients, let your own proxy pass the headers Upgrade and Connection.',
  };
}

function tooManyLinks({ linksMax, openFilesMax }: SocketBounds): Problem {
  const cure = openFilesMax === undefined ? 'Start more servers.' : FEW_FILES;
  return { code: 'too-many-links', message: `All ${linksMax} links are taken: a client was sent away. ${cure}` };
}

function originRefused(origin: string): Problem {
  const page = origin.slice(0, ORIGIN_CHARS_MAX);
  const message = `A page of '${page}' may not connect. If it is yours, name it in \`origins\` (\`--origin\`).`;
  return { code: 'origin-refused', message };
}

/** If the server listens on all interfaces, the URL has the host `name`. */
export function urlOf({ address }: Pick<HttpServer, 'address'>, name?: string): string {
  const isAny = address.address === '0.0.0.0' || address.address === '::';
  const host = isAny ? name ?? 'localhost' : address.address;
  return `ws://${host.includes(':') ? `[${host}]` : host}:${address.port}/sync`;
}
