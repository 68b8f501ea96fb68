/**
 * The replicated log of one server with everything that it needs: the log on disk, the Paxos code
 * that agrees with other servers, the connections to them, and the copying of all data between
 * them. The rest of the server sees only the interface `CommitLog`. A server that runs alone uses
 * the same code without connections.
 */
import { OxbowError } from '@oxbow/sdk/protocol';
import { STUCK_TOLD_MAX, type StuckSpaceOfGroup } from '../../cluster/cluster-message.js';
import type { NodeLinks } from '../../cluster/node-links.js';
import type { NodeLabels } from '../../cluster/node-labels.js';
import type { NodeList } from '../../cluster/node-list.js';
import type { Belonging, Order, OrderResult, SpaceOrder } from '../../cluster/outputs.js';
import type { MemberNotes } from '../../drivers/disk/member-note.js';
import type { PurgeNote } from '../../drivers/disk/purge-note.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import type { Logger } from '../../drivers/process/log.js';
import type { CommitLog, CommitLogEvents, LogLeadership } from '../../log/commit-log.js';
import { isLoss } from '../../log/log-errors.js';
import { PaxosLog } from '../../log/paxos-log.js';
import type { WriteAheadLog } from '../../log/write-ahead-log.js';
import { baseFromText, baseToText, timestampIn } from '../../paxos/codec/base-text.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import type { Configuration, Member } from '../../paxos/data/configuration.js';
import type { PaxosLimits } from '../../paxos/data/limits.js';
import { isErasure } from '../../space/erasure.js';
import { decodeMoved } from '../../space/moved-spaces.js';
import type { StateStore } from '../../space/state-store.js';
import type { CheckLimits, TransferLimits } from '../../snapshots/limits.js';
import type { StateExport } from '../../snapshots/state-transfer.js';
import type { LoneTime } from '../../time/lone-time.js';
import { TimedLog } from '../../time/timed-log.js';
import type { BackupPicture } from '../../backup/backup-source.js';
import { ClusterHost, type Arrange, type OtherVoters } from './cluster-host.js';
import type { ClusterStatus, Spread } from '../../cluster/status/cluster-status.js';
import { clusterStatus } from '../../cluster/status/cluster-status.js';
import type { ClusterTime } from './cluster-time.js';
import { LeaderWatch } from './leader-watch.js';
import { Purging } from './purging.js';
import { StateChecks } from './state-checks.js';
import { StateTravel } from './state-travel.js';

export interface ClusterNodeParts {
  readonly node: string;
  readonly peerAddress: string;
  readonly clientUrl: string;
  readonly list: NodeList;
  readonly version: string;
  /** The connections to other servers. Undefined if this server runs alone. */
  readonly links: NodeLinks | undefined;
  readonly notes: MemberNotes;
  readonly purgeNote: PurgeNote;
  /** Deletes a space or its history. Called only while this server is the leader. */
  readonly erase: (order: SpaceOrder, done: (result: OrderResult) => void) => void;
  readonly labels?: NodeLabels | undefined;
  /** Undefined: the cluster has no partitions. */
  readonly arrange?: Arrange | undefined;
  /** True if data that was deleted here may still be in the files of the partitions. */
  readonly hasDeletedCopies?: (() => boolean) | undefined;
  /** Undefined: the server runs alone. */
  readonly time?: ClusterTime | undefined;
  /** The time of a server that runs alone. Without either, commits get no timestamps. */
  readonly loneTime?: LoneTime | undefined;
  /** See `TimedLogParts.stampsEntries`. */
  readonly stampsEntries?: boolean;
  /** The spaces that this node leads and that wait for another group. Default: none. */
  readonly stuck?: (() => readonly StuckSpaceOfGroup[]) | undefined;
  readonly wal: WriteAheadLog;
  readonly store: StateStore;
  readonly clock: HostClock;
  readonly monotonicMs: () => number;
  /**
   * Returns true if the machine has slept, so that the clock did not count all time. See
   * `LogClock`.
   */
  readonly hasSlept?: () => boolean;
  readonly random: () => number;
  readonly randomText: () => string;
  readonly randomCluster: () => string;
  readonly logger: Logger;
  /** Returns how long the last write of the log to disk took, in milliseconds. */
  readonly fsyncMs: () => number;
  readonly limits?: ClusterNodeLimits;
  /** Called when the leader changes. */
  readonly leads?: (leadership: LogLeadership) => void;
}

