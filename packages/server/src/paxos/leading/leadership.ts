/**
 * What a member does from its election until another member replaces it as the leader. It first
 * completes what earlier leaders proposed, then writes its own first log entry, `begin`, and only
 * then accepts new commands.
 *
 * The list of members changes through a special log entry, the stop-sign. After it, the leader goes
 * through the same steps again with the new members, without a new election.
 *
 * Chandra et al., "Paxos Made Live", 2007, §5; Lamport, Malkhi, Zhou, "Reconfiguring a State
 * Machine", 2010, §3 (nothing is proposed after a stop-sign before the stop-sign is chosen).
 *
 * A slot is a position in the replicated log. It is chosen when a majority of the voters has the
 * same value for it on disk.
 */
import { invariant, OxbowError } from '@oxbow/sdk/internal';
import { isSameBallot } from '../data/ballot.js';
import type { Ballot, MemberId } from '../data/ballot.js';
import { isVoter } from '../data/configuration.js';
import type { Membership } from '../data/configuration.js';
import type { PaxosMessage } from '../data/message.js';
import type { Value } from '../data/value.js';
import { valueBytes } from '../slots/accepted-log.js';
import type { Entry } from '../slots/accepted-log.js';
import type { MemberCore } from '../slots/member-core.js';
import { Phase1 } from './candidacy.js';
import type { Plan } from './candidacy.js';
import { checkMembership } from './membership.js';
import { Proposer } from './proposer.js';
import { Reads } from './reads.js';
import { Rounds } from './rounds.js';

type Stage =
  /** The leader asks the new members for their promises. */
  | { readonly kind: 'preparing'; readonly phase1: Phase1 }
  /**
   * The leader has proposed the values of earlier leaders and its own `begin`. When the slot `upTo`
   * is chosen, it accepts new commands.
   */
  | { readonly kind: 'finishing'; readonly upTo: number }
  | { readonly kind: 'leading' }
  /**
   * The leader has proposed a stop-sign. It proposes nothing more until the stop-sign is chosen.
   */
  | { readonly kind: 'stopping' };

export interface LeadershipEvents {
  leading(): void;
  /** `member` has chosen log entries that this member lacks. They must be requested from it. */
  behind(member: MemberId, now: number): void;
  /** The list of members has changed, and this member is no longer a voter. */
  left(): void;
}

export interface LeadershipOptions {
  readonly ballot: Ballot;
  readonly events: LeadershipEvents;
  readonly now: number;
}

/**
 * How many log entries the successor may lack on its disk when this leader hands over to it. They
 * have already been sent to it.
 */
const HEIR_LAG_SLOTS = 64;

interface Transfer {
  readonly to: MemberId;
  readonly since: number;
  isSent: boolean;
}

export class Leadership {
  readonly ballot: Ballot;
  readonly #core: MemberCore;
  readonly #events: LeadershipEvents;
  readonly #proposer: Proposer;
  readonly #rounds: Rounds;
  readonly #reads: Reads;
  #stage: Stage;
  #configurationNumber: number;
  /**
   * Commands that were proposed while the list of members was changing. They are sent afterwards.
   */
  #held: { readonly value: Value; readonly tag: number }[] = [];
  #heldBytes = 0;
  #transfer: Transfer | undefined;
  #preparedAt: number;

  constructor(core: MemberCore, { ballot, events, now }: LeadershipOptions) {
    this.#core = core;
    this.#events = events;
    this.ballot = ballot;
    this.#proposer = new Proposer(core, ballot);
    this.#rounds = new Rounds(core.limits, now);
    this.#reads = new Reads(core.outputs);
    this.#configurationNumber = core.learner.configuration.number;
    this.#stage = { kind: 'finishing', upTo: this.#proposer.lastSlot };
    this.#preparedAt = now;
  }

  /**
   * True while the leader asks the new members for promises. Meanwhile it may also receive log
   * entries that it lacks.
   */
  get isPreparing(): boolean {
    return this.#stage.kind === 'preparing';
  }

  get inFlightBytes(): number {
    return this.#proposer.inFlightBytes + this.#heldBytes;
  }

  /** Call this when a majority has promised to follow this leader. Proposes `values` first. */
  start(phase1: Phase1, values: readonly Value[], now: number): void {
    this.#finish(phase1, values, now);
  }

