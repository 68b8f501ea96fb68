/**
 * The random numbers of the simulation, which all come from one seed. The generator is
 * xoshiro128**, seeded by splitmix32 (Blackman and Vigna, 2018). Each purpose gets its own stream
 * of numbers by `fork`. So if one purpose draws one more number, the others still get the same
 * ones.
 */

function splitmix32(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x9e3779b9) >>> 0;
    let mixed = state ^ (state >>> 16);
    mixed = Math.imul(mixed, 0x21f0aaad);
    mixed ^= mixed >>> 15;
    mixed = Math.imul(mixed, 0x735a2d97);
    return (mixed ^ (mixed >>> 15)) >>> 0;
  };
}

const rotl = (value: number, by: number): number => ((value << by) | (value >>> (32 - by))) >>> 0;

function hashText(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return hash >>> 0;
}

export class Random {
  readonly #seed: number;
  #a: number;
  #b: number;
  #c: number;
  #d: number;

  constructor(seed: number) {
    const next = splitmix32(seed);
    this.#seed = seed >>> 0;
    this.#a = next();
    this.#b = next();
    this.#c = next();
    this.#d = next();
  }

  /**
   * Returns another stream of random numbers. It depends only on the seed of this one and on the
   * name.
   */
  fork(name: string): Random {
    return new Random((this.#seed ^ hashText(name)) >>> 0);
  }

  uint32(): number {
    const result = Math.imul(rotl(Math.imul(this.#b, 5) >>> 0, 7), 9) >>> 0;
    const t = (this.#b << 9) >>> 0;
    this.#c = (this.#c ^ this.#a) >>> 0;
    this.#d = (this.#d ^ this.#b) >>> 0;
    this.#b = (this.#b ^ this.#c) >>> 0;
    this.#a = (this.#a ^ this.#d) >>> 0;
    this.#c = (this.#c ^ t) >>> 0;
    this.#d = rotl(this.#d, 11);
    return result;
  }

  /** A random number from 0 up to, but not including, 1. */
  unit(): number {
    return this.uint32() / 0x1_0000_0000;
  }

  /** A random whole number from `from` up to, but not including, `to`. */
  int(from: number, to: number): number {
    return from + Math.floor(this.unit() * (to - from));
  }

  chance(probability: number): boolean {
    return this.unit() < probability;
  }

  /** A random number from the exponential distribution with this mean. */
  exponential(mean: number): number {
    return -Math.log(1 - this.unit()) * mean;
  }

  pick<T>(items: readonly T[]): T {
    const item = items[this.int(0, items.length)];
    if (item === undefined) throw new Error('pick needs a non-empty list');
    return item;
  }

  /** One of the values with this probability, and otherwise 0. */
  maybe(probability: number, ...values: readonly number[]): number {
    return this.chance(probability) ? this.pick(values) : 0;
  }

  /** A random text in the form of a UUID. */
  /** Of version 4. Ids of version 8 would look as if they were made from keys. */
  uuid(): string {
    const hex = Array.from({ length: 4 }, () => this.uint32().toString(16).padStart(8, '0')).join('');
    return [hex.slice(0, 8), hex.slice(8, 12), `4${hex.slice(13, 16)}`, hex.slice(16, 20), hex.slice(20)].join('-');
  }
}
