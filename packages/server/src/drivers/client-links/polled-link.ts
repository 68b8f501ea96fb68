/**
 * One link over HTTP (the SDK's protocol/wire/poll.ts has the format). To the node it is a
 * `ServerLink` like a socket. A proxy may lose or repeat any request, so the link keeps its frames
 * until the next poll confirms them, and takes each upload only once.
 */
import { randomBytes } from 'node:crypto';
import {
  charsOfParts, isPollParts, POLL_BATCH_CHARS, POLL_BATCH_CHARS_MAX, PollJoiner, PollQueue,
  type PollAnswer, type PollUpload,
} from '@oxbow/sdk/internal';
import { socketLimits } from '../../clients/limits.js';
import { afterTurnEnd } from '../process/turn-end.js';
import { DEFLATE_CHARS_MIN } from './deflated-frame.js';
import { OBJECTS_BYTES, STRING_BYTES, type Holder, type LinkMemory } from './link-memory.js';
import type { LinkTable, TableLink } from './link-table.js';
import type { WantedBatch } from './poll-request.js';
import type { ServerLinkEvents } from './server-link.js';
import { payloadOf } from './text-frame.js';

export const KEY_CHARS = 32;
/** How long a poll waits for frames. Many proxies give up after 30 s. */
const HOLD_MS = 25_000;
/** How long a link waits for the next poll after one was cut, or after its own end. */
const GRACE_MS = 5_000;

/** A request for frames. */
export interface Poll {
  /** Without it, a repeat gets the same frames, and the next poll confirms all of them. */
  readonly batch?: WantedBatch | undefined;
  answer(content: Omit<PollAnswer, 'to'>): void;
}

export interface PolledLinkParts {
  readonly address: string;
  readonly table: LinkTable;
  readonly memory: LinkMemory;
  readonly linkNumber: number;
  /** Called if a user's link ends for lack of memory. */
  readonly crowdedOut: () => void;
  readonly forget: () => void;
}

