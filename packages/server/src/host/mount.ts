/**
 * Serves the routes for clients from an app's own HTTP server. Forwarding requests to the server's
 * port would need care for trailers, HTTP/2 and broken connections.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Server } from 'node:net';
import { answerLink, pathOf, type HttpOptions } from '../admin/http.js';
import { endHandshake, SYNC_PATH } from '../drivers/client-links/client-links.js';
import { endResponse } from '../drivers/client-links/end-response.js';
import { FILES_PATH } from '../drivers/files/files-http.js';
import { noteConnection } from '../drivers/process/turn-end.js';
import type { ClientRoutes } from './client-port.js';
import type { OxbowServer } from './server-options.js';

type Request = Parameters<OxbowServer['handleRequest']>;
type Upgrade = Parameters<OxbowServer['handleUpgrade']>;

const AWAY = JSON.stringify({ code: 'not-leader', message: 'The sync server does not run. Try again.' });
const AWAY_HEADERS = { 'Content-Type': 'application/json', 'Content-Length': AWAY.length };

/** `routes` is undefined before the server listens, and after it has closed. */
export function mountedRequest(
  routes: ClientRoutes | undefined, calls: HttpOptions['calls'], ...given: Request
): boolean {
  // reason: the routes use only what the objects of HTTP/1 and HTTP/2 have in common.
  const [request, response] = given as [IncomingMessage, ServerResponse];
  const away = (): void => endResponse(response.writeHead(503, AWAY_HEADERS), AWAY);
  if (answerLink(request, response, routes ?? { poll: away })) return true;
  const path = pathOf(request);
  if (calls?.has(path) === true) {
    calls.answer(path, request, response);
    return true;
  }
  if (!path.startsWith(FILES_PATH)) return false;
  if (routes !== undefined) routes.files(request, response);
  else away();
  return true;
}

export function mountedUpgrade(
  routes: ClientRoutes | undefined, ...[request, socket, head]: Upgrade
): boolean {
  if (pathOf(request) !== SYNC_PATH) return false;
  watchConnections(socket);
  if (routes !== undefined) routes.upgrade(request, socket, head);
  else endHandshake(socket, { status: '503 Service Unavailable', text: 'server-starting' });
  return true;
}

/** Our turns delay the connections of the app's server as they would our own (turn-end.ts). */
function watchConnections(socket: object): void {
  const server = 'server' in socket ? socket.server : undefined;
  if (server instanceof Server && !server.listeners('connection').includes(noteConnection)) {
    server.on('connection', noteConnection);
  }
}
