/**
 * The sync of all spaces over one connection. The other side, the `peer`, is a server, another tab
 * or another device. This class knows which spaces are exchanged with it, what it has refused, and
 * how many commits it is ahead. A refusal concerns one space and is tried again after a while.
 * Other spaces go on.
 */
import { isForeign } from '../../protocol/data/ids.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { explain } from '../../protocol/data/explain.js';
import {
  OxbowError, type Ack, type Holder, type LinkExchangesConfig, type Message, type Open,
  type Opened, type ReplicaId, type SpaceFail, type SpaceId, type SpaceMessage, type Summary,
} from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import { LinkExchanges } from '../../protocol/exchange/link-exchanges.js';
import type { FlowTotals } from '../../protocol/exchange/link-flow.js';
import type { CommitSender } from '../../protocol/exchange/commit-sender.js';
import { SLICE_CHARS_MAX } from '../../protocol/exchange/slices.js';
import { GatheredCommits, merged, type Arrived } from './gathered-commits.js';
import { LinkSlices, type KeptSlices, type SliceKind } from './link-slices.js';
import { remedyFor } from './refusal.js';
import type { Loss } from './session.js';
import type { OpenSpace } from '../space/open-space.js';
import type { Stall } from '../primitives/stall.js';

/** One space that is exchanged over this connection, and what the peer has said about it. */
interface Talk {
  readonly space: OpenSpace;
  /** Why the space is not exchanged: the peer refuses it, or sends data that we cannot accept. */
  refusal: Stall | undefined;
  /**
   * True if the peer accepts no updates of ours, but still sends us data. So the refusal also
   * stands after the peer has answered `opened`.
   */
  isDeaf: boolean;
  /** True if the peer refuses the whole space for so long that no commits are expected. */
  isSilent: boolean;
  /** True if rows are expected despite the refusal, which is of updates or ends without a pause. */
  sendsRows: boolean;
  /**
   * True if updates that we have sent may be gone, so that a refusal of them is outdated when it
   * arrives. That happens when all committed rows are replaced, or imported updates get new ids.
   */
  mayBeOutdated: boolean;
  /** `Settler.droppedImports` when we last looked. */
  droppedImports: number;
  retryAtMs: number | undefined;
  /** What the peer has of the space, as it said last. */
  theirs: Summary | undefined;
  /**
   * The name of the peer's sequence of commits. A server that is restored from a backup begins a
   * new one. While nothing was committed, the peer does not name any.
   */
  history: string | undefined;
  /**
   * The highest sequence number of our own updates that the peer knew when it last said what it
   * holds.
   */
  knownSeq: number;
  /** See `servedRound`. */
  round?: number | undefined;
  /** When we last began the exchange again because no data had moved for long. */
  remindedMs: number;
}

export interface SyncLinkOwner {
  endTurnSoon(): void;
  onHealth(): void;
  report(error: OxbowError): void;
  /** The peer says that the replica id of this space's updates belongs to someone else. */
  onSpaceReplicaRefused(space: SpaceId, code: string): void;
  /** The server says that the user's right to read the space has ended. */
  onAccessEnded?(space: OpenSpace, history: string | undefined, deletedAt?: number): void;
}

/** The connection to the peer. We have opened it (session.ts), or another tab has (guest.ts). */
export interface Connection {
  readonly replica: ReplicaId;
  /** See `SenderConfig.messageChars`. */
  readonly messageChars?: number | undefined;
  /** See `QUIET`. */
  readonly isQuiet?: boolean;
  send(message: Message): void;
  cut(reason: string, now: number, how?: Loss): void;
  rest(reason: string, now: number): void;
  /** Sends a new greeting, so that the server checks the user's rights again. */
  renew?(now: number): void;
  /** See `Session`. */
  readonly leaderless?: Map<SpaceId, Stall>;
  maybeMove?(now: number, isAnyServed: boolean): boolean;
}

/**
 * Holds back the commits of an update that writes to several spaces until all of them are here
 * (commits-together.ts).
 */
export interface Together {
  /** When to call `overdue`. */
  readonly deadlineMs: number;
  add(message: SpaceMessage, chars: number, now: number): readonly Arrived[];
  overdue(now: number): readonly Arrived[];
}

