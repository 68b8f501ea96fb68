/**
 * Chooses the patterns with which a device watches its spaces on a server that knows no lists. A
 * watch for each space would be too many, and one for `*` would make the server list far too much.
 */
import type { SpaceId } from '../../../protocol/index.js';

export const PREFIXES_MAX = 8;
/** A pattern with its `*` is no longer than a name. */
const PREFIX_CHARS_MAX = 127;

/**
 * Returns a few prefixes, of which exactly one fits each name. Where it can, it takes the first
 * part of each name, such as `page/` or `{site-7}`, because new names will probably share it.
 */
export function prefixesOf(names: Iterable<SpaceId>): string[] {
  const firstParts = new Set([...names].map((name) => /^[^/}]*[/}]?/.exec(name)?.[0] ?? name));
  const sorted = [...firstParts].sort();
  for (let chars = PREFIX_CHARS_MAX; ; chars--) {
    const prefixes: string[] = [];
    for (const part of sorted) {
      const last = prefixes.at(-1);
      if (last === undefined || !part.startsWith(last)) prefixes.push(part.slice(0, chars));
      if (prefixes.length > PREFIXES_MAX) break;
    }
    if (prefixes.length <= PREFIXES_MAX) return prefixes;
  }
}
