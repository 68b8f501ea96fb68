import type { PeerSnapshot, SnapshotOptions } from '../replica/links/peer-snapshot.js';
import type { PeerStatus, WhyAlone } from '../replica/links/peer-status.js';

/** What has become of an answer to an invitation. */
export interface EndedAnswer {
  /** The text that `answer` had returned. */
  readonly answer: string;
  /** Undefined if the two devices have connected. */
  readonly error?: { readonly code: string; readonly message: string } | undefined;
}

/** The replicas that are connected directly to this one. You get it from `replica.peers`. */
export interface ConnectedPeers {
  /** The replicas that are connected now. */
  readonly list: readonly PeerStatus[];
  /**
   * True once the server has certified this replica in one of its open spaces. Until then, others
   * accept nothing from it unless one of them vouches for it (see `handOver`).
   */
  readonly isCertified: boolean;
  /**
   * Why no other replica is connected, even though the server is unreachable and you have called
   * `prepare`. Undefined if there is no such problem.
   */
  readonly whyAlone: WhyAlone | undefined;
  /** @internal */
  readonly endedAnswer?: EndedAnswer | undefined;
  /** Calls `fn` when any of these values changes. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void;
  /**
   * Keeps connections to other members ready, so that you can keep working together if the server
   * becomes unreachable. The browser may ask the user for permission.
   *
   * Errors: the same as for `invite`.
   */
  prepare(): Promise<void>;
  /**
   * Asks every device that is connected to this one, directly or through others, which data it has.
   * Only copies on disk count.
   *
   * Errors: `bad-argument`, `part-unavailable`, `peer-failed`, `replica-closed`.
   *
   * @example
   * ```ts
   * const { devices } = await replica.peers.snapshot();
   * const { onlyCount } = devices[0];
   * if (onlyCount > 0) {
   *   alert(`${onlyCount} changes exist only on this device.`);
   * }
   * ```
   */
  snapshot(options?: SnapshotOptions): Promise<PeerSnapshot>;
  /** Closes all connections to other replicas, and makes no new ones until you ask. */
  leave(): void;
  /**
   * Creates an invitation string for another device, which you can show as a QR code. Any earlier
   * invitation stops being valid.
   *
   * Errors: `no-address`, `peer-failed`, `peers-unsupported`, and `bad-argument` if `iceServers` is
   * invalid.
   */
  invite(): Promise<string>;
  /**
   * Call this on the other device to answer an invitation. It returns a string for the inviting
   * device, which is valid for three minutes.
   *
   * Errors: `invitation-invalid`, and the errors of `invite`.
   */
  answer(invitation: string): Promise<string>;
  /**
   * Accepts the answer to the latest invitation, and resolves once the other device is in `list`.
   *
   * Errors: `invitation-invalid`, `not-invited`, `peer-revoked`, `peer-failed`. After either of the
   * last two, the devices need a new invitation.
   */
  connect(answer: string): Promise<void>;
  /**
   * Asks a replica from `list` to take this replica's updates in the open spaces and deliver them
   * to the server. Use it if the server has not certified this replica. Because nothing about the
   * other replica can be verified, let the user choose it. Its entry in `list` shows the progress.
   *
   * Errors: `peer-failed`, `user-unknown`.
   */
  handOver(replica: string): Promise<void>;
  /**
   * Grants the request in the `asks` field of an entry in `list`. That device can then write in the
   * name of `user`, so call this only after your user has confirmed whose device it is.
   *
   * Errors: `peer-failed`, `not-asked`, `may-not-vouch`.
   */
  vouch(replica: string, user: string): Promise<void>;
}
