/**
 * The key of a group without a server, with which its primary certifies replicas and signs commits.
 * The server's machines sign in the middle of a step, and WebCrypto answers only with promises. So
 * this is Ed25519 in JavaScript. Keys and signatures are base64url, as in drivers/peers/ed25519.ts.
 */
import { chacha20poly1305 } from '@noble/ciphers/chacha.js';
import { getPublicKey, hashes, sign, verify } from '@noble/ed25519';
import { hmac } from '@noble/hashes/hmac.js';
import { sha256, sha512 } from '@noble/hashes/sha2.js';
import { bytesToHex, concatBytes } from '@noble/hashes/utils.js';
import {
  bytesIn, replicaOfKeyHash, type ReplicaId, type Revocations, type SignatureCheck,
} from '@oxbow/sdk/internal';
import { base64urlnopad } from '@scure/base';
import type { Certifier } from '../../clients/certifier.js';
import { utf8 } from './utf8.js';

const KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;
const NONCE_BYTES = 12;
/** A member may not meet the primary for months. */
const CERTIFICATE_MS = 365 * 86_400_000;
const NONE_REVOKED: Revocations = { madeAt: 0, revoked: [] };

hashes.sha512 = sha512;

export class GroupKey {
  readonly publicKey: string;
  readonly #secret: Uint8Array;
  /** For `seal`. */
  readonly #sealing: Uint8Array;
  readonly #nonces: Uint8Array;

  /** `secret`: 32 random bytes. */
  constructor(secret: Uint8Array) {
    this.#secret = secret;
    this.#sealing = hmac(sha256, secret, utf8.encode('oxbow rights'));
    this.#nonces = hmac(sha256, secret, utf8.encode('oxbow nonces'));
    this.publicKey = base64urlnopad.encode(getPublicKey(secret));
  }

  sign(text: string): string {
    return base64urlnopad.encode(sign(utf8.encode(text), this.#secret));
  }

  /** See `Certifier.seal`. Two texts never share a nonce, because it is made from the text. */
  seal(text: string, about: string): string {
    const nonce = hmac(sha256, this.#nonces, utf8.encode(`${about}\0${text}`)).slice(0, NONCE_BYTES);
    const cipher = chacha20poly1305(this.#sealing, nonce, utf8.encode(about));
    return base64urlnopad.encode(concatBytes(nonce, cipher.encrypt(utf8.encode(text))));
  }

  /** See `Certifier.unseal`. */
  unseal(sealed: string, about: string): string | undefined {
    const bytes = bytesIn(base64urlnopad, sealed);
    if (bytes === undefined) return undefined;
    try {
      const nonce = bytes.slice(0, NONCE_BYTES);
      const cipher = chacha20poly1305(this.#sealing, nonce, utf8.encode(about));
      return utf8.decode(cipher.decrypt(bytes.slice(NONCE_BYTES)));
    } catch {
      // Another key has encrypted it, or the text was changed.
      return undefined;
    }
  }
}

export interface CertifierRules {
  readonly rightOf?: Certifier['rightOf'];
  /** Default: nothing is revoked. */
  readonly revocations?: (() => Revocations) | undefined;
}

export function groupCertifier(key: GroupKey, rules: CertifierRules = {}): Certifier {
  const { rightOf, revocations = () => NONE_REVOKED } = rules;
  return {
    publicKeys: [key.publicKey], certificateMs: CERTIFICATE_MS, isOfGroup: true,
    isSigned, rightOf, mayVouch: () => false, replicaOf: replicaOfKey,
    sign: (text) => key.sign(text),
    seal: (text, about) => key.seal(text, about),
    unseal: (sealed, about) => key.unseal(sealed, about),
    get revocations() { return revocations(); },
  };
}

export function isSigned({ key, text, signature, replica }: SignatureCheck): boolean {
  if (replica !== undefined && replicaOfKey(key) !== replica) return false;
  const keyBytes = bytesIn(base64urlnopad, key);
  const signatureBytes = bytesIn(base64urlnopad, signature);
  // The library's default, ZIP 215, accepts signatures that the WebCrypto of the peers refuses.
  return keyBytes?.length === KEY_BYTES && signatureBytes?.length === SIGNATURE_BYTES &&
    verify(signatureBytes, utf8.encode(text), keyBytes, { zip215: false });
}

/** Undefined: the text is no key. */
export function replicaOfKey(key: string): ReplicaId | undefined {
  const raw = bytesIn(base64urlnopad, key);
  // The decoder accepts only one text for each key. Otherwise one replica could have several.
  if (raw?.length !== KEY_BYTES) return undefined;
  return replicaOfKeyHash(bytesToHex(sha256(raw)));
}
