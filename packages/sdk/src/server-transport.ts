/** `server`: the connection to a sync server, over the platform's own WebSocket. */
import type { ReadBinary } from './drivers/transport/inflate.js';
import { socketTransport, type ServerOptions } from './drivers/transport/transport-websocket.js';
import type { Transport } from './drivers/transport/transport.js';
import { loadedPart } from './host/on-demand.js';
import { OxbowError } from './protocol/index.js';
import { explain } from './protocol/data/explain.js';

/**
 * Syncs with a server over WebSocket, or over HTTP while the network blocks WebSockets. `urls` is
 * the server's URL, or the URLs of all nodes of a cluster. They are tried in random order, so it
 * doesn't matter if some nodes are down.
 *
 * If the connection is lost, the replica reconnects automatically, to another node if necessary. It
 * tries immediately when the browser reports that the network is back. A node may redirect the
 * replica to a node that is not in your list, but never from an encrypted connection (wss) to an
 * unencrypted one.
 *
 * This function needs a global `WebSocket`, which browsers and Node have.
 *
 * Errors: `bad-server-url`.
 *
 * @example
 * ```ts
 * async function token() {
 *   const response = await fetch('/token');
 *   return response.text();
 * }
 *
 * // One server:
 * server('wss://sync.example/sync', { token });
 *
 * // The nodes of a cluster:
 * server(['wss://a.example/sync', 'wss://b.example/sync'], { token });
 * ```
 */
export function server(
  urls: string | readonly string[], options: ServerOptions = {},
): Transport {
  return socketTransport(urls, { ...options, loadHttp }, (to, protocol) => {
    if (typeof WebSocket === 'undefined') {
      throw new OxbowError('no-websocket', explain("There is no WebSocket here: import server from '@oxbow/sdk/node'."));
    }
    return new WebSocket(to, protocol);
  }, typeof DecompressionStream === 'function' ? readerOnDemand : undefined);
}

/**
 * A network that blocks sockets still passes this request. `openReplica` always loads the part,
 * so a service worker has it, too.
 */
const loadHttp = async () =>
  (await loadedPart('the fallback to HTTP', 'offline', import('./parts/offline.js'))).httpLinks;

/**
 * `openReplica` loads this part while the socket connects. If that fails, the link ends, and the
 * next one asks for plain frames.
 */
function readerOnDemand(): ReadBinary {
  let reader: Promise<ReadBinary> | undefined;
  return async (frame) => {
    reader ??= import('./parts/offline.js').then(({ part }) => part.streamReader());
    return (await reader)(frame);
  };
}
