/** Everything that index.ts exports, and the drivers that only Node has. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { zlibReader } from './drivers/transport/inflate-node.js';
import { httpLinks } from './drivers/transport/transport-http.js';
import {
  socketTransport, type OpenSocket, type ServerOptions,
} from './drivers/transport/transport-websocket.js';
import type { Transport } from './drivers/transport/transport.js';
import { keysFile } from './features/peers/drivers/keys-file.js';
import type { Peers } from './features/peers/peers.js';
import { loaded } from './host/on-demand.js';
import type { IceServer } from './entries/peers.js';
import { errorMessage, OxbowError } from './protocol/index.js';
import { mustKnowOptions } from './protocol/data/known-options.js';

export * from './index.js';
export { file } from './drivers/storage/storage-file.js';
export type { FileOptions } from './drivers/storage/storage-file.js';
export { keysFile } from './features/peers/drivers/keys-file.js';

/**
 * Syncs with a server over WebSocket. It works like `server` from `@oxbow/sdk`, but also runs in
 * versions of Node that have no global `WebSocket`.
 *
 * @example
 * ```ts
 * server('ws://localhost:8787/sync', { token: 'dev:ann' });
 * ```
 */
export function server(
  urls: string | readonly string[], options: ServerOptions = {},
): Transport {
  const withHttp = { ...options, loadHttp: async () => httpLinks };
  const transport = socketTransport(urls, withHttp, (...to) => openSocket(...to), zlibReader);
  return {
    ...transport,
    connect(events, address) {
      if (hasSockets) return transport.connect(events, address);
      let isAbandoned = false;
      let abandon: (() => void) | undefined;
      void loadSockets().then(() => {
        if (!isAbandoned) abandon = transport.connect(events, address);
      });
      return () => {
        isAbandoned = true;
        abandon?.();
      };
    },
  };
}

let openSocket: OpenSocket;
let hasSockets = false;

/** If `ws` is missing, each socket fails with that reason, and the replica falls back to HTTP. */
async function loadSockets(): Promise<void> {
  try {
    ({ openSocket } = await import('./drivers/transport/socket-node.js'));
  } catch (cause) {
    openSocket = () => {
      throw new Error(`the package ws does not load (${errorMessage(cause)})`);
    };
  }
  hasSockets = true;
}

/** The options of {@link nodePeers}. */
export interface NodePeersOptions {
  /**
   * The UDP port on which other devices can reach this program while the server is unreachable.
   * They learn its address from the server beforehand. Without a port, someone has to introduce the
   * devices to each other.
   */
  readonly port?: number;
  /** The IP address to listen on. Default: all addresses of this computer. */
  readonly host?: string;
  /**
   * The IP addresses or host names at which others can reach this computer. Default: `host`, or the
   * addresses of this computer's network interfaces.
   */
  readonly addresses?: readonly string[];
  /** STUN and TURN servers, as for `peers` from `@oxbow/sdk/peers`. */
  readonly iceServers?: readonly IceServer[];
}

/**
 * Lets this program sync directly with other replicas, like `peers` from `@oxbow/sdk/peers`. It
 * needs the package `node-datachannel`.
 *
 * The program's keys are kept in `folder`. Anyone who has them can write in its name, so don't copy
 * them along with the data.
 *
 * @example
 * ```ts
 * const sync = [server(url, { token }), nodePeers('./keys', { port: 4100 })];
 * ```
 */
export function nodePeers(folder: string, options: NodePeersOptions = {}): Peers {
  mustKnowOptions('nodePeers', options, {
    port: true, host: true, addresses: true, iceServers: true,
  });
  const { port, host, addresses, iceServers = [] } = options;
  return {
    kind: 'peers',
    async open(_storage, report, entropy) {
      const part = await loaded('peers', import('./parts/node-peers.js'));
      return part.openPeers(async () => {
        const webRtc = await part.NodeWebRtc.load({ host, iceServers });
        try {
          mkdirSync(folder, { recursive: true, mode: 0o700 });
        } catch (cause) {
          throw new OxbowError('keys-unavailable', `Cannot make the folder '${folder}' for the keys. Check its path and its rights.`, { cause });
        }
        const keys = await part.ReplicaKeys.open(keysFile(join(folder, 'keys.json')), report);
        const certificate = join(folder, 'certificate.pem');
        return {
          keys, sharedName: undefined, newConnection: () => webRtc.connection(),
          port: port === undefined ? undefined : webRtc.fixedPort({ port, certificate, addresses }),
        };
      }, report, entropy);
    },
  };
}
