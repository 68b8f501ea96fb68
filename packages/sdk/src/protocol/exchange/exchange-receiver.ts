/**
 * Receives the updates and commits of one space on one link (the receiving half of anti-entropy).
 * It drops what this side has already, passes on to the `Holder` what follows without a gap, and
 * asks the other side, the peer, again if something is missing. A question is an `open` message
 * with the current summary. After a question it ignores gaps until the answer has come. One lost
 * frame makes many later frames look wrong, but must not cause many questions.
 */
import { BadField } from '../data/check.js';
import { explain } from '../data/explain.js';
import { withCure } from '../data/with-cure.js';
import type { HolderSink, HolderSource, Reception } from '../wire/holder.js';
import { byReplica, type ReplicaId, type SpaceId, type Summary } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type {
  Commits, Open, Opened, Page, SpaceMessage, Transfer, Transferred, Updates,
} from '../wire/message.js';
import type { PageStaging } from './page-staging.js';
import { TransferReceiver, heldPages, type PageReception } from './transfer-receiver.js';
import type { CommitEntry, Update } from '../data/update.js';

export type Wants = 'all' | 'updates' | 'nothing';

export interface ReceiverConfig {
  readonly space: SpaceId;
  readonly holder: Pick<HolderSource, 'summary' | 'settledSeq' | 'newestOf' | 'heldSeq'> & HolderSink;
  readonly wants: Wants;
  readonly peer: ReplicaId | undefined;
  readonly staging: PageStaging;
  /** Our questions get higher numbers than this. Default: 0. */
  readonly round?: number | undefined;
  readonly out: (message: SpaceMessage) => number;
}

/**
 * Whether we receive commits from the peer. `none`: we take none. `awaited`: they have not come
 * yet. `running`: all commits that the peer has told us of are here or on their way.
 */
export type Feed = 'none' | 'awaited' | 'running';

interface FreshUpdates {
  readonly fresh: readonly Update[];
  readonly isGap: boolean;
  /** Set if the update after the fresh ones was refused. Later updates are not examined then. */
  readonly refusal?: Reception;
}

type State =
  /**
   * This side asks for nothing and drops messages. It has not started, has refused something, or
   * wants no data.
   */
  | 'closed'
  /** This side has asked and waits for the answer. */
  | 'asked'
  | 'open';

/**
 * We ask up to this many times in a row without progress. Each later question waits for the next
 * `beat`, so that two sides that disagree do not send messages without end.
 */
const ASKS_IN_VAIN_MAX = 3;

/**
 * How often a server asks for updates that a received update builds on. The server has every update
 * that it has ever announced, and an author sends the updates of others before its own ones that
 * build on them. If something is still missing after this many questions, the peer has a defect or
 * has invented the update.
 */
const LACKS_MAX = 6;

/**
 * If an answer does not bring the missing updates, we wait longer before each further question, but
 * never longer than this many calls of `beat`.
 */
const BEATS_MAX = 30;

export class ExchangeReceiver {
  readonly #config: ReceiverConfig;
  #state: State = 'closed';
  #round: number;
  /** The history (sequence of commits) that our last question named. */
  #history = '';
  #transfer: TransferReceiver | undefined;
  #hasRefused = false;
  /**
   * The csn of the peer's last commit, as it told us when we asked. 0 after the first commits have
   * arrived since.
   */
  #awaitedCsn = 0;
  /**
   * How often `beat` was called, and how often we have asked the peer, since something useful has
   * arrived.
   */
  #beats = 0;
  #asks = 0;
  /**
   * How often an update came before the updates that it builds on, since something useful has
   * arrived. Counted once for each question to the peer.
   */
  #lacks = 0;
  #lackedIn = 0;
  /**
   * True if something is missing, but asking did not help. The next question waits for the next
   * `beat`.
   */
  #isOverdue = false;
  /** The last commit that we have named in a question, or that the peer has sent since. */
  #knownCsn = 0;
  /** Our last commit at the last `beat`, if other devices can give us commits. */
  #beatCsn = 0;

  constructor(config: ReceiverConfig) {
    this.#config = config;
    this.#round = config.round ?? 0;
  }

