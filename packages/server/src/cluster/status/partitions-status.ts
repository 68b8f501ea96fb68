/**
 * The status of the partitions as one node sees it, for operators. A group of nodes has copies of
 * some partitions. The status counts partitions, and has details only of the group with the worst
 * problem.
 */
import type { MemberId } from '../../paxos/data/ballot.js';
import { quorumSize, type Configuration } from '../../paxos/data/configuration.js';
import type { Intention } from '../placement/partition-map.js';
import type { MovesStatus } from '../placement/moves.js';

export interface PartitionsStatus {
  /** The partitions of the cluster. 0: they are not made yet. */
  readonly count: number;
  /** How many groups have them. */
  readonly groups: number;
  /**
   * When an existing cluster gets partitions, its spaces move into them step by step. This is the
   * number of partitions that still wait for that. One node leads all their spaces.
   */
  readonly undivided: number;
  /**
   * True if all spaces have moved into their partitions, and this node has deleted the old copies.
   */
  readonly isDivided: boolean;
  /** Nodes without which the partitions cannot be made. */
  readonly awaited: readonly string[];
  /** How many partitions this node has copies of. */
  readonly here: number;
  /** How many of these this node leads. */
  readonly led: number;
  /** How many of these have no leader that this node knows. */
  readonly leaderless: number;
  /** How many of these are stopped, because too few of their voters are there. */
  readonly stopped: number;
  /** How many of these stop at the next failure. */
  readonly frail: number;
  /** For how many of these this node still waits for a copy of the state. */
  readonly lacking: number;
  /** Groups on any node whose members have different states, and no majority agrees. */
  readonly disputed: readonly number[];
  /** The chosen slots of this node's groups that it has not applied. */
  readonly lagSlots: number;
  /** The partitions of all nodes, and how far moves have come. Undefined: there are none yet. */
  readonly moves: MovesStatus | undefined;
  /** The group with the worst problem. Undefined: this node has no groups. */
  readonly worst: GroupStatus | undefined;
  /** Says why this node's `--together` has no effect. Undefined: it has, or it was not given. */
  readonly togetherIgnored?: string | undefined;
  /** The regroupings that are under way. */
  readonly regroupings?: readonly RegroupingStatus[];
  /** Where all partitions of the cluster are. */
  readonly map?: readonly PlacedGroup[];
}

export interface PlacedGroup {
  readonly group: number;
  readonly partitions: readonly number[];
  /** The node that leads, as far as this node knows. */
  readonly leader: string | undefined;
  /** The nodes that have a copy. The list is empty until this node has heard from the group. */
  readonly voters: readonly string[];
}

export interface RegroupingStatus extends Pick<Intention, 'group' | 'step' | 'reopened'> {
  /** How many groups give how many partitions to the new one. */
  readonly sources: number;
  readonly partitions: number;
  /** For how long this node has seen the present step. */
  readonly forMs: number;
  /** Nodes of the new group that are not linked with this one. */
  readonly missing: readonly string[];
  /** Groups that this step needs, and that have no leader. */
  readonly leaderless: readonly number[];
  /** True if this node has failed several times in a row to copy the spaces. */
  readonly isFailing: boolean;
}

const STEP_TEXT = {
  copying: 'The nodes copy their spaces, which clients use meanwhile.',
  sealing: 'Their spaces pause, and the old groups are sealed.',
  beginning: 'The new group is starting.',
} as const;
/** An election takes far less time. */
const STUCK_MS = 30_000;

export const regroupingText = ({ group, sources, partitions, step }: RegroupingStatus): string =>
  `Group ${group} is being made from ${partitions} partitions of ${sources === 1 ? 'one group' : `${sources} groups`}. ${STEP_TEXT[step]}`;

/** Why the regrouping does not go on, with the cure. Undefined: it is not stuck. */
export function whyStuck(regrouping: RegroupingStatus): string | undefined {
  const { step, reopened, forMs, missing, leaderless, isFailing } = regrouping;
  const cure = `Start ${missing.length > 0 ? missing.join(', ') : 'the nodes that are down'}, with their data.`;
  if (isFailing) return 'This node cannot copy the spaces. Its log says why (`spaces-not-moved`). Look whether its disk is full.';
  if (forMs >= STUCK_MS && leaderless.length > 0) return `Groups ${groupsText(leaderless)} have no leader. ${cure}`;
  if (forMs >= STUCK_MS && step === 'sealing') return `The system group has no leader that goes on, so the spaces take no updates. ${cure}`;
  if (reopened < 2 || step === 'beginning') return undefined;
  return `The old groups were not sealed in time, ${reopened} times. Their spaces pause at each try. An update over several ` +
    `spaces may wait for a group without a leader. ${cure}`;
}

