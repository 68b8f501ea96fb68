/**
 * A stand-in for a WebSocket that uses long polling (protocol/wire/poll.ts has the format). The
 * driver of real sockets reads from it, so both kinds of link inflate, order and end alike.
 *
 * One request waits for the server's frames, and another one carries ours. A request that fails is
 * repeated a few times with ever smaller batches, and then the link ends. Silence is left to the
 * session, as with a socket.
 */
import { base64 } from '@scure/base';
import { CLOSE_UNREADABLE, errorMessage } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import {
  charsOfParts, isFullBatch, isPollParts, PollJoiner, PollQueue, type PollAnswer,
} from '../../protocol/wire/poll.js';
import { systemClock } from '../system-clock.js';
import { systemEntropy } from '../system-entropy.js';
import { BatchSize, smallerBatch } from './batch-size.js';
import type { Socket } from './transport-websocket.js';

/** The pauses before the repeats of a request. */
const RETRY_MS = [0, 50, 200, 500];
/** The pause after a proxy has answered that there are too many requests. */
const THROTTLED_MS = 1_000;
const TOO_MANY_REQUESTS = 429;
/** How long the last frames may take to leave after `close`. */
const GOODBYE_MS = 5_000;
/** What a browser reports for a socket that has ended without a close frame. */
const CLOSE_ABNORMAL = 1006;
/** The server closes a socket with this code if the reason is one of its error codes. */
const CLOSE_OURS = 4000;

const REDIRECTED = 'a proxy redirects the requests for the sync server. If it is a sign-in proxy, log in again';
const HIDDEN = 'the browser hides the answer (CORS). It may be the redirect of a sign-in proxy, '
  + "an error page, or the server's refusal of this origin";

/** What the links of one transport have learned about the network. */
export interface PollMemory {
  readonly up: BatchSize;
  readonly down: BatchSize;
}

export const newPollMemory = (): PollMemory => ({ up: new BatchSize(), down: new BatchSize() });

/** An answer, and the size of the batch that has crossed the link with its request. */
interface Carried {
  readonly answer: PollAnswer;
  readonly chars: number;
}

/** Something other than Oxbow has answered. */
class ForeignAnswer extends Error {
  constructor(readonly status: number, isRedirected = false) {
    super(isRedirected ? REDIRECTED : `an answer with the status ${status} did not come from the sync server`);
  }
}

export class PollingSocket implements Socket {
  binaryType = 'arraybuffer';
  onopen: (() => void) | null = null;
  onmessage: Socket['onmessage'] = null;
  onclose: Socket['onclose'] = null;
  onerror: Socket['onerror'] = null;
  readonly #name = systemEntropy.id();
  readonly #url: string;
  readonly #memory: PollMemory;
  readonly #unsent = new PollQueue();
  /** Ends all requests. */
  readonly #abort = new AbortController();
  #link = '';
  #key = '';
  /** See `PollAnswer.resizes`. */
  #resizes = false;
  #uploads = 0;
  #isUploading = false;
  /** Set by `close`. */
  #goodbye: { readonly code: number; readonly timer: ReturnType<typeof setTimeout> } | undefined;

