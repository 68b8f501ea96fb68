/**
 * The messages with which the nodes of a cluster describe themselves, and pass on commands of
 * operators. They are sent as JSON, because they are rare and small, and easy to read in a network
 * capture. The same links also carry Paxos messages, which have their own format. The first byte
 * tells the two apart.
 */
import { fieldsIn, isCount, isSpaceId, parseJson, type SpaceId } from '@oxbow/sdk/internal';
import type { MemberId } from '../paxos/data/ballot.js';
import type { Configuration, Member } from '../paxos/data/configuration.js';
import { paxosLimits } from '../paxos/data/limits.js';
import type { TimekeeperList, TimeMessage } from '../time/message.js';
import type { StuckSpace } from '../transactions/participant.js';
import { labelsIn, type NodeLabels } from './node-labels.js';
import { isMemberId, isNodeName, nameOfMember } from './node-name.js';
import type { Command, CommandResult, SpaceCommand } from './command.js';

/**
 * The first byte of each message on the link that carries several sorts. `group`: for a group of a
 * partitioned cluster (engine/embedded/groups/group-ports.ts).
 */
export const controlFrame = { paxos: 0, cluster: 1, group: 2 } as const;

/**
 * What a node knows about its cluster:
 *
 * - `fresh`: its disk has never belonged to a cluster
 * - `forgetful`: it belonged to a cluster, but a part of its data was lost. It may have forgotten
 *   what it promised to the other nodes, so its old id must not be used again. It waits for a copy
 *   of the state under a new id
 * - `joining`: a cluster has accepted the node, but that is not on its disk yet
 * - `member`: it belongs to a cluster
 */
export type Standing = 'fresh' | 'forgetful' | 'joining' | 'member';

export interface Announcement {
  readonly kind: 'announce';
  readonly id: MemberId;
  readonly peerAddress: string;
  readonly clientUrl: string;
  readonly standing: Standing;
  /**
   * The id of the cluster to which the node belongs, or belonged before it lost its data.
   * Undefined: the node is fresh.
   */
  readonly cluster: string | undefined;
  /** The names in the operator's list of nodes, as this node has it, sorted. */
  readonly list: readonly string[];
  /** The version of the node's software. */
  readonly version: string;
  /**
   * The members of the node's cluster, as far as it knows them. So a new node needs to know only
   * one of them to find the others. Undefined: the node belongs to no cluster.
   */
  readonly members: readonly Member[] | undefined;
  /**
   * True if the node belongs to no cluster but has data, such as a restored backup. Undefined: it
   * has none.
   */
  readonly wasGivenState?: true | undefined;
  /** The newest format of log entries that the node can read (log/log-format.ts). Undefined: 0. */
  readonly logFormat?: number | undefined;
  /** Where the node stands. Undefined: the node has not said it. */
  readonly labels?: NodeLabels | undefined;
  /** The zone in which the node wants the leaders. Undefined: in any. */
  readonly preferZone?: string | undefined;
  /** Only nodes of 0.11 read this. They ask no other node for its clock. */
  readonly tellsTime?: true | undefined;
  /** Only nodes of 0.11 read this. They send no other node a relay frame (relayed-links.ts). */
  readonly relays?: true | undefined;
  /** True if the node has copies of files, and wants the link for them. Undefined: it has none. */
  readonly keepsFiles?: true | undefined;
}

export const memberOf = ({ id, peerAddress, clientUrl }: Announcement): Member =>
  ({ id, name: nameOfMember(id), peerAddress, clientUrl });

