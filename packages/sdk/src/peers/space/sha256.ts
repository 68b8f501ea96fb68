/**
 * SHA-256 (FIPS 180-4). WebCrypto has it, too, but answers with a promise, and a machine cannot
 * wait for one.
 */

const PRIMES = Array.from({ length: 310 }, (_, i) => i + 2)
  .filter((number, at, all) => all.slice(0, at).every((less) => number % less !== 0));

/** The first 32 bits of the fraction of a root. Engines may round `Math.cbrt` differently. */
function rootBits(prime: number, degree: bigint): number {
  const scaled = BigInt(prime) << (32n * degree);
  let root = 0n;
  for (let bit = 1n << 36n; bit > 0n; bit >>= 1n) if ((root | bit) ** degree <= scaled) root |= bit;
  return Number(BigInt.asIntN(32, root));
}

const INITIAL = Int32Array.from(PRIMES.slice(0, 8), (prime) => rootBits(prime, 2n));
const ROUNDS = Int32Array.from(PRIMES, (prime) => rootBits(prime, 3n));
const words = new Int32Array(ROUNDS.length);
const BLOCK_UNITS = 32;

/** The hash of the text in UTF-16, big-endian, as 64 hex digits. */
export function sha256(text: string): string {
  const state = INITIAL.slice();
  const { length } = text;
  const unitAt = (at: number): number =>
    (at < length ? text.charCodeAt(at) : Number(at === length) << 15);
  // After the text come a one bit, zeros, and the number of its bits in four units.
  const end = Math.ceil((length + 5) / BLOCK_UNITS) * BLOCK_UNITS;
  for (let from = 0; from < end; from += BLOCK_UNITS) {
    for (let i = 0; i < 16; i++) words[i] = (unitAt(from + 2 * i) << 16) | unitAt(from + 2 * i + 1);
    if (from + BLOCK_UNITS === end) words.set([length >>> 28, length << 4], 14);
    compress(state);
  }
  return Array.from(state, (word) => (word >>> 0).toString(16).padStart(8, '0')).join('');
}

const rotated = (word: number, by: number): number => (word >>> by) | (word << (32 - by));
const at = (array: Int32Array, index: number): number => array[index] ?? 0;

/** Mixes the block in the first 16 `words` into the state. */
function compress(state: Int32Array): void {
  for (let i = 16; i < words.length; i++) {
    const x = at(words, i - 15);
    const y = at(words, i - 2);
    words[i] = at(words, i - 16) + (rotated(x, 7) ^ rotated(x, 18) ^ (x >>> 3))
      + at(words, i - 7) + (rotated(y, 17) ^ rotated(y, 19) ^ (y >>> 10));
  }
  let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = state;
  for (let i = 0; i < words.length; i++) {
    const first = h + (rotated(e, 6) ^ rotated(e, 11) ^ rotated(e, 25)) + ((e & f) ^ (~e & g))
      + at(ROUNDS, i) + at(words, i);
    const second = (rotated(a, 2) ^ rotated(a, 13) ^ rotated(a, 22))
      + ((a & b) ^ (a & c) ^ (b & c));
    h = g;
    g = f;
    f = e;
    e = (d + first) | 0;
    d = c;
    c = b;
    b = a;
    a = (first + second) | 0;
  }
  [a, b, c, d, e, f, g, h].forEach((word, i) => { state[i] = at(state, i) + word; });
}
