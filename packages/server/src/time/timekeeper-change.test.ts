import { describe, expect, it } from 'vitest';
import type { Interval } from './interval.js';
import { timeLimits } from './limits.js';
import { TimekeeperChange } from './timekeeper-change.js';

const { sampleLifeUs, changeWaitMaxUs } = timeLimits;
const WIDTH_US = 1_000;

function change(listKnownSince: number | undefined, isKnown = true) {
  const interval = (now: number): Interval | undefined =>
    (isKnown ? { earliest: now, latest: now + WIDTH_US } : undefined);
  return new TimekeeperChange(timeLimits, { listKnownSince, interval }, 0);
}

describe('a change of the timekeepers', () => {
  it('waits until no node can have a sample from before the last change', () => {
    const rule = change(0);
    const times = [0, 2 * sampleLifeUs - 2 * WIDTH_US, 2 * sampleLifeUs - 1];
    expect(times.map((now) => rule.state(now))).toEqual(['waiting', 'waiting', 'waiting']);
  });

  it('then waits until the clocks have passed every timestamp that may have been told', () => {
    const rule = change(0);
    const times = [0, WIDTH_US, WIDTH_US + 1].map((us) => 2 * sampleLifeUs + us);
    expect(times.map((now) => rule.state(now))).toEqual(['waiting', 'waiting', 'ready']);
  });

  it.each([
    ['no majority knows the last change', change(undefined)], ['the time is not known', change(0, false)],
  ])('is never ready while %s, and is late in the end', (_, rule) => {
    expect([changeWaitMaxUs, changeWaitMaxUs + 1].map((now) => rule.state(now))).toEqual(['waiting', 'late']);
  });
});
