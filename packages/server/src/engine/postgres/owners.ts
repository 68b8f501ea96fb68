/**
 * Decides which partitions a term owns. Once a second it reads who is there and who owns what, and
 * then takes one step: it takes over from a dead node, releases partitions, or takes free ones.
 *
 * A wrong guess that a node is dead costs only time: its fence is deleted first, so it can write
 * nothing more. A node serves a partition only between its own `take` and `release`.
 */
import { HEARTBEAT_MS, type TermEnd } from './batches.js';
import type { Calls } from './calls.js';
import type { DatabaseTime } from './database-time.js';
import type { Database, Look, Tenure, TermId } from './database.js';
import { DEAD_MS, isOutdated } from './outdated-members.js';
import { prevails, servingTerms, shareOf, type Share } from './shares.js';

export interface OwnersParts {
  readonly database: Database;
  readonly calls: Calls;
  readonly time: DatabaseTime;
  readonly monotonicMs: () => number;
  readonly term: TermId;
  /** Closes the spaces that the term no longer serves. Calls `then` after their last batch. */
  readonly closeSpaces: (then: () => void) => void;
  /** `members` or `ownerOf` may have changed. */
  readonly looked: () => void;
  /** This node has changed the owners, so the others should look. */
  readonly changed: () => void;
  readonly ended: (why: TermEnd) => void;
  /** The first step is done. */
  readonly settled: () => void;
  readonly takesOver: (dead: KnownMember) => void;
  /** Whether clients can be forwarded to this node, directly or through a relay. */
  readonly isLinked: (node: string) => boolean;
  /** Called once when a node that is alive has had no link for too long. */
  readonly cannotReach: (member: KnownMember) => void;
  /** How often others have lately taken over from this node, although it was alive. */
  readonly timesTakenOver: () => number;
}

export type KnownMember = Look['members'][number] & {
  /** How long it has written nothing, while this node could write. */
  readonly silentMs: number;
  /** How long it has been alive without a link. Undefined: it has one, or is this term. */
  readonly unlinkedMs: number | undefined;
};

const LOOK_MS = 1_000;
/** While a node is silent or partitions move. */
const HURRIED_MS = 250;
/** The least pause between two looks, however often other nodes ask for one. */
const PAUSE_MS = 25;
/** A node that has written nothing for this long gets no more partitions. */
export const SILENT_MS = 2.5 * HEARTBEAT_MS;
/** Long enough to dial again or to find a relay, so that a short cut moves no partitions. */
const UNREACHABLE_MS = 6_000;
/** The heir reads each open space again, so only some move at a time. */
const RELEASED_AT_ONCE = 64;

const isUnreachable = (member: KnownMember | undefined): boolean =>
  (member?.unlinkedMs ?? 0) >= UNREACHABLE_MS;

export class Owners {
  readonly #parts: OwnersParts;
  /** The turn of each partition that the term serves. */
  readonly #turns = new Map<number, number>();
  /** Partitions that the term still owns and no longer serves. */
  #leaving: { readonly tenures: readonly Tenure[]; areClosed: boolean } | undefined;
  #members: readonly KnownMember[] = [];
  #owners: readonly (TermId | undefined)[] = [];
  #lookedMs = 0;
  /** Undefined while a round is under way. */
  #cancelPause: (() => void) | undefined;
  #isAsked = false;
  #isCutOff = false;
  #isStopped = false;

  constructor(parts: OwnersParts) {
    this.#parts = parts;
  }

  get members(): readonly KnownMember[] {
    return this.#members;
  }

  /** How many partitions there are. 0 before the first look. */
  get partitions(): number {
    return this.#owners.length;
  }

  /** True if this term leaves all partitions to nodes that it cannot reach. */
  get isCutOff(): boolean {
    return this.#isCutOff;
  }

  serves(partition: number): boolean {
    return this.#turns.has(partition);
  }

  /** As far as this node knows. A partition that it no longer serves is its own until released. */
  ownerOf(partition: number): TermId | undefined {
    return this.serves(partition) ? this.#parts.term : this.#owners[partition];
  }

  start(): void {
    this.#round();
  }

