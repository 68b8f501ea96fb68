/**
 * Keeps up one connection (a *link*) to a server. A session gets the token from the app, connects,
 * exchanges the greetings `hello` and `welcome`, and checks that the server still answers. From the
 * `welcome` on, the link is *live*. After a loss the session decides where (addresses.ts) and when
 * to connect again. It knows nothing of the data that is exchanged.
 *
 * A link counts as healthy only while something is heard on it. The state of the socket is no
 * proof: a socket can stay "open" for minutes after its network has gone.
 */
import { Backoff } from '../../protocol/data/backoff.js';
import {
  CLOSE_TOO_LARGE, CLOSE_UNREADABLE, DEFLATE, encodeMessage, OxbowError, PROTOCOL_NEWEST,
  PROTOCOL_OLDEST, protocolVersions, SDK_VERSION, SMALL_MESSAGES,
  type Ack, type Fail, type Hello, type Message, type ReplicaId, type SpaceId, type Welcome,
} from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { withCure } from '../../protocol/data/with-cure.js';
import * as limits from '../../protocol/data/limits.js';
import { QUIET } from '../../protocol/wire/message.js';
import { Addresses } from './addresses.js';
import type { LinkId, ReplicaOutputs, Token } from '../primitives/outputs.js';
import type { Stall } from '../primitives/stall.js';
import { KeptSlices } from './link-slices.js';
import { isOfOneNode, isUnheard, remedyFor } from './refusal.js';
import { alsoUnavailable } from './token-errors.js';

type State =
  | { readonly kind: 'offline' }
  | {
      readonly kind: 'waiting';
      readonly deadlineMs: number;
      /** How early the next attempt may come if something waits to be sent. */
      readonly soonestMs: number;
      readonly reason: string;
      readonly requested?: true;
    }
  | {
      readonly kind: 'asking';
      readonly deadlineMs: number;
      /** A link that opens in the meantime, which saves a round trip. Its failure is no attempt. */
      link?: LinkId | undefined;
      isOpen?: boolean;
    }
  | {
      readonly kind: 'connecting';
      readonly link: LinkId;
      readonly deadlineMs: number;
      readonly token: string | undefined;
    }
  | { readonly kind: 'greeting'; readonly link: LinkId; readonly deadlineMs: number }
  | {
      readonly kind: 'live';
      readonly link: LinkId;
      readonly sinceMs: number;
      readonly welcome: Welcome;
    }
  /**
   * The server refuses this client, for example because of its token or its version. We ask again
   * later, because either side may have changed.
   */
  | { readonly kind: 'refused'; readonly deadlineMs: number };

/** The state of one connection, as `health.links` shows it. */
export interface LinkHealth {
  /** The name of the transport. */
  readonly transport: string;
  /**
   * `live` means connected. `resuming` means that the connection was just lost and is being
   * replaced, for example while one server hands over to another. `waiting` means that the replica
   * will try again after a pause. `refused` means that the server turned this client away, so the
   * next attempt comes much later.
   */
  readonly state: 'offline' | 'waiting' | 'connecting' | 'resuming' | 'live' | 'refused';
  /** The address in use, if the transport has several. */
  readonly address?: string;
  /**
   * What carries a live connection to a server. `http` means that no WebSocket gets through, so the
   * client uses long polling for now.
   */
  readonly via?: 'websocket' | 'http';
  /** Why the connection is not live, if that is known. */
  readonly reason?: string;
  /** Set if the state is `waiting` because a server has asked for a pause. */
  readonly requested?: true;
  /** The error code, if the server refused the connection. */
  readonly code?: string;
  /**
   * Set from when a token expires until the next connection is live. In this case the server ended
   * the connection, so the network is not at fault.
   */
  readonly renewing?: true;
  /** The version of the app that the server runs. It is set while the connection is live. */
  readonly appVersion?: number | undefined;
  /**
   * The spaces in which the server cannot commit, because it cannot reach the leader of their
   * partition. A space's own health has this field only if that space is affected.
   */
  readonly leaderless?: readonly string[] | undefined;
}

