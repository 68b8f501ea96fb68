import { describe, expect, it } from 'vitest';
import { runs, seeds } from '../../../../test/chance.js';
import { seeded } from '../paxos/testing/random-cluster.js';
import { timeLimits } from './limits.js';
import { LoneTime, type Gap } from './lone-time.js';

const S = 1_000_000;
const HOUR = 3_600 * S;
const BEGIN = 1_700_000_000 * S;

/** A server whose wall clock is ahead by `wallAheadUs`, and whose last commit was at `lastUs`. */
function started({ wallAheadUs = 0, lastUs = 0, gaps = [] as Gap[] } = {}) {
  const machine = { wallAheadUs, awakeUs: 0, asleepUs: 0 };
  const rightUs = () => BEGIN + machine.awakeUs + machine.asleepUs;
  const told: number[] = [];
  const time = new LoneTime({
    limits: timeLimits, gaps: () => gaps,
    wallUs: () => Math.floor((rightUs() + machine.wallAheadUs) / 1_000) * 1_000,
    monotonicUs: () => machine.awakeUs, asleepUs: () => machine.asleepUs,
    differs: (aheadUs) => told.push(Math.sign(aheadUs)), wentBack: () => undefined,
  });
  time.noteTimestamp(lastUs);
  const read = (afterUs: number) => {
    machine.awakeUs += afterUs;
    return time.interval(time.now()).latest;
  };
  /** Lets time pass. Returns by how many seconds the server's time is wrong then. */
  const errorAfter = (us: number) => Math.round((read(us) - rightUs()) / S) + 0;
  return { machine, told, read, errorAfter, rightUs };
}

describe('the time of a single server', () => {
  it('stays right and never goes back, while the machine sleeps and its clock jumps for minutes', () => {
    for (const seed of seeds(runs(20))) {
      const random = seeded(seed);
      const { machine, read, rightUs } = started();
      let [lastUs, rightAtUs] = [0, 0];
      for (let step = 0; step < 500; step++) {
        if (machine.awakeUs >= rightAtUs && machine.wallAheadUs !== 0) machine.wallAheadUs = 0;
        else if (machine.wallAheadUs === 0 && random() < 0.05) {
          machine.wallAheadUs = (random() < 0.5 ? -3 : 3) * S * 10 ** (7 * random());
          rightAtUs = machine.awakeUs + 280 * S * random();
        } else if (machine.wallAheadUs === 0 && random() < 0.02) machine.asleepUs += HOUR;
        const us = read(random() < 0.5 ? 1 + 500 * random() : 10 * S * random());
        expect(us, `seed ${seed}`).toBeGreaterThan(lastUs);
        // A read at `Date.now()` must include each commit before it.
        expect(rightUs() - us, `seed ${seed}`).toSatisfy((behindUs: number) => behindUs >= 0 && behindUs <= 1_000);
        lastUs = us;
      }
    }
  });

  it('follows a clock that stays ahead, and comes back if the commits show the leap', () => {
    const { machine, errorAfter, told } = started({ gaps: [{ fromUs: BEGIN, toUs: BEGIN + 24 * HOUR }] });
    machine.wallAheadUs = 24 * HOUR;
    expect([errorAfter(S), errorAfter(301 * S)]).toEqual([0, 86_400]);
    machine.wallAheadUs = 0;
    expect([errorAfter(S), errorAfter(301 * S)]).toEqual([86_400, 0]);
    expect(told).toEqual([-1, 0, 1, 0]);
  });

  it('comes back at once if the date is corrected soon after a start', () => {
    const gaps = [{ fromUs: BEGIN - HOUR, toUs: BEGIN + 24 * HOUR }];
    const { machine, errorAfter } = started({ wallAheadUs: 24 * HOUR, lastUs: BEGIN - HOUR, gaps });
    expect(errorAfter(S)).toBe(86_400);
    machine.wallAheadUs = 0;
    expect(errorAfter(20 * S)).toBe(0);
  });

  it('lets the clock catch up if its commits are ahead for no known reason', () => {
    const { errorAfter } = started({ lastUs: BEGIN + 60 * S });
    expect([errorAfter(0), errorAfter(300 * S), errorAfter(400 * S)]).toEqual([60, 30, 0]);
  });
});
