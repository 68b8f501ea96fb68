/** The database of a run, and the nodes that share it. This class plans the faults of both. */
import type { SpaceId } from '@oxbow/sdk/internal';
import { matcherOf } from '../../../../packages/server/src/cluster/placement/partition-map.js';
import { partitionOf } from '../../../../packages/server/src/cluster/placement/space-hash.js';
import { MemoryDatabase, NO_FAULTS } from '../../../../packages/server/src/engine/postgres/testing/memory-database.js';
import { DatabaseChecks } from '../checks/database.js';
import { PassedEnds } from '../checks/passed-ends.js';
import { spaceId } from '../clients/open-space.js';
import type { DatabaseSwarm, LoanFault } from '../database.js';
import { truthOf, type Part, type Setting } from '../setting.js';
import { keptCharsMaxOf, type Restore } from '../swarm.js';
import { drawCut } from '../world/cut-shapes.js';
import { NodeNetwork, QUIET_NODE_NETWORK } from '../world/node-network.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { EPOCH_MS } from '../world/world.js';
import { CHANNELS, DatabaseNode } from './database-node.js';
import { DatabaseOutage } from './database-outage.js';

/** Mean times for which a node is frozen or cut off. The others take over after 5 s. */
const ABSENCES_MS = [300, 3_000, 10_000];
/** So few that a space needs several pages. */
const PAGE_ROWS = 8;
/** Probability that a client changes to another network while a node is absent. */
const MOVE = 0.4;

export class DatabaseServers implements Part {
  readonly #setting: Setting;
  readonly #swarm: DatabaseSwarm;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #clients: () => readonly string[];
  readonly #database: MemoryDatabase;
  readonly #checks: DatabaseChecks;
  readonly #links: NodeNetwork<Uint8Array>;
  readonly #nodes: readonly DatabaseNode[];
  /** The history that a failover has ended. */
  #lostHistory: string | undefined;
  /** The last batch of each term when the faults ended. */
  #healedBatches = new Map<string, number>();
  #areAllOpen = false;

