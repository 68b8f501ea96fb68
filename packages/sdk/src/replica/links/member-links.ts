/**
 * What the machine of the peers lends to presence: the links to other members of a space, their
 * certificates, and signatures. The two features are loaded apart, so neither imports the other.
 */
import type {
  Certificate, ReplicaId, SignatureCheck, SignedPresence, SpaceId,
} from '../../protocol/index.js';
import type { LinkId } from '../primitives/outputs.js';

export interface MemberLinks {
  /** Peers send presence only if this is set. An `OxbowError` that it throws ends the link. */
  onPresence?: (link: LinkId, message: SignedPresence) => void;
  /** The links on which the space is exchanged now with a replica that may read it. */
  linksIn(space: SpaceId): ReadonlyMap<LinkId, ReplicaId>;
  /** Undefined unless the server has certified that the replica may read the space. */
  readerOf(space: SpaceId, replica: ReplicaId): Certificate | undefined;
  /** The time by our clock, ms since 1970. */
  wallMs(): number;
  /** Signs with the key of one of our replica ids. */
  sign(replica: ReplicaId, text: string, then: (signature: string) => void): void;
  /** Ends the link if the signature is not valid. Later frames of the link wait. */
  check(link: LinkId, check: SignatureCheck, then: () => void): void;
  /** Sends the author's certificate first, unless the other side has it. */
  send(link: LinkId, message: SignedPresence): void;
}
