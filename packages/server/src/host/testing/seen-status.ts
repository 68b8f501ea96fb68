/**
 * Makes a cluster status for tests: what server 'a', one of three voters, knows about its cluster.
 */
import type { Announcement, HeardPosition } from '../../cluster/cluster-message.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import type { Member } from '../../paxos/data/configuration.js';
import { clusterStatus, type ClusterStatus } from '../../cluster/status/cluster-status.js';

const SPREAD = { count: 0, p50: 0, p99: 0, max: 0 };
export const CHOSEN = 1_000_000;
const VOTERS = ['a', 'b', 'c'];

const member = (name: string): Member =>
  // reason: any text can be a member id here.
  ({ id: `${name}.1` as MemberId, name, peerAddress: `${name}:1`, clientUrl: `ws://${name}/sync` });

/** Servers other than the three voters belong to another cluster. */
const said = (name: string): Announcement => ({
  ...member(name), kind: 'announce', standing: 'member', cluster: VOTERS.includes(name) ? 'k' : 'other',
  list: VOTERS, version: '1', members: undefined,
});

const position = (slot: number): HeardPosition => ({
  kind: 'position', chosenSlot: slot, appliedSlot: slot, leader: member('a').id, fsyncMs: 1, loopLagMs: 0,
  wallMs: 0, heardAtMs: 0, clockOffsetMs: 0,
});

/**
 * `slots` says how many log entries each server has; servers that are missing there are not
 * connected. `leader` may be 'nobody'. The server `disputing` reports that the data of some servers
 * differ. The server `stateless` has lost its tables.
 */
export function seen(
  slots: Readonly<Record<string, number>>, leader = 'a', disputing = 'nobody', stateless = 'nobody',
): ClusterStatus {
  const says = (name: string) => ({
    isDisputed: name === disputing || undefined, lacksState: name === stateless || undefined,
  });
  const { a: own = CHOSEN, ...others } = slots;
  const names = Object.keys(others);
  return clusterStatus({
    node: 'a', version: '1', state: 'ready', list: new Map(), isLeading: leader === 'a',
    leader: VOTERS.includes(leader) ? member(leader) : undefined,
    machine: {
      id: member('a').id, standing: 'member', advice: () => undefined,
      heard: new Map(names.map((name) => [name, said(name)])),
      belonging: { cluster: 'k', self: member('a'), first: undefined },
      configuration: { number: 0, fromSlot: 1, voters: VOTERS.map(member), learners: [] },
    },
    links: names.map((name) => ({
      name, channel: 'control', isUp: true, isWanted: true, address: undefined, roundTripMs: 1, bufferedBytes: 0,
      problem: undefined,
    })),
    positions: new Map(Object.entries(others).map(([name, slot]) => [name, { ...position(slot), ...says(name) }])),
    own: { chosenSlot: own, appliedSlot: own, fsyncMs: 1, loopLagMs: 0, ...says('a') },
    fsync: SPREAD, commit: SPREAD, proposalsInFlight: 0, commits: 0, wallMs: 0,
  });
}
