/** Bytes as base64, for stores and links that take only text. */

export function textOf(bytes: Uint8Array): string {
  let chars = '';
  // A call takes only so many arguments.
  for (let at = 0; at < bytes.length; at += 8_192) {
    chars += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + 8_192));
  }
  return btoa(chars);
}

/** Undefined if the text is not base64. */
export function bytesOf(text: string): Uint8Array<ArrayBuffer> | undefined {
  let chars;
  try {
    chars = atob(text);
  } catch {
    return undefined;
  }
  const { length } = chars;
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at++) bytes[at] = chars.charCodeAt(at);
  return bytes;
}
