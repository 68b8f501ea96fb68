/**
 * The rows of a page in memory, one on each line. They stay UTF-8 where possible, because decoding
 * every page takes much of a start, and a single emoji doubles the size of a page's string.
 */
import { fromUtf8 } from '../../protocol/data/encodings.js';

export type Lines = string | Uint8Array;

const LINE_BREAK = 0x0a;

/** The positions are those of `lineStarts`. */
export function textOf(lines: Lines, from?: number, to?: number): string {
  if (typeof lines === 'string') return lines.slice(from, to);
  return fromUtf8(lines.subarray(from, to));
}

export function lineStarts(lines: Lines): number[] {
  const starts: number[] = [];
  let at = 0;
  do {
    starts.push(at);
    at = 1 + (typeof lines === 'string' ? lines.indexOf('\n', at) : lines.indexOf(LINE_BREAK, at));
  } while (at > 0);
  return starts;
}
