import { describe, expect, it } from 'vitest';
import { runs, seeds } from '../../../../test/chance.js';
import { paxosLimits } from './data/limits.js';
import type { AcceptedValue, PaxosMessage } from './data/message.js';
import type { PaxosRecord } from './data/record.js';
import type { Value } from './data/value.js';
import { GroupMember } from './group.js';
import { recover } from './slots/recovery.js';
import { ballot, begin, Bench, codeOf, command, configurationOf, noOp, stop } from './testing/bench.js';
import { memberId, memberOf } from './testing/node.js';
import { seeded } from './testing/random-cluster.js';

const one = ballot(1, 'b');

describe('a member that starts with data on its disk', () => {
  const configuration = configurationOf('a', 'b');
  const at = (slot: number): PaxosRecord =>
    ({ kind: 'accepted', ballot: one, slot, value: slot === 1 ? begin(one) : command(one, `${slot}`) });
  const joined: PaxosRecord = {
    kind: 'joined', cluster: 'one', self: memberId('a'), base: { slot: 0, configuration, epoch: undefined },
  };
  const start = (records: readonly PaxosRecord[], appliedSlot: number, told: string[] = []): GroupMember => {
    const recovered = recover(records);
    if (recovered === undefined) throw new Error('Nobody was here');
    const say = (what: string) => (): void => void told.push(what);
    return new GroupMember({
      self: memberId('a'), recovered, appliedSlot, limits: paxosLimits, random: () => 0, now: 0,
      outputs: {
        send: say('send'), persist: say('persist'), afterPersist: say('afterPersist'),
        chosen: (slot) => told.push(`chosen ${slot}`), leadership: say('leadership'),
        configured: ({ number }) => told.push(`configured ${number}`), readable: say('readable'),
        unreadable: say('unreadable'), fetchState: say('fetchState'), trimmed: say('trimmed'),
        removed: say('removed'), log: () => undefined,
      },
    });
  };

  it('sends nothing before its first input, and then reports the commands that its tables do not include yet', () => {
    const told: string[] = [];
    const records = [joined, at(1), at(2), at(3), at(4), { kind: 'chosen', upTo: 3 } as const];
    const member = start(records, 1, told);
    expect(told).toEqual([]);
    member.tick(0);
    expect(told).toEqual(['configured 0', 'chosen 2', 'chosen 3']);
    expect(member.chosenSlot).toBe(3);
    expect(member.baseAt(2)).toMatchObject({ slot: 2, epoch: one });
    expect(member.baseAt(4)).toBeUndefined();
  });

  it('treats all log entries that its tables include as committed, even if the log does not say so yet', () => {
    const told: string[] = [];
    const member = start([joined, at(1), at(2)], 2, told);
    member.tick(0);
    expect(member.chosenSlot).toBe(2);
    expect(told).toEqual(['configured 0', 'persist']);
  });

  it('refuses to start if log entries between the tables and the log are missing', () => {
    expect(codeOf(() => start([joined, at(1)], 2))).toBe('log-behind-state');
    const alone = { ...configuration, voters: configuration.voters.slice(0, 1) };
    const trimmed: PaxosRecord = { kind: 'trimmed', base: { slot: 5, configuration: alone, epoch: one } };
    expect(codeOf(() => start([joined, trimmed], 4))).toBe('state-behind-log');
  });

  it('fetches a copy of the tables if its own are too old for its log, and reports no commands before that', () => {
    const told: string[] = [];
    const trimmed: PaxosRecord = { kind: 'trimmed', base: { slot: 2, configuration, epoch: one } };
    const member = start([joined, trimmed, at(3), { kind: 'chosen', upTo: 3 }], 0, told);
    for (let now = 0; now < 5_000; now += 10) member.tick(now);
    expect(told).toEqual(['configured 0']);
    const heartbeat = { kind: 'heartbeat', ballot: ballot(2, 'b'), round: 1, chosenUpTo: 3, lastSlot: 3 } as const;
    member.receive(memberId('b'), heartbeat, 5_000);
    member.receive(memberId('b'), heartbeat, 5_010);
    expect(told.filter((what) => what === 'fetchState')).toHaveLength(1);
    member.installed(undefined, 5_020);
    member.receive(memberId('b'), heartbeat, 5_030);
    member.receive(memberId('b'), heartbeat, 5_020 + paxosLimits.resendMs);
    expect(told.filter((what) => what === 'fetchState')).toHaveLength(2);
    expect(told).not.toContain('chosen 3');
    member.installed({ slot: 2, configuration, epoch: one }, 6_000);
    expect(told).toContain('chosen 3');
  });

  it('accepts equally many log entries ahead with and without tables', () => {
    const bench = new Bench('a', ['a', 'b', 'c'], {
      keptSlotsMax: 0, windowSlotsMax: 2, aheadSlotsMax: 4,
    });
    const values = [begin(one), ...'tuvwxyz'.split('').map((word) => command(one, word))];
    bench.accept(one, 1, values.slice(0, 2), 2);
    bench.node.save();
    for (const slot of [3, 4, 5, 6]) bench.accept(one, slot, values.slice(slot - 1, slot), slot);
    bench.pass(10);
    bench.node.crash();
    bench.node.loseState();
    bench.node.start();
    bench.accept(one, 7, values.slice(6), 6);
    bench.sync();
    expect(bench.said('accepted').at(-1)).toMatchObject({ upTo: 8, chosenUpTo: 6 });
  });
});

