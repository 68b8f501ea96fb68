/**
 * Moves, splits and merges groups. For each group, the map says which nodes should have it: the
 * *wish*. The leader of group 0 takes a few steps at a time (cluster/placement/placer.ts).
 * It also carries out the commands of operators about partitions. Every node can say how far the
 * moves have come, and what a command would move.
 */
import type { Command, CommandResult } from '../../cluster/outputs.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import { sizeText } from '../../drivers/process/disk-room.js';
import type { MapChange } from '../../group/spaces/map-writer.js';
import type { GroupReport } from '../../cluster/placement/group-report.js';
import { mapNode, nodeChanges, type MembersView } from '../../cluster/placement/map-nodes.js';
import { movesStatus, previewOf, type MovesStatus, type Preview } from '../../cluster/placement/moves.js';
import {
  slotCount, slotsOf, type MapNode, type PartitionRow,
} from '../../cluster/placement/partition-map.js';
import {
  placedNodes, Placer, type NodeChange, type Placement, type Regrouping,
} from '../../cluster/placement/placer.js';
import { COPIES, copiesOn, tableOf, type PlannedGroup } from '../../cluster/placement/plan.js';

/** What this node knows of the partitions and of the members of the cluster. */
export interface PlacingView extends MembersView, Pick<Placement, 'busy' | 'mayRegroup'> {
  readonly partitions: number;
  readonly reports: ReadonlyMap<number, GroupReport>;
  /** The number of the map's last commit. */
  readonly csn: number;
}

export interface PlacingParts {
  readonly clock: HostClock;
  readonly monotonicMs: () => number;
  /** Undefined: the cluster has no partitions yet. */
  readonly view: () => PlacingView | undefined;
  /** Whether this node leads group 0. */
  readonly isLeading: () => boolean;
  readonly write: (change: MapChange) => void;
  /** Writes the intention to the map. */
  readonly regroup: (regrouping: Regrouping) => void;
  /** The mean size of the partitions on this node. Undefined: it has none. */
  readonly partitionBytes: () => number | undefined;
}

type Removal = Command & { readonly kind: 'remove' };

const TICK_MS = 500;
/**
 * If a change that this node has written is not in the map after this time, it is lost. It is then
 * planned again.
 */
const LOST_MS = 5_000;
/**
 * A node that was not linked for this long gets no more copies until it is back. If it is down for
 * less, its share of new copies waits for it.
 */
const AWAY_MS = 30_000;
const COMMAND_MS = 10_000;

export class Placing {
  readonly #parts: PlacingParts;
  #placer = new Placer();
  /** The plan for the status, and the last commit of the map from which it was made. */
  #shown = { csn: -1, placer: new Placer() };
  /** When each node was last linked. */
  readonly #seenMs = new Map<string, number>();
  /** What the last leader of each group has told. */
  #told: ReadonlyMap<number, GroupReport> = new Map();
  /** When this node last wrote to the map, and the last commit that it knew then. */
  #written = { csn: -1, atMs: 0 };
  #cancelTick = (): void => undefined;

  constructor(parts: PlacingParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#tick();
  }

  #tick(): void {
    const view = this.#parts.view();
    if (view !== undefined) this.#see(view);
    if (!this.#parts.isLeading()) this.#placer = new Placer();
    else if (view !== undefined) this.#arrange(view);
    this.#cancelTick = this.#parts.clock.after(TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#cancelTick();
  }

