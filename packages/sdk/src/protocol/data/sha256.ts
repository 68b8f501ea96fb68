/** WebCrypto has SHA-256, too, but answers with a promise, and a machine cannot wait for one. */
import { sha256 as hash } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';

/**
 * The hash of the text in UTF-16, big-endian, as 64 hex digits. UTF-8 would give the same bytes for
 * texts that differ in a lone surrogate.
 */
export function sha256(text: string): string {
  const bytes = new Uint8Array(2 * text.length);
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    bytes[2 * i] = unit >>> 8;
    bytes[2 * i + 1] = unit;
  }
  return bytesToHex(hash(bytes));
}
