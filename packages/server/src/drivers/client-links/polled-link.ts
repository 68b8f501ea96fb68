/**
 * One link over HTTP (the SDK's protocol/wire/poll.ts has the format). To the node it is a
 * `ServerLink` like a socket. A proxy may lose or repeat any request, so the link keeps its last
 * answer until the client asks for the next one, and takes each upload only once.
 */
import { randomBytes } from 'node:crypto';
import {
  isPollParts, POLL_BATCH_CHARS_MAX, PollJoiner, PollQueue, type PollAnswer, type PollUpload,
} from '@oxbow/sdk/internal';
import { socketLimits } from '../../clients/limits.js';
import { afterTurnEnd } from '../process/turn-end.js';
import { DEFLATE_CHARS_MIN } from './deflated-frame.js';
import type { LinkTable, TableLink } from './link-table.js';
import type { ServerLinkEvents } from './server-link.js';
import { OBJECTS_BYTES, type StrangerMemory } from './stranger-memory.js';
import { payloadOf } from './text-frame.js';

export const KEY_CHARS = 32;
/** How long a poll waits for frames. Many proxies give up after 30 s. */
const HOLD_MS = 25_000;
/** How long a link waits for the next poll after one was cut, or after its own end. */
const GRACE_MS = 5_000;

/** A request for frames. */
export interface Poll {
  answer(content: Omit<PollAnswer, 'to'>): void;
}

export interface PolledLinkParts {
  readonly address: string;
  readonly table: LinkTable;
  readonly strangers: StrangerMemory;
  readonly forget: () => void;
}

export class PolledLink implements TableLink {
  readonly address: string;
  readonly key = randomBytes(KEY_CHARS / 2).toString('hex');
  /** Cuts the request whose body is being read. A link has one at a time. */
  cutUpload: (() => void) | undefined;
  readonly #parts: PolledLinkParts;
  readonly #joiner = new PollJoiner();
  #unsent = new PollQueue();
  #events: ServerLinkEvents | undefined;
  #isLetIn = false;
  #compresses: 'nothing' | 'large' | 'large and busy' = 'nothing';
  #greetingBytes = 0;
  /** Why the link has ended. The client may still fetch the last frames. */
  #reason: string | undefined;
  #isForgotten = false;
  #uploads = 0;
  /** The number of the latest poll, and its answer once there is one. */
  #polls = -1;
  #answer: Omit<PollAnswer, 'to'> | undefined = {};
  #answerChars = 0;
  #held: Poll | undefined;
  /** Answers the held poll, or forgets a link whose client has gone. */
  #timer: NodeJS.Timeout | undefined;

  constructor(parts: PolledLinkParts) {
    this.address = parts.address;
    this.#parts = parts;
  }

  get bufferedBytes(): number {
    return this.#unsent.chars + this.#answerChars;
  }

  get reason(): string | undefined {
    return this.#reason;
  }

  get isServed(): boolean {
    return this.#isLetIn && this.#reason === undefined;
  }

  start(): void {
    this.charge(OBJECTS_BYTES);
    this.#events = this.#parts.table.options.accept(this);
  }

  /** Counts memory that a request takes, as long as the client has shown no valid token. */
  charge(bytes: number): void {
    if (!this.#isLetIn && !this.#isForgotten) this.#parts.strangers.charge(this, bytes);
  }

  /** A part of a body has arrived. */
  arrived(bytes: number): void {
    if (this.#isLetIn) return;
    this.#greetingBytes += bytes;
    if (this.#greetingBytes > this.#parts.table.options.greetingBytesMax) this.cut('message-too-large');
    // A string may take two bytes for each character.
    else this.charge(2 * bytes);
  }

  /** Returns false if the number is not that of the next upload or an earlier one. */
  upload(number: number, body: string): boolean {
    if (number !== this.#uploads) return number < this.#uploads;
    this.#uploads++;
    if (this.#reason !== undefined) return true;
    const upload = parseUpload(body);
    if (upload === undefined) this.close('bad-frame');
    else this.#receive(upload);
    return true;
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
    if (end !== true) return;
    inbox.flush();
    this.cut('link-closed');
  }

  /** Returns false if the number is neither that of the latest poll nor the next one. */
  poll(number: number, poll: Poll): boolean {
    const isRepeat = number === this.#polls;
    if (!isRepeat && (number !== this.#polls + 1 || this.#answer === undefined)) return false;
    if (isRepeat) {
      // The first request may have been cut for taking too long, so this one doesn't wait.
      this.#answerNow();
      poll.answer(this.#answer ?? {});
      return true;
    }
    this.#polls = number;
    this.#answer = undefined;
    this.#answerChars = 0;
    this.#held = poll;
    if (this.#unsent.chars > 0 || this.#reason !== undefined) this.#answerNow();
    else this.#after(HOLD_MS, () => this.#answerNow());
    return true;
  }

  /** The connection of a poll has closed. Unless the client repeats it, its page has gone. */
  pollCut(poll: Poll): void {
    if (this.#held !== poll) return;
    this.#held = undefined;
    if (this.#reason === undefined) this.#after(GRACE_MS, () => this.cut('link-closed'));
  }

  readonly #flush = (): void => {
    if (this.#held !== undefined && this.#unsent.chars > 0) this.#answerNow();
  };

  #answerNow(): void {
    if (this.#answer !== undefined) return;
    const { chars } = this.#unsent;
    const parts = this.#unsent.take(POLL_BATCH_CHARS_MAX);
    const closed = this.#unsent.chars === 0 ? this.#reason : undefined;
    this.#answer = closed === undefined ? { parts } : { parts, closed };
    this.#answerChars = chars - this.#unsent.chars;
    const held = this.#held;
    this.#held = undefined;
    held?.answer(this.#answer);
    if (this.#reason === undefined) clearTimeout(this.#timer);
    else if (closed !== undefined) this.#after(socketLimits.goodbyeMs, () => this.cut(closed));
  }

  letIn(): void {
    this.#isLetIn = true;
    this.#parts.strangers.release(this);
    this.#parts.table.letIn(this);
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
    table.wrote(frame.length);
    if (this.bufferedBytes > table.options.bufferedBytesMax) this.cut('slow-reader');
  }

  close(code: string): void {
    if (this.#reason !== undefined) return;
    this.#end(code);
    this.#after(GRACE_MS, () => this.cut(code));
    if (this.#held !== undefined) this.#answerNow();
  }

  cut(code: string): void {
    if (this.#isForgotten) return;
    this.#isForgotten = true;
    if (this.#reason === undefined) this.#end(code);
    this.#unsent = new PollQueue();
    this.#answerNow();
    clearTimeout(this.#timer);
    this.cutUpload?.();
    this.#parts.strangers.release(this);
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

function parseUpload(body: string): PollUpload | undefined {
  try {
    const { parts, end }: Record<string, unknown> = Object(JSON.parse(body));
    return isPollParts(parts) ? { parts, end: end === true } : undefined;
  } catch {
    return undefined;
  }
}
