/**
 * The state of the whole cluster as one server sees it, for operators. The status page shows it,
 * `oxbow cluster status` prints it, and `oxbow cluster doctor` looks for problems in it.
 */
import { splitVersion } from '../app-version.js';
import type {
  Announcement, HeardPosition, LogPosition, StuckSpaceOfGroup,
} from '../cluster-message.js';
import type { ClusterMachine } from '../machine.js';
import { detoursOf, type NodeLinkState } from '../node-links.js';
import { placeOf, type NodeLabels } from '../node-labels.js';
import type { NodeList } from '../node-list.js';
import { nameOfMember } from '../node-name.js';
import type { Advice } from '../outputs.js';
import type { PartitionsStatus } from './partitions-status.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import { quorumSize, type Configuration, type Member } from '../../paxos/data/configuration.js';
import { paxosLimits } from '../../paxos/data/limits.js';
import type { CivilFigures, TimeFigures } from '../../time/figures.js';

/** The percentiles of recent samples. */
export interface Spread {
  readonly count: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

export type NodeRole =
  | 'leader'
  | 'voter'
  | 'learner'
  /**
   * The server is connected, but it is not a member: it waits to be added, was removed, or belongs
   * to another cluster.
   */
  | 'outside'
  /** The server is on the operator's list, but was never connected. */
  | 'missing';

export interface NodeStatus {
  readonly name: string;
  readonly id: string | undefined;
  readonly role: NodeRole;
  readonly isSelf: boolean;
  /** True if the server is connected. Always true for the server that reports this status. */
  readonly isUp: boolean;
  readonly standing: string | undefined;
  /**
   * The id of the cluster to which the server belongs. Undefined if it belongs to none, or is not
   * connected.
   */
  readonly cluster: string | undefined;
  readonly peerAddress: string | undefined;
  readonly clientUrl: string | undefined;
  readonly version: string | undefined;
  /** Undefined: the node is down. */
  readonly appVersion?: number | undefined;
  readonly chosenSlot: number | undefined;
  readonly appliedSlot: number | undefined;
  /** How many committed log entries the server's tables do not include yet. */
  readonly lagSlots: number | undefined;
  /**
   * The logs of the server's partitions, whereas the three figures above describe only the system
   * group. Undefined if it has no partitions, or is down.
   */
  readonly logs?: readonly LogStatus[] | undefined;
  /** True if the server has lost its tables and has not received a copy yet. */
  readonly lacksState: boolean;
  /** True if data that an operator has deleted may still be on the server's disk. */
  readonly isPurging: boolean;
  readonly fsyncMs: number | undefined;
  readonly loopLagMs: number | undefined;
  readonly clockOffsetMs: number | undefined;
  readonly roundTripMs: number | undefined;
  readonly problem: { readonly code: string; readonly message: string } | undefined;
}

export interface LogStatus {
  readonly group: number;
  readonly chosenSlot: number;
  readonly appliedSlot: number;
}

export interface ClusterStatus {
  readonly node: string;
  readonly version: string;
  readonly appVersion?: number | undefined;
  readonly cluster: string | undefined;
  readonly standing: string;
  /** `starting`, `ready`, `draining` (it is stopping) or `failed`. */
  readonly state: string;
  readonly advice: Advice | undefined;
  /**
   * Set if some servers have different data, and no majority agrees which data is right. An
   * operator must decide.
   */
  readonly disputed: Advice | undefined;
  readonly configuration: number | undefined;
  /** The name of the leader, if this server knows it. */
  readonly leader: string | undefined;
  readonly isLeading: boolean;
  readonly voters: number;
  readonly quorum: number;
  readonly votersUp: number;
  /**
   * How many of the running voters have nearly all log entries. Others cannot accept new entries,
   * and so cannot help to form a majority.
   */
  readonly votersLevel: number;
  /** How many voters have returned with an empty disk. Their old data and votes are lost. */
  readonly votersLost: number;
  /**
   * How many more voters may fail before the cluster stops. If this is negative, the cluster has
   * stopped, and this many voters must return.
   */
  readonly survives: number;
  readonly nodes: readonly NodeStatus[];
  /**
   * Spaces that take no updates because an update over several spaces is not settled. The group of
   * its first space must decide, and does not answer.
   */
  readonly stuck: readonly StuckSpaceOfGroup[];
  readonly brokenLinks: readonly BrokenLink[];
  /** True if clients keep saying that they cannot reach the leader. */
  readonly isLeaderUnreachable?: true | undefined;
  /** This node's `--prefer-zone`, with the running members that stand there and prefer it, too. */
  readonly preferred?: { readonly zone: string; readonly nodes: readonly string[] } | undefined;
  /** Undefined: the cluster has no partitions. Then everything above is about all spaces. */
  readonly partitions?: PartitionsStatus | undefined;
  /** How long writes to the log and commits have recently taken on this server, in milliseconds. */
  readonly fsync: Spread;
  readonly commit: Spread;
  /** How many log entries are proposed and not committed yet. */
  readonly proposalsInFlight: number;
  /** How many updates were committed since this server started. */
  readonly commits: number;
  readonly wallMs: number;
  /** Undefined: the server runs alone. */
  readonly time?: ClusterTimeStatus | undefined;
  /** How far the time of a server that runs alone is ahead of its clock. Undefined: they agree. */
  readonly loneAheadMs?: number | undefined;
}

/** Two nodes that run, and reach each other only through a third one. */
export interface BrokenLink {
  /** Sorted. */
  readonly between: readonly [string, string];
  readonly via: string;
}

export interface ClusterTimeStatus extends Omit<TimeFigures, 'clocksOff' | 'civil'> {
  /** The names of the voters whose clocks are certainly wrong. */
  readonly clocksOff: readonly string[];
  /** The same as in `TimeFigures`, with the name of the source. */
  readonly civil?: Omit<CivilFigures, 'source'> & { readonly source: string | undefined } | undefined;
}

function timeStatus({ clocksOff, civil, ...time }: TimeFigures): ClusterTimeStatus {
  return {
    ...time,
    clocksOff: clocksOff.map(nameOfMember),
    civil: civil && { ...civil, source: civil.source && nameOfMember(civil.source) },
  };
}

/** The data that the status needs from the cluster's state machine. */
export type ClusterView = Pick<
  ClusterMachine, 'id' | 'standing' | 'belonging' | 'configuration' | 'heard' | 'advice'
>;

export interface StatusView {
  readonly node: string;
  readonly version: string;
  readonly state: string;
  readonly list: NodeList;
  readonly labels?: NodeLabels | undefined;
  readonly preferZone?: string | undefined;
  readonly machine: ClusterView | undefined;
  readonly leader: Member | undefined;
  readonly isLeading: boolean;
  readonly links: readonly NodeLinkState[];
  readonly positions: ReadonlyMap<string, HeardPosition>;
  /** How far this server itself has come. */
  readonly own: {
    readonly chosenSlot: number;
    readonly appliedSlot: number;
    readonly fsyncMs: number;
    readonly loopLagMs: number;
    readonly isDisputed?: true | undefined;
    readonly isComplainedOf?: true | undefined;
    readonly lacksState?: true | undefined;
    readonly isPurging?: true | undefined;
    readonly stuck?: readonly StuckSpaceOfGroup[] | undefined;
    readonly logs?: readonly LogPosition[] | undefined;
  };
  readonly fsync: Spread;
  readonly commit: Spread;
  readonly proposalsInFlight: number;
  readonly commits: number;
  readonly wallMs: number;
  readonly time?: TimeFigures | undefined;
  readonly loneAheadMs?: number | undefined;
}

export function clusterStatus(view: StatusView): ClusterStatus {
  const { machine, node, version, state, leader, isLeading, fsync, commit } = view;
  const configuration = machine?.configuration;
  const nodes = namesOf(view).map((name) => nodeStatus(name, view));
  const isVoting = ({ role, standing }: NodeStatus): boolean =>
    (role === 'leader' || role === 'voter') && standing === 'member';
  const up = nodes.filter((one) => isVoting(one) && one.isUp);
  const [votersUp, votersLevel] = [up.length, up.filter(isLevel).length];
  const quorum = configuration === undefined ? 0 : quorumSize(configuration);
  return {
    node, ...splitVersion(version), state, isLeading, fsync, commit,
    cluster: machine?.belonging?.cluster,
    standing: machine?.standing ?? 'starting',
    advice: machine?.advice(),
    disputed: saidByLeader(view)?.isDisputed && statesDisputed,
    isLeaderUnreachable: saidByLeader(view)?.isComplainedOf,
    configuration: configuration?.number,
    leader: leader?.name,
    voters: configuration?.voters.length ?? 0,
    quorum, votersUp, votersLevel,
    votersLost: configuration?.voters.filter((voter) => isLost(voter, view)).length ?? 0,
    // If a majority is up, the cluster continues, even while some voters are still receiving old
    // entries.
    survives: votersUp < quorum ? votersUp - quorum : Math.max(0, votersLevel - quorum),
    nodes,
    proposalsInFlight: view.proposalsInFlight,
    commits: view.commits,
    wallMs: view.wallMs,
    loneAheadMs: view.loneAheadMs,
    time: view.time && timeStatus(view.time),
    stuck: [view.own, ...view.positions.values()].flatMap(({ stuck = [] }) => stuck),
    brokenLinks: brokenLinksOf(view),
    preferred: preferredOf(view),
  };
}

function preferredOf(view: StatusView): ClusterStatus['preferred'] {
  const { node, machine, preferZone: zone } = view;
  if (zone === undefined) return undefined;
  const { voters = [], learners = [] } = machine?.configuration ?? {};
  const nodes = [...voters, ...learners].map(({ name }) => name).filter((name) => {
    const place = placeOf((name === node ? view : machine?.heard.get(name)) ?? {});
    return place.zone === zone && place.isPreferred === true;
  });
  return { zone, nodes: nodes.sort() };
}

function brokenLinksOf({ node, links, positions }: StatusView): readonly BrokenLink[] {
  const broken = new Map<string, BrokenLink>();
  const own = [node, { detours: detoursOf(links) }] as const;
  for (const [from, { detours = [] }] of [...positions, own]) {
    for (const { to, via } of detours) {
      const between = from < to ? [from, to] as const : [to, from] as const;
      broken.set(between.join(), { between, via });
    }
  }
  return [...broken.values()];
}

/** A sentence about a group that can commit at the moment. */
export function toleranceText({ survives }: ClusterStatus): string {
  if (survives === 0) return 'The next failure will stop the group.';
  return `The group can lose ${survives === 1 ? '1 node' : `${survives} nodes`} and keep working.`;
}

/**
 * Returns true if the server lacks no more log entries than is normal while clients write. A server
 * that has not reported its position does not count. Neither does one without tables: it can vote,
 * but cannot replace the leader.
 */
export const isLevel = ({ lagSlots = Infinity, lacksState }: NodeStatus): boolean =>
  lagSlots <= paxosLimits.windowSlotsMax && !lacksState;

/**
 * Returns the member that has applied the most log entries, as far as this server knows. A backup
 * should be taken from it. Undefined if no member has any data.
 */
export function furthestMember({ cluster, nodes }: ClusterStatus): NodeStatus | undefined {
  const applied = ({ appliedSlot = 0 }: NodeStatus): number => appliedSlot;
  // A server that belongs to no cluster accepts the members of any cluster.
  const isOurs = (node: NodeStatus): boolean => cluster === undefined || node.cluster === cluster;
  return nodes
    .filter((node) => node.standing === 'member' && isOurs(node) && applied(node) > 0)
    .sort((a, b) => applied(b) - applied(a) || Number(b.isSelf) - Number(a.isSelf))[0];
}

/**
 * The report of the present leader. Former leaders do not count, because the problems that they
 * found may no longer exist.
 */
const saidByLeader = ({ isLeading, leader, own, positions }: StatusView) =>
  (isLeading ? own : positions.get(leader?.name ?? ''));

const statesDisputed: Advice = {
  code: 'state-disputed',
  message: 'Members have different states at the same slot, and no quorum of the voters agrees on one. Start voters ' +
    'that are down: the next comparison may settle it. Else make a backup of each node, and see docs/operate/cluster.md, ' +
    '"When states differ".',
};

function isLost({ id, name }: Member, { machine }: StatusView): boolean {
  const said = machine?.heard.get(name);
  return said !== undefined && said.id !== id;
}

/** Returns the names of all servers that are members, on the operator's list, or connected. */
function namesOf({ node, list, machine, links }: StatusView): string[] {
  const { voters = [], learners = [] } = machine?.configuration ?? {};
  const names = new Set([node, ...list.keys(), ...(machine?.heard.keys() ?? [])]);
  for (const { name } of [...voters, ...learners, ...links]) names.add(name);
  return [...names].sort((a, b) => (a < b ? -1 : 1));
}

function nodeStatus(name: string, view: StatusView): NodeStatus {
  const { machine, node, positions, own, list } = view;
  const isSelf = name === node;
  const said = machine?.heard.get(name);
  const link = view.links.find((one) => one.name === name && one.channel === 'control');
  const position = isSelf ? { ...own, clockOffsetMs: 0 } : positions.get(name);
  const configured = configuredAs(name, machine?.configuration);
  const chosen = newestSlot(view);
  const member = configured?.member;
  const told = isSelf ? view.version : said?.version;
  return {
    name, isSelf,
    isUp: isSelf || link?.isUp === true,
    id: isSelf ? machine?.id : (said?.id ?? member?.id),
    role: roleOf(name, view, configured, said),
    standing: isSelf ? machine?.standing : said?.standing,
    cluster: isSelf ? machine?.belonging?.cluster : said?.cluster,
    peerAddress: said?.peerAddress ?? member?.peerAddress ?? list.get(name)?.peerAddress,
    clientUrl: said?.clientUrl ?? member?.clientUrl,
    ...(told === undefined ? { version: undefined } : splitVersion(told)),
    chosenSlot: position?.chosenSlot,
    appliedSlot: position?.appliedSlot,
    lagSlots: position === undefined ? undefined : Math.max(0, chosen - position.appliedSlot),
    logs: position?.logs?.map(([group, chosenSlot, appliedSlot]) =>
      ({ group, chosenSlot, appliedSlot })),
    lacksState: position?.lacksState === true,
    isPurging: position?.isPurging === true,
    fsyncMs: position?.fsyncMs,
    loopLagMs: position?.loopLagMs,
    clockOffsetMs: position?.clockOffsetMs,
    roundTripMs: link?.roundTripMs,
    problem: link?.problem,
  };
}

/**
 * Returns the last log entry that is known to be committed. Servers of other clusters are ignored,
 * because they have a different log.
 */
function newestSlot({ own, positions, machine }: StatusView): number {
  const cluster = machine?.belonging?.cluster;
  const others = [...positions].filter(([name]) =>
    cluster === undefined || machine?.heard.get(name)?.cluster === cluster);
  return Math.max(own.chosenSlot, ...others.map(([, { chosenSlot }]) => chosenSlot));
}

interface Configured {
  readonly member: Member;
  readonly isVoter: boolean;
}

function configuredAs(
  name: string, configuration: Configuration | undefined,
): Configured | undefined {
  const voter = configuration?.voters.find((member) => member.name === name);
  if (voter !== undefined) return { member: voter, isVoter: true };
  const learner = configuration?.learners.find((member) => member.name === name);
  return learner === undefined ? undefined : { member: learner, isVoter: false };
}

function roleOf(
  name: string, { node, machine, leader }: StatusView,
  configured: Configured | undefined, said: Announcement | undefined,
): NodeRole {
  if (configured === undefined) return said === undefined && name !== node ? 'missing' : 'outside';
  const present: MemberId | undefined = name === node ? machine?.id : said?.id;
  // The server has returned with an empty disk, and is still receiving the data.
  if (present !== undefined && present !== configured.member.id) return 'learner';
  if (configured.member.id === leader?.id) return 'leader';
  return configured.isVoter ? 'voter' : 'learner';
}