  /** Undefined: there are no partitions yet. */
  status(): MovesStatus | undefined {
    const view = this.#parts.view();
    if (view === undefined) return undefined;
    const { csn } = view;
    if (this.#shown.csn !== csn) this.#shown = { csn, placer: new Placer() };
    const placement = this.#placement(view);
    return movesStatus(placement, this.#shown.placer.plan(placement));
  }

  /** Carries out a command on the leader of group 0. See `Arrange`. */
  command(command: Command, done: (result: CommandResult) => void): boolean {
    const { kind, name } = command;
    const view = this.#viewOfMembers();
    const node = view?.nodes.find((one) => one.name === name);
    if (view === undefined || kind === 'transfer' || kind === 'regroup') return false;
    if (kind === 'remove') {
      const refusal = this.#refusedRemoval(command, view);
      if (refusal !== undefined) done(refusal);
      return refusal !== undefined;
    }
    if (kind === 'add') {
      if (node?.isDrained !== true) return false;
      this.#change({ ...node, isDrained: false }, `'${name}' gets its share of the partitions again.`, done);
      return true;
    }
    const refusal = refusedDrain(name, view);
    if (refusal !== undefined || node === undefined) done(refusal ?? unknownNode(name));
    else this.#change({ ...node, isDrained: true }, drainedText(name, view), done);
    return true;
  }

  /** Says what the command would move. It changes nothing. */
  preview(command: Command): CommandResult {
    const { kind, name } = command;
    const view = this.#viewOfMembers();
    const isOfNode = kind !== 'transfer' && kind !== 'regroup';
    if (view === undefined || !isOfNode) return { code: 'done', message: NOTHING_MOVES };
    const change = changeFor(kind, name, view);
    if ('code' in change) return change;
    const refusal = kind === 'remove' ? this.#refusedRemoval(command, view) : undefined;
    if (refusal !== undefined) return refusal;
    const preview = previewOf(this.#placement(view), change);
    return { code: 'done', message: previewText(change, preview, this.#parts.partitionBytes()) };
  }

  /** Undefined: the members of group 0 decide whether the node can be removed. */
  #refusedRemoval({ name, isForced }: Removal, view: PlacingView): CommandResult | undefined {
    const refusal = refusedRemoval(name, view);
    if (refusal !== undefined || (isForced === true && !view.ready.has(name))) return refusal;
    return refusedForMoves(name, view, this.#placer.plan(this.#placement(view)));
  }

  /**
   * A group without a leader still has the members that its last leader told. It may need each of
   * them to elect the next one.
   */
  #viewOfMembers(): PlacingView | undefined {
    const view = this.#parts.view();
    return view && { ...view, reports: new Map([...this.#told, ...view.reports]) };
  }

  #see({ ready, members, reports, rows }: PlacingView): void {
    this.#told = new Map(rows.flatMap(({ group }) => {
      const report = reports.get(group) ?? this.#told.get(group);
      return report === undefined ? [] : [[group, report]];
    }));
    const now = this.#parts.monotonicMs();
    for (const name of members) {
      if (ready.has(name) || !this.#seenMs.has(name)) this.#seenMs.set(name, now);
    }
  }

  #placement(view: PlacingView): Placement {
    const now = this.#parts.monotonicMs();
    const isAway = (name: string): boolean => now - (this.#seenMs.get(name) ?? now) > AWAY_MS;
    return { ...view, away: new Set(view.members.filter(isAway)) };
  }

  #arrange(view: PlacingView): void {
    const isAwaited = view.csn === this.#written.csn;
    if (isAwaited && this.#parts.monotonicMs() - this.#written.atMs < LOST_MS) return;
    const nodes = nodeChanges(view);
    if (nodes.length > 0) return this.#write(view, { name: 'nodes', args: { changes: nodes } });
    const placement = this.#placement(view);
    const changes = this.#placer.next(placement);
    if (changes.length > 0) return this.#write(view, { name: 'wish', args: { changes } });
    const regrouping = this.#placer.nextRegrouping(placement);
    if (regrouping === undefined) return;
    this.#written = { csn: view.csn, atMs: this.#parts.monotonicMs() };
    this.#parts.regroup(regrouping);
  }

  #write({ csn }: PlacingView, change: MapChange): void {
    this.#written = { csn, atMs: this.#parts.monotonicMs() };
    this.#parts.write(change);
  }

  #change(node: MapNode, message: string, done: (result: CommandResult) => void): void {
    const change: NodeChange = { name: node.name, node };
    const isChanged = (): boolean => this.#parts.view()?.nodes
      .find(({ name }) => name === node.name)?.isDrained === node.isDrained;
    this.carryOut({ name: 'nodes', args: { changes: [change] } }, isChanged, { code: 'done', message }, done);
  }

  /** Writes an operator's change, and answers when it is in the map. */
  carryOut(
    change: MapChange, isInMap: () => boolean, result: CommandResult,
    done: (result: CommandResult) => void,
  ): void {
    const { clock, monotonicMs, write } = this.#parts;
    const untilMs = monotonicMs() + COMMAND_MS;
    write(change);
    const look = (): void => {
      if (isInMap()) done(result);
      else if (monotonicMs() > untilMs) done(unanswered);
      else clock.after(TICK_MS / 5, look);
    };
    look();
  }
}

/** How many partitions the node has, or is getting. */
function heldBy(name: string, { rows, reports }: PlacingView): number {
  return slotCount(rows.filter((row) => holdersOf(row, reports.get(row.group)).has(name)));
}

const holdersOf = ({ wish }: PartitionRow, report: GroupReport | undefined): ReadonlySet<string> =>
  new Set([...wish, ...report?.voters ?? [], ...report?.learners ?? []]);

/**
 * The map says which nodes should have a partition, and only its leader says which nodes do. While
 * a partition moves away from the node, the node may still have the only copy.
 */
function refusedRemoval(name: string, view: PlacingView): CommandResult | undefined {
  const held = heldBy(name, view);
  const unknown = slotCount(view.rows.filter(({ group }) => !view.reports.has(group)));
  if (held === 0 && unknown === 0) return undefined;
  if (held > 0 && view.ready.has(name)) {
    const message = `'${name}' still has ${countOf(held)}. Run \`oxbow cluster drain ${name}\` first, and remove the node when ` +
      '`oxbow cluster status` shows that it has none.';
    return { code: 'node-not-empty', message };
  }
  const stuck = view.rows.filter((row) => isNeededBy(votersOf(row, view), name, view));
  if (stuck.length > 0) {
    const message = `Without '${name}', ${countOf(slotCount(stuck))} would never have a majority again. Start this node or others that ` +
      'are down, with their data. If the data is lost for good, restore a backup.';
    return { code: 'quorum-at-risk', message };
  }
  if (unknown === 0) return undefined;
  const message = `'${name}' may have the only copy of ${countOf(unknown)}: no leader has said yet which nodes have them. Try again in a ` +
    'moment. If this lasts, `oxbow cluster doctor` says which nodes are missing.';
  return { code: 'no-leader', message };
}

/**
 * A node that is only cut off may return before it learns of its removal. The moves then go on, and
 * can leave it in a group that is too small to do without it.
 */
function refusedForMoves(
  name: string, view: PlacingView, plan: readonly PlannedGroup[],
): CommandResult | undefined {
  const planned = tableOf(plan);
  const stuck = view.rows.filter((row) => {
    const voters = votersOf(row, view);
    const goals = [row.wish, ...slotsOf(row).map((slot) => planned[slot] ?? row.wish)];
    return goals.some((goal) => {
      // A group shrinks by one voter at a time, and this one may be the last to leave.
      const isLast = voters.includes(name) && !goal.includes(name) && goal.length < voters.length;
      return isNeededBy(isLast ? [...goal, name] : goal, name, view);
    });
  });
  if (stuck.length === 0) return undefined;
  const cure = view.ready.has(name)
    ? `Run \`oxbow cluster drain ${name}\` first.`
    : 'Start it, and let the moves end. If it is gone for good, make sure that it cannot start again, and run ' +
      `\`oxbow cluster remove ${name} --force\`.`;
  const message = `After the moves that are planned, ${countOf(slotCount(stuck))} could have no majority without '${name}'. ${cure}`;
  return { code: 'quorum-at-risk', message };
}

const votersOf = ({ group, wish }: PartitionRow, { reports }: PlacingView): readonly string[] =>
  reports.get(group)?.voters ?? wish;

/** True if the node is one of these voters, and the others that run are no majority. */
function isNeededBy(voters: readonly string[], name: string, { ready }: PlacingView): boolean {
  const up = voters.filter((voter) => voter !== name && ready.has(voter));
  return voters.includes(name) && up.length <= voters.length / 2;
}

function refusedDrain(name: string, { nodes }: PlacingView): CommandResult | undefined {
  if (nodes.some((node) => node.name !== name && !node.isDrained)) return undefined;
  const message = `No other node can take the partitions of '${name}'. Add a node first.`;
  return { code: 'quorum-at-risk', message };
}

/** How the command changes the nodes in the map, or why it would be refused. */
function changeFor(
  kind: 'add' | 'drain' | 'remove', name: string, view: PlacingView,
): NodeChange | CommandResult {
  const { nodes, members, labelsOf } = view;
  const node = nodes.find((one) => one.name === name);
  if (kind === 'add') {
    const labels = labelsOf(name);
    if (node === undefined && labels === undefined) return unlinked(name);
    return { name, node: { ...mapNode(name, labels, node), isDrained: false } };
  }
  if (node === undefined) return members.includes(name) ? { name, node } : unknownNode(name);
  if (kind === 'remove') return { name, node: undefined };
  return refusedDrain(name, view) ?? { name, node: { ...node, isDrained: true } };
}

function previewText(
  { name, node }: NodeChange, { held, flows, copies, fewest, thin }: Preview,
  meanBytes: number | undefined,
): string {
  const moved = flows.reduce((sum, { partitions }) => sum + partitions, 0);
  if (moved === 0 && held === 0) return NOTHING_MOVES;
  const where = flows.map(({ to, partitions }) => `${partitions} to '${to}'`).join(', ');
  const size = meanBytes === undefined ? '' : `, about ${sizeText(meanBytes * moved)} in all`;
  const parts = [`'${name}' has ${countOf(held)} now.`];
  if (moved > 0) parts.push(`These copies would be sent: ${where}${size}.`);
  if (node === undefined && thin > 0) {
    parts.push(`Until then, ${countOf(thin)} would have ${fewest === 1 ? 'one copy' : `${fewest} copies`}.`);
  }
  parts.push(`In the end, each partition has ${copies === 1 ? 'one copy' : `${copies} copies`}.`);
  return parts.join(' ');
}

function drainedText(name: string, view: PlacingView): string {
  const others = view.nodes.filter((node) => node.name !== name);
  const copies = copiesOn(placedNodes(others), COPIES);
  const few = copies === 1 ? ' Each partition will have a single copy. Add a node to have more.'
    : ' Each partition will have two copies, so the next failure stops it. Add a node before that.';
  return `'${name}' is being emptied: ${countOf(heldBy(name, view))} to move. When \`oxbow cluster status\` shows that it ` +
    `has none, you can remove it. \`oxbow cluster add ${name}\` gives it partitions again.${copies < COPIES ? few : ''}`;
}

const countOf = (partitions: number): string =>
  `${partitions} ${partitions === 1 ? 'partition' : 'partitions'}`;

const NOTHING_MOVES = 'No partition would move.';

const unknownNode = (name: string): CommandResult =>
  ({ code: 'node-unknown', message: `No member is called '${name}'.` });

const unlinked = (name: string): CommandResult => ({
  code: 'node-unreachable',
  message: `There is no link with '${name}'. Start it with the cluster's list and secret, and with --partitions.`,
});

const unanswered: CommandResult = {
  code: 'no-leader',
  message: 'The map did not change in time. It is not known whether it will: look at `oxbow cluster status`.',
};
