/**
 * An entry of the replicated log usually contains commits. The control entry of this file changes
 * no data. It is a bare JSON object, and no other entry begins with that byte (log/log-format.ts).
 */

/**
 * Tells all servers to calculate a checksum of their data at exactly this entry of the log. The
 * leader compares the checksums (state-check.ts).
 */
export interface CheckEntry {
  readonly kind: 'check-state';
}

/** The number under which a control entry is proposed. Commits use numbers from 1 on. */
export const CONTROL_TAG = 0;

const OBJECT_BEGINS = 0x7b;
/** Do not remove `of`. Without it, a node of 0.11 would calculate a different checksum. */
const CHECK_TEXT = '{"kind":"check-state","of":"shared"}';

export function encodeCheckEntry(): Uint8Array {
  return Uint8Array.from(CHECK_TEXT, (char) => char.charCodeAt(0));
}

export const isCheckEntry = (payload: Uint8Array): boolean => payload[0] === OBJECT_BEGINS;

/**
 * Returns undefined if a newer version of the server wrote the entry. It can be ignored, because
 * it does not change any data.
 */
export function decodeCheckEntry(payload: Uint8Array): CheckEntry | undefined {
  const isCheck = payload.length === CHECK_TEXT.length &&
    payload.every((byte, at) => byte === CHECK_TEXT.charCodeAt(at));
  return isCheck ? { kind: 'check-state' } : undefined;
}
