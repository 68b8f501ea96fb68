import { describe, expect, test } from 'vitest';
import { statusText } from '../cli/cluster.js';
import { paxosLimits } from '../paxos/data/limits.js';
import { CHOSEN, seen } from '../host/testing/seen-status.js';
import { diagnose } from './cluster-doctor.js';
import { furthestMember, type ClusterStatus } from '../cluster/status/cluster-status.js';

const DISK = { syncs: { p50: 0.5, p99: 2 }, setAside: [] };

const toleranceOf = (status: ClusterStatus): string | undefined =>
  diagnose(status, DISK).map(({ level, code }) => `${level} ${code}`).find((text) => /tolerance|quorum/.test(text));

describe('the number of servers that may still fail', () => {
  const window = paxosLimits.windowSlotsMax;
  const groups: [what: string, slots: Record<string, number>, survives: number, finding: string][] = [
    ['is one of three if all have nearly the same log', { b: CHOSEN, c: CHOSEN - window }, 1, 'ok tolerance'],
    ['is zero if one of three lacks many entries and cannot vote yet', { b: CHOSEN, c: CHOSEN - 900_000 }, 0, 'error no-tolerance'],
    ['is zero if one of three is down', { b: CHOSEN }, 0, 'error no-tolerance'],
    ['is zero if one is down and another one lacks many entries', { b: CHOSEN - 900_000 }, 0, 'error no-tolerance'],
    ['is negative if two of three are down', {}, -1, 'error no-quorum'],
  ];
  for (const [what, slots, survives, finding] of groups) {
    test(what, () => {
      const status = seen(slots);
      expect([status.survives, toleranceOf(status)]).toEqual([survives, finding]);
    });
  }

  test('does not count on a server that has lost its tables, even if the log is short', () => {
    expect(seen({ a: 9, b: 9, c: 9 }, 'a', 'nobody', 'b')).toMatchObject({ survives: 0, votersLevel: 2 });
  });

  test('is shown together with the servers that lack many commits and those that are down', () => {
    expect(statusText(seen({ b: CHOSEN, c: 0 })))
      .toContain("All 3 voting nodes are running (1 is far behind), and 'a' is the leader. The next failure will stop the group.");
  });

  test('does not change if a server of another cluster with a longer log is connected', () => {
    expect(seen({ b: CHOSEN, c: CHOSEN, x: 2 * CHOSEN })).toMatchObject({ survives: 1, votersLevel: 3 });
  });
});

describe('the server to take a backup from if a majority is lost', () => {
  test('is the member of this cluster with the most commits', () => {
    expect(furthestMember(seen({ a: 5, b: 7, x: 9 }))?.name).toBe('b');
    expect(furthestMember(seen({ a: 7, b: 7 }))?.name).toBe('a');
  });

  test('is named by the doctor command, and is never a server without data', () => {
    const messageOf = (status: ClusterStatus): string | undefined =>
      diagnose(status, DISK).find(({ code }) => code === 'no-quorum')?.message;
    expect(messageOf(seen({ a: 7 }, 'nobody'))).toContain("'a' has applied most (slot 7)");
    expect(messageOf(seen({ a: 0 }, 'nobody'))).toContain("No member that 'a' sees has data");
  });
});

