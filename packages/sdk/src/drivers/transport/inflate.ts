/**
 * Reads the binary frames of a server, which it sends only if the hello asks for them. A large
 * frame is compressed by itself, in the format of zlib (RFC 1950). A small frame of a busy space is
 * compressed against the text of earlier frames, its *past*. docs/internals/link.md has the format.
 */
import * as limits from '../../protocol/data/limits.js';

/**
 * Turns data in the format of zlib into text. Throws or rejects if the data is damaged, or gives
 * more than `limits.frameBytesMax` bytes.
 */
type Inflate = (data: Uint8Array) => string | Promise<string>;

/**
 * Returns the text of a binary frame, or undefined if the frame only ends a past. Each link needs
 * its own reader, and must pass it the next frame only when the last one has been read.
 */
export type ReadBinary = (frame: Uint8Array) => string | undefined | Promise<string | undefined>;

export function binaryReader(inflate: Inflate): ReadBinary {
  const pasts: string[] = [];
  return (frame) => {
    const [slot = Infinity] = frame;
    if (slot >= limits.busySpacesMax) return inflate(frame);
    const past = pasts[slot] ?? '';
    pasts[slot] = '';
    if (frame.length === 1) return undefined;
    const withoutPast = (all: string): string => {
      pasts[slot] = all.slice(-limits.busyPastChars);
      return all.slice(past.length);
    };
    const all = inflate(withPast(past, frame.subarray(1)));
    return typeof all === 'string' ? withoutPast(all) : all.then(withoutPast);
  };
}

/**
 * `DecompressionStream` takes no dictionary, but a block of uncompressed data in front has the same
 * effect. So this returns zlib's header, such a block with the past, and the server's bytes.
 */
function withPast(past: string, rest: Uint8Array): Uint8Array {
  const known = new TextEncoder().encode(past);
  const { length } = known;
  const head = [0x78, 1, 0, length, length >> 8, ~length, ~length >> 8];
  const data = new Uint8Array(head.length + length + rest.length);
  data.set(head);
  data.set(known, head.length);
  data.set(rest, head.length + length);
  return data;
}

/** Needs `DecompressionStream`. */
export const streamReader = (): ReadBinary => binaryReader(inflateInStream);

async function inflateInStream(data: Uint8Array): Promise<string> {
  // Not through a `Blob`: React Native, where an app may add these streams, makes none from bytes.
  const reader = new ReadableStream({
    start(source) {
      source.enqueue(data);
      source.close();
    },
  }).pipeThrough<Uint8Array>(new DecompressionStream('deflate')).getReader();
  // A past can begin with any character, so a byte order mark must stay part of the text.
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  let [text, bytes] = ['', 0];
  for (;;) {
    const { value } = await reader.read();
    if (value === undefined) return text + decoder.decode();
    bytes += value.length;
    if (bytes > limits.frameBytesMax) {
      await reader.cancel();
      throw new RangeError('it is too large');
    }
    text += decoder.decode(value, { stream: true });
  }
}