  constructor(address: string, memory: PollMemory) {
    const url = address.replace(/^ws/i, 'http').replace(/#.*/, '');
    this.#url = `${url}${url.includes('?') ? '&' : '?'}poll=${this.#name}`;
    this.#memory = memory;
    this.#download().catch(this.#failed);
  }

  send(text: string): void {
    if (this.#goodbye !== undefined || this.#abort.signal.aborted) return;
    this.#unsent.add(text);
    this.#maybeUpload();
  }

  close(code = 1000): void {
    if (this.#goodbye !== undefined || this.#abort.signal.aborted) return;
    const isOpen = this.#key !== '';
    this.#goodbye = { code, timer: setTimeout(() => this.#end(code, ''), isOpen ? GOODBYE_MS : 0) };
    if (isOpen) this.#maybeUpload();
  }

  async #download(): Promise<void> {
    // The session repeats an attempt that fails, with its own pauses.
    const opening = await this.#request('open', '').catch(async (error: unknown) => {
      const cause = error instanceof ForeignAnswer ? undefined : await this.#hiddenCause();
      throw cause === undefined ? error : new Error(cause);
    });
    this.#maybeEnd(opening);
    if (this.#goodbye !== undefined || this.#abort.signal.aborted) return;
    const { link, key, resizes } = opening;
    if (typeof link !== 'string' || typeof key !== 'string') throw new ForeignAnswer(200);
    this.#link = `&link=${encodeURIComponent(link)}`;
    this.#key = key;
    this.#resizes = resizes === true;
    const { up, down } = this.#memory;
    up.linkBegan();
    down.linkBegan();
    this.onopen?.();
    const joiner = new PollJoiner();
    let took = 0;
    for (let count = 0; !this.#abort.signal.aborted; count++) {
      const { answer, chars } = await this.#carry(down, down.chars, async (charsMax) => {
        const batch = this.#resizes ? `&batch=${took}-${charsMax}` : '';
        const got = await this.#request(`down-${count}`, key, batch);
        return { answer: got, chars: isPollParts(got.parts) ? charsOfParts(got.parts) : 0 };
      });
      took = chars;
      const frames = isPollParts(answer.parts) ? joiner.add(answer.parts) : [];
      for (const frame of frames) this.#deliver(frame);
      this.#maybeEnd(answer);
      if (joiner.unfinished.length > limits.frameBytesMax) this.#end(CLOSE_UNREADABLE, 'a frame is too large');
    }
  }

  /** CORS makes a redirect to a login page fail like a missing network. This opens no link. */
  #hiddenCause(): Promise<string | undefined> {
    const ask = (how: RequestInit): Promise<Response> => fetch(`${this.#url}&step=up-0`, {
      method: 'POST', signal: this.#abort.signal, credentials: 'include', ...how,
    });
    return ask({ redirect: 'manual' }).then(
      ({ type }) => (type === 'opaqueredirect' ? REDIRECTED : undefined),
      // On another origin, even the redirect itself is hidden.
      () => ask({ mode: 'no-cors' }).then(({ type }) => (type === 'opaque' ? HIDDEN : undefined), () => undefined),
    );
  }

  #deliver(frame: string): void {
    if (this.#goodbye !== undefined || this.#abort.signal.aborted) return;
    const rest = frame.slice(1);
    const data = frame.startsWith('t') ? rest : base64.decode(rest).buffer;
    try {
      this.onmessage?.({ data });
    } catch (error) {
      // As with a real socket, an error of the listener is no failure of the link.
      setTimeout(() => { throw error; });
    }
  }

  #maybeUpload(): void {
    if (this.#isUploading) return;
    this.#isUploading = true;
    // The frames of one turn share a request.
    Promise.resolve().then(() => this.#upload()).catch(this.#failed);
  }

  async #upload(): Promise<void> {
    const { up } = this.#memory;
    const unsent = this.#unsent;
    do {
      const step = `up-${this.#uploads++}`;
      const goodbye = this.#goodbye;
      const wanted = Math.min(up.chars, unsent.chars);
      const { answer, chars } = await this.#carry(up, wanted, async (charsMax) => {
        const parts = unsent.peek(charsMax);
        const end = goodbye !== undefined && charsMax === unsent.chars;
        const got = await this.#request(step, this.#key + JSON.stringify({ parts, end }));
        return { answer: got, chars: typeof got.took === 'number' ? got.took : charsOfParts(parts) };
      }).catch((error: unknown) => {
        // If the server needs equal repeats, only the next link can try a smaller batch.
        const smaller = smallerBatch(wanted);
        if (!this.#resizes && !isThrottled(error) && smaller < wanted) up.reduceTo(smaller);
        throw error;
      });
      unsent.drop(chars);
      this.#maybeEnd(answer);
      if (goodbye !== undefined && unsent.chars === 0) this.#end(goodbye.code, '');
    } while (!this.#abort.signal.aborted && (unsent.chars > 0 || this.#goodbye));
    this.#isUploading = false;
  }

  /**
   * Makes a request for a batch of at most `wanted`, and repeats it if it fails. Any request may be
   * lost once, but a second failure may be due to its size, because firewalls refuse a large body
   * with any status and weak networks cut it.
   */
  async #carry(
    size: BatchSize, wanted: number, attempt: (charsMax: number) => Promise<Carried>,
  ): Promise<Carried> {
    const startMs = systemClock.now();
    let charsMax = wanted;
    for (let failures = 0; ; failures++) {
      try {
        const carried = await attempt(charsMax);
        if (charsMax < wanted && isFullBatch(carried.chars, charsMax)) size.reduceTo(charsMax);
        size.arrived(carried.chars, failures === 0 ? systemClock.now() - startMs : Infinity);
        return carried;
      } catch (error) {
        const usualMs = RETRY_MS[failures];
        if (usualMs === undefined || this.#abort.signal.aborted) throw error;
        if (failures > 0 && this.#resizes && !isThrottled(error)) charsMax = smallerBatch(charsMax);
        const pauseMs = isThrottled(error) ? THROTTLED_MS : usualMs;
        // A hidden tab may run its timers only once a minute.
        if (pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    }
  }

  #maybeEnd({ closed }: PollAnswer): void {
    if (closed !== undefined) this.#end(CLOSE_OURS, String(closed));
  }

  async #request(step: string, body: string, batch = ''): Promise<PollAnswer> {
    const { signal } = this.#abort;
    // Node's `fetch` leaves a listener on its signal, and warns when a link has gathered 1,500.
    const own = new AbortController();
    const abort = (): void => own.abort();
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    try {
      // A socket sends cookies to other origins, too, and load balancers route by them.
      const response = await fetch(`${this.#url}${this.#link}${batch}&step=${step}`, {
        method: 'POST', body, signal: own.signal, credentials: 'include',
      });
      const answer = parsed(await response.text());
      if (answer.to !== `${this.#name}/${step}`) throw new ForeignAnswer(response.status, response.redirected);
      return { ...answer, to: answer.to };
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }

  readonly #failed = (error: unknown): void => this.#end(CLOSE_ABNORMAL, `over HTTP: ${errorMessage(error)}`);

  #end(code: number, reason: string): void {
    if (this.#abort.signal.aborted) return;
    this.#abort.abort();
    clearTimeout(this.#goodbye?.timer);
    this.onclose?.(this.#goodbye === undefined ? { code, reason } : { code: this.#goodbye.code, reason: '' });
  }
}

const isThrottled = (error: unknown): boolean =>
  error instanceof ForeignAnswer && error.status === TOO_MANY_REQUESTS;

function parsed(text: string): Partial<PollAnswer> {
  try {
    return Object(JSON.parse(text));
  } catch {
    return {};
  }
}
