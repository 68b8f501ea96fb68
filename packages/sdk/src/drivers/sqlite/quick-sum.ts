/**
 * A checksum for engines without a JIT, such as React Native's. There each call of a built-in is
 * expensive, so the hashes of pages and files, which make several for each character, would freeze
 * the app for seconds. This one lets the platform encode the text, and adds up four bytes at a time
 * (Fletcher's checksum). It is a stored format.
 */

/** The sums of a block stay exact, so they reveal any change to up to three of its words. */
const BLOCK_WORDS = 256;
/** Primes that keep the totals exact, too. */
const [MODULUS, FACTOR] = [2 ** 40 - 87, 1_021];

export function quickSum(text: string): string {
  const encoded = new TextEncoder().encode(text);
  const bytes = encoded.byteOffset % 4 === 0 ? encoded : new Uint8Array(encoded);
  const words = new Int32Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 2);
  // The totals begin with the bytes that don't fill a word.
  let totals = [0, 0, 0].map((_, at) => bytes[words.byteLength + at] ?? 0);
  for (let at = 0; at < words.length; at += BLOCK_WORDS) {
    const sums = sumsOf(words, at, Math.min(at + BLOCK_WORDS, words.length));
    totals = totals.map((total, order) => (total * FACTOR + (sums[order] ?? 0)) % MODULUS);
  }
  return `${bytes.length} ${totals.join(' ')}`;
}

function sumsOf(words: Int32Array, from: number, to: number): number[] {
  let first = 0;
  let second = 0;
  let third = 0;
  // reason: `at` is below the length.
  for (let at = from; at < to; at++) third += second += first += words[at] as number;
  return [first, second, third];
}
