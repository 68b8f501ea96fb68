/**
 * Takes snapshots of the states of all groups for a backup. Each group has a log of its own, so the
 * snapshots are taken at slightly different moments. Each one contains everything that was
 * committed in its group when the backup was requested. Of two updates that are committed later in
 * different groups, one may be in the backup, and the other one missing. But an update over spaces
 * of several groups is there as a whole or not at all (quiet-times.ts).
 *
 * If this node has no copy of a partition, or an old one, the snapshot is taken on the node that
 * leads the partition.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { OxbowError } from '@oxbow/sdk/internal';
import type { Advice } from '../cluster/outputs.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import type { ClusterStatus } from '../cluster/status/cluster-status.js';
import type { GroupView } from '../cluster/status/partitions-status.js';
import { patience, PATIENCE_MS } from './patience.js';
import type { WantedState } from './remote-reads.js';

/** How far this node's copy of a group has come. */
export type GroupCopy = Pick<GroupView, 'group' | 'appliedSlot' | 'lacksState'>;

export interface SnapshotNode {
  readonly node: string;
  readonly status: () => ClusterStatus;
  /**
   * Takes a snapshot of group 0. `committedSlot`: the last log entry that was committed before.
   * Undefined: no leader has answered.
   */
  readonly zero: () => Promise<{
    readonly snapshot: StateExport; readonly committedSlot: number | undefined;
  }>;
  /** Begins or ends a quiet time on all nodes. `done` gets false if that is not certain. */
  readonly quiet: (number: number, isBegin: boolean, done: (isSure: boolean) => void) => void;
  /** The groups of all partitions. */
  readonly wanted: () => readonly number[];
  /** Resolves when `wanted` follows the map in all snapshots of group 0 until now. */
  readonly mapFollowed: () => Promise<void>;
  /** The groups of this node. */
  readonly groups: () => readonly GroupCopy[];
  /** The node that leads a group. Undefined: this node knows none. */
  readonly leaderOf: (group: number) => string | undefined;
  /** Asks for the slot that is committed. Undefined: the group has no leader that answers. */
  readonly barrier: (group: number, done: (slot: number | undefined) => void) => void;
  /** Opens the states of these groups, in the same order, on the node `from`. */
  readonly open: (from: string, groups: readonly WantedState[]) => Promise<readonly StateExport[]>;
}

export type PartitionSnapshots =
  | {
    readonly kind: 'given';
    /** That of group 0 comes first. */
    readonly snapshots: readonly [StateExport, ...StateExport[]];
    /** A warning, if the newest commits may be missing. */
    readonly caution: string | undefined;
  }
  | { readonly kind: 'refused'; readonly why: Advice };

const POLL_MS = 50;
/** In a quiet time, wait only this long until the states here have the newest commits. */
const LEVEL_MS = 1_000;

export async function snapshotPartitions(
  node: SnapshotNode, patienceMs = PATIENCE_MS,
): Promise<PartitionSnapshots> {
  const givesUp = patience(patienceMs);
  /** Until then, this node's own copies may catch up. Later, the leaders' copies are read. */
  const levelAt = performance.now() + patienceMs;
  /** The slot that each group had committed when its leader last answered. */
  const committed = new Map<number, number>();
  /** The same, since the last quiet time. None begins before all leaders have answered again. */
  const answered = new Map<number, number>();
  for (;;) {
    await askAll(node, answered);
    for (const [group, slot] of answered) committed.set(group, slot);
    const isLast = givesUp(node.status());
    const { late, lost } = placesOf(node, committed);
    const isLed = lost.length === 0 && node.wanted().every((group) => answered.has(group));
    let pauseMs = POLL_MS;
    if (isLast || (isLed && (late === 0 || performance.now() >= levelAt))) {
      if (lost.length > 0) return refused(`No leader answers for ${lost.length} of the partitions, and '${node.node}' has no whole copy of them. `
        + '`oxbow cluster doctor` says which nodes are missing: start them, and take the backup then.');
      const beganAt = performance.now();
      try {
        const { snapshots, isSure } = await takeTogether(node, committed);
        const silent = isSure ? 0 : node.wanted().filter((group) => !committed.has(group)).length;
        if (isSure || isLast) return { kind: 'given', snapshots, caution: cautionOf(silent, isSure) };
        for (const snapshot of snapshots) snapshot.close();
      } catch (error) {
        // A partition has moved, or the link to its leader was cut.
        const isPassing = error instanceof OxbowError && error.code !== 'store-damaged';
        if (!isPassing) throw error;
        if (isLast) return refused(`${error.message} Nothing was written.`);
      }
      answered.clear();
      // Updates over several groups have waited for this long. They get as much time to go on.
      pauseMs += performance.now() - beganAt;
    }
    // `ref: false`, so that this wait does not keep a closed server's process alive.
    await sleep(pauseMs, undefined, { ref: false });
  }
}