/** Replaces some of the default limits. */
export interface ClusterNodeLimits {
  readonly paxos?: PaxosLimits;
  readonly transfer?: TransferLimits;
  readonly checks?: CheckLimits;
  /**
   * How many bytes the log may write before the server saves a checkpoint, so that old parts of the
   * log can be deleted.
   */
  readonly checkpointBytes?: number;
}

export interface ServerFigures {
  readonly state: string;
  readonly fsync: Spread;
  readonly commit: Spread;
  readonly proposalsInFlight: number;
  readonly commits: number;
}

const TICK_MS = 500;
/** How long an operator's command waits if there is no leader. */
const ELECTION_AWAITED_MS = 5_000;

const STATE_LOSSES = new Set(['store-damaged', 'state-diverged']);
/** True if the error means that a state is damaged, while the log is whole. */
export const isStateLoss = ({ code }: OxbowError): boolean => STATE_LOSSES.has(code);

/**
 * Says which damaged data is set aside, so that a copy from other servers can replace it. `why` is
 * the code of the error.
 */
export interface Refill {
  readonly what: 'state' | 'partitions' | 'all';
  readonly why: string;
}

export class ClusterNode {
  readonly log: CommitLog;
  readonly #parts: ClusterNodeParts;
  readonly #paxos: PaxosLog;
  /** The same log with timestamps. */
  readonly #timed: TimedLog;
  readonly #cluster: ClusterHost;
  #events: CommitLogEvents | undefined;
  #travel: StateTravel | undefined;
  #checks: StateChecks | undefined;
  #leadership: LogLeadership = { kind: 'following', leader: undefined };
  #leaderChanges = 0;
  #appliedSlot = 0;
  readonly #purging: Purging;
  #leaderWatch: LeaderWatch | undefined;
  #cancelTick = (): void => undefined;
  #isOver = false;

