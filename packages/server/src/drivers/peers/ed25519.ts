/** Ed25519 keys and signatures as text: base64url of the raw bytes, like in WebCrypto's `raw`. */
import { createCipheriv, createDecipheriv, createHmac, createPrivateKey, createPublicKey, hash, sign, verify, type KeyObject } from 'node:crypto';
import { replicaOfKeyHash, type ReplicaId, type SignatureCheck } from '@oxbow/sdk/internal';

const KEY_BYTES = 32;
/** What stands before the raw bytes of a private key in PKCS #8, and of a public one in SPKI. */
const PRIVATE_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex');
const PUBLIC_HEAD = Buffer.from('302a300506032b6570032100', 'hex');
/** Importing a key takes as long as checking a signature. */
const IMPORTED_MAX = 1_000;
const imported = new Map<string, KeyObject>();

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** The secret key of a server, or of a replica in tests. */
export class SigningKey {
  readonly publicKey: string;
  readonly #private: KeyObject;
  /** For `seal`. */
  readonly #sealing: Buffer;

  /** `secret`: the 32 raw bytes of the private key. */
  constructor(secret: Uint8Array) {
    const key = Buffer.concat([PRIVATE_HEAD, secret]);
    this.#private = createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    this.#sealing = createHmac('sha256', secret).update('oxbow rights').digest();
    const der = createPublicKey(this.#private).export({ format: 'der', type: 'spki' });
    this.publicKey = der.subarray(PUBLIC_HEAD.length).toString('base64url');
  }

  sign(text: string): string {
    return sign(null, Buffer.from(text), this.#private).toString('base64url');
  }

  /** See `Certifier.seal`. Two texts never share a nonce, because it is made from the text. */
  seal(text: string, about: string): string {
    const nonce = createHmac('sha256', this.#sealing).update(`${about}\0${text}`).digest()
      .subarray(0, NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, this.#sealing, nonce).setAAD(Buffer.from(about));
    const content = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()]);
    return Buffer.concat([nonce, cipher.getAuthTag(), content]).toString('base64url');
  }

  /** See `Certifier.unseal`. */
  unseal(sealed: string, about: string): string | undefined {
    const bytes = Buffer.from(sealed, 'base64url');
    const [nonce, rest] = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES)];
    if (rest.length < TAG_BYTES) return undefined;
    const cipher = createDecipheriv(CIPHER, this.#sealing, nonce, { authTagLength: TAG_BYTES })
      .setAAD(Buffer.from(about)).setAuthTag(rest.subarray(0, TAG_BYTES));
    try {
      return Buffer.concat([cipher.update(rest.subarray(TAG_BYTES)), cipher.final()]).toString();
    } catch {
      // Another key has encrypted it, or the text was changed.
      return undefined;
    }
  }
}

export function isSigned({ key, text, signature, replica }: SignatureCheck): boolean {
  if (replica !== undefined && replicaOfKey(key) !== replica) return false;
  const publicKey = imported.get(key) ?? importKey(key);
  return publicKey !== undefined
    && verify(null, Buffer.from(text), publicKey, Buffer.from(signature, 'base64url'));
}

/** Undefined: the text is no key. */
export function replicaOfKey(key: string): ReplicaId | undefined {
  const raw = Buffer.from(key, 'base64url');
  // Only one text for each key: otherwise one replica could have several.
  if (raw.length !== KEY_BYTES || raw.toString('base64url') !== key) return undefined;
  return replicaOfKeyHash(hash('sha256', raw));
}

function importKey(key: string): KeyObject | undefined {
  const raw = Buffer.from(key, 'base64url');
  if (raw.length !== KEY_BYTES) return undefined;
  const publicKey = createPublicKey({
    key: Buffer.concat([PUBLIC_HEAD, raw]), format: 'der', type: 'spki',
  });
  const [oldest] = imported.keys();
  if (imported.size >= IMPORTED_MAX && oldest !== undefined) imported.delete(oldest);
  imported.set(key, publicKey);
  return publicKey;
}
