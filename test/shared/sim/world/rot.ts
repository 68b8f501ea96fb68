/**
 * Finds out whether a byte on a server's disk belongs to a record of its log. If such a byte is
 * damaged, the server must notice it.
 */
import { HEADER_BYTES, type ChainPlace } from '../../../../packages/server/src/log/wal/record.js';
import { scanSegment } from '../../../../packages/server/src/log/wal/scan.js';

/** The header of a record has this many unused bytes, which no checksum covers. */
const FILLING_BYTES = 4;

/**
 * True if byte `at` of the file `name` belongs to a record of the log. `files` begins with the
 * oldest file.
 */
export function isOfLog(
  files: readonly (readonly [name: string, bytes: Uint8Array])[], name: string, at: number,
): boolean {
  let last: ChainPlace | undefined;
  for (const [each, bytes] of files) {
    const scan = scanSegment(bytes, last);
    const isHit = scan.links.some(({ offset, payload }) => {
      const from = offset + HEADER_BYTES;
      const isInHead = at >= offset && at < from - FILLING_BYTES;
      return isInHead || (at >= from && at < from + payload.length);
    });
    if (each === name) return isHit;
    if (scan.links.length === 0) return false;
    last = scan.last;
  }
  return false;
}