  /** From now on, the term takes and releases nothing. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelPause?.();
  }

  /** Call this when a node has written nothing because it is in a long turn. */
  busy(node: string): void {
    this.#members = this.#members.map((member) =>
      (member.node === node ? { ...member, silentMs: 0 } : member));
  }

  lookSoon(): void {
    if (this.#isAsked) return;
    this.#isAsked = true;
    if (this.#cancelPause !== undefined) this.#pause(PAUSE_MS);
  }

  #round(): void {
    const { database, calls, looked, settled } = this.#parts;
    this.#cancelPause = undefined;
    this.#isAsked = false;
    calls.persist<Look>((done) => database.look(done), (look) => {
      if (this.#isStopped) return;
      if (look.members.some(isOutdated)) return this.#parts.ended('nodes-outdated');
      this.#note(look);
      looked();
      const isCalm = !look.owners.includes(undefined) &&
        this.#members.every(({ silentMs }) => silentMs < SILENT_MS);
      this.#step(() => {
        if (this.#isStopped) return;
        settled();
        this.#pause(this.#isAsked ? PAUSE_MS : isCalm ? LOOK_MS : HURRIED_MS);
      });
    });
  }

  #pause(delayMs: number): void {
    this.#cancelPause?.();
    if (!this.#isStopped) this.#cancelPause = this.#parts.calls.after(delayMs, () => this.#round());
  }

  /**
   * Silence counts only while this node's own batches succeed. Otherwise all nodes would take each
   * other for dead after an outage of the database.
   */
  #note({ members, owners }: Look): void {
    const { term: own, monotonicMs, isLinked, cannotReach } = this.#parts;
    const before = new Map(this.#members.map((member) => [member.term, member]));
    const passedMs = monotonicMs() - this.#lookedMs;
    const couldWrite = (before.get(own)?.silentMs ?? 0) + passedMs < SILENT_MS + LOOK_MS;
    this.#lookedMs += passedMs;
    this.#owners = owners;
    this.#members = members.map((member) => {
      const known = before.get(member.term);
      const isSilent = known?.batch === member.batch && (couldWrite || member.term === own);
      const silentMs = isSilent ? known.silentMs + passedMs : 0;
      const isCounted = known?.unlinkedMs !== undefined && couldWrite && silentMs < SILENT_MS;
      const unlinkedMs = (known?.unlinkedMs ?? 0) + (isCounted ? passedMs : 0);
      const hasLink = member.term === own || isLinked(member.node);
      return { ...member, silentMs, unlinkedMs: hasLink ? undefined : unlinkedMs };
    });
    for (const member of this.#members) {
      if (isUnreachable(member) && !isUnreachable(before.get(member.term))) cannotReach(member);
    }
  }

  #step(then: () => void): void {
    const { term: own, takesOver, timesTakenOver } = this.#parts;
    const terms = new Set(this.#members.map(({ term }) => term));
    // This term was taken over. Its next batch ends it.
    if (!terms.has(own)) return then();
    const changed = (): void => {
      this.#parts.changed();
      this.#isAsked = true;
      then();
    };
    // Two nodes that hand a slow update back and forth are never awake together, so they cannot
    // make the link that their pulses need. Waiting longer each time lets one of them finish.
    const deadMs = DEAD_MS * Math.max(1, timesTakenOver() - 1);
    const dead = this.#members.find(({ term, silentMs }) => term !== own && silentMs >= deadMs);
    if (dead !== undefined) {
      takesOver(dead);
      return this.close(dead.term, dead.batch, changed);
    }
    const gone = this.#owners.find((owner) => owner !== undefined && !terms.has(owner));
    if (gone !== undefined) return this.close(gone, 0, changed);
    if (this.#leaving?.areClosed === true) return this.#release(this.#leaving.tenures, changed);

    const { toTake, excess } = this.#decideShare();
    const wanted = [...toTake, ...this.#strays];
    if (wanted.length > 0) return this.#take(wanted, changed);
    if (excess > 0 && this.#leaving === undefined) this.#leave(Math.min(excess, RELEASED_AT_ONCE));
    then();
  }

  /** The partitions are shared only among nodes that can forward clients to each other. */
  #decideShare(): Share {
    const { term: own } = this.#parts;
    const living = this.#members.filter(({ term, batch, silentMs }) =>
      term === own || (batch > 0 && silentMs < SILENT_MS));
    const side = living.filter(({ unlinkedMs }) => unlinkedMs === undefined);
    const unlinked = living.filter(({ unlinkedMs }) => unlinkedMs !== undefined);
    const yieldsTo = (others: readonly KnownMember[]): boolean =>
      !prevails(side.map(({ term }) => term), others.map(({ term }) => term), this.#owners);
    // A new node must not look ready while it waits for its first link.
    const hasNothing = side.length === 1 && this.#turns.size === 0;
    this.#isCutOff = yieldsTo(hasNothing ? unlinked : unlinked.filter(isUnreachable));
    if (yieldsTo(unlinked)) return { toTake: [], excess: this.#isCutOff ? this.#turns.size : 0 };
    const serving = servingTerms(side, this.#owners);
    return serving.includes(own)
      ? shareOf(own, serving, this.#owners) : { toTake: [], excess: this.#turns.size };
  }

  /** Partitions that an attempt to take has got long after it seemed to have failed. */
  get #strays(): readonly number[] {
    const leaving = new Set(this.#leaving?.tenures.map(({ partition }) => partition));
    return [...this.#owners.keys()].filter((partition) =>
      this.#owners[partition] === this.#parts.term && !this.serves(partition) &&
      !leaving.has(partition));
  }

  /** Ends a term, unless it has written another batch, and frees its partitions. */
  close(term: TermId, batch: number, then: () => void): void {
    const { database, calls } = this.#parts;
    calls.persist<void>((done) => database.closeOwn(term, batch, done), () =>
      calls.persist<void>((done) => database.closeLent(term, done), () =>
        calls.persist<void>((done) => database.free(term, done), then)));
  }

  #take(partitions: readonly number[], then: () => void): void {
    const { database, calls, time, term, looked } = this.#parts;
    calls.persist<readonly (Tenure & { readonly highestUs: number })[]>(
      (done) => database.take(term, partitions, done), (taken) => {
        for (const { partition, turn, highestUs } of taken) {
          time.raise(highestUs);
          this.#turns.set(partition, turn);
        }
        looked();
        then();
      });
  }

  #leave(count: number): void {
    const tenures = [...this.#turns].slice(-count)
      .map(([partition, turn]) => ({ partition, turn }));
    const leaving = { tenures, areClosed: false };
    this.#leaving = leaving;
    for (const { partition } of tenures) this.#turns.delete(partition);
    this.#parts.closeSpaces(() => {
      leaving.areClosed = true;
      this.lookSoon();
    });
  }

  #release(tenures: readonly Tenure[], then: () => void): void {
    const { database, calls, time, term } = this.#parts;
    calls.persist<void>((done) => database.release(term, tenures, time.highestUs, done), () => {
      this.#leaving = undefined;
      then();
    });
  }
}
