/**
 * Lets replicas sync with each other while the server is away. The server certifies
 * their keys, signs commits for them, and settles updates that one replica brings for another. This
 * file is what a node needs of the outside world for that. Signatures are Ed25519, which is
 * deterministic, so these functions may be called by machines.
 */
import type { ReplicaId, Revocations, SignatureCheck, SpaceId } from '@oxbow/sdk/internal';
import type { Right } from '../space/running/right.js';

export interface Certifier {
  /** The keys that signed anything that is still in use. The first one signs now. */
  readonly publicKeys: readonly string[];
  /** How long a certificate is valid, in ms. */
  readonly certificateMs: number;
  /** True if certificates say that the nodes keep updates (keep/). Default: false. */
  readonly isKeeping?: boolean;
  /** True for the key of a group, with which a deputy may take over. Default: false. */
  readonly isOfGroup?: boolean;
  sign(text: string): string;
  isSigned(check: SignatureCheck): boolean;
  /**
   * Encrypts a text that only the servers of this cluster can read. `about`: needed again to read
   * it. The same text always gives the same result.
   */
  seal(text: string, about: string): string;
  /**
   * Decrypts a text that `seal` has encrypted. Undefined: it was changed, or its key was removed.
   */
  unseal(sealed: string, about: string): string | undefined;
  /** The replica id that belongs to a public key. Undefined: the text is no key. */
  replicaOf(key: string): ReplicaId | undefined;
  /** Whose certificates the operator has revoked. Replicas tell each other. */
  readonly revocations: Revocations;
  /** True if the user may vouch for devices of other users that have never reached the server. */
  mayVouch(user: string): boolean;
  /**
   * The present right of a user who is not connected. Without this function the right in the
   * certificate counts.
   */
  readonly rightOf?: ((user: string, space: SpaceId) => Right) | undefined;
}