describe('a server that is not a member of the group', () => {
  it('is told of its removal only after the new members have committed something, as it may have the only other copy of the log', () => {
    const bench = new Bench('a', ['a', 'b', 'c']);
    bench.accept(one, 1, [begin(one), stop(one, 'a', 'b')], 2);
    bench.sync();
    expect(bench.member.configuration.number).toBe(1);
    bench.tell('c', { kind: 'pre-prepare', ballot: ballot(7, 'c'), fromSlot: 1 });
    bench.tell('c', { kind: 'learn', fromSlot: 3 });
    expect(bench.said('removed')).toEqual([]);
    bench.accept(one, 3, [begin(one)], 3);
    bench.tell('c', { kind: 'pre-prepare', ballot: ballot(7, 'c'), fromSlot: 1 });
    bench.tell('c', { kind: 'learn', fromSlot: 3 });
    expect(bench.said('removed')).toHaveLength(2);
  });

  it('gets no vote, and its own attempts to lead are ignored', () => {
    const bench = new Bench('a', ['a', 'b', 'c']);
    bench.accept(one, 1, [begin(one), stop(one, 'a', 'b'), begin(one)], 3);
    bench.sync();
    bench.pass(3_000);
    bench.sent = [];
    bench.prepare(ballot(7, 'c'), 1);
    bench.heartbeat(ballot(8, 'c'), 1);
    expect(bench.said('promise')).toEqual([]);
    expect(bench.node.promised).toEqual(one);
  });

  it('is asked for log entries if it has more than the receiver', () => {
    const bench = new Bench('a', ['a', 'b', 'c']);
    bench.tell('d', { kind: 'prepare', ballot: ballot(7, 'd'), fromSlot: 9, isHandover: false });
    expect(bench.said('promise')).toEqual([]);
    expect(bench.said('learn')).toEqual([{ kind: 'learn', fromSlot: 1 }]);
  });

  it('does not believe that it was removed while it still waits to be added', () => {
    const bench = new Bench('d', ['a', 'b', 'c']);
    bench.tell('a', { kind: 'removed', configurationNumber: 4 });
    expect(bench.node.isRemoved).toBe(false);
    bench.heartbeat(ballot(1, 'a'), 5);
    expect(bench.said('learn')).toHaveLength(1);
  });

  it('does not believe that it was removed if the sender has fewer log entries', () => {
    const bench = new Bench('a', ['a', 'b', 'c']);
    bench.accept(one, 1, [begin(one), stop(one, 'a', 'b')], 2);
    bench.tell('c', { kind: 'removed', configurationNumber: 0 });
    expect(bench.node.isRemoved).toBe(false);
  });
});