/** Asks those groups for their committed slots that are not in the list. */
async function askAll(node: SnapshotNode, committed: Map<number, number>): Promise<void> {
  await Promise.all(node.wanted().filter((group) => !committed.has(group)).map(async (group) => {
    const slot = await new Promise<number | undefined>((done) => node.barrier(group, done));
    if (slot !== undefined) committed.set(group, slot);
  }));
}

interface Together {
  readonly snapshots: readonly [StateExport, ...StateExport[]];
  /** False: updates over several groups may be in some of them only. */
  readonly isSure: boolean;
}

/** Takes all snapshots in a quiet time. `former`: slots that they must have in any case. */
async function takeTogether(
  node: SnapshotNode, former: ReadonlyMap<number, number>,
): Promise<Together> {
  const number = randomInt(2 ** 32);
  const quiet = (isBegin: boolean): Promise<boolean> =>
    new Promise((done) => node.quiet(number, isBegin, done));
  const opened: StateExport[] = [];
  try {
    const hasBegun = await quiet(true);
    // Everything that was decided until now must be in the snapshots.
    const committed = new Map<number, number>();
    await askAll(node, committed);
    const slots = new Map([...former, ...committed]);
    const lastAt = performance.now() + LEVEL_MS;
    while (placesOf(node, slots).late > 0 && performance.now() < lastAt) {
      await sleep(POLL_MS, undefined, { ref: false });
    }
    const { places } = placesOf(node, slots);
    opened.push(...await openAll(node, places));
    const { snapshot, committedSlot = Infinity } = await node.zero();
    opened.push(snapshot);
    // The map in this last snapshot must have no other groups. A new one may have newer commits of
    // its spaces than the sources, which may even have deleted them.
    const taken = new Set([...places.values()].flat().map(({ group }) => group));
    await node.mapFollowed();
    if (node.wanted().some((group) => !taken.has(group))) throw regrouped();
    const isLevel = snapshot.head.slot >= committedSlot && committed.size === node.wanted().length;
    const hasLasted = await quiet(false);
    const isSure = hasBegun && isLevel && hasLasted;
    return { snapshots: [snapshot, ...opened.slice(0, -1)], isSure };
  } catch (error) {
    for (const snapshot of opened) snapshot.close();
    await quiet(false);
    throw error;
  }
}

interface Places {
  /** The states to read from each node. */
  readonly places: ReadonlyMap<string, readonly WantedState[]>;
  /** How many of this node's own states lack commits. */
  readonly late: number;
  /** Groups without a known leader, of which this node has no whole copy. */
  readonly lost: readonly number[];
}

function placesOf(node: SnapshotNode, committed: ReadonlyMap<number, number>): Places {
  const own = new Map(node.groups().map((view) => [view.group, view]));
  const places = new Map<string, WantedState[]>();
  const lost: number[] = [];
  let late = 0;
  for (const group of node.wanted()) {
    const slot = committed.get(group) ?? 0;
    const { appliedSlot = 0, lacksState = true } = own.get(group) ?? {};
    const isLevel = !lacksState && appliedSlot >= slot;
    const from = isLevel ? node.node : node.leaderOf(group);
    if (!isLevel && own.has(group)) late += 1;
    if (from === undefined || (from === node.node && !isLevel)) lost.push(group);
    else places.set(from, [...places.get(from) ?? [], { group, slot }]);
  }
  return { places, late, lost };
}

async function openAll(
  node: SnapshotNode, places: Places['places'],
): Promise<readonly StateExport[]> {
  const opened = await Promise.allSettled(
    [...places].map(([from, groups]) => node.open(from, groups)));
  const snapshots = opened.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  const failed = opened.find((result) => result.status === 'rejected');
  if (failed === undefined) return snapshots;
  for (const snapshot of snapshots) snapshot.close();
  throw failed.reason;
}

function cautionOf(silent: number, isSure: boolean): string | undefined {
  const cautions = [
    ...(silent === 0 ? [] : [`No leader answered for ${silent} of the partitions when this was taken: what was committed in them last may be missing.`]),
    ...(isSure ? [] : ['Not all partitions could be copied at the same moment: an update over several of them may be missing in some of its spaces.']),
  ];
  return cautions.length === 0 ? undefined : cautions.join(' ');
}

const regrouped = (): OxbowError =>
  new OxbowError('node-not-ready', 'Some partitions have just got another group. Try again.');

const refused = (message: string): PartitionSnapshots =>
  ({ kind: 'refused', why: { code: 'backup-incomplete', message } });
