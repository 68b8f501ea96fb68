/** Lets replicas sync with each other while the server is away: `@oxbow/sdk/peers`. */
import type { NewConnection, RtcConnection } from '../features/peers/drivers/rtc-link.js';
import { indexedDbKeys } from '../features/peers/drivers/keys-indexeddb.js';
import { ReplicaKeys, type KeyStore } from '../features/peers/drivers/replica-keys.js';
import type { Storage } from '../drivers/storage/storage.js';
import { openPeers } from '../features/peers/open-peers.js';
import type { Peers } from '../features/peers/peers.js';
import { OxbowError } from '../protocol/index.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

export type { KeyStore, ReplicaKey } from '../features/peers/drivers/replica-keys.js';
export type { ConnectedPeers } from '../api/connected-peers.js';
export type { Peers } from '../features/peers/peers.js';
export type { UpdateRange, WhyMissing, WhyWithheld } from '../protocol/index.js';
export type {
  DeviceNote, MissingDevice, PeerSnapshot, SnapshotOptions, SpaceNote,
} from '../replica/links/peer-snapshot.js';
export type {
  HandOverStage, PeerStatus, VouchRequest, WhyAlone,
} from '../replica/links/peer-status.js';

/** A STUN or TURN server, described like the browser's `RTCIceServer`. */
export interface IceServer {
  readonly urls: string | string[];
  readonly username?: string;
  readonly credential?: string;
}

/** The options of {@link peers}. */
export interface PeersOptions {
  /**
   * Servers that tell a device its public address (STUN), or that pass data on (TURN). Default:
   * none, so devices find each other only in the same network.
   */
  readonly iceServers?: readonly IceServer[];
  /**
   * Creates a connection on platforms without WebRTC. In Node, use `RTCPeerConnection` from
   * `node-datachannel/polyfill`. By default, the browser's is used.
   */
  readonly connection?: NewConnection;
  /**
   * Where the replica keeps its keys. In Node, use `keysFile(path)` from `@oxbow/sdk/node`. By
   * default, they are kept in the browser, next to the replica's storage.
   */
  readonly keys?: KeyStore;
}

/**
 * Lets this replica sync directly with other replicas. It doesn't connect to anyone until you ask
 * it to, for example with `replica.peers.invite()`. The server must run with `--peers`. A replica
 * that has never reached the server can only hand its updates over to another one.
 *
 * @example
 * ```ts
 * const replica = await openReplica({
 *   app,
 *   user,
 *   storage: indexedDb(`rooms-${user}`),
 *   sync: [server(url, { token }), tabs(), peers()],
 * });
 * const invitation = await replica.peers.invite();
 * ```
 */
export function peers(options: PeersOptions = {}): Peers {
  mustKnowOptions('peers', options, { iceServers: true, connection: true, keys: true });
  const { iceServers = [], connection, keys: given } = options;
  return {
    kind: 'peers',
    open: (storage, report, entropy) => openPeers(async () => ({
      keys: await ReplicaKeys.open(given ?? keysBeside(storage), report),
      newConnection: connection ?? (() => browserConnection(iceServers)),
      sharedName: storage.sharedName,
    }), report, entropy),
  };
}

/** Errors: `peers-unsupported`. */
function browserConnection(iceServers: readonly IceServer[]): RtcConnection {
  if (typeof RTCPeerConnection === 'function') return new RTCPeerConnection({ iceServers: [...iceServers] });
  throw new OxbowError('peers-unsupported', 'Cannot connect with other devices: there is no WebRTC here. Turn it on, or use another browser. In Node, use nodePeers().');
}

/** Errors: `peers-unsupported`. */
function keysBeside({ sharedName: name }: Storage): KeyStore {
  if (typeof indexedDB !== 'undefined' && name !== undefined) return indexedDbKeys(name);
  throw new OxbowError('peers-unsupported', 'Peers need a place for their keys. In the browser, use indexedDb(). In Node, pass `keys`.');
}
