import { describe, expect, it } from 'vitest';
import { Bench, ballot, begin, command } from '../testing/bench.js';

const one = ballot(1, 'b');
const two = ballot(2, 'c');

/**
 * Returns a member that started long ago, so that it is no longer bound by a promise from before
 * its start.
 */
function acceptor(limits = {}): Bench {
  const bench = new Bench('a', ['a', 'b', 'c'], limits);
  bench.pass(20);
  return bench;
}

describe('a member that votes and accepts values (Paxos Made Simple, section 2.2)', () => {
  it('sends its promise only when the promise is on disk', () => {
    const bench = acceptor();
    bench.hear('b', { kind: 'prepare', ballot: one, fromSlot: 1, isHandover: false });
    expect(bench.said('promise')).toEqual([]);
    bench.sync();
    expect(bench.said('promise')).toMatchObject([{ ballot: one }]);
    expect(bench.node.promised).toEqual(one);
  });

  it('confirms a value only when the value is on disk', () => {
    const bench = acceptor();
    bench.accept(one, 1, [begin(one)]);
    expect(bench.said('accepted')).toEqual([]);
    bench.sync();
    expect(bench.said('accepted')).toMatchObject([{ ballot: one, upTo: 1 }]);
  });

  it('refuses an attempt to lead that is older than the one it has promised to follow, and names the newer one', () => {
    const bench = acceptor();
    bench.prepare(two);
    bench.sent = [];
    bench.prepare(one);
    bench.accept(one, 1, [begin(one)]);
    bench.heartbeat(one);
    expect(bench.said('refused')).toEqual(Array(3).fill({ kind: 'refused', ballot: one, promised: two }));
    expect(bench.said('accepted')).toEqual([]);
    expect(bench.said('heard')).toEqual([]);
  });

  it('keeps its promise after a crash', () => {
    const bench = acceptor();
    bench.prepare(two);
    bench.restart();
    bench.sent = [];
    bench.accept(one, 1, [begin(one)]);
    expect(bench.said('refused')).toMatchObject([{ promised: two }]);
  });

  it('sends the same promise again if asked again, because the first answer may have been lost', () => {
    const bench = acceptor();
    bench.prepare(one);
    bench.prepare(one);
    expect(bench.said('promise')).toHaveLength(2);
  });

  it('reports for each log entry the value of the newest leader from which it accepted one', () => {
    const bench = acceptor();
    bench.accept(one, 1, [begin(one), command(one, 'x')]);
    bench.accept(two, 1, [begin(one)]);
    bench.sync();
    bench.pass(300);
    bench.prepare(ballot(3, 'b'));
    const [promise] = bench.said('promise');
    expect(promise?.accepted.map(({ slot, ballot: of }) => [slot, of.round])).toEqual([[1, 2], [2, 1]]);
  });

  it('accepts a log entry after a gap, but confirms it only when the gap is closed', () => {
    const bench = acceptor();
    bench.accept(one, 1, [begin(one)]);
    bench.accept(one, 3, [command(one, 'y')]);
    bench.sync();
    expect(bench.said('accepted').map(({ upTo }) => upTo)).toEqual([1, 1]);
    bench.accept(one, 2, [command(one, 'x')]);
    bench.sync();
    expect(bench.said('accepted').map(({ upTo }) => upTo)).toEqual([3]);
  });

  it('does not confirm log entries that it has from an older leader', () => {
    const bench = acceptor();
    bench.accept(one, 1, [begin(one), command(one, 'x')]);
    bench.accept(two, 1, [begin(one)]);
    bench.sync();
    expect(bench.said('accepted').map(({ ballot: of, upTo }) => [of.round, upTo])).toEqual([[1, 2], [2, 1]]);
  });

  it('sends a long promise in parts, each with the number of values in the earlier parts', () => {
    const bench = acceptor({ partBytesMax: 200 });
    bench.accept(one, 1, [begin(one), ...['u', 'v', 'w', 'x', 'y'].map((word) => command(one, word))]);
    bench.sync();
    bench.pass(300);
    bench.prepare(two);
    const parts = bench.said('promise');
    expect(parts.map(({ part, accepted, isLast }) => [part, accepted.length, isLast]))
      .toEqual([[0, 3, false], [3, 3, true]]);
  });

  it('accepts only a limited number of log entries ahead, and none while too many are missing in its tables on disk', () => {
    const far = acceptor();
    far.accept(one, 1_000_000, [command(one, 'x')]);
    far.accept(one, 1, [begin(one)]);
    far.sync();
    expect(far.said('accepted').at(-1)?.upTo).toBe(1);
    const full = acceptor({ windowBytesMax: 1_024, payloadBytesMax: 500, unappliedBytesMax: 1_024 });
    full.accept(one, 1, [begin(one), command(one, 'x'.repeat(400)), command(one, 'y'.repeat(480))]);
    full.accept(one, 4, [command(one, 'z')]);
    full.sync();
    expect(full.said('accepted').at(-1)?.upTo).toBe(3);
  });
});

describe('a member that writes its log again', () => {
  function repeatedSlots(bench: Bench): number[] | undefined {
    bench.member.forget(bench.now);
    return bench.member.repeat(0, Infinity)?.records
      .flatMap((record) => (record.kind === 'accepted' ? [record.slot] : []));
  }

  it('keeps the proposals of an earlier leader only until an entry of a later leader is chosen', () => {
    const bench = acceptor();
    bench.accept(one, 1, [begin(one), ...['v', 'w', 'x', 'y'].map((word) => command(one, word))], 1);
    bench.accept(two, 2, [begin(two)], 1);
    expect(repeatedSlots(bench)).toEqual([1, 2, 3, 4, 5]);
    bench.accept(two, 3, [command(two, 'z')], 2);
    expect(repeatedSlots(bench)).toEqual([1, 2, 3]);
  });
});
