/**
 * Reads the bytes of one segment, which is a file of the write-ahead log. Finds out which of them
 * belong to the log, and whether the rest may be overwritten.
 *
 * The log is a chain of links. A link is a record or a mark, and contains the checksum of the link
 * before it (record.ts).
 */
import { CHAIN_START, bytesOf, continues, nextPossibleLink, readLink } from './record.js';
import type { Bytes, ChainLink, ChainPlace } from './record.js';

export interface SegmentScan {
  readonly links: readonly ChainLink[];
  /**
   * True if the link at `offset` had been on disk, and cannot be read now. False: the bytes there
   * may be overwritten. They were only half written, or come from an earlier use of the file.
   */
  readonly isDamaged: boolean;
  /** The end of the last good link. */
  readonly offset: number;
  /**
   * The position in the chain after the last good link. Undefined if not even the first link of the
   * oldest segment can be read.
   */
  readonly last: ChainPlace | undefined;
}

/**
 * `before` is the position in the chain at the end of the previous segment. It is undefined for the
 * oldest segment, whose first mark says where the log begins. So a log whose old segments were
 * deleted is never taken for an empty one.
 */
export function scanSegment(file: Uint8Array, before: ChainPlace | undefined): SegmentScan {
  const segment = bytesOf(file);
  const links: ChainLink[] = [];
  let last = before;
  let offset = 0;
  for (;;) {
    const link = readLink(segment, offset);
    if (link === undefined) break;
    if (last === undefined ? link.kind !== 'mark' : !continues(last, link)) break;
    links.push(link);
    last = link;
    offset = link.end;
    // The log continues in the next segment. What follows here is from an earlier use of the file.
    if (link.kind === 'end') break;
  }
  return { links, last, offset, isDamaged: proves(segment, offset, last) };
}

/**
 * Whether a valid link in the file proves that the link after `last` had been on disk. Links from
 * an earlier use of the file never prove it, because they were written when the chain was shorter.
 * If no link could be read before (`last` is undefined), any valid link is a proof, because the
 * first mark is synced before anything else is written.
 */
export const provesDurable = (file: Uint8Array, last: ChainPlace | undefined): boolean =>
  proves(bytesOf(file), 0, last);

function proves(segment: Bytes, offset: number, last: ChainPlace | undefined): boolean {
  const missing = (last ?? CHAIN_START).link + 1;
  for (let at = offset; at < segment.bytes.length; ) {
    const link = readLink(segment, at);
    if (link !== undefined && (last === undefined || link.durable >= missing)) return true;
    at = link?.end ?? nextPossibleLink(segment, at + 8);
  }
  return false;
}
