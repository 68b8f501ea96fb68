/** Writes the reply to a call to its HTTP response, and counts it in the metrics. */
import type { ServerResponse } from 'node:http';
import { OWN_ANSWER_HEADER } from '@oxbow/sdk/internal';
import type { ReplyText } from '../../calls/reply.js';
import type { Outlet } from '../../calls/responder.js';
import { socketLimits } from '../../clients/limits.js';
import { endResponse } from '../client-links/end-response.js';
import type { Metrics } from '../process/metrics.js';

export interface OutletParts {
  /** A label of the metrics. */
  readonly route: string;
  readonly meter: Pick<Metrics, 'add' | 'record'>;
  readonly headersFor: (status: number) => Readonly<Record<string, string>>;
  readonly failed: (error: unknown) => void;
}

export class HttpOutlet implements Outlet {
  /** Resolves when the work is done. The caller may have left before that. */
  readonly answered: Promise<void>;
  readonly closed: Promise<void>;
  readonly #response: ServerResponse;
  readonly #parts: OutletParts;
  readonly #sinceMs = performance.now();
  #resolveAnswered = (): void => undefined;
  #hasBegun = false;

  constructor(response: ServerResponse, parts: OutletParts) {
    this.#response = response;
    this.#parts = parts;
    this.answered = new Promise((resolve) => (this.#resolveAnswered = resolve));
    this.closed = new Promise((resolve) => {
      // The app's own server may pass on a request whose caller has already left.
      if (response.destroyed || response.req.aborted) resolve();
      else response.once('close', resolve);
    });
  }

  bytesOf(text: string): number {
    return Buffer.byteLength(text);
  }

  send({ status, text, retryAfterS }: ReplyText): void {
    this.#guarded(() => {
      // Unlike a string, a buffer waits for a slow reader outside the heap, and without a copy.
      const body = Buffer.from(text);
      this.#begin(status, {
        ...(text !== '' && JSON_TYPE),
        ...(status !== 204 && { 'Content-Length': body.length }),
        ...(retryAfterS !== undefined && { 'Retry-After': retryAfterS }),
      });
      endResponse(this.#response, body);
    });
    this.#end();
  }

  sendPiece(text: string, sent: () => void): void {
    const piece = Buffer.from(text);
    this.#afterWrite(new Promise((resolve) => {
      if (!this.#hasBegun) this.#begin(200, JSON_TYPE);
      this.#response.write(piece, resolve);
    }), sent);
  }

  #afterWrite(write: Promise<unknown>, next: () => void): void {
    // After a write has failed, the response closes.
    const written = write.then((error) => (error ? this.closed : undefined));
    Promise.race([written, this.closed]).then(next).catch((error: unknown) => {
      this.#fail(error);
      this.#end();
    });
  }

  endPieces(text: string): void {
    this.#guarded(() => this.#response.end(text));
    this.#end();
  }

  cut(): void {
    this.#parts.meter.add('call_answers_cut_total');
    this.#response.destroy();
  }

  #begin(status: number, headers: Readonly<Record<string, string | number>>): void {
    const { meter, route, headersFor } = this.#parts;
    this.#hasBegun = true;
    meter.add('calls_total', 1, { route, status: String(status) });
    this.#response.setTimeout(socketLimits.unreadMs, () => this.cut());
    this.#response.writeHead(status, {
      'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff', [OWN_ANSWER_HEADER]: '1',
      ...headersFor(status), ...headers,
    });
  }

  #end(): void {
    this.#parts.meter.record('call_seconds', (performance.now() - this.#sinceMs) / 1_000);
    this.#resolveAnswered();
  }

  /** A write throws if other code has answered. That must not end a link that others share. */
  #guarded(write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): void {
    this.#parts.failed(error);
    this.#response.destroy();
  }
}

const JSON_TYPE = { 'Content-Type': 'application/json' };