describe('a member without a vote', () => {
  it('forgets a silent leader, does not try to lead itself, and follows the next leader', () => {
    const bench = new Bench('d', ['a', 'b', 'c']);
    const leader = (): unknown => {
      const { leadership } = bench.member;
      return leadership.kind === 'following' ? leadership.leader : leadership.kind;
    };
    bench.heartbeat(ballot(1, 'a'));
    bench.pass(paxosLimits.electionMs / 2);
    expect(leader()).toBe('a');
    bench.pass(paxosLimits.electionMs * 2);
    expect(leader()).toBeUndefined();
    expect(bench.said('pre-prepare')).toEqual([]);
    bench.heartbeat(ballot(2, 'b'));
    bench.pass(paxosLimits.electionMs / 2);
    expect(leader()).toBe('b');
  });
});

describe('a member that lacks log entries which the others have deleted', () => {
  const lost = (): Bench => {
    const bench = new Bench('a', ['a', 'b', 'c']);
    bench.heartbeat(one, 9);
    bench.tell('b', { kind: 'trimmed', upTo: 8 });
    bench.tell('c', { kind: 'trimmed', upTo: 7 });
    return bench;
  };

  it('first asks all other members for the entries, and then fetches a copy of the tables', () => {
    const bench = lost();
    expect(bench.sent.filter(({ message }) => message.kind === 'learn').map(({ to }) => to)).toEqual(['b', 'c']);
    expect(bench.node.fetching).toBe('c');
  });

  it('reports no commands while it waits for the copy, because nobody knows yet which ones the copy includes', () => {
    const bench = lost();
    bench.tell('b', { kind: 'chosen', firstSlot: 1, values: [begin(one)], chosenUpTo: 9 });
    expect(bench.member.chosenSlot).toBe(0);
    bench.pass(5_000);
    expect(bench.said('pre-prepare')).toEqual([]);
  });

  it('continues after the last entry that the copy includes, even if the copy arrives twice (etcd #18055)', () => {
    const bench = lost();
    const at = (slot: number) => ({ slot, configuration: configurationOf('a', 'b', 'c'), epoch: one });
    bench.member.installed(at(8), bench.now);
    bench.member.installed(at(12), bench.now);
    expect(bench.member.chosenSlot).toBe(12);
    expect(codeOf(() => bench.member.installed(at(11), bench.now))).toBe('invariant');
  });

  it('asks again after a pause if no copy could be fetched', () => {
    const bench = lost();
    bench.sent = [];
    bench.member.installed(undefined, bench.now);
    bench.heartbeat(one, 9);
    expect(bench.said('learn')).toEqual([]);
    bench.pass(paxosLimits.resendMs);
    bench.heartbeat(one, 9);
    expect(bench.said('learn')).toHaveLength(1);
  });
});

it('a member that is asked for old log entries sends them in small messages, or says that it has deleted them', () => {
  const bench = new Bench('a', ['a', 'b', 'c'], { partBytesMax: 250, keptSlotsMax: 4 });
  bench.accept(one, 1, [begin(one), ...['u', 'v', 'w', 'x', 'y'].map((word) => command(one, word))], 6);
  bench.sync();
  bench.tell('c', { kind: 'learn', fromSlot: 2 });
  expect(bench.said('chosen')).toMatchObject([{ firstSlot: 2, chosenUpTo: 6, values: { length: 3 } }]);
  bench.pass(paxosLimits.holdMs);
  bench.node.save();
  bench.tell('c', { kind: 'learn', fromSlot: 2 });
  expect(bench.said('trimmed')).toEqual([{ kind: 'trimmed', upTo: 3 }]);
  bench.tell('c', { kind: 'learn', fromSlot: 5 });
  expect(bench.said('chosen')).toMatchObject([{ firstSlot: 5, values: { length: 2 } }]);
});

