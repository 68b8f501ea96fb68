/**
 * The files of the write-ahead log, called segments. One is being written, the next one is prepared
 * in advance, and old ones are deleted, the oldest first. So the series never has a gap.
 *
 * If there is no next segment yet, an old one is renamed instead of deleted. Its disk space is
 * allocated already. To fill a new file with 32 MiB of zeros would delay the syncs of the present
 * segment. The old records in a renamed file do no harm: each record contains the checksum of the
 * one before, and theirs do not fit (record.ts).
 */
import { invariant } from '@oxbow/sdk/internal';
import type { SegmentDirectory, SegmentFile } from './append-file.js';
import { MARK_BYTES } from './record.js';
import { segmentName } from './recovery.js';
import type { RecoveredLog, RecoveredSegment } from './recovery.js';

interface OpenSegment {
  readonly number: number;
  readonly sizeBytes: number;
  readonly file: SegmentFile;
  offset: number;
  lastIndex: number;
  /**
   * True when a mark of the present log is on disk in this segment. Only then may earlier segments
   * be deleted.
   */
  isMarked: boolean;
}

export class SegmentRow {
  readonly directory: SegmentDirectory;
  readonly #segmentBytes: number;
  readonly #onFailure: (error: Error) => void;
  /** All segments before the current one, the oldest first. */
  #full: RecoveredSegment[] = [];
  #current: OpenSegment | undefined;
  #spare: OpenSegment | undefined;
  #isOpening = false;
  /**
   * True if the next segment could not be prepared, probably because the disk is full. The log
   * tries it once more when it needs the segment.
   */
  #isSpareLate = false;
  #isGivingUp = false;
  #isClosed = false;
  /** Records before this index are not needed, and a mark on disk says so. */
  #releasedFrom = 1;
  /** The callback of `readyNext`, until the next segment is ready. */
  #rotated: (() => void) | undefined;
  /** Segments up to this number are deleted, not reused. */
  #retiredUpTo = 0;
  /** Callbacks of `retire`, for the time when all segments up to `#retiredUpTo` are deleted. */
  #gone: (() => void)[] = [];
  /** The work of `retire`. It waits until no file is being created or deleted. */
  #retiring: (() => void) | undefined;

  constructor(
    directory: SegmentDirectory,
    segmentBytes: number,
    onFailure: (error: Error) => void,
  ) {
    this.directory = directory;
    this.#segmentBytes = segmentBytes;
    this.#onFailure = onFailure;
  }

