/**
 * Encodes the records that a member of a Paxos group writes to disk, and decodes them. All groups
 * of a server share one write-ahead log, so each record contains the number of its group.
 */
import { unreachable } from '@oxbow/sdk/internal';
import type { PaxosRecord } from '../data/record.js';
import { FieldReader } from './field-reader.js';
import { FieldSizer, FieldWriter } from './fields.js';
import { PartReader, PartWriter } from './parts.js';

/** Increase this number if you change the format in a way that older servers would misread. */
const VERSION = 1;
const KINDS = ['joined', 'promised', 'accepted', 'chosen', 'trimmed'] as const;

/** The kind of the last record of a group that this node has left. Members never see it. */
const LEFT = 0xff;
const LEFT_BYTES = 6;

export interface GroupRecord {
  readonly group: number;
  readonly record: PaxosRecord;
}

const sizer = new FieldSizer();
const sizing = new PartWriter(sizer);
const writer = new FieldWriter();
const writing = new PartWriter(writer);

/** Returns how many bytes `writeRecord` will write for this record. */
export function recordSize(record: PaxosRecord): number {
  sizer.size = 0;
  put(sizing, 0, record);
  return sizer.size;
}

export function writeRecord(
  target: Uint8Array, offset: number, group: number, record: PaxosRecord,
): void {
  writer.moveTo(target, offset);
  put(writing, group, record);
}

/** Reads only the number of the group. Errors: `log-unreadable`. */
export const groupOfRecord = (bytes: Uint8Array): number =>
  readGroup(new FieldReader(bytes, 'log-unreadable'));

/**
 * The record that a node writes when it is no longer a member of a group. The group's earlier
 * records must not be read again. Some of them may be deleted already, so the member would have
 * forgotten votes.
 */
export function leftRecord(group: number): Uint8Array {
  const record = new Uint8Array(LEFT_BYTES);
  writer.moveTo(record, 0);
  writer.u8(VERSION);
  writer.u32(group);
  writer.u8(LEFT);
  return record;
}

export const isLeftRecord = (bytes: Uint8Array): boolean =>
  bytes.length === LEFT_BYTES && bytes[0] === VERSION && bytes[LEFT_BYTES - 1] === LEFT;

function readGroup(fields: FieldReader): number {
  const version = fields.u8();
  if (version !== VERSION) {
    fields.fail(`the record has version ${version}, this program knows ${VERSION}`);
  }
  return fields.u32();
}

/**
 * The payloads in the result are views of `bytes`, not copies. Errors: `log-unreadable` if the
 * bytes are invalid.
 */
export function readRecord(bytes: Uint8Array): GroupRecord {
  const fields = new FieldReader(bytes, 'log-unreadable');
  const group = readGroup(fields);
  const record = read(new PartReader(fields));
  fields.end();
  return { group, record };
}

function put(parts: PartWriter, group: number, record: PaxosRecord): void {
  const { fields } = parts;
  parts.restart();
  fields.u8(VERSION);
  fields.u32(group);
  fields.u8(KINDS.indexOf(record.kind));
  switch (record.kind) {
    case 'joined':
      fields.text(record.cluster);
      fields.text(record.self);
      return parts.base(record.base);
    case 'promised':
      return parts.ballot(record.ballot);
    case 'accepted':
      parts.ballot(record.ballot);
      fields.number(record.slot);
      return parts.value(record.value);
    case 'chosen':
      return fields.number(record.upTo);
    case 'trimmed':
      return parts.base(record.base);
    default:
      unreachable(record);
  }
}

function read(parts: PartReader): PaxosRecord {
  const { fields } = parts;
  const kind = KINDS[fields.u8()] ?? fields.fail('no such kind of record');
  switch (kind) {
    case 'joined':
      return { kind, cluster: fields.text(), self: parts.memberId(), base: parts.base() };
    case 'promised':
      return { kind, ballot: parts.ballot() };
    case 'accepted':
      return { kind, ballot: parts.ballot(), slot: fields.number(), value: parts.value() };
    case 'chosen':
      return { kind, upTo: fields.number() };
    case 'trimmed':
      return { kind, base: parts.base() };
  }
}
