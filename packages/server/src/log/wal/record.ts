/**
 * The format of the write-ahead log, and how a reader distinguishes the end of the log from damage.
 *
 * After a crash, any part of what was written since the last completed sync may be on disk: half a
 * record, a later record without an earlier one, or old bytes from an earlier use of the file. So
 * the entries form a chain, and are called links. Each link contains the checksum of the one
 * before. A link that does not continue the chain does not belong to the log. There are two sorts:
 * a record contains bytes of the caller, and a mark is a note of the log itself.
 *
 * A link that cannot be read is normally the end of the log: it was only half written at a crash.
 * But if it had been complete on disk, it is damage, and the links after it must not be thrown
 * away. To prove that, each link also contains `durable`, the number of the last link that was on
 * disk when this one was written. Alagappan et al., "Protocol-Aware Recovery", FAST'18 §3.
 *
 * A mark is written at the start of each file, at each start of the server, before old files are
 * deleted, and when the server stops. Another one follows the last records if nothing else is
 * waiting, without a sync of its own. An end mark says that the log continues in the next file, so
 * that the loss of that file is noticed.
 */
import { crc32 } from './crc32.js';

/**
 * The first four bytes of each link: "OXL" and the number of the layout, in little-endian order.
 */
const MAGIC = 0x324c584f;
/** "OXL" alone. All layouts begin with these letters. */
const MAGIC_STEM = 0x004c584f;
export const HEADER_BYTES = 48;

const kinds = { record: 1, mark: 2, end: 3 } as const;
export type LinkKind = keyof typeof kinds;
const KIND_NAMES: readonly (LinkKind | undefined)[] = [undefined, 'record', 'mark', 'end'];

/**
 * The offsets of the fields in the header of a link. Counters are float64: exact up to 2^53, and
 * readable with one instruction.
 */
const at = { kind: 4, length: 8, previous: 12, link: 16, index: 24, durable: 32, crc: 40 } as const;

/** A position in the chain. */
export interface ChainPlace {
  /** The number of records and marks so far. */
  readonly link: number;
  /** The number of records so far. */
  readonly index: number;
  /** The checksum of the last link. */
  readonly crc: number;
}

export const CHAIN_START: ChainPlace = { link: 0, index: 0, crc: 0 };

/**
 * The growing end of a chain. It is changed in place, because thousands of records are written per
 * second.
 */
export interface ChainEnd {
  link: number;
  index: number;
  crc: number;
  // The last link that is on disk. It is never above `link`.
  durable: number;
}

export interface ChainLink extends ChainPlace {
  readonly kind: LinkKind;
  /** The checksum of the link before this one in the chain. */
  readonly previous: number;
  // The last link that was on disk when this one was written. It is always below `link`.
  readonly durable: number;
  /** The bytes of a record. For a mark, see `keptFrom`. */
  readonly payload: Uint8Array;
  /** The offset of this link in its file. */
  readonly offset: number;
  /** The offset of the next link. */
  readonly end: number;
}

/** The bytes of a file, with a view that reads numbers from them. */
export interface Bytes {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

export const bytesOf = (bytes: Uint8Array): Bytes => ({
  bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength),
});

/**
 * How many bytes a link (a record or a mark) takes in the file. Each link starts at a multiple of
 * eight.
 */
export const recordBytes = (payloadBytes: number): number =>
  (HEADER_BYTES + payloadBytes + 7) & ~7;

/** The payload of a mark is the index of the first record that is still needed. */
const MARK_PAYLOAD_BYTES = 8;
export const MARK_BYTES = recordBytes(MARK_PAYLOAD_BYTES);

/** Step 1 of writing a link: sets the fields that are known before it is written to disk. */
export function draftLink(view: DataView, offset: number, kind: LinkKind, length: number): void {
  view.setUint32(offset, MAGIC, true);
  view.setUint32(offset + at.kind, kinds[kind], true);
  view.setUint32(offset + at.length, length, true);
}

/**
 * Step 1 for a mark, whose content is known already. Records before `keepFrom` are no longer
 * needed.
 */
export function draftMark(
  view: DataView, offset: number, kind: 'mark' | 'end', keepFrom: number,
): void {
  draftLink(view, offset, kind, MARK_PAYLOAD_BYTES);
  view.setFloat64(offset + HEADER_BYTES, keepFrom, true);
}

/** How many bytes the drafted link at `offset` takes. */
export const draftBytes = (view: DataView, offset: number): number =>
  recordBytes(view.getUint32(offset + at.length, true));