  /** The number of our latest question. */
  get round(): number {
    return this.#round;
  }

  get feed(): Feed {
    if (this.#state === 'closed') return 'none';
    const { csn } = this.#config.holder.summary();
    return this.#state === 'open' && this.#awaitedCsn <= csn ? 'running' : 'awaited';
  }

  /** True while all committed rows are on their way. A new question ends that. */
  get isTransferring(): boolean {
    return this.#transfer !== undefined;
  }

  /** Tells the peer what we hold and asks for the rest. */
  ask(): void {
    const { space, holder, wants, peer, out, staging: { begunCsn } } = this.#config;
    if (wants === 'nothing') return;
    const summary = holder.summary();
    this.#state = 'asked';
    this.#hasRefused = false;
    this.#round += 1;
    this.#history = summary.history;
    this.#transfer = undefined;
    this.#beats = 0;
    this.#asks += 1;
    this.#isOverdue = false;
    const settledSeq = peer === undefined ? 0 : holder.settledSeq(peer);
    const newest = peer === undefined ? undefined : holder.newestOf?.(peer);
    const last = holder.lastCommits?.();
    this.#knownCsn = summary.csn;
    const open: Open = {
      kind: 'open', space, round: this.#round, wants, summary, settledSeq,
      keepsOrder: holder.keepsOrder,
      ...(holder.right && { right: holder.right }),
      ...(holder.recovery && { recovery: holder.recovery }),
      ...(begunCsn !== undefined && { begunCsn }),
      ...(last && { last }),
    };
    out(newest === undefined ? open : { ...open, newest });
  }

  /**
   * Call this when the peer asks for our data. If we had refused what the peer sent, we ask for its
   * data again, too.
   */
  maybeAskAgain(): void {
    if (this.#hasRefused) this.ask();
  }

  stop(): void {
    this.#state = 'closed';
    this.#isOverdue = false;
    this.#beats = 0;
    this.#transfer = undefined;
  }

  /**
   * Call this when our own data has changed, perhaps because of another link. If our data now
   * belongs to another history, we ask the peer for everything again.
   */
  changed(): void {
    if (this.#state === 'closed') return;
    if (this.#config.holder.summary().history !== this.#history) this.ask();
  }

  /**
   * Call this as often as pings are sent. Asks again if nothing arrives, because a question or the
   * end of a transfer may have been lost. `isBusy`: see `LinkExchanges.isBusy`.
   */
  beat(isBusy = false): void {
    const isWaiting = this.#state === 'asked' || this.#transfer !== undefined;
    if (this.#isOverdue) this.#beats += 1;
    else if (isWaiting) this.#beats += isBusy ? 1 / limits.busyPatience : 1;
    if (this.#beats > (this.#isOverdue ? this.#patience : 1)) this.ask();
    // Another device has brought commits that the server does not send. If the server has lost
    // them, it finds that out from a new question.
    else if (this.#beatCsn > this.#knownCsn && this.feed === 'running' && !isWaiting && !isBusy) {
      this.ask();
    }
    const { holder } = this.#config;
    if (holder.contradicts) this.#beatCsn = holder.summary().csn;
  }

  /**
   * After how many calls of `beat` to ask again. The number grows if the peer names data that it
   * never sends.
   */
  get #patience(): number {
    return Math.min(BEATS_MAX, Math.max(0, this.#asks - ASKS_IN_VAIN_MAX - LACKS_MAX));
  }

  onOpened(opened: Opened): void {
    if (this.#state === 'closed') return;
    // An older question of ours has arrived late. The peer takes it for our latest one.
    if (opened.round !== this.#round) return this.#gap();
    this.#state = 'open';
    this.#beats = 0;
    const { space, holder, out } = this.#config;
    const { summary, completion } = opened;
    holder.learned?.(opened);
    if (completion === 0) {
      this.#awaitedCsn = this.#config.wants === 'all' ? summary.csn : 0;
      return;
    }
    if (this.lacks(summary)) this.#gap();
    else out({ kind: 'held', space, completion });
  }

  /** Returns true if we now have all of these updates. */
  onUpdates(message: Updates): boolean {
    if (this.#state === 'closed') return false;
    const { fresh, isGap, refusal } = this.#freshUpdates(message.updates);
    const { holder } = this.#config;
    if (fresh.length > 0 && !this.#accepted(holder.receiveUpdates(fresh))) return false;
    if (refusal !== undefined) return this.#accepted(refusal);
    if (isGap) this.#lacking();
    return !isGap;
  }

  onCommits(message: Commits): void {
    if (!this.#takesCommits()) return;
    this.#awaitedCsn = 0;
    const { history, csn } = this.#config.holder.summary();
    if (history !== '' && history !== message.history) return this.#gap();
    const { holder } = this.#config;
    if (message.entries.some((entry) => holder.contradicts?.(entry))) return this.#gap();
    this.#knownCsn = message.entries.at(-1)?.csn ?? 0;
    const { fresh, isGap } = freshEntries(message.entries, csn);
    if (fresh.length > 0) {
      this.#history = message.history;
      const reception = holder.receiveCommits(message.history, fresh);
      if (!this.#accepted(reception)) return;
      // The pages of an interrupted transfer are no longer needed.
      this.#config.staging.clear();
    }
    if (isGap) this.#gap();
  }

  onTransfer(head: Transfer): void {
    if (!this.#takesCommits()) return;
    this.#awaitedCsn = 0;
    const { history, csn } = this.#config.holder.summary();
    // The peer offers rows that we have already, because it knows only an older summary of ours. It
    // waits for an answer, so send it the current summary.
    if (history === head.history && head.csn <= csn) return this.#gap();
    const present = this.#transfer;
    if (present?.head.csn === head.csn && !present.isUntouched) return;
    this.#beats = 0;
    const { space, holder, staging, out } = this.#config;
    this.#transfer = new TransferReceiver(head, staging);
    out({ kind: 'have', space, csn: head.csn, ...heldPages(staging, holder) });
  }

  onPage(page: Page, chars: number): void {
    if (!this.#takesCommits()) return;
    if (this.#isPast(page.csn)) return;
    if (this.#transfer === undefined) return this.#gap();
    this.#beats = 0;
    switch (this.#readPage(this.#transfer, page, chars)) {
      case 'ok':
        return this.#progress();
      case 'gap':
        return this.#gap();
      case 'malformed':
        return this.#refuse('bad-message', explain('Cannot read the ledger in a page. Update the sender.'));
      case 'damaged':
        return this.#refuse(
          'page-damaged', withCure('A page does not match its hash.', explain('Send it again.')),
        );
      case 'too-large':
        return this.#refuse(
          'transfer-too-large', withCure('Cannot hold so large a base.', explain('Split the space.')),
        );
    }
  }

  onTransferred(end: Transferred): void {
    if (!this.#takesCommits()) return;
    if (this.#isPast(end.csn)) return;
    const base = this.#transfer?.complete(end);
    if (base === undefined) return this.#gap();
    this.#transfer = undefined;
    this.#history = base.history;
    this.#knownCsn = base.csn;
    if (!this.#accepted(this.#config.holder.receiveBase(base))) return;
    this.#config.staging.clear();
  }

  /**
   * Whether a frame belongs to a full transfer that we no longer need, because our rows are as new.
   * The transfer is complete, or another link was faster.
   */
  #isPast(csn: number): boolean {
    const summary = this.#config.holder.summary();
    const history = this.#transfer?.head.history ?? summary.history;
    return summary.history === history && csn <= summary.csn;
  }

  #readPage(
    transfer: TransferReceiver, page: Page, chars: number,
  ): PageReception | 'malformed' {
    try {
      return transfer.onPage(page, chars, this.#config.holder);
    } catch (error) {
      if (error instanceof BadField) return 'malformed';
      throw error;
    }
  }

  /** Refuses commits if this side is a server, because a server makes them itself. */
  #takesCommits(): boolean {
    if (this.#state === 'closed') return false;
    if (this.#config.wants === 'all') return true;
    this.#refuse('not-primary', explain('Cannot take commits: they are made here. Send updates only.'));
    return false;
  }

  #accepted(reception: Reception): boolean {
    if (reception.kind === 'refused') {
      this.#refuse(reception.code, reception.message, reception.retryMs);
    }
    if (reception.kind === 'gap') this.#lacking();
    if (reception.kind === 'ok') this.#progress();
    return reception.kind === 'ok';
  }

  #gap(): void {
    if (this.#state !== 'open') return;
    if (this.#asks < ASKS_IN_VAIN_MAX) this.ask();
    else this.#isOverdue = true;
  }

  #lacking(): void {
    if (this.#config.wants === 'updates' && this.#lackedIn !== this.#round) {
      this.#lackedIn = this.#round;
      this.#lacks += 1;
      if (this.#lacks > LACKS_MAX) {
        return this.#refuse(
          'context-missing', 'An update builds on others that never arrive.', limits.reconnectMsMax,
        );
      }
    }
    this.#gap();
  }

  #progress(): void {
    this.#beats = 0;
    this.#asks = 0;
    this.#lacks = 0;
  }

  #refuse(code: string, message = code, retryMs?: number): void {
    this.stop();
    this.#hasRefused = true;
    const { space, out } = this.#config;
    const cut = message.slice(0, limits.textCharsMax);
    const fail = { kind: 'fail', space, code, message: cut, sendingOnly: true } as const;
    out(retryMs === undefined ? fail : { ...fail, retryMs });
  }

  /**
   * The updates that we do not have yet. Stops at the first one that lacks an earlier update of its
   * replica, or something that its author had seen (the prefix property, SOSP'97 §3.1).
   */
  #freshUpdates(updates: readonly Update[]): FreshUpdates {
    const { holder } = this.#config;
    const summary = holder.summary();
    // Most messages bring one update, which needs no map.
    const raised = updates.length > 1 ? new Map<ReplicaId, number>() : undefined;
    const known = (replica: ReplicaId): number =>
      raised?.get(replica) ?? this.#knownSeq(summary, replica);
    const fresh: Update[] = [];
    for (const update of updates) {
      const { replica, seq } = update.id;
      const held = known(replica);
      if (seq <= held) {
        const again = holder.receiveAgain?.(update);
        if (again?.kind === 'refused') return { fresh, isGap: false, refusal: again };
        continue;
      }
      if (seq > held + 1 || lacksContext(update, summary.csn, known)) {
        return { fresh, isGap: true };
      }
      raised?.set(replica, seq);
      fresh.push(update);
    }
    return { fresh, isGap: false };
  }

  #knownSeq(summary: Summary, replica: ReplicaId): number {
    const { holder } = this.#config;
    const known = Math.max(summary.vector[replica] ?? 0, holder.settledSeq(replica));
    return Math.max(known, holder.heldSeq?.(replica) ?? 0);
  }

  /** Whether the summary names something that we do not have. */
  lacks(theirs: Summary): boolean {
    const ours = this.#config.holder.summary();
    if (this.#config.wants === 'all' && theirs.csn > ours.csn) return true;
    return byReplica(theirs.vector)
      .some(([replica, seq]) => seq > this.#knownSeq(ours, replica));
  }
}

export function lacksContext(
  { context, id }: Update, csn: number, known: (replica: ReplicaId) => number,
): boolean {
  if (context.csn > csn) return true;
  for (const key in context.vector) {
    if (!Object.hasOwn(context.vector, key)) continue;
    // reason: for-in returns keys as plain strings.
    const replica = key as ReplicaId;
    if (replica !== id.replica && (context.vector[replica] ?? 0) > known(replica)) return true;
  }
  return false;
}

function freshEntries(
  entries: readonly CommitEntry[], csn: number,
): { fresh: CommitEntry[]; isGap: boolean } {
  const fresh: CommitEntry[] = [];
  let next = csn + 1;
  for (const entry of entries) {
    if (entry.csn < next) continue;
    if (entry.csn > next) return { fresh, isGap: true };
    fresh.push(entry);
    next += 1;
  }
  return { fresh, isGap: false };
}
