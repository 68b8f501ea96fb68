/**
 * One bound for many caches. Each open space has its own cache of what its readers share, and a
 * limit for each would grow with the number of spaces. When the room is full, the oldest values are
 * deleted from their caches.
 */

/** A value's place in the room's list, which goes from the oldest value to the newest. */
interface Place {
  readonly bytes: number;
  /** Deletes the value from its cache. */
  readonly evict: () => void;
  older: Place | undefined;
  newer: Place | undefined;
}

/** The memory for a `Place`, and for the value's entry in its cache. */
const PLACE_BYTES = 256;

export class CacheRoom {
  readonly #bytesMax: number;
  #bytes = 0;
  #oldest: Place | undefined;
  #newest: Place | undefined;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The newest value stays even if it is too large. */
  take(bytes: number, evict: () => void): Place {
    this.#bytes += PLACE_BYTES + bytes;
    while (this.#bytes > this.#bytesMax && this.#oldest !== undefined) this.#oldest.evict();
    const place = { bytes: PLACE_BYTES + bytes, evict, older: this.#newest, newer: undefined };
    if (this.#newest === undefined) this.#oldest = place;
    else this.#newest.newer = place;
    return this.#newest = place;
  }

  free({ bytes, older, newer }: Place): void {
    this.#bytes -= bytes;
    if (older === undefined) this.#oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
  }
}

export class Cache<Key, Value> {
  readonly #room: CacheRoom;
  readonly #held = new Map<Key, { readonly value: Value; readonly place: Place }>();

  constructor(room: CacheRoom) {
    this.#room = room;
  }

  get(key: Key): Value | undefined {
    return this.#held.get(key)?.value;
  }

  /** `bytes` is all the memory that the key and the value may keep alive. */
  put(key: Key, value: Value, bytes: number): void {
    this.delete(key);
    const place = this.#room.take(bytes, () => this.delete(key));
    this.#held.set(key, { value, place });
  }

  delete(key: Key): void {
    const held = this.#held.get(key);
    if (held === undefined) return;
    this.#held.delete(key);
    this.#room.free(held.place);
  }

  clear(): void {
    for (const key of this.#held.keys()) this.delete(key);
  }
}
