/**
 * One request of a link over HTTP, from its headers until its response has closed. All that time
 * it counts in the memory for links, even if its link has ended, because a client can leave any
 * number of bodies unfinished or answers unread.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PollAnswer } from '@oxbow/sdk/internal';
import { endResponse } from './end-response.js';
import { bytesOfRequest, type Holder, type LinkMemory } from './link-memory.js';

/** What a request says in its query. The SDK's protocol/wire/poll.ts has the format. */
export interface PollQuery {
  /** What the answer must name. */
  readonly to: string;
  readonly step: Step | undefined;
}

export type Step = { readonly way: 'open' } | {
  readonly way: 'up' | 'down';
  readonly number: number;
  readonly link: string;
  /** The process that has the link. */
  readonly place: string;
  readonly batch: WantedBatch | undefined;
};

export interface WantedBatch {
  /** The size of the answer that the client has taken for its previous poll. */
  readonly tookChars: number;
  readonly charsMax: number;
}

/** The app's own parameters come before ours, and a proxy may add more or sort them. */
export function readQuery(url: string): PollQuery {
  const parameters = new URLSearchParams(url.slice(url.indexOf('?')));
  const last = (name: string, form: RegExp): readonly (string | undefined)[] =>
    parameters.getAll(name).map((value) => form.exec(value)).findLast(Boolean) ?? [];
  const [name] = last('poll', /^[\w-]{1,64}$/);
  const [step, way, number] = last('step', /^(?:open|(up|down)-(\d{1,15}))$/);
  const [link, place] = last('link', /^(\w{1,32})-\w{1,32}$/);
  const [, took, most] = last('batch', /^(\d{1,9})-([1-9]\d{0,8})$/);
  const to = `${name}/${step}`;
  if (name === undefined) return { to, step: undefined };
  if (step === 'open') return { to, step: { way: 'open' } };
  if ((way !== 'up' && way !== 'down') || link === undefined || place === undefined) {
    return { to, step: undefined };
  }
  const batch = took === undefined ? undefined
    : { tookChars: Number(took), charsMax: Number(most) };
  return { to, step: { way, number: Number(number), link, place, batch } };
}

export class PollRequest implements Holder {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly query: PollQuery;
  user: Holder['user'];
  linkNumber = 0;
  readonly #memory: LinkMemory;
  readonly #headBytes: number;
  #link: Holder | undefined;
  #isClosed: boolean;

  constructor(request: IncomingMessage, response: ServerResponse, memory: LinkMemory) {
    this.request = request;
    this.response = response;
    this.query = readQuery(request.url ?? '');
    this.#memory = memory;
    this.#headBytes = bytesOfRequest(request);
    // The app's own server may pass on a request whose client has already left.
    this.#isClosed = response.destroyed || request.aborted;
    response.once('close', () => this.#close());
  }

  /** The request has shown the key of this link. */
  belongTo(link: Holder): void {
    this.#memory.leave(this);
    this.#link = link;
    this.user = link.user;
    this.linkNumber = link.linkNumber;
    this.hold(0);
  }

  /** Notes how many bytes the request takes in addition to its headers. */
  hold(bytes: number): void {
    if (!this.#isClosed) this.#memory.weigh(this, this.#headBytes + bytes);
  }

  reply(status: number, content: Partial<PollAnswer>): void {
    const { response } = this;
    // In an app's own server, other code may have answered.
    if (this.#isClosed || response.headersSent) return;
    const body = Buffer.from(JSON.stringify({ to: this.query.to, ...content }));
    response.writeHead(status, {
      'Content-Type': 'application/json',
      'Content-Length': body.length,
      'Cache-Control': 'no-store, no-transform',
      'X-Content-Type-Options': 'nosniff',
    });
    endResponse(response, body);
    this.hold(body.length);
  }

  giveWay(): void {
    const { response } = this;
    const wasAnswered = response.headersSent;
    this.#memory.leave(this);
    this.#link?.giveWay();
    // The link's end answers a request that waits. A proxy would take a cut for a failed server.
    if (response.headersSent !== wasAnswered) return;
    this.#close();
    response.destroy();
  }

  #close(): void {
    this.#isClosed = true;
    this.#memory.leave(this);
  }
}
