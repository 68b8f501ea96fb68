/**
 * An entry of the replicated log usually contains commits. It can also contain a command to all
 * servers. Commits are written as a JSON list and a command as a JSON object, so the first byte
 * distinguishes them.
 */

/**
 * Tells all servers to calculate a checksum of their data at exactly this entry of the log. The
 * leader compares the checksums (state-check.ts).
 */
export interface CheckCommand {
  readonly kind: 'check-state';
}

/** The number under which a command is proposed to the log. Commits use numbers from 1 on. */
export const COMMAND_TAG = 0;

const OBJECT_BEGINS = 0x7b;
/** Do not remove `of`. Without it, a node of 0.11 would calculate a different checksum. */
const CHECK_TEXT = '{"kind":"check-state","of":"shared"}';

export function encodeCommand(): Uint8Array {
  return Uint8Array.from(CHECK_TEXT, (char) => char.charCodeAt(0));
}

export const isCommand = (payload: Uint8Array): boolean => payload[0] === OBJECT_BEGINS;

/**
 * Returns undefined if a newer version of the server wrote the command. It can be ignored, because
 * it does not change any data.
 */
export function decodeCommand(payload: Uint8Array): CheckCommand | undefined {
  const isCheck = payload.length === CHECK_TEXT.length &&
    payload.every((byte, at) => byte === CHECK_TEXT.charCodeAt(at));
  return isCheck ? { kind: 'check-state' } : undefined;
}
