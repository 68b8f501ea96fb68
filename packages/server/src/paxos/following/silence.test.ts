import { expect, it } from 'vitest';
import { paxosLimits } from '../data/limits.js';
import { ballot, Bench } from '../testing/bench.js';

const { electionMs, electionCutMs, quorumLostMs } = paxosLimits;

/**
 * Returns how many milliseconds pass until `isSo` returns true, if each turn of the event loop
 * takes `turnMs`.
 */
function waited(bench: Bench, turnMs: number, isSo: () => boolean): number {
  const from = bench.now;
  while (!isSo() && bench.now - from < 60_000) bench.sleep(turnMs);
  return bench.now - from;
}

it.each([10, 51, 100, 200])('a follower that runs only every %i ms still notices that its leader is gone', (turnMs) => {
  for (const isCut of [false, true]) {
    const bench = new Bench('b', ['a', 'b', 'c']);
    const leader = ballot(1, 'a');
    bench.heartbeat(leader);
    if (isCut) bench.member.linked(leader.member, false, bench.now);
    const waitMs = waited(bench, turnMs, () => bench.said('pre-prepare').length > 0);
    const boundMs = isCut ? electionCutMs : electionMs;
    expect(waitMs).toBeGreaterThanOrEqual(boundMs);
    expect(waitMs).toBeLessThanOrEqual(2 * boundMs + 2 * turnMs);
  }
});

it.each([10, 51, 100, 200])('a leader that runs only every %i ms still notices that it has lost the majority', (turnMs) => {
  const bench = new Bench('a', ['a', 'b', 'c']);
  bench.lead('b');
  expect(waited(bench, turnMs, () => !bench.isLeading)).toBeLessThanOrEqual(quorumLostMs + 2 * turnMs);
});

it('a follower whose own process was paused for long does not think that its leader is gone', () => {
  const bench = new Bench('b', ['a', 'b', 'c']);
  bench.heartbeat(ballot(1, 'a'));
  bench.sleep(51);
  bench.sleep(30_000);
  bench.pass(electionMs / 2);
  expect(bench.said('pre-prepare')).toEqual([]);
});

it('a follower waits for a busy leader, votes for nobody else meanwhile, and acts when the pulses end', () => {
  const bench = new Bench('b', ['a', 'b', 'c']);
  const [leader, rival] = [ballot(1, 'a'), ballot(2, 'c')];
  bench.heartbeat(leader);
  for (let ms = 0; ms < 10 * electionMs; ms += 100) {
    bench.pass(100);
    bench.member.busy(leader.member, bench.now);
  }
  bench.member.receive(rival.member, { kind: 'pre-prepare', ballot: rival, fromSlot: 1 }, bench.now);
  expect(bench.said('pre-promise')).toMatchObject([{ isGranted: false }]);
  expect(bench.said('pre-prepare')).toEqual([]);
  const hasAsked = (): boolean => {
    // Only the pulses of the leader count.
    bench.member.busy(rival.member, bench.now);
    return bench.said('pre-prepare').length > 0;
  };
  expect(waited(bench, 10, hasAsked)).toBeLessThanOrEqual(2 * electionMs + 10);
});

it('a leader whose follower is busy stays, but has no lease from it', () => {
  const bench = new Bench('a', ['a', 'b', 'c']);
  bench.lead('b');
  for (let ms = 0; ms < 10 * quorumLostMs; ms += 100) {
    bench.pass(100);
    bench.member.busy(ballot(1, 'b').member, bench.now);
  }
  bench.member.read(1, bench.now);
  expect([bench.isLeading, bench.seen.filter(({ kind }) => kind === 'readable')]).toEqual([true, []]);
  expect(waited(bench, 10, () => !bench.isLeading)).toBeLessThanOrEqual(quorumLostMs + 10);
});

it('a leader stays through long turns that follow each other, unless nobody answers it', () => {
  const bench = new Bench('a', ['a', 'b', 'c']);
  const by = bench.lead('b');
  for (let turns = 0; turns < 10; turns++) {
    bench.sleep(3_000);
    bench.sleep(3_000);
    bench.beHeard('b', by);
  }
  expect(bench.isLeading).toBe(true);
  expect(waited(bench, 3_000, () => !bench.isLeading)).toBeLessThanOrEqual(5 * 3_000);
});

it('a leader whose machine has slept asks the other members before it answers a read', () => {
  const bench = new Bench('a', ['a', 'b', 'c']);
  const by = bench.lead('b');
  bench.pass(60);
  bench.beHeard('b', by);
  bench.member.read(1, bench.now);
  expect(bench.seen.at(-1)).toMatchObject({ kind: 'readable', tag: 1 });
  bench.member.slept();
  bench.member.read(2, bench.now);
  expect(bench.seen.at(-1)).toMatchObject({ tag: 1 });
  bench.pass(60);
  bench.beHeard('b', by);
  expect(bench.seen.at(-1)).toMatchObject({ kind: 'readable', tag: 2 });
});
