/**
 * A hash table that finds a row by its key. It holds those rows of one table of the app that
 * waiting updates have written. A `Map` would be slower: it compares the text of each key that it
 * passes, and with thousands of rows each text is far away in memory. Here the hashes are next to
 * each other (open addressing, linear probing), and mostly only the text of the right key is
 * compared.
 */
import { explain } from '../../protocol/data/explain.js';
import { invariant } from '../../protocol/index.js';
import type { KeyText } from '../../protocol/index.js';
import { hashOf } from '../primitives/key-hash.js';
import type { TentativeRow } from './version.js';

/** The first length of the list of slots. The length is always a power of two. */
const SLOTS_LENGTH_MIN = 128;

export class RowTable {
  size = 0;
  /**
   * Each slot is two numbers: the index of a row in `#rows`, and the hash of its key. Index 0 marks
   * a free slot. At least half of the slots are free, so every search ends.
   */
  #slots = new Int32Array(SLOTS_LENGTH_MIN);
  /**
   * The rows in the order in which they were added. Undefined at index 0, and where a row was
   * deleted.
   */
  #rows: (TentativeRow | undefined)[] = [undefined];

  get(key: KeyText): TentativeRow | undefined {
    return this.#rows[this.#placeOf(key)];
  }

  add(row: TentativeRow): void {
    if (4 * this.#rows.length > this.#slots.length) this.#makeRoom();
    const slot = this.#find(row.key);
    invariant(this.#slots[slot] === 0, explain('a key has one tentative row'));
    this.#slots[slot] = this.#rows.push(row) - 1;
    this.#slots[slot + 1] = hashOf(row.key);
    this.size += 1;
  }

  delete({ key }: TentativeRow): void {
    const place = this.#placeOf(key);
    invariant(place > 0, explain('a row that is deleted is in the table'));
    this.#rows[place] = undefined;
    this.size -= 1;
  }

  values(): TentativeRow[] {
    return this.#rows.filter((row) => row !== undefined);
  }

  #placeOf(key: KeyText): number {
    return this.#slots[this.#find(key)] ?? 0;
  }

  /** The slot of that key, or the free slot where it would be. */
  #find(key: KeyText): number {
    const slots = this.#slots;
    const hash = hashOf(key);
    for (let slot = 2 * hash; ; slot += 2) {
      slot &= slots.length - 1;
      const place = slots[slot] ?? 0;
      if (place === 0 || (slots[slot + 1] === hash && this.#rows[place]?.key === key)) return slot;
    }
  }

  /** Builds new lists with room for more rows, and without the deleted ones. */
  #makeRoom(): void {
    const rows = this.values();
    let length = SLOTS_LENGTH_MIN;
    while (length < 16 * rows.length) length *= 2;
    this.#slots = new Int32Array(length);
    this.#rows = [undefined];
    this.size = 0;
    for (const row of rows) this.add(row);
  }
}
