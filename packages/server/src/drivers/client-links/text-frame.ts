/**
 * Encodes a WebSocket text frame as the server sends it (RFC 6455 §5.2: unfragmented, not masked).
 * Header and text are one string, with one character per byte.
 *
 * `ws` writes the two parts separately, with a gathering system call for each frame. When every
 * commit is a frame to its author, that is a tenth of the node's work. As strings, the frames of
 * one turn can be joined and written without a copy.
 */
const FIN_TEXT = '\x81';
const FIN_BINARY = '\x82';
const SHORT_MAX = 125;
const WIDE = 126;
const WIDE_MAX = 0xffff;
const WIDER = 127;

/** The result has one character per byte. Write it with the encoding `latin1`. */
export function textFrame(text: string): string {
  const bytes = Buffer.byteLength(text);
  // If there are as many bytes as characters, the text is ASCII.
  const payload = bytes === text.length ? text : Buffer.from(text).toString('latin1');
  return FIN_TEXT + sizeOf(bytes) + payload;
}

/** The same for a binary frame, whose payload has one character per byte already. */
export const binaryFrame = (bytes: string): string => FIN_BINARY + sizeOf(bytes.length) + bytes;

/** Returns a frame without its header. */
export function payloadOf(frame: string): string {
  const size = frame.charCodeAt(1);
  return frame.slice(size <= SHORT_MAX ? 2 : size === WIDE ? 4 : 10);
}

function sizeOf(bytes: number): string {
  if (bytes <= SHORT_MAX) return String.fromCharCode(bytes);
  const [low, high] = [bytes & 0xff, (bytes >>> 8) & 0xff];
  if (bytes <= WIDE_MAX) return String.fromCharCode(WIDE, high, low);
  return String.fromCharCode(WIDER, 0, 0, 0, 0, bytes >>> 24, (bytes >>> 16) & 0xff, high, low);
}
