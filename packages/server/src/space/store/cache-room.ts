/**
 * One bound for many caches. Each open space has its own map of what its readers share, and a limit
 * for each map would grow with the number of spaces. When the room is full, the oldest values are
 * deleted from their maps.
 */

interface Cached {
  readonly cache: Map<unknown, unknown>;
  readonly key: unknown;
  readonly value: unknown;
  readonly chars: number;
  newer?: Cached;
}

export class CacheRoom {
  readonly #charsMax: number;
  #chars = 0;
  #oldest: Cached | undefined;
  #newest: Cached | undefined;

  constructor(charsMax: number) {
    this.#charsMax = charsMax;
  }

  /** `chars` is the length of the value as text. The newest value stays even if it is too long. */
  put<Key, Value>(cache: Map<Key, Value>, key: Key, value: Value, chars: number): void {
    const added: Cached = { cache, key, value, chars };
    cache.set(key, value);
    if (this.#newest !== undefined) this.#newest.newer = added;
    this.#newest = added;
    this.#chars += chars;

    let oldest = this.#oldest ?? added;
    while (this.#chars > this.#charsMax && oldest.newer !== undefined) {
      if (oldest.cache.get(oldest.key) === oldest.value) oldest.cache.delete(oldest.key);
      this.#chars -= oldest.chars;
      oldest = oldest.newer;
    }
    this.#oldest = oldest;
  }
}
