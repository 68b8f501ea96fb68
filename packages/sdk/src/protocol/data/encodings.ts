/** Bytes as text and back, for code that is compiled without the types of the DOM and Node. */

declare const TextDecoder: new () => { decode(bytes: Uint8Array): string };
declare const TextEncoder: new () => { encode(text: string): Uint8Array };

/** It is made at its first use, so that a runtime without one gets `platform-unsupported`. */
let decoder: InstanceType<typeof TextDecoder> | undefined;

export const toUtf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Bytes that aren't UTF-8 become U+FFFD. */
export const fromUtf8 = (bytes: Uint8Array): string =>
  (decoder ??= new TextDecoder()).decode(bytes);

/** Returns undefined if the text isn't in this encoding of `@scure/base`. */
export function bytesIn(
  encoding: { decode(text: string): Uint8Array }, text: string,
): Uint8Array<ArrayBuffer> | undefined {
  try {
    // reason: the library never returns shared memory.
    return encoding.decode(text) as Uint8Array<ArrayBuffer>;
  } catch {
    return undefined;
  }
}
