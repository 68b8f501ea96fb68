/**
 * Lets nodes prove their names without a shared secret. Each process makes an X25519 key pair, and
 * publishes the public key in its address: `KEY@host:port`. Two nodes derive the key of their
 * greeting by Diffie-Hellman. So the list of addresses must be safe from writers, but anybody may
 * read it.
 */
import { createHmac, createPublicKey, diffieHellman, generateKeyPairSync } from 'node:crypto';

/** Returns the `host:port` of an address. */
export const withoutKey = (address: string): string => address.slice(address.indexOf('@') + 1);

export class NodeKeys {
  readonly #pair = generateKeyPairSync('x25519');

  /** Adds this node's public key to its `host:port`. */
  published(address: string): string {
    return `${this.#pair.publicKey.export({ format: 'jwk' }).x ?? ''}@${address}`;
  }

  /** The key that only this node and the one at `address` know. Undefined: it has no valid key. */
  sharedWith(address: string): Buffer | undefined {
    const x = /^([\w-]{43})@/.exec(address)?.[1];
    if (x === undefined) return undefined;
    try {
      const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', x } });
      const secret = diffieHellman({ publicKey, privateKey: this.#pair.privateKey });
      return createHmac('sha256', secret).update('oxbow peer links').digest();
    } catch {
      // OpenSSL refuses the few keys for which anybody could compute the result.
      return undefined;
    }
  }
}
