import { describe, expect, test } from 'vitest';
import { statusText } from '../cli/cluster.js';
import { RecentSamples } from '../drivers/process/recent-samples.js';
import { diagnose, type Checkup } from './cluster-doctor.js';
import type { ClusterStatus, NodeStatus } from '../cluster/status/cluster-status.js';

const SPREAD = { count: 1, p50: 1, p99: 2, max: 2 };
const DISK = { syncs: { p50: 0.5, p99: 2 }, setAside: [] };

const node = (name: string, more: Partial<NodeStatus> = {}): NodeStatus => ({
  name, id: `${name}.abcdefgh`, role: 'voter', isSelf: false, isUp: true, standing: 'member', cluster: 'k',
  peerAddress: `${name}:1`, clientUrl: `ws://${name}/sync`, version: '1.0.0', chosenSlot: 12,
  appliedSlot: 10, lagSlots: 2, lacksState: false, isPurging: false, fsyncMs: 0.75, loopLagMs: 1, clockOffsetMs: 1, roundTripMs: 0.5,
  problem: undefined, ...more,
});

const status = (nodes: readonly NodeStatus[], more: Partial<ClusterStatus> = {}): ClusterStatus => {
  const voters = nodes.filter(({ role }) => role === 'voter' || role === 'leader');
  const [votersUp, quorum] = [voters.filter(({ isUp }) => isUp).length, Math.floor(voters.length / 2) + 1];
  return {
    node: 'a', version: '1.0.0', cluster: 'k', standing: 'member', state: 'ready', advice: undefined,
    stuck: [], brokenLinks: [],
    disputed: undefined,
    configuration: 3, leader: 'a', isLeading: true,
    voters: voters.length, quorum, votersUp, votersLevel: votersUp, votersLost: 0,
    survives: votersUp - quorum, nodes,
    fsync: SPREAD, commit: SPREAD, proposalsInFlight: 0, commits: 0, wallMs: 0, ...more,
  };
};

const three = [node('a', { role: 'leader', isSelf: true }), node('b'), node('c')];
const codes = (seen: ClusterStatus, disk: Checkup = DISK): string[] =>
  diagnose(seen, disk).map(({ level, code }) => `${level} ${code}`);

