/**
 * The route for links over HTTP: `POST /sync?poll=…`. It has the path of the WebSocket, so every
 * proxy that forwards the one forwards the other. This file finds the link of a request and checks
 * its key, and polled-link.ts does the rest.
 *
 * A link lives in the process that has opened it, and its name begins with that process's *place*.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { socketLimits } from '../../clients/limits.js';
import { clientAddress } from './client-address.js';
import { endResponse } from './end-response.js';
import { LinkMemory } from './link-memory.js';
import type { LinkTable } from './link-table.js';
import { PollRequest } from './poll-request.js';
import { KEY_CHARS, PolledLink, type Poll } from './polled-link.js';

export interface PollingOptions {
  /** See `NodeLimits.httpLinksBytesMax`. */
  readonly bytesMax: number;
  /** Called when a user's link has ended because of that limit. */
  readonly crowdedOut: (address: string) => void;
  /** Passes a request to the process of this server that has the place. False: there is none. */
  readonly relay?: (place: string, request: IncomingMessage, response: ServerResponse) => boolean;
  /** Called when the first requests of a link have reached another server than its opening. */
  readonly misrouted: (address: string) => void;
}

const BODY_BYTES_MAX = 1024 * 1024;

const OFF = 'websocket-only: No WebSocket gets through, and this server accepts nothing else.';
const ELSEWHERE = 'link-elsewhere: A request has reached another server than the one before. ' +
  'Unless the server has just restarted, its load balancer needs sticky routing.';
const READ_BEFORE = 'body-already-read: Call handleRequest before any body parser.';

/** Whether a request for the path of the WebSocket belongs to a link over HTTP. */
export const isPollRequest = ({ method, url = '' }: IncomingMessage): boolean =>
  (method === 'POST' || method === 'OPTIONS') && /[?&]poll=/.test(url);

export class PollingHttp {
  readonly place = randomBytes(8).toString('hex');
  readonly #table: LinkTable;
  readonly #options: PollingOptions;
  readonly #links = new Map<string, PolledLink>();
  readonly #memory: LinkMemory;
  #opened = 0;

  constructor(table: LinkTable, options: PollingOptions) {
    this.#table = table;
    this.#options = options;
    this.#memory = new LinkMemory(options.bytesMax);
  }

