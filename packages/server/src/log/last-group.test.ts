/**
 * The log writes its records in groups: all records that share one sync. If a record cannot be
 * read, there are two possible causes. Either it was only half written when the power failed, and
 * may be dropped, or it was complete and is damaged now. A later group proves that it had been
 * complete.
 *
 * After the last group there is no later one. So the log adds a mark, a small entry without
 * content. Without this mark, the log would take damage in its last records for a half-written
 * group, and a Paxos member would forget its promises.
 */
import { describe, expect, it } from 'vitest';
import { MARK_BYTES, bytesOf, readLink, recordBytes } from './wal/record.js';
import { SegmentLog } from './wal/segment-log.js';
import { MemorySegments } from './testing/memory-segments.js';
import { appendText, listenWal } from './testing/write-ahead-log-laws.js';
import type { WalHeard } from './testing/write-ahead-log-laws.js';

const limits = { segmentBytes: 64_000, payloadBytesMax: 200, inFlightBytesMax: 8_000 };
const NAME = 'log-0000000001';
const TEXT = 'acknowledged';

function run(disk: MemorySegments): { readonly log: SegmentLog; readonly heard: WalHeard } {
  const log = new SegmentLog(disk, limits);
  const heard = listenWal(log);
  while (disk.run());
  return { log, heard };
}

/** Returns a disk with two records, each synced alone and followed by its mark. */
function written(): MemorySegments {
  const disk = new MemorySegments();
  const { log } = run(disk);
  for (const text of ['before', TEXT]) {
    appendText(log, text);
    log.flushed(() => undefined);
    while (disk.run());
  }
  return disk;
}

const LAST = MARK_BYTES + recordBytes('before'.length) + MARK_BYTES;
/**
 * The offsets of all bytes in the last record that matter: 44 bytes of its header, and its text.
 */
const LAST_BYTES = Array.from({ length: 44 }, (_, i) => LAST + i)
  .concat(Array.from(TEXT, (_, i) => LAST + 48 + i));

function rot(disk: MemorySegments, at: number): void {
  const file = disk.files.get(NAME)?.durable;
  if (file === undefined) throw new Error('no segment');
  file[at] = (file[at] ?? 0) ^ 0x10;
}

/** Returns the offset of the text in the segment's last record. -1: the segment has no record. */
const spotOfLast = (segment: Uint8Array): number =>
  new TextDecoder('latin1').decode(segment).lastIndexOf('record ');

describe('the last group of records that was synced together', () => {
  it('begins at the offset that these tests use', () => {
    const bytes = written().files.get(NAME)?.durable ?? new Uint8Array();
    expect(readLink(bytesOf(bytes), LAST)).toMatchObject({ kind: 'record', index: 2 });
  });

  it('has a mark behind it when the process is killed, so any damage in it is noticed', () => {
    for (const at of LAST_BYTES) {
      const disk = written();
      disk.kill();
      // After the end of the process, the operating system writes everything to disk.
      disk.crash(() => true);
      rot(disk, at);
      expect(run(disk).heard.fatal?.code, `byte ${at}`).toBe('log-damaged');
    }
  });

  it('is followed by a new segment if its own has no room for a mark, so damage is noticed, too', () => {
    for (let more = 0; more < 20; more++) {
      const disk = new MemorySegments();
      const bounds = { ...limits, segmentBytes: 640 };
      const log = new SegmentLog(disk, bounds);
      listenWal(log);
      while (disk.run());
      for (let i = 0; i <= more; i++) {
        appendText(log, `record ${i} `.padEnd(30 + more * 8, '.'));
        log.flushed(() => undefined);
        while (disk.run());
      }
      disk.crash(() => true);
      const last = [...disk.files.values()].findLast(({ durable }) => spotOfLast(durable) > 0);
      const file = last?.durable ?? new Uint8Array();
      const spot = spotOfLast(file);
      file[spot] = (file[spot] ?? 0) ^ 1;
      const next = new SegmentLog(disk, bounds);
      const heard = listenWal(next);
      while (disk.run());
      expect(heard.fatal?.code, `${more + 1} records`).toBe('log-damaged');
    }
  });

  it('gets its mark without a further sync', () => {
    const disk = new MemorySegments();
    const { log } = run(disk);
    const before = disk.syncs;
    appendText(log, TEXT);
    log.flushed(() => undefined);
    while (disk.run());
    expect(disk.syncs - before).toBe(1);
  });

  it('survives a power failure, whichever part of the mark had reached the disk', () => {
    for (let kept = 0; kept <= MARK_BYTES / 8; kept++) {
      const disk = written();
      let piece = 0;
      disk.crash(() => piece++ < kept, 8);
      const { heard } = run(disk);
      expect(heard.fatal).toBeUndefined();
      expect([...heard.recovered?.values() ?? []]).toEqual(['before', TEXT]);
    }
  });

  it('is dropped as half written if it is damaged and its mark was lost', () => {
    const disk = written();
    disk.crash(() => false);
    rot(disk, LAST + 50);
    const { heard } = run(disk);
    expect([heard.fatal, ...heard.recovered?.values() ?? []]).toEqual([undefined, 'before']);
  });
});