/** How far a node is. It reports this to all linked nodes a few times a second. */
export interface Position {
  readonly kind: 'position';
  /** The number (the slot) of the last log entry that is chosen, as far as the node knows. */
  readonly chosenSlot: number;
  /** The last log entry that is in the state on the node's disk. */
  readonly appliedSlot: number;
  /** The leader that this node knows. */
  readonly leader: MemberId | undefined;
  /** The duration of the log's last sync, in ms. */
  readonly fsyncMs: number;
  /** The longest recent delay of the event loop, in ms. */
  readonly loopLagMs: number;
  /** The node's wall clock, in ms since 1970. */
  readonly wallMs: number;
  /**
   * True if the members have computed different rows, and no majority of them agrees. Only the
   * leader reports this. Undefined: no.
   */
  readonly isDisputed?: true | undefined;
  /**
   * True if the node lost its state, and has not received a copy from another node yet. Undefined:
   * it has a state.
   */
  readonly lacksState?: true | undefined;
  /** True if erased data may still be on the node's disk. Undefined: no. */
  readonly isPurging?: true | undefined;
  /**
   * How long ago a client said to this node that it cannot reach `leader`. Undefined: none has done
   * so recently.
   */
  readonly complaintAgeMs?: number | undefined;
  /** True if such complaints keep coming. Only the leader reports this. Undefined: no. */
  readonly isComplainedOf?: true | undefined;
  /** Spaces that the node leads and that wait for another group. Undefined: none. */
  readonly stuck?: readonly StuckSpaceOfGroup[] | undefined;
  /** The links of the node that pass through a third one. Undefined: none. */
  readonly detours?: readonly Detour[] | undefined;
  /** The logs of the node's partitions. Undefined if it has none. */
  readonly logs?: readonly LogPosition[] | undefined;
}

/** This is a tuple to keep the report small, because a node may have hundreds of groups. */
export type LogPosition = readonly [group: number, chosenSlot: number, appliedSlot: number];

export interface Detour {
  readonly to: string;
  readonly via: string;
}

/** The last report of another server about how far it has come. */
export interface HeardPosition extends Position {
  readonly heardAtMs: number;
  /**
   * How far the other server's clock is ahead of this one's. It is accurate to half the time that a
   * message takes there and back.
   */
  readonly clockOffsetMs: number;
}

export interface StuckSpaceOfGroup extends StuckSpace {
  /** The group of `home`. */
  readonly group: number;
}

/** A node reports at most so many of them. They usually have the same reason. */
export const STUCK_TOLD_MAX = 20;

export type ClusterMessage =
  | Position
  /** A node's description of itself. It is sent when a link opens, and after each change. */
  | Announcement
  /**
   * Tells a node without a cluster that it belongs to this one, as the member `you`. `first` is the
   * first list of members that the cluster had.
   */
  | { readonly kind: 'form'; readonly cluster: string; readonly you: MemberId; readonly first: Configuration }
  /**
   * Asks the leader how new a state must be to contain everything that was acknowledged until now.
   */
  | { readonly kind: 'barrier'; readonly tag: number }
  /**
   * The answer to `barrier`: the state must contain this slot of the log. Undefined: this node does
   * not lead.
   */
  | { readonly kind: 'barrier-slot'; readonly tag: number; readonly slot: number | undefined }
  /** Passes an operator's command on to the leader, if another node has received it. */
  | CommandMessage
  | ({ readonly kind: 'order-result'; readonly tag: number } & CommandResult)
  /** Asks a timekeeper for its clock, or answers. */
  | TimeMessage;

type CommandMessage = { readonly kind: 'order'; readonly tag: number } & (
  | { readonly what: Command['kind']; readonly name: string; readonly isForced?: boolean }
  | { readonly what: SpaceCommand['kind']; readonly name: SpaceId }
);

const MEMBERS_MAX = paxosLimits.votersMax + paxosLimits.learnersMax;
/** No valid message is longer. */
const TEXT_CHARS_MAX = 128 * 1024;

export const encodeClusterMessage = (message: ClusterMessage): string => JSON.stringify(message);

/** Undefined: the text is not a valid message. */
export function decodeClusterMessage(text: string): ClusterMessage | undefined {
  if (text.length > TEXT_CHARS_MAX) return undefined;
  const fields = fieldsIn(parseJson(text));
  switch (fields['kind']) {
    case 'announce': return announcementOf(fields);
    case 'form': return formOf(fields);
    case 'position': return positionOf(fields);
    case 'barrier':
    case 'barrier-slot': return barrierOf(fields);
    case 'order': return commandOf(fields);
    case 'order-result': return resultOf(fields);
    case 'time-question':
    case 'time-answer': return timeOf(fields);
    default: return undefined;
  }
}

