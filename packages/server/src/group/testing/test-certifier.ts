/** Real keys for tests: those of a server, and those of replicas. */
import { createHash } from 'node:crypto';
import { invariant, type ReplicaId } from '@oxbow/sdk/internal';
import { isSigned, replicaOfKey, SigningKey } from '../../drivers/peers/ed25519.js';
import type { Certifier } from '../../clients/certifier.js';

/** The same name always gives the same key. */
export const keyNamed = (name: string): SigningKey =>
  new SigningKey(createHash('sha256').update(name).digest());

export function replicaWith({ publicKey }: SigningKey): ReplicaId {
  const replica = replicaOfKey(publicKey);
  invariant(replica, 'a key gives a replica id');
  return replica;
}

export function testCertifier(more: Partial<Certifier> = {}): Certifier {
  const own = keyNamed('server');
  return {
    publicKeys: [own.publicKey], certificateMs: 1_000_000, sign: (text) => own.sign(text),
    seal: (text, about) => own.seal(text, about), unseal: (text, about) => own.unseal(text, about),
    isSigned, replicaOf: replicaOfKey, revocations: { madeAt: 0, revoked: [] },
    mayVouch: () => false, ...more,
  };
}
