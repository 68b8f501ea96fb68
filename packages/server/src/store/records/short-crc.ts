/**
 * CRC-32 for short records, with the same result as zlib's. A call into zlib needs a view of the
 * bytes and costs more than the checksum of a hundred bytes does here. This reads four bytes at a
 * time (Kounavis and Berry 2005).
 */
import { crc32 } from 'node:zlib';

/** From this size on, zlib is faster. */
const NATIVE_BYTES_MIN = 256;

const TABLE = new Int32Array(1024);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  TABLE[byte] = crc;
}
const entry = (at: number): number => TABLE[at] ?? 0;
for (let at = 256; at < 1024; at++) {
  TABLE[at] = (entry(at - 256) >>> 8) ^ entry(entry(at - 256) & 255);
}

/** The checksum of the bytes from `from` up to `to`. `before` is that of the bytes before them. */
export function crcOf(bytes: Uint8Array, from: number, to: number, before: number): number {
  if (to - from >= NATIVE_BYTES_MIN) {
    return crc32(new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from), before);
  }
  let crc = ~before;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    crc ^= (bytes[at] ?? 0) | (bytes[at + 1] ?? 0) << 8 |
      (bytes[at + 2] ?? 0) << 16 | (bytes[at + 3] ?? 0) << 24;
    crc = entry(768 + (crc & 255)) ^ entry(512 + (crc >>> 8 & 255)) ^
      entry(256 + (crc >>> 16 & 255)) ^ entry(crc >>> 24);
  }
  for (; at < to; at++) crc = entry((crc ^ (bytes[at] ?? 0)) & 255) ^ (crc >>> 8);
  return ~crc >>> 0;
}
