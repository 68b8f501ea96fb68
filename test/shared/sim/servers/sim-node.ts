/**
 * One simulated server. It runs the real code of a node on a simulated disk, clock and network.
 * This class also does what `create-server.ts` and a service supervisor such as systemd do for a
 * real server: it puts damaged data aside, and restarts a node that has ended.
 */
import type { OxbowError } from '@oxbow/sdk/internal';
import type { Command, SpaceCommand } from '../../../../packages/server/src/cluster/outputs.js';
import type { NodeList } from '../../../../packages/server/src/cluster/node-list.js';
import type { PartitionsStatus } from '../../../../packages/server/src/cluster/status/partitions-status.js';
import type { MemberNote } from '../../../../packages/server/src/drivers/disk/member-note.js';
import type { PurgeNote } from '../../../../packages/server/src/drivers/disk/purge-note.js';
import { spaceKey } from '../../../../packages/server/src/store/records/store-keys.js';
import type { MemoryRecords } from '../../../../packages/server/src/drivers/testing/memory-disk.js';
import type { MemoryDisk } from '../../../../packages/server/src/drivers/testing/memory-store.js';
import { EmbeddedEngine } from '../../../../packages/server/src/engine/embedded/engine.js';
import type { Refill } from '../../../../packages/server/src/engine/embedded/system/system-group.js';
import type { EngineHost, GroupLog } from '../../../../packages/server/src/engine/engine.js';
import { Node, type NodeReadiness } from '../../../../packages/server/src/host/node.js';
import { firstRowsOfOneSlot } from '../../../../packages/server/src/cluster/placement/testing/one-slot.js';
import type { LogShare } from '../../../../packages/server/src/log/wal/log-share.js';
import { SegmentLog, segmentLogLimits } from '../../../../packages/server/src/log/wal/segment-log.js';
import { MAP_SPACE } from '../../../../packages/server/src/cluster/placement/map-space.js';
import { MapRows } from '../../../../packages/server/src/cluster/placement/map-app.js';
import type { PartitionMapRows, PartitionRow } from '../../../../packages/server/src/cluster/placement/partition-map.js';
import { isSettled } from '../../../../packages/server/src/cluster/placement/placer.js';
import { groupOfRecord } from '../../../../packages/server/src/paxos/codec/record-codec.js';
import type { Configuration } from '../../../../packages/server/src/paxos/data/configuration.js';
import { transferLimits, type TransferLimits } from '../../../../packages/server/src/snapshots/limits.js';
import { Violation } from '../checks/checkers.js';
import type { ErasedData } from '../checks/erased-data.js';
import type { PassedEnds } from '../checks/passed-ends.js';
import type { SlotChecks } from '../checks/slots.js';
import type { TimestampChecks } from '../checks/timestamps.js';
import type { Version } from '../clients/app.js';
import type { Setting } from '../setting.js';
import { keptCharsMaxOf, payloadBytesMaxOf } from '../swarm.js';
import { SimDirectory } from '../world/disk.js';
import { addressOf } from '../world/network.js';
import type { NodeNetwork } from '../world/node-network.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import { restoreInto, takeBackup, type RestoredData, type SimBackup } from './backup.js';
import { listen, nodePartsOf } from './node-parts.js';
import { recordedLog } from './recorded-log.js';
import { MachineClock, timedLog } from './sim-clock.js';
import { channelsOf, LateLinks, SimNodeLinks } from './sim-node-links.js';
import { SimPartitions, type GroupMemberView } from './sim-partitions.js';
import { SimStateStore, type SimStateStoreOptions } from './state-store.js';
import { NeededRecords, WatchedShare } from './watched-share.js';

export interface SimNodeParts {
  readonly setting: Setting;
  readonly random: Random;
  /** The network between the servers. Undefined if this server is alone. */
  readonly links: NodeNetwork<Uint8Array> | undefined;
  readonly list: NodeList;
  readonly passedEnds: PassedEnds;
  /** The checks of the log of each group. */
  readonly slotsOf: (group: number) => SlotChecks;
  /** The checks of the timestamps of all groups. */
  readonly timestamps: TimestampChecks;
  /**
   * Crashes this node and starts it again later. Does nothing when the faults of the run are over.
   */
  readonly crashSoon: (node: SimNode) => void;
  /** Called when a server ends a link because the client has acknowledged nothing for long. */
  readonly linkStalled: (node: string) => void;
  /** Called when a node hears that the group of a partition has another list of members. */
  readonly configured: (group: number, configuration: Configuration) => void;
  /** Called with each event that a node logs. */
  readonly logged: (node: SimNode, event: string, fields: Readonly<Record<string, unknown>>) => void;
}