  /** How many clients with a valid token are connected in this way. */
  get served(): number {
    let count = 0;
    for (const link of this.#links.values()) if (link.isServed) count++;
    return count;
  }

  /** Tells the client that it can't have a link over HTTP here. */
  refuse(request: IncomingMessage, response: ServerResponse): void {
    this.#checkOrigin(request, response)?.reply(403, { closed: OFF });
  }

  answer(request: IncomingMessage, response: ServerResponse): void {
    const asked = this.#checkOrigin(request, response);
    if (asked === undefined) return;
    const { step } = asked.query;
    const address = clientAddress(request, this.#table.options.isProxied);
    if (request.readableEnded) return asked.reply(500, { closed: READ_BEFORE });
    if (step === undefined) return asked.reply(400, { closed: 'bad-request' });
    if (step.way === 'open') return this.#open(address, asked);
    if (step.place !== this.place) {
      if (this.#options.relay?.(step.place, request, response) === true) return;
      // Later requests also go astray when a node has stopped, which is nobody's mistake.
      if (step.number === 0) this.#options.misrouted(address);
      return asked.reply(410, { closed: ELSEWHERE });
    }
    if (!this.#links.has(step.link)) return asked.reply(410, { closed: 'link-closed' });
    readKey(asked, (key, rest) => {
      const link = this.#links.get(step.link);
      if (link === undefined || !timingSafeEqual(key, Buffer.from(link.key))) return asked.reply(410, { closed: 'link-closed' });
      asked.belongTo(link);
      if (!this.#links.has(step.link)) return asked.reply(410, { closed: link.reason ?? 'link-closed' });
      if (step.way === 'up') return readUpload(link, { number: step.number, first: rest }, asked);
      const poll: Poll = { batch: step.batch, answer: (content) => asked.reply(200, content) };
      response.once('close', () => link.pollCut(poll));
      if (!link.poll(step.number, poll)) asked.reply(409, { closed: 'bad-request' });
    });
  }

  /** Answers a preflight or a page that may not connect. The caller answers any other. */
  #checkOrigin(request: IncomingMessage, response: ServerResponse): PollRequest | undefined {
    const { headers } = request;
    const asked = new PollRequest(request, response, this.#memory);
    if (!this.#table.allowsOrigin(request, clientAddress(request, this.#table.options.isProxied))) {
      asked.reply(403, { closed: 'origin-refused' });
      return undefined;
    }
    // Any page that may open a socket sends its cookies with it. They prove nothing here either.
    response.setHeader('Access-Control-Allow-Origin', headers.origin ?? '*');
    response.setHeader('Access-Control-Allow-Credentials', 'true');
    if (request.method !== 'OPTIONS') return asked;
    response.setHeader('Access-Control-Allow-Headers', headers['access-control-request-headers'] ?? '');
    endResponse(response.writeHead(204));
    asked.hold(0);
    return undefined;
  }

  #open(address: string, asked: PollRequest): void {
    const table = this.#table;
    if (!table.makeRoom(address)) return asked.reply(503, { closed: 'too-many-links' });
    const id = `${this.place}-${randomBytes(12).toString('hex')}`;
    const link = this.#newLink(id, address);
    this.#links.set(id, link);
    table.add(link);
    link.start();
    asked.reply(200, { link: id, key: link.key, resizes: true });
  }

  /** The callbacks live as long as the link, so they are made where they capture no request. */
  #newLink(id: string, address: string): PolledLink {
    return new PolledLink({
      address, table: this.#table, memory: this.#memory, linkNumber: ++this.#opened,
      crowdedOut: () => this.#options.crowdedOut(address),
      forget: () => this.#links.delete(id),
    });
  }
}

/** A request is a stranger's until the beginning of its body has arrived. */
function readKey(asked: PollRequest, done: (key: Buffer, rest: Buffer) => void): void {
  const { request, response } = asked;
  const timer = setTimeout(() => response.destroy(), socketLimits.transferSilentMs).unref();
  let head = Buffer.alloc(0);
  const stop = (): void => {
    clearTimeout(timer);
    request.off('data', onData).off('end', onEnd);
  };
  const onData = (part: Buffer): void => {
    head = Buffer.concat([head, part]);
    if (head.length < KEY_CHARS) return;
    stop();
    const all = head;
    head = Buffer.alloc(0);
    done(all.subarray(0, KEY_CHARS), all.subarray(KEY_CHARS));
  };
  const onEnd = (): void => onData(Buffer.alloc(KEY_CHARS));
  request.on('data', onData).once('end', onEnd);
  response.once('close', stop);
  asked.hold(0);
}

/** A slow upload needs no timer, because the node ends a link that stays silent. */
function readUpload(
  link: PolledLink, { number, first }: { readonly number: number; readonly first: Buffer },
  asked: PollRequest,
): void {
  const { request, response } = asked;
  // Small parts would each take more memory than they have bytes, so they share one buffer.
  let body = Buffer.alloc(0);
  let bytes = 0;
  const stop = (): void => {
    request.off('data', onData).off('end', onEnd);
    body = Buffer.alloc(0);
    if (link.cutUpload === cut) link.cutUpload = undefined;
  };
  const onData = (part: Buffer): void => {
    const needed = bytes + part.length;
    if (needed > BODY_BYTES_MAX) return link.cut('message-too-large');
    if (needed > body.length) body = Buffer.concat([body], Math.max(needed, 2 * body.length));
    bytes += part.copy(body, bytes);
    asked.hold(body.length);
    link.arrived(part.length);
  };
  const onEnd = (): void => {
    const text = body.toString('utf8', 0, bytes);
    stop();
    asked.hold(0);
    const took = link.upload(number, text);
    if (took === undefined) asked.reply(409, { closed: 'bad-request' });
    else asked.reply(200, { took });
  };
  const cut = (): void => {
    stop();
    // If a repeat has replaced this request, the link goes on, so this is no answer to it.
    asked.reply(409, link.reason === undefined ? { to: '' } : { closed: link.reason });
  };
  link.cutUpload?.();
  link.cutUpload = cut;
  request.on('data', onData).once('end', onEnd);
  response.once('close', stop);
  onData(first);
}