  /** Returns false if no majority has answered this leader for too long. */
  tick(now: number, stalledMs: number): boolean {
    this.#rounds.stalled(stalledMs, now);
    if (this.#rounds.isQuorumLost(now)) return false;
    if (this.#rounds.isDue(now)) this.#beat(now);
    this.#proposer.tick(now);
    if (this.#stage.kind === 'preparing') this.#continuePhase1(this.#stage.phase1, now);
    this.#continueTransfer(now);
    return true;
  }

  propose(payload: Uint8Array, tag: number, now: number): void {
    const { limits } = this.#core;
    const bytesMax = limits.payloadBytesMax;
    if (payload.length > bytesMax) throw tooLarge(payload.length, bytesMax);
    const value: Value = { kind: 'command', origin: this.ballot, payload };
    const bytes = valueBytes(value);
    const slots = this.#proposer.inFlightSlots + this.#held.length;
    if (slots >= limits.windowSlotsMax || this.inFlightBytes + bytes > limits.windowBytesMax) {
      throw full();
    }
    // Chosen values stay in memory until the tables on disk contain them. If the disk is slow,
    // refuse new proposals, so that memory does not fill up.
    if (this.#core.learner.unappliedBytes > limits.unappliedBytesMax) throw full();
    if (this.#stage.kind === 'leading') return this.#proposer.propose(value, tag, now);
    this.#held.push({ value, tag });
    this.#heldBytes += bytes;
  }

  /** A busy member gives no lease and confirms no read, but the majority is not lost for it. */
  busy(member: MemberId): void {
    const progress = this.#proposer.member(member);
    if (progress === undefined) return;
    progress.busyRound = this.#rounds.newest;
    this.#rounds.excuse(this.#proposer.reached('aliveRound'));
  }

  slept(): void {
    this.#rounds.slept();
  }

  read(tag: number, now: number, byQuorum: boolean): void {
    const { limits, learner, outputs } = this.#core;
    if (this.#isServing && !byQuorum && this.#rounds.holdsLease(now)) {
      outputs.readable(tag, learner.chosenSlot);
      return;
    }
    if (this.#reads.size >= limits.readsMax) throw full();
    this.#reads.add(tag, learner.chosenSlot, this.#rounds.newest + 1);
    this.#maybeBeatForReads(now);
  }

  change(next: Membership, now: number): void {
    if (this.#stage.kind !== 'leading') {
      throw new OxbowError('change-under-way', 'Cannot change the members as another change is under way: try again.');
    }
    const { limits, learner: { configuration: present } } = this.#core;
    checkMembership(next, { limits, present, lag: (id) => this.#lag(id) });
    this.#stage = { kind: 'stopping' };
    this.#proposer.propose({ kind: 'stop', origin: this.ballot, next }, undefined, now);
  }

  transfer(wanted: MemberId | undefined, now: number): void {
    const { learner, self } = this.#core;
    const to = wanted ?? this.#heir();
    if (to === undefined) return;
    if (!isVoter(learner.configuration, to) || to === self) {
      throw new OxbowError('config-invalid', `Cannot hand over to ${to} as it is not another voter: name one that is.`);
    }
    if (this.#proposer.member(to)?.canLead === false) throw notReady(to);
    this.#transfer = { to, since: now, isSent: false };
    this.#continueTransfer(now);
  }

  lagOf(member: MemberId): number | undefined {
    const { canLead = false, round = 0, match = 0 } = this.#proposer.member(member) ?? {};
    return canLead && round > 0 && match > 0 ? this.#lag(member) : undefined;
  }

  /** How many chosen slots the member lacks. */
  #lag(id: MemberId): number {
    const { learner: { chosenSlot }, self } = this.#core;
    const held = id === self ? chosenSlot : this.#proposer.member(id)?.match ?? 0;
    return Math.max(0, chosenSlot - held);
  }

  onAccepted(from: MemberId, upTo: number, now: number): void {
    this.#proposer.onAccepted(from, upTo, now);
    if (this.#transfer !== undefined) this.#continueTransfer(now);
    this.moved(now);
  }

  onHeard(from: MemberId, message: PaxosMessage & { kind: 'heard' }, now: number): void {
    const progress = this.#proposer.member(from);
    if (progress !== undefined) progress.canLead = message.canLead;
    this.#proposer.onHeard(from, Math.min(message.round, this.#rounds.newest), message.upTo, now);
    this.#answerRounds(now);
  }

  onPromise(from: MemberId, message: PaxosMessage & { kind: 'promise' }, now: number): void {
    if (this.#stage.kind !== 'preparing') return this.#proposer.onPromised(from, message.chosenUpTo);
    this.#stage.phase1.onPromise(from, message);
    this.#tryPlan(this.#stage.phase1, now);
  }

  linked(member: MemberId, isUp: boolean, now: number): void {
    this.#proposer.linked(member, isUp, now);
  }

  /**
   * Call this when a slot was chosen. If this leader proposed its value, this returns the tag that
   * the caller of `propose` gave to it.
   */
  passed(slot: number, entry: Entry): number | undefined {
    this.#proposer.passed(slot, entry);
    return isSameBallot(entry.value.origin, this.ballot) ? entry.tag : undefined;
  }

  /**
   * Call this after one or more slots were chosen. Begins the next stage if the present one is
   * complete.
   */
  moved(now: number): void {
    const { learner } = this.#core;
    if (learner.configuration.number !== this.#configurationNumber) return this.#enter(now);
    if (this.#stage.kind === 'preparing') return this.#tryPlan(this.#stage.phase1, now);
    if (this.#stage.kind !== 'finishing' || learner.chosenSlot < this.#stage.upTo) return;
    this.#stage = { kind: 'leading' };
    this.#events.leading();
    this.#release(now);
  }

  end(): void {
    this.#held = [];
    this.#heldBytes = 0;
    this.#reads.end();
  }

  /**
   * True if this leader may answer reads. It also may while a stop-sign waits to be chosen: the new
   * members cannot elect a leader before this leader knows of them.
   */
  get #isServing(): boolean {
    return this.#stage.kind === 'leading' || this.#stage.kind === 'stopping';
  }

  #finish(phase1: Phase1, values: readonly Value[], now: number): void {
    this.#stage = { kind: 'finishing', upTo: this.#proposer.lastSlot + values.length };
    for (const value of values) this.#proposer.append(value, undefined);
    for (const [member, upTo] of phase1.chosenUpTo()) this.#proposer.onPromised(member, upTo);
    this.#beat(now);
    this.#proposer.publish(now);
  }

  /**
   * Starts to work with the new list of members, because the stop-sign is chosen. The leader asks
   * the new voters for promises, as after an election.
   */
  #enter(now: number): void {
    invariant(this.#proposer.inFlightSlots === 0, 'nothing is proposed after a stop-sign');
    const { learner: { configuration, chosenSlot }, self, outputs } = this.#core;
    this.#configurationNumber = configuration.number;
    // Send a last heartbeat to the former members, so that they learn of the change. Those that
    // were removed get no later messages.
    this.#beat(now);
    const heir = isVoter(configuration, self) ? undefined : this.#heir();
    this.#proposer.govern(configuration);
    if (!isVoter(configuration, self)) {
      this.#rounds.giveUpLease();
      if (heir !== undefined) outputs.send(heir, { kind: 'take-over', ballot: this.ballot });
      this.#events.left();
      return;
    }
    const phase1 = new Phase1({ ballot: this.ballot, isHandover: false });
    phase1.onPromise(self, {
      kind: 'promise', ballot: this.ballot, part: 0, isLast: true, accepted: [],
      chosenUpTo: chosenSlot, trimmedUpTo: 0,
    });
    this.#stage = { kind: 'preparing', phase1 };
    this.#prepare(phase1, now);
    this.#tryPlan(phase1, now);
  }

  /**
   * Returns the voter with the most log entries, of those that could lead. This member itself is
   * left out.
   */
  #heir(): MemberId | undefined {
    let best: { readonly id: MemberId; readonly match: number } | undefined;
    for (const { id } of this.#core.learner.configuration.voters) {
      const progress = this.#proposer.member(id);
      const isAble = id !== this.#core.self && progress?.isUp === true && progress.canLead;
      if (isAble && progress.match > (best?.match ?? -1)) best = progress;
    }
    return best?.id;
  }

  #prepare(phase1: Phase1, now: number): void {
    this.#preparedAt = now;
    const { learner, self, outputs } = this.#core;
    for (const { id } of learner.configuration.voters) {
      if (id === self || phase1.has(id)) continue;
      outputs.send(id, {
        kind: 'prepare', ballot: this.ballot, fromSlot: learner.chosenSlot + 1, isHandover: false,
      });
    }
  }

  #continuePhase1(phase1: Phase1, now: number): void {
    if (now - this.#preparedAt >= this.#core.limits.heartbeatMs * 2) this.#prepare(phase1, now);
    this.#tryPlan(phase1, now);
  }

  #tryPlan(phase1: Phase1, now: number): void {
    const plan: Plan = phase1.plan(this.#core.learner, this.#core.acceptor);
    if (plan.kind === 'behind') this.#events.behind(plan.member, now);
    if (plan.kind === 'ready') this.#finish(phase1, plan.values, now);
  }

  /** Proposes the commands that waited while the list of members was changing. */
  #release(now: number): void {
    const held = this.#held;
    this.#held = [];
    this.#heldBytes = 0;
    for (const { value, tag } of held) this.#proposer.append(value, tag);
    if (held.length > 0) this.#proposer.publish(now);
    this.#answerRounds(now);
  }

  #beat(now: number): void {
    const round = this.#rounds.begin(now);
    const { outputs, learner: { chosenSlot: chosenUpTo }, self } = this.#core;
    const message: PaxosMessage = {
      kind: 'heartbeat', ballot: this.ballot, round, chosenUpTo, lastSlot: this.#proposer.lastSlot,
    };
    for (const progress of this.#proposer.others()) {
      progress.probe(round);
      outputs.send(progress.id, message);
    }
    const own = this.#proposer.member(self);
    if (own !== undefined) own.round = round;
    this.#rounds.answer(this.#proposer.reached('round'));
    if (this.#isServing) this.#reads.answer(this.#rounds.answered);
  }

  #answerRounds(now: number): void {
    this.#rounds.answer(this.#proposer.reached('round'));
    if (this.#isServing) this.#reads.answer(this.#rounds.answered);
    this.#maybeBeatForReads(now);
  }

  /**
   * Sends a heartbeat if a read waits for one. If an earlier heartbeat is still unanswered, it
   * waits for that answer first, because one heartbeat is enough for all reads that came before it.
   */
  #maybeBeatForReads(now: number): void {
    const wanted = this.#reads.firstRound;
    const { newest, answered } = this.#rounds;
    if (wanted !== undefined && wanted > newest && answered === newest) this.#beat(now);
  }

  /**
   * Asks the chosen successor to become the leader, as soon as it has nearly all log entries. From
   * then on, this leader no longer answers reads without asking the others.
   */
  #continueTransfer(now: number): void {
    const transfer = this.#transfer;
    if (transfer === undefined) return;
    const { limits, learner, outputs } = this.#core;
    if (now - transfer.since >= limits.electionMs) {
      this.#transfer = undefined;
      outputs.log('warn', 'transfer-failed', { to: transfer.to, isSent: transfer.isSent });
      return;
    }
    const progress = this.#proposer.member(transfer.to);
    if (transfer.isSent || progress?.isUp !== true || this.#stage.kind !== 'leading') return;
    if (progress.match < learner.chosenSlot - HEIR_LAG_SLOTS) return;
    transfer.isSent = true;
    this.#rounds.giveUpLease();
    this.#beat(now);
    outputs.send(transfer.to, { kind: 'take-over', ballot: this.ballot });
  }
}

const full = (): OxbowError =>
  new OxbowError('log-full', 'Too many proposals are not committed yet: wait for `chosen`, then try again.');

const notReady = (to: MemberId): OxbowError => new OxbowError(
  'node-not-ready',
  `Cannot hand over to ${to} as its data is not complete yet: it checks it after a crash, or ` +
    'copies that of another member. Name another one, or try again later.',
);

const tooLarge = (bytes: number, bytesMax: number): OxbowError => new OxbowError(
  'payload-too-large', `A payload has ${bytes} bytes, ${bytesMax} are allowed: propose smaller ones.`,
);
