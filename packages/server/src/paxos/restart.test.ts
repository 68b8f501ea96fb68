/**
 * What a member of a Paxos group must know after a restart, so that the group can continue even if
 * the other members cannot tell it.
 */
import { expect, test } from 'vitest';
import type { Ballot } from './data/ballot.js';
import type { Configuration } from './data/configuration.js';
import { paxosLimits } from './data/limits.js';
import type { PaxosOutputs } from './data/outputs.js';
import type { PaxosRecord } from './data/record.js';
import { GroupMember } from './group.js';
import { recover } from './slots/recovery.js';
import { memberOf } from './testing/node.js';

const [a, b] = [memberOf('a'), memberOf('b')];
const ballot: Ballot = { round: 1, member: a.id };
const configuration: Configuration = { number: 0, fromSlot: 1, voters: [a, b], learners: [] };

/** Returns member b, restored from these records, and `asked`, the list of its outputs in order. */
function restarted(records: readonly PaxosRecord[], appliedSlot: number) {
  const base = { slot: 0, configuration, epoch: undefined };
  const recovered = recover([{ kind: 'joined', cluster: 'test', self: b.id, base }, ...records]);
  if (recovered === undefined) throw new Error('it has joined');
  const asked: string[] = [];
  const nothing = (): void => undefined;
  const outputs: PaxosOutputs = {
    send: (_, { kind }) => asked.push(`send ${kind}`),
    persist: (record) => asked.push(
      record.kind === 'chosen' ? `persist chosen ${record.upTo}` : `persist ${record.kind}`,
    ),
    afterPersist: (_, message) => asked.push(
      message.kind === 'accepted' ? `then accepted ${message.upTo}` : `then ${message.kind}`,
    ),
    chosen: nothing, leadership: nothing, configured: nothing, readable: nothing, unreadable: nothing,
    fetchState: nothing, trimmed: nothing, removed: nothing, log: nothing,
  };
  const member = new GroupMember({
    self: b.id, recovered, appliedSlot, limits: paxosLimits, random: () => 0.5, outputs, now: 0,
  });
  return { member, asked };
}

test('after a restart, log entries that the tables on disk include count as committed, even if the log does not say so', () => {
  const payload = new Uint8Array([1]);
  const { member } = restarted([
    { kind: 'promised', ballot },
    { kind: 'accepted', ballot, slot: 1, value: { kind: 'begin', origin: ballot } },
    { kind: 'accepted', ballot, slot: 2, value: { kind: 'command', origin: ballot, payload } },
    { kind: 'accepted', ballot, slot: 3, value: { kind: 'command', origin: ballot, payload } },
  ], 2);
  member.tick(0);
  expect(member.chosenSlot).toBe(2);
  // Without this answer, the tables could not be copied to other nodes.
  expect(member.baseAt(2)).toEqual({ slot: 2, configuration, epoch: ballot });
});

test('of two voters, one that has lost its tables tells the other which slots it has deleted', () => {
  const base = { slot: 2, configuration, epoch: ballot };
  const { member, asked } = restarted([{ kind: 'promised', ballot }, { kind: 'trimmed', base }], 0);
  const next: Ballot = { round: 2, member: a.id };
  member.receive(a.id, { kind: 'pre-prepare', ballot: next, fromSlot: 2 }, 0);
  member.receive(a.id, { kind: 'pre-prepare', ballot: next, fromSlot: 3 }, 0);
  expect(asked).toEqual(['send trimmed', 'send pre-promise']);
});

test.each([
  { voters: [a, b], chosenSlot: 2 },
  { voters: [a, b, memberOf('c')], chosenSlot: 1 },
])('a member that wants to lead takes its own value for a deleted slot only if it needed all voters: $voters.length voters', ({ voters, chosenSlot }) => {
  const command = { kind: 'command', origin: ballot, payload: new Uint8Array([1]) } as const;
  const base = { slot: 1, configuration: { ...configuration, voters }, epoch: ballot };
  const { member, asked } = restarted([
    { kind: 'trimmed', base },
    { kind: 'accepted', ballot, slot: 2, value: command },
    { kind: 'accepted', ballot, slot: 3, value: command },
  ], 1);
  let now = 0;
  while (!asked.includes('send pre-prepare')) {
    now += paxosLimits.tickMs;
    member.tick(now);
  }
  member.receive(a.id, { kind: 'trimmed', upTo: 2 }, now);
  expect(member.chosenSlot).toBe(chosenSlot);
});

test('a change of the members is on disk before a member votes among the new members', () => {
  const { member, asked } = restarted([], 0);
  const next = { voters: [b], learners: [] };
  member.receive(a.id, {
    kind: 'accept', ballot, firstSlot: 1, chosenUpTo: 0,
    values: [{ kind: 'begin', origin: ballot }, { kind: 'stop', origin: ballot, next }],
  }, 0);
  asked.length = 0;
  member.receive(a.id, {
    kind: 'accept', ballot, firstSlot: 3, chosenUpTo: 2, values: [{ kind: 'begin', origin: ballot }],
  }, 0);
  expect(member.configuration.number).toBe(1);
  expect(asked).toEqual(['persist accepted', 'persist chosen 2', 'then accepted 3']);
});
