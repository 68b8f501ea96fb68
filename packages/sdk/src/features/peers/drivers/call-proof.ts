/**
 * Proves that a caller knows the password of a fixed address, without sending the password
 * (features/peers/machine/fixed-address.ts).
 */
import { bytesToHex } from '@noble/hashes/utils.js';

const HMAC = { name: 'HMAC', hash: 'SHA-256' };
/** 128 bits. More would make the first packet of a call needlessly long. */
const PROOF_BYTES = 16;

/** Returns 32 hex digits. */
export async function callProof(password: string, about: string): Promise<string> {
  const utf8 = new TextEncoder();
  const key = await crypto.subtle.importKey('raw', utf8.encode(password), HMAC, false, ['sign']);
  const bytes = new Uint8Array(await crypto.subtle.sign('HMAC', key, utf8.encode(about)));
  return bytesToHex(bytes.subarray(0, PROOF_BYTES));
}