export interface GroupStatus {
  readonly group: number;
  /** The node that leads, as far as this node knows. */
  readonly leader: string | undefined;
  readonly voters: number;
  /** This node's member, and those that are linked with it. */
  readonly votersUp: number;
  /** How many more voters may fail. Negative: this many must come back. */
  readonly survives: number;
  readonly lagSlots: number;
  /** True if this node has lost the group's state, and has not received another one yet. */
  readonly lacksState: boolean;
}

/** What a node knows of one of its groups. */
export interface GroupView {
  readonly group: number;
  readonly self: MemberId;
  readonly leader: string | undefined;
  readonly configuration: Configuration;
  /** The ids of the members that are linked. */
  readonly linked: ReadonlySet<MemberId>;
  readonly chosenSlot: number;
  readonly appliedSlot: number;
  readonly lacksState: boolean;
}

export interface PartitionsView {
  /** This node's name. */
  readonly node: string;
  readonly count: number;
  readonly undivided: number;
  readonly isDivided: boolean;
  readonly awaited: readonly string[];
  /** The groups of this node. */
  readonly groups: readonly GroupView[];
  /** For each group of the cluster, how many partitions it has. */
  readonly sizes: ReadonlyMap<number, number>;
  readonly disputed?: readonly number[];
  readonly moves: MovesStatus | undefined;
}

export function partitionsStatus(
  {
    node, count, undivided, isDivided, awaited, groups, sizes, disputed = [], moves,
  }: PartitionsView,
): PartitionsStatus {
  const all = groups.map(groupStatus);
  const countOf = (isMeant: (group: GroupStatus) => boolean): number =>
    all.filter(isMeant).reduce((sum, { group }) => sum + (sizes.get(group) ?? 0), 0);
  // A node that has just joined a group may know only former members, so it cannot judge the group.
  // The voters of the group do that.
  const voting = new Set(groups.filter(isVoting).map(({ group }) => group));
  return {
    count, undivided, isDivided, awaited, disputed, moves,
    groups: sizes.size,
    here: countOf(() => true),
    led: countOf(({ leader }) => leader === node),
    leaderless: countOf(({ leader }) => leader === undefined),
    stopped: countOf(({ group, survives }) => survives < 0 && voting.has(group)),
    frail: countOf(({ group, survives, voters }) =>
      survives === 0 && voters > 1 && voting.has(group)),
    lacking: countOf(({ lacksState }) => lacksState),
    lagSlots: all.reduce((sum, { lagSlots }) => sum + lagSlots, 0),
    worst: all.filter(({ group }) => voting.has(group)).sort(byTrouble)[0] ?? all[0],
  };
}

/**
 * See `PartitionsStatus.togetherIgnored`. Spaces never move between partitions, so the first map
 * fixes which of them stay together. A node without the flag just follows the map.
 */
export function togetherIgnored(
  given: readonly string[], fixed: readonly string[],
): string | undefined {
  const text = (patterns: readonly string[]): string =>
    [...new Set(patterns)].sort().map((pattern) => `'${pattern}'`).join(' ');
  if (given.length === 0 || text(given) === text(fixed)) return undefined;
  const then = fixed.length === 0 ? 'without it' : `with --together ${text(fixed)}`;
  return `--together ${text(given)} has no effect, because the partitions were made ${then}. ` +
    'Leave the flag out, or restore a backup into a new cluster that has it from the start.';
}

const GROUPS_NAMED_MAX = 10;

/** Names some groups for operators, and counts the others. */
export function groupsText(groups: readonly number[]): string {
  const named = groups.slice(0, GROUPS_NAMED_MAX).join(', ');
  const more = groups.length - GROUPS_NAMED_MAX;
  return more > 0 ? `${named} and ${more} more` : named;
}

const isVoting = ({ self, configuration: { voters } }: GroupView): boolean =>
  voters.some(({ id }) => id === self);

function groupStatus(view: GroupView): GroupStatus {
  const { group, self, leader, configuration, linked, chosenSlot, appliedSlot, lacksState } = view;
  const { voters } = configuration;
  const votersUp = voters.filter(({ id }) => id === self || linked.has(id)).length;
  return {
    group, leader, votersUp, lacksState,
    voters: voters.length,
    survives: votersUp - quorumSize(configuration),
    lagSlots: Math.max(0, chosenSlot - appliedSlot),
  };
}

/** The group that needs help most comes first. */
const byTrouble = (a: GroupStatus, b: GroupStatus): number =>
  a.survives - b.survives ||
  Number(a.leader !== undefined) - Number(b.leader !== undefined) ||
  Number(b.lacksState) - Number(a.lacksState) ||
  b.lagSlots - a.lagSlots || a.group - b.group;
