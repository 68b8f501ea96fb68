/** Hashes in JavaScript, which are several times slower. Loaded only where WebCrypto is missing. */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';

export { sha256 };

export const hmacSha256 = (key: Uint8Array, bytes: Uint8Array): Uint8Array =>
  hmac(sha256, key, bytes);
