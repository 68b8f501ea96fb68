/**
 * All servers of a run. There is one server, or a group and some further nodes that may join it.
 * This class plans their faults. At the end, it compares the states on their disks.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { NodeList } from '../../../../packages/server/src/cluster/node-list.js';
import { quorumSize, type Configuration } from '../../../../packages/server/src/paxos/data/configuration.js';
import { Violation } from '../checks/checkers.js';
import { ErasedData } from '../checks/erased-data.js';
import { PassedEnds } from '../checks/passed-ends.js';
import { RegroupingChecks } from '../checks/regroupings.js';
import type { Customer, Service } from '../checks/service.js';
import { SlotChecks } from '../checks/slots.js';
import type { Step } from '../regrouping.js';
import { truthOf, type Part, type Setting } from '../setting.js';
import type { ServerSwarm } from '../swarm.js';
import { drawCut } from '../world/cut-shapes.js';
import { NodeNetwork, QUIET_NODE_NETWORK } from '../world/node-network.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { Groups } from './groups.js';
import { ClusterOutage } from './outages.js';
import { Regroupings } from './regroupings.js';
import { planRestore } from './restoring.js';
import { channelsOf } from './sim-node-links.js';
import { SimNode } from './sim-node.js';

/** Probability that a client changes to another network while a server is paused. */
const MOVE = 0.4;
/** How often another node becomes the leader while the nodes get the new version of the app. */
const HANDOVERS = 6;
/** An operator needs this time to start all servers with partitions. */
const DIVIDED_MS = 500;
/** The mean time until a full link has room again. */
const FULL_MS = 50;
/** How often a server with timestamps gets a wrong date, or the right one again. */
const CLOCK_JUMP_MS = 1_500;
/** When a disk is lost, the leader is also paused for this time. */
const ABSENCE_MS = 2_000;
/** How often the simulation looks whether an election that long turns have delayed is over. */
const ELECTION_POLL_MS = 500;

export class Servers implements Part {
  readonly #setting: Setting;
  readonly #swarm: ServerSwarm;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #clients: () => readonly string[];
  readonly #links: NodeNetwork<Uint8Array>;
  /** The checks of each group's log, by the number of the group. */
  readonly #slots = new Map<number, SlotChecks>();
  readonly #nodes: readonly SimNode[];
  readonly #groups: Groups;
  /** Undefined: the servers have no partitions. */
  readonly #regroupingChecks: RegroupingChecks | undefined;
  readonly #regroupings: Regroupings | undefined;
  #areAllOpen = false;
  #hasLostData = false;
  /** The server that stays down after the other faults have ended. */
  #away: SimNode | undefined;
  /** The nodes that `#restartLater` is about to start. */
  readonly #returning = new Set<SimNode>();
  #outage: ClusterOutage | undefined;

