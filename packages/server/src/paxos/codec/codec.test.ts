import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { OxbowError } from '@oxbow/sdk/internal';
import { runs } from '../../../../../test/chance.js';
import type { Ballot, MemberId } from '../data/ballot.js';
import type { Member } from '../data/configuration.js';
import type { PaxosMessage } from '../data/message.js';
import type { Base, PaxosRecord } from '../data/record.js';
import type { Value } from '../data/value.js';
import { baseFromText, baseToText, timestampIn } from './base-text.js';
import { decodeMessage, encodeMessage } from './message-codec.js';
import { readRecord, recordSize, writeRecord } from './record-codec.js';

const number = fc.oneof(fc.nat(20), fc.maxSafeNat());
const flag = fc.boolean();
const text = fc.string({ unit: 'binary', maxLength: 12 });
// reason: any text can be an id in a test.
const memberId = fc.oneof(fc.constantFrom('a.1', 'b.2'), text).map((id) => id as MemberId);
const ballot: fc.Arbitrary<Ballot> = fc.record({ round: fc.oneof(fc.nat(2), number), member: memberId });
const maybeBallot = fc.option(ballot, { nil: undefined });
const members: fc.Arbitrary<Member[]> = fc.array(
  fc.record({ id: memberId, name: text, peerAddress: text, clientUrl: text }), { maxLength: 4 },
);
const membership = fc.record({ voters: members, learners: members });
const configuration = fc.record({ number, fromSlot: number, voters: members, learners: members });
const base: fc.Arbitrary<Base> = fc.record({ slot: number, configuration, epoch: maybeBallot });
const value: fc.Arbitrary<Value> = fc.oneof(
  fc.record({ kind: fc.constant('command' as const), origin: ballot, payload: fc.uint8Array() }),
  fc.record({ kind: fc.constantFrom('begin' as const, 'no-op' as const), origin: ballot }),
  fc.record({ kind: fc.constant('stop' as const), origin: ballot, next: membership }),
);
const values = fc.array(value, { maxLength: 6 });
const accepted = fc.array(fc.record({ slot: number, ballot, value }), { maxLength: 6 });

const is = <K extends string>(kind: K): fc.Arbitrary<K> => fc.constant(kind);
const record: fc.Arbitrary<PaxosRecord> = fc.oneof(
  fc.record({ kind: is('joined'), cluster: text, self: memberId, base }),
  fc.record({ kind: is('promised'), ballot }),
  fc.record({ kind: is('accepted'), ballot, slot: number, value }),
  fc.record({ kind: is('chosen'), upTo: number }),
  fc.record({ kind: is('trimmed'), base }),
);
const chosenUpTo = number;
const messageKinds: { [K in PaxosMessage['kind']]: fc.Arbitrary<PaxosMessage> } = {
  'pre-prepare': fc.record({ kind: is('pre-prepare'), ballot, fromSlot: number }),
  'pre-promise': fc.record({ kind: is('pre-promise'), ballot, isGranted: flag, promised: maybeBallot }),
  prepare: fc.record({ kind: is('prepare'), ballot, fromSlot: number, isHandover: flag }),
  promise: fc.record({
    kind: is('promise'), ballot, part: number, isLast: flag, accepted, chosenUpTo, trimmedUpTo: number,
  }),
  refused: fc.record({ kind: is('refused'), ballot, promised: ballot }),
  accept: fc.record({ kind: is('accept'), ballot, firstSlot: number, values, chosenUpTo }),
  accepted: fc.record({ kind: is('accepted'), ballot, upTo: number, chosenUpTo }),
  heartbeat: fc.record({ kind: is('heartbeat'), ballot, round: number, chosenUpTo, lastSlot: number }),
  heard: fc.record({
    kind: is('heard'), ballot, round: number, upTo: number, chosenUpTo, canLead: flag,
  }),
  learn: fc.record({ kind: is('learn'), fromSlot: number }),
  chosen: fc.record({ kind: is('chosen'), firstSlot: number, values, chosenUpTo }),
  trimmed: fc.record({ kind: is('trimmed'), upTo: number }),
  'take-over': fc.record({ kind: is('take-over'), ballot }),
  removed: fc.record({ kind: is('removed'), configurationNumber: number }),
};
const message = fc.oneof(...Object.values(messageKinds));
const group = fc.oneof(fc.nat(3), fc.nat(0xffff_ffff));

function bytesOf(of: number, written: PaxosRecord): Uint8Array {
  const bytes = new Uint8Array(recordSize(written));
  writeRecord(bytes, 0, of, written);
  return bytes;
}

/** Returns the code of the error that `decode` throws, or undefined if it throws none. */
function codeOf(decode: () => unknown): string | undefined {
  try {
    decode();
    return undefined;
  } catch (error) {
    if (error instanceof OxbowError) return error.code;
    throw error;
  }
}

