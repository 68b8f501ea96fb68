/**
 * One member of a Paxos group: the servers that keep the same replicated log. Each member stores
 * the log entries that the leader proposes. At times it also tries to become the leader, or is the
 * leader. Each input is a method of this class, and all results go to `PaxosOutputs`. The same
 * inputs always give the same outputs.
 *
 * A slot is a position in the log. It is chosen when a majority has the same value for it on disk.
 * A ballot is one attempt of a member to lead the group. "The state" means the tables on disk that
 * result from the chosen commands.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { isSameBallot } from './data/ballot.js';
import type { Ballot, MemberId } from './data/ballot.js';
import { findMember, isVoter } from './data/configuration.js';
import type { Configuration, Membership } from './data/configuration.js';
import { checkPaxosLimits } from './data/limits.js';
import type { PaxosLimits } from './data/limits.js';
import type { PaxosMessage } from './data/message.js';
import type { Leadership as Told, PaxosOutputs } from './data/outputs.js';
import type { Base } from './data/record.js';
import { CatchUp } from './following/catch-up.js';
import { Follower } from './following/follower.js';
import { Patience } from './following/patience.js';
import { Voter } from './following/voter.js';
import { PreVote } from './leading/candidacy.js';
import { Candidate } from './leading/candidate.js';
import { Leadership } from './leading/leadership.js';
import type { PaxosMember, Repeated } from './member.js';
import { Acceptor } from './slots/acceptor.js';
import type { MemberCore } from './slots/member-core.js';
import { Learner } from './slots/learner.js';
import { hasOthers, type Recovered } from './slots/recovery.js';
import { isSound } from './soundness.js';

export interface GroupMemberOptions {
  readonly self: MemberId;
  /** What `recover` has read from the disk. The member goes on using this object and changes it. */
  readonly recovered: Recovered;
  /**
   * The last slot that the tables on disk include. Chosen slots after it are reported again.
   *
   * The tables are written only after the log, so every slot up to this one is chosen. If the
   * tables were copied from another node, a `trimmed` record at the end of the log names their
   * slot. If the tables were lost, the member fetches a copy. It may vote before the copy arrives,
   * because its promises are in the log.
   */
  readonly appliedSlot: number;
  readonly limits: PaxosLimits;
  /**
   * Returns random numbers, at least 0 and below 1. Tests pass a generator with a seed, so that
   * they can repeat a run.
   */
  readonly random: () => number;
  readonly outputs: PaxosOutputs;
  /** The time of the monotonic clock in milliseconds. */
  readonly now: number;
}

type Role =
  | { readonly kind: 'following'; readonly leader: MemberId | undefined }
  | { readonly kind: 'asking'; readonly vote: PreVote }
  | { readonly kind: 'preparing'; readonly candidate: Candidate }
  | { readonly kind: 'leading'; readonly leadership: Leadership };

type Said<Kind extends PaxosMessage['kind']> = PaxosMessage & { readonly kind: Kind };

export class GroupMember implements PaxosMember {
  readonly #core: MemberCore;
  readonly #patience: Patience;
  readonly #catchUp: CatchUp;
  readonly #voter: Voter;
  readonly #follower: Follower;
  readonly #recovered: Recovered;
  readonly #appliedAtStart: number;
  #role: Role = { kind: 'following', leader: undefined };
  #told: Told = { kind: 'following', leader: undefined };
  #isStarted = false;
  #isRemoved = false;
  #mayLead = true;
  /** True if some list of members has included this member. Only then can it have been removed. */
  #wasMember: boolean;
  #highestRound: number;
  #tickedAt: number;
  #knockedAt: number;
  #savedChosenSlot: number;