  /** `clients` returns the names of all clients. */
  constructor(setting: Setting, clients: () => readonly string[], customers: () => readonly Customer[]) {
    const { world, seeds, swarm } = setting;
    this.#setting = setting;
    this.#swarm = swarm.servers;
    this.#random = seeds.fork('faults of servers');
    this.#turmoil = new Turmoil(world, this.#random);
    this.#clients = clients;
    this.#links = new NodeNetwork<Uint8Array>(world, {
      random: seeds.fork('links'), faults: this.#swarm.links, 
      channels: channelsOf(swarm, this.#swarm.partitions !== undefined),
    });
    this.#regroupingChecks = this.#swarm.partitions && new RegroupingChecks(setting);
    this.#nodes = this.#makeNodes(seeds.fork('nodes'));
    this.#groups = new Groups(this.#nodes, this.#swarm.partitions);
    this.#regroupings = swarm.regrouping && new Regroupings({
      setting, swarm: swarm.regrouping, nodes: this.#nodes, customers,
      restartLater: (node) => this.#restartLater(node),
    });
  }

  get nodes(): readonly SimNode[] {
    return this.#nodes;
  }

  /** The steps of regroupings at which a node was killed. */
  get killedAt(): readonly Step[] {
    return this.#regroupings?.hit ?? [];
  }

  #makeNodes(random: Random): SimNode[] {
    const { count, spares } = this.#swarm;
    const names = Array.from({ length: count + spares }, (_, index) => `n${index + 1}`);
    const entry = (name: string): [string, { peerAddress: string }] => [name, { peerAddress: `${name}:1` }];
    const founders: NodeList = new Map(names.slice(0, count).map(entry));
    // A node that joins the group later knows the addresses of all nodes. The others learn its
    // address when it connects to them.
    const all: NodeList = new Map(names.map(entry));
    const passedEnds = new PassedEnds(this.#setting.world);
    return names.map((name, index) => new SimNode(name, {
      setting: this.#setting, random, slotsOf: (group) => this.#slotsOf(group),
      timestamps: this.#setting.timestamps, list: index < count ? founders : all,
      links: count === 1 ? undefined : this.#links, passedEnds,
      crashSoon: (node) => this.#crash(node, true),
      linkStalled: (node) => {
        if (this.#turmoil.isOn) return;
        throw new Violation('acknowledgements arrive once the faults are over', `a link of ${node} is stalled`);
      },
      configured: (group, configuration) => this.#groups.configured(group, configuration),
      logged: (node, event, { group }) => {
        if (event === 'partitions-made') this.#groups.founded();
        this.#regroupings?.logged(node, event, group);
      },
    }));
  }

  #slotsOf(group: number): SlotChecks {
    const known = this.#slots.get(group);
    if (known !== undefined) return known;
    const slots = new SlotChecks(this.#setting, this.#swarm.partitions && group, this.#regroupingChecks);
    this.#slots.set(group, slots);
    return slots;
  }

  /** True if all servers run version 2 of the app by the end. */
  get isUpgraded(): boolean {
    return this.#setting.swarm.app.upgradeAtMs <= this.#setting.swarm.turmoilMs;
  }

  begin(): void {
    const { swarm: { turmoilMs }, world } = this.#setting;
    const { count } = this.#swarm;
    for (const node of this.#nodes.slice(0, count)) node.start();
    const sparesMs = this.#regroupings === undefined ? turmoilMs : DIVIDED_MS;
    for (const node of this.#nodes.slice(count)) {
      world.after(this.#random.int(0, sparesMs), () => node.start());
    }
    this.#regroupings?.start();
    if (this.isUpgraded) this.#upgrade();
    this.#divide();
    if (this.#isCalm) this.#turmoil.at(this.#swarm.partitions?.calmMs ?? 0, () => this.#planFaults());
    else this.#planFaults();
    planRestore({
      setting: this.#setting, random: this.#random, turmoil: this.#turmoil, slots: this.#slotsOf(0),
      server: this.#anyNode(), clients: this.#clients,
    });
  }

  /** Starts one server after the other with partitions, if they have run without them. */
  #divide(): void {
    const { sinceMs = 0 } = this.#swarm.partitions ?? {};
    if (sinceMs === 0) return;
    for (const node of this.#nodes) {
      this.#turmoil.at(sinceMs + this.#random.int(0, DIVIDED_MS), () => {
        if (node.lacksPartitions) this.#stop(node);
      });
    }
  }

  /** True while the servers are spared from faults, so that they can make their partitions. */
  get #isCalm(): boolean {
    return this.#setting.world.now < (this.#swarm.partitions?.calmMs ?? 0);
  }

  #planFaults(): void {
    const turmoil = this.#turmoil;
    const swarm = this.#swarm;
    const anyNode = (): SimNode => this.#anyNode();
    turmoil.every(swarm.crashEveryMs, () => this.#crashSome());
    turmoil.every(swarm.pauseEveryMs, () => this.#pause(this.#oftenTheLeader(), this.#random.pick([50, 400, 2_000])));
    turmoil.every(swarm.stallEveryMs, () => this.#stall(anyNode()));
    turmoil.every(swarm.cutEveryMs, () => this.#cut());
    turmoil.every(swarm.failEveryMs, () => anyNode().directory.fail());
    turmoil.every(swarm.loseEveryMs, () => this.#loseSome());
    turmoil.every(swarm.commandEveryMs, () => this.#command());
    turmoil.every(swarm.stopEveryMs, () => this.#stop(anyNode()));
    turmoil.every(swarm.eraseEveryMs, () => this.#erase());
    this.#planFaultsOfGroups();
    turmoil.every(swarm.wallJumpEveryMs, () =>
      anyNode().process.jumpWall(this.#random.int(-5_000, 5_000)));
    // A single server has timestamps only for reports, whose checks need a time that goes on.
    const hasWrongDates = swarm.hasClocks && swarm.count > 1 &&
      this.#setting.swarm.regrouping?.hasWrongDates !== false;
    if (hasWrongDates) turmoil.every(CLOCK_JUMP_MS, () => anyNode().jumpClock());
  }

  #planFaultsOfGroups(): void {
    const { partitions } = this.#swarm;
    if (partitions === undefined) return;
    const turmoil = this.#turmoil;
    const anyNode = (): SimNode => this.#anyNode();
    turmoil.every(partitions.cutPassedEveryMs, () => {
      this.#setting.world.trace('the links for clients are cut');
      this.#links.blockChannel('passed', this.#random.chance(0.5));
      turmoil.later(500, () => this.#links.healAll());
    });
    turmoil.every(partitions.lateEveryMs, () =>
      anyNode().delayGroupZero(this.#random.pick([300, 1_000, 3_000])));
    turmoil.every(partitions.fullEveryMs, () =>
      this.#links.fill(this.#random.pick(['passed', 'control']), this.#random.exponential(FULL_MS)));
    turmoil.every(partitions.leaveBehindEveryMs, () => this.#leaveBehind());
    turmoil.every(partitions.moveEveryMs, () => this.#leader?.move(this.#random));
    turmoil.every(partitions.handOverEveryMs, () => anyNode().handOver(this.#random.unit()));
  }

  /** Gives a command of `oxbow space import`. */
  import(...given: Parameters<SimNode['import']>): void {
    this.#leader?.import(...given);
  }

  /** Each node gives one of its groups to another. Clients behind a router keep their links. */
  changeLeaders(): void {
    for (const node of this.#members()) node.process.bound(() => node.handOver(this.#random.unit()))();
  }

  heal(): void {
    const { world, swarm } = this.#setting;
    this.#turmoil.end();
    this.#links.faults = QUIET_NODE_NETWORK;
    this.#links.healAll();
    this.#loseOne();
    for (const node of this.#nodes) {
      node.process.resume();
      node.healStores();
      const isOld = node.version === 1 && world.now >= swarm.app.upgradeAtMs;
      if ((isOld || node.lacksPartitions) && node.process.isAlive) node.crash(false);
      if (!node.process.isAlive && node !== this.#away) node.start();
    }
  }

  /** One server stays down for a while. All groups must find a leader without it. */
  #loseOne(): void {
    const { awayMs = 0 } = this.#swarm.partitions ?? {};
    const bearable = awayMs === 0 ? [] : this.#nodes.filter((node) => this.#canLose(node));
    if (bearable.length === 0) return;
    const away = this.#random.pick(bearable);
    this.#away = away;
    away.crash(false);
    const { world } = this.#setting;
    const endAbsence = (): void => {
      // With `--strict-time`, a group may have to wait until three clocks can be compared.
      if (!this.#swarm.isStrict && this.#groups.hasLeaderless) {
        // Slow updates outlast the other faults, and a server cannot vote during a long turn.
        const dueMs = Math.max(...this.#nodes.map(({ process }) => process.workEndsAtMs)) + awayMs;
        if (world.now < dueMs) {
          world.after(ELECTION_POLL_MS, endAbsence);
          return;
        }
        this.#groups.checkLeaders();
      }
      this.#away = undefined;
      if (!away.process.isAlive) away.start();
    };
    world.after(awayMs, endAbsence);
  }

  tryAgain(): void {
    // Servers connect again by themselves. But an operator who has deleted a space asks whether its
    // data is gone.
    for (const node of this.#nodes) node.hurryPurge();
  }

  /**
   * True if the members of the group have every chosen slot in their states on disk, and the rows
   * of all spaces have the same version of the app.
   */
  get isSettled(): boolean {
    if (this.#away !== undefined || this.#regroupings?.isSettled === false) return false;
    // An outage works out who must be served from the nodes that run when it begins.
    const isOutageAhead = this.#setting.swarm.outage !== undefined && this.#outage === undefined;
    if (isOutageAhead && [...this.#returning].some(({ process }) => !process.isAlive)) return false;
    if (isOutageAhead && this.#nodes.some(({ isRemoving }) => isRemoving)) return false;
    const truths = this.#setting.swarm.spaces.map((space) => truthOf(this.#setting, space));
    if (this.isUpgraded && this.#areAllOpen && !truths.every((truth) => truth.isOf(2))) return false;
    const members = this.#members();
    const slot = members.find(({ isLeading }) => isLeading)?.appliedSlot;
    return slot !== undefined && this.#areAllRefilled() &&
      members.every(({ appliedSlot, hasAppliedAll, isPurging }) => appliedSlot === slot && hasAppliedAll && !isPurging) &&
      this.#groups.isSettled(members);
  }

  /**
   * Clients now open all spaces. Only from now on can the servers migrate every space to the new
   * version of the app.
   */
  lastActs(): void {
    this.#areAllOpen = true;
  }

  /** Call this when the servers have settled. Undefined: an operator has left only one node. */
  outage(): Service | undefined {
    if (this.#regroupings !== undefined) return this.#regroupings;
    const [nodes, zero] = [this.#members(), this.#newestConfiguration()];
    if (zero === undefined || nodes.length < 2) return undefined;
    return this.#outage = new ClusterOutage({
      setting: this.#setting, links: this.#links, nodes, clients: this.#clients(),
      outsiders: this.#nodes.filter((node) => !nodes.includes(node)),
      configurations: new Map([[0, zero], ...this.#groups.configurations]),
      groupOf: this.#groups.presentGroupOf,
    });
  }

  check(): void {
    const digests = new Map(this.#members().map(({ name, store }) => [name, store.disk.records.sharedDigest()]));
    if (new Set(digests.values()).size > 1) {
      throw new Violation('all replicas are equal in the end', JSON.stringify([...digests]));
    }
    this.#groups.check();
    this.#regroupings?.check();
    for (const { name, store, groupStores } of this.#members()) {
      for (const [group, { disk }] of [[0, store] as const, ...groupStores]) {
        this.#regroupingChecks?.checkState(name, group, disk);
      }
    }
    const erased = new ErasedData([...this.#setting.truths.values()]);
    for (const node of this.#members()) node.checkErased(erased);
  }

  get state(): string {
    const parts = [...this.#nodes, ...(this.#regroupings === undefined ? [] : [this.#regroupings])];
    return [...parts.map(({ state }) => state), ...this.#groups.states].join('; ');
  }

  /**
   * True if all nodes of the group vote. This includes nodes that have lost their disks and got new
   * ids. If an operator adds or removes nodes in this run, it is always true.
   */
  #areAllRefilled(): boolean {
    const { count, commandEveryMs } = this.#swarm;
    if (commandEveryMs > 0) return true;
    const ids = new Set<string | undefined>(this.#newestConfiguration()?.voters.map(({ id }) => id));
    return this.#nodes.slice(0, count).every(({ id }) => ids.has(id));
  }

  #members(): SimNode[] {
    const { voters = [], learners = [] } = this.#newestConfiguration() ?? {};
    const ids = new Set<string | undefined>([...voters, ...learners].map(({ id }) => id));
    return this.#nodes.filter(({ id, process }) => process.isAlive && ids.has(id));
  }

  #newestConfiguration(): Configuration | undefined {
    return this.#nodes.flatMap(({ configuration }) => configuration ?? [])
      .sort((a, b) => b.number - a.number)[0];
  }

  #anyNode(): SimNode {
    return this.#random.pick(this.#nodes);
  }

  /**
   * Returns a node for a fault. Half of the time it is the leader, where faults do the most harm.
   */
  #oftenTheLeader(): SimNode {
    return (this.#random.chance(0.5) ? this.#leader : undefined) ?? this.#anyNode();
  }

  get #leader(): SimNode | undefined {
    return this.#nodes.find(({ isLeading }) => isLeading);
  }

  /** A node that leads at least one group. */
  get #leaderOfAny(): SimNode | undefined {
    const leaders = this.#nodes.filter(({ isLeading, members }) =>
      isLeading || [...members.values()].some((member) => member.isLeading));
    return leaders.length === 0 ? undefined : this.#random.pick(leaders);
  }

  /** Installs version 2 of the app on one node after the other, in a random order. */
  #upgrade(): void {
    const { turmoilMs, app: { serverAtMs } } = this.#setting.swarm;
    const atRandom = (task: () => void): void =>
      this.#turmoil.at(this.#random.int(Math.ceil(serverAtMs), turmoilMs), task);
    for (const node of this.#nodes) {
      atRandom(() => {
        if (!node.process.isPaused) this.#crash(node, false);
      });
    }
    if (this.#swarm.count === 1) return;
    for (let i = 0; i < HANDOVERS; i++) atRandom(() => this.#handOver());
  }

  /** Makes any node the leader, whether it already has the new version or not. */
  #handOver(): void {
    const { name } = this.#random.pick(this.#nodes.slice(0, this.#swarm.count));
    this.#leader?.command({ kind: 'transfer', name });
  }

  #crashSome(): void {
    const { crashMany, powerLoss } = this.#swarm;
    const isPowerLost = this.#random.chance(powerLoss);
    const count = this.#random.chance(crashMany) ? this.#random.int(2, this.#nodes.length + 1) : 1;
    const from = this.#random.int(0, this.#nodes.length);
    for (let i = 0; i < count; i++) {
      const node = this.#nodes[(from + i) % this.#nodes.length];
      if (node !== undefined) this.#crash(node, isPowerLost);
    }
  }

  #crash(node: SimNode, isPowerLost: boolean): void {
    if (!this.#turmoil.isOn || this.#isCalm || !node.process.isAlive) return;
    node.crash(isPowerLost);
    this.#restartLater(node);
  }

  /**
   * Starts the node again after a while. This also happens after the faults have ended, because an
   * operator may still be stopping the node then. By then a lasting outage may have ended the node.
   */
  #restartLater(node: SimNode): void {
    this.#returning.add(node);
    this.#setting.world.after(this.#random.exponential(this.#swarm.downMs), () => {
      this.#returning.delete(node);
      if (this.#outage?.keepsDown(node) === true) return;
      if (!node.process.isAlive && node !== this.#away) node.start();
    });
  }

  #pause(node: SimNode, meanMs: number): void {
    if (!node.process.isAlive || node.process.isPaused) return;
    node.process.pause();
    this.#turmoil.later(meanMs, () => node.process.resume());
    // Some clients change their network now. The other servers do not know yet that the leader is
    // paused, and still send clients to it. Later, more clients change, and find the new leader.
    this.#moveClients();
    this.#turmoil.later(meanMs / 2, () => this.#moveClients());
  }

  /**
   * Some clients change to another network. So they must connect again, and find the server that
   * leads now. The others still wait for the former leader.
   */
  #moveClients(): void {
    const moved = new Set(this.#clients().filter(() => this.#random.chance(MOVE)));
    this.#setting.network.cutWhere((client) => moved.has(client), 'moved');
  }

  /** The disk of a node hangs. Often the node then loses power before the disk works again. */
  #stall(node: SimNode): void {
    const ms = this.#random.exponential(300);
    node.directory.stall(ms);
    if (this.#random.chance(0.5)) this.#turmoil.at(ms * this.#random.unit(), () => this.#crash(node, true));
  }

  #cut(): void {
    const { world, network } = this.#setting;
    const leader = this.#leader?.name;
    const isLoud = this.#random.chance(0.5);
    const paths = drawCut(this.#random, this.#nodes.map(({ name }) => name), leader);
    world.trace(`cut ${paths.map(([from, to]) => `${from}>${to}`).join(' ')}`);
    for (const [from, to] of paths) this.#links.block(from, to, isLoud);
    // Some clients are on the leader's side of the cut, others are not.
    if (leader !== undefined && this.#random.chance(0.5)) {
      for (const client of this.#clients()) if (this.#random.chance(0.5)) network.part(client, leader);
    }
    this.#turmoil.later(900, () => {
      this.#links.healAll();
      network.rejoin();
    });
  }

  #stop(node: SimNode): void {
    if (!node.process.isAlive || node.process.isPaused) return;
    node.stop(5_000, () => this.#restartLater(node));
  }

  /**
   * A node loses its disk. Often this happens at the worst time: some of the other nodes have just
   * missed the latest commits, and the leader is paused.
   */
  #loseSome(): void {
    const victim = this.#anyNode();
    const leader = this.#swarm.partitions === undefined ? this.#leader : this.#leaderOfAny;
    if (leader === undefined || leader === victim || this.#random.chance(0.4)) {
      this.#maybeLose(victim);
      return;
    }
    const others = this.#nodes.filter((node) => node !== victim && node !== leader);
    for (const one of others.slice(0, Math.floor(this.#swarm.count / 2))) this.#cutOff(one);
    this.#turmoil.later(ABSENCE_MS / 2, () => {
      this.#links.healAll();
      this.#pause(leader, ABSENCE_MS);
      this.#maybeLose(victim);
    });
  }

  /**
   * Nothing gets through to the leader of some groups or from it, and its links seem to be up. The
   * links between the other nodes break for a moment, so that their resting groups wake. Some
   * clients reach only that leader, and the rest only the other nodes.
   */
  #leaveBehind(): void {
    const node = this.#leaderOfAny;
    if (node === undefined) return;
    const { world, network } = this.#setting;
    world.trace(`${node.name} is left behind`);
    this.#cutOff(node);
    const others = this.#nodes.filter((other) => other !== node);
    for (const { name } of others) this.#links.breakLinks(name, node.name);
    for (const client of this.#clients()) {
      for (const { name } of this.#random.chance(0.5) ? [node] : others) network.part(client, name);
    }
    this.#turmoil.later(ABSENCE_MS, () => {
      this.#links.healAll();
      network.rejoin();
    });
  }

  #cutOff(node: SimNode): void {
    for (const other of this.#nodes) {
      if (other === node) continue;
      this.#links.block(node.name, other.name, false);
      this.#links.block(other.name, node.name, false);
    }
  }

  /**
   * True if each group keeps a majority of intact nodes without this one. This must hold for every
   * list of voters that a node still uses.
   */
  #canLose(victim: SimNode): boolean {
    // A node that has not joined the group has no copy of the data, so do not count it.
    const intact = new Set(this.#nodes
      .filter((node) => node !== victim && node.hasJoined && !node.isRotten && !node.isStateless)
      .map(({ id }) => id));
    const inUse = this.#nodes.flatMap(({ lastConfiguration }) => lastConfiguration ?? []);
    return inUse.length > 0 && this.#groups.canLose(victim) &&
      inUse.every((configuration) =>
        configuration.voters.filter(({ id }) => intact.has(id)).length >= quorumSize(configuration));
  }

  /** Damages the node's data, unless too few intact nodes would be left. */
  #maybeLose(victim: SimNode): void {
    if (this.#swarm.commandEveryMs > 0 || !this.#canLose(victim)) return;
    // While groups come and go, only a single loss is sure to leave each of them a majority.
    if (this.#regroupings !== undefined && this.#hasLostData) return;
    this.#hasLostData = true;
    this.#groups.lost(victim);
    const isWiped = this.#random.chance(0.3);
    victim.crash(isWiped || this.#random.chance(0.5));
    if (isWiped) victim.wipe();
    else if (victim.hasJoined && this.#random.chance(0.3)) victim.loseState();
    else victim.rot();
    this.#restartLater(victim);
  }

  #command(): void {
    const leader = this.#leader;
    // Partitions are made when all servers of the operator's list are there.
    if (this.#swarm.partitions !== undefined && leader?.hasPartitions !== true) return;
    const node = this.#random.chance(0.8) ? leader : this.#anyNode();
    const { name } = this.#anyNode();
    const { voters = [] } = leader?.configuration ?? {};
    const kinds = ['add', 'add', 'transfer', 'remove'] as const;
    const kind = this.#random.pick(this.#swarm.partitions === undefined ? kinds : [...kinds, 'drain', 'drain'] as const);
    if (kind === 'remove' && voters.length < 3) return;
    node?.command({ kind, name });
  }

  #erase(): void {
    // reason: the simulation's spaces have valid names.
    const name = this.#random.pick(this.#setting.swarm.spaces) as SpaceId;
    const kind = this.#random.pick(['delete-space', 'forget-history'] as const);
    this.#anyNode().command({ kind, name });
  }
}
