/**
 * The groups of this node. It always has the system group. With partitions it also has those that
 * the map gives it, and starts and ends them as the map changes.
 *
 * Each group has its own replicated log and state. All groups share one write-ahead log, and the
 * links between the nodes (group-ports.ts). A group that is idle quiesces: its members stop their
 * heartbeats, because those of many groups would cost much.
 */
import { invariant, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import type { GroupView } from '../../../cluster/status/partitions-status.js';
import { QuietTimes } from '../../../backup/quiet-times.js';
import {
  READS, RemoteReads, type ReadQuestion, type ReadSource,
} from '../../../backup/remote-reads.js';
import {
  controlFrame, type LogPosition, type StuckSpaceOfGroup,
} from '../../../cluster/cluster-message.js';
import { groupHead, groupOfBulk } from '../../../cluster/group-frame.js';
import type { NodeChannel, NodeLinks } from '../../../cluster/node-links.js';
import { nameOfMember } from '../../../cluster/node-name.js';
import type { CommandResult, SpaceCommand } from '../../../cluster/command.js';
import type { GroupReport } from '../../../cluster/placement/group-report.js';
import { runningRows, type Progress } from '../../../cluster/placement/intention.js';
import {
  joinedId, type PartitionMap, type PartitionMapRows, type PartitionRow,
} from '../../../cluster/placement/partition-map.js';
import type { Logger } from '../../../drivers/process/log.js';
import type { LogLeadership } from '../../../log/commit-log.js';
import type { LogShare } from '../../../log/wal/log-share.js';
import type { PaxosLog } from '../../../log/paxos-log.js';
import type { MemberId } from '../../../paxos/data/ballot.js';
import { quorumSize } from '../../../paxos/data/configuration.js';
import type { PaxosLimits } from '../../../paxos/data/limits.js';
import type { Regrouper } from '../../../resharding/regrouper.js';
import { CONTROL_TAG } from '../../../snapshots/check-entry.js';
import type { StateStore } from '../../../space/store/state-store.js';
import type { TransactionMessage } from '../../../transactions/message.js';
import { SYSTEM_GROUP, type GroupServer } from '../../engine.js';
import { Governor, isTaken } from './governor.js';
import { GroupEvents } from './group-events.js';
import { GroupLeaders, type LeaderNews } from './group-leaders.js';
import { GroupPorts } from './group-ports.js';
import type { GroupPurging } from './group-purging.js';
import {
  ReplicatedGroup, type GroupPlace, type GroupSurroundings, type ReplicatedGroupEvents,
} from '../member/replicated-group.js';
import { SharedTimers } from './shared-timers.js';

export interface GroupsParts extends GroupSurroundings {
  /** This node's name. */
  readonly node: string;
  readonly logger: Logger;
  readonly send: NodeLinks['send'];
  /** Undefined: the node runs without partitions. */
  readonly files: PartitionFiles | undefined;
  /** True if a regrouping may have left copies of deleted spaces on this disk. */
  readonly hasOldCopies: () => boolean;
  /** Another node, or this one, says how far it has come with its regroupings. */
  readonly progressed: (node: string, progress: readonly Progress[]) => void;
  /** Opens data of this node for another one. */
  readonly give: (question: ReadQuestion) => Promise<readonly ReadSource[]>;
  /** The group of a partition has failed on this node. */
  readonly failed: (group: number, error: OxbowError) => void;
}

/** The files that the groups of all partitions share. */
export interface PartitionFiles {
  readonly share: LogShare;
  readonly states: {
    store(group: number): StateStore;
    /** Deletes the state of a group whose store is closed. */
    drop(group: number, done: (error?: OxbowError) => void): void;
  };
  readonly purging: GroupPurging;
}

/** What a node must know before it can serve partitions. */
export interface KnownMap {
  /** The id of the cluster, which is also the history of all its spaces. */
  readonly cluster: string;
  /** This node's id in the system group. */
  readonly self: MemberId;
  /**
   * The map must be on this node's disk already. Otherwise the node could begin with an older map
   * at its next start. It could then come back to a group under an old id, although it has deleted
   * the promises that it had made under this id.
   */
  readonly map: PartitionMap;
  readonly rows: PartitionMapRows;
  readonly regrouper:
    Pick<Regrouper, 'opened' | 'closed' | 'chosen' | 'saved' | 'hasSpace' | 'shareOf'>;
  /** Groups whose spaces this node is still copying. Their members start later. */
  readonly unready?: ReadonlySet<number>;
}

const TICK_MS = 500;
const UNUSED_MS = 5_000;
/** After a change of its members, a group has chosen the next log entry within this time. */
const CHANGED_MS = 50;
/** All groups together may keep this many times as much of their logs as one group alone. */
const KEPT_SHARES = 4;

export class Groups {
  /** Reads data of groups at other nodes. */
  readonly reads: RemoteReads;
  readonly #parts: GroupsParts;
  readonly #groups = new Map<number, ReplicatedGroup>();
  /** Undefined: the cluster has no partitions, or this node is still reading its state. */
  #known: KnownMap | undefined;
  /** The rows of all groups that run, by their numbers. */
  #rows: ReadonlyMap<number, PartitionRow> = new Map();
  /** Groups whose states are on this node's disk, as `found` has told. */
  readonly #stored = new Set<number>();
  readonly #leaving = new Set<number>();
  /** Groups that a regrouping has ended. After a failure, the next start deletes their data. */
  readonly #ended = new Set<number>();
  readonly #leaders: GroupLeaders;
  readonly #timers: SharedTimers;
  readonly #events: GroupEvents;
  readonly #ports: GroupPorts;
  readonly #quiet: QuietTimes;
  readonly #governor = new Governor();
  /** Nodes with a link on the channel `bulk`. */
  readonly #bulkLinked = new Set<string>();
  #cancelTick = (): void => undefined;
  /** The callback of `stop`, while the node is stopping. */
  #stopped: (() => void) | undefined;

  constructor(parts: GroupsParts) {
    const { send, clock, logger, node } = parts;
    this.#parts = parts;
    this.#quiet = new QuietTimes(parts.monotonicMs);
    this.#timers = new SharedTimers(clock, parts.monotonicMs);
    this.#events = new GroupEvents(logger, (delayMs, task) => clock.after(delayMs, task));
    this.#ports = new GroupPorts({
      send: (to, ...bytes) => send(to, 'control', ...bytes),
      soon: clock.last ?? ((task) => clock.soon(task)),
      after: (delayMs, task) => clock.after(delayMs, task),
      barrier: (group, done) => this.#barrierHere(group, done),
      erasedSlot: (group) => this.#erasedSlotHere(group),
      quiet: (number, isBegin) => this.#quietHere(number, isBegin),
      rested: (node, group, slot) => this.#rested(node, group, slot),
      woke: (group) => this.#groups.get(group)?.paxos.wake(),
      news: (from, news) => this.#onNews(from, news),
      joined: (group) => clock.soon(() => this.#govern(group)),
      said: (to, message) => this.#heardOf(to, message),
      progressed: parts.progressed,
    });
    this.reads = new RemoteReads({
      send: (to, ...bytes) => send(to, 'bulk', ...bytes),
      isLinked: (node) => this.#bulkLinked.has(node),
      after: (delayMs, task) => void clock.after(delayMs, task),
      open: (question) => parts.give(question),
    });
    this.#leaders = new GroupLeaders(node, (news, to) => this.#ports.sayNews(news, to));
  }

  /** Builds this node's member of a group. The caller starts its server. */
  open(place: GroupPlace, events: ReplicatedGroupEvents): ReplicatedGroup {
    const group = new ReplicatedGroup(this.#parts, place, {
      ...events,
      leads: (leadership) => {
        this.noteLeader(place.id, leadership);
        return events.leads(leadership);
      },
    });
    this.#groups.set(place.id, group);
    return group;
  }

  /** The groups of the partitions, without the system group. */
  get #partitions(): readonly (readonly [number, ReplicatedGroup])[] {
    return [...this.#groups].filter(([id]) => id !== SYSTEM_GROUP);
  }

  get #files(): PartitionFiles {
    invariant(this.#parts.files !== undefined, 'only a node with partitions follows a map');
    return this.#parts.files;
  }

  // Following the map.

  /**
   * Starts this node's members of the groups that the map gives it, and ends those of groups that
   * no longer have them. Call it with each new map.
   *
   * A node that has lost its log, and its promises with it, has a new id in the system group. Its
   * ids in all other groups are made from that id. So it begins there without a vote, too, until
   * the leaders have replaced its old ids.
   */
  follow(known: KnownMap): void {
    const isFirst = this.#known === undefined;
    this.#known = known;
    const former = this.#rows;
    this.#rows = new Map(runningRows(known.rows).map((row) => [row.group, row]));
    this.#align();
    // Spaces move only to a new group.
    if (isFirst || this.allGroups.some((id) => !former.has(id))) this.#parts.host.spacesMoved();
    if (isFirst) this.#tick();
  }

  /**
   * Call this with the groups whose states are on this node's disk, and then `follow`. The map may
   * have taken a group away before the node's member has started. The member then starts all the
   * same: it votes if the group still needs it. Otherwise it leaves, which deletes the state.
   */
  found(stored: ReadonlySet<number>): void {
    for (const group of stored) this.#stored.add(group);
  }

  #align(): void {
    const known = this.#known;
    if (known === undefined || this.#stopped !== undefined) return;
    const { node, limits } = this.#parts;
    // If this node has records of a group, the group may still need its vote.
    const kept = new Set([...this.#files.share.groups, ...this.#stored]);
    const own = [...this.#rows.values()].filter(({ group, wish }) =>
      (wish.includes(node) || kept.has(group)) && known.unready?.has(group) !== true);
    for (const group of new Set([...this.#groups.keys(), ...kept])) {
      const hasEnded = group !== SYSTEM_GROUP && !this.#rows.has(group) && this.hasHeardOf(group);
      if (!hasEnded) this.#maybeLeave(group);
      else if (!this.#leaving.has(group) && !this.#ended.has(group)) this.#end(group);
    }
    const paxos = shareOfGroup(limits.paxos, own.length);
    for (const row of own) {
      const isHere = this.#groups.has(row.group) || this.#leaving.has(row.group);
      if (!isHere) this.#join(row, known, paxos);
    }
  }

  #join(row: PartitionRow, known: KnownMap, paxos: PaxosLimits): void {
    const { group: id, first } = row;
    const { send, logger, failed } = this.#parts;
    const { share, states, purging } = this.#files;
    // If the log has records of the group, the member goes on under the id in these records.
    const self = joinedId(row, known.self);
    const head = groupHead(id);
    const { regrouper } = known;
    const store = states.store(id);
    const group: ReplicatedGroup = this.open({
      id, paxos, store, hasOthers: true,
      chosen: (batches) => regrouper.chosen(id, batches),
      saved: (batches) => regrouper.saved(id, batches),
      form: (slot, joined) => joined({
        kind: 'joined', cluster: known.cluster, self,
        base: { slot: Math.max(slot, first.fromSlot - 1), configuration: first, epoch: undefined },
      }),
      wal: share.view(id),
      purging: purging.of(id),
      port: this.#ports.port(id, () => group.paxos.self ?? self),
      sendBulk: (node, frame) => send(node, 'bulk', head, frame),
      memberAt: (node) => [...this.#ports.linkedIn(id)].find((one) => nameOfMember(one) === node),
      after: (delayMs, task) => this.#timers.after(delayMs, task),
      logger: { log: (level, event, fields) => logger.log(level, event, { group: id, ...fields }) },
      paxosLogger: this.#events.of(id),
      among: {
        hasSpace: (space) => regrouper.hasSpace(id, space),
        share: () => regrouper.shareOf(id),
        sayToSpace: (to, message) => {
          // A group does not rest while its transactions are open. They repeat their messages.
          group.paxos.wake();
          this.sayToSpace(to, message);
        },
      },
      failed: (error) => {
        this.#leaders.follow(id, undefined);
        failed(id, error);
      },
    }, {
      leads: (leadership) => leadership,
      configured: () => void this.#timers.after(CHANGED_MS, () => this.#tellNews(id)),
      removed: () => this.#maybeLeave(id),
      woke: () => this.#woke(id),
    });
    group.server.start();
    regrouper.opened(id, store);
  }

  /**
   * Ends this node's member of a group if the map does not name it, and the group no longer has it.
   * The map alone ends no member, because the group may still need its vote.
   */
  #maybeLeave(id: number): void {
    const [row, group] = [this.#rows.get(id), this.#groups.get(id)];
    if (row === undefined || group === undefined) return;
    if (this.#known === undefined || this.#stopped !== undefined) return;
    const { paxos: { member, self }, isRemoved } = group;
    if (self === undefined || (member === undefined && !isRemoved)) return;
    if (row.wish.includes(this.#parts.node) && joinedId(row, this.#known.self) === self) return;
    const told = this.#leaders.membersOf(id);
    const isNew = told !== undefined && told.number >= (member?.configuration.number ?? 0);
    const isOut = isNew && !told.voters.includes(self) && !told.learners.includes(self);
    if (isOut || isRemoved) this.#leave(id, group);
  }

  #end(id: number): void {
    this.#ended.add(id);
    this.#leaders.forget(id);
    this.#leave(id, this.#groups.get(id));
  }

  /**
   * Deletes the state first, and the log records last. If the node is killed in between, it finds
   * the records at its next start, and leaves the group again.
   */
  #leave(id: number, group: ReplicatedGroup | undefined): void {
    const { logger, failed, host } = this.#parts;
    const { share, states, purging } = this.#files;
    logger.log('info', 'partition-left', { group: id });
    this.#groups.delete(id);
    this.#leaving.add(id);
    host.left(id);
    this.#known?.regrouper.closed(id);
    this.#leaders.follow(id, undefined);
    this.#leaders.unlead(id);
    this.#ports.close(id);
    const drop = (): void => states.drop(id, (error) => {
      try {
        if (error !== undefined) throw error;
        // The files still contain the group's data. Without the records, only this note says so.
        purging.left(id);
      } catch (cause) {
        if (!(cause instanceof OxbowError)) throw cause;
        this.#leaving.delete(id);
        failed(id, cause);
        return this.#maybeStopped();
      }
      share.drop(id, () => {
        this.#leaving.delete(id);
        this.#stored.delete(id);
        this.#align();
        this.#maybeStopped();
      });
    });
    if (group === undefined) drop();
    else group.close(drop);
  }

  #tick(): void {
    const { clock, limits: { unusedMs = UNUSED_MS } } = this.#parts;
    for (const id of this.#governor.round(this.#partitions.map(([number]) => number))) {
      this.#govern(id);
      // The member may have been starting when it had to leave. So try again.
      this.#maybeLeave(id);
    }
    for (const [id, group] of this.#partitions) {
      group.tick();
      this.#tellNews(id);
      const { paxos } = group;
      if (paxos.isUnused(unusedMs) && this.#mayRest(id, paxos)) this.#letRest(id, paxos);
    }
    this.#cancelTick = clock.after(TICK_MS, () => this.#tick());
  }

  #govern(id: number): void {
    const [row, group] = [this.#rows.get(id), this.#groups.get(id)];
    if (row === undefined || group === undefined) return;
    // While the system group has no leader, this node's map may be old.
    if (this.leaderOf(SYSTEM_GROUP) === undefined) return;
    this.#governor.govern(row, group.paxos, this.#ports.linkedIn(id));
  }

  /** Asks another node to lead the group. Does nothing unless this node leads it and can do so. */
  handOver(id: number, to: string): void {
    const log = this.#groups.get(id)?.paxos;
    const heir = log?.member?.configuration.voters.find(({ name }) => name === to);
    if (log !== undefined && heir !== undefined) isTaken(() => log.transfer(heir.id));
  }

  // For regroupings.

  serverOf(id: number): GroupServer | undefined {
    return this.#groups.get(id)?.server;
  }

  /** Proposes a control entry to a group. It is lost if another node leads, or the log is full. */
  propose(id: number, command: Uint8Array): void {
    isTaken(() => this.#groups.get(id)?.propose(command, CONTROL_TAG));
  }

  /** True if the map has the group, or had it. A group that is newer has no row either. */
  hasHeardOf(id: number): boolean {
    const { lastGroup = 0, intentions = [] } = this.#known?.rows ?? {};
    return this.#rows.has(id) || (id <= lastGroup && !intentions.some(({ group }) => group === id));
  }

  get isRegrouping(): boolean {
    return this.#known?.rows.intentions?.some(({ step }) => step === 'beginning') === true;
  }

  tellProgress(progress: readonly Progress[]): void {
    const { node, progressed } = this.#parts;
    const leader = this.leaderOf(SYSTEM_GROUP);
    if (leader === node) progressed(node, progress);
    else if (leader !== undefined) this.#ports.sayProgress(leader, progress);
  }

  // Quiescing.

  /**
   * A leader with a linked learner stays awake, or it would not hear when the learner is ready. A
   * leader without links to a majority stays awake, or it would never step down.
   */
  #mayRest(id: number, { member, self }: PaxosLog): boolean {
    if (member === undefined) return false;
    const { configuration } = member;
    const linked = this.#ports.linkedIn(id);
    const near = configuration.voters.filter((voter) => voter.id === self || linked.has(voter.id));
    return near.length >= quorumSize(configuration) &&
      !configuration.learners.some((learner) => linked.has(learner.id));
  }

  /** Members that are down do not matter: the group wakes when they are linked again. */
  #letRest(id: number, log: PaxosLog): void {
    for (const member of this.#ports.linkedIn(id)) {
      this.#ports.sayRest(nameOfMember(member), id, log.member?.chosenSlot ?? 0);
    }
    log.rest();
  }

  /**
   * The leader of the group rests. This member rests, too, unless it lacks log entries or its
   * state, or has work to do. In these cases, it wakes the leader.
   */
  #rested(node: string, id: number, slot: number): void {
    const log = this.#groups.get(id)?.paxos;
    const { leadership, chosenSlot = 0, lacksState = true } = log?.member ?? {};
    const leader = leadership?.kind === 'following' ? leadership.leader : undefined;
    const isOurs = leader !== undefined && nameOfMember(leader) === node;
    if (isOurs && chosenSlot >= slot && !lacksState && log?.hasWork === false) log.rest();
    else this.#ports.sayWake(node, id);
  }

  /** This member expects heartbeats again. So it wakes its leader, which would seem dead. */
  #woke(id: number): void {
    const leader = this.leaderOf(id);
    if (leader !== undefined && leader !== this.#parts.node) this.#ports.sayWake(leader, id);
  }

  // Finding spaces and leaders.

  get hasMap(): boolean {
    return this.#known !== undefined;
  }

  groupOf(space: SpaceId): number {
    return this.#known?.map.groupOf(space) ?? SYSTEM_GROUP;
  }

  leaderOf(id: number): string | undefined {
    return this.#leaders.of(id);
  }

  /** Call this when a group has another leader, as far as this node knows. */
  noteLeader(id: number, leadership: LogLeadership): void {
    const leader = leadership.kind === 'leading' ? this.#parts.node : leadership.leader?.name;
    this.#leaders.follow(id, leader);
    // Every node is a member of the system group, so none needs news of it.
    if (id !== SYSTEM_GROUP) this.#tellNews(id);
    if (leader !== undefined) this.#parts.host.leaderChosen(id);
  }

  #tellNews(id: number): void {
    const group = this.#groups.get(id);
    const member = group?.paxos.member;
    if (group === undefined || member?.leadership.kind !== 'leading') return this.#leaders.unlead(id);
    const { leadership: { ballot }, configuration, chosenSlot } = member;
    // A new list of members counts when its first log entry is chosen. Until then, the group may
    // still need the members that were removed. So do not tell the nodes yet.
    if (chosenSlot < configuration.fromSlot) return;
    this.#leaders.lead(id, { ballot, configuration, isDisputed: group.isDisputed });
  }

  #onNews(from: string, news: LeaderNews): void {
    if (!this.#leaders.take(from, news) || news.members === undefined) return;
    this.#maybeLeave(news.group);
    this.#parts.host.leaderChosen(news.group);
  }

  // Two-phase commit between groups.

  /**
   * Brings a message to the leader of the group that has the space. If this node knows no leader,
   * the message is lost, and the sender repeats it. If the message is too large to be sent, the
   * coordinator hears that, and rejects the update.
   */
  sayToSpace(to: SpaceId, message: TransactionMessage): void {
    const leader = this.leaderOf(this.groupOf(to));
    if (leader === undefined) return;
    if (leader === this.#parts.node) this.#parts.clock.soon(() => this.#heardOf(to, message));
    else if (!this.#ports.say(leader, to, message) && 'transaction' in message) {
      const { transaction, space } = message;
      this.sayToSpace(transaction.home, { kind: 'refused', transaction, space, why: 'too-large' });
    }
  }

  #heardOf(to: SpaceId, message: TransactionMessage): void {
    if (this.#quiet.isQuiet) return;
    const group = this.#groups.get(this.groupOf(to));
    // The group may have to commit soon, so it does not rest.
    group?.paxos.wake();
    group?.server.heardOf(message);
  }

  /** The spaces that wait for another group, in all groups that this node leads. */
  stuck(): readonly StuckSpaceOfGroup[] {
    return [...this.#groups.values()].flatMap(({ server }) => server.stuck)
      .map(({ space, home }) => ({ space, home, group: this.groupOf(home) }));
  }

  // For backups and operators.

  /**
   * Begins or ends a backup fence on all nodes. `done` gets false if it is not certain that all
   * leaders keep it, or have kept it until now.
   */
  quiet(number: number, isBegin: boolean, done: (isSure: boolean) => void): void {
    const asked = new Set([this.#parts.node, ...this.#ports.linkedNodes]);
    const isMissing = (id: number): boolean => {
      const leader = this.leaderOf(id);
      return leader !== undefined && !asked.has(leader);
    };
    let isSure = ![SYSTEM_GROUP, ...this.allGroups].some(isMissing);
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

  /** Asks the group's leader for a read index. Undefined: no leader has answered. */
  barrier(id: number, done: (slot: number | undefined) => void): void {
    const leader = this.leaderOf(id);
    if (leader === undefined) done(undefined);
    else if (leader === this.#parts.node) this.#barrierHere(id, done);
    else this.#ports.barrierOf(leader, id, done);
  }

  #barrierHere(id: number, done: (slot: number | undefined) => void): void {
    const group = this.#groups.get(id);
    if (group === undefined) done(undefined);
    else group.barrier(done);
  }

  storeOf(id: number): StateStore | undefined {
    return this.#groups.get(id)?.store;
  }

  /** This node's member of a group. */
  memberOf(id: number): ReplicatedGroup | undefined {
    return this.#groups.get(id);
  }

  /** The groups that run on this node, with the system group. */
  get running(): readonly number[] {
    return [...this.#groups.keys()];
  }

  /** The nodes that should have a partition's group, as the map says. */
  wishOf(id: number): readonly string[] {
    return this.#rows.get(id)?.wish ?? [];
  }

  /** The names of the voters, from the newest list that this node has seen or was told. */
  votersOf(id: number): readonly string[] | undefined {
    const own = this.#groups.get(id)?.paxos.member?.configuration;
    const told = this.#leaders.membersOf(id);
    const isToldNewer = told !== undefined && told.number > (own?.number ?? -1);
    return isToldNewer ? told.voters.map(nameOfMember) : own?.voters.map(({ name }) => name);
  }

  /** What this node knows of its partitions' groups. */
  get groups(): readonly GroupView[] {
    return this.#partitions.flatMap(([group, { paxos: { member, self }, appliedSlot }]) =>
      (member === undefined || self === undefined ? [] : [{
        group, self, appliedSlot,
        leader: this.leaderOf(group),
        configuration: member.configuration,
        linked: this.#ports.linkedIn(group),
        chosenSlot: member.chosenSlot,
        lacksState: member.lacksState,
      }]));
  }

  /** How far this node has come in the logs of its partitions' groups. */
  get logs(): readonly LogPosition[] {
    return this.#partitions.map(([group, { paxos, appliedSlot }]) =>
      [group, paxos.member?.chosenSlot ?? appliedSlot, appliedSlot]);
  }

  /** The groups of all partitions, on any node. */
  get allGroups(): readonly number[] {
    return this.#known?.rows.rows.map(({ group }) => group) ?? [];
  }

  /** The groups that this node leads. */
  get led(): readonly number[] {
    return this.#leaders.followedBy(this.#parts.node);
  }

  /** See `GroupLeaders.disputed`. */
  get disputed(): readonly number[] {
    return this.#leaders.disputed;
  }

  /** The reports of the groups' leaders, by the number of the group. */
  reports(): ReadonlyMap<number, GroupReport> {
    return this.#leaders.reports(this.#rows.values());
  }

  /** Deletes a space or its history, if this node leads the space's group. */
  erase(command: SpaceCommand, done: (result: CommandResult) => void): void {
    const group = this.groupOf(command.name);
    const server = this.#groups.get(group)?.server;
    if (server === undefined) return done(nobodyLeads);
    server.erase(command, (result) => done(group === SYSTEM_GROUP ? result : { ...result, group }));
  }

  /**
   * Asks a node up to which slot of the group it has removed all deleted data from its disk.
   * Undefined: it has not answered, or is still at work.
   */
  erasedSlot(node: string, id: number, done: (slot: number | undefined) => void): void {
    if (node === this.#parts.node) done(this.#erasedSlotHere(id));
    else this.#ports.erasedSlotOf(node, id, done);
  }

  #erasedSlotHere(id: number): number | undefined {
    const { purging } = this.#files;
    // If this node has left the group, its data may still be in unused parts of the files.
    purging.hurry();
    const isLeaving = [...this.#leaving].some((one) => one === id || this.#ended.has(one));
    const isAtWork = !this.hasMap || isLeaving || purging.isDue || this.#parts.hasOldCopies();
    return isAtWork ? undefined : this.#groups.get(id)?.appliedSlot ?? Infinity;
  }

  get reachesLeader(): boolean {
    return this.#leaders.isAnyReached((node) => this.isLinked(node));
  }

  // Events of the links between nodes. The system group gets its own (system-group.ts).

  isLinked(node: string): boolean {
    return node === this.#parts.node || this.#ports.isLinked(node);
  }

  linked(node: string, channel: NodeChannel): void {
    if (channel === 'bulk') {
      this.#bulkLinked.add(node);
      for (const [, group] of this.#partitions) group.bulkLinked(node, true);
    }
    if (channel !== 'control') return;
    this.#ports.linked(node);
    this.#leaders.linked(node);
  }

  cut(node: string, channel: NodeChannel): void {
    if (channel === 'passed') this.#parts.host.cut(node);
    if (channel === 'bulk') {
      this.#bulkLinked.delete(node);
      this.reads.cut(node);
      for (const [, group] of this.#partitions) group.bulkLinked(node, false);
    }
    if (channel !== 'control') return;
    this.#leaders.cut(node);
    this.#ports.cut(node);
  }

  busy(node: string): void {
    this.#ports.busy(node);
  }

  /** Returns false if the frame is for the system group, or cannot be read. */
  frame(node: string, channel: NodeChannel, bytes: Uint8Array): boolean {
    if (channel === 'passed') return this.#parts.host.forwarded(node, bytes);
    if (channel === 'control') return bytes[0] === controlFrame.group && this.#ports.frame(node, bytes);
    const bulk = groupOfBulk(bytes);
    if (bulk?.group === READS) this.reads.frame(node, bulk.frame);
    else if (bulk !== undefined) this.#groups.get(bulk.group)?.bulkFrame(node, bulk.frame);
    return bulk !== undefined;
  }

  /** Closes the groups of the partitions. The system group goes on, because they need its links. */
  stop(done: () => void): void {
    this.#cancelTick();
    this.reads.stop();
    this.#stopped = done;
    for (const [id, group] of this.#partitions) {
      group.close(() => {
        this.#groups.delete(id);
        this.#parts.host.left(id);
        this.#maybeStopped();
      });
    }
    this.#maybeStopped();
  }

  #maybeStopped(): void {
    const done = this.#stopped;
    if (done === undefined || this.#partitions.length + this.#leaving.size > 0) return;
    this.#stopped = () => undefined;
    this.#ports.stop();
    done();
  }
}

const nobodyLeads: CommandResult = {
  code: 'no-leader',
  message: 'Nothing was erased: the partition of this space has no leader. `oxbow cluster doctor` says what is missing.',
};

/**
 * Each member keeps a part of its log in memory, for members that are behind. This memory is shared
 * among the groups. A member that is further behind gets a snapshot, which is small.
 */
const shareOfGroup = (limits: PaxosLimits, groups: number): PaxosLimits => {
  const keptBytesMax = Math.ceil(limits.keptBytesMax / Math.max(1, groups / KEPT_SHARES));
  return {
    ...limits, keptBytesMax: Math.min(limits.keptBytesMax, keptBytesMax),
    heldBytesMax: Math.max(keptBytesMax, Math.ceil(limits.heldBytesMax / Math.max(1, groups))),
  };
};
