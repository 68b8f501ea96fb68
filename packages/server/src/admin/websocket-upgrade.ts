import type { IncomingMessage } from 'node:http';

/**
 * Pass this as `shouldUpgradeCallback` to an HTTP server that calls `handleUpgrade`. Java's client
 * and `curl --http2` offer an upgrade to HTTP/2 with every request, and without this option Node
 * sends such requests to the `upgrade` listener instead of answering them.
 */
export function isWebSocketUpgrade(request: IncomingMessage): boolean {
  return request.headers.upgrade?.toLowerCase() === 'websocket';
}
