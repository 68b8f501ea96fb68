/**
 * Finds other replicas to connect with. An *introducer* knows both sides: the server, or a replica
 * that is connected with both. It names who is present, and passes on how to connect.
 *
 * The replicas of a space stand in a ring, in the order of their ids. Each one connects with the
 * replicas before and after it. So all of them are connected, directly or through others, as soon
 * as they know the same ones. A third link goes to a *finger*, a member far away on the ring
 * (Chord). Without a server each replica adds some at random. So updates spread faster, and the
 * group does not fall apart when some devices leave.
 *
 * A silent link does not count. Its replica is called again through any introducer that still
 * hears it. This restarts ICE on a new connection, which also works after a reload and in Node.
 *
 * A link by hand may be the only one between two parts of a group, each with a ring of its own. Its
 * ends then look up their own ids in the other ring, link by link (`#stepsIn`). There the members
 * of both parts find nearer neighbours, until the two rings are one.
 *
 * A replica with a fixed address needs no introducer. When the server is lost, all others connect
 * with it. Then it introduces them to each other, also those that have just started.
 */
import { backoffMs } from '../../../protocol/data/backoff.js';
import type { Present, ReplicaId, Signal, SpaceId } from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import type { LinkId, Token } from '../../../replica/primitives/outputs.js';

export interface MeetingOutputs {
  /**
   * Prepares a connection, and describes it in a text. `offer`: the text of the other side, if that
   * has begun. Answer: `described`.
   */
  describe(meeting: Token, offer: string | undefined): void;
  /** The other side has answered. The connection opens soon. */
  accept(meeting: Token, answer: string): void;
  /** Connects with a replica at a fixed address. Answer: `described` if that is not possible. */
  dial(meeting: Token, address: string): void;
  /** The connection did not open in time, or the other side has begun one, too. */
  abandon(meeting: Token): void;
}

export interface MeetingsConfig {
  readonly out: MeetingOutputs;
  /** Our own replica id. */
  readonly self: () => ReplicaId;
  /** The replica ids to which a connection is open, and not silent. */
  readonly linked: () => ReadonlySet<ReplicaId>;
  /** The replica ids to which a connection is silent. */
  readonly silent: () => ReadonlySet<ReplicaId>;
  readonly isSilent: (introducer: LinkId) => boolean;
  /** Whether the replica is still a member of the space, as far as we know. */
  readonly isMember: (space: SpaceId, replica: ReplicaId) => boolean;
  readonly say: (introducer: LinkId, message: Signal) => void;
  /** The members of the space that can be reached without an introduction. */
  readonly addresses: (space: SpaceId) => ReadonlyMap<ReplicaId, string>;
  readonly linksMax: number;
  /** True while this replica needs a link to the primary of its group. */
  readonly needsPrimary?: () => boolean;
  readonly nextNumber: () => Token;
  /** From 0 to 1. */
  readonly random: () => number;
}

/** A connection that is not open yet. */
interface Meeting {
  readonly number: Token;
  readonly with: ReplicaId;
  readonly space: SpaceId;
  /** Undefined: the replica has a fixed address. */
  readonly introducer: LinkId | undefined;
  /** We have described the connection first. */
  readonly isOurs: boolean;
  /** The replica is the next guide of a lookup. */
  readonly isStep?: boolean;
  /** Both sides have the descriptions, so the introducer is no longer needed. */
  isAnswered?: boolean;
  readonly endsMs: number;
}

/** A linked replica that may know members of another ring. */
interface Guide {
  readonly replica: ReplicaId;
  /** The spaces in which the lookup has gone on, or has ended. */
  readonly asked: Set<SpaceId>;
}

interface Missed {
  readonly times: number;
  /** When to try again. Undefined: now. */
  readonly againAtMs: number | undefined;
}

export class Meetings {
  readonly #config: MeetingsConfig;
  /** The replicas that each introducer has named. */
  readonly #named = new Map<LinkId, Map<SpaceId, Present>>();
  readonly #guides = new Map<LinkId, Guide>();
  readonly #meetings = new Map<ReplicaId, Meeting>();
  /** Something has changed since the last look for missing connections. */
  #isNews = false;
  /** Replicas with which no connection could be opened, or only a short one. */
  readonly #missed = new Map<ReplicaId, Missed>();

  constructor(config: MeetingsConfig) {
    this.#config = config;
  }