/** The most bytes that a record of the log needs in addition to its payload. */
const RECORD_HEAD_BYTES = 2 * 1024;
const RESTART_MS = 300;
/** For copies of a state. Runs are short, so a server that is gone must be noticed soon. */
const TRANSFER: TransferLimits = {
  ...transferLimits, retryMs: 100, aliveMs: 300, silentMs: 1_500, resumeMs: 1_500, holdMs: 3_000, chunkBytes: 1_024,
};

interface Run {
  readonly node: Node<EmbeddedEngine>;
  readonly share: LogShare | undefined;
  /** The links of group 0. Undefined: the node has no other groups. */
  readonly late: LateLinks | undefined;
  /** The newest list of voters that this run of the node knows. */
  configuration: Configuration | undefined;
  chosenSlot: number;
}

export interface StoredMap extends PartitionMapRows {
  /** The number of its last commit. */
  readonly csn: number;
}

export class SimNode {
  readonly name: string;
  readonly process: Process;
  readonly directory: SimDirectory;
  readonly #parts: SimNodeParts;
  readonly #random: Random;
  readonly #crashes: Random;
  readonly #partitions: SimPartitions | undefined;
  readonly #clock: MachineClock;
  readonly #needed = new NeededRecords();
  #store: SimStateStore;
  #note: MemberNote | undefined;
  /** What the server notes on its disk: group 0, or another group, may have deleted data there. */
  #isPurgeDue = { zero: false, groups: false };
  #run: Run | undefined;
  /**
   * The id that the node had when the simulation changed a single bit of its log. Undefined if that
   * never happened.
   */
  #rottenAs: string | undefined;
  #isLogHit = false;
  #areStoresHealed = false;
  /** True if the simulation has changed a row, so that the node's state may differ. */
  #wasDamaged = false;
  #backup: SimBackup | undefined;
  #restores = 0;
  /** True if an operator has removed this node from the group. Then it stays out. */
  isRemoved = false;
  /** The unanswered commands to remove a node, each with the engine that has got it. */
  readonly #removals = new Map<Command | SpaceCommand, object>();
  /** The version of the app that this server runs. */
  version: Version = 1;
  #lastConfiguration: Configuration | undefined;
  /**
   * The map of the partitions in the node's state, with the record that describes its space. That
   * record changes with each commit. Reading the whole map often would take long.
   */
  #map: {
    readonly records: MemoryRecords; readonly text: string | undefined;
    readonly stored: StoredMap | undefined;
  } | undefined;
  /** True if the node has lost its state and has not got a new one from another node yet. */
  isStateless = false;

  constructor(name: string, parts: SimNodeParts) {
    this.name = name;
    this.#parts = parts;
    this.#random = parts.random.fork(name);
    this.#crashes = this.#random.fork('crashes');
    const { world, swarm } = parts.setting;
    const { servers } = swarm;
    const ppm = servers.driftPpm / 2;
    const drift = this.#random.fork('drift').int(-ppm, ppm + 1) / 1_000_000;
    this.process = new Process(world, name, 0, 1 + drift);
    this.#clock = new MachineClock(this.process, this.#random.fork('clock'));
    this.directory = new SimDirectory(world, this.process, {
      random: this.#random.fork('log'), faults: servers.disk, onSync: () => this.#maybeCrashInSync(),
    });
    this.#store = this.#newStore(`store-of-${name}`);
    this.#partitions = servers.partitions && new SimPartitions({
      node: name, swarm: servers.partitions, slotsOf: parts.slotsOf,
      newStore: (group) => this.#newStore(`store-of-${name}-${group}`),
      configured: parts.configured,
      leads: (group) => this.#trace(`leads group ${group}`),
    });
  }

  /** The server's members of the partitions' groups, by the number of the group. */
  get members(): ReadonlyMap<number, GroupMemberView> {
    return this.#partitions?.members ?? new Map();
  }

  /** The states of the partitions, by the number of the group. */
  get groupStores(): ReadonlyMap<number, SimStateStore> {
    return this.#partitions?.stores ?? new Map();
  }

  /** The groups of which the server's log has records. */
  get loggedGroups(): readonly number[] {
    return this.#run?.share?.groups ?? [];
  }

  /** True if the server serves partitions. */
  get hasPartitions(): boolean {
    return this.#engine?.map !== undefined && this.#engine.access !== 'none';
  }

  get #engine(): EmbeddedEngine | undefined {
    return this.#run?.node.engine;
  }

  /** What `oxbow cluster status` would say. */
  get partitionsStatus(): PartitionsStatus | undefined {
    return this.#engine?.map?.status();
  }

  /** What `/readyz` would say. Undefined: the node is down. */
  get readiness(): NodeReadiness | undefined {
    return this.#run?.node.readiness();
  }

  /** True if the server was started without partitions, but should have them by now. */
  get lacksPartitions(): boolean {
    return this.#partitions !== undefined && this.#run !== undefined && this.#run.share === undefined;
  }

  get store(): SimStateStore {
    return this.#store;
  }

  /** The id under which the node takes part in votes of the group. */
  get id(): string | undefined {
    return this.#note?.id;
  }

  /**
   * True if the simulation has changed a bit of the node's log, and the node has not found that out
   * yet.
   */
  get isRotten(): boolean {
    return this.#rottenAs !== undefined && this.#rottenAs === this.id;
  }

  /** True if the node knows the group to which it belongs. */
  get hasJoined(): boolean {
    return this.#note?.kind === 'member';
  }

  get isLeading(): boolean {
    return this.process.isAlive && this.#engine?.system.isLeading === true;
  }

  get configuration(): Configuration | undefined {
    return this.process.isAlive ? this.#run?.configuration : undefined;
  }

  /**
   * The newest list of voters that the node knows. If the node is down, this is the list with which
   * it will start again.
   */
  get lastConfiguration(): Configuration | undefined {
    return this.configuration ?? this.#lastConfiguration;
  }

  get appliedSlot(): number {
    return this.store.disk.appliedSlot;
  }

  /** True if the state of group 0 has every slot that this server knows to be chosen. */
  get hasAppliedAll(): boolean {
    return this.appliedSlot >= (this.#run?.chosenSlot ?? 0);
  }

  get state(): string {
    const { configuration, chosenSlot } = this.#run ?? {};
    return `${this.id ?? this.name} ${this.readiness?.state ?? 'down'} ${this.isLeading ? 'leading' : 'following'} ` +
      `configuration ${configuration?.number} chosen ${chosenSlot} applied ${this.appliedSlot}`;
  }

  start(): void {
    if (this.isRemoved) return;
    this.process.start();
    this.#compose();
  }

  crash(isPowerLost: boolean): void {
    if (!this.process.isAlive) return;
    this.#lastConfiguration = this.#run?.configuration ?? this.#lastConfiguration;
    this.process.crash();
    this.directory.crash(isPowerLost);
    this.store.crash();
    this.#partitions?.crash();
    this.#run = undefined;
    this.#parts.setting.network.deafen(this.process);
    this.#parts.links?.detach(this.name, isPowerLost);
    this.#parts.passedEnds.cut(this.name);
  }

  /** An operator stops the node. If it has not ended after `killedMs`, the process is killed. */
  stop(killedMs: number, done: () => void): void {
    const run = this.#run;
    if (run === undefined) return;
    let isDone = false;
    const end = (): void => {
      if (isDone) return;
      isDone = true;
      if (this.#run === run) this.crash(false);
      done();
    };
    run.node.stop(end);
    this.#parts.setting.world.after(killedMs, end);
  }

  /** Replaces the node's disk by an empty one. Call this only while the node is down. */
  wipe(): void {
    this.#trace('has a new disk');
    this.directory.wipe();
    this.#parts.setting.files()?.wipe(this.name);
    this.#clock.wipe();
    this.store.setAsideOffline();
    this.#partitions?.wipe();
    this.#needed.forget();
    this.#note = undefined;
    this.#isPurgeDue = { zero: false, groups: false };
  }

  /** Deletes the node's state, but not its log. Call this only while the node is down. */
  loseState(): void {
    this.#trace('has lost its state');
    this.store.setAsideOffline();
    this.isStateless = true;
  }

  /** Ends the faults of the stores, also for those that the node makes later. */
  healStores(): void {
    this.#areStoresHealed = true;
    for (const store of [this.store, ...this.groupStores.values()]) {
      store.faults = this.#parts.setting.swarm.servers.disk;
      store.lostWrites = 0;
    }
  }

  /** The state of a group on this node. Undefined if the node has none. */
  storeOf(group: number): SimStateStore | undefined {
    return group === 0 ? this.store : this.groupStores.get(group);
  }

  damageRow(group: number): void {
    this.#trace(`has a damaged row in group ${group}`);
    this.#wasDamaged = true;
    this.storeOf(group)?.damageRow();
  }

  /** Changes one bit on the disk that has the node's log. Call this only while the node is down. */
  rot(): void {
    // Spare a node that does not belong to a group yet: no other node could replace its data.
    if (this.#note?.kind !== 'member') return;
    const hit = this.directory.rot(this.#random);
    if (hit === undefined) return;
    this.#trace(`has a rotten ${hit === 'log' ? 'log' : 'disk'}`);
    this.#rottenAs = this.id;
    this.#isLogHit = hit === 'log';
  }

  command(command: Command | SpaceCommand): void {
    const engine = this.#engine;
    if (engine === undefined) return;
    if (command.kind === 'remove') this.#removals.set(command, engine);
    engine.command(command, ({ code }) => {
      this.#removals.delete(command);
      this.#parts.setting.world.trace(`${command.kind} ${command.name}: ${code}`);
    });
  }

  /** True while a command to remove a node waits here, as it may for the clocks. */
  get isRemoving(): boolean {
    return this.process.isAlive && [...this.#removals.values()].some((engine) => engine === this.#engine);
  }

  import(...given: Parameters<Node['import']>): void {
    this.#run?.node.import(...given);
  }

  /** An operator asks whether deleted data is gone. This also removes the data of former groups. */
  hurryPurge(): void {
    this.#engine?.purging?.hurry();
  }

  /** True if deleted data, or an old copy of a partition, may still be on the disk. */
  get isPurging(): boolean {
    const { system, purging, map } = this.#engine ?? {};
    return system?.isPurging === true || purging?.isDue === true || map?.isDivided === false || map?.hasOldCopies === true;
  }

  /** Checks that these deleted commits are neither in the log nor in a state. */
  checkErased(erased: ErasedData): void {
    for (const [name, bytes] of this.directory.contents) erased.mustNotBeIn(`${name} of ${this.name}`, bytes);
    for (const [group, { disk }] of [[0, this.store] as const, ...this.groupStores]) {
      erased.mustNotBeIn(`the state of group ${group} at ${this.name}`, disk.records.chunk(undefined, Infinity).bytes);
    }
  }

  /** Another server should lead one of the groups that this one leads. */
  handOver(which: number): void {
    const led = [...this.members].filter(([, { isLeading }]) => isLeading);
    const [group, { configuration }] = led[Math.floor(which * led.length)] ?? [0, {}];
    const heir = configuration?.voters.find(({ name }) => name !== this.name);
    if (heir !== undefined) this.#engine?.groups.handOver(group, heir.name);
  }

  /**
   * Writes into the map that a partition should be on other nodes. Only the leader of group 0 can
   * do that. Like the placer, it waits until the last move of the partition has ended.
   */
  move(random: Random): void {
    const { system } = this.#engine ?? {};
    const still = this.#mapRows.filter((row) => this.#isAsWished(row));
    if (still.length === 0) return;
    const row = random.pick(still);
    const names = system?.configuration?.voters.map(({ name }) => name) ?? [];
    // With two copies, a group does not survive the loss of a disk.
    const canShrink = this.#parts.setting.swarm.servers.loseEveryMs === 0;
    const { number, wish: from } = row;
    const wish = drawWish(random, from, names, canShrink);
    this.#trace(`moves partition ${number} from ${from.join()} to ${wish.join()}`);
    system?.group.server.writeMap({ name: 'wish', args: { changes: [{ number, from, wish }] } });
  }

  /** True if all partitions are on the nodes that the map names, as far as this node knows. */
  get hasNoMoves(): boolean {
    return this.#mapRows.every((row) => this.#isAsWished(row));
  }

  get #mapRows(): readonly PartitionRow[] {
    return this.map?.rows ?? [];
  }

  /** The map in the node's state. */
  get map(): StoredMap | undefined {
    const { records } = this.store.disk;
    const text = records.get(spaceKey(MAP_SPACE));
    if (this.#map?.records !== records || this.#map.text !== text) {
      const rows = new MapRows();
      const space = this.store.disk.read(MAP_SPACE);
      rows.take(space?.rows ?? []);
      const { map } = rows;
      this.#map = { records, text, stored: map && { ...map, csn: space?.head.csn ?? 0 } };
    }
    return this.#map.stored;
  }

  #isAsWished(row: PartitionRow): boolean {
    return isSettled(row, this.#engine?.groups.reports().get(row.group));
  }

  /** Somebody sets the date of the machine, mostly to a wrong one. */
  jumpClock(): void {
    this.#trace('has another date');
    this.#clock.jump();
  }

  /** For this time, frames of group 0 wait before the server gets them. Other groups go on. */
  delayGroupZero(ms: number): void {
    this.#trace(`hears nothing of group 0 for ${ms} ms`);
    this.#run?.late?.delay(ms);
  }

  /** Takes a backup of the running server. */
  backUp(): void {
    if (!this.process.isAlive) return;
    takeBackup(this.store, (backup) => {
      this.#backup = backup;
      this.#trace(`has a backup of slot ${backup.slot}`);
    });
  }

  /**
   * Writes the last backup into an empty data directory. `done` gets a function that starts the
   * server on it. If there is no backup, nothing happens.
   */
  restore(spaces: readonly string[], done: (restored: RestoredData) => void): void {
    const { setting: { world } } = this.#parts;
    const backup = this.#backup;
    if (backup === undefined) return;
    const name = `restored-${++this.#restores}`;
    const tool = new Process(world, 'restore', 0);
    tool.start();
    const filled = this.#newStore(name, { process: tool });
    restoreInto(filled, { backup, cluster: name }, spaces, (csns) => {
      const from = this.store.disk.history;
      const use = (): void => {
        this.crash(true);
        this.directory.wipe();
        this.#note = undefined;
        this.#store = this.#newStore(name, { disk: filled.disk });
        this.#parts.setting.files()?.restored(this.name);
        this.#trace(`is restored to slot ${backup.slot}`);
        this.start();
      };
      done({ from, csns, use });
    });
  }

  #newStore(
    history: string, { process = this.process, disk }: { process?: Process; disk?: MemoryDisk } = {},
  ): SimStateStore {
    const { setting: { world, swarm }, links } = this.#parts;
    // Each node decides for itself how many commits it keeps in its log. Let the nodes of a group
    // keep different numbers: their states must count as equal all the same.
    const more = links === undefined ? 0 : this.#random.fork('kept').pick([0, 0, 7]);
    const options: SimStateStoreOptions = {
      random: this.#random.fork(history), history,
      faults: this.#areStoresHealed ? swarm.servers.disk : swarm.servers.store,
      lostWrites: this.#areStoresHealed ? 0 : swarm.servers.lostWrites,
      keptEntries: swarm.keptEntries + more,
      keptChars: keptCharsMaxOf(swarm),
      historyMs: swarm.servers.historyMs,
      isTimed: swarm.servers.hasClocks,
      listingMs: swarm.backends?.listingMs ?? 0,
      onDamaged: (error) => {
        if (store === this.store) this.#engine?.damaged(error, 'state');
        // The store of a partition may have been set aside.
        else if ([...this.groupStores.values()].includes(store)) this.#engine?.damaged(error, 'partitions');
      },
    };
    const store = new SimStateStore(world, process, disk === undefined ? options : { ...options, disk });
    return store;
  }

  #maybeCrashInSync(): void {
    const { world, swarm: { servers } } = this.#parts.setting;
    if (!this.#crashes.chance(servers.crashInSync)) return;
    world.after(this.#crashes.exponential(servers.disk.meanMs / 2), () => this.#parts.crashSoon(this));
  }

  /**
   * Often crashes the node while it migrates a space to a new version of the app, which takes
   * several commits.
   */
  #maybeCrashInMigration(): void {
    const { world, swarm: { servers } } = this.#parts.setting;
    if (!this.#crashes.chance(0.6)) return;
    world.after(this.#crashes.exponential(servers.disk.meanMs * 3), () => this.#parts.crashSoon(this));
  }

  #compose(): void {
    const { setting: { world, swarm }, links, list } = this.#parts;
    this.version = world.now >= swarm.app.serverAtMs ? 2 : 1;
    const dice = this.#random.fork(`run-${world.now}`);
    // Ids in partitions are made from hexadecimal ones, as real servers have them. Runs without
    // partitions keep their old ids, because planted bugs are bound to their seeds.
    const radix = this.#partitions === undefined ? 36 : 16;
    const { sinceMs = 0 } = swarm.servers.partitions ?? {};
    const groups = world.now < sinceMs ? undefined : this.#partitions;
    const payloadBytesMax = payloadBytesMaxOf(swarm) + RECORD_HEAD_BYTES;
    // A segment must hold the largest record, with room for its own marks.
    const segmentBytes = Math.max(swarm.segmentBytes * 2, payloadBytesMax + 1_024);
    const segments = new SegmentLog(this.directory, {
      ...segmentLogLimits, segmentBytes, payloadBytesMax,
    }, groups && ((task) => world.soon(this.process.bound(task))));
    const channels = channelsOf(swarm, groups !== undefined);
    const own = links && new SimNodeLinks(this.process, links, channels, this.#parts.passedEnds);
    const share = groups && new WatchedShare({
      wal: segments, groupOf: groupOfRecord, rewriteBytes: swarm.segmentBytes * 2,
    }, this.#needed, () => !this.isRotten);
    const late = own && share && new LateLinks(own, this.process);
    const time = swarm.servers.hasClocks ? this.#clock.start(swarm.servers) : undefined;
    const parts = nodePartsOf(this.#parts.setting, this.process, this.version, (event, fields) =>
      this.#logged(event, fields));
    /** The checks get each event of a log before its server does. */
    const watched = (host: EngineHost): EngineHost => ({
      ...host,
      serve: (group) => {
        const log = timedLog(group.log, group.id, time, this.#parts.timestamps);
        const recorded = group.id === 0 ? this.#recorded(log) : groups?.recorded(group.id, log);
        return host.serve({ ...group, log: recorded ?? log });
      },
    });
    const node: Run['node'] = new Node(parts, (host) => new EmbeddedEngine({
      node: this.name, list, time, clock: parts.clock, logger: parts.logger,
      links: late ?? own,
      peerAddress: list.get(this.name)?.peerAddress ?? '',
      clientUrl: addressOf(this.process),
      version: 'simulated',
      notes: {
        read: () => this.#note,
        write: (note) => {
          this.#note = note;
        },
      },
      purgeNote: this.#purgeNote('zero'),
      wal: share?.view(0) ?? segments,
      store: this.store,
      partitions: groups && share && {
        ...groups.open(this.store, parts.clock), share, purgeNote: this.#purgeNote('groups'),
        firstRows: swarm.regrouping?.change === 'merge' ? firstRowsOfOneSlot : undefined,
      },
      setAside: (refill) => this.#setAside(refill),
      monotonicMs: this.process.monotonic,
      sleepWatch: () => () => false,
      random: () => dice.unit(),
      randomText: () => `${dice.uint32().toString(radix)}${dice.uint32().toString(radix)}00000000`.slice(0, 12),
      randomCluster: () => `cluster-${dice.uint32().toString(16)}`,
      fsyncMs: () => 0,
      limits: {
        paxos: { ...swarm.servers.paxos, ...(swarm.loneTickMs && { loneTickMs: swarm.loneTickMs }) },
        checkpointBytes: swarm.segmentBytes / 8,
        transfer: TRANSFER,
        // A comparison wakes its group, and the groups of partitions must get time to rest.
        checks: checkLimits(swarm.servers.checkEveryMs * (groups === undefined ? 1 : 10)),
        unusedMs: swarm.servers.partitions?.unusedMs,
      },
    }, watched(host)), {
      ready: () => this.#trace('is ready'),
      failed: (error) => this.#failed(node.engine, error),
    });
    this.#run = { node, share, late, configuration: undefined, chosenSlot: 0 };
    node.start();
    listen(this.#parts.setting, this.process, node);
  }

  #purgeNote(of: 'zero' | 'groups'): PurgeNote {
    return {
      isDue: () => this.#isPurgeDue[of],
      setDue: (isDue) => {
        this.#isPurgeDue = { ...this.#isPurgeDue, [of]: isDue };
      },
    };
  }

  /** Does what `create-server.ts` and a supervisor do when a node fails. */
  #failed(engine: EmbeddedEngine, error: OxbowError): void {
    const { setting: { world }, links } = this.#parts;
    this.#trace(`failed: ${error.code} ${error.message}`);
    // A server that is alone must survive all faults of its disk without such an error.
    if (error.code === 'invariant' || links === undefined) throw error;
    if (error.code === 'state-diverged' && !this.#wasDamaged) {
      throw new Violation('replicas that applied the same slots are equal', error.message);
    }
    if (error.code === 'removed') {
      this.isRemoved = true;
      this.#parts.setting.files()?.wipe(this.name);
      world.soon(() => this.crash(false));
      return;
    }
    engine.repair(error, (repair) => world.soon(this.process.bound(() => {
      this.crash(false);
      if (repair.kind === 'refill') repair.setAside();
      world.after(RESTART_MS, () => {
        if (!this.process.isAlive) this.start();
      });
    })));
  }

  #setAside({ what }: Refill): void {
    this.#trace(`sets aside: ${what}`);
    if (what === 'all') this.directory.wipe();
    if (what !== 'partitions') this.store.setAsideOffline();
    if (what === 'all') {
      this.#partitions?.wipe();
      this.#needed.forget();
    }
    if (what === 'partitions') this.#partitions?.loseStates();
  }

  #logged(event: string, fields: Readonly<Record<string, unknown>>): void {
    this.#parts.logged(this, event, fields);
    if (event === 'space-migrated') this.#maybeCrashInMigration();
    if (event === 'link-ended' && fields['code'] === 'link-stalled') this.#parts.linkStalled(this.name);
  }

  #trace(what: string): void {
    this.#parts.setting.world.trace(`${this.name} ${what}`);
  }

  /**
   * Wraps the log of the server, so that the checks get each chosen entry before the server does.
   */
  #recorded(log: GroupLog): GroupLog {
    const slots = this.#parts.slotsOf(0);
    const noteSlot = (slot: number): void => {
      if (this.#run !== undefined) this.#run.chosenSlot = slot;
    };
    return recordedLog(log, {
      onChosen: (slot, payload, _tag, timestampUs) => {
        slots.chosen(this.name, slot, payload, timestampUs);
        this.isStateless = false;
        noteSlot(slot);
      },
      onJoined: (_, self) => {
        if (this.#isLogHit && this.isRotten) {
          throw new Violation('a server notices damage of its log', `${self.id} goes on with its log`);
        }
        this.#rottenAs = undefined;
      },
      onConfigured: (configuration) => {
        slots.configured(this.name, configuration);
        if (this.#run !== undefined) this.#run.configuration = configuration;
      },
      onLeadership: ({ kind }) => {
        if (kind === 'leading') this.#trace('leads');
      },
      onStateReplaced: noteSlot,
    });
  }
}

/**
 * Draws other nodes for a partition: one more, one fewer, or another one. There are always at least
 * two copies.
 */
function drawWish(
  random: Random, wish: readonly string[], names: readonly string[], canShrink: boolean,
): readonly string[] {
  const others = names.filter((name) => !wish.includes(name));
  if (!canShrink) {
    const [first = '', ...rest] = wish;
    return others.length === 0 ? [...rest, first] : [...rest, random.pick(others)];
  }
  const leaver = random.pick(wish);
  const stay = wish.length > 2 || (others.length > 0 && random.chance(0.5))
    ? wish.filter((name) => name !== leaver) : wish;
  const isFull = stay.length >= 3 || (stay.length === 2 && random.chance(0.5));
  return others.length === 0 || isFull ? stay : [...stay, random.pick(others)];
}

const checkLimits = (everyMs: number) =>
  ({ firstMs: everyMs / 2, everyMs, answerMs: everyMs / 2 });