describe('old log entries that other members still need', () => {
  const limits = { keptSlotsMax: 4 };
  /** Slots 2 to 6 are chosen, and the tables on disk include them. The log keeps three of them. */
  const grown = (bench: Bench): void => {
    bench.accept(one, 1, [begin(one), ...['u', 'v', 'w', 'x', 'y'].map((word) => command(one, word))], 6);
    bench.sync();
    bench.node.save();
  };
  const has = (bench: Bench, slot: number): boolean => {
    bench.tell('c', { kind: 'learn', fromSlot: slot });
    return bench.said('chosen').length > 0;
  };

  it('are kept while a copy of the tables is being sent, and not longer', () => {
    const bench = new Bench('a', ['a', 'b', 'c'], limits);
    bench.member.hold(1, bench.now);
    grown(bench);
    expect(has(bench, 1)).toBe(false);
    expect(has(bench, 2)).toBe(true);
    bench.pass(paxosLimits.holdMs);
    bench.node.save();
    expect(has(bench, 2)).toBe(false);
  });

  it('are kept between two requests of a member that catches up', () => {
    const bench = new Bench('a', ['a', 'b', 'c'], limits);
    bench.accept(one, 1, [begin(one), command(one, 'u')], 2);
    bench.sync();
    expect(has(bench, 2)).toBe(true);
    bench.accept(one, 3, ['v', 'w', 'x', 'y'].map((word) => command(one, word)), 6);
    bench.sync();
    bench.node.save();
    expect(has(bench, 3)).toBe(true);
  });

  it('are deleted if they take too much memory', () => {
    const bench = new Bench('a', ['a', 'b', 'c'], { ...limits, keptBytesMax: 300, heldBytesMax: 300 });
    bench.member.hold(1, bench.now);
    grown(bench);
    expect(has(bench, 2)).toBe(false);
  });
});

it('the first member of a new group tries to lead as soon as it is linked, and the others wait', () => {
  const [first, second] = ['a', 'b'].map((name) => new Bench(name, ['a', 'b', 'c']));
  for (const bench of [first, second]) bench?.member.linked(memberId('c'), true, bench.now);
  expect(first?.said('pre-prepare')).toHaveLength(2);
  expect(second?.said('pre-prepare')).toEqual([]);
  first?.tell('b', { kind: 'heartbeat', ballot: one, round: 1, chosenUpTo: 0, lastSlot: 0 });
  first?.member.linked(memberId('b'), true, first.now);
  expect(first?.said('pre-prepare'), 'in a group that has a leader').toEqual([]);
});

it('a group with one member deletes log entries as soon as its tables on disk include them', () => {
  const bench = new Bench('a', ['a'], { keptAloneBytesMax: 200, keptBytesMax: 100_000 });
  bench.pass(paxosLimits.tickMs);
  bench.sync();
  expect(bench.isLeading).toBe(true);
  for (let tag = 1; tag <= 20; tag++) bench.member.propose(Buffer.from('words'), tag, bench.now);
  bench.sync();
  const kept = (): number => bench.member.chosenSlot - firstKept(bench);
  expect(kept()).toBeGreaterThan(20);
  bench.node.save();
  expect(kept()).toBeLessThan(4);
});

/**
 * Returns the first slot for which `baseAt` has an answer. This shows how much of the log was
 * deleted.
 */
function firstKept({ member }: Bench): number {
  let slot = member.chosenSlot;
  while (slot > 0 && member.baseAt(slot - 1) !== undefined) slot -= 1;
  return slot;
}

it('the vote of a member that has lost its tables counts, and the values that it has accepted are proposed again', () => {
  const bench = new Bench('a', ['a', 'b', 'c'], { windowSlotsMax: 2, aheadSlotsMax: 4 });
  for (let slot = 1; slot <= 20; slot++) bench.accept(one, slot, [slot === 1 ? begin(one) : command(one, 'old')], slot);
  bench.pass(1_600);
  const by = bench.said('pre-prepare').at(-1)?.ballot ?? one;
  bench.tell('b', { kind: 'pre-promise', ballot: by, isGranted: true, promised: one });
  bench.tell('b', {
    kind: 'promise', ballot: by, part: 0, isLast: true, chosenUpTo: 0, trimmedUpTo: 0,
    accepted: [{ slot: 21, ballot: one, value: command(one, 'newest') }],
  });
  // The new leader proposes the newest value for slot 21, and `begin`, its own first entry, for
  // slot 22.
  expect(bench.said('heartbeat')[0]).toMatchObject({ ballot: by, lastSlot: 22 });
});

