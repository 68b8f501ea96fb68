/** Names a row of any space by a small number, because an update may have to name thousands. */
import type { KeyText } from '../../protocol/index.js';

/** FNV-1a, with a shift that also carries the high bits down, and the length as a separator. */
function mixed(hash: number, text: string): number {
  for (let i = 0; i <= text.length; i++) {
    hash = Math.imul(hash ^ (i < text.length ? text.charCodeAt(i) : i), 0x01000193);
    hash ^= hash >>> 15;
  }
  return hash;
}

const HASHES_PER_TABLE = 2 ** 31;

/** Updates and the server store these numbers, so they must never change. */
export function rowHash(space: string, table: string, key: KeyText): number {
  const ofTable = mixed(mixed(0x811c9dc5, space), table);
  return (ofTable >>> 16) * HASHES_PER_TABLE + (mixed(ofTable, key) >>> 1);
}

/** It is the same for all rows of one table in one space. */
export const tableOfHash = (row: number): number => Math.floor(row / HASHES_PER_TABLE);

/** A list may have thousands of hashes, and as many edits may ask about it. */
const sets = new WeakMap<readonly unknown[], ReadonlySet<unknown>>();

/** The list must not change afterwards. */
export function hasHash(list: readonly unknown[] | undefined, hash: number): boolean {
  if (list === undefined || list.length < 32) return list?.includes(hash) === true;
  const set = sets.get(list) ?? new Set(list);
  sets.set(list, set);
  return set.has(hash);
}
