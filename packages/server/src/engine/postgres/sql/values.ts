/**
 * Values as the statements take them. Arrays are in PostgreSQL's binary form, because escaping them
 * as text would take most of a node's time for a batch. `pg` sends a `Buffer` as it is.
 */
import { hash } from 'node:crypto';
import type { KeyText } from '@oxbow/sdk/internal';

const KEY_BYTES_MAX = 1024;
const KEY_HEAD_BYTES = 992;

/**
 * A `KeyText` may have U+0000, which `text` refuses, but never a surrogate. An index refuses long
 * keys, so their end is replaced by a hash. The result is longer than any key that is kept whole.
 */
export function keyBytes(key: KeyText): Buffer {
  const bytes = Buffer.from(key);
  if (bytes.length <= KEY_BYTES_MAX) return bytes;
  const digest = hash('sha256', bytes, 'buffer');
  return Buffer.concat([bytes.subarray(0, KEY_HEAD_BYTES), Buffer.alloc(1), digest]);
}

const TYPE = { bool: 16, bytea: 17, bigint: 20, text: 25 } as const;
const HEADER_BYTES = 20;
const LENGTH_BYTES = 4;

/** For `$1::text[]`. */
export const textArray = (texts: readonly (string | null)[]): Buffer =>
  array(TYPE.text, texts, (text) => Buffer.byteLength(text), (text, to, at) => to.write(text, at));

/** For `$1::bytea[]`. */
export const byteaArray = (all: readonly Buffer[]): Buffer =>
  array(TYPE.bytea, all, (bytes) => bytes.length, (bytes, to, at) => bytes.copy(to, at));

/** For `$1::bigint[]`. */
export const bigintArray = (numbers: readonly number[]): Buffer =>
  array(TYPE.bigint, numbers, () => 8, (number, to, at) =>
    to.writeBigInt64BE(BigInt(number), at) - at);

/** For `$1::bool[]`. */
export const boolArray = (flags: readonly boolean[]): Buffer =>
  array(TYPE.bool, flags, () => 1, (flag, to, at) => to.writeUInt8(Number(flag), at) - at);

/** See `array_recv` in PostgreSQL. `write` returns how many bytes it has written. */
function array<T>(
  type: number, items: readonly (T | null)[], size: (item: T) => number,
  write: (item: T, to: Buffer, at: number) => number,
): Buffer {
  let bytes = HEADER_BYTES;
  for (const item of items) bytes += LENGTH_BYTES + (item === null ? 0 : size(item));
  const buffer = Buffer.allocUnsafe(bytes);
  const [dimensions, hasNull, firstIndex] = [1, Number(items.includes(null)), 1];
  let at = 0;
  for (const word of [dimensions, hasNull, type, items.length, firstIndex]) {
    at = buffer.writeInt32BE(word, at);
  }
  for (const item of items) {
    const length = item === null ? -1 : write(item, buffer, at + LENGTH_BYTES);
    at = buffer.writeInt32BE(length, at) + Math.max(length, 0);
  }
  return buffer;
}
