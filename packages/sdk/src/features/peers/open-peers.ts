/** Opens the peers of a replica, in browsers and in Node. */
import type { ConnectedPeers } from '../../api/connected-peers.js';
import type { Entropy } from '../../drivers/clock.js';
import { OxbowError } from '../../protocol/index.js';
import type { OpenedPeers } from './peers.js';
import { PeersHost, type PeersHostConfig } from './peers-host.js';

/** If peers cannot work here, reports the error of `prepare`. */
export async function openPeers(
  prepare: () => Promise<Omit<PeersHostConfig, 'report'>>,
  report: (error: OxbowError) => void, entropy: Entropy,
): Promise<OpenedPeers> {
  try {
    return opened(new PeersHost({ ...await prepare(), report }), entropy);
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    report(error);
    return unusable(error, entropy);
  }
}

const opened = (host: PeersHost, entropy: Entropy): OpenedPeers => ({
  connected: host,
  files: host.files,
  entropy: { ...entropy, replicaId: () => host.newId() },
  extend: (replica) => host.extend(replica),
  close: () => host.close(),
});

const unusable = (reason: OxbowError, entropy: Entropy): OpenedPeers => ({
  get connected(): ConnectedPeers { throw reason; },
  files: undefined,
  entropy,
  extend: undefined,
  close: () => undefined,
});
