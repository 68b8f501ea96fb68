/**
 * The write-ahead log in files of equal size, called segments. It uses group commit: all records
 * that are appended during a sync share the next sync. There is no timer. Such a group is one write
 * and one sync in one segment, so after a crash only the last group is uncertain. A failed write or
 * sync stops the log for good, because nobody knows what is on the disk after it.
 *
 * Besides the records, the log contains marks, which are notes of its own. Both are called links,
 * because they form a chain (record.ts).
 *
 * Further reading: Gray and Reuter, "Transaction Processing", 1993, §9 (group commit); Rebello et
 * al., "Can Applications Recover from fsync Failures?", ATC'20.
 */
import { OxbowError, invariant } from '@oxbow/sdk/internal';
import type { SegmentDirectory } from './append-file.js';
import { failed } from './log-errors.js';
import {
  HEADER_BYTES, MARK_BYTES, bytesOf, draftLink, draftMark, recordBytes, sealLink,
} from './record.js';
import type { ChainEnd } from './record.js';
import { recoverLog } from './recovery.js';
import type { RecoveredLog } from './recovery.js';
import { SegmentRow } from './segment-row.js';
import type { PayloadWriter, WriteAheadLog, WriteAheadLogEvents } from './write-ahead-log.js';
import { WriteBuffer } from './write-buffer.js';

export interface SegmentLogLimits {
  /** The size of a segment file, which is allocated in advance. */
  readonly segmentBytes: number;
  readonly payloadBytesMax: number;
  /** How many appended bytes may wait for the disk. Beyond it `append` throws `log-full`. */
  readonly inFlightBytesMax: number;
}

const MI = 1024 * 1024;

export const segmentLogLimits: SegmentLogLimits = {
  segmentBytes: 32 * MI,
  payloadBytesMax: 13 * MI,
  inFlightBytesMax: 256 * MI,
};

/** The bytes of the two marks that each segment contains: one at its start and one at its end. */
const SEGMENT_OVERHEAD = 2 * MARK_BYTES;
const BUFFER_BYTES = 256 * 1024;

interface Waiter {
  /** `done` is called when this many links (records and marks) are on disk. */
  readonly links: number;
  readonly done: () => void;
}

interface Renewal {
  readonly begun: () => void;
  readonly done: (error?: Error) => void;
}

type Phase = 'new' | 'recovering' | 'running' | 'stopping' | 'stopped' | 'failed';

export class SegmentLog implements WriteAheadLog {
  readonly #limits: SegmentLogLimits;
  readonly #segments: SegmentRow;
  readonly #buffer: WriteBuffer;
  readonly #markMemory = bytesOf(new Uint8Array(MARK_BYTES));
  readonly #fits = (bytes: number): boolean => this.#segments.hasRoom(bytes);
  #phase: Phase = 'new';
  #events: WriteAheadLogEvents | undefined;
  #stopped: (() => void) | undefined;
  /** The position after the last written link. */
  readonly #chain: ChainEnd = { link: 0, index: 0, crc: 0, durable: 0 };
  /** The index of the last appended record. */
  #lastIndex = 0;
  // How many links this process has appended, written and synced. Marks that are written without
  // the buffer are not counted.
  #draftedLinks = 0;
  #writtenLinks = 0;
  #durableLinks = 0;
  #inFlightBytes = 0;
  /**
   * A flush must go on until this many links are on disk, because callers of `flushed` wait for
   * them.
   */
  #wantedLinks = 0;
  #waiters: Waiter[] = [];
  /** True during a write and its sync. */
  #isFlushing = false;
  /**
   * Records before this index are no longer needed. This holds only when everything that was
   * appended before the call of `trim` is on disk.
   */
  #keepFrom = 1;
  /** The marks that are written now say that records before this index are not needed. */
  #markedFrom = 1;
  /**
   * True while a mark with the new `#keepFrom` is being written. Old segments are deleted after
   * that.
   */
  #isReleasing = false;
  /** Calls of `renew` that wait for the end of the present write. */
  #renewals: Renewal[] = [];
  readonly #later: ((task: () => void) => void) | undefined;
  #isFlushPlanned = false;

  /**
   * `later` runs a task at the end of the turn. Give it if several groups share the log. Otherwise
   * the first group would begin a sync without the records of the others.
   */
  constructor(
    directory: SegmentDirectory, limits: SegmentLogLimits = segmentLogLimits,
    later?: (task: () => void) => void,
  ) {
    this.#later = later;
    invariant(
      recordBytes(limits.payloadBytesMax) + SEGMENT_OVERHEAD <= limits.segmentBytes,
      'a segment holds its marks and the largest record',
    );
    invariant(limits.inFlightBytesMax >= limits.payloadBytesMax, 'the largest payload fits');
    this.#limits = limits;
    this.#buffer = new WriteBuffer(Math.min(BUFFER_BYTES, limits.segmentBytes));
    this.#segments = new SegmentRow(directory, limits.segmentBytes, (error) => this.#fail(error));
  }

  get inFlightBytes(): number {
    return this.#inFlightBytes;
  }

