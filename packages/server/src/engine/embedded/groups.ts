/**
 * One node of a partitioned cluster. Each partition of the spaces has a *group* of nodes with
 * copies of its data, and one of them leads the group. This class has the node's members of these
 * groups, and the front, which connects clients with the groups' leaders:
 *
 *   clients ── Front ── PassedLinks ──┬── GroupHost of group 17 ── PaxosLog ──┐
 *                                     └── GroupHost of group 93 ── PaxosLog ──┴── LogShare ── disk
 *   other nodes ── GroupPorts ──────────── messages between the members of each group
 *
 * Each group has its own replicated log and state. All groups share one write-ahead log, and the
 * links between the nodes. A group that fails or stops does not affect the others, unless the disk
 * has failed.
 */
import { OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import { controlFrame, type StuckSpaceOfGroup } from '../../cluster/cluster-message.js';
import type { NodeChannel } from '../../cluster/node-links.js';
import { joinOf, nameOfMember } from '../../cluster/node-name.js';
import type { OrderResult, SpaceOrder } from '../../cluster/order.js';
import type { ServerLink, ServerLinkEvents } from '../../drivers/client-links/server-link.js';
import type { Gauges } from '../../drivers/process/metrics.js';
import { Front } from '../../clients/router/front.js';
import type { GroupHost } from '../../host/group-host.js';
import { Wake } from '../../host/wake.js';
import type { LogLeadership } from '../../log/commit-log.js';
import type { PaxosLog } from '../../log/paxos-log.js';
import { NodeBudgets } from '../../group/budgets.js';
import type { LinkId } from '../../clients/outputs.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import { findMember, type Configuration } from '../../paxos/data/configuration.js';
import { paxosLimits, type PaxosLimits } from '../../paxos/data/limits.js';
import type { GroupReport } from '../../cluster/placement/group-report.js';
import { MAP_SPACE } from '../../cluster/placement/map-space.js';
import { joinedId, type PartitionMap, type PartitionRow } from '../../cluster/placement/partition-map.js';
import type { TransactionMessage } from '../../transactions/message.js';
import { GroupEvents } from './group-events.js';
import { GroupLeaders, type LeaderNews } from './group-leaders.js';
import { GroupPorts } from './group-ports.js';
import { groupOfBulk } from '../../cluster/group-frame.js';
import { LocalGroup, type GroupSurroundings } from './replicated-group.js';
import { nextMembers } from './next-members.js';
import type { GroupView } from '../../cluster/status/partitions-status.js';
import { PassedLinks } from '../../host/partitions/passed-links.js';
import { QuietTimes } from '../../backup/quiet-times.js';
import { READS, RemoteReads, type ReadQuestion, type ReadSource } from '../../backup/remote-reads.js';
import { SharedTimers } from './shared-timers.js';

export interface PartitionedNodeParts extends GroupSurroundings {
  /** This node's name. */
  readonly node: string;
  /** Deletes the state of a group that this node has left. Its store is closed. */
  readonly dropState: (group: number, done: (error?: OxbowError) => void) => void;
  readonly paxos?: PaxosLimits;
  /**
   * If nobody has used a group for this long, its members rest: they stop their heartbeats.
   * Default: 5,000.
   */
  readonly unusedMs?: number | undefined;
  /** True if group 0 may still have old copies of deleted spaces on this disk. */
  readonly hasOldCopies?: () => boolean;
  /** Opens data of this node for another one. */
  readonly give: (question: ReadQuestion) => Promise<readonly ReadSource[]>;
  /** The group has failed on this node. The other groups go on. */
  readonly failed: (group: number, error: OxbowError) => void;
}

/** What a node must know before it can serve partitions. */
export interface PartitionsOf {
  /** The id of the cluster, which is also the history of all its spaces. */
  readonly cluster: string;
  /** This node's id in group 0. */
  readonly self: MemberId;
  /**
   * The map must be on this node's disk already. Otherwise the node could begin with an older map
   * at its next start. It could then come back to a group under an old id, although it has deleted
   * the promises that it had made under this id.
   */
  readonly map: PartitionMap;
  /** Groups whose spaces this node is still copying from group 0. Their members start later. */
  readonly unready?: ReadonlySet<number>;
}

const TICK_MS = 500;
const UNUSED_MS = 5_000;
const GOVERN_MS = 500;
/**
 * How many groups change a member or their leader in one turn of `#govern`. Each change pauses its
 * group for some milliseconds.
 */
const CHANGED_AT_ONCE = 8;
/** After a change of its members, a group has chosen the next log entry within this time. */
const CHANGED_MS = 50;
/** A learner that lacks more slots than this does not vote yet. */
const LAG_MAX = 64;

export class PartitionedNode {
  /** What the groups share, group 0 included. */
  readonly budgets: NodeBudgets;
  readonly #parts: PartitionedNodeParts;
  /**
   * What `follow` has got last. Undefined: the cluster has no partitions yet, or this node is still
   * reading its state.
   */
  #known: PartitionsOf | undefined;
  /** The server of group 0, which every node has. */
  #zero: GroupHost | undefined;
  /** The rows of the map, by the number of the group. */
  #rows: ReadonlyMap<number, PartitionRow> = new Map();
  readonly #groups = new Map<number, LocalGroup>();
  /** Groups whose states are on this node's disk, as `found` has told. */
  readonly #stored = new Set<number>();
  /** Groups that this node is leaving. */
  readonly #leaving = new Set<number>();
  readonly #leaders: GroupLeaders;
  readonly #timers: SharedTimers;
  readonly #events: GroupEvents;
  readonly #ports: GroupPorts;
  /** Reads data of groups at other nodes. */
  readonly reads: RemoteReads;
  readonly #quiet: QuietTimes;
  readonly #passed: PassedLinks;
  readonly #front: Front;
  readonly #wake: Wake;
  /** Nodes with a link on the channel `bulk`. */
  readonly #bulkLinked = new Set<string>();
  #cancelTick = (): void => undefined;
  #cancelGovern = (): void => undefined;
  /** How many more groups may change until the next turn of `#govern`. */
  #changesLeft = 0;
  /** The place in the list of groups at which `#govern` has begun the last time. */
  #governed = 0;
  readonly #clients = new Map<LinkId, ServerLink>();
  #lastClient = 0;
  /** Inputs of the front that came while it was running. */
  readonly #queued: ((front: Front, now: number) => void)[] = [];
  #isInside = false;
  /** The callback of `stop`, while the node is stopping. */
  #stopped: (() => void) | undefined;

  constructor(parts: PartitionedNodeParts) {
    const { app, limits, certifier, links, clock, logger, node } = parts;
    this.#parts = parts;
    this.budgets = new NodeBudgets(limits);
    this.#quiet = new QuietTimes(parts.monotonicMs);
    this.#timers = new SharedTimers(clock, parts.monotonicMs);
    this.#events = new GroupEvents(logger, (delayMs, task) => clock.after(delayMs, task));
    this.#ports = new GroupPorts({
      send: (to, ...bytes) => links.send(to, 'control', ...bytes),
      soon: (task) => clock.soon(task),
      after: (delayMs, task) => void clock.after(delayMs, task),
      barrier: (group, done) => this.#barrierHere(group, done),
      erasedSlot: (group) => this.#erasedSlotHere(group),
      quiet: (number, isBegin) => this.#quietHere(number, isBegin),
      rested: (node, group, slot) => this.#rested(node, group, slot),
      woke: (group) => this.#groups.get(group)?.log.wake(),
      news: (from, news) => this.#onNews(from, news),
      joined: (group) => clock.soon(() => this.#governOne(group)),
      said: (to, message) => this.#heardOf(to, message),
    });
    this.reads = new RemoteReads({
      send: (to, ...bytes) => links.send(to, 'bulk', ...bytes),
      isLinked: (node) => this.#bulkLinked.has(node),
      after: (delayMs, task) => void clock.after(delayMs, task),
      open: (question) => parts.give(question),
    });
    this.#leaders = new GroupLeaders(node, (news, to) => this.#ports.sayNews(news, to));
    this.#passed = new PassedLinks({
      node,
      leaderOf: (group) => this.#leaders.of(group),
      accept: (group, link, client) => this.#hostOf(group)?.accept(link, client),
      send: (to, bytes) => links.send(to, 'passed', bytes),
      soon: (task) => clock.soon(task),
      told: (id, frame) => this.#input((front, now) => front.passedFrame(id, frame, now)),
      ended: (id) => this.#input((front, now) => front.passedEnded(id, now)),
    });
    this.#wake = new Wake(clock, () => this.#input((front, now) => front.tick(now)));
    this.#front = new Front({ app, limits, certifier, groupOf: (space) => this.groupOf(space) }, {
      send: (link, frame) => this.#clients.get(link)?.send(frame),
      closeLink: (link, code) => {
        const client = this.#clients.get(link);
        this.#clients.delete(link);
        parts.meter?.linkClosed(code);
        client?.close(code);
      },
      verify: (link, token, replica) => parts.verifier.verify(token, replica, (result) => {
        if (!('code' in result)) this.#clients.get(link)?.letIn?.();
        else if (result.cause !== undefined) logger.log('error', result.code, { error: result.cause });
        this.#input((front, now) => front.verified(link, result, now));
      }),
      pass: (id, group, hello, claims) => this.#passed.open(id, group, hello, claims),
      sendPassed: (id, frame) => this.#passed.say(id, frame),
      endPassed: (id) => this.#passed.leave(id),
      wakeAt: (atMs) => this.#wake.at(atMs),
      log: (level, event, fields) => logger.log(level, event, this.#withAddress(fields)),
      count: (counter, by) => parts.meter?.count(counter, by),
    });
  }

  /**
   * Clients of group 0 are passed on to this server. This class does not start or stop it.
   */
  adopt(zero: GroupHost): void {
    this.#zero = zero;
  }

  /**
   * Starts this node's members of the groups that the map gives it, and ends those of groups that
   * no longer have them. Call it with each new map.
   *
   * A node that has lost its log, and its promises with it, has a new id in group 0. Its ids in all
   * other groups are made from that id. So it begins there without a vote, too, until the leaders
   * have replaced its old ids.
   */
  follow(known: PartitionsOf): void {
    const isFirst = this.#known === undefined;
    this.#known = known;
    const former = this.#rows.size;
    this.#rows = new Map([...known.map.rows].map((row) => [row.group, row]));
    this.#align(known);
    // Spaces move only from group 0 to a new group.
    if (this.#rows.size > former) this.#input((front, now) => front.spacesMoved(now));
    if (!isFirst) return;
    this.#govern();
    this.#tick();
  }

  /**
   * Call this with the groups whose states are on this node's disk. The map may have taken a group
   * away before the node's member has started. The member then starts all the same: it votes if the
   * group still needs it. Otherwise it leaves the group, which deletes the state.
   */
  found(stored: ReadonlySet<number>): void {
    for (const group of stored) this.#stored.add(group);
    if (this.#known !== undefined && this.#stopped === undefined) this.#align(this.#known);
  }

  #align(known: PartitionsOf): void {
    const { node, share } = this.#parts;
    // If this node has records of a group, the group may still need its vote.
    const kept = new Set([...share.groups, ...this.#stored]);
    const own = [...this.#rows.values()].filter(({ group, wish }) =>
      (wish.includes(node) || kept.has(group)) && known.unready?.has(group) !== true);
    for (const group of this.#groups.keys()) this.#maybeLeave(group);
    const paxos = shareOfGroup(this.#parts.paxos ?? paxosLimits, own.length);
    for (const row of own) {
      const isHere = this.#groups.has(row.group) || this.#leaving.has(row.group);
      if (!isHere) this.#join(row, known, paxos);
    }
  }

  /**
   * Ends this node's member of a group if the map does not wish it, and the group no longer has it.
   * The map alone ends no member, because the group may still need its vote.
   */
  #maybeLeave(group: number): void {
    const [row, local] = [this.#rows.get(group), this.#groups.get(group)];
    if (row === undefined || local === undefined) return;
    if (this.#known === undefined || this.#stopped !== undefined) return;
    const { self, log: { member }, isRemoved } = local;
    const isWished = row.wish.includes(this.#parts.node) &&
      joinedId(row, this.#known.self) === self;
    if (isWished || (member === undefined && !isRemoved)) return;
    const told = this.#leaders.membersOf(group);
    const isNew = told !== undefined && told.number >= (member?.configuration.number ?? 0);
    const isOut = isNew && !told.voters.includes(self) && !told.learners.includes(self);
    if (isOut || isRemoved) this.#leave(group, local);
  }

  /**
   * Deletes the state first, and the log records last. If the node is killed in between, it finds
   * the records at its next start, and leaves the group again.
   */
  #leave(group: number, local: LocalGroup): void {
    const { logger, share, dropState, failed, purging } = this.#parts;
    logger.log('info', 'partition-left', { group });
    this.#groups.delete(group);
    this.#leaving.add(group);
    this.#leaders.follow(group, undefined);
    this.#leaders.unlead(group);
    this.#ports.close(group);
    const left = (): void => {
      this.#leaving.delete(group);
      this.#stored.delete(group);
      if (this.#stopped !== undefined) this.#maybeStopped();
      else if (this.#known !== undefined) this.#align(this.#known);
    };
    local.stop(() => dropState(group, (error) => {
      try {
        if (error !== undefined) throw error;
        // The files still contain the group's data. Without the records, only this note says so.
        purging?.left(group);
      } catch (cause) {
        if (!(cause instanceof OxbowError)) throw cause;
        this.#leaving.delete(group);
        failed(group, cause);
        return this.#maybeStopped();
      }
      share.drop(group, left);
    }));
  }

  /** The reports of the groups' leaders, by the number of the group. */
  reports(): ReadonlyMap<number, GroupReport> {
    return this.#leaders.reports(this.#rows.values());
  }

  #tick(): void {
    const { unusedMs = UNUSED_MS } = this.#parts;
    this.#passed.tick();
    for (const [group, local] of this.#groups) {
      local.tick();
      this.#tellNews(group);
      const { log } = local;
      if (log.isUnused(unusedMs) && !this.#isTeaching(group, log)) this.#letRest(group, log);
    }
    this.#cancelTick = this.#parts.clock.after(TICK_MS, () => this.#tick());
  }

  /**
   * True if a linked member is a learner. The leader must then stay awake, or it would not hear
   * when the learner is ready to vote.
   */
  #isTeaching(group: number, { member }: PaxosLog): boolean {
    const linked = this.#ports.linkedIn(group);
    return member?.configuration.learners.some(({ id }) => linked.has(id)) === true;
  }

  /**
   * Call this if nobody has used the group for a while. All members stop their heartbeats together,
   * because heartbeats of hundreds of idle groups cost much. Members that are down do not matter:
   * the group wakes when they are linked again.
   */
  #letRest(group: number, log: PaxosLog): void {
    for (const member of this.#ports.linkedIn(group)) {
      this.#ports.sayRest(nameOfMember(member), group, log.member?.chosenSlot ?? 0);
    }
    log.rest();
  }

  /**
   * The leader of the group rests. This member rests, too, unless it lacks log entries or its
   * state, or has work to do. In these cases, it wakes the leader.
   */
  #rested(node: string, group: number, slot: number): void {
    const log = this.#groups.get(group)?.log;
    const { leadership, chosenSlot = 0, lacksState = true } = log?.member ?? {};
    const leader = leadership?.kind === 'following' ? leadership.leader : undefined;
    const isOurs = leader !== undefined && nameOfMember(leader) === node;
    if (isOurs && chosenSlot >= slot && !lacksState && log?.hasWork === false) log.rest();
    else this.#ports.sayWake(node, group);
  }

  /**
   * This member has ended its rest, and expects heartbeats again. So it wakes its leader, which
   * would otherwise seem dead.
   */
  #woke(group: number): void {
    const leader = this.#leaders.of(group);
    if (leader !== undefined && leader !== this.#parts.node) this.#ports.sayWake(leader, group);
  }

  get hasStarted(): boolean {
    return this.#known !== undefined;
  }

  groupOf(space: SpaceId): number {
    return this.#known?.map.groupOf(space) ?? 0;
  }

  /**
   * Whether the group has the space. Before the node knows the map, only the map itself is open.
   */
  hasSpace(group: number, space: SpaceId): boolean {
    if (this.#known === undefined) return space === MAP_SPACE;
    return this.#known.map.groupOf(space) === group;
  }

  /**
   * Brings a message to the leader of the group that has the space. If this node knows no leader,
   * the message is lost, and the sender repeats it. If the message is too large to be sent, the
   * space in which the update was made hears that, and rejects the update.
   */
  sayToSpace(to: SpaceId, message: TransactionMessage): void {
    const leader = this.#leaders.of(this.groupOf(to));
    if (leader === undefined) return;
    if (leader === this.#parts.node) this.#parts.clock.soon(() => this.#heardOf(to, message));
    else if (!this.#ports.say(leader, to, message) && 'transaction' in message) {
      const { transaction, space } = message;
      this.sayToSpace(transaction.home, { kind: 'refused', transaction, space, why: 'too-large' });
    }
  }

  #heardOf(to: SpaceId, message: TransactionMessage): void {
    if (this.#quiet.isQuiet) return;
    const group = this.groupOf(to);
    // The group may have to commit soon, so it does not rest.
    this.#groups.get(group)?.log.wake();
    this.#hostOf(group)?.heardOf(message);
  }

  /**
   * Begins or ends a quiet time on all nodes. `done` gets false if it is not certain that all
   * leaders are quiet, or have been until now.
   */
  quiet(number: number, isBegin: boolean, done: (isSure: boolean) => void): void {
    const asked = new Set([this.#parts.node, ...this.#ports.linkedNodes]);
    const isMissing = (group: number): boolean => {
      const leader = this.#leaders.of(group);
      return leader !== undefined && !asked.has(leader);
    };
    let isSure = ![0, ...this.#rows.keys()].some(isMissing);
    let left = asked.size;
    const answered = (isQuiet: boolean): void => {
      isSure &&= isQuiet;
      left -= 1;
      if (left === 0) done(isSure);
    };
    for (const node of asked) {
      if (node !== this.#parts.node) this.#ports.quiet(node, number, isBegin, answered);
    }
    answered(this.#quietHere(number, isBegin));
  }

  #quietHere(number: number, isBegin: boolean): boolean {
    if (isBegin) this.#quiet.begin(number);
    return isBegin || this.#quiet.end(number);
  }

  #hostOf(group: number): GroupHost | undefined {
    return group === 0 ? this.#zero : this.#groups.get(group)?.host;
  }

  /**
   * Brings the groups that this node leads in line with the map: their members, and then their
   * leader. A few groups change at a time, because each change pauses its group.
   */
  #govern(): void {
    this.#changesLeft = CHANGED_AT_ONCE;
    const groups = [...this.#groups.keys()];
    // Begin with another group each time. Otherwise a few groups that change again and again would
    // hold up the others.
    this.#governed = (this.#governed + CHANGED_AT_ONCE) % Math.max(1, groups.length);
    const [before, after] = [groups.slice(0, this.#governed), groups.slice(this.#governed)];
    for (const group of [...after, ...before]) {
      this.#governOne(group);
      // The member may have been starting when it had to leave. So try again.
      this.#maybeLeave(group);
    }
    this.#cancelGovern = this.#parts.clock.after(GOVERN_MS, () => this.#govern());
  }

  #governOne(group: number): void {
    const row = this.#rows.get(group);
    const { log, self } = this.#groups.get(group) ?? {};
    const { member } = log ?? {};
    if (row === undefined || self === undefined || member?.leadership.kind !== 'leading') return;
    // While group 0 has no leader, this node's map may be old.
    if (this.#leaders.of(0) === undefined || this.#changesLeft === 0) return;
    const { configuration } = member;
    if (isOlderThan(row, configuration)) return;
    const present = new Map([[this.#parts.node, self]]);
    for (const id of this.#ports.linkedIn(group)) {
      const name = nameOfMember(id);
      // If a node has left the group and must come back, it may still have its old id. Wait for the
      // new one.
      const isRight = joinOf(id) === (row.joins[name] ?? 0);
      if (isRight || findMember(configuration, id) !== undefined) present.set(name, id);
    }
    const changes = nextMembers({
      configuration, present, wish: row.wish, leader: self,
      isReady: (id) => (member.lagOf(id) ?? Infinity) <= LAG_MAX,
    });
    // A voter leaves only when the others are ready. A leader that rests would not hear of that.
    const isReduced = configuration.voters.length > row.wish.length;
    const areThere = row.wish.every((name) => present.has(name));
    if (changes.length === 0 && isReduced && areThere) log?.wake();
    const [preferred = ''] = row.wish;
    const heir = configuration.voters.find(({ id }) => id === present.get(preferred));
    const mayTransfer = changes.length === 0 && heir !== undefined && heir.id !== self;
    const isChanged = changes.some((next) => isTaken(() => log?.change(next))) ||
      (mayTransfer && isTaken(() => log?.transfer(heir.id)));
    if (isChanged) this.#changesLeft -= 1;
  }

  /** Asks another node to lead the group. Does nothing unless this node leads it and can do so. */
  handOver(group: number, to: string): void {
    const log = this.#groups.get(group)?.log;
    const heir = log?.member?.configuration.voters.find(({ name }) => name === to);
    if (log !== undefined && heir !== undefined) isTaken(() => log.transfer(heir.id));
  }

  /** What this node knows of its groups, without group 0. */
  get groups(): readonly GroupView[] {
    if (this.#known === undefined) return [];
    return [...this.#groups].flatMap(([group, { log: { member }, self, appliedSlot }]) =>
      (member === undefined ? [] : [{
        group, self, appliedSlot,
        leader: this.#leaders.of(group),
        configuration: member.configuration,
        linked: this.#ports.linkedIn(group),
        chosenSlot: member.chosenSlot,
        lacksState: member.lacksState,
      }]));
  }

  /**
   * Asks the group's leader which slot is committed. Undefined: no leader has answered.
   */
  barrier(group: number, done: (slot: number | undefined) => void): void {
    const leader = this.#leaders.of(group);
    if (leader === undefined) done(undefined);
    else if (leader === this.#parts.node) this.#barrierHere(group, done);
    else this.#ports.barrierOf(leader, group, done);
  }

  #barrierHere(group: number, done: (slot: number | undefined) => void): void {
    const log = this.#groups.get(group)?.log;
    if (log === undefined) done(undefined);
    else log.barrier(done);
  }

  /** The groups of all partitions, on any node. */
  get allGroups(): readonly number[] {
    return [...this.#rows.keys()];
  }

  /** See `GroupLeaders.disputed`. */
  get disputed(): readonly number[] {
    return this.#leaders.disputed;
  }

  /** The node that leads the group, as far as this node knows. */
  leaderOf(group: number): string | undefined {
    return this.#leaders.of(group);
  }

  /** Deletes a space or its history for an operator, if this node leads the space's group. */
  erase(order: SpaceOrder, done: (result: OrderResult) => void): void {
    const group = this.groupOf(order.name);
    const host = this.#hostOf(group);
    if (host === undefined) done(nobodyLeads);
    else host.erase(order, (result) => done(group === 0 ? result : { ...result, group }));
  }

  /**
   * Asks a node up to which slot of the group it has removed all deleted data from its disk.
   * Undefined: it has not answered, or is still at work.
   */
  erasedSlot(node: string, group: number, done: (slot: number | undefined) => void): void {
    if (node === this.#parts.node) done(this.#erasedSlotHere(group));
    else this.#ports.erasedSlotOf(node, group, done);
  }

  #erasedSlotHere(group: number): number | undefined {
    const { purging } = this.#parts;
    // If this node has left the group, its data may still be in unused parts of the files.
    purging?.hurry();
    const isAtWork = this.#known === undefined || this.#leaving.has(group) ||
      purging?.isDue === true || this.#parts.hasOldCopies?.() === true;
    if (isAtWork) return undefined;
    return this.#groups.get(group)?.appliedSlot ?? Infinity;
  }

  isLinked(node: string): boolean {
    return node === this.#parts.node || this.#ports.isLinked(node);
  }

  /** The figures of all groups together, group 0 included. */
  /** The spaces that wait for another group, in all groups that this node leads. */
  stuck(): readonly StuckSpaceOfGroup[] {
    const hosts = [...this.#groups.values()].map(({ host }) => host);
    return [this.#zero, ...hosts].flatMap((host) => host?.stuck ?? [])
      .map(({ space, home }) => ({ space, home, group: this.groupOf(home) }));
  }

  gauges(): Omit<Gauges, 'ready'> {
    const hosts = [...this.#groups.values()].map(({ host }) => host);
    if (this.#zero !== undefined) hosts.push(this.#zero);
    const all = hosts.map((host) => host.gauges());
    type Figure = keyof (typeof all)[number];
    const sum = (name: Figure): number => all.reduce((total, gauges) => total + gauges[name], 0);
    const most = (name: Figure): number => Math.max(0, ...all.map((gauges) => gauges[name]));
    return {
      links: this.#front.links,
      spaces: sum('spaces'),
      spacesBytes: sum('spacesBytes'),
      spacesBytesMax: this.#parts.limits.spacesBytesMax,
      spaceFullest: most('spaceFullest'),
      userQuotaUsed: most('userQuotaUsed'),
      slotsInFlight: sum('slotsInFlight'),
      entriesInFlight: sum('entriesInFlight'),
      slotsUnapplied: sum('slotsUnapplied'),
      linksWaiting: sum('linksWaiting'),
      logBytesInFlight: sum('logBytesInFlight'),
    };
  }

  /** The groups that this node leads. */
  get led(): readonly number[] {
    return this.#leaders.followedBy(this.#parts.node);
  }

  /** Takes a new link from a client. */
  accept(link: ServerLink): ServerLinkEvents {
    if (this.#known === undefined) {
      link.close('server-starting');
      return { received: () => undefined, closed: () => undefined };
    }
    const id = ++this.#lastClient;
    this.#clients.set(id, link);
    this.#input((front, now) => front.linkOpened(id, now));
    return {
      received: (frame) => this.#input((front, now) => front.frame(id, frame, now)),
      closed: (code) => {
        if (!this.#clients.has(id)) return;
        this.#parts.meter?.linkClosed(code);
        this.#input((front) => front.linkClosed(id));
        this.#clients.delete(id);
      },
    };
  }

  /** Adds the client's address to log events about a link. */
  #withAddress(fields: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
    const { link } = fields;
    const address = typeof link === 'number' ? this.#clients.get(link)?.address : undefined;
    return address === undefined ? fields : { ...fields, address };
  }

  // Events of the links between nodes.

  linked(node: string, channel: NodeChannel): void {
    if (channel === 'bulk') {
      this.#bulkLinked.add(node);
      for (const { travel } of this.#groups.values()) travel.linked(node);
    }
    if (channel !== 'control') return;
    this.#ports.linked(node);
    this.#leaders.linked(node);
  }

  cut(node: string, channel: NodeChannel): void {
    if (channel === 'passed') this.#passed.cut(node);
    if (channel === 'bulk') {
      this.#bulkLinked.delete(node);
      this.reads.cut(node);
      for (const { travel } of this.#groups.values()) travel.cut(node);
    }
    if (channel !== 'control') return;
    this.#leaders.cut(node);
    this.#ports.cut(node);
  }

  /** Returns false if the frame is not for a group, or cannot be read. */
  frame(node: string, channel: NodeChannel, bytes: Uint8Array): boolean {
    if (channel === 'passed') return this.#passed.frame(node, bytes);
    if (channel === 'bulk') {
      const bulk = groupOfBulk(bytes);
      if (bulk?.group === READS) this.reads.frame(node, bulk.frame);
      else if (bulk !== undefined) this.#groups.get(bulk.group)?.frame(node, bulk.frame);
      return bulk !== undefined;
    }
    const isOfGroup = channel === 'control' && bytes[0] === controlFrame.group;
    return isOfGroup && this.#ports.frame(node, bytes);
  }

  /** Finishes the work in flight, and lets other nodes lead. Group 0 goes on. */
  stop(done: () => void): void {
    this.#input((front) => front.stop());
    this.#wake.at(undefined);
    this.#cancelGovern();
    this.#cancelTick();
    this.reads.stop();
    this.#stopped = done;
    for (const [group, local] of this.#groups) {
      local.stop(() => {
        this.#groups.delete(group);
        this.#maybeStopped();
      });
    }
    this.#maybeStopped();
  }

  #maybeStopped(): void {
    const done = this.#stopped;
    if (done === undefined || this.#groups.size + this.#leaving.size > 0) return;
    this.#stopped = () => undefined;
    this.#ports.stop();
    done();
  }

  #join(row: PartitionRow, { cluster, self }: PartitionsOf, paxos: PaxosLimits): void {
    const { group, first } = row;
    const local = new LocalGroup(this.#parts, {
      group, cluster, first, paxos,
      self: joinedId(row, self),
      after: (delayMs, task) => this.#timers.after(delayMs, task),
      events: this.#events.of(group),
      ports: this.#ports,
      budgets: this.budgets,
      hasSpace: (space) => this.hasSpace(group, space),
      sayToSpace: (to, message) => this.sayToSpace(to, message),
    }, {
      leads: (leadership) => this.noteLeader(group, leadership),
      configured: () => void this.#timers.after(CHANGED_MS, () => this.#tellNews(group)),
      removed: () => this.#maybeLeave(group),
      woke: () => this.#woke(group),
      failed: (error) => {
        this.#leaders.follow(group, undefined);
        this.#parts.failed(group, error);
      },
    });
    for (const node of this.#bulkLinked) local.travel.linked(node);
    this.#groups.set(group, local);
    local.host.start();
  }

  /** Call this when a group has another leader, as far as this node knows. */
  noteLeader(group: number, leadership: LogLeadership): void {
    const { node } = this.#parts;
    const leader = leadership.kind === 'leading' ? node : leadership.leader?.name;
    this.#leaders.follow(group, leader);
    this.#tellNews(group);
    // The group's server gets the news only after this call. So the front gets it in a later turn.
    if (leader !== undefined) this.#leaderChosen(group);
  }

  #leaderChosen(group: number): void {
    this.#parts.clock.soon(() => this.#input((front) => front.leaderChosen(group)));
  }

  /** If this node leads the group, tells the other nodes what they do not know yet. */
  #tellNews(group: number): void {
    const { log, checks } = this.#groups.get(group) ?? {};
    const member = log?.member;
    if (member?.leadership.kind !== 'leading') return this.#leaders.unlead(group);
    const { leadership: { ballot }, configuration, chosenSlot } = member;
    // A new list of members counts when its first log entry is chosen. Until then, the group may
    // still need the members that were removed. So do not tell the nodes yet.
    if (chosenSlot < configuration.fromSlot) return;
    this.#leaders.lead(group, { ballot, configuration, isDisputed: checks?.isDisputed === true });
  }

  #onNews(from: string, news: LeaderNews): void {
    if (!this.#leaders.take(from, news) || news.members === undefined) return;
    this.#maybeLeave(news.group);
    this.#leaderChosen(news.group);
  }

  /**
   * Runs one step of the front. Inputs that come meanwhile wait for its end. An exception is a bug,
   * and stops the node.
   */
  #input(input: (front: Front, now: number) => void): void {
    this.#queued.push(input);
    if (this.#isInside) return;
    this.#isInside = true;
    try {
      for (let next = this.#queued.shift(); next !== undefined; next = this.#queued.shift()) {
        next(this.#front, this.#parts.clock.now());
      }
    } catch (cause) {
      const message = `The node stopped because of an unexpected error: ${String(cause)}`;
      this.#parts.failed(0, new OxbowError('invariant', message, { cause }));
    } finally {
      this.#isInside = false;
    }
  }
}

const nobodyLeads: OrderResult = {
  code: 'no-leader',
  message: 'Nothing was erased: the partition of this space has no leader. `oxbow cluster doctor` says what is missing.',
};

/**
 * True if the group has a member that came to it by a newer map than the one with this row. By the
 * old row, the leader would remove that member again. The newest map still wishes it, but a removed
 * member does nothing more until its node starts again.
 */
const isOlderThan = ({ joins }: PartitionRow, { voters, learners }: Configuration): boolean =>
  [...voters, ...learners].some(({ id, name }) => joinOf(id) > (joins[name] ?? 0));

/** False: the group cannot change in this way now. Try again later. */
function isTaken(change: () => void): boolean {
  try {
    change();
    return true;
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    return false;
  }
}

/**
 * Each member keeps a part of its log in memory, for members that are behind. This memory is shared
 * among the groups. A member that is further behind gets the state, which is small.
 */
const shareOfGroup = (limits: PaxosLimits, groups: number): PaxosLimits => {
  const keptBytesMax = Math.ceil(limits.keptBytesMax / Math.max(1, groups / KEPT_SHARES));
  return {
    ...limits, keptBytesMax: Math.min(limits.keptBytesMax, keptBytesMax),
    heldBytesMax: Math.max(keptBytesMax, Math.ceil(limits.heldBytesMax / Math.max(1, groups))),
  };
};
/** All groups together may keep this many times as much as one group alone. */
const KEPT_SHARES = 4;
