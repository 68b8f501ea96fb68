import { OxbowError } from '@oxbow/sdk/internal';
import { describe, expect, it } from 'vitest';
import { encodeMessage } from '../paxos/codec/message-codec.js';
import { LogTrio, memberAt } from './testing/log-trio.js';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Starts three nodes and waits for a leader. */
function running(): { trio: LogTrio; leader: number; followers: number[] } {
  const trio = new LogTrio();
  trio.startAll();
  const leader = trio.leader();
  expect(leader).toBeGreaterThanOrEqual(0);
  return { trio, leader, followers: [0, 1, 2].filter((node) => node !== leader) };
}

function propose(trio: LogTrio, node: number, ...texts: readonly string[]): void {
  texts.forEach((text, i) => {
    trio.logs[node]?.propose(bytes(text), i + 1);
    trio.settle();
  });
}

/** Proposes the text at this node. Returns false if the log is full. */
function isTaken(trio: LogTrio, node: number, text: string): boolean {
  try {
    trio.logs[node]?.propose(bytes(text), 1);
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'log-full') return false;
    throw error;
  }
  trio.settle();
  return true;
}

const textsOf = (trio: LogTrio): string[][] => trio.heard.map(({ texts }) => texts);

describe('a PaxosLog group with three members', () => {
  it('reports the same payloads in the same slots to all members, and tags only to the proposer', () => {
    const { trio, leader, followers } = running();
    propose(trio, leader, 'a', 'b', 'c');
    trio.pass(100);
    expect(textsOf(trio)).toEqual([['a', 'b', 'c'], ['a', 'b', 'c'], ['a', 'b', 'c']]);
    const places = trio.heard.map((heard) => heard.places);
    expect(places[1]).toEqual(places[0]);
    expect(places[2]).toEqual(places[0]);
    expect(trio.heard[leader]?.tags).toEqual([1, 2, 3]);
    for (const node of followers) {
      expect(trio.heard[node]?.tags).toEqual([undefined, undefined, undefined]);
      expect(() => trio.logs[node]?.propose(bytes('x'), 1)).toThrow(/does not lead/);
    }
  });

  it('answers `barrier` from its lease, but `byQuorum` only after a majority has answered', () => {
    const { trio, leader } = running();
    trio.pass(100);
    const answered: string[] = [];
    trio.logs[leader]?.barrier((slot) => answered.push(`quorum ${typeof slot}`), true);
    trio.logs[leader]?.barrier((slot) => answered.push(`lease ${typeof slot}`));
    expect(answered).toEqual(['lease number']);
    trio.pass(100);
    expect(answered).toEqual(['lease number', 'quorum number']);
  });

  it('answers `barrier` with a slot at the leader, and with undefined at the followers', () => {
    const { trio, leader, followers } = running();
    propose(trio, leader, 'a');
    const answers: (number | undefined)[] = [];
    trio.logs[leader]?.barrier((slot) => answers.push(slot));
    for (const node of followers) trio.logs[node]?.barrier((slot) => answers.push(slot));
    trio.pass(100);
    const [place = Infinity] = trio.heard[leader]?.places ?? [];
    expect(answers).toHaveLength(3);
    expect(answers.filter((slot) => slot === undefined)).toHaveLength(2);
    expect(answers.some((slot) => slot !== undefined && slot >= place)).toBe(true);
  });

  it('goes on without its leader, which learns what it missed when it returns', () => {
    const { trio, leader } = running();
    propose(trio, leader, 'a', 'b');
    trio.crash(leader);
    const next = trio.leader();
    expect(next).not.toBe(leader);
    propose(trio, next, 'c', 'd');
    trio.start(leader);
    trio.pass(2_000);
    expect(textsOf(trio)).toEqual(Array.from({ length: 3 }, () => ['a', 'b', 'c', 'd']));
  });

  it('loses nothing that was reported as chosen if all members lose power at once', () => {
    const { trio, leader } = running();
    propose(trio, leader, 'a', 'b', 'c');
    trio.logs[leader]?.propose(bytes('nobody was told'), 9);
    for (const node of [0, 1, 2]) trio.crash(node);
    trio.startAll();
    const next = trio.leader();
    propose(trio, next, 'z');
    trio.pass(500);
    for (const texts of textsOf(trio)) {
      expect(texts.slice(0, 3)).toEqual(['a', 'b', 'c']);
      expect(texts.filter((text) => text !== 'nobody was told')).toEqual(['a', 'b', 'c', 'z']);
    }
  });

  it('gets a new leader at once when the old one stops, without an election timeout', () => {
    const { trio, leader, followers } = running();
    propose(trio, leader, 'a');
    let isStopped = false;
    trio.logs[leader]?.stop(() => (isStopped = true));
    trio.pass(100);
    expect(isStopped).toBe(true);
    expect(trio.heard[leader]?.leads).toBe(false);
    expect(followers.filter((node) => trio.heard[node]?.leads === true)).toHaveLength(1);
  });

  it('counts the votes of members that still check their state for damage, but lets none of them lead', () => {
    const { trio, leader, followers: [first = 0, second = 0] } = running();
    propose(trio, leader, 'a');
    for (const node of [0, 1, 2]) trio.crash(node);
    trio.start(first, true);
    trio.start(second);
    expect(trio.leader()).toBe(second);
    propose(trio, second, 'b');
    trio.pass(100);
    expect(trio.heard[first]?.texts).toEqual(['a', 'b']);

    trio.crash(second);
    trio.start(leader, true);
    expect(trio.leader()).toBe(-1);
    trio.logs[first]?.stateProven();
    expect(trio.leader()).toBe(first);
    expect(() => trio.logs[first]?.transfer(memberAt(leader).id)).toThrow(/data is not complete yet/);
  });

  it('gets a new leader at once when the old one stops, even if a follower still checks its state for damage', () => {
    const { trio, leader, followers } = running();
    const [inDoubt = 0, sound = 0] = followers;
    propose(trio, leader, 'a');
    trio.crash(inDoubt);
    trio.start(inDoubt, true);
    trio.pass(1_000);
    trio.logs[leader]?.stop(() => undefined);
    trio.pass(50);
    expect(trio.heard[sound]?.leads).toBe(true);
  });

  it('proposes each payload only once, even if the leader\'s disk hangs', () => {
    const { trio, leader } = running();
    const texts = Array.from({ length: 320 }, (_, i) => `${i}`.padEnd(3_400, '.'));
    const rest = [...texts];
    const proposeRest = (): void => {
      while (rest[0] !== undefined && isTaken(trio, leader, rest[0])) rest.shift();
    };
    trio.hanging = leader;
    proposeRest();
    expect(rest.length).toBeGreaterThan(0);
    trio.pass(500);
    trio.hanging = undefined;
    trio.pass(100);
    proposeRest();
    trio.pass(1_000);
    for (const heard of trio.heard) expect(heard.texts.map(parseFloat)).toEqual(texts.map(parseFloat));
  });

  it('changes its leader if the leader\'s disk does not answer', () => {
    const { trio, leader } = running();
    trio.hanging = leader;
    propose(trio, leader, 'a');
    let isFlushed = false;
    trio.logs[leader]?.flushed(() => (isFlushed = true));
    trio.pass(1_000);
    expect(trio.heard[leader]?.leads).toBe(true);
    trio.pass(2_000);
    expect(isFlushed).toBe(false);
    const next = trio.leader();
    expect(next).not.toBe(leader);
    propose(trio, next, 'b');
    trio.hanging = undefined;
    trio.pass(1_000);
    expect(textsOf(trio)).toEqual([['a', 'b'], ['a', 'b'], ['a', 'b']]);
    expect(trio.leader()).toBe(next);
  });

  it('keeps its promises and values through checkpoints, restarts and changes of the leader', () => {
    const { trio } = running();
    const expected: string[] = [];
    for (let round = 0; round < 12; round++) {
      const leader = trio.leader();
      for (let i = 0; i < 15; i++) {
        const text = `${round}/${i}`;
        expected.push(text);
        propose(trio, leader, text);
      }
      trio.pass(200);
      for (const node of [0, 1, 2]) trio.apply(node);
      trio.settle();
      const victim = round % 3;
      trio.crash(victim);
      trio.start(victim);
      trio.pass(50);
      expect(trio.heard[victim]?.lost).toBeUndefined();
    }
    trio.pass(2_000);
    for (const disk of trio.disks) {
      expect(disk.files.has('log-0000000001')).toBe(false);
      expect(disk.files.size).toBeLessThanOrEqual(8);
    }
    for (const heard of trio.heard) {
      expect(heard.fatal).toBeUndefined();
      expect(expected.slice(expected.length - heard.texts.length)).toEqual(heard.texts);
    }
  });

  it('learns the name of a new leader with the configuration that contains the leader', () => {
    const trio = new LogTrio();
    trio.start(0);
    trio.settle();
    const newcomer = memberAt(3);
    const ballot = { round: 9, member: newcomer.id };
    const next = { voters: [0, 1, 3].map(memberAt), learners: [] };
    trio.inject(3, 0, encodeMessage(0, { kind: 'heartbeat', ballot, round: 1, chosenUpTo: 2, lastSlot: 2 }));
    expect(trio.heard[0]).toMatchObject({ leads: false, leader: undefined });
    trio.inject(3, 0, encodeMessage(0, {
      kind: 'chosen', firstSlot: 1, chosenUpTo: 2,
      values: [{ kind: 'begin', origin: ballot }, { kind: 'stop', origin: ballot, next }],
    }));
    expect(trio.heard[0]).toMatchObject({ leads: false, leader: newcomer.name });
  });

  it('drops messages that it cannot read, logs a warning, and goes on', () => {
    const { trio, leader, followers: [other = 0] } = running();
    trio.inject(other, leader, Uint8Array.of(9, 9, 9));
    trio.inject(other, leader, new Uint8Array(0));
    expect(trio.logged.filter((event) => event === 'bad-peer-message')).toHaveLength(2);
    propose(trio, leader, 'a');
    trio.pass(100);
    expect(textsOf(trio)).toEqual([['a'], ['a'], ['a']]);
  });
});