describe('the time of the cluster', () => {
  const time = { widthMs: 0.42, waitP99Ms: 0, isUnbound: false, isStrict: false, clocksOff: [] };
  const codesOf = (status: ClusterStatus): string[] => diagnose(status, DISK).map(({ code }) => code);

  test('is shown with its accuracy, and with how long commits wait', () => {
    const status = { ...seen({ b: CHOSEN, c: CHOSEN }), time };
    expect(statusText(status)).toContain("known here to 0.4 ms. 99 % of this node's last commits have waited up to 0.00 ms for it.");
    expect(codesOf(status)).not.toContain('clock-unbound');
  });

  test('is reported as a problem if clocks are wrong or cannot be read', () => {
    const status = { ...seen({ b: CHOSEN }), time: { ...time, widthMs: undefined, isUnbound: true, clocksOff: ['b'] } };
    expect(statusText(status)).toContain('not known here. Clocks that differ: b. Timestamps may have the wrong order');
    expect(codesOf(status)).toEqual(expect.arrayContaining(['clock-off', 'clock-unbound']));
  });

  test('is compared with UTC, and a wrong date is reported with its cure', () => {
    const status = (aheadMs: number, boundMs?: number, source?: string) =>
      ({ ...seen({ b: CHOSEN }), time: { ...time, civil: { aheadMs, boundMs, source } } });
    expect(statusText(status(-0.2, 1.26, 'b'))).toContain("It differs from UTC by at most 1.3 ms, as the time service of 'b' says.");
    expect(statusText(status(12))).toContain('follows the wall clocks of the voters, and is 12.0 ms ahead of them');
    expect(codesOf(status(-900))).not.toContain('date-wrong');
    const messages = [-3 * 3_600_000, 9e9].map((aheadMs) =>
      diagnose(status(aheadMs), DISK).find(({ code }) => code === 'date-wrong')?.message);
    expect(messages[0]).toMatch(/3\.0 hours behind UTC.*stop all nodes, and start them together/);
    expect(messages[1]).toMatch(/104\.2 days ahead of UTC.*--reset-time/);
  });

  test('of a single server is reported with its cure if it is ahead of the clock', () => {
    const findings = diagnose({ ...seen({}), time: undefined, loneAheadMs: 3 * 3_600_000 }, DISK);
    expect(findings.find(({ code }) => code === 'date-wrong')?.message).toMatch(/3\.0 hours ahead.*--reset-time/);
  });

  test('is reported as an error if updates are refused because it is not known', () => {
    const status = { ...seen({ b: CHOSEN }), time: { ...time, isUnbound: true, isStrict: true } };
    expect(statusText(status)).toContain('Updates are refused until it is known (clock-unbound)');
    const [finding] = diagnose(status, DISK).filter(({ code }) => code === 'clock-unbound');
    expect(finding?.level).toBe('error');
    expect(finding?.message).toContain('Clients keep them and send them again');
  });
});

describe('spaces that wait for the decision of another partition', () => {
  test('are named, with the partition that must decide', () => {
    // reason: any text can be a space id here.
    const stuck = [1, 2, 3, 4, 5, 6, 7].map((n) => ({ space: `home/p${n}`, home: 'home/ann', group: 17 + n % 2 }) as never);
    const found = diagnose({ ...seen({ b: CHOSEN }), stuck }, DISK).find(({ code }) => code === 'spaces-stuck');
    expect(found?.level).toBe('error');
    expect(found?.message).toContain("'home/p5' and 2 more");
    expect(found?.message).toContain("'home/ann'");
    expect(found?.message).toContain('groups 18, 17');
    expect(diagnose(seen({ b: CHOSEN }), DISK).map(({ code }) => code)).not.toContain('spaces-stuck');
  });
});

describe('servers with different data, if no majority agrees', () => {
  test('are reported as an error in the status and by the doctor command, with what to do', () => {
    for (const status of [seen({ b: CHOSEN }, 'a', 'a'), seen({ b: CHOSEN }, 'b', 'b')]) {
      expect(status.disputed).toMatchObject({ code: 'state-disputed' });
      expect(diagnose(status, DISK)).toContainEqual({ level: 'error', ...status.disputed });
      expect(statusText(status)).toContain('state-disputed: Members have different states');
    }
  });

  test('are reported only if the present leader has found the difference', () => {
    expect(seen({ b: CHOSEN }, 'b', 'a').disputed).toBeUndefined();
    expect(seen({ b: CHOSEN }, 'a', 'b').disputed).toBeUndefined();
  });
});
