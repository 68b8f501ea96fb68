/**
 * Frames on the channel `passed`, which carries clients' frames between the router of one node and
 * the leaders on another. A frame has a kind, the number of the forwarded connection, and a text.
 * There is one forwarded connection for each client and group.
 */
import type { Hello } from '@oxbow/sdk/internal';
import type { Claims } from '../../clients/outputs.js';

/**
 * - `open`, `said`, `left`: the router says that a client comes, sends a frame, or leaves
 * - `told`, `ended`: the leader sends a frame to the client, or has ended the link
 */
const KINDS = ['open', 'said', 'left', 'told', 'ended'] as const;
export type ForwardedKind = (typeof KINDS)[number];

export interface ForwardedFrame {
  readonly kind: ForwardedKind;
  /** Chosen by the router. */
  readonly id: number;
  readonly text: string;
}

/** The text of `open`. */
export interface ForwardedOpen {
  readonly group: number;
  readonly hello: Hello;
  readonly claims: Claims;
}

const HEAD_BYTES = 9;

export function encodeForwarded({ kind, id, text }: ForwardedFrame): Uint8Array {
  const frame = Buffer.allocUnsafe(HEAD_BYTES + Buffer.byteLength(text));
  frame[0] = KINDS.indexOf(kind);
  frame.writeDoubleLE(id, 1);
  frame.write(text, HEAD_BYTES);
  return frame;
}

/** Undefined: another version of this program has written the frame. */
export function decodeForwarded(bytes: Uint8Array): ForwardedFrame | undefined {
  const frame = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const kind = KINDS[frame[0] ?? KINDS.length];
  if (kind === undefined || frame.length < HEAD_BYTES) return undefined;
  return { kind, id: frame.readDoubleLE(1), text: frame.toString('utf8', HEAD_BYTES) };
}
