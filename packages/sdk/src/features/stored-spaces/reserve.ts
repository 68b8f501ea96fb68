/**
 * Filler that occupies a part of the browser's quota while spaces are downloaded, and is deleted
 * when a write finds no room. Chrome reports 10 GiB as free however full it is, so only a write
 * shows whether there is room. The pieces are large because LevelDB keeps such values in files,
 * whose room returns at once, while it keeps deleted small ones until it next compacts.
 */
import type { Done, KeyRange, Store } from '../../drivers/storage/storage.js';
import { succeeded } from '../../drivers/storage/store-queue.js';
import { seededRandom } from '../../replica/primitives/seeded-random.js';

/** The record in `meta` has the number of pieces. No key of a space begins with a zero. */
const KEY = '\u0000reserve';
export const RESERVE: KeyRange = { from: KEY, to: `${KEY}\u0001` };

export const PIECE_BYTES = 1e6;

export function countPieces(store: Store, done: Done<number>): void {
  store.read('meta', RESERVE, (read) =>
    done(read.ok ? succeeded(Number(read.value[0]?.[1]) || 0) : read));
}

/** `number` is one more than the pieces that the store has. */
export function addPiece(store: Store, number: number, done: Done<void>): void {
  store.write([
    { kind: 'put', collection: 'pages', key: `${KEY}\u0000${number}`, value: noise(number) },
    { kind: 'put', collection: 'meta', key: KEY, value: String(number) },
  ], done);
}

/** Browsers compress what they store, so the text is random. */
function noise(seed: number): string {
  const random = seededRandom(seed);
  const parts: string[] = [];
  const codes = new Array<number>(1_000);
  while (parts.length * codes.length < PIECE_BYTES) {
    for (let i = 0; i < codes.length; i++) codes[i] = 32 + Math.floor(random() * 95);
    parts.push(String.fromCharCode(...codes));
  }
  return parts.join('');
}