describe('a member that receives any message', () => {
  it('throws no exception, even if the message contains nonsense or lies', () => {
    for (const seed of seeds(runs(60))) {
      const talk = new Nonsense(seed);
      const bench = new Bench('a', ['a', 'b', 'c'], { windowSlotsMax: 8, aheadSlotsMax: 40, partBytesMax: 300 });
      if (seed % 3 === 0) bench.lead('b');
      for (let i = 0; i < 400; i++) {
        bench.hear(talk.name(), talk.message());
        if (talk.chance(0.2)) bench.pass(10);
        if (talk.chance(0.02)) bench.pass(600);
        if (bench.isLeading && talk.chance(0.3)) codeOf(() => bench.member.propose(Buffer.from('x'), i, bench.now));
      }
    }
  });
});

/** Makes random messages that have all their fields, with any values in them. */
class Nonsense {
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = seeded(seed);
  }

  chance(of: number): boolean {
    return this.#random() < of;
  }

  name(): string {
    return this.#pick(['a', 'b', 'c', 'd']);
  }

  message(): PaxosMessage {
    const at = this.#ballot();
    return this.#pick<() => PaxosMessage>([
      () => ({ kind: 'pre-prepare', ballot: at, fromSlot: this.#count() }),
      () => ({ kind: 'pre-promise', ballot: at, isGranted: this.chance(0.5), promised: this.#ballot() }),
      () => ({ kind: 'prepare', ballot: at, fromSlot: this.#count(), isHandover: this.chance(0.3) }),
      () => ({
        kind: 'promise', ballot: at, part: this.#pick([0, this.#count()]), isLast: this.chance(0.7),
        accepted: this.#values().map((value): AcceptedValue => ({ slot: this.#count(), ballot: this.#ballot(), value })),
        chosenUpTo: this.#count(), trimmedUpTo: this.#count(),
      }),
      () => ({ kind: 'refused', ballot: at, promised: this.#ballot() }),
      () => ({
        kind: 'accept', ballot: at, firstSlot: this.#count(), values: this.#values(), chosenUpTo: this.#count(),
      }),
      () => ({ kind: 'accepted', ballot: at, upTo: this.#count(), chosenUpTo: this.#count() }),
      () => ({
        kind: 'heartbeat', ballot: at, round: this.#count(), chosenUpTo: this.#count(), lastSlot: this.#count(),
      }),
      () => ({
        kind: 'heard', ballot: at, round: this.#count(), upTo: this.#count(), chosenUpTo: this.#count(),
        canLead: this.chance(0.8),
      }),
      () => ({ kind: 'learn', fromSlot: this.#count() }),
      () => ({ kind: 'chosen', firstSlot: this.#count(), values: this.#values(), chosenUpTo: this.#count() }),
      () => ({ kind: 'trimmed', upTo: this.#count() }),
      () => ({ kind: 'take-over', ballot: at }),
    ])();
  }

  #ballot(): ReturnType<typeof ballot> {
    return ballot(this.#pick([0, 1, 1, 2, 3, 5, this.#count()]), this.name());
  }

  #count(): number {
    const small = Math.floor(this.#random() * 12);
    return this.#pick([small, small, small, small, small, -1, 0.5, NaN, Infinity, 2 ** 53, 2 ** 49]);
  }

  #values(): Value[] {
    return Array.from({ length: Math.floor(this.#random() * 4) }, () => this.#value());
  }

  #value(): Value {
    const origin = this.#ballot();
    return this.#pick<() => Value>([
      () => command(origin, 'x'), () => begin(origin), () => noOp(origin), () => stop(origin, 'a', 'b'),
      () => stop(origin), () => stop(origin, 'd'), () => stop(origin, 'a', 'a'),
      () => ({ kind: 'stop', origin, next: { voters: [memberOf('a')], learners: [memberOf('a')] } }),
    ])();
  }

  #pick<T>(items: readonly T[]): T {
    const item = items[Math.floor(this.#random() * items.length)];
    if (item === undefined) throw new Error('Nothing to pick from');
    return item;
  }
}
