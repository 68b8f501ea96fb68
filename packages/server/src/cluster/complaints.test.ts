import { describe, expect, it } from 'vitest';
import { Complaints } from './complaints.js';
import { makeMemberId } from './node-name.js';

const [B, C] = [makeMemberId('b', 'abcdefgh'), makeMemberId('c', 'abcdefgh')];

interface Story {
  /** The seconds in which a client complains to the follower `b`. */
  readonly complains: (second: number) => boolean;
  /** The seconds in which the leader hears a client. Default: none. */
  readonly hears?: (second: number) => boolean;
  /** The seconds in which that client has a quiet link. Default: none. */
  readonly isQuiet?: (second: number) => boolean;
  /** The seconds in which the follower can take over. Default: all. */
  readonly canLead?: (second: number) => boolean;
}

/** Returns the seconds in which a leader that stays in office hands over. */
function handOvers({ complains, hears, isQuiet, canLead }: Story, seconds = 70): number[] {
  const [leader, follower] = [new Complaints(), new Complaints()];
  const done: number[] = [];
  leader.leaderChanged(0);
  for (let second = 0; second < seconds; second++) {
    const now = second * 1_000;
    // The two nodes have different clocks.
    const there = now + 777_000;
    if (complains(second)) follower.complained(there);
    if (hears?.(second) === true) leader.clientHeard(now, isQuiet?.(second));
    const ageMs = follower.ageMs(there);
    if (ageMs !== undefined) leader.reported(B, ageMs, now);
    leader.tick(now, () => canLead?.(second) !== false && done.push(second) > 0);
  }
  return done;
}

const always = (): boolean => true;

describe('a leader about which clients complain', () => {
  it('hands over when it has heard no client for 15 s', () => {
    expect(handOvers({ complains: always })).toEqual([15]);
    expect(handOvers({ complains: always, hears: (second) => second <= 20 })).toEqual([35]);
  });

  it('waits 25 s after a client with a quiet link, even if another one was heard later', () => {
    const hears = (second: number): boolean => second <= 21;
    expect(handOvers({ complains: always, hears, isQuiet: (second) => second === 20 })).toEqual([45]);
  });

  it('does not count the time of its own long turns', () => {
    const leader = new Complaints();
    const handsOverAt = (now: number): boolean => {
      let hasHandedOver = false;
      leader.reported(B, 0, now);
      leader.tick(now, () => (hasHandedOver = true));
      return hasHandedOver;
    };
    leader.leaderChanged(0);
    handsOverAt(1_000);
    leader.stalled(14_000, 15_000);
    expect([15_000, 28_000, 29_000].map(handsOverAt)).toEqual([false, false, true]);
  });

  it('hands over only after complaints have come for 5 s', () => {
    expect(handOvers({ complains: (second) => second >= 30 })).toEqual([35]);
    expect(handOvers({ complains: (second) => second >= 30 && second < 35 })).toEqual([]);
  });

  it('stays while an idle client pings it', () => {
    expect(handOvers({ complains: always, hears: (second) => second % 10 === 0 })).toEqual([]);
  });

  it('stays if it was reached after the last complaint', () => {
    const story = { complains: (second: number) => second < 8, hears: (second: number) => second === 9 };
    expect(handOvers(story)).toEqual([]);
  });

  it('counts the complaints of a client that pauses for long, but not those of different hours', () => {
    expect(handOvers({ complains: (second) => second % 30 === 0 })).toEqual([30]);
    expect(handOvers({ complains: (second) => second % 3_600 === 0 }, 8_000)).toEqual([]);
  });

  it('hands over at most once a minute, and not for complaints that have ended long ago', () => {
    expect(handOvers({ complains: always }, 150)).toEqual([15, 75, 135]);
    expect(handOvers({ complains: (second) => second < 25 }, 150)).toEqual([15]);
  });

  it('tries again after 5 s if the follower cannot lead', () => {
    expect(handOvers({ complains: always, canLead: (second) => second > 16 })).toEqual([20]);
  });

  it('hands over to the follower that has heard the latest complaint', () => {
    const leader = new Complaints();
    const chosen: string[] = [];
    leader.reported(B, 9_000, 20_000);
    leader.reported(C, 100, 20_000);
    leader.reported(B, 9_400, 20_400);
    leader.tick(20_400, (to) => chosen.push(to) > 0);
    expect(chosen).toEqual([C]);
  });

  it('is not blamed for complaints about its predecessor', () => {
    const node = new Complaints();
    node.complained(1_000);
    node.reported(C, 0, 1_000);
    node.reported(C, 0, 9_000);
    node.leaderChanged(9_000);
    expect(node.ageMs(9_000)).toBeUndefined();
    node.tick(30_000, () => expect.unreachable());
  });
});

it('remembers through an election that clients could not reach the former leader', () => {
  const complaints = new Complaints();
  complaints.complained(1_000);
  for (const now of [2_000, 2_500]) complaints.leaderChanged(now);
  expect(complaints.wasCalled).toBe(true);
  complaints.leaderChanged(3_600_000);
  expect(complaints.wasCalled).toBe(false);
});