/** Tells which messages of a space would be used if they were handled now. */
export type Receivers = Pick<LinkExchanges, 'isReceiving' | 'isTransferring'>;

/**
 * `csnOf`: returns the number of the last commit that is here. Undefined if no commits are expected
 * in that space.
 */
export type NewTogether = (
  csnOf: (space: SpaceId) => number | undefined, receivers: Receivers,
) => Together;

export interface SyncLinkConfig {
  readonly session: Connection;
  readonly send: (frame: string) => void;
  readonly owner: SyncLinkOwner;
  readonly now: number;
  /** Set if the app has mutations that write to several spaces. */
  readonly newTogether?: NewTogether | undefined;
  /**
   * The other side asks for a space that is not open here. Without this function the other side
   * waits until the app opens the space.
   */
  readonly wanted?: (space: SpaceId) => void;
  /** The other side has left a space. Without this function it is asked again after a while. */
  readonly left?: (space: SpaceId) => void;
  /**
   * Sends commits to the other side. Not set if that is a server, because a server has all commits
   * already.
   */
  readonly Commits?: typeof CommitSender | undefined;
  /** Default: the other side is a server, or a tab that passes on what the server says. */
  readonly role?: Role | undefined;
  /** Makes the frames of messages. Default: `encodeMessage`. */
  readonly encode?: LinkExchangesConfig['encode'];
  /** Set if the other side has agreed that long frames may travel in slices. */
  readonly keptSlices?: KeptSlices | undefined;
}

/**
 * What the other side of a connection may decide, see and change. All connections speak the same
 * protocol, and differ only in these values.
 */
export interface Role {
  /** True if we believe what the other side says about our own updates, ids and rights. */
  readonly isAuthority: boolean;
  /** The replica id under which the other side writes in the space. Undefined for a server. */
  idIn(space: OpenSpace): ReplicaId | undefined;
  /** The space as the other side may see and change it. */
  view(space: OpenSpace): Holder;
}

const AUTHORITY: Role = {
  isAuthority: true, idIn: () => undefined, view: ({ replica }) => replica,
};

const NO_RIGHT: ReadonlySet<string> = new Set(['forbidden', 'access-ended']);

/**
 * Paced spaces with a lower number are opened first. Updates may wait for older ones in other
 * spaces, so the oldest go first. The other spaces take turns from link to link.
 */
const turnOf = ({ isWaiting, wasRefused, replica, servedMs }: OpenSpace): number =>
  (isWaiting && !wasRefused ? (replica.oldestAt ?? 0) - limits.atMax : servedMs);

const droppedImportsIn = ({ replica }: OpenSpace): number => replica.insides.settler.droppedImports;

const runsIn = ({ replica }: OpenSpace): number => replica.insides.state.layers.log.reruns;

