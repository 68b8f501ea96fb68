/**
 * One TCP or TLS connection to another node. First the two nodes prove who they are (greeting.ts).
 * Then they exchange messages (frames) until the connection ends.
 *
 * Frames that are sent in one turn of the event loop leave in a single write. Otherwise a leader
 * that answers ten messages at once would pay for ten system calls and ten packets (TCP_NODELAY is
 * on).
 *
 * Both nodes send pings, and a connection without any answer is cut. A computer that lost its power
 * does not say so, and TCP would wait for a quarter of an hour.
 *
 * A connection may also carry only the pulses of a node that is in a long turn (pulses.ts).
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { afterTurnEnd } from '../process/turn-end.js';
import { frameHeader, frameKind, FrameReader } from './frame.js';
import { Greeting, type Dial, type Greeter, type Problem, type Proven } from './greeting.js';
import type { NodeLinkLimits } from './limits.js';
import { pulses } from './pulses.js';

export interface ConnectionEvents {
  /** Called when both nodes have proven who they are. */
  proven(connection: NodeConnection, peer: Proven): void;
  /**
   * The other node decides which of several connections between the two nodes is used, and has
   * chosen this one. `count` is the number that it gave to the connection.
   */
  open(connection: NodeConnection, count: number): void;
  frame(connection: NodeConnection, bytes: Uint8Array): void;
  /** The other node has sent the ticket with which this one can send pulses to it. */
  ticket(connection: NodeConnection, ticket: Buffer): void;
  /** A pulse has arrived. Returns false if no open link has this ticket. */
  pulse(ticket: Buffer): boolean;
  /** Called once when the connection has ended by itself. Not called after `end`. */
  ended(connection: NodeConnection, problem: Problem): void;
}

export interface ConnectionOptions {
  readonly socket: Socket;
  readonly greeter: Greeter;
  readonly dial: Dial | undefined;
  readonly limits: NodeLinkLimits;
  readonly events: ConnectionEvents;
}

/**
 * Up to this size, it is cheaper to copy all frames into one buffer than to write them separately.
 */
const COPIED_BYTES_MAX = 64 * 1024;
/** A ping has the time when it was sent, and then the ticket. */
const TIME_BYTES = 8;
const TICKET_BYTES = 16;

export class NodeConnection {
  readonly dial: Dial | undefined;
  readonly #options: ConnectionOptions;
  readonly #reader: FrameReader;
  readonly #greeting: Greeting;
  readonly #ticket = randomBytes(TICKET_BYTES);
  #peer: Proven | undefined;
  #hasPulses = false;
  #isOver = false;
  #provenAt = 0;
  /** Frames that leave at the end of this turn of the event loop: header, parts, header, … */
  #queue: Uint8Array[] = [];
  #queuedBytes = 0;
  /** True if nothing was received since the last ping. */
  #isQuiet = true;
  #quietPeriods = 0;
  #roundTripMs: number | undefined;
  readonly #greetingTimer: NodeJS.Timeout;
  #pingTimer: NodeJS.Timeout | undefined;

