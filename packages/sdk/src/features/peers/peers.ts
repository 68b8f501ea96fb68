/**
 * What `openReplica` knows of peers. The code itself is in the entry `@oxbow/sdk/peers`, which only
 * those pages load that use it.
 */
import type { ConnectedPeers } from '../../api/connected-peers.js';
import type { Entropy } from '../../drivers/clock.js';
import type { Storage } from '../../drivers/storage/storage.js';
import type { ExtendedHost } from '../../host/host-config.js';
import type { OxbowError, SpaceId } from '../../protocol/index.js';
import type { OwnInFile, SignedPart } from './machine/signed-file.js';

/** What peers add to a file of unsynced updates. The spaces must be open. */
export interface SignedFiles {
  /** True: the server's keys are known, so signatures can be checked. */
  readonly isCertified: boolean;
  write(space: SpaceId): Promise<SignedPart | undefined>;
  /** Errors: `bad-bundle`, `peer-failed`, `keys-unavailable`. */
  read(space: SpaceId, part: SignedPart): Promise<OwnInFile>;
}

/** Peers of a replica that is being opened. */
export interface OpenedPeers {
  /** What the app uses. Throws the reason if peers cannot work here. */
  readonly connected: ConnectedPeers;
  /** Undefined if peers cannot work here. */
  readonly files: SignedFiles | undefined;
  /** Makes replica ids that have a key. */
  readonly entropy: Entropy;
  /** A group adds to this before the replica starts. */
  extend: ((host: ExtendedHost) => void) | undefined;
  readonly close: () => void;
}

/** An entry of `sync` that lets replicas sync with each other. */
export interface Peers {
  readonly kind: 'peers';
  /**
   * Reports it if peers cannot work here. The replica still syncs through its servers then.
   * @internal
   */
  open(
    storage: Storage, report: (error: OxbowError) => void, entropy: Entropy,
  ): Promise<OpenedPeers>;
}
