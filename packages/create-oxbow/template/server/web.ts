/** The public HTTP server in production. It serves sync, accounts, a health check and the page. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { isWebSocketUpgrade, type OxbowServer } from '@oxbow/server';
import { pageFiles } from './page-files.ts';

type Middleware = (request: IncomingMessage, response: ServerResponse, next: () => void) => void;

/**
 * A proxy reuses idle connections for up to 15 minutes. If we closed them sooner, a request would
 * occasionally hit a closing connection and fail with 502.
 */
const KEEP_ALIVE_MS = 920_000;

export function createWebServer(sync: OxbowServer, accountRoutes: Middleware): Server {
  const page = pageFiles(join(import.meta.dirname, '../page'));

  async function route(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // This serves files and calls. The routes for operators stay on the sync server's own port.
    if (sync.handleRequest(request, response)) return;
    if (request.url === '/healthz') {
      response.writeHead(await healthOf(sync)).end();
      return;
    }
    accountRoutes(request, response, () => page(request, response));
  }

  const options = { keepAliveTimeout: KEEP_ALIVE_MS, shouldUpgradeCallback: isWebSocketUpgrade };
  const web = createServer(options, (request, response) => {
    route(request, response).catch((error: unknown) => {
      console.error(error);
      response.destroy();
    });
  });
  web.on('upgrade', (request, socket, head) => {
    if (!sync.handleUpgrade(request, socket, head)) socket.destroy();
  });
  return web;
}

/** The sync server's own port, which has the routes for operators. */
export function adminUrlOf({ address }: OxbowServer): string {
  const host = address?.host.includes(':') ? `[${address.host}]` : address?.host;
  return `http://${host}:${address?.port}`;
}

async function healthOf(sync: OxbowServer): Promise<number> {
  try {
    const { status } = await fetch(`${adminUrlOf(sync)}/readyz`, { method: 'HEAD' });
    return status;
  } catch {
    return 503;
  }
}
