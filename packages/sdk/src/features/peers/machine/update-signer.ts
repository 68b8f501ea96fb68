/**
 * Signs own updates that a peer or a keeping node may want. The platform signs asynchronously, so
 * each space has at most one batch under way, and an update may have left the log when it returns.
 */
import { signableUpdate, type SpaceId } from '../../../protocol/index.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { Membership } from './membership.js';
import type { PeerOutputs } from './outputs.js';
import type { PeerEnd } from './peer-end.js';
import type { Signatures } from './signatures.js';
import { mayWrite } from './space/certificates.js';
import type { SignedSpace } from './space/signed-space.js';

export interface UpdateSignerParts {
  readonly machine: ReplicaMachine;
  readonly out: PeerOutputs;
  readonly ends: ReadonlyMap<LinkId, PeerEnd>;
  readonly signatures: Signatures;
  readonly membership: Membership;
}

export class UpdateSigner {
  readonly #parts: UpdateSignerParts;
  /** Spaces of which own updates are being signed. */
  readonly #signingIn = new Set<SpaceId>();

  constructor(parts: UpdateSignerParts) {
    this.#parts = parts;
  }

  sign(signed: SignedSpace): void {
    const { machine, out, ends, membership } = this.#parts;
    const { space, replica: { profile } } = signed.open;
    const [own] = [undefined, ...ends.values()]
      .flatMap((end) => membership.ownCertificate(space, end) ?? []);
    const hasKey = out.publicKeyOf(profile) !== undefined;
    if (own === undefined || own.certificate.replica !== profile || !hasKey) return;
    if (this.#signingIn.has(space)) return;
    const { certificate: { user, appVersion } } = own;
    const { toSign, hasMore } = signed.outbox.collect(mayWrite(own) ? appVersion : 0);
    if (hasMore) for (const { peer } of ends.values()) peer?.changed(space);
    if (toSign.length === 0) return;
    const texts = toSign.map(({ update }) => signed.signable(update));
    const signable = texts.map(({ text, ...place }) =>
      signableUpdate({ app: machine.app.name, space, ...place }, user, text));
    this.#signingIn.add(space);
    this.#parts.signatures.sign(profile, signable, (signatures) => {
      this.#signingIn.delete(space);
      signed.updates.note(toSign.flatMap(({ removed, update: { id } }, i) => {
        const [text, signature] = [texts[i], signatures[i]];
        if (removed || text === undefined || signature === undefined) return [];
        return { id, signed: { ...text, signature } };
      }));
    });
  }
}
