/**
 * Reads the binary frames of a server. Each is the text of one frame, compressed with deflate in
 * the format of zlib (RFC 1950). A server sends them only if the hello names `DEFLATE`.
 */
import * as limits from '../../protocol/data/limits.js';

/** Throws or rejects if the data is damaged, or gives more than `limits.frameBytesMax` bytes. */
export type Inflate = (data: ArrayBuffer) => string | Promise<string>;

/** Undefined in an old browser, and in React Native without a polyfill. */
export const streamInflate = (): Inflate | undefined =>
  (typeof DecompressionStream === 'function' ? inflate : undefined);

async function inflate(data: ArrayBuffer): Promise<string> {
  // Not through a `Blob`: React Native, where an app may add these streams, makes none from bytes.
  const reader = new ReadableStream({
    start(source) {
      source.enqueue(new Uint8Array(data));
      source.close();
    },
  }).pipeThrough<Uint8Array>(new DecompressionStream('deflate')).getReader();
  const decoder = new TextDecoder('utf-8', { fatal: true });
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
