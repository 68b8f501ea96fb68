/**
 * Lets a lookup skip most pages of a large table. Beside each order, a page stores a short hash,
 * its *mark*, for each value of the index's first field. As with a Bloom filter, a page without the
 * mark cannot have the value, while one with it may.
 */
import type { Range } from '../../model/index.js';
import { afterPrefix } from '../../model/values/key.js';
import type { KeyText } from '../../protocol/index.js';

/** Names the marks among a page's orders. If `markOf` ever changes, this name must change too. */
export const marksName = (order: string): string => `#${order}`;

export const marksOf = (indexKeys: readonly KeyText[]): string =>
  Array.from(new Set(indexKeys.map(firstPart)), markOf).join('');

/** Returns undefined if the range can contain several values of the first field. */
export function markOfRange({ from, to }: Range): string | undefined {
  const part = firstPart(from);
  return to === undefined || to > afterPrefix(part) ? undefined : markOf(part);
}

const firstPart = (indexKey: KeyText): KeyText => indexKey.slice(0, indexKey.indexOf('\0') >>> 0);

function markOf(part: KeyText): string {
  let hash = 0x811c9dc5;
  for (let i = 0; i < part.length; i++) hash = Math.imul(hash ^ part.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) >>> 0;
  // These 57 chars need no escape in JSON.
  return String.fromCharCode(35 + hash % 57, 35 + (hash >>> 8) % 57, 35 + (hash >>> 16) % 57);
}