describe('a former leader with proposals that were never chosen', () => {
  /** The proposals lie beyond the end of the next leader's log, so nothing replaces them. */
  function replaced(): { trio: LogTrio; former: number } {
    const { trio, leader, followers } = running();
    for (const node of followers) trio.crash(node);
    propose(trio, leader, 'secret 1', 'secret 2', 'secret 3', 'secret 4');
    trio.crash(leader);
    for (const node of followers) trio.start(node);
    propose(trio, trio.leader(), 'erase');
    trio.start(leader);
    trio.pass(500);
    expect(trio.heard[leader]?.texts).toEqual(['erase']);
    trio.apply(leader);
    trio.settle();
    return { trio, former: leader };
  }

  function hasSecret(trio: LogTrio, node: number): boolean {
    const files = [...trio.disks[node]?.files.values() ?? []];
    return files.some(({ durable }) => new TextDecoder().decode(durable).includes('secret'));
  }

  it('removes them from its disk in a purge, even if the group writes nothing more', () => {
    const { trio, former } = replaced();
    expect(hasSecret(trio, former)).toBe(true);
    const ends: (Error | undefined)[] = [];
    trio.logs[former]?.purge((error) => ends.push(error));
    trio.pass(10_000);
    expect(ends).toEqual([undefined]);
    expect(hasSecret(trio, former)).toBe(false);

    trio.crash(former);
    trio.start(former);
    propose(trio, trio.leader(), 'later');
    trio.pass(500);
    expect(trio.heard[former]?.texts).toEqual(['later']);
  });
});