  /**
   * Opens the last segment of a log from an earlier process, so that the next append continues
   * there. What that process wrote last may not be synced yet. So this is done first, because the
   * next append may go to another file.
   */
  resume(log: RecoveredLog, then: () => void): void {
    const tail = log.segments.at(-1) ?? { number: 1, sizeBytes: this.#segmentBytes };
    this.#full = log.segments.slice(0, -1);
    const former = this.#full.at(-1);
    const openTail = (): void => this.#mustOpen(tail.number, tail.sizeBytes, (opened) => {
      opened.offset = log.endOffset;
      opened.lastIndex = log.last.index;
      this.#current = opened;
      this.#sync(opened.file, then);
    });
    if (log.endOffset > 0 || former === undefined) return openTail();
    // The last link of the chain is the end mark in the previous segment.
    this.#mustOpen(former.number, former.sizeBytes, ({ file }) => this.#sync(file, () => {
      file.close();
      openTail();
    }));
  }

  /**
   * Lets all present segments be deleted as soon as their records are not needed. They are not
   * renamed and used again, so that no byte of them stays on disk. The prepared next segment may be
   * such a used file, so it is deleted at once, and `then` is called. `gone` is called when all
   * present segments are deleted.
   */
  retire(then: (error?: Error) => void, gone: () => void): void {
    invariant(this.#retiring === undefined, 'segments are retired one time after the other');
    this.#retiring = () => {
      this.#retiredUpTo = this.#current?.number ?? 0;
      this.#gone.push(gone);
      this.#spare?.file.close();
      this.#spare = undefined;
      this.#isOpening = true;
      this.directory.remove(segmentName(this.#nextNumber()), (error) => {
        this.#isOpening = false;
        if (!this.#isClosed) then(error);
      });
    };
    this.#maybeRetire();
  }

  #maybeRetire(): void {
    if (this.#isOpening || this.#isGivingUp || this.#isClosed) return;
    const retiring = this.#retiring;
    this.#retiring = undefined;
    retiring?.();
  }

  /** Whether the present segment has room for these bytes and for the mark that ends it. */
  hasRoom(bytes: number): boolean {
    const current = this.#current;
    return current !== undefined && current.offset + bytes + MARK_BYTES <= current.sizeBytes;
  }

  /** Writes and syncs the bytes, then calls `then`. After a failure, only `onFailure` is called. */
  append(bytes: Uint8Array, lastIndex: number, then: () => void): void {
    const current = this.#write(bytes);
    current.lastIndex = lastIndex;
    this.#sync(current.file, () => {
      current.isMarked = true;
      this.#maybeGiveUp();
      then();
    });
    if (current.offset * 2 > current.sizeBytes && !this.#isSpareLate) this.#prepareSpare();
  }

  /** Writes a mark without a sync of its own. It is on disk after the next sync at the latest. */
  leave(mark: Uint8Array): void {
    this.#write(mark);
  }

  /** Calls `then` when the next segment is ready. */
  readyNext(then: () => void): void {
    invariant(this.#rotated === undefined, 'one rotation at a time');
    if (this.#spare !== undefined) return then();
    this.#rotated = then;
    this.#prepareSpare();
  }

  /** Makes the next segment the current one. */
  rotate(): void {
    const [former, next] = [this.#current, this.#spare];
    invariant(former !== undefined && next !== undefined, 'a rotation has two segments');
    former.file.close();
    const { number, sizeBytes, lastIndex } = former;
    this.#full.push({ number, sizeBytes, lastIndex });
    next.lastIndex = lastIndex;
    this.#current = next;
    this.#spare = undefined;
    this.#isSpareLate = false;
  }

  /** Whether a segment could be deleted if records before `index` were not needed. */
  wouldRelease(index: number): boolean {
    const oldest = this.#full[0];
    return oldest !== undefined && oldest.lastIndex < index;
  }

  /**
   * Deletes segments that contain only records before `index`. A mark on disk must already say that
   * these are not needed.
   */
  release(index: number): void {
    this.#releasedFrom = Math.max(this.#releasedFrom, index);
    this.#maybeGiveUp();
  }

  close(): void {
    this.#isClosed = true;
    this.#current?.file.close();
    this.#spare?.file.close();
    this.#current = undefined;
    this.#spare = undefined;
  }

  #write(bytes: Uint8Array): OpenSegment {
    invariant(this.#rotated === undefined, 'nothing is written while a rotation waits');
    const current = this.#current;
    invariant(
      current !== undefined && current.offset + bytes.length <= current.sizeBytes,
      'appends go where room is',
    );
    current.file.write(current.offset, bytes);
    current.offset += bytes.length;
    return current;
  }

  #sync(file: SegmentFile, then: () => void): void {
    file.sync((error) => {
      if (this.#isClosed) return;
      if (error) this.#onFailure(error);
      else then();
    });
  }

  #prepareSpare(): void {
    if (this.#spare !== undefined || this.#isOpening) return;
    this.#isOpening = true;
    this.#open(this.#nextNumber(), this.#segmentBytes, (opened, error) => {
      this.#isOpening = false;
      this.#spare = opened;
      const rotated = this.#rotated;
      if (opened === undefined) {
        this.#isSpareLate = true;
        if (rotated !== undefined) this.#onFailure(error);
        else this.#maybeRetire();
        return;
      }
      this.#rotated = undefined;
      rotated?.();
      this.#maybeRetire();
    });
  }

  #open(
    number: number,
    sizeBytes: number,
    then: (...opened: [OpenSegment, undefined] | [undefined, Error]) => void,
  ): void {
    this.directory.open(segmentName(number), sizeBytes, (file, error) => {
      if (this.#isClosed) return file?.close();
      if (file === undefined) return then(undefined, error ?? new Error('the file was not opened'));
      const opened = { number, sizeBytes, file, offset: 0, lastIndex: 0, isMarked: false };
      then(opened, undefined);
    });
  }

  #mustOpen(number: number, sizeBytes: number, then: (opened: OpenSegment) => void): void {
    this.#open(number, sizeBytes, (opened, error) => {
      if (opened === undefined) this.#onFailure(error);
      else then(opened);
    });
  }

  #maybeGiveUp(): void {
    const oldest = this.#full[0];
    if (this.#isGivingUp || this.#isClosed || oldest === undefined) return;
    // Delete nothing before a mark in the current segment is on disk. Otherwise the log would look
    // empty after a crash.
    if (oldest.lastIndex >= this.#releasedFrom || !this.#current?.isMarked) return;
    this.#isGivingUp = true;
    const isSpareMissing = this.#spare === undefined && !this.#isOpening;
    const isOfUse = oldest.sizeBytes === this.#segmentBytes && oldest.number > this.#retiredUpTo;
    if (isSpareMissing && isOfUse) this.#recycle(oldest);
    else this.directory.remove(segmentName(oldest.number), (error) => this.#gaveUp(error));
  }

  #recycle(oldest: RecoveredSegment): void {
    const next = this.#nextNumber();
    this.#isOpening = true;
    this.directory.rename(segmentName(oldest.number), segmentName(next), (error) => {
      this.#isOpening = false;
      this.#gaveUp(error);
      // Opens the renamed file, or creates a new one if the renaming failed.
      if (!this.#isClosed) this.#prepareSpare();
    });
  }

  #gaveUp(error: Error | undefined): void {
    this.#isGivingUp = false;
    // A file that cannot be removed only takes room. The next trim tries again.
    if (error) return this.#maybeRetire();
    this.#full.shift();
    this.#maybeTellGone();
    this.#maybeGiveUp();
    this.#maybeRetire();
  }

  #maybeTellGone(): void {
    if (this.#gone.length === 0 || (this.#full[0]?.number ?? Infinity) <= this.#retiredUpTo) return;
    const gone = this.#gone;
    this.#gone = [];
    for (const tell of gone) tell();
  }

  #nextNumber(): number {
    return (this.#current?.number ?? 0) + 1;
  }
}