  constructor(options: ConnectionOptions) {
    const { socket, greeter, dial, limits } = options;
    this.dial = dial;
    this.#options = options;
    const take = (kind: number, payload: Buffer): void => this.#received(kind, payload);
    this.#reader = new FrameReader(limits.helloBytesMax, take);
    this.#greeting = new Greeting(greeter, dial, {
      send: (kind, payload) => this.#push(kind, payload),
      proven: (peer) => this.#proven(peer),
      failed: (problem) => this.#fail(problem),
    });
    this.#greetingTimer = setTimeout(() => this.#fail(GREETING_TIMEOUT), limits.greetingMs);
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#arrived(chunk));
    // `close` follows every error. Without this handler an error would end the process.
    socket.on('error', (error) => this.#fail(describe(error)));
    socket.on('close', () => this.#fail({ code: 'link-closed', message: 'The other side ended the link.' }));
  }

  /** Call this when the socket is connected, and TLS is agreed on. */
  start(): void {
    this.#greeting.start();
  }

  get peer(): Proven | undefined {
    return this.#peer;
  }

  /** The time since both nodes proved who they are. */
  get ageMs(): number {
    return performance.now() - this.#provenAt;
  }

  get roundTripMs(): number | undefined {
    return this.#roundTripMs;
  }

  /** False if the other node has sent nothing for two ping periods. */
  get isLively(): boolean {
    return this.#quietPeriods <= 1;
  }

  get bufferedBytes(): number {
    return this.#queuedBytes + this.#options.socket.writableLength;
  }

  /**
   * Call this when the connection is used for messages. The time limit for the greeting ends then.
   */
  markOpen(): void {
    clearTimeout(this.#greetingTimer);
    // The other node may need the ticket before the first period is over.
    if (this.#peer?.channel === 'control') this.#sendPing();
  }

  /** True if a connection has carried pulses instead of a greeting. */
  get hasPulses(): boolean {
    return this.#hasPulses;
  }

  hasTicket(ticket: Buffer): boolean {
    return ticket.length === TICKET_BYTES && timingSafeEqual(ticket, this.#ticket);
  }

  /** Call this when the other node has shown in another way that it is alive. */
  excuseSilence(): void {
    this.#isQuiet = false;
  }

  sendOpen(count: number): void {
    this.#push(frameKind.open, Buffer.from(JSON.stringify({ count })));
  }

  send(parts: readonly Uint8Array[]): boolean {
    const { frameBytesMax, bufferedBytesMax } = this.#options.limits;
    let size = 0;
    for (const { length } of parts) size += length;
    if (size > frameBytesMax) {
      const message = `Cannot send ${size} bytes to a node: a frame has at most ${frameBytesMax}.`;
      throw new OxbowError('message-too-large', message);
    }
    if (this.#isOver || this.#peer === undefined) return false;
    if (this.bufferedBytes + size > bufferedBytesMax[this.#peer.channel]) return false;
    this.#push(frameKind.data, ...parts);
    return true;
  }

  /** Tells the other node why, then ends the connection. */
  refuse(problem: Problem): void {
    if (this.#isOver) return;
    this.#push(frameKind.verdict, Buffer.from(JSON.stringify(problem)));
    this.end();
  }

  /** Ends the connection without calling `events`. Frames that were sent before may still leave. */
  end(): void {
    if (this.#isOver) return;
    this.#flush();
    this.#isOver = true;
    clearTimeout(this.#greetingTimer);
    clearInterval(this.#pingTimer);
    pulses.drop(this);
    const { socket } = this.#options;
    if (socket.connecting) {
      socket.destroy();
      return;
    }
    // Cut the socket if the other side does not read our last frames in time.
    const patience = setTimeout(() => socket.destroy(), this.#options.limits.pingMs);
    socket.once('close', () => clearTimeout(patience));
    socket.destroySoon();
  }

  #arrived(chunk: Buffer): void {
    if (this.#isOver) return;
    this.#isQuiet = false;
    try {
      this.#reader.push(chunk);
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code !== 'bad-frame') throw error;
      this.#fail({ code: error.code, message: error.message });
    }
  }

  #received(kind: number, payload: Buffer): void {
    // The same chunk may contain frames after the one that ended the link.
    if (this.#isOver) return;
    if (this.#peer === undefined) {
      if (kind === frameKind.pulse && this.dial === undefined) this.#onPulse(payload);
      else this.#greeting.frame(kind, payload);
      return;
    }
    switch (kind) {
      case frameKind.data: return this.#options.events.frame(this, payload);
      case frameKind.ping: return this.#onPing(payload);
      case frameKind.pong: return this.#onPong(payload);
      case frameKind.open: return this.#onOpen(payload);
      // The other node may refuse us after the greeting, too. `Greeting` reads that message.
      case frameKind.verdict: return this.#greeting.frame(kind, payload);
      default: this.#fail({ code: 'bad-frame', message: `The other side sent a frame of unknown kind ${kind}.` });
    }
  }

  #onPulse(ticket: Buffer): void {
    this.#hasPulses = true;
    if (this.#options.events.pulse(ticket)) this.#greetingTimer.refresh();
    else this.#fail({ code: 'link-closed', message: 'The link for these pulses has ended.' });
  }

  #onPing(payload: Buffer): void {
    this.#push(frameKind.pong, payload.subarray(0, TIME_BYTES));
    const ticket = payload.subarray(TIME_BYTES, TIME_BYTES + TICKET_BYTES);
    if (ticket.length === TICKET_BYTES) this.#options.events.ticket(this, ticket);
  }

  #onPong(payload: Buffer): void {
    if (payload.length !== TIME_BYTES) return;
    this.#roundTripMs = performance.now() - payload.readDoubleBE(0);
  }

  #onOpen(payload: Buffer): void {
    const count = Number(/^\{"count":(\d{1,15})\}$/.exec(payload.toString('latin1'))?.[1]);
    if (Number.isSafeInteger(count)) this.#options.events.open(this, count);
    else this.#fail({ code: 'bad-frame', message: 'The other side opened the link without a valid number.' });
  }

  #proven(peer: Proven): void {
    this.#peer = peer;
    this.#provenAt = performance.now();
    this.#reader.payloadBytesMax = this.#options.limits.frameBytesMax;
    this.#pingTimer = setInterval(() => this.#ping(), this.#options.limits.pingMs);
    this.#options.events.proven(this, peer);
  }

  /**
   * Cuts the connection after several ping periods of silence. This counts periods, not time. A
   * process that was paused for an hour counts only one period, and reads what has arrived before
   * the next one ends.
   */
  #ping(): void {
    this.#quietPeriods = this.#isQuiet ? this.#quietPeriods + 1 : 0;
    this.#isQuiet = true;
    if (this.#quietPeriods >= this.#options.limits.quietPeriodsMax) {
      this.#fail({ code: 'link-silent', message: 'The other side was silent for too long.' });
      return;
    }
    this.#sendPing();
  }

  #sendPing(): void {
    const time = Buffer.allocUnsafe(TIME_BYTES);
    time.writeDoubleBE(performance.now(), 0);
    if (this.#peer?.channel === 'control') this.#push(frameKind.ping, time, this.#ticket);
    else this.#push(frameKind.ping, time);
  }

  #push(kind: number, ...parts: readonly Uint8Array[]): void {
    if (this.#isOver) return;
    if (this.#queue.length === 0) {
      // Forwarded frames come from many sockets in one turn. Votes do not wait for its end.
      if (this.#peer?.channel === 'passed') afterTurnEnd(() => this.#flush());
      else process.nextTick(() => this.#flush());
    }
    let size = 0;
    for (const { length } of parts) size += length;
    this.#queue.push(frameHeader(kind, size), ...parts);
    this.#queuedBytes += size;
  }

  #flush(): void {
    const queue = this.#queue;
    if (this.#isOver || queue.length === 0) return;
    const { socket } = this.#options;
    const isSmall = this.#queuedBytes <= COPIED_BYTES_MAX;
    [this.#queue, this.#queuedBytes] = [[], 0];
    if (isSmall) {
      socket.write(Buffer.concat(queue));
      return;
    }
    socket.cork();
    for (const bytes of queue) socket.write(bytes);
    socket.uncork();
  }

  #fail(problem: Problem): void {
    if (this.#isOver) return;
    this.end();
    this.#options.events.ended(this, problem);
  }
}

const GREETING_TIMEOUT: Problem = {
  code: 'peer-unreachable',
  message: 'The other side did not finish its greeting in time. Check that a node listens there.',
};

/** Translates a system error into a problem with one of our codes. */
export function describe(error: Error): Problem {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  if (code === 'ECONNRESET' || code === 'EPIPE') return { code: 'link-closed', message: error.message };
  const isCertificate = /CERT|ERR_SSL|ERR_TLS|SELF_SIGNED|UNABLE_TO/.test(code);
  return {
    code: isCertificate ? 'peer-unproven' : 'peer-unreachable',
    message: `${errorMessage(error)}. ${isCertificate ? 'Check the certificates of both nodes' : 'Check address, network and that the node runs'}.`,
  };
}
