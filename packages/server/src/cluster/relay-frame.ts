/**
 * The frames of a relayed link (relayed-links.ts). The relay passes them on unchanged.
 *
 * | bytes | field |
 * | --- | --- |
 * | 1 | 0xfe. No other frame of any channel begins with it |
 * | 1 | the kind |
 * | 8 | the number of the circuit |
 * | 4 | the sequence number |
 * | 1 + n, twice | the names of sender and receiver, each after its length |
 * | the rest | the payload of `data` |
 */
import { fromUtf8 } from '@oxbow/sdk/internal';
import { isNodeName } from './node-name.js';

const MARK = 0xfe;
const KINDS = ['open', 'data', 'alive', 'close'] as const;
const NAMES_AT = 14;

export interface RelayHead {
  readonly kind: (typeof KINDS)[number];
  readonly circuit: number;
  readonly sequence: number;
  readonly from: string;
  readonly to: string;
}

export const isRelayFrame = (bytes: Uint8Array): boolean => bytes[0] === MARK;

export function encodeRelayHead({ kind, circuit, sequence, from, to }: RelayHead): Uint8Array {
  const head = new Uint8Array(NAMES_AT + 2 + from.length + to.length);
  const view = new DataView(head.buffer);
  head.set([MARK, KINDS.indexOf(kind)]);
  view.setFloat64(2, circuit, true);
  view.setUint32(10, sequence, true);
  let at = NAMES_AT;
  for (const name of [from, to]) {
    head[at++] = name.length;
    for (let i = 0; i < name.length; i++) head[at++] = name.charCodeAt(i);
  }
  return head;
}

/** Undefined: the frame is invalid, or of a kind that only a newer version knows. */
export function decodeRelayFrame(
  bytes: Uint8Array,
): { readonly head: RelayHead; readonly payload: Uint8Array } | undefined {
  const kind = KINDS[bytes[1] ?? KINDS.length];
  const toAt = NAMES_AT + 1 + (bytes[NAMES_AT] ?? 0);
  const end = toAt + 1 + (bytes[toAt] ?? 0);
  if (kind === undefined || end > bytes.length) return undefined;
  const from = fromUtf8(bytes.subarray(NAMES_AT + 1, toAt));
  const to = fromUtf8(bytes.subarray(toAt + 1, end));
  if (!isNodeName(from) || !isNodeName(to)) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const [circuit, sequence] = [view.getFloat64(2, true), view.getUint32(10, true)];
  return { head: { kind, circuit, sequence, from, to }, payload: bytes.subarray(end) };
}
