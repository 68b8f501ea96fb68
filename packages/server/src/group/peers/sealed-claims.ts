/**
 * The part of a certificate that the server encrypts for itself: what the user's token said. An
 * update that a peer brings is judged by this, because the connection has the token of the peer.
 */
import { exactJson } from '@oxbow/sdk/internal';
import type { Claims } from '../../clients/outputs.js';

/** The key under which the claims stand among the rights. No space has this name. */
const PAYLOAD = '';

/** Leaves room for the rest of a certificate, and for one that its holder vouches for. */
const SEALED_BYTES_MAX = 1_800;

/** `rights`: the JSON text of an object that is not empty. Claims that are too long stay out. */
export function withPayload(rights: string, payload: string | undefined): string {
  if (payload === undefined) return rights;
  const both = `{"${PAYLOAD}":${payload},${rights.slice(1)}`;
  // A UTF-16 code unit takes at most three bytes.
  const bytesMax = both.length + 2 * both.replace(/[ -~]/g, '').length;
  return bytesMax <= SEALED_BYTES_MAX ? both : rights;
}

export function readSealed(text: string): Pick<Claims, 'spaces' | 'payload'> {
  // reason: the server encrypts only what `withPayload` returns.
  const { [PAYLOAD]: payload, ...spaces } = exactJson(text) as Claims['spaces'];
  return payload === undefined ? { spaces } : { spaces, payload: JSON.stringify(payload) };
}
