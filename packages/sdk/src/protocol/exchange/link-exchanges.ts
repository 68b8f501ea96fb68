/**
 * Synchronizes all spaces that share one link, after the greeting (`hello` and `welcome`). It
 * passes each message to the exchange of its space, lets the spaces take turns so that not too much
 * is on its way at a time (the link's window), and acknowledges frames. Client, server and peers
 * use the same code. The owner decides who may open which space, and handles hello, welcome, ping
 * and pong.
 */
import { encodeMessage } from '../wire/codec.js';
import { Exchange, type ExchangeConfig } from './exchange.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { LinkFlow, type FlowTotals } from './link-flow.js';
import {
  isCounted, type Ack, type Fail, type Message, type Open, type Opened, type SpaceMessage,
} from '../wire/message.js';
import type { CommitSender } from './commit-sender.js';

export interface LinkExchangesConfig {
  send(frame: string): void;
  /**
   * Makes the frame of a message. The receiver must turn it into the same message before it calls
   * `onMessage`. Default: `encodeMessage`.
   */
  readonly encode?: ((message: Message) => string) | undefined;
  /** See `SenderConfig.messageChars`. */
  readonly messageChars?: number | undefined;
  /** See `SenderConfig.isQuiet`. */
  readonly isQuiet?: boolean | undefined;
  /** True for the client of a quiet link. See `limits.lateAckMs`. */
  readonly acksLate?: boolean | undefined;
  /** The peer opens a space that is not open here. Answer now or later with `open` or `refuse`. */
  wanted(space: SpaceId): void;
  /** The peer refused something in a space; see `Fail`. */
  failed(fail: SpaceFail): void;
  /** We refused what the peer sends in a space. `restart` asks for it again. */
  refused?(fail: SpaceFail): void;
  /** The peer has left a space, and its exchange has ended. */
  left(space: SpaceId): void;
  /** There is something to send: call `pump` before the current turn ends. */
  pumpSoon(): void;
}

export type SpaceFail = Fail & { readonly space: SpaceId };
export type SpaceOffer = Pick<ExchangeConfig, 'holder' | 'wants' | 'self' | 'peer' | 'staging'>;

export class LinkExchanges {
  /**
   * True if a link that loses no frames has carried much before the last `beat`. An answer that is
   * missing then probably waits behind other data, and asking again would have it all sent twice.
   */
  isBusy = false;
  readonly #config: LinkExchangesConfig;
  readonly #Commits: typeof CommitSender | undefined;
  readonly #flow: LinkFlow;
  readonly #exchanges = new Map<SpaceId, Exchange>();
  /** Spaces that the peer has asked for, and the owner has not answered yet. */
  readonly #asked = new Map<SpaceId, Open>();
  /** Exchanges that may have something to send, in the order of their turns. */
  #ready = new Set<Exchange>();
  /** The highest `round` of all exchanges that one of the two sides has left. */
  #leftRound = 0;
  /** For a space, the others whose next updates wait until it has sent more. */
  readonly #behind = new Map<SpaceId, Set<SpaceId>>();
  #nowMs = 0;

  /** `Commits`: as for `Exchange`. */
  constructor(config: LinkExchangesConfig, Commits?: typeof CommitSender) {
    this.#config = config;
    this.#Commits = Commits;
    this.#flow = new LinkFlow(config.acksLate);
  }

  get flow(): FlowTotals {
    return this.#flow.totals;
  }

  /** For large frames that belong to no exchange, but share the window. */
  get window(): LinkFlow {
    return this.#flow;
  }

  get spaces(): IterableIterator<SpaceId> {
    return this.#exchanges.keys();
  }

  has(space: SpaceId): boolean {
    return this.#exchanges.has(space);
  }

  /** The peer's question for a space, until the owner answers it. */
  asked(space: SpaceId): Open | undefined {
    return this.#asked.get(space);
  }

  /** False while we drop the peer's data for the space, as from a refusal until we ask again. */
  isReceiving(space: SpaceId): boolean {
    return this.#exchanges.get(space)?.isReceiving === true;
  }

