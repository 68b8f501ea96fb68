/**
 * A stand-in for a WebSocket that uses long polling (protocol/wire/poll.ts has the format). The
 * driver of real sockets reads from it, so both kinds of link inflate, order and end alike.
 *
 * One request waits for the server's frames, and another one carries ours. A request that fails is
 * repeated a few times, and then the link ends. Silence is left to the session, as with a socket.
 */
import { CLOSE_UNREADABLE, errorMessage } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import {
  isPollParts, POLL_BATCH_CHARS_MAX, PollJoiner, PollQueue, type PollAnswer, type PollParts,
} from '../../protocol/wire/poll.js';
import { systemEntropy } from '../system-entropy.js';
import type { Socket } from './transport-websocket.js';

/** The pauses before the repeats of a request. */
const RETRY_MS = [0, 50, 200, 500];
/** How long the last frames may take to leave after `close`. */
const GOODBYE_MS = 5_000;
const UPLOAD_CHARS_MIN = 2_048;
/** What a browser reports for a socket that has ended without a close frame. */
const CLOSE_ABNORMAL = 1006;
/** The server closes a socket with this code if the reason is one of its error codes. */
const CLOSE_OURS = 4000;

const REDIRECTED = 'a proxy redirects the requests for the sync server. If it is a sign-in proxy, log in again';
const HIDDEN = 'the browser hides the answer (CORS). It may be the redirect of a sign-in proxy, '
  + "an error page, or the server's refusal of this origin";

/** What the links of one transport have learned about the network. */
export interface PollMemory {
  /** Set after a proxy or a firewall has refused a larger request. */
  uploadChars?: number;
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
    const { link, key } = await this.#post('open', '', []).catch(async (error: unknown) => {
      const cause = error instanceof ForeignAnswer ? undefined : await this.#hiddenCause();
      throw cause === undefined ? error : new Error(cause);
    });
    if (this.#goodbye !== undefined || this.#abort.signal.aborted) return;
    if (typeof link !== 'string' || typeof key !== 'string') throw new ForeignAnswer(200);
    this.#link = `&link=${encodeURIComponent(link)}`;
    this.#key = key;
    this.onopen?.();
    const joiner = new PollJoiner();
    for (let count = 0; !this.#abort.signal.aborted; count++) {
      await this.#post(`down-${count}`, key, RETRY_MS, (parts) => {
        for (const frame of joiner.add(parts)) this.#deliver(frame);
      });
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
    const data = frame.startsWith('t') ? rest : bytesOf(rest);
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
    do {
      const { uploadChars = POLL_BATCH_CHARS_MAX } = this.#memory;
      const parts = this.#unsent.take(uploadChars);
      const goodbye = this.#unsent.chars === 0 ? this.#goodbye : undefined;
      const body = this.#key + JSON.stringify({ parts, end: goodbye !== undefined });
      await this.#post(`up-${this.#uploads++}`, body, RETRY_MS).catch((error: unknown) => {
        // Firewalls refuse a large body with any status, but 5xx means that a server is down.
        const isRefused = error instanceof ForeignAnswer && error.status < 500;
        if (isRefused && body.length > UPLOAD_CHARS_MIN) {
          const quarter = Math.min(uploadChars, body.length) >> 2;
          this.#memory.uploadChars = Math.max(UPLOAD_CHARS_MIN, quarter);
        }
        throw error;
      });
      if (goodbye !== undefined) this.#end(goodbye.code, '');
    } while (!this.#abort.signal.aborted && (this.#unsent.chars > 0 || this.#goodbye));
    this.#isUploading = false;
  }

  /** Hands on the parts of the answer, and then ends the link if the answer says so. */
  async #post(
    step: string, body: string, pausesMs: readonly number[], take?: (parts: PollParts) => void,
  ): Promise<PollAnswer> {
    const answer = await this.#request(step, body, pausesMs);
    if (isPollParts(answer.parts)) take?.(answer.parts);
    if (answer.closed !== undefined) {
      this.#end(CLOSE_OURS, String(answer.closed));
    }
    return answer;
  }

  async #request(
    step: string, body: string, [pauseMs, ...later]: readonly number[],
  ): Promise<PollAnswer> {
    const { signal } = this.#abort;
    // Node's `fetch` leaves a listener on its signal, and warns when a link has gathered 1,500.
    const own = new AbortController();
    const abort = (): void => own.abort();
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    try {
      // A socket sends cookies to other origins, too, and load balancers route by them.
      const response = await fetch(`${this.#url}${this.#link}&step=${step}`, {
        method: 'POST', body, signal: own.signal, credentials: 'include',
      });
      const answer = parsed(await response.text());
      if (answer.to !== `${this.#name}/${step}`) throw new ForeignAnswer(response.status, response.redirected);
      return { ...answer, to: answer.to };
    } catch (error) {
      if (pauseMs === undefined || signal.aborted) throw error;
      // A hidden tab may run its timers only once a minute.
      if (pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, pauseMs));
      return this.#request(step, body, later);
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

function parsed(text: string): Partial<PollAnswer> {
  try {
    return Object(JSON.parse(text));
  } catch {
    return {};
  }
}

function bytesOf(base64: string): ArrayBuffer {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at);
  return bytes.buffer;
}