/**
 * Reads a list of members. Undefined: the value is not a valid one. Also used for the file
 * `member.json` on a node's disk.
 */
export function configurationOf(value: unknown): Configuration | undefined {
  const { number, fromSlot, voters, learners } = fieldsIn(value);
  const [voting, learning] = [membersOf(voters), membersOf(learners)];
  if (!isCount(number) || !isCount(fromSlot)) return undefined;
  if (voting === undefined || learning === undefined) return undefined;
  return { number, fromSlot, voters: voting, learners: learning };
}

type Fields = Readonly<Record<string, unknown>>;

function announcementOf(fields: Fields): Announcement | undefined {
  const { id, peerAddress, clientUrl, standing, cluster, list, version } = fields;
  const members = membersOf(fields['members']);
  if (!isMemberId(id) || !isText(peerAddress) || !isText(clientUrl)) return undefined;
  if (!isText(version)) return undefined;
  if (!isStanding(standing) || !(cluster === undefined || isText(cluster))) return undefined;
  if (!Array.isArray(list) || !list.every(isNodeName)) return undefined;
  const wasGivenState = fields['wasGivenState'] === true || undefined;
  const logFormat = isCount(fields['logFormat']) ? fields['logFormat'] : undefined;
  return {
    kind: 'announce', id, peerAddress, clientUrl, standing, cluster, list, version, members,
    wasGivenState, logFormat, labels: labelsIn(fields['labels']),
    preferZone: isText(fields['preferZone']) ? fields['preferZone'] : undefined,
    keepsFiles: fields['keepsFiles'] === true || undefined,
  };
}

function formOf({ cluster, you, first }: Fields): ClusterMessage | undefined {
  const configuration = configurationOf(first);
  if (!isText(cluster) || !isMemberId(you) || configuration === undefined) return undefined;
  return { kind: 'form', cluster, you, first: configuration };
}

function positionOf(fields: Fields): ClusterMessage | undefined {
  const { chosenSlot, appliedSlot, leader, fsyncMs, loopLagMs, wallMs } = fields;
  if (!isCount(chosenSlot) || !isCount(appliedSlot)) return undefined;
  if (!isMeasure(fsyncMs) || !isMeasure(loopLagMs) || !isMeasure(wallMs)) return undefined;
  if (leader !== undefined && !isMemberId(leader)) return undefined;
  const isDisputed = fields['isDisputed'] === true || undefined;
  const lacksState = fields['lacksState'] === true || undefined;
  const isPurging = fields['isPurging'] === true || undefined;
  return {
    kind: 'position', chosenSlot, appliedSlot, leader, fsyncMs, loopLagMs, wallMs, isDisputed, lacksState,
    isPurging, stuck: stuckIn(fields['stuck']), logs: logsIn(fields['logs']),
    complaintAgeMs: isMeasure(fields['complaintAgeMs']) ? fields['complaintAgeMs'] : undefined,
    isComplainedOf: fields['isComplainedOf'] === true || undefined, detours: detoursIn(fields['detours']),
  };
}

function stuckIn(value: unknown): Position['stuck'] {
  if (!Array.isArray(value)) return undefined;
  const stuck = value.slice(0, STUCK_TOLD_MAX).flatMap((given) => {
    const { space, home, group } = fieldsIn(given);
    return isSpaceId(space) && isSpaceId(home) && isCount(group) ? [{ space, home, group }] : [];
  });
  return stuck.length > 0 ? stuck : undefined;
}

function logsIn(value: unknown): Position['logs'] {
  if (!Array.isArray(value)) return undefined;
  return value.filter((log): log is LogPosition =>
    Array.isArray(log) && log.length === 3 && log.every(isCount));
}

