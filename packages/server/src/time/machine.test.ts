import { describe, expect, it } from 'vitest';
import { isAtLength, runs, seeds } from '../../../../test/chance.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { Interval } from './interval.js';
import { timeLimits } from './limits.js';
import { TimeMachine, type TimeConfig } from './machine.js';
import type { TimeMessage } from './message.js';
import { RandomClocks } from './testing/random-clocks.js';

const SEEDS = runs(40);
const S = 1_000_000;
const WALL = 1_700_000_000 * S;
const DAY = 86_400 * S;

describe('nodes that crash, sleep, change and have wrong clocks', () => {
  it('give a commit a higher timestamp than every commit that anybody had been told about', () => {
    const sum = { commits: 0, waited: 0, unbound: 0, changes: 0, lostDisks: 0, jumps: 0, wrongStarts: 0 };
    for (const seed of seeds(SEEDS)) {
      const clocks = new RandomClocks(seed);
      expect(clocks.run(), `seed ${seed}`).toBeUndefined();
      for (const key of Object.keys(sum) as (keyof typeof sum)[]) sum[key] += clocks.tally[key];
    }
    // Make sure that all these things happened often. Otherwise the test would prove nothing.
    expect(sum.commits).toBeGreaterThan(SEEDS * 500);
    expect(sum.waited).toBeGreaterThan(SEEDS * 20);
    expect(sum.unbound).toBeLessThan(sum.commits / 3);
    // The other events are so rare that a few seeds may have none of them.
    if (!isAtLength) return;
    expect(sum.changes).toBeGreaterThan(SEEDS * 1.5);
    expect(sum.jumps).toBeGreaterThan(SEEDS / 4);
    expect(sum.wrongStarts).toBeGreaterThan(SEEDS / 10);
    expect(sum.lostDisks).toBeGreaterThan(SEEDS / 20);
  });
});

describe('a single node', () => {
  it('knows the time exactly, at once after a start', () => {
    const { time } = lone({});
    expect(time.interval(0)).toEqual({ earliest: WALL, latest: WALL });
    expect(time.interval(5 * S)).toEqual({ earliest: WALL + 5 * S, latest: WALL + 5 * S });
  });

  it('follows a jump of its wall clock only forward, and only if the clock stays there', () => {
    const { time } = lone({});
    const aheadAt = (now: number, wallAheadUs: number) => {
      time.tick(WALL + now + wallAheadUs, now);
      return (time.interval(now)?.latest ?? 0) - WALL - now;
    };
    expect([aheadAt(S, DAY), aheadAt(200 * S, DAY), aheadAt(201 * S, 0)]).toEqual([0, 0, 0]);
    expect([aheadAt(400 * S, DAY), aheadAt(700 * S, DAY)]).toEqual([0, DAY]);
    expect([aheadAt(701 * S, 0), aheadAt(2_000 * S, 0)]).toEqual([DAY, DAY]);
  });

  it('has the right time at once after its machine has slept', () => {
    const { time } = lone({});
    time.slept(WALL + DAY + S, S, DAY);
    expect(time.interval(S)?.latest).toBe(WALL + DAY + S);
  });

  it('continues above the timestamps on its disk if its wall clock was set back', () => {
    const { time } = lone({ highestUs: WALL + 50 * S });
    expect(time.interval(0)?.earliest).toBeGreaterThan(WALL + 50 * S);
  });

  it('also continues above timestamps that it finds a moment after its start', () => {
    const { time } = lone({});
    time.noteTimestamp(WALL + 3_600 * S);
    time.tick(WALL + S, S);
    expect(time.interval(S)?.earliest).toBeGreaterThan(WALL + 3_600 * S);
  });

  it('waits after a restart if other nodes have read its clock', () => {
    const { time } = lone({ ceilingUs: WALL + 2 * S });
    time.tick(WALL + S, S);
    expect(time.interval(S)).toBeUndefined();
    time.tick(WALL + 1.2 * S, 1.2 * S);
    expect(time.interval(1.2 * S)?.earliest).toBe(WALL + 2 * S);
  });

  it('answers other nodes only when its ceiling is on disk', () => {
    const { time, sent, ceilings } = lone({});
    const question: TimeMessage = { kind: 'time-question', tag: 7, listNumber: -1 };
    time.message(OTHER, question, S);
    expect(sent).toEqual([]);
    expect(ceilings).toHaveLength(1);
    time.ceilingSaved(ceilings[0] ?? 0);
    time.message(OTHER, question, S);
    expect(sent).toMatchObject([{ tag: 7, clockUs: WALL + S, newerList: { number: 0, ids: [SELF] } }]);
  });
});

