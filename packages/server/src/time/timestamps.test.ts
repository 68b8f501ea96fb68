import { describe, expect, it } from 'vitest';
import type { Interval } from './interval.js';
import { timeLimits } from './limits.js';
import { Timestamps } from './timestamps.js';

const MS = 1_000;
const T = 1_700_000_000_000 * MS;

/** A leader whose clocks show this interval, whatever its monotonic clock says. */
function leader(
  time: { interval: Interval | undefined; isPatient?: boolean }, lastUs = 0,
): Timestamps {
  const clocks = { interval: () => time.interval, isPatient: () => time.isPatient === true };
  return new Timestamps(timeLimits, clocks, lastUs, 0);
}

describe('the leader of a group', () => {
  it('takes the latest possible time as the timestamp, and waits until it has surely passed', () => {
    const time = { interval: { earliest: T, latest: T + 2 * MS } };
    const timestamps = leader(time);
    expect(timestamps.next(0)).toBe(T + 2 * MS);
    expect(timestamps.waitUs(T + 2 * MS, 0)).toBe(2 * MS + 1);
    time.interval = { earliest: T + 2 * MS + 1, latest: T + 4 * MS };
    expect(timestamps.waitUs(T + 2 * MS, 0)).toBe(0);
    expect(timestamps.isUnbound(0)).toBe(false);
  });

  it('gives each commit a higher timestamp than the last one in the log', () => {
    const timestamps = leader({ interval: { earliest: T, latest: T } }, T + 5 * MS);
    expect([timestamps.next(0), timestamps.next(0)]).toEqual([T + 5 * MS + 1, T + 5 * MS + 2]);
  });

  it('gives a transaction a timestamp that no other group has passed yet, and continues above it', () => {
    const timestamps = leader({ interval: { earliest: T, latest: T } });
    expect([timestamps.next(0, T - MS), timestamps.next(0, T + MS), timestamps.next(0)])
      .toEqual([T, T + MS, T + MS + 1]);
    expect(timestamps.waitUs(T + MS, 0)).toBe(MS + 1);
  });

  it('waits for samples after a start', () => {
    const timestamps = leader({ interval: undefined, isPatient: true }, T);
    expect(timestamps.next(0)).toBeUndefined();
    expect(timestamps.waitUs(T, 0)).toBeGreaterThan(0);
    expect(timestamps.isUnbound(0)).toBe(false);
  });
});

describe('a leader that cannot read the clocks', () => {
  it('goes on without waiting, continues from the last timestamp, and says so', () => {
    const timestamps = leader({ interval: undefined }, T);
    expect(timestamps.next(3 * MS)).toBe(T + 3 * MS);
    expect(timestamps.waitUs(T + 3 * MS, 3 * MS)).toBe(0);
    expect(timestamps.isUnbound(3 * MS)).toBe(true);
  });

  it('continues from a timestamp that has passed, without counting the time before it twice', () => {
    const hour = 3_600_000 * MS;
    const time: { interval: Interval | undefined } = {
      interval: { earliest: T + hour + 1, latest: T + hour + MS },
    };
    const timestamps = leader(time, T);
    expect(timestamps.hasPassed(T + hour, hour)).toBe(true);
    time.interval = undefined;
    expect(timestamps.next(hour + 3 * MS)).toBe(T + hour + 3 * MS);
  });

  it('says so until the clocks have passed all that it told too early', () => {
    const time: { interval: Interval | undefined } = { interval: undefined };
    const timestamps = leader(time, T);
    timestamps.waitUs(T + 50 * MS, 0);
    time.interval = { earliest: T + 20 * MS, latest: T + 21 * MS };
    expect(timestamps.isUnbound(0)).toBe(true);
    time.interval = { earliest: T + 51 * MS, latest: T + 52 * MS };
    expect(timestamps.isUnbound(0)).toBe(false);
  });

  it('does not wait for an hour if the log is an hour ahead, and lets the time catch up', () => {
    const hour = 3_600_000 * MS;
    const time = { interval: { earliest: T, latest: T } };
    const timestamps = leader(time, T + hour);
    const first = timestamps.next(0) ?? 0;
    expect(first).toBe(T + hour + 1);
    expect(timestamps.waitUs(first, 0)).toBe(0);
    expect(timestamps.isUnbound(0)).toBe(true);
    time.interval = { earliest: T + hour + MS, latest: T + hour + MS };
    expect(timestamps.next(0)).toBe(T + hour + MS);
    expect(timestamps.isUnbound(0)).toBe(false);
  });

  it('does the same if one of two clocks is far ahead, and does not follow that clock', () => {
    const timestamps = leader({ interval: { earliest: T, latest: T + 1_000_000 * MS } }, T);
    expect(timestamps.next(5 * MS)).toBe(T + 5 * MS);
    expect(timestamps.waitUs(T + 5 * MS, 0)).toBe(0);
    expect(timestamps.isUnbound(0)).toBe(true);
  });
});

describe('a leader with `--strict-time`', () => {
  it('waits instead of going on with timestamps that may be in the wrong order', () => {
    const time: { interval: Interval | undefined } = { interval: undefined };
    const clocks = { interval: () => time.interval, isPatient: () => false, isStrict: true };
    const timestamps = new Timestamps(timeLimits, clocks, T + 3_600_000 * MS, 0);
    expect(timestamps.next(60_000 * MS)).toBeUndefined();
    expect(timestamps.waitUs(T, 60_000 * MS)).toBeGreaterThan(0);
    expect(timestamps.isUnbound(60_000 * MS)).toBe(true);
    time.interval = { earliest: T, latest: T };
    expect(timestamps.waitUs(T + 3_600_000 * MS, 0)).toBe(3_600_000 * MS + 1);
  });
});
