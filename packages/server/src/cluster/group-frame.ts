/**
 * All groups of a node share its links for snapshots (the channel `bulk`). So each frame of a
 * partition's group begins with the number of the group. Frames of the system group have no head.
 */

/** Frames of the system group never begin with this byte. */
const GROUP_FRAME = 0xff;
const HEAD_BYTES = 5;

export interface GroupFrame {
  readonly group: number;
  readonly frame: Uint8Array;
}

/** Undefined: the frame belongs to the system group. */
export function groupOfBulk(bytes: Uint8Array): GroupFrame | undefined {
  if (bytes[0] !== GROUP_FRAME || bytes.length < HEAD_BYTES) return undefined;
  const group = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(1, true);
  return { group, frame: bytes.subarray(HEAD_BYTES) };
}

/** Every frame of a group begins with this. */
export function groupHead(group: number): Uint8Array {
  const head = new Uint8Array(HEAD_BYTES);
  head[0] = GROUP_FRAME;
  new DataView(head.buffer).setUint32(1, group, true);
  return head;
}