  /**
   * Does not call any outputs. The first output comes with the first input. Errors:
   * `state-behind-log`, `log-behind-state`.
   */
  constructor(options: GroupMemberOptions) {
    const { self, recovered, appliedSlot, limits, outputs, random, now } = options;
    checkPaxosLimits(limits);
    const lacksState = appliedSlot < recovered.base.slot;
    if (lacksState && !hasOthers(recovered)) throw stateBehindLog(appliedSlot, recovered.base.slot);
    if (appliedSlot > recovered.log.end) throw logBehindState(recovered.log.end, appliedSlot);
    const acceptor = new Acceptor(recovered.log, recovered.promised, outputs);
    const learner = new Learner({
      self, acceptor, base: recovered.base, appliedSlot, lacksState, limits, outputs,
      tagOf: (slot, entry) =>
        this.#role.kind === 'leading' ? this.#role.leadership.passed(slot, entry) : undefined,
      configured: (configuration) => this.#configured(configuration),
    });
    this.#core = { self, limits, outputs, acceptor, learner };
    this.#catchUp = new CatchUp(this.#core);
    this.#patience = new Patience(limits, random, {
      now, mayHaveGranted: recovered.promised !== undefined,
    });
    this.#voter = new Voter({
      core: this.#core, patience: this.#patience, catchUp: this.#catchUp,
    });
    this.#follower = new Follower(this.#core, this.#catchUp);
    this.#recovered = recovered;
    this.#appliedAtStart = appliedSlot;
    this.#wasMember = findMember(recovered.base.configuration, self) !== undefined;
    this.#highestRound = recovered.promised?.round ?? 0;
    this.#tickedAt = now;
    this.#knockedAt = now;
    this.#savedChosenSlot = recovered.chosenUpTo;
  }

  get leadership(): Told {
    return this.#told;
  }

  get configuration(): Configuration {
    return this.#core.learner.configuration;
  }

  get chosenSlot(): number {
    return this.#core.learner.toldSlot;
  }

  get lastSlot(): number {
    return this.#core.acceptor.log.end;
  }

  get lacksState(): boolean {
    return this.#core.learner.lacksState;
  }

  get inFlightBytes(): number {
    return this.#role.kind === 'leading' ? this.#role.leadership.inFlightBytes : 0;
  }

  lagOf(member: MemberId): number | undefined {
    return this.#role.kind === 'leading' ? this.#role.leadership.lagOf(member) : undefined;
  }

  baseAt(slot: number): Base | undefined {
    return this.#core.learner.baseAt(slot);
  }

  mayLead(isAllowed: boolean): void {
    this.#mayLead = isAllowed;
  }

  tick(now: number): void {
    if (!this.#begin(now)) return;
    const { heartbeatMs, tickMs } = this.#core.limits;
    const passedMs = now - this.#tickedAt;
    // If this process was paused, it could not hear the others. So the pause must not count as
    // their silence.
    const stalledMs = passedMs > heartbeatMs ? passedMs - tickMs : 0;
    this.#tickedAt = now;
    this.#patience.stalled(stalledMs, now);
    this.#saveChosenSlot();
    const role = this.#role;
    switch (role.kind) {
      case 'following': return this.#tickFollower(now);
      case 'asking':
        if (now - role.vote.startedAt >= this.#core.limits.electionCutMs) this.#giveUp(now);
        return;
      case 'preparing':
        if (role.candidate.tick(now)) this.#maybeLead(role.candidate, now);
        else this.#giveUp(now);
        return;
      case 'leading':
        if (role.leadership.tick(now, stalledMs)) return;
        this.#core.outputs.log('warn', 'quorum-lost', { ballot: role.leadership.ballot });
        this.#giveUp(now);
    }
  }

  receive(from: MemberId, message: PaxosMessage, now: number): void {
    if (!this.#begin(now)) return;
    const { self, limits, outputs, learner: { chosenSlot } } = this.#core;
    if (!isSound(message, { from, self, limits, chosenSlot })) {
      outputs.log('warn', 'unsound-message', { from, kind: message.kind });
      return;
    }
    switch (message.kind) {
      case 'accept':
        if (this.#hear(from, message, now)) this.#follower.accept(from, message, now);
        return;
      case 'accepted': return this.#onAccepted(from, message, now);
      case 'heartbeat':
        if (!this.#hear(from, message, now)) return;
        return this.#follower.heartbeat(from, message, { now, canLead: this.#canLead });
      case 'heard': return this.#onHeard(from, message, now);
      case 'pre-prepare':
        return this.#voter.onPrePrepare(from, message, { led: this.#led, now });
      case 'pre-promise': return this.#onPrePromise(from, message, now);
      case 'prepare': return this.#onPrepare(from, message, now);
      case 'promise': return this.#onPromise(from, message, now);
      case 'refused': return this.#onRefused(from, message, now);
      case 'learn': return this.#onLearn(from, message, now);
      case 'chosen': return this.#onChosen(from, message, now);
      case 'trimmed': return this.#onTrimmed(from, message, now);
      case 'take-over': return this.#onTakeOver(from, message, now);
      case 'removed': return this.#onRemoved(message);
    }
  }

  linked(member: MemberId, isUp: boolean, now: number): void {
    if (!this.#begin(now)) return;
    this.#catchUp.linked(member, isUp);
    const role = this.#role;
    if (role.kind === 'leading') role.leadership.linked(member, isUp, now);
    if (isUp && this.#isFirstOfNew) this.#ask(now);
    if (role.kind !== 'following') return;
    if (role.leader === member) this.#patience.linked(isUp);
    else if (role.leader === undefined && isUp) this.#patience.hope();
  }

  busy(member: MemberId, now: number): void {
    if (!this.#begin(now)) return;
    const role = this.#role;
    if (role.kind === 'leading') role.leadership.busy(member);
    else if (role.kind === 'following' && role.leader === member) this.#patience.excuse(now);
  }

  slept(): void {
    if (this.#role.kind === 'leading') this.#role.leadership.slept();
  }

  propose(payload: Uint8Array, tag: number, now: number): void {
    this.#mustLead('propose').propose(payload, tag, now);
  }

  read(tag: number, now: number, byQuorum = false): void {
    this.#mustLead('answer a read').read(tag, now, byQuorum);
  }

  change(next: Membership, now: number): void {
    this.#mustLead('change the members').change(next, now);
  }

  transfer(to: MemberId | undefined, now: number): void {
    this.#mustLead('hand over').transfer(to, now);
  }

  applied(slot: number, now: number): void {
    if (!this.#begin(now)) return;
    this.#core.learner.applied(slot, now);
  }

  forget(now: number): void {
    if (this.#begin(now)) this.#core.learner.forget(now);
  }

  repeat(slot: number, bytesMax: number): Repeated | undefined {
    const { acceptor, learner } = this.#core;
    if (learner.keepsApplied) return undefined;
    const { records, next } = acceptor.repeat(slot, bytesMax);
    // This member has the values of all chosen slots, and has returned them by now. So the record
    // that says which slots are chosen may follow them.
    if (next === undefined) records.push({ kind: 'chosen', upTo: learner.chosenSlot });
    return { records, next };
  }

  hold(slot: number, now: number): void {
    this.#core.learner.hold(`state at ${slot}`, slot, now);
  }

  installed(base: Base | undefined, now: number): void {
    if (!this.#begin(now)) return;
    if (base !== undefined && this.#role.kind !== 'following') this.#follow(undefined);
    this.#catchUp.installed(base, now);
    if (base === undefined) return;
    this.#answerLeader();
  }

  /**
   * Returns false if this member was removed from the group and must do nothing more. At the first
   * input, it also reports the chosen slots that the tables on disk do not include yet.
   */
  #begin(now: number): boolean {
    if (this.#isStarted) return !this.#isRemoved;
    this.#isStarted = true;
    const { learner } = this.#core;
    this.#core.outputs.configured(learner.configuration);
    // The log may record late that a slot is chosen, so the tables on disk may include later slots
    // than the log says. These are chosen, too.
    learner.choose(Math.max(this.#recovered.chosenUpTo, this.#appliedAtStart));
    learner.applied(this.#appliedAtStart, now);
    return true;
  }

  // Roles

  #follow(leader: MemberId | undefined): void {
    const former = this.#role;
    this.#role = { kind: 'following', leader };
    if (former.kind === 'leading') former.leadership.end();
    if (this.#told.kind === 'following' && this.#told.leader === leader) return;
    this.#told = { kind: 'following', leader };
    this.#core.outputs.leadership(this.#told);
  }

  /** Called when the attempt to lead has failed, or when the leadership has ended. */
  #giveUp(now: number): void {
    this.#follow(undefined);
    this.#patience.restart(now, true);
  }

  #tickFollower(now: number): void {
    const { self, learner, limits } = this.#core;
    if (this.#wasMember && findMember(learner.configuration, self) === undefined) {
      if (now - this.#knockedAt >= limits.electionMs) this.#knock(now);
      return;
    }
    if (!this.#canStand) {
      // This member cannot become the leader. But if its leader is gone, it must no longer send
      // clients there.
      if (this.#patience.isOver(now)) this.#follow(undefined);
      return;
    }
    if (this.#isAlone) this.#prepare(this.#nextBallot(), false, now);
    else if (this.#patience.isOver(now)) this.#ask(now);
  }

  /**
   * Asks the other members whether this member was removed. It does so when the newest list of
   * members that it knows does not contain it; only the members on that list can confirm this.
   */
  #knock(now: number): void {
    this.#knockedAt = now;
    const { learner, outputs } = this.#core;
    for (const { id } of learner.configuration.voters) {
      outputs.send(id, { kind: 'learn', fromSlot: learner.chosenSlot + 1 });
    }
  }

  #ask(now: number): void {
    const vote = new PreVote(this.#nextBallot(), now);
    this.#follow(undefined);
    this.#role = { kind: 'asking', vote };
    const { outputs, learner: { chosenSlot } } = this.#core;
    for (const id of this.#otherVoters()) {
      outputs.send(id, { kind: 'pre-prepare', ballot: vote.ballot, fromSlot: chosenSlot + 1 });
    }
  }

  #prepare(ballot: Ballot, isHandover: boolean, now: number): void {
    this.#follow(undefined);
    this.#note(ballot);
    const candidate = new Candidate(this.#core, { ballot, isHandover, now });
    this.#role = { kind: 'preparing', candidate };
    candidate.start();
  }

  #maybeLead(candidate: Candidate, now: number): void {
    const { learner, self } = this.#core;
    if (!isVoter(learner.configuration, self)) return this.#giveUp(now);
    const plan = candidate.plan();
    if (plan.kind === 'behind') this.#catchUp.want(plan.member, now);
    if (plan.kind !== 'ready') return;
    const leadership = new Leadership(this.#core, {
      ballot: candidate.ballot,
      now,
      events: {
        leading: () => this.#tellLeading(candidate.ballot),
        behind: (member, at) => this.#catchUp.want(member, at),
        left: () => this.#follow(undefined),
      },
    });
    this.#role = { kind: 'leading', leadership };
    leadership.start(candidate.phase1, plan.values, now);
  }

  #tellLeading(ballot: Ballot): void {
    if (this.#told.kind === 'leading') return;
    this.#told = { kind: 'leading', ballot };
    this.#core.outputs.leadership(this.#told);
  }

  // Phase 1

  #onPrepare(from: MemberId, message: Said<'prepare'>, now: number): void {
    if (!this.#voter.onPrepare(from, message, { led: this.#led, now })) return;
    this.#note(message.ballot);
    this.#follow(undefined);
    this.#patience.restart(now, false);
  }

  #onPrePromise(from: MemberId, message: Said<'pre-promise'>, now: number): void {
    if (message.promised !== undefined) this.#note(message.promised);
    const role = this.#role;
    if (role.kind !== 'asking' || !isSameBallot(role.vote.ballot, message.ballot)) return;
    const { configuration } = this.#core.learner;
    role.vote.answer(from, message.isGranted);
    if (role.vote.isWon(configuration)) this.#prepare(this.#nextBallot(), false, now);
    else if (role.vote.isLost(configuration)) this.#giveUp(now);
  }

  #onPromise(from: MemberId, message: Said<'promise'>, now: number): void {
    const role = this.#role;
    if (role.kind === 'leading' && isSameBallot(role.leadership.ballot, message.ballot)) {
      role.leadership.onPromise(from, message, now);
    }
    if (role.kind !== 'preparing' || !isSameBallot(role.candidate.ballot, message.ballot)) return;
    role.candidate.phase1.onPromise(from, message);
    this.#maybeLead(role.candidate, now);
  }

  #onRefused(from: MemberId, { ballot, promised }: Said<'refused'>, now: number): void {
    if (findMember(this.#core.learner.configuration, from) === undefined) return;
    this.#note(promised);
    const own = this.#role.kind === 'preparing' ? this.#role.candidate.ballot : this.#led;
    if (own !== undefined && isSameBallot(own, ballot)) this.#giveUp(now);
  }

  // Phase 2

  /** Returns true if this member accepts the sender as its leader. It then follows the sender. */
  #hear(from: MemberId, { ballot, chosenUpTo }: Said<'accept' | 'heartbeat'>, now: number): boolean {
    const { acceptor, learner: { configuration } } = this.#core;
    if (acceptor.refuses(ballot)) {
      this.#voter.refuse(from, ballot);
      return false;
    }
    if (!isVoter(configuration, from) && chosenUpTo < configuration.fromSlot) {
      this.#voter.maybeSayRemoved(from);
      return false;
    }
    if (this.#role.kind !== 'following' || this.#role.leader !== from) this.#follow(from);
    this.#note(ballot);
    acceptor.promise(ballot);
    this.#patience.heard(acceptor.promised ?? ballot, now);
    return true;
  }

  #answerLeader(): void {
    if (this.#role.kind !== 'following' || this.#role.leader === undefined) return;
    this.#follower.answer(this.#role.leader);
  }

  #onAccepted(from: MemberId, { ballot, upTo }: Said<'accepted'>, now: number): void {
    const role = this.#role;
    if (role.kind !== 'leading' || !isSameBallot(role.leadership.ballot, ballot)) return;
    role.leadership.onAccepted(from, upTo, now);
  }

  #onHeard(from: MemberId, message: Said<'heard'>, now: number): void {
    const role = this.#role;
    if (role.kind !== 'leading' || !isSameBallot(role.leadership.ballot, message.ballot)) return;
    role.leadership.onHeard(from, message, now);
  }

  // Catching up

  #onLearn(from: MemberId, { fromSlot }: Said<'learn'>, now: number): void {
    const { learner: { configuration, chosenSlot }, acceptor: { log } } = this.#core;
    if (fromSlot > chosenSlot + 1) this.#catchUp.want(from, now);
    const knowsOfStop = fromSlot >= configuration.fromSlot;
    if ((knowsOfStop || fromSlot <= log.base) && this.#voter.maybeSayRemoved(from)) return;
    this.#catchUp.answer(from, fromSlot, now);
  }

  #onChosen(from: MemberId, message: Said<'chosen'>, now: number): void {
    const role = this.#role;
    // A leader that proposes values learns from the answers of its followers which slots are
    // chosen. So it ignores this message.
    if (role.kind === 'leading' && !role.leadership.isPreparing) return;
    const { learner } = this.#core;
    const before = learner.chosenSlot;
    this.#catchUp.onChosen(from, message, now);
    if (learner.chosenSlot === before) return;
    if (role.kind === 'leading') role.leadership.moved(now);
    if (role.kind === 'preparing') {
      role.candidate.cameNearer(now);
      this.#maybeLead(role.candidate, now);
    }
    this.#answerLeader();
  }

  #onTrimmed(from: MemberId, { upTo }: Said<'trimmed'>, now: number): void {
    if (this.#role.kind === 'asking') this.#core.learner.chooseUnanimous(upTo);
    this.#catchUp.onTrimmed(from, upTo, now);
  }

  // Membership and hand-over

  #configured(configuration: Configuration): void {
    if (findMember(configuration, this.#core.self) !== undefined) this.#wasMember = true;
    this.#core.outputs.configured(configuration);
  }

  #onTakeOver(from: MemberId, { ballot }: Said<'take-over'>, now: number): void {
    const { acceptor: { promised }, self } = this.#core;
    if (this.#role.kind !== 'following' || this.#role.leader !== from) return;
    if (promised === undefined || !isSameBallot(promised, ballot)) return;
    if (!this.#canStand) return;
    this.#prepare({ round: ballot.round + 1, member: self }, true, now);
  }

  #onRemoved({ configurationNumber }: Said<'removed'>): void {
    const { learner: { configuration }, self, outputs } = this.#core;
    if (!this.#wasMember || configurationNumber < configuration.number) return;
    const isIn = findMember(configuration, self) !== undefined;
    if (configurationNumber === configuration.number && isIn) return;
    this.#follow(undefined);
    this.#isRemoved = true;
    outputs.removed();
  }

  // What this member is and can do

  /** A leader needs complete tables. */
  get #canLead(): boolean {
    const { learner } = this.#core;
    return this.#mayLead && !learner.lacksState && !learner.isWaitingForState;
  }

  get #canStand(): boolean {
    const { learner, self } = this.#core;
    return this.#canLead && isVoter(learner.configuration, self);
  }

  /**
   * True if the group seems to be new, and this member is the first on its list. This member then
   * tries to lead without waiting. The others wait as usual, so usually nobody competes with it.
   */
  get #isFirstOfNew(): boolean {
    const { acceptor: { promised }, learner: { configuration }, self } = this.#core;
    const isNew = promised === undefined && configuration.number === 0;
    return isNew && configuration.voters[0]?.id === self && this.#canStand;
  }

  get #isAlone(): boolean {
    const { voters } = this.#core.learner.configuration;
    return voters.length === 1 && voters[0]?.id === this.#core.self;
  }

  /**
   * The ballot of this member if it is the leader, even while it still completes the proposals of
   * earlier leaders.
   */
  get #led(): Ballot | undefined {
    return this.#role.kind === 'leading' ? this.#role.leadership.ballot : undefined;
  }

  *#otherVoters(): Generator<MemberId> {
    for (const { id } of this.#core.learner.configuration.voters) {
      if (id !== this.#core.self) yield id;
    }
  }

  #note({ round }: Ballot): void {
    if (round > this.#highestRound) this.#highestRound = round;
  }

  #nextBallot(): Ballot {
    return { round: this.#highestRound + 1, member: this.#core.self };
  }

  #saveChosenSlot(): void {
    const { learner: { chosenSlot }, outputs } = this.#core;
    if (chosenSlot === this.#savedChosenSlot) return;
    this.#savedChosenSlot = chosenSlot;
    outputs.persist({ kind: 'chosen', upTo: chosenSlot });
  }

  #mustLead(act: string): Leadership {
    if (this.#told.kind === 'leading' && this.#role.kind === 'leading') return this.#role.leadership;
    throw new OxbowError('not-leader', `Cannot ${act} as this member does not lead: ask the leader.`);
  }
}

const stateBehindLog = (appliedSlot: number, base: number): OxbowError => new OxbowError(
  'state-behind-log',
  `The state stands at slot ${appliedSlot}, and the log begins after slot ${base}: ` +
    'put the state back, or restore a backup.',
);

const logBehindState = (end: number, appliedSlot: number): OxbowError => new OxbowError(
  'log-behind-state',
  `The log ends at slot ${end}, and the state stands at slot ${appliedSlot}: log files were lost. ` +
    'Put them back, or let the cluster refill this node.',
);