describe('a timekeeper that once started with a wrong date', () => {
  it('takes the time of the others, instead of waiting until that date', () => {
    const year = 365 * 86_400 * S;
    const { time, sent, ceilings } = lone({ ceilingUs: WALL + year });
    const others = [OTHER, THIRD];
    time.configured({ number: 1, ids: [SELF, ...others] }, 0);
    for (let now = 0; now < 1.5 * S; now += S / 8) {
      time.tick(WALL + year + now, now);
      const { tag } = sent.at(-1) ?? { tag: 0 };
      const answer = { kind: 'time-answer', tag, clockUs: WALL + now, wallAheadUs: 0, listNumber: 1, newerList: undefined } as const;
      for (const other of others) time.message(other, answer, now + 1_000);
    }
    expect(ceilings).toHaveLength(1);
    expect(ceilings[0]).toBeLessThan(WALL + 5 * S);
    const question: TimeMessage = { kind: 'time-question', tag: 1, listNumber: 1 };
    time.message(OTHER, question, 1.5 * S);
    const [answer] = sent.slice(-1);
    expect(answer?.kind === 'time-answer' && Math.abs((answer.clockUs ?? 0) - WALL - 1.5 * S)).toBeLessThan(10_000);
  });
});

describe('a timekeeper that finds two others a day apart', () => {
  describe.each([
    { who: 'is new', ceilingUs: undefined },
    { who: 'has restarted', ceilingUs: WALL - 2 * DAY },
  ])('and $who', ({ ceilingUs }) => {
    it('does not join the one that is behind its log, even if its own date is as wrong', () => {
      const clockUs = clockAmong([WALL, WALL + DAY], { ceilingUs, highestUs: WALL + 3_600 * S });
      expect(Math.abs(clockUs - WALL - DAY)).toBeLessThan(5 * S);
    });

    it('does not join the one that is ahead because of a timestamp that will soon have passed', () => {
      const clockUs = clockAmong([WALL, WALL + DAY], { ceilingUs, highestUs: WALL + 5 * S });
      expect(Math.abs(clockUs - WALL)).toBeLessThan(5 * S);
    });
  });
});

describe('three timekeepers that were stopped together', () => {
  const orders = [[0, 0, 0], [0, 0.1, 0.2], [0.2, 0.1, 0], [0, 8, 8], [0, 8, 16], [16, 8, 0], [8, 0, 16]];

  it.each(orders)('ignore a clock that is a day off, if they start after %d, %d and %d s', (...startsS) => {
    for (const wrongUs of [DAY, -DAY]) {
      const errors = errorsAfterStart(startsS.map((startS, index) => ({ startS, wallErrorUs: index === 0 ? wrongUs : 0 })));
      expect(Math.max(...errors)).toBeLessThan(S);
    }
  });

  it.each(orders)('ignore a ceiling from a wrong date, if they start after %d, %d and %d s', (...startsS) => {
    const errors = errorsAfterStart(startsS.map((startS, index) => ({ startS, ceilingUs: index === 0 ? WALL + DAY : undefined })));
    expect(Math.max(...errors)).toBeLessThan(S);
  });

  it('take the earlier date if only two of them return, and those disagree', () => {
    const errors = errorsAfterStart([{ startS: 0, wallErrorUs: DAY }, { startS: 0 }, { startS: Infinity }]);
    expect(errors).toHaveLength(2);
    expect(Math.max(...errors)).toBeLessThan(S);
  });
});

describe('two timekeepers that restart, of which one has always been a day behind', () => {
  const lastCommitUs = WALL - 60 * S;
  const behind = { startS: 0, wallErrorUs: -DAY, ceilingUs: WALL - DAY };
  const right = { startS: 0, ceilingUs: lastCommitUs + 2 * S, highestUs: lastCommitUs };

  it('both begin above the last commit in their logs', () => {
    const intervals = intervalsAfterStart([{ ...behind, highestUs: lastCommitUs }, right]);
    expect(intervals).toHaveLength(2);
    for (const { earliest } of intervals) expect(earliest).toBeGreaterThan(lastCommitUs);
  });

  it.each([
    { when: 'soon after', ceilingUs: lastCommitUs + 2 * S },
    { when: 'long after', ceilingUs: WALL },
  ])('do not go below a commit that only the other one has, if it stopped $when that commit', ({ ceilingUs }) => {
    const intervals = intervalsAfterStart([behind, { ...right, ceilingUs }]);
    expect(intervals).toHaveLength(2);
    for (const { latest } of intervals) expect(latest).toBeGreaterThan(lastCommitUs);
  });
});

