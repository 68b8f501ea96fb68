/**
 * Sends the updates and commits of one space on one link (the sending half of anti-entropy). The
 * other side, the peer, has said in its `open` what it has. This side sends the rest, in an order
 * in which the peer can take it:
 *
 * 1. all committed rows (a full transfer), if the commits that the peer lacks are no longer kept
 * 2. the commits after the peer's last one
 * 3. the tentative updates that the peer does not have
 *
 * Then it goes on with whatever is new. commit-sender.ts does the first two. Petersen et al.,
 * SOSP'97 §3.
 *
 * Each step sends one message. `pump` is called when the link has room, so nothing is queued here.
 */
import type { CommitSender, PeerState } from './commit-sender.js';
import type { Feed } from './exchange-receiver.js';
import type { Delays, HolderSource, Sending } from '../wire/holder.js';
import {
  byReplica, isForeign, type ReplicaId, type SpaceId, type Summary, type UpdateId,
} from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { Have, Held, Open, Opened, SpaceMessage } from '../wire/message.js';
import { encodeUpdate } from '../wire/record-codec.js';
import type { Update } from '../data/update.js';

export interface SenderConfig {
  readonly space: SpaceId;
  readonly holder: HolderSource;
  /** Our own replica id, and the id of the replica behind the link, if there is one. */
  readonly self: ReplicaId | undefined;
  readonly peer: ReplicaId | undefined;
  /**
   * True for a server. It never takes commits from others. If its history differs from the peer's,
   * its own is right.
   */
  readonly isAuthority: boolean;
  /** Sends commits and all rows. Undefined if this side has only updates to send. */
  readonly Commits?: typeof CommitSender | undefined;
  /** Whether the peer sends us commits, and with them the outcomes of our updates. */
  readonly feed: () => Feed;
  /** True while all committed rows are on their way from the peer. */
  readonly isLoading?: (() => boolean) | undefined;
  /** Undefined: the link has no other spaces. */
  readonly hasSent?: Sending['hasSent'] | undefined;
  /** A message ends at this size, unless it has only one update, commit or row. */
  readonly messageChars: number;
  /** True if the link loses no single frames, so that we rarely need to ask what has arrived. */
  readonly isQuiet?: boolean | undefined;
  /** Sends the message and returns the length of its frame in chars. */
  readonly out: (message: SpaceMessage) => number;
}

interface Brought {
  readonly id: UpdateId;
  readonly chars: number;
}

/**
 * When to tell the peer that everything was sent. `now`: as soon as that is true. `later`: at the
 * next `beat`. `answer`: the peer was told, but has not answered, so tell it again at the next
 * `beat`. `nothing`: the peer knows.
 */
type Owed = 'now' | 'later' | 'answer' | 'nothing';

type Asked = Pick<Open, 'round' | 'wants'>;

/** How many updates are read from the `Holder` at a time. */
const ITEMS_AT_ONCE = 256;

export class ExchangeSender {
  readonly #config: SenderConfig;
  /**
   * What the peer has asked for in its latest `open`. Undefined while the peer wants nothing. Only
   * two fields are kept, because the whole message can be large.
   */
  #open: Asked | undefined;
  readonly #peer: PeerState = { history: '', csn: 0, seqs: new Map() };
  /** Set while the peer wants commits. */
  #commits: CommitSender | undefined;
  /**
   * How far the tentative updates were read from the `Holder`, and those that were read but not
   * sent yet.
   */
  #cursor = 0;
  #taken: readonly Update[] = [];
  #takenFrom = 0;
  #delays: Delays | undefined;
  /** Updates that were sent to the server and whose outcome we do not know yet. */
  #brought: Brought[] = [];
  #broughtChars = 0;
  #owed: Owed = 'nothing';
  #completion = 0;
  /** True if there is nothing to send until something changes. */
  #isIdle = true;

  constructor(config: SenderConfig) {
    this.#config = config;
  }