/** The code that sends and receives data over the link: the state machine of the replica. */
export interface SessionOwner {
  /**
   * The server has verified this user. Returns an error if the data on our disk belongs to another
   * one.
   */
  refusalOf(user: string | null): OxbowError | undefined;
  onLive(session: Session, link: LinkId, welcome: Welcome): void;
  /** The link has gone. Nothing can be sent on it any more. For the result, see `SyncLink.end`. */
  onDown(link: LinkId): boolean | void;
  /**
   * The server says that our replica id belongs to someone else. The session waits in the state
   * `refused`.
   */
  onReplicaRefused(session: Session): void;
  /** True if something waits for an answer on the link. */
  isWaiting(link: LinkId): boolean;
  /**
   * True if commits are on their way to us. They may come in one long message, of which nothing is
   * heard before its end.
   */
  isFetching(link: LinkId): boolean | undefined;
  /** See `LinkFlow.transitMs`. */
  transitMs?(link: LinkId): number | undefined;
  /** Returns an ack for what has arrived on the link, unless all of it is acknowledged. */
  owedAck?(link: LinkId): Ack | undefined;
  /** The state of the connection, which the app sees as `health`, has changed. */
  onHealth(): void;
}

/** What a session must know about a transport. */
export interface Way {
  readonly name: string;
  /** True if the app has given a token, or a function that gets one. */
  readonly hasToken: boolean;
  /** The addresses of one service. Absent if the transport has none to choose from. */
  readonly addresses?: readonly string[];
  readonly preferFirst?: boolean | undefined;
  readonly features?: readonly string[] | undefined;
}

export interface SessionConfig {
  readonly transport: number;
  readonly way: Way;
  readonly app: { readonly name: string; readonly version: number };
  readonly replica: ReplicaId;
  /**
   * Returns a new number for a link or a token request. All sessions of the replica share this
   * function.
   */
  readonly nextNumber: () => number;
  readonly random: () => number;
  readonly out: Pick<ReplicaOutputs, 'askToken' | 'connect' | 'send' | 'cut' | 'report'>;
  readonly owner: SessionOwner;
}

export class Session {
  readonly slices = new KeptSlices();
  /**
   * The refusals of spaces whose leader the server cannot reach. They outlast the link, because the
   * next server needs a while to say the same.
   */
  readonly leaderless = new Map<SpaceId, Stall>();
  /** The latest `login-required`. Unlike `health`, it has the app's own error as its cause. */
  loginError: OxbowError | undefined;
  readonly #config: SessionConfig;
  readonly #backoff: Backoff;
  readonly #addresses: Addresses;
  #state: State = { kind: 'offline' };
  /** When the last message arrived. */
  #heardMs = 0;
  /**
   * When we sent the greeting or ping that is not answered yet. Unset after this program was
   * suspended, because that time would be counted as slowness of the other side.
   */
  #askedMs: number | undefined;
  #roundTripMs: number | undefined;
  /** The longest recent time between a ping and the next message, over all links. */
  #slowMs = 0;
  /** When an answer to the ping must have arrived. Any message counts as an answer. */
  #answerByMs: number | undefined;
  /**
   * True if the app was asked for a new token since the last link that lived for `resumeMs`. To
   * ask once more would not help.
   */
  #renewed = false;
  /** The token for the present round of attempts, in which each address is tried once. */
  #roundToken: { readonly token: string | undefined } | undefined;
  /** Why the app could not give a token, as it was last reported. Cleared when a token comes. */
  #tokenFailure: string | undefined;
  /**
   * The latest request for a token. Answers to earlier requests are ignored. A live link goes on
   * while we wait for the token.
   */
  #ask: Token | undefined;
  /**
   * The latest refusal by a server. It is shown until a link is live, or until an attempt fails for
   * another reason.
   */
  #refusal: { readonly code: string; readonly reason: string } | undefined;
  /** Why the last round of attempts has failed. It is still shown during the next one. */
  #failure: { readonly reason: string } | undefined;
  /** The shortest pause that a server has asked for in the present round of attempts. */
  #roundPauseMs = Infinity;
  /**
   * When a link was lost that had worked for a while. Unset when another link has replaced it, or
   * was not found in time.
   */
  #lostMs: number | undefined;
  /**
   * How many links we have cut because the server seemed to hang, since the last link that worked
   * for long.
   */
  #suspicions = 0;
  /** The server has asked for a fresh token on the live link. See `Welcome.renewal`. */
  #renewal: number | undefined;
  /** See `LinkHealth.renewing`. */
  #isRenewing = false;
  /** What the hello announces. It changes if the network turns out not to carry some frames. */
  #features: readonly string[] | undefined;
  #via: LinkHealth['via'];
  #nowMs = 0;