/** Makes a node the third timekeeper beside two with these clocks. Returns its clock after 2 s. */
function clockAmong(clocksUs: readonly number[], disk: Pick<TimeConfig, 'ceilingUs' | 'highestUs'>): number {
  const others = [OTHER, THIRD];
  const sent: TimeMessage[] = [];
  const ceilings: number[] = [];
  const time = new TimeMachine(
    { self: SELF, limits: timeLimits, ...disk },
    { send: (_, message) => sent.push(message), saveCeiling: (us) => ceilings.push(us) },
    WALL, 0,
  );
  time.configured({ number: 0, ids: others }, 0);
  for (let now = 0; now <= 2 * S; now += S / 8) {
    if (now === S / 4) time.configured({ number: 1, ids: [...others, SELF] }, now);
    time.tick(WALL + now, now);
    for (const us of ceilings.splice(0)) time.ceilingSaved(us);
    const { tag } = sent.at(-1) ?? { tag: 0 };
    for (const [index, other] of others.entries()) {
      const clockUs = (clocksUs[index] ?? 0) + now;
      time.message(other, { kind: 'time-answer', tag, clockUs, wallAheadUs: 0, listNumber: 0, newerList: undefined }, now);
    }
  }
  time.message(OTHER, { kind: 'time-question', tag: 1, listNumber: 1 }, 2 * S);
  const answer = sent.at(-1);
  return answer?.kind === 'time-answer' ? answer.clockUs ?? 0 : 0;
}

interface StartPlan {
  readonly startS: number;
  readonly wallErrorUs?: number;
  readonly ceilingUs?: number | undefined;
  readonly highestUs?: number;
}

const RUN_US = 40 * S;

/** Returns how wrong the time of each timekeeper is at the end of `intervalsAfterStart`. */
function errorsAfterStart(plans: readonly StartPlan[]): number[] {
  return intervalsAfterStart(plans).map(({ earliest, latest }) =>
    Math.max(Math.abs(earliest - WALL - RUN_US), Math.abs(latest - WALL - RUN_US)));
}

/** Runs timekeepers that by default stopped an hour ago. Returns their intervals after 40 s. */
function intervalsAfterStart(plans: readonly StartPlan[]): Interval[] {
  const ids = plans.map((_, index) => `node-${index}.1` as MemberId);
  const nodes = new Map<MemberId, TimeMachine>();
  const tasks: (() => void)[] = [];
  let now = 0;
  for (; now < RUN_US; now += S / 40) {
    for (const [index, { startS, wallErrorUs = 0, ceilingUs = WALL - 3_600 * S, highestUs = 0 }] of plans.entries()) {
      const self = ids[index] as MemberId;
      if (now < startS * S) continue;
      if (!nodes.has(self)) {
        const time: TimeMachine = new TimeMachine({ self, limits: timeLimits, ceilingUs, highestUs }, {
          send: (to, message) => tasks.push(() => nodes.get(to)?.message(self, message, now)),
          saveCeiling: (us) => tasks.push(() => time.ceilingSaved(us)),
        }, WALL + wallErrorUs + now, now);
        nodes.set(self, time);
        time.configured({ number: 0, ids }, now);
      }
      if ((now - startS * S) % timeLimits.askEveryUs === 0) nodes.get(self)?.tick(WALL + wallErrorUs + now, now);
      while (tasks.length > 0) tasks.shift()?.();
    }
  }
  return [...nodes.values()].map((time) => time.interval(now) ?? { earliest: 0, latest: 0 });
}

// reason: `MemberId` is a branded string of this form.
const SELF = 'a.1' as MemberId;
const OTHER = 'b.1' as MemberId;
const THIRD = 'c.1' as MemberId;

function lone(config: Partial<TimeConfig>): { time: TimeMachine; sent: TimeMessage[]; ceilings: number[] } {
  const sent: TimeMessage[] = [];
  const ceilings: number[] = [];
  const time = new TimeMachine(
    { self: SELF, limits: timeLimits, ceilingUs: undefined, highestUs: 0, ...config },
    { send: (_, message) => sent.push(message), saveCeiling: (us) => ceilings.push(us) },
    WALL, 0,
  );
  time.configured({ number: 0, ids: [SELF] }, 0);
  return { time, sent, ceilings };
}