/**
 * Step 2 of writing a link: makes the draft at `offset` the next link of the chain, and returns the
 * offset after it. This happens right before the link is written to disk, so that `durable` is up
 * to date. An older value would prove less.
 */
export function sealLink({ bytes, view }: Bytes, offset: number, chain: ChainEnd): number {
  const length = view.getUint32(offset + at.length, true);
  chain.link += 1;
  if (view.getUint32(offset + at.kind, true) === kinds.record) chain.index += 1;
  view.setUint32(offset + at.previous, chain.crc, true);
  view.setFloat64(offset + at.link, chain.link, true);
  view.setFloat64(offset + at.index, chain.index, true);
  view.setFloat64(offset + at.durable, chain.durable, true);
  chain.crc = checksum(bytes, offset, length);
  // The word after the checksum is padding. It is set to zero, because the buffer has been used
  // before.
  view.setUint32(offset + at.crc, chain.crc, true);
  view.setUint32(offset + at.crc + 4, 0, true);
  const end = offset + recordBytes(length);
  bytes.fill(0, offset + HEADER_BYTES + length, end);
  return end;
}

/**
 * Returns the link at `offset` if it is complete and its checksum is right. It does not check
 * whether the link continues a chain.
 */
export function readLink({ bytes, view }: Bytes, offset: number): ChainLink | undefined {
  if (offset + HEADER_BYTES > view.byteLength || view.getUint32(offset, true) !== MAGIC) {
    return undefined;
  }
  const kind = KIND_NAMES[view.getUint32(offset + at.kind, true)];
  const length = view.getUint32(offset + at.length, true);
  if (kind === undefined) return undefined;
  // Check the length before using it, because garbage may contain any number up to four gigabytes.
  if (length > view.byteLength - offset - HEADER_BYTES) return undefined;
  if (kind !== 'record' && length !== MARK_PAYLOAD_BYTES) return undefined;
  const crc = checksum(bytes, offset, length);
  if (crc !== view.getUint32(offset + at.crc, true)) return undefined;
  return {
    kind,
    link: view.getFloat64(offset + at.link, true),
    index: view.getFloat64(offset + at.index, true),
    durable: view.getFloat64(offset + at.durable, true),
    previous: view.getUint32(offset + at.previous, true),
    crc,
    payload: bytes.subarray(offset + HEADER_BYTES, offset + HEADER_BYTES + length),
    offset,
    end: offset + recordBytes(length),
  };
}

/**
 * The first offset from `from` on at which a link may begin, or one at which no link fits any more.
 * It has a tight loop of its own, because the unused end of a file has millions of offsets.
 */
export function nextPossibleLink({ view }: Bytes, from: number): number {
  const last = view.byteLength - HEADER_BYTES;
  let offset = from;
  while (offset <= last && view.getUint32(offset, true) !== MAGIC) offset += 8;
  return offset;
}

/**
 * Reads the content of a mark: the index of the first record that was still needed when the mark
 * was written.
 */
export const keptFrom = ({ payload }: ChainLink): number =>
  bytesOf(payload).view.getFloat64(0, true);

/** Whether `link` directly follows `before`. */
export const continues = (before: ChainPlace, link: ChainLink): boolean =>
  link.previous === before.crc &&
  link.link === before.link + 1 &&
  link.index === before.index + (link.kind === 'record' ? 1 : 0);

/**
 * Whether the bytes begin like a log that another version of this program has written. Damage can
 * change the number of the layout too. But the checksum covers that number: if the first mark is
 * valid with this layout's number, it was written in this layout.
 */
export function isOtherLayout(bytes: Uint8Array): boolean {
  if (bytes.length < 4) return false;
  const magic = bytesOf(bytes).view.getUint32(0, true);
  const number = String.fromCharCode(magic >>> 24);
  if (magic === MAGIC || (magic & 0xffffff) !== MAGIC_STEM || !/\d/.test(number)) return false;
  const mark = bytesOf(Uint8Array.from(bytes.subarray(0, MARK_BYTES)));
  mark.view.setUint32(0, MAGIC, true);
  return readLink(mark, 0) === undefined;
}

function checksum(bytes: Uint8Array, offset: number, length: number): number {
  const head = crc32(bytes.subarray(offset, offset + at.crc));
  const payload = offset + HEADER_BYTES;
  return crc32(bytes.subarray(payload, payload + length), head);
}