describe('records that a server writes to its log', () => {
  it('have the same content when they are read again', async () => {
    await fc.assert(fc.property(group, record, (of, written) => {
      expect(readRecord(bytesOf(of, written))).toEqual({ group: of, record: written });
    }));
  });

  it('are written only at the given position of the buffer', async () => {
    await fc.assert(fc.property(record, fc.nat(20), (written, offset) => {
      const size = recordSize(written);
      const target = new Uint8Array(offset + size + 20).fill(7);
      writeRecord(target, offset, 1, written);
      expect(target.subarray(offset, offset + size)).toEqual(bytesOf(1, written));
      target.fill(7, offset, offset + size);
      expect(target.every((byte) => byte === 7)).toBe(true);
    }));
  });

  it('take little more space than the data in them', () => {
    // reason: any text can be an id in a test.
    const origin = { round: 7, member: 'node-a.0123456789abcdef' as MemberId };
    const payload = new Uint8Array(1_000);
    const size = recordSize({
      kind: 'accepted', ballot: origin, slot: 5, value: { kind: 'command', origin, payload },
    });
    expect(size).toBeLessThan(1_060);
  });

  it('are refused with the error log-unreadable if the bytes are garbage', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      expect([undefined, 'log-unreadable']).toContain(codeOf(() => readRecord(bytes)));
    }), { numRuns: runs(2_000) });
  });
});

describe('the position at which the log continues after a copy of the tables, written as text', () => {
  it('has the same content when it is read again', async () => {
    await fc.assert(fc.property(base, (written) => {
      expect(baseFromText(baseToText(written))).toEqual(written);
      expect(timestampIn(baseToText(written))).toBe(0);
      expect(baseFromText(baseToText(written, 1_700_000_000_000_000))).toEqual(written);
      expect(timestampIn(baseToText(written, 1_700_000_000_000_000))).toBe(1_700_000_000_000_000);
    }));
  });

  it('is refused with the error bad-snapshot if the text is garbage', async () => {
    const text = fc.oneof(fc.string(), fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('hex')));
    await fc.assert(fc.property(text, (garbage) => {
      expect([undefined, 'bad-snapshot']).toContain(codeOf(() => baseFromText(garbage)));
    }));
  });
});

describe('messages between the servers of a group', () => {
  it('have the same content when they are read again', async () => {
    await fc.assert(fc.property(group, message, (of, sent) => {
      expect(decodeMessage(encodeMessage(of, sent))).toEqual({ group: of, message: sent });
    }), { numRuns: runs(1_000) });
  });

  it('are refused with the error bad-peer-message if the bytes are garbage', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      expect([undefined, 'bad-peer-message']).toContain(codeOf(() => decodeMessage(bytes)));
    }), { numRuns: runs(2_000) });
  });

  it('never crash the decoder if bytes were cut off, added or changed', async () => {
    await fc.assert(fc.property(message, fc.nat(), fc.nat(255), (sent, place, byte) => {
      const frame = encodeMessage(1, sent);
      const at = place % frame.length;
      expect(codeOf(() => decodeMessage(frame.subarray(0, at)))).toBe('bad-peer-message');
      const longer = Uint8Array.of(...frame, byte);
      expect(codeOf(() => decodeMessage(longer))).toBe('bad-peer-message');
      frame[at] = byte;
      expect([undefined, 'bad-peer-message']).toContain(codeOf(() => decodeMessage(frame)));
    }), { numRuns: runs(2_000) });
  });

  it('with another number in place of `canLead` mean that the sender can lead', () => {
    // reason: any text can be an id in a test.
    const origin = { round: 1, member: 'a.1' as MemberId };
    const heard = { kind: 'heard', ballot: origin, round: 1, upTo: 9, chosenUpTo: 9, canLead: true } as const;
    const frame = encodeMessage(1, heard);
    new DataView(frame.buffer).setFloat64(frame.length - 8, 7, true);
    expect(decodeMessage(frame).message).toEqual(heard);
  });

  it('with an unknown version are refused, and the error names the version', () => {
    const frame = encodeMessage(1, { kind: 'learn', fromSlot: 3 });
    frame[0] = 2;
    expect(() => decodeMessage(frame)).toThrow(/version 2, this program knows 1/);
  });

  it('do not make the decoder reserve memory for data that they only claim to contain', () => {
    const frame = encodeMessage(1, { kind: 'chosen', firstSlot: 1, chosenUpTo: 1, values: [] });
    new DataView(frame.buffer).setUint32(frame.length - 4, 0xffff_ffff, true);
    expect(() => decodeMessage(frame)).toThrow(/does not fit/);
  });

  it('are read without copying their data, but a small message does not keep a large buffer in memory', () => {
    // reason: any text can be an id in a test.
    const origin = { round: 1, member: 'a.1' as MemberId };
    const sent: PaxosMessage = {
      kind: 'accept', ballot: origin, firstSlot: 1, chosenUpTo: 0,
      values: [{ kind: 'command', origin, payload: new Uint8Array(500) }],
    };
    const frame = encodeMessage(1, sent);
    expect(payloadOf(frame).buffer).toBe(frame.buffer);
    const received = new Uint8Array(64 * 1024);
    received.set(frame, 100);
    expect(payloadOf(received.subarray(100, 100 + frame.length)).buffer.byteLength).toBe(frame.length);
  });
});

function payloadOf(frame: Uint8Array): Uint8Array {
  const { message } = decodeMessage(frame);
  const [first] = message.kind === 'accept' ? message.values : [];
  if (first?.kind !== 'command') throw new Error('no command');
  return first.payload;
}
