import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeBatch } from '@oxbow/sdk/internal';
import { runs } from '../../../../test/chance.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { Configuration } from '../paxos/data/configuration.js';
import { checkLimits } from './limits.js';
import { decodeCheckMessage, encodeCheckMessage, isCheckFrame } from './state-check-message.js';
import { StateCheck, type CheckMessage } from './state-check.js';
import { decodeCheckEntry, encodeCheckEntry, isCheckEntry } from './check-entry.js';

const id = (name: string): MemberId => name as MemberId;
const member = (name: string) => ({ id: id(name), name, peerAddress: 'p', clientUrl: 'c' });
const [A, B, C, D] = ['a', 'b', 'c', 'd'].map(id) as [MemberId, MemberId, MemberId, MemberId];
const GOOD = 'a'.repeat(64);
const BAD = 'b'.repeat(64);
const WORSE = 'c'.repeat(64);
const SLOT = 7;

class Group {
  readonly said: string[] = [];
  readonly members = new Map<MemberId, StateCheck>();
  readonly leader: MemberId;
  now = 0;

  constructor(voters: readonly MemberId[], learners: readonly MemberId[] = [], leader = A) {
    this.leader = leader;
    const configuration: Configuration = {
      number: 0, fromSlot: 1, voters: voters.map(member), learners: learners.map(member),
    };
    for (const self of [...voters, ...learners]) {
      const check = new StateCheck({ self, limits: checkLimits }, {
        propose: () => this.said.push(`${self} proposes`),
        takeDigest: (slot) => this.said.push(`${self} takes ${slot}`),
        send: (to, message) => this.#deliver(self, to, message),
        diverged: (from) => this.said.push(`${self} replaces from ${from}`),
        log: (level, event, fields) => {
          if (level === 'error') this.said.push(`${self} ${event}${'member' in fields ? ` ${String(fields['member'])}` : ''}`);
        },
      });
      check.configured(configuration);
      check.led(leader, 0);
      this.members.set(self, check);
    }
  }

  at(self: MemberId): StateCheck {
    const check = this.members.get(self);
    if (check === undefined) throw new Error(`no member ${self}`);
    return check;
  }

  chosen(): void {
    for (const check of this.members.values()) check.chosen(SLOT, this.now);
    this.said.length = 0;
  }

  #deliver(from: MemberId, to: MemberId, message: CheckMessage): void {
    const frame = encodeCheckMessage(message);
    expect(isCheckFrame(frame)).toBe(true);
    this.members.get(to)?.received(from, decodeCheckMessage(frame), this.now);
  }
}

