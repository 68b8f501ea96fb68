/**
 * What the machine of the peers asks of the outside world. The answers come back as later inputs,
 * because browsers sign and check only with callbacks.
 */
import type { ReplicaId, SignatureCheck } from '../../../protocol/index.js';
import type { MeetingOutputs } from './meetings.js';
import type { LinkId, Token } from '../../../replica/primitives/outputs.js';

export interface PeerOutputs extends MeetingOutputs {
  /** The public key of one of our replica ids. Undefined: the id was not made from a key. */
  publicKeyOf(replica: ReplicaId): string | undefined;
  /** All our replica ids that have keys. */
  readonly ids: readonly ReplicaId[];
  /** The next new replica id will have a key. */
  readonly hasNextKey: boolean;
  /** Signs the texts with the key of that replica id. Answer: `signed`. */
  sign(replica: ReplicaId, texts: readonly string[], token: Token): void;
  /** Answer: `checked`, also for an empty list. */
  check(checks: readonly SignatureCheck[], token: Token): void;
  /** Frames of one link are sent in this order. */
  send(link: LinkId, frame: string): void;
  /** Closes the link after everything that was sent before. No answer is expected. */
  cut(link: LinkId, reason: string): void;
}