  /** `clients` returns the names of all clients. */
  constructor(setting: Setting, swarm: DatabaseSwarm, clients: () => readonly string[]) {
    const { world, seeds, swarm: { servers } } = setting;
    const dice = seeds.fork('database');
    this.#setting = setting;
    this.#swarm = swarm;
    this.#random = seeds.fork('faults of servers');
    this.#turmoil = new Turmoil(world, this.#random);
    this.#clients = clients;
    this.#database = new MemoryDatabase({
      clock: { now: () => EPOCH_MS + world.now, after: (ms, task) => world.after(ms, task) },
      random: () => dice.unit(),
      partitions: swarm.partitions, hasTimelines: swarm.hasTimelines, pageRows: PAGE_ROWS,
      replicated: (batches) => this.#checks.replicated(batches),
      trace: (line) => world.trace(`database ${line}`),
    });
    this.#database.faults = swarm.faults;
    this.#checks = new DatabaseChecks(setting, this.#database.tables);
    this.#links = new NodeNetwork(world, { random: seeds.fork('links'), faults: servers.links, channels: CHANNELS });
    const passedEnds = new PassedEnds(world);
    this.#nodes = Array.from({ length: servers.count + servers.spares }, (_, index) =>
      new DatabaseNode(`n${index + 1}`, {
        setting, swarm, passedEnds, random: seeds.fork('nodes'), database: this.#database,
        links: this.#links, checks: this.#checks, lends: (node, home) => this.#maybeHitLoan(node, home),
        loads: (node, space) => this.#maybeHitLoad(node, space),
      }));
  }

  /** True if all servers run version 2 of the app by the end. */
  get isUpgraded(): boolean {
    return this.#setting.swarm.app.upgradeAtMs <= this.#setting.swarm.turmoilMs;
  }

  begin(): void {
    const { servers, restore, app, turmoilMs } = this.#setting.swarm;
    const [swarm, turmoil, random] = [this.#swarm, this.#turmoil, this.#random];
    for (const node of this.#nodes.slice(0, servers.count)) {
      node.isWanted = true;
      turmoil.later(100, () => node.start());
      if (this.isUpgraded) turmoil.at(random.int(app.serverAtMs, turmoilMs), () => this.#stop(node));
    }
    turmoil.every(servers.crashEveryMs, () => {
      for (const node of random.chance(servers.crashMany) ? this.#nodes : [this.#victim()]) this.#crash(node);
    });
    turmoil.every(servers.pauseEveryMs, () => this.#freeze(this.#victim()));
    turmoil.every(servers.stopEveryMs, () => this.#stop(this.#victim()));
    turmoil.every(servers.cutEveryMs, () => this.#cut(this.#victim()));
    turmoil.every(servers.commandEveryMs, () => this.#addOrRemove());
    turmoil.every(servers.eraseEveryMs, () => random.pick(this.#nodes).erase({
      kind: random.pick(['delete-space', 'forget-history'] as const), name: this.#anySpace(),
    }));
    turmoil.every(servers.wallJumpEveryMs, () => this.#victim().process.jumpWall(random.int(-5_000, 5_000)));
    turmoil.every(swarm.suspectEveryMs, () => this.#suspect(this.#victim()));
    turmoil.every(swarm.cutOffEveryMs, () => this.#cutOff(this.#victim()));
    turmoil.every(swarm.crashEveryMs, () => this.#traced('crashes', () => this.#database.crash(random.exponential(300))));
    turmoil.every(swarm.outageEveryMs, () => this.#traced('is away', () => this.#database.outage(random.pick([2_000, 7_000, 30_000]))));
    turmoil.every(swarm.failoverEveryMs, () => this.#traced('fails over', () => this.#failOver(0)));
    turmoil.every(swarm.lockEveryMs ?? 0, () => this.#lock(this.#anySpace()));
    turmoil.every(swarm.fullEveryMs ?? 0, () => this.#traced('is full', () => this.#fill()));
    if (restore !== undefined) this.#planLoss(restore);
  }

  heal(): void {
    const { world, swarm: { app, servers } } = this.#setting;
    this.#turmoil.end();
    this.#database.faults = NO_FAULTS;
    const { members } = this.#database.tables.look();
    this.#healedBatches = new Map(members.map(({ term, batch }) => [term, batch]));
    this.#database.lockedSpaces.clear();
    this.#database.isFull = false;
    this.#links.faults = QUIET_NODE_NETWORK;
    this.#links.healAll();
    // Clients know only the addresses of the first nodes.
    for (const node of this.#nodes.slice(0, servers.count)) node.isWanted = true;
    for (const node of this.#nodes) {
      node.isCutOff = false;
      node.process.resume();
      if (node.version === 1 && world.now >= app.upgradeAtMs) node.crash(false);
      node.start();
    }
  }

  tryAgain(): void {
    // Nodes find the database and each other by themselves.
  }

  /** True if the database knows exactly the nodes that run, and their shares are even. */
  get isSettled(): boolean {
    const truths = this.#setting.swarm.spaces.map((space) => truthOf(this.#setting, space));
    if (this.isUpgraded && this.#areAllOpen && !truths.every((truth) => truth.isOf(2))) return false;
    // An outage works out who prevails from the terms and shares that it finds when it begins.
    if (this.#setting.swarm.outage !== undefined && !this.#areAllWriting) return false;
    const { tables, isAway } = this.#database;
    const wanted = this.#nodes.filter(({ isWanted }) => isWanted);
    const shares = wanted.map((node) => this.#shareOf(node));
    return !isAway && tables.meta.history !== this.#lostHistory &&
      tables.look().members.length === wanted.length &&
      wanted.every(({ isRunning, readiness }) => isRunning && readiness?.ready === true) &&
      shares.reduce((sum, share) => sum + share, 0) === this.#swarm.partitions &&
      Math.max(...shares) - Math.min(...shares) <= 1;
  }

  /**
   * False while a node may still wait for a statement that failed silently, and so lose its term.
   * One batch proves nothing, because it may be a late one that the node has not heard of.
   */
  get #areAllWriting(): boolean {
    return this.#database.tables.look().members
      .every(({ term, batch }) => batch >= (this.#healedBatches.get(term) ?? 0) + 2);
  }

  lastActs(): void {
    this.#areAllOpen = true;
  }

  /** Call this when the servers have settled. */
  outage(): DatabaseOutage {
    return new DatabaseOutage({
      setting: this.#setting, nodes: this.#nodes.filter(({ isWanted }) => isWanted),
      victim: this.#victim(true), clients: this.#clients(),
      links: this.#links, shareOf: (node) => this.#shareOf(node),
    });
  }

  check(): void {
    this.#checks.check();
  }

  get state(): string {
    const { tables } = this.#database;
    const terms = tables.look().members.map(({ term }) => term).join();
    const nodes = this.#nodes.map((node) => `${node.state} owns ${this.#shareOf(node)}`);
    return [`history ${tables.meta.history}, terms ${terms}`, ...nodes].join('; ');
  }

  #shareOf({ term }: DatabaseNode): number {
    return term === undefined ? 0 : this.#database.tables.look().owners.filter((owner) => owner === term).length;
  }

  #anySpace(): SpaceId {
    return spaceId(this.#random.pick(this.#setting.swarm.spaces));
  }

  /** Half of the time the owner of a space, where faults do the most harm. */
  #victim(isOwner = this.#random.chance(0.5)): DatabaseNode {
    return (isOwner ? this.#ownerOf(this.#anySpace()) : undefined) ?? this.#random.pick(this.#nodes);
  }

  #ownerOf(space: SpaceId): DatabaseNode | undefined {
    const { partitions, together } = this.#swarm;
    const term = this.#database.tables.look().owners[matcherOf(together)(space) ? 0 : partitionOf(space, partitions)];
    return term === undefined ? undefined : this.#nodes.find((node) => node.term === term);
  }

  #lock(space: SpaceId): void {
    const { lockedSpaces } = this.#database;
    this.#traced(`locks ${space}`, () => lockedSpaces.add(space));
    this.#turmoil.later(2_000, () => lockedSpaces.delete(space));
  }

  #fill(): void {
    this.#database.isFull = true;
    this.#turmoil.later(this.#swarm.fullMs ?? 2_000, () => (this.#database.isFull = false));
  }

  // Faults of nodes.

  /** A loan lasts only milliseconds, so faults at random times would rarely meet one. */
  #maybeHitLoan(lender: DatabaseNode, space: SpaceId): void {
    const [random, { hitsLoans, loanFaults, faults: { travelMs } }] = [this.#random, this.#swarm];
    if (!this.#turmoil.isOn || !random.chance(hitsLoans)) return;
    const home = this.#ownerOf(space) ?? lender;
    const node = random.pick([home, lender]);
    const overtaken = (end: () => void): void => {
      this.#cutOff(home);
      this.#turmoil.later(20, end);
    };
    const faults: Record<LoanFault, () => void> = {
      crash: () => this.#crash(node),
      freeze: () => this.#freeze(node),
      stop: () => this.#stop(node),
      cut: () => this.#cut(node),
      'cut-off': () => this.#cutOff(node),
      'taken-back': () => overtaken(() => this.#links.breakLinks(lender.name)),
      'taken-over': () => overtaken(() => this.#suspect(lender)),
    };
    this.#turmoil.later(travelMs + this.#links.faults.meanMs, faults[random.pick(loanFaults)]);
  }

  /** The same holds for the time between two statements of a load. */
  #maybeHitLoad(node: DatabaseNode, space: SpaceId): void {
    const { swarm } = this.#setting;
    if (!this.#turmoil.isOn || !this.#random.chance(this.#swarm.hitsLoads)) return;
    if (this.#random.chance(0.3)) return this.#turmoil.at(0, () => this.#freeze(node));
    const kept = { entries: swarm.keptEntries, chars: keptCharsMaxOf(swarm) };
    this.#database.connect().trim(space, kept, () => undefined);
  }

  #crash(node: DatabaseNode): void {
    if (!node.process.isAlive) return;
    node.crash(this.#random.chance(0.5));
    this.#restartLater(node);
  }

  #stop(node: DatabaseNode): void {
    node.stop(() => this.#restartLater(node));
  }

  /** This also happens after the faults have ended, because the node may still be stopping then. */
  #restartLater(node: DatabaseNode): void {
    const { world, swarm: { servers } } = this.#setting;
    world.after(this.#random.exponential(servers.downMs), () => node.start());
  }

  #addOrRemove(): void {
    const node = this.#random.pick(this.#nodes);
    if (node.isWanted && !node.isRunning) return;
    node.isWanted = !node.isWanted;
    if (node.isWanted) node.start();
    else this.#stop(node);
  }

  #freeze(node: DatabaseNode): void {
    if (!node.process.isAlive || node.process.isPaused) return;
    node.process.pause();
    this.#absence(() => node.process.resume());
  }

  #suspect({ term }: DatabaseNode): void {
    const member = this.#database.tables.look().members.find((one) => one.term === term);
    const heir = this.#random.pick(this.#nodes);
    if (member !== undefined && heir.term !== term) heir.takeForDead(member);
  }

  #cutOff(node: DatabaseNode): void {
    this.#setting.world.trace(`${node.name} loses the database`);
    node.isCutOff = true;
    this.#absence(() => { node.isCutOff = false; });
  }

  #cut(node: DatabaseNode): void {
    const isLoud = this.#random.chance(0.5);
    const paths = drawCut(this.#random, this.#nodes.map(({ name }) => name), node.name);
    this.#setting.world.trace(`cut ${paths.map(([from, to]) => `${from}>${to}`).join(' ')}`);
    for (const [from, to] of paths) this.#links.block(from, to, isLoud);
    this.#absence(() => this.#links.healAll());
  }

  /**
   * Some clients connect again meanwhile, and find the heir. The others wait for the absent node.
   */
  #absence(end: () => void): void {
    const ms = this.#random.exponential(this.#random.pick(ABSENCES_MS));
    this.#turmoil.at(ms, end);
    this.#turmoil.at(ms * this.#random.unit(), () => {
      const moved = new Set(this.#clients().filter(() => this.#random.chance(MOVE)));
      this.#setting.network.cutWhere((client) => moved.has(client), 'moved');
    });
  }

  // Faults of the database.

  #traced(what: string, fault: () => void): void {
    this.#setting.world.trace(`the database ${what}`);
    fault();
  }

  #failOver(lagMs: number): void {
    const { skewMs: most, killsAll } = this.#swarm;
    const skewMs = this.#random.int(-most, most + 1);
    this.#database.promote({ lagMs, skewMs, downMs: this.#random.exponential(500) });
    // Timestamps of different nodes agree with real time only while the database's clock does.
    if (skewMs !== 0) this.#setting.timestamps.areAllBound = false;
    if (this.#random.chance(killsAll)) for (const node of this.#nodes) this.#crash(node);
  }

  /** Some clients hear nothing of the commits that are lost. */
  #planLoss({ backupAtMs, restoreAfterMs, deaf }: Restore): void {
    const { world, network } = this.#setting;
    const { tables } = this.#database;
    this.#turmoil.at(backupAtMs, () => {
      const names = this.#clients().filter(() => this.#random.chance(deaf));
      for (const name of names) network.stopEars(name, true);
      this.#turmoil.at(restoreAfterMs, () => {
        world.trace(`the database fails over, and loses ${restoreAfterMs} ms`);
        this.#lostHistory = tables.meta.history;
        this.#failOver(restoreAfterMs);
        this.#checks.failedOver(this.#lostHistory);
        // Nodes need not notice such a loss, so the operator runs `oxbow engine new-history`.
        if (!this.#swarm.hasTimelines) this.#database.newHistory('history-of-the-operator');
        for (const name of names) this.#turmoil.later(1_500, () => network.stopEars(name, false));
      });
    });
  }
}