  /** True while all rows of the space are on their way to us. */
  isTransferring(space: SpaceId): boolean {
    return this.#exchanges.get(space)?.isTransferring === true;
  }

  /** True if the peer answers a question that we asked before the space was left. */
  isLate(opened: Opened): boolean {
    return this.#exchanges.get(opened.space)?.isLate(opened) === true;
  }

  /**
   * Begins to synchronize a space on this link. If the peer has asked for the space before, this
   * also answers the peer.
   */
  open(space: SpaceId, offer: SpaceOffer): void {
    if (this.#exchanges.has(space)) return;
    const exchange: Exchange = new Exchange({
      ...offer,
      space,
      round: this.#leftRound,
      messageChars: this.#config.messageChars,
      isQuiet: this.#config.isQuiet,
      hasSent: (other, id) => {
        if (this.#exchanges.get(other)?.hasSent(id) === true) return true;
        this.#behind.set(other, (this.#behind.get(other) ?? new Set<SpaceId>()).add(space));
        return false;
      },
      out: (message) => this.#send(message),
      ready: () => this.#enlist(exchange),
      failed: (fail) => this.#config.failed({ ...fail, space }),
      refused: (fail) => this.#config.refused?.({ ...fail, space }),
    }, this.#Commits);
    this.#exchanges.set(space, exchange);
    exchange.start();
    const asked = this.#asked.get(space);
    this.#asked.delete(space);
    if (asked !== undefined) exchange.onMessage(asked, 0);
  }

  /** Call this after we refused what the peer sends in this space. It asks the peer again. */
  restart(space: SpaceId): void {
    this.#exchanges.get(space)?.start();
  }

  /** Leaves a space on this link and tells the peer. */
  leave(space: SpaceId): void {
    const exchange = this.#exchanges.get(space);
    if (exchange === undefined) return;
    exchange.stop();
    this.#left(exchange);
  }

  /** Refuses a space that the peer asked for, or ends one that is open, and tells the peer why. */
  refuse(space: SpaceId, code: string, message: string, retryMs?: number): void {
    this.refuseWith({ space, code, message, ...(retryMs !== undefined && { retryMs }) });
  }

  /** Like `refuse`, with any fields of the message. */
  refuseWith(fail: Omit<SpaceFail, 'kind'>): void {
    const { space } = fail;
    const exchange = this.#exchanges.get(space);
    if (exchange !== undefined) this.#forget(exchange);
    this.#asked.delete(space);
    this.#send({ kind: 'fail', ...fail });
  }

  /** Call this when the holder of a space has something new to send. */
  changed(space: SpaceId): void {
    this.#exchanges.get(space)?.changed();
  }

  /** Takes one decoded message of a space, or an ack. `chars`: the length of its frame. */
  onMessage(message: SpaceMessage | Ack, chars: number, nowMs: number): void {
    this.#nowMs = nowMs;
    if (message.kind === 'ack') {
      this.#flow.onAck(message, nowMs);
      if (this.#ready.size > 0) this.#config.pumpSoon();
      return;
    }
    if (isCounted(message.kind)) this.acknowledge(chars, nowMs);
    const exchange = this.#exchanges.get(message.space);
    if (exchange !== undefined) this.#toExchange(exchange, message, chars);
    else this.#toNobody(message);
  }

  /** Counts a frame as received. Pass a length of 0 to `onMessage` if it is handled only later. */
  acknowledge(chars: number, nowMs: number): void {
    const ack = this.#flow.onReceived(chars, nowMs);
    if (ack !== undefined) this.#send(ack);
  }

  /**
   * Sends as much as the window allows, and lets the spaces take turns. A page that the peer has
   * already is skipped. It does not use the window, but takes as much work as a sent page. After a
   * whole window of sent and skipped pages, the rest waits for the next turn. Returns the chars of
   * both.
   */
  pump(nowMs: number): number {
    this.#nowMs = nowMs;
    let doneChars = 0;
    // Each round has its own set. If one set were filled and emptied for every message, its
    // internal tables would refer to each other and stay in memory.
    while (this.#ready.size > 0 && this.#flow.roomChars > 0) {
      if (doneChars >= limits.windowChars) {
        this.#config.pumpSoon();
        break;
      }
      const round = this.#ready;
      this.#ready = new Set();
      for (const exchange of round) {
        if (this.#exchanges.get(exchange.space) !== exchange) continue;
        const leftChars = limits.windowChars - doneChars;
        const roomChars = Math.min(this.#flow.roomChars, leftChars, limits.turnChars);
        const chars = roomChars > 0 ? exchange.pump(roomChars) : 0;
        doneChars += chars;
        if (roomChars <= 0 || chars > 0) this.#ready.add(exchange);
        if (chars > 0) this.#wakeBehind(exchange.space);
      }
    }
    return doneChars;
  }

  /**
   * Call it at `wakeAtMs` or later. `stalled`: close the link, because the other side no longer
   * reads.
   */
  tick(nowMs: number): 'ok' | 'stalled' {
    this.#nowMs = nowMs;
    const ack = this.#flow.dueAck(nowMs);
    if (ack !== undefined) this.#send(ack);
    return this.#flow.stalledSince(nowMs) === undefined ? 'ok' : 'stalled';
  }

  /** See `LinkFlow.resume`. */
  resume(nowMs: number): void {
    this.#flow.resume(nowMs);
  }

  /** When `tick` must be called next; undefined if it need not be called. */
  get wakeAtMs(): number | undefined {
    return this.#flow.wakeAtMs;
  }

  /** Call it about every `limits.pingIntervalMs`. It repeats messages that may have been lost. */
  beat(nowMs: number): void {
    this.#nowMs = nowMs;
    this.isBusy = this.#config.isQuiet === true && this.#flow.isBusy(nowMs);
    for (const exchange of this.#exchanges.values()) exchange.beat(this.isBusy);
  }

  #toExchange(exchange: Exchange, message: SpaceMessage, chars: number): void {
    exchange.onMessage(message, chars);
    if (message.kind !== 'leave') return;
    this.#left(exchange);
    this.#config.left(message.space);
  }

  #toNobody(message: SpaceMessage): void {
    switch (message.kind) {
      case 'open':
        return this.#ask(message);
      case 'leave':
        this.#asked.delete(message.space);
        return;
      case 'fail':
        return this.#config.failed(message);
      default:
        // This frame was sent before the peer knew that we left the space.
        return;
    }
  }

  #ask(open: Open): void {
    const { space } = open;
    const isKnown = this.#asked.has(space);
    if (!isKnown && this.#asked.size + this.#exchanges.size >= limits.spacesPerLinkMax) {
      const max = limits.spacesPerLinkMax;
      const message = `Cannot open '${space}': this link has ${max} spaces. Leave one.`;
      return this.refuse(space, 'too-many-spaces', message);
    }
    this.#asked.set(space, open);
    if (!isKnown) this.#config.wanted(space);
  }

  #wakeBehind(space: SpaceId): void {
    const behind = this.#behind.get(space);
    if (behind === undefined) return;
    this.#behind.delete(space);
    for (const other of behind) this.changed(other);
  }

  #enlist(exchange: Exchange): void {
    if (this.#exchanges.get(exchange.space) !== exchange) return;
    this.#ready.add(exchange);
    this.#config.pumpSoon();
  }

  #left(exchange: Exchange): void {
    this.#leftRound = Math.max(this.#leftRound, exchange.round);
    this.#forget(exchange);
  }

  #forget(exchange: Exchange): void {
    this.#exchanges.delete(exchange.space);
    this.#ready.delete(exchange);
    this.#behind.delete(exchange.space);
  }

  #send(message: Message): number {
    const frame = (this.#config.encode ?? encodeMessage)(message);
    if (isCounted(message.kind)) this.#flow.onSent(frame.length, this.#nowMs);
    this.#config.send(frame);
    return frame.length;
  }
}
