/**
 * Synchronizes one space over one link, in both directions (anti-entropy). Both ends run this same
 * state machine, for any pair: client and server, two replicas, two tabs. The data of this side is
 * behind the interface `Holder`, and the other side is called the peer.
 *
 * The sending half and the receiving half do not wait for each other, with one exception: a client
 * that receives commits limits how many of its updates wait for an outcome at a time, so that it
 * still learns their outcomes. Petersen et al., SOSP'97 §3.
 */
import { ExchangeReceiver, type Wants } from './exchange-receiver.js';
import { ExchangeSender } from './exchange-sender.js';
import type { Holder, Sending } from '../wire/holder.js';
import type { ReplicaId, SpaceId, UpdateId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { Fail, Opened, SpaceMessage } from '../wire/message.js';
import { PageStaging } from './page-staging.js';
import type { CommitSender } from './commit-sender.js';

export interface ExchangeConfig {
  readonly space: SpaceId;
  readonly holder: Holder;
  /**
   * What this side asks for. `all`: commits and tentative updates (a replica). `updates`: only
   * tentative updates (a server, which makes the commits itself). `nothing`: this side only sends.
   * If a side does not ask for commits, the other side follows its history of the space.
   */
  readonly wants: Wants;
  /**
   * Our own replica id, and the id of the replica behind the link. Undefined for a side that is no
   * replica (a server).
   */
  readonly self?: ReplicaId | undefined;
  readonly peer?: ReplicaId | undefined;
  /**
   * The pages of a full transfer that have arrived so far. Pass the same object to each later
   * exchange of the space, so that an interrupted transfer continues where it stopped.
   */
  readonly staging?: PageStaging | undefined;
  /**
   * The highest `round` that earlier exchanges of the space may have used on this link. Answers to
   * those may still arrive, and must not be taken for answers to this exchange.
   */
  readonly round?: number;
  /** Undefined: the link has no other spaces. */
  readonly hasSent?: Sending['hasSent'] | undefined;
  /** See `SenderConfig.messageChars`. Default: `limits.messageCharsTarget`. */
  readonly messageChars?: number | undefined;
  /** See `SenderConfig.isQuiet`. */
  readonly isQuiet?: boolean | undefined;
  /** Sends the message now and returns the length of its frame in chars. */
  out(message: SpaceMessage): number;
  /**
   * Called when there may be something to send. Remember this exchange, and call its `pump` later,
   * not within this call.
   */
  ready?(): void;
  /**
   * Called when the peer has refused what we send or, without `sendingOnly`, the whole space. We
   * send nothing more until the peer asks again. It does so when we ask again (`start`).
   */
  failed?(fail: Fail): void;
  /**
   * Called when we have refused what the peer sends, and told the peer. It sends nothing more until
   * we ask again (`start`).
   */
  refused?(fail: Fail): void;
}

export class Exchange {
  readonly space: SpaceId;
  readonly #config: ExchangeConfig;
  readonly #sender: ExchangeSender;
  readonly #receiver: ExchangeReceiver;
  #isStopped = false;

  /**
   * `Commits` sends commits to a peer that wants them. Without it, this side has only updates to
   * send.
   */
  constructor(config: ExchangeConfig, Commits?: typeof CommitSender) {
    const { space, holder, wants, self, peer, messageChars = limits.messageCharsTarget } = config;
    const out = (message: SpaceMessage): number => config.out(message);
    this.space = space;
    this.#config = config;
    this.#sender = new ExchangeSender({
      space, holder, self, peer, out, isAuthority: wants !== 'all',
      Commits, messageChars, hasSent: config.hasSent, isQuiet: config.isQuiet,
      feed: () => this.#receiver.feed, isLoading: () => this.#receiver.isTransferring,
    });
    this.#receiver = new ExchangeReceiver({
      space, holder, wants, peer, round: config.round,
      staging: config.staging ?? new PageStaging(),
      out: (message) => {
        const chars = out(message);
        if (message.kind === 'fail') config.refused?.(message);
        return chars;
      },
    });
  }

  get isReceiving(): boolean {
    return this.#receiver.feed !== 'none';
  }

  get isTransferring(): boolean {
    return this.#receiver.isTransferring;
  }

  /** The number of our latest question. */
  get round(): number {
    return this.#receiver.round;
  }

  /** True if the peer answers an earlier exchange of the space on this link. */
  isLate({ round }: Opened): boolean {
    return round <= (this.#config.round ?? 0);
  }

  /** See `ExchangeSender.hasSent`. */
  hasSent(id: UpdateId): boolean {
    return this.#sender.hasSent(id);
  }

  /** Asks the peer for what we lack. Call it again after a refusal. */
  start(): void {
    if (!this.#isStopped) this.#receiver.ask();
  }

  /** `chars`: the length of the message's frame. */
  onMessage(message: SpaceMessage, chars: number): void {
    if (this.#isStopped) return;
    switch (message.kind) {
      case 'open':
        // Do this before anything is sent: a holder may learn from it that a copy of itself exists,
        // and then holds back its own updates.
        if (message.newest !== undefined) this.#config.holder.learned?.(message);
        this.#sender.onOpen(message);
        this.#receiver.maybeAskAgain();
        return this.#config.ready?.();
      case 'have':
        this.#sender.onHave(message);
        this.#sender.changed();
        return this.#config.ready?.();
      case 'held':
        return this.#sender.onHeld(message);
      case 'updates':
        if (this.#receiver.onUpdates(message)) this.#sender.peerSent(message.updates);
        return this.#config.ready?.();
      case 'leave':
        return this.#end();
      case 'fail':
        this.#sender.stop();
        if (message.sendingOnly !== true) this.#receiver.stop();
        return this.#config.failed?.(message);
      default:
        return this.#receive(message, chars);
    }
  }

  /**
   * Sends about `budgetChars` chars at most and returns how many it sent. 0: there is nothing to
   * send until something changes.
   */
  pump(budgetChars: number): number {
    return this.#isStopped ? 0 : this.#sender.pump(budgetChars);
  }

  /**
   * Call this when the holder has something new: own updates that may be sent, or updates and
   * commits from elsewhere.
   */
  changed(): void {
    if (this.#isStopped) return;
    this.#receiver.changed();
    this.#sender.changed();
    this.#config.ready?.();
  }

  /** Call this about every `limits.pingIntervalMs`. It repeats messages that may have been lost. */
  beat(isBusy?: boolean): void {
    if (this.#isStopped) return;
    this.#receiver.beat(isBusy);
    this.#sender.beat();
  }

  /** Leaves the space on this link. Messages that still arrive are dropped. */
  stop(): void {
    if (this.#isStopped) return;
    this.#config.out({ kind: 'leave', space: this.space });
    this.#end();
  }

  #receive(message: ReceiverMessage, chars: number): void {
    this.#hand(message, chars);
    // Updates that were held back may be sent now.
    this.#sender.changed();
    this.#config.ready?.();
  }

  #hand(message: ReceiverMessage, chars: number): void {
    switch (message.kind) {
      case 'opened':
        return this.#receiver.onOpened(message);
      case 'commits':
        return this.#receiver.onCommits(message);
      case 'transfer':
        this.#sender.peerOffered(message);
        return this.#receiver.onTransfer(message);
      case 'page':
        return this.#receiver.onPage(message, chars);
      case 'transferred':
        return this.#receiver.onTransferred(message);
    }
  }

  #end(): void {
    this.#isStopped = true;
    this.#sender.stop();
    this.#receiver.stop();
  }
}

type ReceiverMessage = Extract<
  SpaceMessage, { readonly kind: 'opened' | 'commits' | 'transfer' | 'page' | 'transferred' }
>;
