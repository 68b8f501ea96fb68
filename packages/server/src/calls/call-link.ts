/**
 * The client's end of one link, which makes the requests of one token. It speaks the protocol of
 * devices, so the server checks token, rights and quotas as it does for them. Each method makes one
 * attempt, and caller.ts decides whether there is another.
 *
 *   hello ► welcome ► open (without commits) ► opened ► call ► called
 */
import {
  CALLS, decodeAnswer, decodeCalled, decodeListAnswer, decodeMessage, encodeCall,
  encodeListQuestion, encodeMessage, encodeQuery, encodeUnquery, kindOf, limits as protocolLimits,
  protocolVersions, type CallAnswer, type CallFrame, type CallRefusal, type Fail, type Hello,
  type ListAnswer, type ListQuestion, type Message, type QueryQuestion, type QueryResult,
  type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { callLimits } from './limits.js';
import type { Writers } from './writers.js';

/** Why an attempt has failed. */
export interface Setback extends CallRefusal {
  /** True if the leader may have executed the call. */
  readonly isUnconfirmed?: boolean;
}

export type Done<Result> = (result: Result | Setback) => void;
/** Ends an attempt at once with this setback. */
export type GiveUp = (why: Setback) => void;

export type Call = Omit<CallFrame, 'kind' | 'id' | 'replica'>;
export type Called = Exclude<CallAnswer, CallRefusal>;
export type Listed = Exclude<ListAnswer, { readonly code: string }>;

export interface CallLinkParts {
  readonly hello: Pick<Hello, 'app' | 'appVersion' | 'replica' | 'token'>;
  readonly writers: Writers;
  readonly send: (frame: string) => void;
  readonly welcomed: (user: string | null) => void;
  /** Called once, when the link takes no requests and has none left. */
  readonly ended: () => void;
}

interface PendingCall {
  readonly call: Call;
  readonly done: Done<Called>;
  /** Undefined until the call is sent. */
  sent?: { readonly writer: ReplicaId; readonly chars: number };
}

/** A request that changes nothing. */
interface Question {
  /** Runs after the welcome. */
  readonly ask: (id: number) => void;
  readonly done: Done<never>;
}

export class CallLink {
  readonly #parts: CallLinkParts;
  /** Undefined until the welcome. */
  #user: string | null | undefined;
  #phase: 'serving' | 'retired' | 'ended' = 'serving';
  readonly #calls = new Map<number, PendingCall>();
  readonly #questions = new Map<number, Question>();
  /** The space that was used last comes last. `round` tells the answer to its latest `open`. */
  readonly #spaces = new Map<SpaceId, { readonly round: number; isOpen: boolean }>();
  #writer: ReplicaId | undefined;
  #lastId = 0;
  /** The length of all answers to queries. The server sends more only after an `ack`. */
  #answersChars = 0;

  constructor(parts: CallLinkParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#sayHello();
  }

  get isServing(): boolean {
    return this.#phase === 'serving';
  }

  /** The link takes no new requests, and ends after its last one. */
  retire(): void {
    if (this.#phase === 'serving') this.#phase = 'retired';
    this.#maybeEnd();
  }

  // Requests.

  /** Finds out whose token this is. */
  identify(done: Done<{ readonly user: string | null }>): GiveUp {
    return this.#ask((id) => this.#answer(id, { user: this.#user }), done);
  }

  list(question: ListQuestion, done: Done<Listed>): GiveUp {
    return this.#ask((id) => this.#parts.send(encodeListQuestion(id, question)), done);
  }

  query(question: QueryQuestion, done: Done<QueryResult>): GiveUp {
    let askedId: number | undefined;
    const giveUp = this.#ask((id) => this.#parts.send(encodeQuery(askedId = id, question)), done);
    return (why) => {
      if (askedId !== undefined) this.#parts.send(encodeUnquery(askedId, question.space));
      giveUp(why);
    };
  }

  #ask<Result>(ask: Question['ask'], done: Done<Result>): GiveUp {
    const id = ++this.#lastId;
    this.#questions.set(id, { ask, done });
    if (this.#user !== undefined) ask(id);
    return (why) => this.#answer(id, why);
  }

  #answer(id: number, result: object): void {
    const question = this.#questions.get(id);
    this.#questions.delete(id);
    // reason: an answer has the id of its question, and so the type that the question expects.
    question?.done(result as never);
    this.#maybeEnd();
  }

  call(call: Call, done: Done<Called>): GiveUp {
    const id = ++this.#lastId;
    this.#calls.set(id, { call, done });
    this.#sendCalls();
    return (why) => this.#abandon(id, why);
  }

  /** Sends the calls whose spaces are open. The leader has room for one window of waiting ones. */
  #sendCalls(): void {
    const user = this.#user;
    if (user === undefined) return;
    let chars = 0;
    for (const { sent } of this.#calls.values()) chars += sent?.chars ?? 0;
    for (const [id, pending] of this.#calls) {
      if (chars >= protocolLimits.windowChars) return;
      if (pending.sent !== undefined || !this.#use(pending.call.space)) continue;
      const writer = this.#writer ??= this.#parts.writers.borrow(user);
      const frame = encodeCall({ ...pending.call, kind: 'call', id, replica: writer });
      pending.sent = { writer, chars: frame.length };
      chars += frame.length;
      this.#parts.send(frame);
    }
  }

  /** Returns true if the space is open. Otherwise it is being opened. */
  #use(space: SpaceId): boolean {
    const known = this.#spaces.get(space);
    const state = known ?? { round: ++this.#lastId, isOpen: false };
    this.#spaces.delete(space);
    this.#spaces.set(space, state);
    if (known !== undefined) return known.isOpen;
    if (this.#spaces.size > callLimits.spacesPerLinkMax) this.#leaveOldest();
    const summary = { history: '', csn: 0, vector: {} };
    this.#say({ kind: 'open', space, round: state.round, wants: 'updates', summary, settledSeq: 0 });
    return false;
  }

  #leaveOldest(): void {
    const busy = new Set([...this.#calls.values()].map(({ call }) => call.space));
    const oldest = [...this.#spaces.keys()].find((space) => !busy.has(space));
    if (oldest !== undefined) this.#leave(oldest);
  }

  #leave(space: SpaceId): void {
    this.#spaces.delete(space);
    this.#say({ kind: 'leave', space });
  }

  #onCalled(id: number, answer: CallAnswer): void {
    const pending = this.#calls.get(id);
    if (pending === undefined) return;
    const code = 'code' in answer ? answer.code : undefined;
    // Every reader of a space sees the id, so somebody else may have written under it.
    const isTaken = code === 'replica-not-yours' || code === 'replica-cloned';
    if (isTaken && pending.sent?.writer === this.#writer) this.#writer = undefined;
    if (!('code' in answer)) this.#finish(id, answer);
    else if (isTaken) this.#finish(id, { ...answer, retryMs: 0 });
    else if (code === 'call-unconfirmed') this.#abandon(id, { ...answer, retryMs: 0 });
    else this.#finish(id, answer);
    this.#sendCalls();
  }

  /** Ends a call that the leader has not answered. */
  #abandon(id: number, why: Setback): void {
    const sent = this.#calls.get(id)?.sent;
    if (sent !== undefined && sent.writer === this.#writer) this.#writer = undefined;
    this.#finish(id, { ...why, isUnconfirmed: sent !== undefined });
  }

  #finish(id: number, result: Called | Setback): void {
    const pending = this.#calls.get(id);
    this.#calls.delete(id);
    const writer = this.#writer;
    if (writer !== undefined && ![...this.#calls.values()].some(({ sent }) => sent !== undefined)) {
      this.#writer = undefined;
      this.#parts.writers.giveBack(this.#user ?? null, writer);
    }
    pending?.done(result);
    this.#maybeEnd();
  }

  // Frames of the server.

  received(frame: string): void {
    if (this.#phase === 'ended') return;
    const kind = kindOf(frame);
    if (kind === 'called') return this.#onCalled(...decodeCalled(frame));
    if (kind === 'answer') return this.#onQueryAnswer(frame);
    if (kind === 'listed') {
      const [id, answer] = decodeListAnswer(frame);
      return this.#answer(id, 'code' in answer ? { ...answer, ...NOT_LISTED } : answer);
    }
    const message = decodeMessage(frame);
    if (message.kind === 'welcome') this.#onWelcome(message.user, message.renewal);
    else if (message.kind === 'fail') this.#onFail(message);
    else if (message.kind === 'opened') {
      const state = this.#spaces.get(message.space);
      if (state?.round === message.round) state.isOpen = true;
      this.#sendCalls();
    }
  }

  #onQueryAnswer(frame: string): void {
    this.#answersChars += frame.length;
    this.#say({ kind: 'ack', received: this.#answersChars });
    const [id, answer] = decodeAnswer(frame);
    this.#answer(id, 'code' in answer && answer.isPassing === true ? { ...answer, retryMs: 0 } : answer);
  }

  #onWelcome(user: string | null, renewal: number | undefined): void {
    // After `reauthorize`, the server asks for a fresh token. A request has only the one.
    if (renewal !== undefined) return this.#sayHello({ renewal });
    if (this.#user !== undefined) return;
    this.#user = user;
    this.#parts.welcomed(user);
    for (const [id, { ask }] of [...this.#questions]) ask(id);
    this.#sendCalls();
  }

  #onFail({ space, code, message, retryMs }: Fail): void {
    if (space === undefined) {
      // The next link shows whether the token has really expired, or its rights have changed.
      const wasValid = this.#user !== undefined && code === 'token-expired';
      return this.closed({ code, message, retryMs: wasValid ? 0 : retryMs });
    }
    if (!this.#spaces.has(space)) return;
    if (retryMs === undefined) this.#leave(space);
    else this.#spaces.delete(space);
    const why = { code, message, retryMs };
    for (const [id, { call }] of [...this.#calls]) if (call.space === space) this.#abandon(id, why);
    this.#sendCalls();
  }

  /** The server has ended the link. */
  closed(why: Setback): void {
    this.retire();
    for (const id of [...this.#calls.keys()]) this.#abandon(id, why);
    for (const id of [...this.#questions.keys()]) this.#answer(id, why);
  }

  #maybeEnd(): void {
    if (this.#phase !== 'retired' || this.#calls.size + this.#questions.size > 0) return;
    this.#phase = 'ended';
    this.#parts.ended();
  }

  #sayHello(more?: Pick<Hello, 'renewal'>): void {
    const { hello } = this.#parts;
    this.#say({ kind: 'hello', versions: protocolVersions, ...hello, features: [CALLS], ...more });
  }

  #say(message: Message): void {
    this.#parts.send(encodeMessage(message));
  }
}

const NOT_LISTED = { message: 'The spaces cannot be listed now. Try again.', retryMs: 100 };