  constructor(config: SessionConfig) {
    this.#config = config;
    this.#features = config.way.features;
    const bounds = {
      baseMs: limits.reconnectMsMin,
      maxMs: limits.reconnectMsMax,
      growth: limits.reconnectGrowth,
    };
    this.#backoff = new Backoff(bounds, config.random);
    const { addresses = [], preferFirst } = config.way;
    this.#addresses = new Addresses(addresses, config.random, preferFirst);
  }

  get replica(): ReplicaId {
    return this.#config.replica;
  }

  get transport(): number {
    return this.#config.transport;
  }

  /** The number of the present link, even if it is not ready for use yet. */
  get link(): LinkId | undefined {
    return 'link' in this.#state ? this.#state.link : undefined;
  }

  get isLive(): boolean {
    return this.#state.kind === 'live';
  }

  /** True while an attempt to connect is under way. */
  get isTrying(): boolean {
    return ['asking', 'connecting', 'greeting'].includes(this.#state.kind);
  }

  /** The protocol version of the live link. */
  get version(): number | undefined {
    return this.#state.kind === 'live' ? this.#state.welcome.version : undefined;
  }

  /** See `Welcome.features`. False while no link is live. */
  has(feature: string): boolean {
    return this.#state.kind === 'live' && this.#state.welcome.features?.includes(feature) === true;
  }

  /** See `QUIET`. */
  get isQuiet(): boolean {
    return this.has(QUIET);
  }

  /** Set after a proxy has refused a message as too large. */
  get messageChars(): number | undefined {
    return this.#features?.includes(SMALL_MESSAGES) ? limits.smallMessageChars : undefined;
  }

  /** Time from the latest greeting or ping to its answer, ms. Undefined before the first answer. */
  get roundTripMs(): number | undefined {
    return this.#roundTripMs;
  }

  /** `SessionPool.health` adds `leaderless`. */
  get health(): LinkHealth {
    return this.#isRenewing ? { ...this.#stateHealth, renewing: true } : this.#stateHealth;
  }

  get #stateHealth(): LinkHealth {
    const state = this.#state;
    const transport = this.#config.way.name;
    switch (state.kind) {
      case 'offline': return { transport, state: 'offline' };
      case 'live': {
        const { appVersion } = state.welcome;
        return { transport, state: 'live', ...this.#address, appVersion, ...(this.#via && { via: this.#via }) };
      }
      case 'waiting':
        if (this.#isResuming) return { transport, state: 'resuming' };
        return {
          transport, state: 'waiting', reason: state.reason, ...(state.requested && { requested: true }),
        };
      case 'refused':
      case 'asking':
      case 'connecting':
      case 'greeting':
        if (this.#refusal !== undefined) return { transport, state: 'refused', ...this.#refusal };
        return {
          transport, state: this.#isResuming ? 'resuming' : 'connecting', ...this.#address, ...this.#failure,
        };
    }
  }

  /** When to call `tick`; undefined if nothing is due. */
  get deadlineMs(): number | undefined {
    const state = this.#state;
    switch (state.kind) {
      case 'offline': return undefined;
      case 'refused': return state.deadlineMs;
      case 'waiting':
      case 'asking':
      case 'connecting':
      case 'greeting': return this.#orResumed(state.deadlineMs);
      case 'live':
        // Only a link that has lived for `resumeMs` is replaced without showing as offline.
        return this.#answerByMs ?? (this.#isToMove(state.link)
          ? Math.max(this.#heardMs, state.sinceMs + limits.resumeMs)
          : this.#heardMs + this.#patienceMs(state.link));
    }
  }

  /**
   * Connects now, unless an attempt is under way: at the start, at `goOnline`, or when the network
   * may have changed. A live link is tested with a ping, because after a sleep it is often dead.
   * `keepsBackoff`: if the attempt fails, the pauses go on growing.
   */
  hurry(now: number, keepsBackoff = false): void {
    this.#nowMs = now;
    const state = this.#state;
    if (state.kind === 'live') {
      if (this.#answerByMs === undefined) this.#ping(limits.probeMs, now);
      // The answer to an earlier ping serves as well, unless it may wait behind a long message.
      else if (!this.#config.owner.isFetching(state.link)) {
        this.#answerByMs = Math.min(this.#answerByMs, now + this.#answerMs(limits.probeMs));
      }
      return;
    }
    if (state.kind === 'asking' || this.link !== undefined) return;
    if (!keepsBackoff) this.#backoff.succeeded();
    this.#renewed = false;
    this.#addresses.begin();
    this.#beginRound(now);
    this.#connectEarly();
  }

  /** Not if the token is likely to fail again, or if the address may still change. */
  #connectEarly(): void {
    const state = this.#state;
    const isInDoubt = this.#tokenFailure ?? this.#refusal ?? this.#addresses.leader;
    if (state.kind !== 'asking' || isInDoubt !== undefined) return;
    state.link = this.#config.nextNumber();
    this.#config.out.connect(this.#config.transport, state.link, this.#addresses.current);
  }

  /** Returns true if the session waits for a token. It goes on waiting. */
  #dropEarly(reason: string): boolean {
    const state = this.#state;
    if (state.kind !== 'asking') return false;
    if (state.link !== undefined) this.#config.out.cut(state.link, reason);
    state.link = undefined;
    return true;
  }

  /**
   * Something is to be sent. After many failures the next attempt may be half a minute away, so it
   * is moved forward.
   */
  wanted(now: number): void {
    const state = this.#state;
    if (state.kind !== 'waiting' || state.soonestMs >= state.deadlineMs) return;
    this.#become({ ...state, deadlineMs: Math.max(now, state.soonestMs) });
  }

  /**
   * Replaces the link by a new one, so that the server checks the rights of the user again. The old
   * link stays in use until the app has given a token.
   */
  renew(now: number): void {
    if (this.#config.way.hasToken) this.#askToken();
    else this.#greetWith(undefined, now);
  }

  goOffline(): void {
    this.#lostMs = undefined;
    this.#drop('offline');
    this.#become({ kind: 'offline' });
  }

  /**
   * Ends the link, if there is one. The next attempt goes to another address at once. If all
   * addresses have been tried, it follows after a pause.
   */
  cut(reason: string, now: number, how: Loss = {}): void {
    if (this.link === undefined || this.#dropEarly(reason)) return;
    this.#adaptTo(reason);
    this.#lost(reason, now, how);
  }

  /** If the next link carried the same frames, it would end in the same way. */
  #adaptTo(reason: string): void {
    const features = this.#features ?? [];
    if (reason.startsWith(`code ${CLOSE_UNREADABLE}`)) {
      this.#features = features.filter((feature) => feature !== DEFLATE);
    } else if (reason.startsWith(`code ${CLOSE_TOO_LARGE}`)) {
      if (this.messageChars === undefined) this.#features = [...features, SMALL_MESSAGES];
      else this.#config.out.report(tooLargeForProxy());
    }
  }

  /**
   * The server has refused a space in `leaderless` once more. Another server may do better. Returns
   * true if the link has ended.
   */
  maybeMove(now: number, isAnyServed: boolean): boolean {
    const state = this.#state;
    const moves = state.kind === 'live'
      && this.#addresses.shouldMove(now, state.sinceMs, isAnyServed);
    if (moves) this.#lost('a space has no leader there', now);
    return moves;
  }

  /** Ends the link for a reason on our side, and connects again after a pause. */
  rest(reason: string, now: number): void {
    if (this.link !== undefined) this.#pause(reason, now);
  }

  /**
   * Tells the other side what is wrong with its message, and ends the link. The next attempt
   * follows.
   */
  refuse(error: OxbowError, now: number): void {
    this.send({ kind: 'fail', code: error.code, message: error.message });
    this.#config.out.report(error);
    this.cut(error.code, now);
  }

  /** Ends the link as if the other side had refused us, because it can't serve this replica. */
  turnDown({ code, message }: OxbowError, now: number): void {
    this.#onFail({ kind: 'fail', code, message }, now);
  }

  send(message: Message): void {
    const { link } = this;
    if (link !== undefined) this.#config.out.send(link, encodeMessage(message));
  }

  tokenFor(ask: Token, token: string | undefined, now: number): void {
    if (this.#ask !== ask) return;
    this.#tokenFailure = undefined;
    if (this.#refusal?.code === 'login-required') this.#refusal = undefined;
    const renewal = this.#renewal;
    this.#renewal = undefined;
    if (renewal === undefined) this.#greetWith(token, now);
    else this.#sayHello(token, { renewal });
  }

  tokenFailed(ask: Token, error: OxbowError, now: number): void {
    if (this.#ask !== ask) return;
    if (error.code === 'login-required' && !this.isLive) {
      this.#dropEarly(error.code);
      this.loginError = error;
      this.#refusal = { code: error.code, reason: error.message };
      // Only the token function can tell that the user has logged in again, so keep asking it.
      return this.#become({ kind: 'refused', deadlineMs: now + this.#backoff.nextMs() });
    }
    // A client that is offline all day fails at every attempt. Report that once.
    if (error.message !== this.#tokenFailure) {
      this.#config.out.report(error);
      if (error.code === 'login-required') this.#config.out.report(alsoUnavailable(error));
    }
    this.#tokenFailure = error.message;
    // No other address can help without a token.
    if (!this.isLive) this.#pause(error.message, now);
  }

  #greetWith(token: string | undefined, now: number): void {
    const state = this.#state;
    if (state.kind === 'asking' && state.link !== undefined) {
      this.#roundToken = { token };
      const deadlineMs = now + this.#addresses.attemptMs;
      this.#become({ kind: 'connecting', link: state.link, token, deadlineMs });
      if (state.isOpen === true) this.linkOpened(now);
      return;
    }
    this.#noteLoss(now);
    this.#drop('renewed');
    this.#roundToken = { token };
    this.#addresses.follow(now);
    this.#connect(token, now);
  }

  /** Says what carries the link that is about to open. */
  carriedBy(via: LinkHealth['via']): void {
    this.#via = via;
  }

  linkOpened(now: number): void {
    if (this.#state.kind === 'asking') this.#state.isOpen = true;
    if (this.#state.kind !== 'connecting') return;
    const { link, token } = this.#state;
    const deadlineMs = now + Math.min(limits.helloTimeoutMs, this.#addresses.attemptMs);
    this.#become({ kind: 'greeting', link, deadlineMs });
    this.#askedMs = now;
    const { unreachable } = this.#addresses;
    this.#sayHello(token, unreachable ? { unreachable } : {});
  }

  #sayHello(token: string | undefined, more: Pick<Hello, 'unreachable' | 'renewal'>): void {
    const { app, replica } = this.#config;
    const features = this.#features;
    this.send({
      kind: 'hello', versions: protocolVersions, sdkVersion: SDK_VERSION,
      app: app.name, appVersion: app.version, replica,
      ...(token === undefined ? {} : { token }), ...(features && { features }), ...more,
    });
  }

  /**
   * Handles messages about the link itself. Returns true for messages about data, which the caller
   * must handle.
   */
  onMessage(message: Message, now: number): boolean {
    // Before the hello, a server only says that it has waited too long, or that it stops.
    if (this.#dropEarly(message.kind)) return false;
    this.heard(now);
    switch (message.kind) {
      case 'ping':
        this.#answerPing();
        return false;
      case 'pong':
        this.#answered(now);
        return false;
      case 'welcome':
        this.#onWelcome(message, now);
        return false;
      case 'hello':
        this.refuse(unexpected(explain('A server must not send a hello.')), now);
        return false;
      case 'fail':
        if (message.space !== undefined) return this.isLive;
        this.#onFail(message, now);
        return false;
      default: return this.#isForSpaces(message, now);
    }
  }

  /** A frame has arrived, so the link works. */
  heard(now: number): void {
    this.#heardMs = now;
    if (now < (this.#answerByMs ?? 0)) {
      this.#slowMs = Math.max(limits.slownessKept * this.#slowMs, now - (this.#askedMs ?? now));
    }
    this.#answerByMs = undefined;
  }

  /**
   * An ack that is owed serves as the answer, and so costs no frame of its own. It also comes in
   * time from a hidden tab, which handles messages at once but may run its timers once a minute.
   */
  #answerPing(): void {
    const { link } = this;
    const ack = link === undefined ? undefined : this.#config.owner.owedAck?.(link);
    this.send(ack ?? { kind: 'pong' });
  }

  tick(now: number): void {
    this.#nowMs = now;
    if (this.#lostMs !== undefined && !this.#isResuming) {
      // The link was not replaced in time, so `health` now says what is wrong.
      this.#lostMs = undefined;
      this.#config.owner.onHealth();
    }
    if (now < (this.deadlineMs ?? Infinity)) return;
    switch (this.#state.kind) {
      case 'waiting':
        this.#addresses.rested(now);
        return this.#beginRound(now);
      case 'refused': return this.#beginRound(now);
      case 'asking': return this.#pause('the token function did not answer in time', now);
      case 'connecting': return this.#lost('no connection in time', now, { isSilent: true });
      case 'greeting': return this.#lost('no welcome in time', now, { isSilent: true });
      case 'live': return this.#heartbeat(this.#state.link, now);
      case 'offline': return;
    }
  }

  #heartbeat(link: LinkId, now: number): void {
    if (this.#answerByMs !== undefined) {
      if (now - this.#answerByMs >= limits.lateTickMs && this.#askedMs !== undefined) {
        this.#askedMs = undefined;
        this.#answerByMs = now + limits.lateGraceMs;
        return;
      }
      this.#suspicions++;
      return this.#lost('no answer to a ping', now, { isSilent: true });
    }
    if (this.#isToMove(link)) return this.renew(now);
    this.#maybeTrustAgain();
    const isFetching = this.#config.owner.isFetching(link);
    const isSuspect = this.#patienceMs(link) < limits.pingIntervalMs && !isFetching;
    this.#ping(isSuspect ? limits.suspectAnswerMs : limits.pongTimeoutMs, now, isFetching);
  }

  /** True if the leader of our spaces is another server, and nothing is under way. */
  #isToMove(link: LinkId): boolean {
    const { owner } = this.#config;
    return this.#addresses.leader !== undefined && this.#ask === undefined
      && !owner.isWaiting(link) && !owner.isFetching(link);
  }

  /**
   * How long the server may be silent before we send a ping. A server that hangs keeps its sockets
   * open. If we wait for something, and another server could do the work, we ask sooner. On a
   * quiet link the server sends the pings, so ours is needed only if they fail to come.
   */
  #patienceMs(link: LinkId): number {
    const isWaiting = this.#config.owner.isWaiting(link);
    if (isWaiting && this.#addresses.isSeveral) return limits.suspectMs;
    return this.isQuiet && !isWaiting ? limits.quietPingMs : limits.pingIntervalMs;
  }

  #ping(leastMs: number, now: number, isFetching?: boolean): void {
    this.#answerByMs = now + this.#answerMs(leastMs, isFetching);
    this.#askedMs = now;
    this.send({ kind: 'ping' });
  }

  /**
   * The server may be sending us a long message. Nothing is heard of it before its end, and the
   * answer to the ping comes after it. So slow links get more time to answer. If commits are
   * missing after a quiet link was cut for its silence, the time doubles, or each link would end
   * within the same long message. The ping itself may wait behind a long message of ours.
   */
  #answerMs(leastMs: number, isFetching?: boolean): number {
    const usualMs = Math.max(leastMs, 4 * this.#slowMs, 4 * (this.#roundTripMs ?? 0));
    const factor = 2 ** this.#suspicions;
    const mostMs = limits.pongTimeoutMs * (isFetching && this.isQuiet ? Math.min(factor, 8) : 1);
    const { link } = this;
    const transitMs = link === undefined ? 0 : this.#config.owner.transitMs?.(link) ?? 0;
    return transitMs + Math.min(usualMs * factor, mostMs);
  }

  #beginRound(now: number): void {
    this.#roundToken = undefined;
    this.#roundPauseMs = Infinity;
    this.#attempt(now);
  }

  #attempt(now: number): void {
    if (!this.#config.way.hasToken) return this.#connect(undefined, now);
    if (this.#roundToken !== undefined) return this.#connect(this.#roundToken.token, now);
    this.#become({ kind: 'asking', deadlineMs: now + limits.tokenTimeoutMs });
    this.#askToken();
  }

  #askToken(): void {
    const { nextNumber, out, transport } = this.#config;
    this.#ask = nextNumber();
    out.askToken(transport, this.#ask);
  }

  #connect(token: string | undefined, now: number): void {
    const link = this.#config.nextNumber();
    const deadlineMs = now + this.#addresses.attemptMs;
    this.#become({ kind: 'connecting', link, token, deadlineMs });
    this.#config.out.connect(this.#config.transport, link, this.#addresses.current);
  }

  #onWelcome(welcome: Welcome, now: number): void {
    if (this.#state.kind !== 'greeting') {
      // A second welcome is no mistake: some networks duplicate frames.
      if (this.#state.kind !== 'live') this.refuse(unexpected(explain('A welcome without a hello.')), now);
      else if (welcome.renewal !== undefined) {
        this.#renewal = welcome.renewal;
        this.#askToken();
      } else if (welcome.leader !== undefined) this.#addresses.advised(welcome.leader, now);
      return;
    }
    const { link } = this.#state;
    this.#addresses.succeeded();
    const refusal = isSupported(welcome)
      ? this.#config.owner.refusalOf(welcome.user) : unsupported();
    if (refusal !== undefined) return this.turnDown(refusal, now);
    this.#answered(now);
    this.#lostMs = undefined;
    this.#refusal = undefined;
    this.#become({ kind: 'live', link, sinceMs: now, welcome });
    this.#config.owner.onLive(this, link, welcome);
  }

  #answered(now: number): void {
    if (this.#askedMs !== undefined) this.#roundTripMs = now - this.#askedMs;
    this.#askedMs = undefined;
  }

  #isForSpaces(message: Message, now: number): boolean {
    if (this.isLive) return true;
    this.refuse(unexpected(explain(() => `'${message.kind}' before the welcome.`)), now);
    return false;
  }

  #onFail(fail: Fail, now: number): void {
    const { code, message } = fail;
    const remedy = remedyFor(code);
    if (remedy === 'new-token' && this.isLive) this.#isRenewing = true;
    const mayRenew = !this.#renewed || this.#hasLived(limits.resumeMs, now);
    const isSentOn = fail.redirect !== undefined && this.#addresses.redirected(fail.redirect, now);
    if (isSentOn) {
      this.#noteLoss(now);
      this.#drop(code);
      this.#attempt(now);
    } else if (remedy === 'new-token' && mayRenew) {
      // Connect again with a new token. This also helps if the app uses no tokens: at each new
      // connection, the server checks the rights of the user again.
      this.#noteLoss(now);
      this.#drop(code);
      this.#renewed = true;
      this.#beginRound(now);
    } else if (remedy === 'wait') {
      const { retryMs: pauseMs } = fail;
      if (isOfOneNode(code)) this.#lost(`${code}: ${message}`, now, { pauseMs });
      else this.#pause(`${code}: ${message}`, now, pauseMs);
      if (this.#state.kind === 'waiting') this.#state = { ...this.#state, requested: true };
    } else {
      this.#drop(code);
      this.#refusal = { code, reason: message };
      // Ask for a new token soon if the old one was refused. The user may sign in again on this
      // page, and only the app's token function notices that.
      const isOfToken = this.#config.way.hasToken && code.startsWith('token-');
      const pauseMs = isOfToken ? this.#backoff.nextMs() : this.#jittered(refusedPauseMs(fail));
      this.#become({ kind: 'refused', deadlineMs: now + pauseMs });
      if (remedy === 'new-replica') this.#config.owner.onReplicaRefused(this);
    }
  }

  #hasLived(ms: number, now: number): boolean {
    return this.#state.kind === 'live' && now - this.#state.sinceMs >= ms;
  }

  #noteLoss(now: number): void {
    this.#nowMs = now;
    if (!this.isLive) return;
    this.#roundToken = undefined;
    this.#roundPauseMs = Infinity;
    if (this.#hasLived(limits.resumeMs, now)) {
      // The link has worked for long enough that a new attempt is no burden. So pauses start short
      // again, and a new token is worth asking for.
      this.#lostMs = now;
      this.#renewed = false;
      this.#backoff.succeeded();
    }
    this.#maybeTrustAgain();
  }

  /**
   * Forgets that earlier servers seemed to hang, if this link has worked for long enough. Counts
   * only the time until the last message, because the silence after it is suspicious.
   */
  #maybeTrustAgain(): void {
    if (this.#hasLived(limits.healthyMs, this.#heardMs)) this.#suspicions = 0;
  }

  /** Tries the next address at once, or pauses if all have been tried. */
  #lost(reason: string, now: number, { pauseMs = 0, isSilent = false }: Loss = {}): void {
    const wasLive = this.isLive;
    this.#noteLoss(now);
    this.#drop(reason, isSilent || isUnheard(reason));
    this.#roundPauseMs = Math.min(this.#roundPauseMs, pauseMs);
    if (this.#addresses.failed(now, { isSilent, wasLive })) this.#attempt(now);
    else this.#wait(reason, now, this.#roundPauseMs);
  }

  /** Pauses without trying other addresses, because they would not help. */
  #pause(reason: string, now: number, pauseMs = 0): void {
    this.#noteLoss(now);
    this.#drop(reason);
    this.#wait(reason, now, pauseMs);
  }

  #wait(reason: string, now: number, pauseMs: number): void {
    this.#refusal = undefined;
    this.#failure = { reason };
    const longestMs = this.#addresses.wasRedirected ? limits.redirectedPauseMsMax : Infinity;
    const waitMs = Math.max(this.#backoff.nextMs(longestMs), this.#jittered(pauseMs));
    const soonestMs = now + Math.min(waitMs, this.#jittered(Math.max(pauseMs, limits.wantedMs)));
    this.#become({ kind: 'waiting', deadlineMs: now + waitMs, soonestMs, reason });
  }

  #become(state: State): void {
    this.#state = state;
    if (state.kind === 'live' || state.kind === 'offline') {
      this.#isRenewing = false;
      this.#failure = undefined;
    }
    this.#ask = undefined;
    this.#renewal = undefined;
    this.#config.owner.onHealth();
  }

  get #address(): { readonly address?: string } {
    const { current } = this.#addresses;
    return current === undefined ? {} : { address: current };
  }

  get #isResuming(): boolean {
    return this.#lostMs !== undefined && this.#nowMs < this.#lostMs + limits.resumeMs;
  }