  get deadlineMs(): number {
    let next = Infinity;
    for (const { endsMs } of this.#meetings.values()) next = Math.min(next, endsMs);
    for (const { againAtMs = Infinity } of this.#missed.values()) next = Math.min(next, againAtMs);
    return next;
  }

  named(introducer: LinkId, present: Present): void {
    const named = this.#named.get(introducer) ?? new Map<SpaceId, Present>();
    this.#named.set(introducer, named.set(present.space, present));
    this.#isNews = true;
    if (this.#guides.get(introducer)?.asked.has(present.space) !== false) return;
    // Earlier attempts may have failed only because the group was split.
    for (const replica of present.replicas) this.#missed.delete(replica);
  }

  introducerGone(introducer: LinkId): void {
    this.#named.delete(introducer);
    this.#guides.delete(introducer);
    this.#isNews = true;
  }

  /** A link has fallen silent, or is back. */
  lookAgain(): void {
    this.#isNews = true;
  }

  /** Returns true once after something has changed that may make new connections necessary. */
  takeNews(): boolean {
    const isNews = this.#isNews;
    this.#isNews = false;
    return isNews;
  }

  /** Gives up connections that have not opened in time. */
  tick(now: number): void {
    if (now < this.deadlineMs) return;
    this.#isNews = true;
    for (const meeting of this.#meetings.values()) {
      if (meeting.endsMs <= now) this.#miss(meeting, now);
    }
    for (const [replica, { times, againAtMs = Infinity }] of this.#missed) {
      if (againAtMs <= now) this.#missed.set(replica, { times, againAtMs: undefined });
    }
  }

  /** Begins the connections that are missing in this space. */
  seek(space: SpaceId, isAlone: boolean, now: number): void {
    for (const meeting of this.#meetings.values()) {
      const { introducer, isOurs, isAnswered } = meeting;
      if (introducer === undefined || !isOurs || isAnswered === true) continue;
      if (!this.#named.has(introducer) || this.#config.isSilent(introducer)) this.#abandon(meeting);
    }
    if (isAlone) this.#dial(space, now);
    const self = this.#config.self();
    const introducers = this.#introducersIn(space);
    const [linked, silent] = [this.#config.linked(), this.#config.silent()];
    const isMet = (replica: ReplicaId): boolean =>
      linked.has(replica) || this.#meetings.has(replica);
    const others = [...introducers.keys()].sort();
    const after = others.findIndex((replica) => replica > self);
    const next = others[Math.max(0, after)];
    const previous = others.at(after < 0 ? -1 : after - 1);
    const near = [next, previous].filter((one) => one !== undefined);
    const steps = isAlone ? this.#stepsIn(space, others) : [];
    const lost = others.filter((replica) => silent.has(replica));
    const primary = this.#config.needsPrimary?.() === true
      ? [...this.#named.values()].flatMap((of) => of.get(space)?.primary ?? []) : [];
    const wanted = new Set([...primary, ...steps, ...near, ...lost].filter((one) => !isMet(one)));
    const fingers = [...this.#named.values()].flatMap((of) => of.get(space)?.fingers ?? []);
    const count = isAlone ? limits.peerLinksAlone : limits.peerLinksReady;
    for (let met = linked.size + this.#meetings.size + wanted.size; met < count; met++) {
      const strangers = others.filter((replica) => !isMet(replica) && !wanted.has(replica));
      // Only a server names fingers.
      const far = strangers.filter((replica) => fingers.includes(replica));
      const among = far.length > 0 ? far : strangers;
      const drawn = among[Math.floor(this.#config.random() * among.length)];
      if (drawn !== undefined) wanted.add(drawn);
    }
    for (const replica of wanted) {
      const ways = introducers.get(replica) ?? [];
      // Each attempt takes another introducer, because the last one may have passed nothing on.
      const introducer = ways[(this.#missed.get(replica)?.times ?? 0) % ways.length];
      if (introducer === undefined || !this.#hasRoom) continue;
      const isStep = steps.includes(replica);
      this.#begin({ with: replica, space, introducer, isOurs: true, isStep }, undefined, now);
    }
  }

  /** The members that can be called now, each with its introducers, the newest one first. */
  #introducersIn(space: SpaceId): ReadonlyMap<ReplicaId, readonly LinkId[]> {
    const { isMember, isSilent } = this.#config;
    const self = this.#config.self();
    const introducers = new Map<ReplicaId, readonly LinkId[]>();
    for (const [introducer, named] of this.#named) {
      const present = named.get(space);
      if (present === undefined || isSilent(introducer)) continue;
      for (const replica of new Set([...present.replicas, ...present.fingers ?? []])) {
        if (replica === self || this.#mustWait(replica) || !isMember(space, replica)) continue;
        introducers.set(replica, [introducer, ...introducers.get(replica) ?? []]);
      }
    }
    return introducers;
  }

  /**
   * The next guides: of the members that a guide names between its id and ours, the nearest one to
   * us. Without such a member the guide is our neighbour in its ring. `others`: in their order.
   */
  #stepsIn(space: SpaceId, others: readonly ReplicaId[]): readonly ReplicaId[] {
    const self = this.#config.self();
    return [...this.#guides].flatMap(([link, { replica: guide, asked }]) => {
      const named = this.#named.get(link)?.get(space)?.replicas;
      if (named === undefined || asked.has(space)) return [];
      asked.add(space);
      const between = others.filter((one) => named.includes(one) && (one > self) === (one < guide));
      return between.at(guide > self ? 0 : -1) ?? [];
    });
  }

  /** Connects with the replicas at fixed addresses. */
  #dial(space: SpaceId, now: number): void {
    const { addresses, isMember, linked, out } = this.#config;
    for (const [replica, address] of addresses(space)) {
      const isMet = linked().has(replica) || this.#meetings.has(replica);
      if (isMet || this.#mustWait(replica) || !isMember(space, replica) || !this.#hasRoom) continue;
      const meeting = { with: replica, space, introducer: undefined, isOurs: true };
      out.dial(this.#meet(meeting, now), address);
    }
  }

  /** True if one of these replicas did not answer when we tried it last. */
  hasMissed(replicas: Iterable<ReplicaId>): boolean {
    return [...replicas].some((replica) => this.#missed.has(replica));
  }

  #mustWait(replica: ReplicaId): boolean {
    return this.#missed.get(replica)?.againAtMs !== undefined;
  }

  /** Another replica describes a connection, or answers our description. */
  onSignal(introducer: LinkId, { space, from, to, text }: Signal, now: number): void {
    if (!this.#config.isMember(space, from)) return;
    const known = this.#meetings.get(from);
    if (text.startsWith(ANSWER)) {
      if (known?.isOurs !== true) return;
      known.isAnswered = true;
      return this.#config.out.accept(known.number, text);
    }
    // If both sides have begun, the lower id goes on with its own description. A call to a fixed
    // address always yields, because that address may be outdated.
    if (known?.isOurs === true && known.introducer !== undefined && to < from) return;
    // We may have a connection with that replica. It would not ask if its end were still there.
    if (known !== undefined) this.#abandon(known);
    if (this.#hasRoom) this.#begin({ with: from, space, introducer, isOurs: false }, text, now);
  }

  /** `text`: undefined if the connection could not be prepared. */
  described(number: Token, text: string | undefined, now: number): void {
    const meeting = [...this.#meetings.values()].find((one) => one.number === number);
    if (meeting === undefined) return;
    if (text === undefined) return this.#miss(meeting, now);
    const { introducer, space, with: to } = meeting;
    if (introducer === undefined) return;
    this.#config.say(introducer, { kind: 'signal', space, from: this.#config.self(), to, text });
  }

  /** The replica has shown a certificate. `link`: set if that is its first one on this link. */
  met(replica: ReplicaId, link?: LinkId): void {
    this.#isNews = true;
    const meeting = this.#meetings.get(replica);
    const isGuide = meeting === undefined || meeting.isStep === true;
    if (isGuide && link !== undefined) this.#guides.set(link, { replica, asked: new Set() });
    this.#meetings.delete(replica);
  }

  /**
   * The connection with that replica has ended. If it was short, the other side may have refused
   * us, and would do so each time. So the pause grows as if the connection had not opened.
   */
  parted(replica: ReplicaId, lastedMs: number, now: number): void {
    if (this.#config.linked().has(replica)) return;
    if (lastedMs < limits.meetingMs) this.#pause(replica, now);
    else this.#missed.delete(replica);
  }

  /**
   * The link to that replica has fallen silent. Because it has worked until now, attempts that
   * failed earlier must not delay its replacement.
   */
  fellSilent(replica: ReplicaId): void {
    this.#missed.delete(replica);
  }

  get #hasRoom(): boolean {
    return this.#config.linked().size + this.#meetings.size < this.#config.linksMax;
  }

  #begin(of: Omit<Meeting, 'number' | 'endsMs'>, offer: string | undefined, now: number): void {
    this.#config.out.describe(this.#meet(of, now), offer);
  }

  #meet(of: Omit<Meeting, 'number' | 'endsMs'>, now: number): Token {
    const number = this.#config.nextNumber();
    this.#meetings.set(of.with, { ...of, number, endsMs: now + limits.meetingMs });
    return number;
  }

  #miss(meeting: Meeting, now: number): void {
    this.#abandon(meeting);
    this.#pause(meeting.with, now);
  }

  #pause(replica: ReplicaId, now: number): void {
    const { times } = this.#missed.get(replica) ?? { times: 0 };
    const pauseMs = backoffMs(PAUSES, times);
    this.#missed.delete(replica);
    this.#missed.set(replica, { times: times + 1, againAtMs: now + pauseMs });
    const [oldest] = this.#missed.keys();
    if (this.#missed.size > MISSED_MAX && oldest !== undefined) this.#missed.delete(oldest);
  }

  #abandon(meeting: Meeting): void {
    this.#meetings.delete(meeting.with);
    this.#config.out.abandon(meeting.number);
  }
}

/** Whom an introducer names to `replica`: as many of the others as fit, the nearest in the ring. */
export function nearestTo(replica: ReplicaId, others: readonly ReplicaId[]): readonly ReplicaId[] {
  if (others.length <= limits.presentMax) return others;
  const sorted = [...others].sort();
  const ring = [...sorted.filter((id) => id > replica), ...sorted.filter((id) => id <= replica)];
  return [...ring.slice(0, limits.presentMax / 2), ...ring.slice(-limits.presentMax / 2)];
}

const MISSED_MAX = 256;
const PAUSES = { baseMs: limits.meetAgainMsMin, maxMs: limits.meetAgainMsMax, growth: 4 };
/** How the text of an answer begins (invitation.ts). */
const ANSWER = 'a ';