  constructor(parts: ClusterNodeParts) {
    this.#parts = parts;
    this.#cluster = new ClusterHost({
      ...parts,
      lost: (error) => this.#events?.onLost(error),
      position: () => this.#position(),
    });
    const { wal, clock, monotonicMs, hasSlept, random, logger, limits = {} } = parts;
    this.#paxos = new PaxosLog({
      wal, random,
      clock: {
        monotonicMs, after: (delayMs, task) => clock.after(delayMs, task),
        ...(hasSlept === undefined ? {} : { hasSlept }),
      },
      form: (slot, done) => this.#cluster.form(slot, done),
      members: this.#cluster.members,
      log: (level, event, fields) => logger.log(level, event, fields),
      ...(limits.paxos === undefined ? {} : { limits: limits.paxos }),
      ...(limits.checkpointBytes === undefined ? {} : { checkpointBytes: limits.checkpointBytes }),
    });
    this.#timed = new TimedLog({
      log: this.#paxos,
      time: parts.time ?? parts.loneTime,
      stampsEntries: parts.stampsEntries ?? true,
      unreadableBy: (format) =>
        this.#cluster.machine?.unreadableBy(format) ?? this.#paxos.unreadableBy(format),
      after: (delayMs, task) => clock.after(delayMs, task),
      leads: (isLeading) => this.#cluster.leads(isLeading),
    });
    this.#cluster.govern(this.#paxos);
    const { store, purgeNote: note } = parts;
    this.#purging = new Purging({
      note, store, clock, logger, purgeLog: (done) => this.#paxos.purge(done),
    });
    this.log = this.#commitLog();
  }

  get leadership(): LogLeadership {
    return this.#leadership;
  }

  /** Undefined: the node belongs to no cluster yet. */
  get belonging(): Belonging | undefined {
    return this.#cluster.machine?.belonging;
  }

  get configuration(): Configuration | undefined {
    return this.#cluster.machine?.configuration;
  }

  /**
   * True if the member is this node or is linked with it. A node that has lost its disk comes back
   * as another member.
   */
  isPresent({ id, name }: Member): boolean {
    const { machine } = this.#cluster;
    return machine?.id === id || machine?.heard.get(name)?.id === id;
  }

  /** What a node says about its place. Undefined: it is not linked. */
  labelsOf(name: string): NodeLabels | undefined {
    if (name === this.#parts.node) return this.#parts.labels ?? {};
    const said = this.#cluster.machine?.heard.get(name);
    return said && (said.labels ?? {});
  }

  /** True if this server can serve clients, or can send them to the leader. */
  get isOfUse(): boolean {
    return this.#leadership.kind === 'leading' || this.#leadership.leader !== undefined;
  }

  /**
   * Why this server can neither serve clients nor send them to the leader: a code of
   * docs/errors.md. Undefined if it can, or if it is still reading its log.
   */
  get obstacle(): string | undefined {
    const { machine } = this.#cluster;
    if (this.isOfUse || machine === undefined) return undefined;
    return machine.standing === 'member' ? 'no-leader' : machine.advice()?.code;
  }

  get gauges() {
    const { chosenSlot, appliedSlot } = this.#position();
    const { voters = [] } = this.#cluster.machine?.configuration ?? {};
    return {
      leading: this.#leadership.kind === 'leading' ? 1 : 0,
      leaderChanges: this.#leaderChanges,
      chosenSlot, appliedSlot,
      voters: voters.length,
      peersLinked: this.#cluster.machine?.heard.size ?? 0,
      peersBufferedBytes: (this.#parts.links?.states() ?? [])
        .reduce((sum, { bufferedBytes }) => sum + bufferedBytes, 0),
      loopLagMs: this.#cluster.loopLagMs,
      transfer: this.#travel?.progress,
      time: this.#parts.time?.figures(),
    };
  }

  status(figures: ServerFigures): ClusterStatus {
    const { node, version, list, links, clock, time, loneTime } = this.#parts;
    const { machine, positions, loopLagMs } = this.#cluster;
    return clusterStatus({
      ...figures, node, version, list, machine, positions,
      leader: this.#leader(),
      isLeading: this.#leadership.kind === 'leading',
      links: links?.states() ?? [],
      own: { ...this.#position(), loopLagMs },
      wallMs: clock.now(),
      time: time?.figures(),
      loneAheadMs: (loneTime?.aheadUs() ?? 0) / 1_000 || undefined,
    });
  }

  /** True if deleted data may still be on this server's disk. */
  get isPurging(): boolean {
    return this.#purging.isDue;
  }

  /**
   * Returns true if the data that were deleted up to this log entry are completely gone from this
   * server's disk.
   */
  hasPurged(slot: number): boolean {
    return this.#appliedSlot >= slot && !this.#purging.isDue;
  }

  /**
   * Takes a snapshot of this server's data. If this server is not the leader, the newest commits
   * may be missing.
   */
  async exportState(): Promise<BackupPicture> {
    const committedSlot = await new Promise<number | undefined>((done) => this.#barrier(done));
    return { committedSlot, picture: await this.picture() };
  }

  #barrier(done: (slot: number | undefined) => void): void {
    const { leadership } = this.#paxos.member ?? {};
    const leader = leadership?.kind === 'following' ? leadership.leader : undefined;
    if (leader === undefined) this.#paxos.barrier(done);
    else this.#cluster.barrierOf(leader, done);
  }

  /** Takes a snapshot of the database. */
  picture(): Promise<StateExport> {
    return new Promise((resolve, reject) => {
      this.#parts.store.exportState((picture, error) => {
        if (picture !== undefined) resolve(picture);
        else reject(error ?? new OxbowError('invariant', 'a database returns a snapshot or an error'));
      });
    });
  }

  /** Carries out an operator's command. If there is no leader, it waits for a new one. */
  order(
    order: Order | SpaceOrder, done: (result: OrderResult) => void, waitMs = ELECTION_AWAITED_MS,
  ): void {
    if (this.isOfUse) {
      this.#cluster.order(order, this.#leader()?.id, done);
      return;
    }
    const { machine } = this.#cluster;
    // A server that does not belong to a cluster yet need not wait for a leader. The answer then
    // says what the server is waiting for.
    const advice = machine?.standing === 'member' ? undefined : machine?.advice();
    if (advice !== undefined || waitMs <= 0 || this.#isOver) done(advice ?? nobodyLeads);
    else this.#parts.clock.after(TICK_MS, () => this.order(order, done, waitMs - TICK_MS));
  }

  /** Gives an order about a space to the node that leads the space's partition. */
  passOn(leader: string, order: SpaceOrder, done: (result: OrderResult) => void): void {
    this.#cluster.passOn(leader, order, done);
  }

  /**
   * Copies the data of another server. This is needed if all servers have deleted log entries that
   * this one lacks.
   */
  stateNeeded(from: MemberId): void {
    this.#parts.logger.log('info', 'state-fetch', { from });
    this.#noted(() => this.#purging.replacing());
    // If this server has lost its database, its log begins after the last entry that the database
    // had. So the copy must include all entries up to the end of the log.
    const { chosenSlot, appliedSlot } = this.#position();
    this.#travel?.fetch(from, Math.max(appliedSlot + 1, chosenSlot));
  }

  /**
   * Called when a part of the database cannot be read. If there are other servers, this one copies
   * their data.
   */
  damaged(error: OxbowError): void {
    this.#parts.logger.log('error', 'state-damaged', { code: error.code, error });
    if (this.#others.intact > 0) this.#events?.onFatal(error);
  }

  /**
   * Decides which data of this server the others can replace after this error.
   *
   * - If only the database is damaged, the server keeps its id and its vote. `isOfPartition`: it is
   *   the database of the partitions.
   * - If the log is damaged, too, the server may have forgotten votes. So it returns under a new
   *   id, and the others must be a majority without it.
   * - Undefined means that the others cannot replace the data. Then everything stays as it is.
   */
  refill(error: OxbowError, isOfPartition = false): Refill | undefined {
    const note = this.#parts.notes.read();
    const isOfState = isStateLoss(error);
    if (note === undefined || note.kind === 'fresh' || !(isOfState || isLoss(error))) return undefined;
    const { intact, quorum } = this.#others;
    if (isOfState && note.kind === 'member') {
      const what = isOfPartition ? 'partitions' : 'state';
      return intact > 0 ? { what, why: error.code } : undefined;
    }
    if (intact < quorum || !this.#cluster.forget(note.cluster)) return undefined;
    return { what: 'all', why: error.code };
  }

  /**
   * The other voters of the cluster. If neither the log nor `member.json` say who they are, the
   * operator's list of servers is used.
   */
  get #others(): OtherVoters {
    const { links, list } = this.#parts;
    if (links === undefined) return { intact: 0, quorum: 1 };
    return this.#cluster.others ?? { intact: list.size - 1, quorum: 1 };
  }

  /**
   * Call this after the log has stopped, and before the database is closed. A second call does
   * nothing.
   */
  stop(done: () => void): void {
    if (this.#isOver) return done();
    this.#isOver = true;
    this.#cancelTick();
    this.#travel?.stop();
    this.#checks?.stop();
    this.#purging.stop();
    this.#cluster.stop(done);
  }

  /**
   * Returns the log as the rest of the server sees it. Events that concern the cluster are also
   * handled here.
   */
  #commitLog(): CommitLog {
    const log = this.#timed;
    return {
      start: (state, events) => {
        this.#events = events;
        this.#appliedSlot = state.slot;
        log.start(state, this.#tapped(events));
      },
      stateProven: () => log.stateProven(),
      propose: (payload, tag) => log.propose(payload, tag),
      barrier: (done) => log.barrier(done),
      flushed: (done) => log.flushed(done),
      trim: (slot) => {
        this.#appliedSlot = Math.max(this.#appliedSlot, slot);
        log.trim(slot);
        this.#purging.applied(this.#appliedSlot);
      },
      get inFlightBytes() {
        return log.inFlightBytes;
      },
      get timestampUs() {
        return log.timestampUs;
      },
      timestamp: (leastUs) => log.timestamp(leastUs),
      hasPassed: (timestampUs) => log.hasPassed(timestampUs),
      awaitsTime: () => log.awaitsTime(),
      isDateAhead: () => log.isDateAhead(),
      lacksTime: () => log.lacksTime(),
      unreadableBy: (format) => log.unreadableBy(format),
      stop: (done) => log.stop(() => this.stop(done)),
    };
  }

  #tapped(events: CommitLogEvents): CommitLogEvents {
    return {
      ...events,
      onLost: (error) => events.onLost(this.#isFreshDamage(error) ? nothingLost(error) : error),
      onJoined: (cluster, self) => {
        this.#joined(cluster, self);
        events.onJoined(cluster, self);
      },
      onChosen: (slot, payload, tag, timestampUs) => {
        const isDeleting = payload !== undefined &&
          (isErasure(payload) || decodeMoved(payload)?.isLast === true);
        if (isDeleting) {
          this.#noted(() => this.#purging.foreseen(slot));
        }
        const checks = this.#checks;
        const seen = checks === undefined ? payload : checks.seen(slot, payload);
        events.onChosen(slot, seen, tag, timestampUs);
      },
      onConfigured: (configuration) => {
        this.#checks?.configured(configuration);
        // While the log is read after a restart, it reports earlier lists of members, which may
        // have been longer. So use the present list.
        const { voters, learners } = this.#paxos.member?.configuration ?? configuration;
        const isAlone = this.#parts.links === undefined && voters.length + learners.length > 1;
        if (isAlone) events.onFatal(needsItsCluster(voters));
        else events.onConfigured(configuration);
      },
      onLeadership: (leadership) => {
        this.#noteLeadership(leadership);
        this.#checks?.led(this.#leader()?.id);
        events.onLeadership(this.#withPresentUrl(leadership));
      },
      onStateReplaced: (slot) => {
        this.#appliedSlot = slot;
        this.#checks?.replaced();
        events.onStateReplaced(slot);
        this.#purging.replaced(slot);
      },
    };
  }

  /**
   * Writes a small file that the server needs after a restart. If that fails, the server must stop.
   */
  #noted(write: () => void): void {
    try {
      write();
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.#events?.onFatal(error);
    }
  }

  /**
   * Returns true if the damaged log contained nothing yet. When a server joins a cluster, it notes
   * that in `member.json` before it writes the first record of its log. So if the note is still
   * `fresh`, there are no records.
   */
  #isFreshDamage({ code }: OxbowError): boolean {
    return code === 'log-damaged' && this.#parts.notes.read()?.kind === 'fresh';
  }

  #noteLeadership(leadership: LogLeadership): void {
    const isLeading = leadership.kind === 'leading';
    if (this.#leadership.kind !== leadership.kind || !isLeading) this.#leaderChanges += 1;
    this.#leadership = leadership;
    this.#parts.leads?.(leadership);
    this.#parts.logger.log('info', 'leadership', {
      leading: isLeading, leader: leadership.kind === 'following' ? leadership.leader?.id : undefined,
    });
  }

  /**
   * Replaces the URL of the leader in the list of members by the one that the leader itself
   * reports, which is newer.
   */
  #withPresentUrl(leadership: LogLeadership): LogLeadership {
    if (leadership.kind === 'leading' || leadership.leader === undefined) return leadership;
    const { leader } = leadership;
    const said = this.#cluster.machine?.heard.get(leader.name);
    if (said?.id !== leader.id) return leadership;
    return { kind: 'following', leader: { ...leader, clientUrl: said.clientUrl } };
  }

  #leader(): Member | undefined {
    const leadership = this.#withPresentUrl(this.#leadership);
    if (leadership.kind === 'following') return leadership.leader;
    const id = this.#cluster.machine?.id;
    return this.#cluster.machine?.configuration?.voters.find((voter) => voter.id === id);
  }

  #joined(cluster: string, self: Member): void {
    const { store, logger, randomText, monotonicMs: now, limits = {} } = this.#parts;
    this.#travel = new StateTravel({
      store, cluster, logger, now,
      incarnation: randomText(),
      ...(limits.transfer === undefined ? {} : { limits: limits.transfer }),
      baseAt: (slot) => this.#baseAt(slot),
      hold: (slot) => this.#paxos.hold(slot),
      // reason: the names on these connections are member ids.
      send: (to, frame) => this.#cluster.sendBulk(to as MemberId, frame),
    }, {
      fetched: (from, base, why) => {
        logger.log(base === undefined ? 'warn' : 'info', 'state-fetched', { from, why });
        if (base !== undefined) this.#timed.noteTimestamp(timestampIn(base));
        if (why !== 'cancelled') this.#paxos.installed(base === undefined ? undefined : baseFromText(base));
      },
      damaged: (error) => this.#events?.onFatal(error),
    });
    this.#checks = new StateChecks({
      self: self.id, store, logger, now,
      propose: (payload, tag) => this.#paxos.propose(payload, tag),
      send: (to, frame) => void this.#cluster.sendBulk(to, frame),
      diverged: (error) => this.#events?.onFatal(error),
      ...(limits.checks === undefined ? {} : { limits: limits.checks }),
    });
    this.#cluster.joined(cluster, self, this.#paxos.member?.configuration);
    this.#cluster.bulk({
      linked: (member, isUp) => (isUp ? this.#travel?.linked(member) : this.#travel?.cut(member)),
      frame: (from, bytes) => {
        if (this.#checks?.frame(from, bytes) !== true) this.#travel?.frame(from, bytes);
      },
    });
    this.#tick();
    this.#purging.begin();
  }

  #baseAt(slot: number): string | undefined {
    const base = this.#paxos.baseAt(slot);
    return base === undefined ? undefined : baseToText(base, this.#timed.timestampUs);
  }

  #tick(): void {
    if (this.#isOver) return;
    this.#travel?.tick();
    this.#checks?.tick();
    this.#watchLeader();
    this.#cancelTick = this.#parts.clock.after(TICK_MS, () => this.#tick());
  }

  #watchLeader(): void {
    const { monotonicMs, logger } = this.#parts;
    this.#leaderWatch ??= new LeaderWatch(monotonicMs());
    const { kind, forMs } = this.#leaderWatch.tick(this.isOfUse, monotonicMs()) ?? {};
    if (kind === 'missing') logger.log('error', 'no-leader', { forMs, message: NOBODY_LEADS });
    if (kind === 'back') logger.log('info', 'leader-back', { forMs, leader: this.#leader()?.name });
  }

  #position() {
    const { leadership, chosenSlot = this.#appliedSlot, lacksState } = this.#paxos.member ?? {};
    const leader = leadership?.kind === 'leading' ? this.#cluster.machine?.id : leadership?.leader;
    const stuck = this.#parts.stuck?.() ?? [];
    return {
      chosenSlot, appliedSlot: this.#appliedSlot, leader, fsyncMs: this.#parts.fsyncMs(),
      isDisputed: this.#checks?.isDisputed === true || undefined,
      lacksState: lacksState === true || undefined,
      isPurging: this.#purging.isDue || this.#parts.hasDeletedCopies?.() === true || undefined,
      stuck: stuck.length > 0 ? stuck.slice(0, STUCK_TOLD_MAX) : undefined,
    };
  }
}

const NOBODY_LEADS = 'This node has known no leader for some seconds: nothing is committed here. A majority of the ' +
  'voters is down or out of reach, or all read their state after a crash. `oxbow cluster doctor` says which.';

const nobodyLeads: OrderResult = {
  code: 'no-leader',
  message: 'This node knows no leader, and only a leader changes the group. `oxbow cluster doctor` says what is missing.',
};

function nothingLost(cause: OxbowError): OxbowError {
  const message = 'The log of this node is damaged. The node has not joined a cluster yet, so nothing that ' +
    "anybody counts on is in it: remove the folder 'log' of its data directory, and start again.";
  return new OxbowError('log-damaged', message, { cause });
}

function needsItsCluster(voters: readonly Member[]): OxbowError {
  const list = voters.map(({ name, peerAddress }) => `${name}=${peerAddress}`).join(',');
  const message = `This data directory belongs to a node of a group: start it with --cluster ${list} and --node.`;
  return new OxbowError('config-invalid', message);
}