describe('the command `oxbow cluster doctor`', () => {
  test('names the address of a leader that clients cannot reach', () => {
    expect(diagnose(status(three, { isLeaderUnreachable: true }), DISK)).toContainEqual({
      level: 'warning', code: 'leader-unreachable', message: expect.stringContaining("'a' at ws://a/sync"),
    });
  });

  test('warns a month before a certificate expires, and reports an error when it has expired', () => {
    const day = 24 * 3_600_000;
    const found = (certificateEndsAtMs: number): string[] =>
      codes(status(three), { ...DISK, certificateEndsAtMs }).filter((code) => code.includes('certificate'));
    expect([31, 29, -1].map((days) => found(days * day)))
      .toEqual([[], ['warning certificate-ends'], ['error certificate-ends']]);
  });

  test('reports no problem for a healthy cluster', () => {
    expect(codes(status(three))).toEqual(['ok tolerance', 'ok disk']);
  });

  const down = { isUp: false, problem: { code: 'peer-misnamed', message: 'c answered.' } };
  const findings: [what: string, seen: ClusterStatus, code: string][] = [
    ['a cluster in which no further server may fail', status([three[0] ?? node('a'), node('b'), node('c', down)]), 'error no-tolerance'],
    ['a server that answers under another name', status([three[0] ?? node('a'), node('b'), node('c', down)]), 'error peer-misnamed'],
    ['a cluster without a majority', status([three[0] ?? node('a'), node('b', down), node('c', down)]), 'error no-quorum'],
    ['a majority that has lost its disks', status([three[0] ?? node('a'), node('b', down), node('c', down)], { votersLost: 2 }), 'error majority-lost'],
    ['a cluster without a leader', status(three, { leader: undefined }), 'error no-leader'],
    ['an even number of voters', status([...three, node('d')]), 'warning voters-even'],
    ['a cluster with a single server', status([three[0] ?? node('a')]), 'warning no-tolerance'],
    ['a connected server that is not a member', status([...three, node('d', { role: 'outside', standing: 'fresh' })]), 'warning node-outside'],
    ['a server on the list that was never connected', status([...three, node('d', { role: 'missing', isUp: false })]), 'warning node-unreachable'],
    ['clocks that differ', status([...three.slice(0, 2), node('c', { clockOffsetMs: -900 })]), 'warning clock-offset'],
    ['a clock that is so wrong that clients cannot connect', status([...three.slice(0, 2), node('c', { clockOffsetMs: 86_400_000 })]), 'error clock-offset'],
    ['an overloaded server', status([...three.slice(0, 2), node('c', { loopLagMs: 400 })]), 'warning loop-late'],
    ['a server that lacks many commits', status([...three.slice(0, 2), node('c', { lagSlots: 50_000 })]), 'warning node-behind'],
    ['servers with different versions', status([...three.slice(0, 2), node('c', { version: '1.1.0' })]), 'warning versions-differ'],
    ['what the server itself is waiting for', status(three, { advice: { code: 'cluster-lists-differ', message: 'x' } }), 'error cluster-lists-differ'],
  ];
  for (const [what, seen, code] of findings) {
    test(`reports ${what}`, () => expect(codes(seen)).toContain(code));
  }

  test('reports a node that is far behind in one partition, but not one that lags a little in many', () => {
    const logsAt = (slots: number[]) => slots.map((slot, index) =>
      ({ group: index + 1, chosenSlot: slot, appliedSlot: slot }));
    const seen = status([
      node('a', { role: 'leader', isSelf: true, logs: logsAt(Array(500).fill(60_000)) }),
      node('b', { logs: logsAt(Array(500).fill(59_950)) }),
      node('c', { logs: logsAt([60_000, 10_000]) }),
    ]);
    expect(diagnose(seen, DISK).filter(({ code }) => code === 'node-behind')).toMatchObject([
      { message: expect.stringContaining("'c' is 50000 slots behind") },
    ]);
  });

  test('does not call any server a stranger if it runs on a server that itself waits to be added', () => {
    const nodes = ['a', 'b', 'd'].map((name) => node(name, { role: 'outside', isSelf: name === 'd' }));
    const advice = { code: 'waiting-to-be-added', message: 'x' };
    expect(codes(status(nodes, { node: 'd', configuration: undefined, leader: undefined, advice })))
      .toEqual(['error waiting-to-be-added', 'ok disk']);
  });

  test('suggests removing a server from the list if it cannot be reached and is not a member', () => {
    const missing = node('d', { role: 'missing', isUp: false });
    expect(diagnose(status([...three, missing]), DISK).map(({ message }) => message).join())
      .toContain("add it, or take it off this node's list");
  });

  test('advises adding a server if all servers are up but none of them may fail', () => {
    const findings = diagnose(status(three.slice(0, 2)), DISK);
    expect(findings[0]).toMatchObject({
      level: 'warning', code: 'no-tolerance', message: expect.stringContaining('Add a node') as string,
    });
  });

  test('warns if a running node does not say whether it has found damage', () => {
    const checkup = { ...DISK, damage: [{ node: 'a', found: [] }, { node: 'b', found: undefined }] };
    expect(diagnose(status(three), checkup).filter(({ level }) => level !== 'ok')).toEqual([
      { level: 'warning', code: 'damage-unknown', message: expect.stringContaining("'b'") },
    ]);
    const withoutB = three.map((one) => (one.name === 'b' ? { ...one, isUp: false } : one));
    expect(codes(status(withoutB), checkup)).not.toContain('warning damage-unknown');
  });

  test('names the folders with damaged data that were set aside', () => {
    const findings = diagnose(status(three), { ...DISK, setAside: ['/data/set-aside-1-state-diverged'] });
    expect(findings.at(-1)).toMatchObject({
      level: 'warning', code: 'data-set-aside', message: expect.stringContaining('/data/set-aside-1-state-diverged. The name says why') as string,
    });
  });

  test('reports a space that is nearly full', () => {
    expect(codes(status(three), { ...DISK, spaceFullest: 0.79 })).not.toContain('warning space-nearly-full');
    expect(codes(status(three), { ...DISK, spaceFullest: 0.8 })).toContain('warning space-nearly-full');
  });

  test('reports a slow disk', () => {
    expect(codes(status(three), { ...DISK, syncs: { p50: 5, p99: 80 } })).toContain('warning disk-slow');
  });
});

test('the status of a cluster is printed as an aligned table', () => {
  const text = statusText(status([...three.slice(0, 2), node('c', {
    isUp: false, chosenSlot: undefined, appliedSlot: undefined, lagSlots: undefined, fsyncMs: undefined,
    roundTripMs: undefined, clockOffsetMs: undefined, problem: { code: 'link-silent', message: 'Silent.' },
  })]));
  expect(text).toBe([
    "Cluster k, configuration 3, as 'a' sees it (ready).",
    "Only 2 of the 3 voting nodes are running, and 'a' is the leader. The next failure will stop the group.",
    '',
    'node  id          role    link  chosen  applied  behind  sync ms  round trip ms  clock ms  version  app',
    'a     a.abcdefgh  leader  self      12       10       2     0.75              -         -  1.0.0      -',
    'b     b.abcdefgh  voter   up        12       10       2     0.75           0.50         1  1.0.0      -',
    'c     c.abcdefgh  voter   DOWN       -        -       -        -              -         -  1.0.0      -',
    '',
    'c: link-silent: Silent.',
  ].join('\n'));
});

test('the status of a server that belongs to no cluster counts no voters', () => {
  const waiting = status([node('a', { role: 'outside', isSelf: true })], { cluster: undefined, state: 'starting' });
  expect(statusText(waiting)).toMatch(/^'a' belongs to no cluster yet \(starting\)\.\n\nnode/);
});

test('`RecentSamples` replaces old samples by new ones', () => {
  const samples = new RecentSamples();
  expect(samples.spread()).toEqual({ count: 0, p50: 0, p99: 0, max: 0 });
  for (let i = 0; i < 1_000; i++) samples.add(i);
  expect(samples.spread()).toMatchObject({ count: 512, max: 999 });
  expect(samples.spread().p50).toBeGreaterThan(488);
  expect(samples.newest).toBe(999);
});