export class SyncLink {
  readonly session: Connection;
  /** When the connection was ready for use, in ms since the replica started. */
  readonly sinceMs: number;
  /** The history that the server has named with `access-ended`. */
  refusingHistory: string | undefined;
  readonly #owner: SyncLinkOwner;
  readonly #exchanges: LinkExchanges;
  readonly #talks = new Map<SpaceId, Talk>();
  /** The paced spaces that we have not asked for yet, and those whose answer is missing. */
  readonly #queued = new Map<SpaceId, OpenSpace>();
  readonly #opening = new Set<SpaceId>();
  #hasAdvanced = false;
  #beatAtMs: number;
  /** When to ask again for missing rights. */
  #renewAtMs = Infinity;
  #nowMs: number;
  readonly #role: Role;
  readonly #together: Together | undefined;
  readonly #gathered = new GatheredCommits((space) =>
    (this.#exchanges.isReceiving(space) && !this.#exchanges.isTransferring(space)
      ? this.#talks.get(space)?.space.replica.summary() : undefined));
  readonly #slices: LinkSlices | undefined;

  constructor({
    session, send, owner, now, wanted, left, newTogether, Commits, role = AUTHORITY, encode,
    keptSlices,
  }: SyncLinkConfig) {
    this.#role = role;
    this.session = session;
    this.sinceMs = now;
    this.#owner = owner;
    this.#nowMs = now;
    this.#beatAtMs = now + limits.pingIntervalMs;
    const { messageChars, isQuiet } = session;
    this.#slices = keptSlices && new LinkSlices(keptSlices, send, now);
    this.#exchanges = new LinkExchanges({
      encode, messageChars, isQuiet, acksLate: isQuiet,
      send: (frame) => {
        const slices = this.#slices?.slice(frame);
        if (slices === undefined) return send(frame);
        this.window.onSliced(SLICE_CHARS_MAX);
        for (const slice of slices) send(slice);
      },
      wanted: (space) => {
        const talk = this.#talks.get(space);
        // If the space is not open here and `wanted` does nothing, the answer follows when the app
        // opens the space. Otherwise the other side had left the space, and is back.
        if (talk === undefined) wanted?.(space);
        else this.#retry(talk);
      },
      failed: (fail) => this.#onFail(fail),
      refused: (fail) => this.#onRefused(fail),
      left: left ?? ((space) => this.#onLeft(space)),
      pumpSoon: () => owner.endTurnSoon(),
    }, Commits);
    this.#together = newTogether?.((space) => {
      const talk = this.#talks.get(space);
      // A commit waits only briefly for its parts in other spaces, so these skip the queue.
      if (talk && this.#queued.has(space)) this.#open(talk.space);
      const isSilent = talk?.isSilent === true && (talk.retryAtMs ?? 0) > this.#nowMs;
      if (talk === undefined || isSilent) return undefined;
      // A space whose rows were dropped remembers its last number, but has none of the commits.
      const { isDropped, csn } = talk.space.replica.insides.state;
      return isDropped ? 0 : Math.max(csn, this.#gathered.csnOf(space));
    }, this.#exchanges);
  }

  get replica(): ReplicaId {
    return this.session.replica;
  }

  /** How much is on its way over the link. */
  get flow(): FlowTotals {
    return this.#exchanges.flow;
  }

  /** See `LinkExchanges.window`. */
  get window(): LinkExchanges['window'] {
    return this.#exchanges.window;
  }

  /** When to call `tick`. */
  get deadlineMs(): number {
    let next = Math.min(
      this.#beatAtMs, this.#renewAtMs, this.#exchanges.wakeAtMs ?? Infinity,
      this.#together?.deadlineMs ?? Infinity, this.#gathered.deadlineMs,
    );
    for (const { retryAtMs } of this.#talks.values()) next = Math.min(next, retryAtMs ?? Infinity);
    return next;
  }

  join(space: OpenSpace, now: number, isPaced = false): void {
    if (this.#talks.has(space.space)) return;
    this.#nowMs = now;
    const forbidden = this.#role.isAuthority ? space.forbidden : undefined;
    const refusal = forbidden ?? this.session.leaderless?.get(space.space);
    this.#talks.set(space.space, {
      space, refusal, isDeaf: false, isSilent: false, sendsRows: false, mayBeOutdated: false,
      droppedImports: droppedImportsIn(space),
      retryAtMs: undefined, theirs: undefined, history: undefined, knownSeq: 0, remindedMs: now,
    });
    if (isPaced) this.#queued.set(space.space, space);
    else this.#open(space);
  }

  /**
   * The connection is lost. The handshakes of many spaces can use up a short link before any data
   * moves, so the next link then opens them a few at a time. Returns true if that link should
   * follow soon, because this one has brought commits.
   */
  end(now: number): boolean {
    this.#slices?.end();
    let isUnfinished = false;
    for (const [id, { space, refusal, retryAtMs }] of this.#talks) {
      const isRefused = retryAtMs !== undefined;
      if (isRefused || this.hasAll(id)) {
        space.servedMs = now;
        space.wasRefused = isRefused;
      }
      isUnfinished ||= !refusal && (space.isWaiting || !this.hasAll(id));
    }
    const isPaced = isUnfinished && this.#talks.size >= limits.pacedSpacesMin
      && now - this.sinceMs < limits.shortLinkMs;
    for (const { space } of this.#talks.values()) space.isPaced = isPaced;
    return isPaced && this.#hasAdvanced;
  }

  /** Tells the peer that it cannot have the space now. It may ask again after a while. */
  refuse(space: SpaceId, { code, message }: Stall): void {
    this.#exchanges.refuse(space, code, message, limits.reconnectMsMax);
  }

  leave(space: SpaceId): void {
    this.#queued.delete(space);
    this.#opening.delete(space);
    if (this.#talks.delete(space)) this.#exchanges.leave(space);
  }

  /** Asks again at once, because the reason for the peer's refusal is gone. */
  askAgain(space: SpaceId): void {
    const talk = this.#talks.get(space);
    if (talk?.retryAtMs !== undefined) this.#retry(talk);
  }

  /** The space has something new to send. */
  changed(space: SpaceId): void {
    this.#exchanges.changed(space);
    const talk = this.#talks.get(space);
    if (talk === undefined || talk.droppedImports === droppedImportsIn(talk.space)) return;
    talk.droppedImports = droppedImportsIn(talk.space);
    this.#onUpdatesGone(talk);
  }

  /** The peer may have refused exactly these updates, so it is asked again without a pause. */
  #onUpdatesGone(talk: Talk): void {
    if (talk.isDeaf) talk.retryAtMs = this.#nowMs;
    else talk.mayBeOutdated = true;
  }

  onMessage(message: SpaceMessage | Ack, chars: number, now: number): void {
    this.#nowMs = now;
    if (message.kind === 'ack') return this.#exchanges.onMessage(message, chars, now);
    // Commits may wait for later ones, which the peer would not send once its window is full.
    if (message.kind === 'commits') this.#exchanges.acknowledge(chars, now);
    const ready = this.#together?.add(message, chars, now) ?? [{ message, chars }];
    this.#takeAll(this.#gathered.add(ready, now));
  }

  /**
   * Takes a frame about slices, and returns the long frame that it completes, if any. Errors:
   * `bad-message`, `message-too-large`.
   */
  onSliceFrame(kind: SliceKind, frame: string, now: number): string | undefined {
    const news = this.#slices?.take(kind, frame, now);
    if (news?.kind === 'gap') this.session.cut('a slice is missing', now);
    if (news?.kind === 'moved') this.#onSliceMoved(news.space, now);
    return news?.kind === 'whole' ? news.frame : undefined;
  }

  #onSliceMoved(space: SpaceId | undefined, now: number): void {
    this.window.onBusy(now);
    const talk = space && this.#talks.get(space);
    if (!talk) return;
    talk.space.moved(now);
    this.#owner.onHealth();
  }

  /** An own commit notes its rows in the other spaces, whichever of its parts is taken first. */
  #takeAll(ready: readonly Arrived[]): void {
    const announced = ready.length < 2 ? [] : ready.map(({ message }) => {
      const arriving = this.#talks.get(message.space)?.space.replica.insides.state.kept.arriving;
      if (message.kind === 'commits') for (const one of message.entries) arriving?.set(one.csn, one);
      return arriving;
    });
    try {
      let left = [...ready];
      for (let one = left.shift(); one !== undefined; one = left.shift()) {
        const runs = this.#takeCountingRuns(one);
        this.#gathered.noteRebase(one.message.space, runs);
        if (runs > 0) left = merged(left);
      }
    } finally {
      for (const arriving of announced) arriving?.clear();
    }
  }

