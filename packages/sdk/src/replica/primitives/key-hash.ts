/** A number to compare instead of a key, whose text may be far away in memory. */
import type { KeyText } from '../../protocol/index.js';

/**
 * FNV-1a. The high bits are mixed into the low ones, because keys that count up would otherwise
 * collide. The result has 30 bits, so that every engine stores it without an allocation.
 */
export function hashOf(key: KeyText): number {
  let hash = 0;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  return (hash ^ (hash >>> 15)) & 0x3fff_ffff;
}