export class PolledLink implements TableLink, Holder {
  readonly address: string;
  readonly linkNumber: number;
  readonly key = randomBytes(KEY_CHARS / 2).toString('hex');
  /** Cuts the request whose body is being read. A link has one at a time. */
  cutUpload: (() => void) | undefined;
  readonly #parts: PolledLinkParts;
  readonly #joiner = new PollJoiner();
  #unfinishedBytes = 0;
  #unsent = new PollQueue();
  #unsentBytes = 0;
  #events: ServerLinkEvents | undefined;
  #user: Holder['user'];
  #compresses: 'nothing' | 'large' | 'large and busy' = 'nothing';
  #greetingBytes = 0;
  /** Why the link has ended. The client may still fetch the last frames. */
  #reason: string | undefined;
  #isForgotten = false;
  #uploads = 0;
  /** The size of the latest upload. */
  #tookChars = 0;
  /** The number of the latest poll, and the size of its largest answer once there is one. */
  #polls = -1;
  #answerChars: number | undefined = 0;
  #held: Poll | undefined;
  /** Answers the held poll, or forgets a link whose client has gone. */
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: PolledLinkParts) {
    this.address = parts.address;
    this.linkNumber = parts.linkNumber;
    this.#parts = parts;
  }

  get bufferedBytes(): number {
    return this.#unsent.chars;
  }

  get user(): Holder['user'] {
    return this.#user;
  }

  get #isLetIn(): boolean {
    return this.#user !== undefined;
  }

  get reason(): string | undefined {
    return this.#reason;
  }

  get isServed(): boolean {
    return this.#isLetIn && this.#reason === undefined;
  }

  start(): void {
    this.#weigh();
    this.#events = this.#parts.table.options.accept(this);
  }

  #weigh(): void {
    if (this.#isForgotten) return;
    this.#parts.memory.weigh(this, OBJECTS_BYTES + this.#unsentBytes + this.#unfinishedBytes);
  }

  giveWay(): void {
    if (this.isServed) this.#parts.crowdedOut();
    this.cut(this.#isLetIn ? 'server-busy' : 'hello-timeout');
  }

  /** A part of a body has arrived. */
  arrived(bytes: number): void {
    if (this.#isLetIn) return;
    this.#greetingBytes += bytes;
    if (this.#greetingBytes > this.#parts.table.options.greetingBytesMax) this.cut('message-too-large');
  }

  /**
   * Returns the size of the latest upload, or undefined if the number is not that of the next
   * upload or an earlier one.
   */
  upload(number: number, body: string): number | undefined {
    if (number !== this.#uploads) return number < this.#uploads ? this.#tookChars : undefined;
    this.#uploads++;
    const upload = parseUpload(body);
    this.#tookChars = charsOfParts(upload?.parts ?? []);
    if (upload === undefined) this.close('bad-frame');
    else if (this.#reason === undefined) this.#receive(upload);
    return this.#tookChars;
  }

  #receive({ parts, end }: PollUpload): void {
    const { inbox, options: { frameBytesMax } } = this.#parts.table;
    for (const text of this.#joiner.add(parts)) {
      // In UTF-8, as on a socket, half a surrogate pair becomes a replacement character.
      const bytes = Buffer.from(text);
      if (bytes.length > frameBytesMax) return this.close('message-too-large');
      const handOn = (): void => {
        if (this.#reason === undefined) this.#events?.received(bytes.toString());
      };
      if (this.#isLetIn) inbox.add(bytes.length, handOn);
      else handOn();
    }
    if (this.#joiner.unfinished.length > frameBytesMax) return this.close('message-too-large');
    // Each part is a string of its own, which another object joins to the parts before it.
    if (parts.length > 1) this.#unfinishedBytes = 0;
    this.#unfinishedBytes += 2 * (STRING_BYTES + (parts.at(-1)?.length ?? 0));
    this.#weigh();
    if (end !== true) return;
    inbox.flush();
    this.cut('link-closed');
  }

  /**
   * Returns false if the number is neither that of the latest poll nor the next one, or if the poll
   * confirms more than was sent.
   */
  poll(number: number, poll: Poll): boolean {
    if (number === this.#polls) {
      // The first request may have been cut for taking too long, so this one doesn't wait.
      this.#answerHeld();
      this.#answer(poll);
      return true;
    }
    if (number !== this.#polls + 1 || this.#answerChars === undefined) return false;
    const { tookChars = this.#answerChars } = poll.batch ?? {};
    if (tookChars > this.#answerChars) return false;
    for (const frame of this.#unsent.drop(tookChars)) this.#unsentBytes -= bytesOfFrame(frame);
    this.#polls = number;
    this.#answerChars = undefined;
    this.#held = poll;
    this.#weigh();
    if (this.#unsent.chars > 0 || this.#reason !== undefined) this.#answerHeld();
    else this.#after(HOLD_MS, () => this.#answerHeld());
    return true;
  }

  /** The connection of a poll has closed. Unless the client repeats it, its page has gone. */
  pollCut(poll: Poll): void {
    if (this.#held !== poll) return;
    this.#held = undefined;
    if (this.#reason === undefined) this.#after(GRACE_MS, () => this.cut('link-closed'));
  }

  readonly #flush = (): void => {
    if (this.#unsent.chars > 0) this.#answerHeld();
  };

  #answerHeld(): void {
    const held = this.#held;
    this.#held = undefined;
    if (held !== undefined) this.#answer(held);
  }

  #answer(poll: Poll): void {
    const charsMax = poll.batch?.charsMax ?? this.#answerChars ?? POLL_BATCH_CHARS;
    const parts = this.#unsent.peek(Math.min(charsMax, POLL_BATCH_CHARS_MAX));
    const chars = charsOfParts(parts);
    this.#answerChars = Math.max(this.#answerChars ?? 0, chars);
    const closed = chars === this.#unsent.chars ? this.#reason : undefined;
    if (this.#reason === undefined) clearTimeout(this.#timer);
    else if (closed !== undefined) this.#after(socketLimits.goodbyeMs, () => this.cut(closed));
    poll.answer(closed === undefined ? { parts } : { parts, closed });
  }

  letIn(_expiresAtMs?: number, user: string | null = null): void {
    if (this.#isLetIn) return;
    this.#parts.memory.leave(this);
    this.#user = user;
    this.#parts.table.letIn(this);
    this.#weigh();
  }

  /** HTTP's own compression would mix spaces and tickets, whose lengths can reveal secrets. */
  compress(withPast: boolean): void {
    this.#compresses = withPast ? 'large and busy' : 'large';
  }

  send(frame: string): void {
    if (this.#reason !== undefined) return;
    const { busy, deflated } = this.#parts.table;
    if (this.#compresses === 'large and busy' && busy.send(this, frame)) return;
    const isLarge = this.#compresses !== 'nothing' && frame.length >= DEFLATE_CHARS_MIN;
    if (isLarge) this.sendBinary(payloadOf(deflated.of(frame)));
    else this.#write(`t${frame}`);
  }

  sendBinary(bytes: string): void {
    if (this.#reason === undefined) this.#write(`b${Buffer.from(bytes, 'latin1').toString('base64')}`);
  }

  #write(frame: string): void {
    const { table } = this.#parts;
    if (this.#unsent.chars === 0) afterTurnEnd(this.#flush);
    this.#unsent.add(frame);
    this.#unsentBytes += bytesOfFrame(frame);
    table.wrote(frame.length);
    if (this.bufferedBytes > table.options.bufferedBytesMax) this.cut('slow-reader');
    else this.#weigh();
  }

  close(code: string): void {
    if (this.#reason !== undefined) return;
    this.#end(code);
    this.#after(GRACE_MS, () => this.cut(code));
    this.#answerHeld();
  }

  cut(code: string): void {
    if (this.#isForgotten) return;
    this.#isForgotten = true;
    if (this.#reason === undefined) this.#end(code);
    this.#parts.memory.leave(this);
    this.#unsent = new PollQueue();
    this.#answerHeld();
    clearTimeout(this.#timer);
    this.cutUpload?.();
    this.#parts.table.forget(this);
    this.#parts.forget();
  }

  #end(code: string): void {
    this.#reason = code;
    this.#joiner.unfinished = '';
    // The node may be in the middle of a turn, or of accepting this link.
    setImmediate(() => this.#events?.closed(code));
  }

  #after(delayMs: number, task: () => void): void {
    clearTimeout(this.#timer);
    if (!this.#isForgotten) this.#timer = setTimeout(task, delayMs).unref();
  }
}

/** Base64 takes one byte for each character, and other text may take two. */
const bytesOfFrame = (frame: string): number =>
  STRING_BYTES + (frame.startsWith('b') ? 1 : 2) * frame.length;

function parseUpload(body: string): PollUpload | undefined {
  try {
    const { parts, end }: Record<string, unknown> = Object(JSON.parse(body));
    return isPollParts(parts) ? { parts, end: end === true } : undefined;
  } catch {
    return undefined;
  }
}