function detoursIn(value: unknown): Position['detours'] {
  if (!Array.isArray(value)) return undefined;
  return value.flatMap((given) => {
    const { to, via } = fieldsIn(given);
    return isNodeName(to) && isNodeName(via) ? [{ to, via }] : [];
  });
}

function barrierOf({ kind, tag, slot }: Fields): ClusterMessage | undefined {
  if (!isCount(tag)) return undefined;
  if (kind === 'barrier') return { kind, tag };
  return slot === undefined || isCount(slot) ? { kind: 'barrier-slot', tag, slot } : undefined;
}

function commandOf({ tag, what, name, isForced }: Fields): ClusterMessage | undefined {
  if (!isCount(tag)) return undefined;
  const isOfSpace = what === 'delete-space' || what === 'forget-history';
  if (isOfSpace) return isSpaceId(name) ? { kind: 'order', tag, what, name } : undefined;
  const isKnown = what === 'add' || what === 'drain' || what === 'remove' || what === 'transfer' ||
    what === 'regroup';
  if (!isKnown || !isNodeName(name)) return undefined;
  return { kind: 'order', tag, what, name, ...(isForced === true && { isForced }) };
}

function resultOf({ tag, code, message, slot, group }: Fields): ClusterMessage | undefined {
  const isSound = isCount(tag) && isText(code) && isText(message);
  if (slot !== undefined && !isCount(slot)) return undefined;
  if (group !== undefined && !isCount(group)) return undefined;
  return isSound ? { kind: 'order-result', tag, code, message, slot, group } : undefined;
}

function timeOf(fields: Fields): ClusterMessage | undefined {
  const { kind, tag, listNumber, clockUs, wallAheadUs } = fields;
  // A node that knows no list yet has the number -1.
  if (!isCount(tag) || !Number.isSafeInteger(listNumber)) return undefined;
  // reason: `isSafeInteger` accepts numbers only.
  const number = listNumber as number;
  if (kind === 'time-question') return { kind, tag, listNumber: number };
  const newerList = timekeepersOf(fields['newerList']);
  if (clockUs !== undefined && !isCount(clockUs)) return undefined;
  if (!Number.isSafeInteger(wallAheadUs)) return undefined;
  if (newerList === undefined && fields['newerList'] !== undefined) return undefined;
  // reason: as above.
  const wall = wallAheadUs as number;
  const wallErrorUs = isCount(fields['wallErrorUs']) ? fields['wallErrorUs'] : undefined;
  const guessUs = isCount(fields['guessUs']) ? fields['guessUs'] : undefined;
  if (clockUs === undefined && guessUs === undefined) return undefined;
  return {
    kind: 'time-answer', tag, clockUs, guessUs, wallAheadUs: wall, wallErrorUs, listNumber: number,
    newerList,
  };
}

function timekeepersOf(value: unknown): TimekeeperList | undefined {
  const { number, ids } = fieldsIn(value);
  if (!isCount(number) || !Array.isArray(ids) || !ids.every(isMemberId)) return undefined;
  return ids.length > 0 && ids.length <= 32 ? { number, ids } : undefined;
}

function membersOf(value: unknown): readonly Member[] | undefined {
  if (!Array.isArray(value) || value.length > MEMBERS_MAX) return undefined;
  const members = value.flatMap((given) => {
    const { id, name, peerAddress, clientUrl } = fieldsIn(given);
    const isSound = isMemberId(id) && isNodeName(name) && isText(peerAddress) && isText(clientUrl);
    return isSound ? [{ id, name, peerAddress, clientUrl }] : [];
  });
  return members.length === value.length ? members : undefined;
}

function isStanding(value: unknown): value is Standing {
  return value === 'fresh' || value === 'forgetful' || value === 'joining' || value === 'member';
}

const isText = (value: unknown): value is string =>
  typeof value === 'string' && value.length > 0 && value.length <= 512 && !/[^\x20-\x7e]/.test(value);
const isMeasure = (value: unknown): value is number =>
  typeof value === 'number' && Number.isFinite(value) && value >= 0;