  /**
   * Returns `atMs`, or the end of the time in which `health` says `resuming`, whichever is earlier.
   */
  #orResumed(atMs: number): number {
    return Math.min(atMs, (this.#lostMs ?? Infinity) + limits.resumeMs);
  }

  #jittered(pauseMs: number): number {
    return Math.round(pauseMs * (1 + this.#config.random() / 4));
  }

  /** Ends the link, if there is one. */
  #drop(reason: string, isSilent?: boolean): void {
    const { isLive, link } = this;
    if (link === undefined) return;
    this.#state = { kind: 'offline' };
    this.#config.out.cut(link, reason, isSilent);
    if (isLive && this.#config.owner.onDown(link)) this.#backoff.succeeded();
  }
}

/** How a link was lost. */
export interface Loss {
  /** How long the other side asked us to wait. */
  readonly pauseMs?: number | undefined;
  /** True if the other side did not answer at all. */
  readonly isSilent?: boolean;
}

/** See `Welcome.features`. */
const isSupported = ({ version, features }: Welcome): boolean =>
  features !== undefined && version >= PROTOCOL_OLDEST && version <= PROTOCOL_NEWEST;

const unsupported = (): OxbowError => new OxbowError(
  'protocol-version',
  withCure('The server or the leader tab is too old.', explain('Update the server, or reload the other tabs.')),
);

const tooLargeForProxy = (): OxbowError => new OxbowError(
  'message-too-large',
  withCure('A proxy refuses a single update or row (close code 1009).', explain('Let it pass larger messages.')),
);

const unexpected = (problem: string): OxbowError =>
  new OxbowError('unexpected-message', explain(() => `${problem} Update the other side.`));

/**
 * How long to wait after a refusal. The server names a time if the reason will pass by itself. For
 * example, a server that is older than its clients will be updated soon.
 */
const refusedPauseMs = ({ retryMs }: Fail): number =>
  retryMs === undefined ? limits.refusedRetryMs : Math.max(retryMs, limits.reconnectMsMax);
