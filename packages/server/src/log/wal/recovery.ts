/**
 * Reads the write-ahead log at the start of the server: all records from the oldest file (segment)
 * to the end of the log. The operating system may show records that never reached the disk. So
 * segment-log.ts syncs the files before the server gets these records.
 *
 * The log also contains marks, which are notes of the log itself. Records and marks form a chain
 * (record.ts).
 */
import type { OxbowError } from '@oxbow/sdk/internal';
import type { SegmentDirectory } from './append-file.js';
import { damaged, lostSegment, otherLayout, unreadable } from './log-errors.js';
import { CHAIN_START, isOtherLayout, keptFrom } from './record.js';
import type { ChainLink, ChainPlace } from './record.js';
import { provesDurable, scanSegment } from './scan.js';
import type { SegmentScan } from './scan.js';
import type { WalRecord } from './write-ahead-log.js';

export interface RecoveredSegment {
  readonly number: number;
  readonly sizeBytes: number;
  /** The index of the last record in this segment or before it. */
  readonly lastIndex: number;
}

export interface RecoveredLog {
  readonly last: ChainPlace;
  /** The records that are still needed, in order. */
  readonly records: readonly WalRecord[];
  /** Records before this index are not needed. */
  readonly keepFrom: number;
  /** The oldest segment comes first. The log continues in the last one. Empty for a new log. */
  readonly segments: readonly RecoveredSegment[];
  /** The offset in the last segment at which the log continues. */
  readonly endOffset: number;
}

const PREFIX = 'log-';
export const segmentName = (number: number): string =>
  PREFIX + String(number).padStart(10, '0');

const segmentNumber = (name: string): number | undefined =>
  /^log-\d{10}$/.test(name) ? Number(name.slice(PREFIX.length)) : undefined;

export type Recovered = (log: RecoveredLog | undefined, error?: OxbowError) => void;

export function recoverLog(directory: SegmentDirectory, done: Recovered): void {
  directory.list((names, error) => {
    if (error) return done(undefined, unreadable('the log directory', error));
    const numbers = names.map(segmentNumber).filter((number) => number !== undefined);
    numbers.sort((a, b) => a - b);
    readNext(new ChainReader(), numbers.values());
  });

  function readNext(chain: ChainReader, rest: Iterator<number>): void {
    const next = rest.next();
    if (next.done) return finish(chain);
    const name = segmentName(next.value);
    directory.read(name, (bytes, error) => {
      const failure = error ? unreadable(name, error) : chain.add(next.value, bytes);
      if (failure) return done(undefined, failure);
      readNext(chain, rest);
    });
  }

  function finish(chain: ChainReader): void {
    const failure = chain.finish();
    return failure ? done(undefined, failure) : done(chain.recovered());
  }
}

/** Collects the records of all segments. The segments must be added in order. */
class ChainReader {
  #records: WalRecord[] = [];
  readonly #segments: RecoveredSegment[] = [];
  #last: ChainPlace | undefined;
  #endOffset = 0;
  /**
   * The index of the last record before the oldest segment. The segments with earlier records were
   * deleted.
   */
  #indexBefore = 0;
  #keepFrom = 1;
  /** The number of the next segment, if the last mark says that the log continues there. */
  #goesOnIn: number | undefined;
  /**
   * True if the log ended in an earlier segment. If a later segment then proves that more records
   * had been on disk, the log is damaged.
   */
  #hasEnded = false;
  /** The name of an earlier segment in which nothing could be read. */
  #unreadable: string | undefined;

  add(number: number, bytes: Uint8Array): OxbowError | undefined {
    const name = segmentName(number);
    if (isOtherLayout(bytes)) return otherLayout(name);
    if (this.#goesOnIn !== undefined && number !== this.#goesOnIn) {
      return lostSegment(`the log continues in '${segmentName(this.#goesOnIn)}'`);
    }
    if (this.#hasEnded) return provesDurable(bytes, this.#last) ? damaged(name, 0) : undefined;
    const scan = scanSegment(bytes, this.#last);
    if (scan.isDamaged) return damaged(name, scan.offset);
    if (scan.links.length > 0) {
      if (this.#unreadable !== undefined) return damaged(this.#unreadable, 0);
      this.#take(number, bytes.length, scan);
      return undefined;
    }
    if (this.#goesOnIn === number) this.#goOn(number, bytes.length);
    this.#hasEnded = this.#last !== undefined;
    this.#unreadable ??= name;
    return undefined;
  }

  #take(number: number, sizeBytes: number, { links, last, offset }: SegmentScan): void {
    if (this.#last === undefined) this.#indexBefore = links[0]?.index ?? 0;
    for (const link of links) this.#takeLink(link);
    this.#last = last;
    this.#goOn(number, sizeBytes);
    this.#endOffset = offset;
    if (links.at(-1)?.kind === 'end') this.#goesOnIn = number + 1;
  }

  #takeLink(link: ChainLink): void {
    if (link.kind === 'record') this.#records.push({ index: link.index, payload: link.payload });
    else this.#keepFrom = Math.max(this.#keepFrom, keptFrom(link));
  }

  #goOn(number: number, sizeBytes: number): void {
    this.#segments.push({ number, sizeBytes, lastIndex: this.#last?.index ?? 0 });
    this.#endOffset = 0;
    this.#goesOnIn = undefined;
  }

  finish(): OxbowError | undefined {
    if (this.#goesOnIn !== undefined) {
      return lostSegment(`the log continues in '${segmentName(this.#goesOnIn)}'`);
    }
    if (this.#indexBefore >= this.#keepFrom) {
      return lostSegment(`records ${this.#keepFrom} to ${this.#indexBefore} are needed but missing`);
    }
    return undefined;
  }

  recovered(): RecoveredLog {
    return {
      last: this.#last ?? CHAIN_START,
      records: this.#records.filter(({ index }) => index >= this.#keepFrom),
      keepFrom: this.#keepFrom,
      segments: this.#segments,
      endOffset: this.#endOffset,
    };
  }
}
