/**
 * Adds partitions to a node of a cluster. Every cluster begins with one group of nodes, group 0. It
 * stores the *map*, which says which nodes should have which partition. This class follows the map,
 * and starts the groups that the map gives to this node.
 *
 * If there is no map yet, the leader of group 0 writes one as soon as all nodes of the operator's
 * list are linked and vote.
 */
import { OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import type { StuckSpaceOfGroup } from '../../cluster/cluster-message.js';
import type { NodeChannel, NodeLinks } from '../../cluster/node-links.js';
import type { NodeLabels } from '../../cluster/node-labels.js';
import type { NodeList } from '../../cluster/node-list.js';
import type {
  ErasedPlace, NodeErased, Order, OrderResult, SpaceOrder,
} from '../../cluster/order.js';
import type { Belonging } from '../../cluster/outputs.js';
import type { ServerLink, ServerLinkEvents } from '../../drivers/client-links/server-link.js';
import type { GroupHost } from '../../host/group-host.js';
import type { LogLeadership } from '../../log/commit-log.js';
import type { NodeBudgets } from '../../group/budgets.js';
import type { Configuration, Member } from '../../paxos/data/configuration.js';
import type { PaxosLimits } from '../../paxos/data/limits.js';
import type { GroupReport } from '../../cluster/placement/group-report.js';
import { MapRows } from '../../cluster/placement/map-app.js';
import { MAP_SPACE } from '../../cluster/placement/map-space.js';
import {
  PartitionMap, foundPartitions, type PartitionMapRows, type PartitionRow,
} from '../../cluster/placement/partition-map.js';
import { COPIES } from '../../cluster/placement/placer.js';
import { planTable } from '../../cluster/placement/plan.js';
import { MOVED_FORMAT } from '../../space/moved-spaces.js';
import type { SpaceEntries, StateStore, StoredSpace } from '../../space/state-store.js';
import type { StateExport } from '../../snapshots/state-transfer.js';
import type { TransactionMessage } from '../../transactions/message.js';
import { ClusterData } from '../../backup/cluster-data.js';
import { Division, type MovingSpaces } from '../../resharding/division.js';
import { EarlyLinks } from '../../host/partitions/early-links.js';
import { PartitionedNode, type PartitionedNodeParts } from './groups.js';
import { partitionsStatus, togetherIgnored, type PartitionsStatus } from '../../cluster/status/partitions-status.js';
import { Placing, type PlacingView } from './placing.js';
import type { GroupLinks } from './share-links.js';

/** What `Partitions` gives to its `PartitionedNode` itself. */
type OwnParts = 'storeOf' | 'dropState' | 'unreadableBy' | 'hasOldCopies' | 'give' | 'failed';

export interface PartitionsParts extends Omit<PartitionedNodeParts, OwnParts> {
  /** The states of all groups but group 0. */
  readonly states: {
    store(group: number): StateStore;
    drop(group: number, done: (error?: OxbowError) => void): void;
    /** How much of the disk they take. */
    bytes(): number;
    exportAll(groups: readonly number[]): Promise<readonly StateExport[]>;
    close(done: () => void): void;
  };
  readonly list: NodeList;
  /** How many partitions a new map has. A power of two. Default: 256. */
  readonly partitions?: number;
  /** See `PartitionMapRows.together`. */
  readonly together: readonly string[];
  readonly links: NodeLinks;
  readonly paxos: PaxosLimits;
  readonly failed: (error: OxbowError) => void;
}

/** This node's member of group 0. */
export interface GroupZero {
  readonly host: GroupHost;
  readonly store: StateStore;
  /** Undefined: the node belongs to no cluster yet. */
  readonly belonging: () => Belonging | undefined;
  readonly configuration: () => Configuration | undefined;
  /** See `ClusterNode.isPresent`. */
  readonly isPresent: (member: Member) => boolean;
  readonly isLeading: () => boolean;
  /**
   * Whether this group has spaces, apart from the map. `done` gets undefined if the newest commits
   * are not in the state yet.
   */
  readonly hasSpaces: (done: (answer: boolean | undefined) => void) => void;
  readonly unreadableBy: (format: number) => readonly string[];
  /** See `DivisionParts`. */
  readonly moving: MovingSpaces;
  readonly propose: (order: Uint8Array) => void;
  /** True if data that was deleted in this group may still be on the disk. */
  readonly isPurging: () => boolean;
  /** See `ClusterNode.labelsOf`. */
  readonly labelsOf: (name: string) => NodeLabels | undefined;
  /** See `ClusterNode.passOn`. */
  readonly passOn?: (
    leader: string, order: SpaceOrder, done: (result: OrderResult) => void,
  ) => void;
}

const PARTITIONS = 256;
const TICK_MS = 500;
/** How long an order about a space waits if its group has no leader. */
const ELECTION_MS = 5_000;

const beingDivided: OrderResult = {
  code: 'change-under-way',
  message: 'Nothing was erased: the cluster is being divided, and still has an old copy of the space. Try again when ' +
    '`oxbow cluster status` no longer says that the cluster is being divided.',
};

const notOfApp: OrderResult = {
  code: 'space-unknown',
  message: `Nothing was erased: '${MAP_SPACE}' is the map of the partitions, not a space of the app. Without it, no node ` +
    'would find the other spaces.',
};

export class Partitions implements GroupLinks {
  /** Reads all spaces of the cluster. */
  readonly data: ClusterData;
  readonly #parts: PartitionsParts;
  readonly #node: PartitionedNode;
  readonly #stores = new Map<number, StateStore>();
  #rows = new MapRows();
  /** The number of the last commit in `#rows`. */
  #csn = 0;
  /** Linked nodes that run with partitions, too. Only these open the link `passed`. */
  readonly #ready = new Set<string>();
  #zero: GroupZero | undefined;
  readonly #division: Division;
  readonly #placing: Placing;
  readonly #early = new EarlyLinks();
  /** True if group 0 has spaces. It then serves them until there is a map. */
  #isInUse = false;
  #isFounding = false;
  /** How often the map was read from the state. */
  #loads = 0;
  #isOver = false;
  #cancelTick = (): void => undefined;

  constructor(parts: PartitionsParts) {
    const { states, logger } = parts;
    this.#parts = parts;
    this.#node = new PartitionedNode({
      ...parts,
      storeOf: (group) => {
        const store = states.store(group);
        this.#stores.set(group, store);
        return store;
      },
      unreadableBy: (format) => this.#zero?.unreadableBy(format) ?? [],
      hasOldCopies: () => !this.#division.isDone || this.#zero?.isPurging() === true,
      dropState: (group, done) => {
        this.#stores.delete(group);
        states.drop(group, done);
      },
      failed: (group, error) => {
        logger.log('error', error.code, { group, reason: error.message });
        parts.failed(error);
      },
      give: (question) => this.data.give(question),
    });
    this.data = new ClusterData({
      name: parts.node, node: this.#node, states,
      storeOf: (group) => (group === 0 ? this.#zero?.store : this.#stores.get(group)),
    });
    this.#division = new Division({
      ...parts,
      zero: () => this.#zero,
      reports: () => this.#node.reports(),
      rowsOf: (numbers) => this.#rowsOf(numbers),
      copied: () => this.#follow(),
      ended: (stored) => this.#node.found(stored),
      discarded: () => parts.purging?.hurry(),
      isInUse: () => this.#isInUse,
    });
    this.#placing = new Placing({
      ...parts,
      view: () => this.#placingView(),
      isLeading: () => this.#zero?.isLeading() === true,
      write: (change) => this.#zero?.host.writeMap(change),
      partitionBytes: () => {
        const { length } = this.#node.groups;
        return length === 0 ? undefined : states.bytes() / length;
      },
    });
  }

  /** Call it before group 0 starts. */
  adopt(zero: GroupZero): void {
    this.#zero = zero;
    this.#node.adopt(zero.host);
  }

  /** Called with all commits of group 0 as soon as they are chosen. */
  chosen(batches: readonly SpaceEntries[]): void {
    this.#division.chosen(batches);
  }

  /** Called when group 0 has read its log. Looks for the map until there is one. */
  ready(): void {
    this.#load(() => {
      if (!this.#isOver) this.#tick();
    });
  }

  /**
   * Called with all commits of group 0 that are on this node's disk, in order. Undefined: the state
   * of another node has replaced the present one.
   */
  saved(batches: readonly SpaceEntries[] | undefined): void {
    if (batches === undefined) {
      this.#division.replaced();
      return this.#load(() => this.#follow());
    }
    this.#division.saved(batches);
    const last = this.#csn;
    const entries = batches.flatMap((batch) => (batch.space === MAP_SPACE ? batch.entries : []));
    for (const { csn, effects } of entries) {
      if (csn !== this.#csn + 1) continue;
      this.#rows.take(effects);
      this.#csn = csn;
    }
    // After a start, newer commits may come before the older ones were read from the state.
    if ((entries.at(-1)?.csn ?? 0) > this.#csn) return this.#load(() => this.#follow());
    if (this.#csn > last) this.#follow();
  }

  #load(done: () => void): void {
    const number = ++this.#loads;
    this.#zero?.store.load(MAP_SPACE, (stored, error) => {
      if (this.#isOver) return;
      if (error !== undefined) return void this.#parts.clock.after(TICK_MS, () => this.#load(done));
      if (number === this.#loads) this.#division.loaded(stored);
      this.#takeStored(stored);
      done();
    });
  }

  #takeStored(stored: StoredSpace | undefined): void {
    // Newer commits may have come while the map was read.
    if (stored === undefined || stored.head.csn <= this.#csn) return;
    this.#rows = new MapRows();
    this.#rows.take(stored.rows);
    this.#csn = stored.head.csn;
  }

  /**
   * Whether other nodes can replace the partitions of this one. `isLogLost`: this node has also
   * forgotten its votes, so the others must be a majority of each group. If the map cannot be read,
   * the answer is true.
   */
  canBeReplaced(isLogLost: boolean, done: (answer: boolean) => void): void {
    this.#zero?.store.load(MAP_SPACE, (stored) => {
      this.#takeStored(stored);
      const { node } = this.#parts;
      const isSafe = ({ wish }: PartitionRow): boolean =>
        !wish.includes(node) || wish.length - 1 > (isLogLost ? wish.length / 2 : 0);
      done(this.#rows.map?.rows.every(isSafe) !== false);
    });
  }

  /** Tells the node of a new map. The first one comes with `#tick`. */
  #follow(): void {
    if (this.#node.hasStarted && !this.#isOver) this.#maybeFollow();
  }

  /** Returns false if there is no map, or this node belongs to no cluster yet. */
  #maybeFollow(): boolean {
    const { map } = this.#rows;
    const belonging = this.#zero?.belonging();
    if (map === undefined || belonging === undefined) return false;
    const { cluster, self: { id: self } } = belonging;
    this.#division.follow(map, self);
    const unready = this.#division.waiting;
    this.#node.follow({ cluster, self, map: new PartitionMap(map), unready });
    return true;
  }

  /** Called when group 0 has another leader. */
  leads(leadership: LogLeadership): void {
    this.#node.noteLeader(0, leadership);
  }

  hasSpace(group: number, space: SpaceId): boolean {
    return group === 0 ? this.#division.hasSpace(space) : this.#node.hasSpace(group, space);
  }

  /** See `PartitionedNode.sayToSpace`. */
  sayToSpace(to: SpaceId, message: TransactionMessage): void {
    this.#node.sayToSpace(to, message);
  }

  accept(link: ServerLink): ServerLinkEvents {
    const { host } = this.#zero ?? {};
    const isEarly = !this.#node.hasStarted && this.#isInUse;
    if (host === undefined || !isEarly) return this.#node.accept(link);
    return this.#early.accept(link, (client) => host.accept(client));
  }

  linked(node: string, channel: NodeChannel): void {
    if (channel === 'passed') this.#ready.add(node);
    this.#node.linked(node, channel);
  }

  cut(node: string, channel: NodeChannel): void {
    if (channel === 'passed') this.#ready.delete(node);
    this.#node.cut(node, channel);
  }

  frame(node: string, channel: NodeChannel, bytes: Uint8Array): boolean {
    return this.#node.frame(node, channel, bytes);
  }

  get budgets(): NodeBudgets {
    return this.#node.budgets;
  }

  /** False: clients are told to come back, because the partitions are not made yet. */
  get hasStarted(): boolean {
    return this.#node.hasStarted || this.#isInUse;
  }

  /** See `PartitionsStatus`. */
  get isDivided(): boolean {
    return this.#division.isDone;
  }

  status(): PartitionsStatus {
    const { map } = this.#rows;
    const status = partitionsStatus({
      node: this.#parts.node,
      count: map?.partitions ?? 0,
      isDivided: this.isDivided,
      undivided: (map?.partitions ?? 0) - (map?.rows.length ?? 0),
      awaited: map === undefined || map.rows.length < map.partitions ? this.#awaited() : [],
      groups: this.#node.groups,
      disputed: this.#node.disputed,
      moves: this.#placing.status(),
    });
    return { ...status, togetherIgnored: this.#togetherIgnored() };
  }

  #togetherIgnored(): string | undefined {
    const { map } = this.#rows;
    return map && togetherIgnored(this.#parts.together, map.together);
  }

  /** See `Arrange`. */
  order(order: Order, done: (result: OrderResult) => void): boolean {
    return this.#placing.order(order, done);
  }

  /** Says what the order would move. It changes nothing. */
  preview(order: Order): OrderResult {
    return this.#placing.preview(order);
  }

  #placingView(): PlacingView | undefined {
    const { map, nodes } = this.#rows;
    const configuration = this.#zero?.configuration();
    if (map === undefined || map.partitions === 0 || configuration === undefined) return undefined;
    const { voters, learners } = configuration;
    return {
      nodes, rows: map.rows, partitions: map.partitions, csn: this.#csn,
      reports: this.#node.reports(),
      members: [...voters, ...learners].map(({ name }) => name),
      ready: new Set([this.#parts.node, ...this.#ready]),
      labelsOf: (name) => this.#zero?.labelsOf(name),
    };
  }

  /** See `PartitionedNode.stuck`. */
  stuck(): readonly StuckSpaceOfGroup[] {
    return this.#node.stuck();
  }

  gauges(): ReturnType<PartitionedNode['gauges']> {
    return this.#node.gauges();
  }

  /**
   * Passes an operator's order to delete a space or its history to the leader of the space's group.
   */
  orderErasure(order: SpaceOrder, done: (result: OrderResult) => void): void {
    if (this.#node.groupOf(order.name) === 0) return this.#passErasure(order, done);
    this.#zero?.store.load(order.name, (old, error) => {
      if (error instanceof OxbowError) done({ code: error.code, message: error.message });
      else if (old === undefined) this.#passErasure(order, done);
      else done(beingDivided);
    });
  }

  /** If the group has no leader, waits for an election. */
  #passErasure(
    order: SpaceOrder, done: (result: OrderResult) => void, waitMs = ELECTION_MS,
  ): void {
    const leader = this.#node.leaderOf(this.#node.groupOf(order.name));
    if (leader === undefined && waitMs > 0 && !this.#isOver) {
      this.#parts.clock.after(TICK_MS, () => this.#passErasure(order, done, waitMs - TICK_MS));
    } else if (leader === undefined || leader === this.#parts.node) this.erase(order, done);
    else this.#zero?.passOn?.(leader, order, done);
  }

  /** See `PartitionedNode.erase`. */
  erase(order: SpaceOrder, done: (result: OrderResult) => void): void {
    if (order.name === MAP_SPACE) done(notOfApp);
    else this.#node.erase(order, done);
  }

  /** True if data that group 0 has deleted may still be in the files of the partitions. */
  get hasDeletedData(): boolean {
    return this.#division.hasDeletedData || this.#parts.purging?.isDue === true;
  }

  /** Asks all nodes whether the data that was deleted at a slot is gone from their disks. */
  erasedBy({ group, slot }: ErasedPlace): Promise<readonly NodeErased[]> {
    const { voters = [], learners = [] } = this.#zero?.configuration() ?? {};
    return Promise.all([...voters, ...learners].map(async ({ name }) => {
      const erased = await new Promise<number | undefined>((done) =>
        this.#node.erasedSlot(name, group, done));
      return { name, isUp: this.#node.isLinked(name), hasErased: (erased ?? 0) >= slot };
    }));
  }

  /** The reports of the groups' leaders, by the number of the group. */
  reports(): ReadonlyMap<number, GroupReport> {
    return this.#node.reports();
  }

  /** See `PartitionedNode.handOver`. */
  handOver(group: number, to: string): void {
    this.#node.handOver(group, to);
  }

  /** Stops all groups but group 0. */
  stop(done: () => void): void {
    this.#isOver = true;
    this.#cancelTick();
    this.#division.stop();
    this.#placing.stop();
    this.#parts.purging?.stop();
    this.#node.stop(() => this.#parts.states.close(done));
  }

  #tick(): void {
    if (this.#maybeFollow()) {
      this.#early.end();
      this.#division.start();
      this.#placing.start();
      this.#parts.purging?.begin();
      const message = this.#togetherIgnored();
      if (message !== undefined) this.#parts.logger.log('warn', 'together-ignored', { message });
      return this.#parts.logger.log('info', 'partitions-started', { partitions: this.#rows.map?.partitions });
    }
    this.#zero?.moving.hasSpaces((hasSpaces = false) => (this.#isInUse ||= hasSpaces));
    this.#maybeFound();
    this.#cancelTick = this.#parts.clock.after(TICK_MS, () => this.ready());
  }

  #maybeFound(): void {
    const zero = this.#zero;
    if (zero?.isLeading() !== true || this.#awaited().length > 0 || this.#isFounding) return;
    this.#isFounding = true;
    zero.hasSpaces((isInUse) => {
      this.#isFounding = false;
      if (isInUse !== undefined) this.#found(zero, isInUse);
    });
  }

  /**
   * Writes the first map. `isInUse`: group 0 has spaces already. The map then begins without
   * partitions, and the division adds them while it moves the spaces (division.ts).
   */
  #found({ host }: GroupZero, isInUse: boolean): void {
    const partitions = this.#parts.partitions ?? PARTITIONS;
    const rows = isInUse ? [] : this.#newRows(partitions, false);
    const args: PartitionMapRows = { partitions, rows, together: this.#parts.together };
    host.writeMap({ name: 'found', args });
  }

  /** See `DivisionParts`. */
  #rowsOf(numbers: readonly number[]): readonly PartitionRow[] {
    const isOld = (this.#zero?.unreadableBy(MOVED_FORMAT) ?? []).length > 0;
    const { map } = this.#rows;
    if (map === undefined || isOld || this.#awaited().length > 0) return [];
    return this.#newRows(map.partitions, true).filter(({ number }) => numbers.includes(number));
  }

  #newRows(partitions: number, areInUse: boolean): readonly PartitionRow[] {
    const { voters = [] } = this.#zero?.configuration() ?? {};
    const nodes = new Map(voters.map((voter) => [voter.name, voter]));
    const placed = voters.map(({ name }) => ({ name, ...this.#zero?.labelsOf(name) }));
    const table = planTable({ nodes: placed, partitions, copies: COPIES });
    return foundPartitions({ table, nodes, firstGroup: 1, areInUse });
  }

  /**
   * Nodes that are missing, so that no partitions can be made. All voters of group 0 must be linked
   * and run with partitions. The other nodes of the operator's list must become voters first. A
   * node that has just lost its disk is missing, too: if two members of a new group were lost, the
   * group would never have a leader.
   */
  #awaited(): readonly string[] {
    const { node, list, paxos: { votersMax } } = this.#parts;
    const configuration = this.#zero?.configuration();
    if (configuration === undefined) return [...list.keys()];
    const { voters, learners } = configuration;
    const isThere = (name: string): boolean =>
      voters.some((voter) => voter.name === name && this.#zero?.isPresent(voter) === true) &&
      (name === node || this.#ready.has(name));
    const members = new Set([...voters, ...learners].map(({ name }) => name));
    const founders = this.#zero?.belonging()?.first?.voters ?? [];
    // An operator has removed those founders that are no members now. They do not come back.
    const wasRemoved = (name: string): boolean =>
      !members.has(name) && founders.some((founder) => founder.name === name);
    // If there are as many voters as possible, the other nodes never vote. And a division that has
    // begun does not wait for listed nodes that were removed.
    const isListAwaited = this.#rows.map === undefined && voters.length < votersMax;
    const machineOf = (name: string): string | undefined => this.#zero?.labelsOf(name)?.machine;
    const machines = new Set(voters.map(({ name }) => machineOf(name)));
    // Of several nodes on one machine, one votes. The others get their partitions later.
    const neverVotes = (name: string): boolean => machineOf(name) !== undefined &&
      machines.has(machineOf(name)) && learners.some((learner) => learner.name === name);
    const listed = isListAwaited ? [...list.keys()].filter((name) => !neverVotes(name)) : [];
    return [...new Set([...listed, ...voters.map(({ name }) => name)])]
      .filter((name) => !isThere(name) && !wasRemoved(name));
  }
}