  /**
   * Returns by how many the runs that its commits have caused exceed those commits, or 0 if that is
   * few. Gathering would save nothing while each commit makes only one update run again.
   */
  #takeCountingRuns(one: Arrived): number {
    const { message } = one;
    const open = this.#role.isAuthority ? this.#talks.get(message.space)?.space : undefined;
    if (open === undefined || message.kind !== 'commits') {
      this.#take(one);
      return 0;
    }
    const before = this.#runsAround(open);
    this.#take(one);
    const runs = this.#runsAround(open) - before - message.entries.length;
    return runs >= open.gatherRunsMin ? runs : 0;
  }

  /** Counts the runs of pending updates so far, in all spaces that its commits can affect. */
  #runsAround(space: OpenSpace): number {
    if (this.#together === undefined) return runsIn(space);
    let runs = 0;
    for (const talk of this.#talks.values()) runs += runsIn(talk.space);
    return runs;
  }

  #take({ message, chars }: Arrived): void {
    const now = this.#nowMs;
    // A server asks only in reply to us. So it has sent this before it knew that we left.
    if (message.kind === 'open' && this.#role.isAuthority && !this.#talks.has(message.space)) return;
    if (message.kind === 'open' && message.right) {
      this.#setRight(message.space, message.right);
      this.#setRecovery(message);
    }
    if (message.kind === 'opened' && !this.#exchanges.isLate(message)) this.#onOpened(message);
    const csn = this.#talks.get(message.space)?.space.replica.csn;
    this.#exchanges.onMessage(message, message.kind === 'commits' ? 0 : chars, now);
    const talk = this.#talks.get(message.space);
    if (talk === undefined) return;
    this.#opening.delete(message.space);
    this.#hasAdvanced ||= talk.space.replica.csn !== csn;
    // A peer that had no commits has named no history in its `opened`, but reads need to know it.
    if (talk.theirs && 'history' in message) talk.history ||= message.history;
    if (message.kind === 'transferred') this.#onUpdatesGone(talk);
  }

  /** Sends as much as the link has room for. */
  pump(now: number): void {
    this.#exchanges.pump(now);
    const room = limits.pacedOpensMax - this.#opening.size;
    if (room === 0 || this.#queued.size === 0) return;
    const queue = [...this.#queued.values()].sort((a, b) => turnOf(a) - turnOf(b));
    for (const space of queue.slice(0, room)) {
      this.#opening.add(space.space);
      this.#open(space);
    }
  }

  /** The connection was silent, and is back. That time does not count as a stall. */
  resume(now: number): void {
    this.#exchanges.resume(now);
  }

  tick(now: number): void {
    this.#nowMs = now;
    if (this.#exchanges.tick(now) === 'stalled') {
      this.session.cut('nothing of what was sent is acknowledged', now, { isSilent: true });
      return;
    }
    this.#takeAll(this.#gathered.add(this.#together?.overdue(now) ?? [], now));
    if (now >= this.#gathered.deadlineMs) this.#takeAll(this.#gathered.release());
    for (const talk of this.#talks.values()) this.#maybeRetry(talk, now);
    if (now >= this.#renewAtMs) return this.#renew(now);
    if (now < this.#beatAtMs) return;
    this.#beatAtMs = now + limits.pingIntervalMs;
    this.#exchanges.beat(now);
    // Spaces that get no answer must not keep the others out.
    this.#opening.clear();
    for (const talk of this.#talks.values()) this.#maybeRemind(talk, now);
  }

  refusalOf(space: SpaceId): Stall | undefined {
    return this.#talks.get(space)?.refusal;
  }

  /** The same, if it is the peer's answer to our last question, and not one from before. */
  freshRefusalOf(space: SpaceId): Stall | undefined {
    const talk = this.#talks.get(space);
    return talk?.retryAtMs === undefined ? undefined : talk.refusal;
  }

  /** True if the peer neither sends the space nor has told us to ask again at once. */
  refusesRows(space: SpaceId): boolean {
    const talk = this.#talks.get(space);
    return talk?.refusal !== undefined && !talk.sendsRows;
  }

  /**
   * Changes each time the peer has opened the space anew, for example at another leader. Undefined
   * until then, and while the peer refuses the space.
   */
  servedRound(space: SpaceId): number | undefined {
    return this.#talks.get(space)?.round;
  }

  /** True if we wait for the other side: own updates are not committed yet. */
  get isWaiting(): boolean {
    for (const { space } of this.#talks.values()) if (space.isWaiting) return true;
    return false;
  }

  /** True if the peer has commits that are missing here. */
  get isFetching(): boolean {
    for (const space of this.#talks.keys()) if (this.aheadBy(space)) return true;
    return false;
  }

  /**
   * The name of the peer's sequence of commits. Undefined until the peer has opened the space.
   * Empty for a leader tab that has no commit.
   */
  historyOf(space: SpaceId): string | undefined {
    const talk = this.#talks.get(space);
    if (talk === undefined || (talk.refusal !== undefined && !talk.isDeaf)) return undefined;
    return talk.history ?? talk.theirs?.history;
  }

  /** How many commits the peer has that are missing here. Undefined until it has told. */
  aheadBy(space: SpaceId): number | undefined {
    const talk = this.#talks.get(space);
    if (talk?.theirs === undefined) return undefined;
    const ours = talk.space.replica.summary();
    // The peer's empty space may be about to replace our rows, so 0 would wrongly say "in sync".
    const isEmptied = talk.theirs.csn === 0 && ours.csn > 0;
    if (isEmptied && isForeign(ours.history, talk.theirs.history)) return undefined;
    // If one side is still at the commits from before a restore of the server, all commits of the
    // peer are missing here.
    const csn = ours.history === talk.theirs.history ? ours.csn : 0;
    return Math.max(0, talk.theirs.csn - csn);
  }

  /**
   * True if we have everything that the peer had when we asked, and know if the server has
   * committed each of our updates that the peer knew.
   */
  hasAll(space: SpaceId): boolean {
    const talk = this.#talks.get(space);
    if (talk?.theirs === undefined) return false;
    const { theirs, knownSeq, space: { replica } } = talk;
    const ours = replica.summary();
    // An empty space has no history yet, and on a quiet link no later `opened` names it.
    const isThere = [ours.history, ''].includes(theirs.history) && ours.csn >= theirs.csn;
    return isThere && replica.settledSeq(this.replica) >= knownSeq;
  }

  /**
   * What the other side has, as it said last, and the highest sequence number of our updates that
   * it knew then.
   */
  toldOf(space: SpaceId): { readonly theirs: Summary; readonly knownSeq: number } | undefined {
    const talk = this.#talks.get(space);
    return talk?.theirs && { theirs: talk.theirs, knownSeq: talk.knownSeq };
  }

  #open(opened: OpenSpace): void {
    const { space, staging, self } = opened;
    this.#queued.delete(space);
    if (this.#exchanges.has(space)) return this.#exchanges.restart(space);
    const peer = this.#role.idIn(opened);
    const holder = this.#role.view(opened);
    this.#exchanges.open(space, { holder, wants: 'all', self, peer, staging });
  }

  #onOpened({ space, round, summary, settledSeq, newest }: Opened): void {
    const talk = this.#talks.get(space);
    if (talk === undefined) return;
    talk.theirs = summary;
    talk.round = round;
    talk.space.isBehind = !!this.aheadBy(space);
    this.session.leaderless?.delete(space);
    if (summary.history !== '') talk.history = summary.history;
    const ours = summary.vector[talk.space.self] ?? 0;
    talk.knownSeq = Math.max(settledSeq, ours, newest?.seq ?? 0);
    if (!talk.isDeaf) {
      talk.refusal = undefined;
      if (this.#role.isAuthority) talk.space.forbidden = undefined;
      // `retryAtMs` stays. If it is set, a refusal has stopped the exchange since we last asked,
      // perhaps one that was sent before we left the space and opened it again.
    }
    this.#owner.onHealth();
  }

  #onFail({ space, code, message, retryMs, sendingOnly, history, deletedAt }: SpaceFail): void {
    const talk = this.#talks.get(space);
    if (talk === undefined) return;
    const isToAsk = sendingOnly === true && talk.mayBeOutdated;
    talk.mayBeOutdated = false;
    if (!sendingOnly) talk.round = undefined;
    this.#stop(talk, { code, message }, isToAsk ? 0 : retryMs, sendingOnly);
    if (!this.#role.isAuthority) return;
    if (!sendingOnly && NO_RIGHT.has(code)) this.#setRight(space, undefined);
    if (code !== 'not-leader') this.session.leaderless?.delete(space);
    // Without a pause it means that there is a new leader. Otherwise the server has already waited
    // for an election.
    else if (retryMs !== 0) this.#onLeaderless(space, { code, message });
    if (code === 'access-ended') this.refusingHistory = history;
    if (code === 'forbidden') this.#renewSoon(talk);
    const isNews = talk.space.forbidden?.code !== code || deletedAt !== undefined
      || talk.space.isRefusalInherited;
    if (code === 'access-ended' && sendingOnly !== true && isNews) {
      talk.space.forbidden = talk.refusal;
      talk.space.isRefusalInherited = false;
      this.#owner.onAccessEnded?.(talk.space, history, deletedAt);
    }
    if (remedyFor(code) === 'new-replica') this.#owner.onSpaceReplicaRefused(space, code);
  }

  #setRight(space: SpaceId, value: Open['right']): void {
    const right = this.#talks.get(space)?.space.right;
    if (right === undefined || right.value === value || !this.#role.isAuthority) return;
    right.value = value;
    this.#owner.onHealth();
  }

  #setRecovery({ space, recovery }: Open): void {
    const state = this.#talks.get(space)?.space.replica.insides.state;
    if (!state || state.recovery?.endsAt === recovery?.endsAt || !this.#role.isAuthority) return;
    state.recovery = recovery;
    this.#owner.onHealth();
  }

  #onLeaderless(space: SpaceId, refusal: Stall): void {
    this.session.leaderless?.set(space, refusal);
    const talks = [...this.#talks.values()];
    const isAnyServed = talks.some((talk) => !talk.refusal || talk.isDeaf);
    // A move cuts off the refusals of the other spaces that wait here for their leader.
    const unanswered = talks.filter((talk) =>
      !talk.theirs && !talk.refusal && !this.#queued.has(talk.space.space));
    if (!this.session.maybeMove?.(this.#nowMs, isAnyServed)) return;
    for (const talk of unanswered) this.session.leaderless?.set(talk.space.space, refusal);
    this.#owner.onHealth();
  }

  /** Notes why the space is not exchanged, and asks the peer again after a while. */
  #stop(talk: Talk, refusal: Stall, waitMs = limits.refusedRetryMs, isDeaf = false): void {
    talk.refusal = refusal;
    talk.isDeaf = isDeaf;
    talk.isSilent = !isDeaf && waitMs > limits.resumeMs;
    talk.sendsRows = isDeaf || waitMs === 0;
    talk.retryAtMs = this.#nowMs + waitMs;
    this.#owner.onHealth();
  }

  /**
   * The server checks the user's rights only when a connection begins. So to use a new right, we
   * must connect again, which interrupts the other spaces. Users mostly need a new right at once,
   * so we do it soon at first. The longer a right is missing, the less often we do it.
   */
  #renewSoon({ space, refusal }: Talk): void {
    const now = this.#nowMs;
    space.forbidden = refusal;
    space.forbiddenMs ??= now;
    const waitMs = Math.min(now - space.forbiddenMs, limits.refusedRetryMs);
    const atMs = Math.max(now + waitMs, this.sinceMs + limits.resumeMs);
    this.#renewAtMs = Math.min(this.#renewAtMs, atMs);
  }

  /**
   * Connects again to get missing rights. If the app gives no token, the present connection goes
   * on, and the app is asked again later.
   */
  #renew(now: number): void {
    const isMissing = [...this.#talks.values()]
      .some(({ space }) => space.forbidden?.code === 'forbidden');
    this.#renewAtMs = isMissing ? now + limits.reconnectMsMax : Infinity;
    if (isMissing) this.session.renew?.(now);
  }

  /** We cannot accept what the peer sends. It may send something else the next time. */
  #onRefused({ space, code, message }: SpaceFail): void {
    const talk = this.#talks.get(space);
    if (talk === undefined) return;
    this.#stop(talk, { code, message });
    this.#owner.report(new OxbowError(code, `Cannot accept the data received for space '${space}': ${message}`));
  }

  #onLeft(space: SpaceId): void {
    const talk = this.#talks.get(space);
    const message = withCure('The other side closed the space.', explain('It is asked again.'));
    if (talk !== undefined) this.#stop(talk, { code: 'space-left', message }, limits.reconnectMsMax);
  }

  #maybeRetry(talk: Talk, now: number): void {
    if (talk.retryAtMs !== undefined && now >= talk.retryAtMs) this.#retry(talk);
  }

  #retry(talk: Talk): void {
    talk.retryAtMs = undefined;
    talk.isDeaf = false;
    this.#open(talk.space);
  }

  /**
   * Last resort if no data moves and neither side knows why: both sides say again what they have,
   * and the exchange of the space begins anew.
   */
  #maybeRemind(talk: Talk, now: number): void {
    const { space: { space, replica, isWaiting, movedMs }, remindedMs, refusal } = talk;
    // `open` waits for a first download until it is stuck, even if the peer never answers.
    if (!replica.isLoaded && now - movedMs >= limits.stallMs) this.#owner.onHealth();
    const isDone = !isWaiting && !this.aheadBy(space);
    if (isDone || refusal !== undefined) return;
    const patienceMs = this.#exchanges.isBusy
      ? limits.busyPatience * limits.pingIntervalMs : limits.stallMs;
    const idleMs = now - Math.max(movedMs, remindedMs);
    // The space has stalled now, which the app must hear.
    if (idleMs >= limits.stallMs) this.#owner.onHealth();
    if (idleMs < patienceMs) return;
    talk.remindedMs = now;
    this.#exchanges.restart(space);
  }
}