  /**
   * Starts, or starts again, from what the peer says that it has. Ignores a message that arrives
   * twice.
   */
  onOpen(open: Open): void {
    if (open.round === this.#open?.round) return;
    const { round, wants } = open;
    this.#open = { round, wants };
    this.#peer.history = open.summary.history;
    this.#peer.csn = open.summary.csn;
    const { Commits } = this.#config;
    this.#commits = open.wants === 'all' && Commits !== undefined
      ? new Commits(this.#config, this.#peer, open.begunCsn) : undefined;
    this.#rewindUpdates(open);
    // A server is not told that everything was sent. The updates themselves are enough for it.
    this.#owed = open.wants === 'all' ? 'now' : 'nothing';
    this.#isIdle = false;
    this.#sayOpened(this.#config.holder.summary(), 0);
  }

  onHeld(held: Held): void {
    if (this.#commits?.isTransferring === false) this.#config.holder.delivered?.();
    if (this.#owed === 'answer' && held.completion === this.#completion) this.#owed = 'nothing';
  }

  onHave(have: Have): void {
    this.#commits?.onHave(have);
  }

  /**
   * Call this with updates that the peer has sent, so that they are not sent back. If we cannot
   * commit them, the peer is told that they have arrived.
   */
  peerSent(updates: readonly Update[]): void {
    for (const { id } of updates) this.#raise(id.replica, id.seq);
    if (this.#open?.wants !== 'all' || this.#config.isAuthority) return;
    this.#owed = 'now';
    this.#isIdle = false;
  }

  /**
   * Call this when the peer offers all its rows, so that they are not offered back. Our updates
   * would have to wait until the peer has declined them.
   */
  peerOffered({ history, csn }: Pick<Summary, 'history' | 'csn'>): void {
    const peer = this.#peer;
    if (this.#commits === undefined || this.#config.isAuthority) return;
    if (!isForeign(history, peer.history) && csn > peer.csn) Object.assign(peer, { history, csn });
  }

  /** Call this when the holder may have something new to send. */
  changed(): void {
    this.#isIdle = false;
  }

  /** True if the peer has the update, or will have it before what is sent next. */
  hasSent({ replica, seq }: UpdateId): boolean {
    return (this.#peer.seqs.get(replica) ?? 0) >= seq;
  }

  stop(): void {
    this.#open = undefined;
    this.#commits = undefined;
    this.#taken = [];
    this.#peer.seqs.clear();
  }

  /**
   * Sends until the budget is used up or nothing is left. The last message may exceed the budget.
   */
  pump(budgetChars: number): number {
    let chars = 0;
    while (chars < budgetChars && this.#open !== undefined && !this.#isIdle) {
      chars += this.#step(this.#open);
    }
    return chars;
  }

  /** Call this as often as pings are sent. It repeats messages that may have been lost. */
  beat(): void {
    const isTransferring = this.#commits?.beat() === true;
    if (this.#open === undefined || !this.#isIdle || isTransferring) return;
    if (this.#owed === 'later' && this.#areAcksEnough) this.#owed = 'nothing';
    if (this.#owed === 'later' || this.#owed === 'answer') this.#sayComplete();
  }

  /**
   * On a quiet link, acks show that our frames have arrived. That is enough for commits, but the
   * peer may have dropped an update that still has no outcome.
   */
  get #areAcksEnough(): boolean {
    const { isQuiet, holder } = this.#config;
    return isQuiet === true &&
      [...this.#peer.seqs].every(([replica, seq]) => seq <= holder.settledSeq(replica));
  }

  /** Sends one message and returns its chars, or becomes idle and returns 0. */
  #step(open: Asked): number {
    const summary = this.#config.holder.summary();
    const ofCommits = this.#commits?.step(summary);
    if (ofCommits !== undefined && ofCommits > 0) this.#owe();
    const sent = ofCommits ?? this.#stepUpdates(open, summary);
    if (sent === 0) this.#isIdle = true;
    return sent;
  }

  #stepUpdates(open: Asked, summary: Summary): number {
    if (open.wants !== 'all' && isForeign(summary.history, this.#peer.history)) {
      // The server has begun another history. Our updates wait until we have that history, too, and
      // are then sent under new ids.
      return 0;
    }
    const updates = this.#nextUpdates(open);
    if (updates.length > 0) {
      this.#owe();
      return this.#config.out({ kind: 'updates', space: this.#config.space, updates });
    }
    return this.#owed === 'now' ? this.#sayComplete() : 0;
  }

  /** The updates for the next message; empty if the peer lacks none. */
  #nextUpdates(open: Asked): Update[] {
    const updates: Update[] = [];
    const feed = open.wants === 'updates' ? this.#config.feed() : 'none';
    if (feed === 'awaited') return updates;
    const isPaced = feed === 'running';
    let chars = 0;
    while (updates.length < limits.updatesPerMessageMax) {
      if (isPaced && this.#isAhead) this.#dropSettled();
      if (isPaced && this.#isAhead) break;
      const update = this.#delays?.free() ?? this.#peekUpdate();
      if (update === undefined) break;
      if (this.#needsUpdate(update)) {
        if (this.#delays?.keep(update) === true) {
          this.#takenFrom += 1;
          continue;
        }
        const sent = this.#delays?.toSend(update) ?? update;
        const updateChars = encodeUpdate(sent).length + 1;
        chars += updateChars;
        if (updates.length > 0 && chars > this.#config.messageChars) break;
        updates.push(sent);
        this.#raise(update.id.replica, update.id.seq);
        if (isPaced) this.#bring({ id: update.id, chars: updateChars });
      }
      if (this.#delays?.remove(update) !== true) this.#takenFrom += 1;
    }
    return updates;
  }

  /**
   * True if we must wait for outcomes before we send more updates. The server keeps only its newest
   * commits, so it might drop the first outcomes before we could receive them.
   */
  get #isAhead(): boolean {
    return this.#brought.length >= limits.unsettledUpdatesMax ||
      this.#broughtChars >= limits.unsettledCharsMax;
  }

  #dropSettled(): void {
    const { holder } = this.#config;
    this.#brought = this.#brought.filter(({ id }) => holder.settledSeq(id.replica) < id.seq);
    this.#broughtChars = this.#brought.reduce((sum, { chars }) => sum + chars, 0);
  }

  #bring(update: Brought): void {
    this.#brought.push(update);
    this.#broughtChars += update.chars;
  }

  #peekUpdate(): Update | undefined {
    if (this.#takenFrom >= this.#taken.length) {
      const run = this.#config.holder.tentativeAfter(this.#cursor, ITEMS_AT_ONCE);
      const isEarly = this.#open?.wants === 'updates' && this.#config.isLoading?.() === true;
      if (isEarly && run.updates.some(this.#editsRowOfOther)) return undefined;
      this.#taken = run.updates;
      this.#takenFrom = 0;
      this.#cursor = run.cursor;
    }
    return this.#taken[this.#takenFrom];
  }

  /** The rows that are on their way may cast doubt on the insert, which the edit then says. */
  readonly #editsRowOfOther = ({ id, edits = [] }: Update): boolean =>
    edits.some(({ space, replica }) => space === this.#config.space && replica !== id.replica);

  /**
   * Whether the peer still needs the update. It may have been committed since it was read from the
   * `Holder`. Then its commit was sent already.
   */
  #needsUpdate(update: Update): boolean {
    const { id } = update;
    const { holder } = this.#config;
    if (this.#open?.wants === 'updates' && holder.isToBring?.(update) === false) return false;
    return (this.#peer.seqs.get(id.replica) ?? 0) < id.seq &&
      holder.settledSeq(id.replica) < id.seq;
  }

  #rewindUpdates(open: Open): void {
    this.#cursor = 0;
    this.#taken = [];
    this.#takenFrom = 0;
    this.#brought = [];
    this.#broughtChars = 0;
    this.#peer.seqs.clear();
    const { holder, isAuthority, self, hasSent = () => false } = this.#config;
    this.#delays = open.wants === 'updates' ? holder.delays?.({ hasSent }) : undefined;
    for (const [replica, seq] of byReplica(open.summary.vector)) {
      // A peer can name any number of invented replicas. So a server remembers only those that it
      // knows.
      if (!isAuthority || holder.settledSeq(replica) > 0) this.#raise(replica, seq);
    }
    if (self === undefined) return;
    const { history } = holder.summary();
    if (!isForeign(history, this.#peer.history)) this.#raise(self, open.settledSeq);
  }

  #raise(replica: ReplicaId, seq: number): void {
    if (seq > (this.#peer.seqs.get(replica) ?? 0)) this.#peer.seqs.set(replica, seq);
  }

  #owe(): void {
    if (this.#owed !== 'now') this.#owed = 'later';
  }

  /**
   * Tells the peer what it must have by now if nothing was lost. The peer compares, and asks again
   * for what it lacks. Updates that only the peer has are left out, or it would conclude that we
   * have them, too.
   */
  #sayComplete(): number {
    this.#owed = 'answer';
    this.#completion += 1;
    const { holder } = this.#config;
    const held = holder.summary();
    const vector: Record<ReplicaId, number> = {};
    for (const [replica, peerSeq] of this.#peer.seqs) {
      const seq = Math.min(peerSeq, held.vector[replica] ?? 0);
      if (seq > holder.settledSeq(replica)) vector[replica] = seq;
    }
    const { history, csn } = this.#open?.wants === 'all' ? this.#peer : held;
    return this.#sayOpened({ history, csn, vector }, this.#completion);
  }

  #sayOpened(summary: Summary, completion: number): number {
    const { space, holder, peer, out } = this.#config;
    const settledSeq = peer === undefined ? 0 : holder.settledSeq(peer);
    const newest = peer === undefined ? undefined : holder.newestOf?.(peer);
    const round = this.#open?.round ?? 0;
    const opened: Opened = { kind: 'opened', space, round, summary, settledSeq, completion };
    return out(newest === undefined ? opened : { ...opened, newest });
  }
}