describe('a check that all servers of a cluster have the same data', () => {
  test('is started only by the leader, soon after its election and then from time to time', () => {
    const group = new Group([A, B, C]);
    const proposals: number[] = [];
    for (let now = 0; now <= 3 * checkLimits.everyMs; now += 1_000) {
      for (const check of group.members.values()) check.tick(now);
      if (group.said.length > 0) {
        expect(group.said.splice(0)).toEqual(['a proposes']);
        proposals.push(now);
      }
    }
    const { firstMs, everyMs } = checkLimits;
    expect(proposals).toEqual([firstMs, firstMs + everyMs, firstMs + 2 * everyMs]);
  });

  test('changes nothing if all checksums are equal', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    for (const self of [A, B, C]) group.at(self).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual([]);
    expect(group.at(A).isDisputed).toBe(false);
  });

  test('finds the server that differs from two others, and that server replaces its data', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    group.at(C).digested(SLOT, BAD, 0);
    group.at(A).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual([]);
    group.at(B).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual(['a state-diverged c', 'c state-diverged c', 'c replaces from a']);
  });

  test('also finds a server whose checksum arrives after the others were compared', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    for (const self of [A, B]) group.at(self).digested(SLOT, GOOD, 0);
    group.at(C).digested(SLOT, BAD, 0);
    expect(group.said).toEqual(['a state-diverged c', 'c state-diverged c', 'c replaces from a']);
  });

  test('can find that the data of the leader itself is wrong', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    group.at(A).digested(SLOT, BAD, 0);
    for (const self of [B, C]) group.at(self).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual(['a state-diverged a', 'a replaces from b']);
  });

  test('counts unreadable data as wrong, and ignores the checksums of members without a vote', () => {
    const group = new Group([A, B, C], [D]);
    group.chosen();
    group.at(D).digested(SLOT, BAD, 0);
    group.at(C).digested(SLOT, undefined, 0);
    group.at(A).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual([]);
    group.at(B).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual([
      'a state-diverged d', 'd state-diverged d', 'd replaces from a',
      'a state-diverged c', 'c state-diverged c', 'c replaces from a',
    ]);
  });

  test('raises an alarm if no majority agrees, and replaces no data', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    group.at(A).digested(SLOT, GOOD, 0);
    group.at(B).digested(SLOT, BAD, 0);
    expect(group.said).toEqual([]);
    group.at(C).digested(SLOT, WORSE, 0);
    expect(group.said).toEqual(['a state-disputed']);
    expect(group.at(A).isDisputed).toBe(true);
  });

  test('does not wait for a server that is down, and reports if the other two differ', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    group.at(A).digested(SLOT, GOOD, 0);
    group.at(B).digested(SLOT, BAD, 0);
    group.at(A).tick(checkLimits.answerMs);
    expect(group.said).toEqual(['a state-disputed']);
    const alone = new Group([A, B, C]);
    alone.chosen();
    alone.at(A).digested(SLOT, GOOD, 0);
    alone.at(A).tick(checkLimits.answerMs);
    expect(alone.said).toEqual([]);
  });

  test('goes on reporting the difference until a majority agrees, even if one of the two servers is down', () => {
    const group = new Group([A, B]);
    group.chosen();
    group.at(A).digested(SLOT, GOOD, 0);
    group.at(B).digested(SLOT, BAD, 0);
    group.chosen();
    group.at(A).digested(SLOT, GOOD, 0);
    group.at(A).tick(checkLimits.answerMs);
    expect(group.at(A).isDisputed).toBe(true);
    group.chosen();
    for (const self of [A, B]) group.at(self).digested(SLOT, GOOD, 0);
    expect(group.at(A).isDisputed).toBe(false);
  });

  test('ignores servers that have replaced their data since, unknown servers, and earlier checks', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    group.at(C).digested(SLOT, BAD, 0);
    group.at(C).replaced();
    for (const self of [A, B]) group.at(self).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual(['a state-diverged c']);
    const other = new Group([A, B, C]);
    other.chosen();
    other.at(A).digested(SLOT, GOOD, 0);
    other.at(A).received(id('x'), { kind: 'state-digest', slot: SLOT, hex: BAD }, 0);
    other.at(A).received(B, { kind: 'state-digest', slot: SLOT + 1, hex: BAD }, 0);
    other.at(B).received(C, { kind: 'state-verdict', slot: SLOT, hex: BAD }, 0);
    other.at(A).tick(checkLimits.answerMs);
    expect(other.said).toEqual([]);
  });

  test('is cancelled when another server becomes the leader', () => {
    const group = new Group([A, B, C]);
    group.chosen();
    group.at(A).led(B, 1);
    for (const self of [B, C]) group.at(self).digested(SLOT, BAD, 0);
    group.at(A).digested(SLOT, GOOD, 0);
    expect(group.said).toEqual([]);
  });
});

test('the first byte of a log entry tells whether it starts a comparison or has commits', () => {
  expect(isCheckEntry(encodeCheckEntry())).toBe(true);
  expect(decodeCheckEntry(encodeCheckEntry())).toEqual({ kind: 'check-state' });
  expect(decodeCheckEntry(Buffer.from('{"kind":"of-tomorrow"}'))).toBeUndefined();
  expect(decodeCheckEntry(Buffer.from('{"kind":"check-state"}'))).toBeUndefined();
  expect(isCheckEntry(Buffer.from(encodeBatch([])))).toBe(false);
});

test('any bytes are either a valid message of the check, or refused with the error bad-message', async () => {
  await fc.assert(fc.property(fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.json().map((text) => Buffer.from(text))), (bytes) => {
    try {
      decodeCheckMessage(bytes);
    } catch (error) {
      expect(error).toMatchObject({ code: 'bad-message' });
    }
  }), { numRuns: runs(5_000) });
});
