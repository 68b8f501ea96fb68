import type { PeerSnapshot, SnapshotOptions } from '../replica/links/peer-snapshot.js';
import type { PeerStatus, WhyAlone } from '../replica/links/peer-status.js';

/** The replicas that are connected with this one, without a server in between. */
export interface ConnectedPeers {
  readonly list: readonly PeerStatus[];
  /**
   * True as soon as the server has certified this replica in one of its open spaces. Others accept
   * nothing from it before, unless one of them vouches for it (`handOver`).
   */
  readonly isCertified: boolean;
  /**
   * Why no other replica is connected, although the server is away and `prepare` was called.
   * Undefined if there is no such problem.
   */
  readonly whyAlone: WhyAlone | undefined;
  /** Calls `fn` each time that one of these has changed, until the returned function is called. */
  subscribe(fn: () => void): () => void;
  /**
   * Keeps connections to other members ready, so that you go on together when the server is lost.
   * The browser may ask the user for a permission. Errors: those of `invite`.
   */
  prepare(): Promise<void>;
  /**
   * Asks all devices that are connected with this one, also through others, what they have. Only
   * copies on a disk count. Errors: `bad-argument`, `part-unavailable`, `peer-failed`,
   * `replica-closed`.
   *
   * @example
   * const { devices: [here] } = await replica.peers.snapshot();
   * if (here.onlyCount > 0) alert(`${here.onlyCount} changes exist only on this device.`);
   */
  snapshot(options?: SnapshotOptions): Promise<PeerSnapshot>;
  /** Ends all connections to other replicas. None is made until you ask for one again. */
  leave(): void;
  /**
   * Makes a text for another device, such as a QR code. The former invitation is no longer valid.
   * Errors: `no-address`, `peer-failed`, `peers-unsupported`, and `bad-argument` for `iceServers`.
   */
  invite(): Promise<string>;
  /**
   * The other device answers an invitation with another text, which is valid for three minutes.
   * Errors: `invitation-invalid`, and those of `invite`.
   */
  answer(invitation: string): Promise<string>;
  /**
   * Takes the answer to the last invitation, and resolves when the other device is in `list`.
   * Errors: `invitation-invalid`, `not-invited`, and `peer-failed` if the devices do not reach each
   * other. They need a new invitation then.
   */
  connect(answer: string): Promise<void>;
  /**
   * For a replica that the server has not certified: asks a replica from `list` to take the updates
   * of the open spaces, and to bring them to the server. Nothing can be checked about that replica,
   * so let the user choose it. Its entry in `list` shows the progress. Errors: `peer-failed`,
   * `user-unknown`.
   */
  handOver(replica: string): Promise<void>;
  /**
   * Answers the request in `asks` of an entry of `list`. From now on that device can write in the
   * name of `user`, so call this only after your user has confirmed whose device it is.
   * Errors: `peer-failed`, `not-asked`, `may-not-vouch`.
   */
  vouch(replica: string, user: string): Promise<void>;
}