  start(events: WriteAheadLogEvents): void {
    invariant(this.#phase === 'new', 'a log starts once');
    this.#phase = 'recovering';
    this.#events = events;
    recoverLog(this.#segments.directory, (log, error) => {
      if (this.#phase !== 'recovering') return;
      if (log === undefined) return this.#fail(error ?? new OxbowError('invariant', 'No log'));
      this.#resume(log);
    });
  }

  append(payloadBytes: number, write: PayloadWriter): number {
    this.#mustTake(payloadBytes);
    const offset = this.#buffer.reserve(payloadBytes);
    const { bytes, view } = this.#buffer.memory;
    draftLink(view, offset, 'record', payloadBytes);
    write(bytes, offset + HEADER_BYTES);
    this.#drafted(payloadBytes);
    this.#lastIndex += 1;
    return this.#lastIndex;
  }

  flushed(done: () => void): void {
    if (this.#phase !== 'running' && this.#phase !== 'stopping') return;
    // If callers are waiting, this one must come after them, even if everything is already on disk.
    const isNext = this.#waiters.length === 0;
    if (isNext && this.#durableLinks === this.#draftedLinks) return done();
    this.#waiters.push({ links: this.#draftedLinks, done });
    this.#wantedLinks = this.#draftedLinks;
    if (this.#later === undefined) return this.#maybeFlush();
    if (this.#isFlushPlanned || this.#isFlushing) return;
    this.#isFlushPlanned = true;
    this.#later(() => {
      this.#isFlushPlanned = false;
      this.#maybeFlush();
    });
  }

  trim(index: number): void {
    if (this.#phase !== 'running' || index <= this.#keepFrom) return;
    invariant(index <= this.#lastIndex + 1, 'what is trimmed was appended');
    this.#keepFrom = index;
    this.#maybeRelease();
  }

  renew(begun: () => void, done: (error?: Error) => void): void {
    // The records that still wait in memory belong in the old file, so they are written first.
    this.flushed(() => {
      this.#renewals.push({ begun, done });
      this.#maybeFlush();
    });
  }

  /**
   * Writes everything that is waiting, and then a mark. With this mark, the next start can tell
   * damaged last records from half-written ones.
   */
  stop(done: () => void): void {
    if (this.#phase !== 'running') {
      if (this.#phase !== 'failed') this.#phase = 'stopped';
      this.#segments.close();
      return done();
    }
    this.#phase = 'stopping';
    this.#stopped = done;
    this.#maybeFlush();
  }

  #drafted(payloadBytes: number): void {
    this.#draftedLinks += 1;
    this.#inFlightBytes += recordBytes(payloadBytes);
  }

  #mustTake(payloadBytes: number): void {
    if (this.#phase !== 'running') {
      throw new OxbowError('log-failed', 'The log takes no records now: it is starting, has stopped or has failed.');
    }
    const { payloadBytesMax, inFlightBytesMax } = this.#limits;
    if (payloadBytes > payloadBytesMax) {
      throw new OxbowError(
        'payload-too-large', `A record of ${payloadBytes} bytes exceeds ${payloadBytesMax}.`,
      );
    }
    if (this.#inFlightBytes > 0 && this.#inFlightBytes + payloadBytes > inFlightBytesMax) {
      throw new OxbowError('log-full', 'Too much waits for the disk: append again once it is flushed.');
    }
  }

  /**
   * Writes a mark after the last good record. Half-written records may follow there, and after this
   * mark they can no longer be taken for a part of the log. The exception is a lost mark with the
   * very same bytes. The whole links behind it can then return at a later start, as if their write
   * had finished late, which does no harm because they continue the same log.
   *
   * The records are reported only after a sync, because a killed process may have written some that
   * never reached the disk.
   */
  #resume(log: RecoveredLog): void {
    const { link, index, crc } = log.last;
    Object.assign(this.#chain, { link, index, crc, durable: 0 });
    this.#lastIndex = index;
    this.#keepFrom = log.keepFrom;
    this.#markedFrom = log.keepFrom;
    this.#segments.resume(log, () => {
      this.#chain.durable = link;
      this.#withRoom(MARK_BYTES, () => this.#writeMark('mark', () => {
        this.#phase = 'running';
        this.#segments.release(log.keepFrom);
        this.#events?.onRecovered(log.records);
      }));
    });
  }

  #maybeFlush(): void {
    if (this.#isFlushing || (this.#phase !== 'running' && this.#phase !== 'stopping')) return;
    if (this.#phase === 'running' && this.#renewals.length > 0) return this.#renew();
    if (this.#wantedLinks <= this.#durableLinks && this.#phase === 'running') return;
    if (this.#buffer.isEmpty) {
      if (this.#phase === 'stopping') this.#leave();
      return;
    }
    this.#isFlushing = true;
    this.#withRoom(this.#buffer.firstBytes(), () => this.#flush());
  }

  /**
   * Goes on in the next segment if the present one is full. The old segment gets its end mark when
   * the new file exists. From then on, the loss of the new file is noticed. Each of the two marks
   * gets a sync of its own, because later links prove that it was readable.
   */
  #withRoom(bytes: number, then: () => void): void {
    if (this.#segments.hasRoom(bytes)) return then();
    this.#rotate(then);
  }

  #rotate(then: () => void): void {
    this.#segments.readyNext(() => this.#writeMark('end', () => {
      this.#segments.rotate();
      this.#writeMark('mark', then);
    }));
  }

  /** Begins one new file for all waiting renewals. */
  #renew(): void {
    const renewals = this.#renewals;
    this.#renewals = [];
    const end = (): void => {
      this.#isFlushing = false;
      this.#maybeFlush();
    };
    this.#isFlushing = true;
    this.#segments.retire((error) => {
      if (error !== undefined) {
        end();
        for (const { done } of renewals) done(error);
        return;
      }
      this.#rotate(() => {
        end();
        for (const { begun } of renewals) begun();
      });
    }, () => {
      for (const { done } of renewals) done();
    });
  }

  /** Writes all waiting links for which the segment has room. */
  #flush(): void {
    invariant(this.#durableLinks === this.#writtenLinks, 'only one write awaits its sync');
    const { bytes, links } = this.#buffer.take(this.#chain, this.#fits);
    this.#writtenLinks += links;
    invariant(this.#writtenLinks <= this.#draftedLinks, 'only drafted links are written');
    invariant(this.#chain.index <= this.#lastIndex, 'only appended records are written');
    const size = bytes.length;
    const upTo = this.#writtenLinks;
    this.#writeAndSync(bytes, () => {
      this.#durableLinks = upTo;
      this.#inFlightBytes -= size;
      this.#isFlushing = false;
      // Start the next write first, so that the disk works while the waiters are called.
      this.#maybeFlush();
      this.#tell();
      this.#maybeProve();
    });
  }

  /**
   * Writes a mark after the last records if nothing else is waiting. It proves that these records
   * had been on disk, so that later damage in them is noticed. The mark costs a write but no sync.
   * It survives the end of the process at once, and a power failure as soon as the system has
   * written it to disk.
   */
  #maybeProve(): void {
    if (this.#phase !== 'running' || this.#isFlushing) return;
    if (this.#segments.hasRoom(MARK_BYTES)) return this.#segments.leave(this.#sealedMark('mark'));
    // The segment is full. Its end mark also proves that the last group had been on disk.
    this.#isFlushing = true;
    this.#withRoom(MARK_BYTES, () => {
      this.#isFlushing = false;
      this.#maybeFlush();
    });
  }

  #tell(): void {
    for (;;) {
      const [next] = this.#waiters;
      if (next === undefined || next.links > this.#durableLinks) return;
      this.#waiters.shift();
      next.done();
    }
  }

  /**
   * Deletes segments only after a mark on disk says so. Otherwise a lost segment would look like a
   * deleted one.
   */
  #maybeRelease(): void {
    if (this.#isReleasing || !this.#segments.wouldRelease(this.#keepFrom)) return;
    this.#isReleasing = true;
    const keepFrom = this.#keepFrom;
    const offset = this.#buffer.reserve(MARK_BYTES - HEADER_BYTES);
    draftMark(this.#buffer.memory.view, offset, 'mark', keepFrom);
    this.#drafted(MARK_BYTES - HEADER_BYTES);
    this.flushed(() => {
      this.#isReleasing = false;
      this.#markedFrom = keepFrom;
      this.#segments.release(keepFrom);
      this.#maybeRelease();
    });
  }

  #writeMark(kind: 'mark' | 'end', then: () => void): void {
    this.#writeAndSync(this.#sealedMark(kind), then);
  }

  /** Creates the next link of the chain. Its bytes are valid until the next call. */
  #sealedMark(kind: 'mark' | 'end'): Uint8Array {
    invariant(this.#markedFrom <= this.#keepFrom, 'a mark gives up only records that are trimmed');
    draftMark(this.#markMemory.view, 0, kind, this.#markedFrom);
    sealLink(this.#markMemory, 0, this.#chain);
    return this.#markMemory.bytes;
  }

  #writeAndSync(bytes: Uint8Array, then: () => void): void {
    const { link, index } = this.#chain;
    this.#segments.append(bytes, index, () => {
      if (this.#phase === 'failed' || this.#phase === 'stopped') return;
      this.#chain.durable = link;
      then();
    });
  }

  #leave(): void {
    this.#isFlushing = true;
    this.#withRoom(MARK_BYTES, () => {
      this.#writeMark('mark', () => {
        this.#phase = 'stopped';
        this.#segments.close();
        this.#stopped?.();
      });
    });
  }

  #fail(cause: Error): void {
    if (this.#phase === 'failed' || this.#phase === 'stopped') return;
    const wasStopping = this.#phase === 'stopping';
    this.#phase = 'failed';
    this.#waiters = [];
    this.#segments.close();
    this.#events?.onFatal(failed(cause));
    if (wasStopping) this.#stopped?.();
  }
}
