/**
 * The messages with which one server copies all data of another. They arrive in the order in which
 * they were sent. If the connection is lost, so are the messages on their way. `fetch` is the
 * number of the receiver's attempt, so that late messages of an earlier attempt can be ignored.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { FieldReader } from '../paxos/codec/field-reader.js';
import { FieldSizer, FieldWriter, type Fields } from '../paxos/codec/fields.js';
import { transferLimits } from './limits.js';

/** Where to continue after the connection was lost. */
export interface ResumePoint {
  /** The sender's name for its snapshot. The snapshot may have been deleted meanwhile. */
  readonly snapshot: string;
  readonly cursor: Uint8Array;
}

export type StateMessage =
  | {
      readonly kind: 'fetch';
      readonly fetch: number;
      readonly cluster: string;
      /** The data must include all log entries up to this one. Older data is useless. */
      readonly atLeast: number;
      readonly resume: ResumePoint | undefined;
    }
  | {
      readonly kind: 'head';
      readonly fetch: number;
      readonly snapshot: string;
      readonly slot: number;
      /**
       * Says where the log continues after this copy of the data (a `Base` of paxos/data/record.ts,
       * as text).
       */
      readonly base: string;
      readonly bytes: number;
      /**
       * True if the chunks continue where the receiver stopped. False if they start from the
       * beginning.
       */
      readonly isResumed: boolean;
    }
  | {
      readonly kind: 'chunk';
      readonly fetch: number;
      /** Numbers the chunks of each attempt, from 1 on. */
      readonly number: number;
      readonly bytes: Uint8Array;
      /** The CRC-32 checksum of `bytes`. */
      readonly checksum: number;
      /** The position after this chunk. Undefined if this is the last one. */
      readonly next: Uint8Array | undefined;
    }
  /** The sender sends this after the last chunk: the checksum of all data. */
  | { readonly kind: 'digest'; readonly fetch: number; readonly hex: string }
  /** The receiver has written all chunks up to number `upTo`, so the sender may send more. */
  | { readonly kind: 'written'; readonly fetch: number; readonly upTo: number }
  /** The sender sends this at regular intervals if it has nothing else to send. */
  | { readonly kind: 'alive'; readonly fetch: number }
  /** The sender cannot send its data, or not now. */
  | { readonly kind: 'refused'; readonly fetch: number; readonly code: RefusalCode }
  /** The receiver has all data, or has given up. */
  | { readonly kind: 'end'; readonly fetch: number };

/**
 * The name of a snapshot ends with this text if it also has the past of the rows
 * (`StateStore.exportState`). A receiver that wants the past asks to resume a snapshot of this
 * name. Programs that keep no past do not know such a snapshot, and send a usual one.
 */
export const WITH_PAST = '+past';

/** After `busy`, the receiver may try again later. In the other cases waiting does not help. */
export const refusalCodes = ['busy', 'other-cluster', 'outdated', 'damaged', 'failed'] as const;
export type RefusalCode = (typeof refusalCodes)[number];

const kinds = [
  'fetch', 'head', 'chunk', 'digest', 'written', 'alive', 'refused', 'end',
] as const satisfies readonly StateMessage['kind'][];

const PART_UNITS = 4_096;

export function encodeStateMessage(message: StateMessage): Uint8Array {
  const sizer = new FieldSizer();
  describe(message, sizer);
  const bytes = new Uint8Array(sizer.size);
  const writer = new FieldWriter();
  writer.moveTo(bytes, 0);
  describe(message, writer);
  return bytes;
}

/** Errors: `bad-message` if the message is invalid. */
export function decodeStateMessage(source: Uint8Array): StateMessage {
  const reader = new FieldReader(source, 'bad-message');
  const kind = kinds[reader.u8()];
  const fetch = reader.number();
  const message = read(kind, fetch, reader);
  reader.end();
  return message;
}

function describe(message: StateMessage, fields: Fields): void {
  fields.u8(kinds.indexOf(message.kind));
  fields.number(message.fetch);
  switch (message.kind) {
    case 'fetch':
      fields.text(message.cluster);
      fields.number(message.atLeast);
      fields.u8(message.resume === undefined ? 0 : 1);
      if (message.resume === undefined) return;
      fields.text(message.resume.snapshot);
      fields.bytes(message.resume.cursor);
      return;
    case 'head':
      fields.text(message.snapshot);
      fields.number(message.slot);
      describeLong(message.base, fields);
      fields.number(message.bytes);
      fields.u8(message.isResumed ? 1 : 0);
      return;
    case 'chunk':
      fields.number(message.number);
      fields.u32(message.checksum);
      fields.u8(message.next === undefined ? 0 : 1);
      if (message.next !== undefined) fields.bytes(message.next);
      fields.bytes(message.bytes);
      return;
    case 'digest': return fields.text(message.hex);
    case 'written': return fields.number(message.upTo);
    case 'refused': return fields.u8(refusalCodes.indexOf(message.code));
    case 'alive':
    case 'end': return;
  }
}

function read(
  kind: StateMessage['kind'] | undefined, fetch: number, reader: FieldReader,
): StateMessage {
  switch (kind) {
    case 'fetch': {
      const [cluster, atLeast] = [reader.text(), reader.number()];
      const resume = reader.flag()
        ? { snapshot: reader.text(), cursor: shortBytes(reader) } : undefined;
      return { kind, fetch, cluster, atLeast, resume };
    }
    case 'head': {
      const [snapshot, slot] = [reader.text(), reader.number()];
      const base = readLong(reader);
      return {
        kind, fetch, snapshot, slot, base, bytes: reader.number(), isResumed: reader.flag(),
      };
    }
    case 'chunk': {
      const [number, checksum] = [reader.number(), reader.u32()];
      const next = reader.flag() ? shortBytes(reader) : undefined;
      return { kind, fetch, number, checksum, next, bytes: chunkBytes(reader) };
    }
    case 'digest': return { kind, fetch, hex: reader.text() };
    case 'written': return { kind, fetch, upTo: reader.number() };
    case 'refused': return { kind, fetch, code: refusalCodes[reader.u8()] ?? reader.fail('no such code') };
    case 'alive':
    case 'end': return { kind, fetch };
    case undefined: return reader.fail('no such kind');
  }
}

function describeLong(text: string, fields: Fields): void {
  const parts = Math.ceil(text.length / PART_UNITS);
  fields.u32(parts);
  for (let at = 0; at < text.length; at += PART_UNITS) fields.text(text.slice(at, at + PART_UNITS));
}

function readLong(reader: FieldReader): string {
  const parts = reader.count();
  let text = '';
  for (let part = 0; part < parts; part++) {
    text += reader.text();
    if (text.length > transferLimits.baseCharsMax) reader.fail('the base is too long');
  }
  return text;
}

function shortBytes(reader: FieldReader): Uint8Array {
  const bytes = reader.bytes();
  return bytes.length <= transferLimits.cursorBytesMax ? bytes : reader.fail('a cursor is too long');
}

function chunkBytes(reader: FieldReader): Uint8Array {
  const bytes = reader.bytes();
  return bytes.length <= transferLimits.chunkBytesMax ? bytes : reader.fail('a chunk is too long');
}

/** Returns true if the error means that a message could not be read. Any other error is a bug. */
export const isBadMessage = (error: unknown): boolean =>
  error instanceof OxbowError && error.code === 'bad-message';
