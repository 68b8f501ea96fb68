/**
 * The route for links over HTTP: `POST /sync?poll=…`. It has the path of the WebSocket, so every
 * proxy that forwards the one forwards the other. This file finds the link of a request and checks
 * its key, and polled-link.ts does the rest.
 *
 * A link lives in the process that has opened it, and its name begins with that process's *place*.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { PollAnswer } from '@oxbow/sdk/internal';
import { socketLimits } from '../../clients/limits.js';
import { clientAddress } from './client-address.js';
import { endResponse } from './end-response.js';
import type { LinkTable } from './link-table.js';
import { KEY_CHARS, PolledLink, type Poll } from './polled-link.js';
import { bytesOfRequest, StrangerMemory } from './stranger-memory.js';

export interface PollingOptions {
  /** Passes a request to the process of this server that has the place. False: there is none. */
  readonly relay?: (place: string, request: IncomingMessage, response: ServerResponse) => boolean;
  /** Called when the first requests of a link have reached another server than its opening. */
  readonly misrouted: (address: string) => void;
}

const QUERY =
  /[?&]poll=([\w-]{1,64})(?:&link=((\w{1,32})-\w{1,32}))?&step=(open|(up|down)-(\d{1,15}))$/;
const BODY_BYTES_MAX = 1024 * 1024;
/** This is room for about 3,000 clients that wait for their welcome at the same time. */
const STRANGERS_BYTES_MAX = 64 * 1024 * 1024;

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
  readonly #strangers = new StrangerMemory(STRANGERS_BYTES_MAX);

  constructor(table: LinkTable, options: PollingOptions) {
    this.#table = table;
    this.#options = options;
  }

  /** How many clients with a valid token are connected in this way. */
  get served(): number {
    let count = 0;
    for (const link of this.#links.values()) if (link.isServed) count++;
    return count;
  }

  /** Tells the client that it can't have a link over HTTP here. */
  refuse(request: IncomingMessage, response: ServerResponse): void {
    this.#checkOrigin(request, response)?.(403, { closed: OFF });
  }

  answer(request: IncomingMessage, response: ServerResponse): void {
    const reply = this.#checkOrigin(request, response);
    if (reply === undefined) return;
    const [, , id, place = '', step, way, number] = QUERY.exec(request.url ?? '') ?? [];
    const address = clientAddress(request, this.#table.options.isProxied);
    if (request.readableEnded) return reply(500, { closed: READ_BEFORE });
    if (step === 'open') return this.#open(address, reply);
    if (id === undefined) return reply(400, { closed: 'bad-request' });
    if (place !== this.place) {
      if (this.#options.relay?.(place, request, response) === true) return;
      // Later requests also go astray when a node has stopped, which is nobody's mistake.
      if (Number(number) === 0) this.#options.misrouted(address);
      return reply(410, { closed: ELSEWHERE });
    }
    if (!this.#links.has(id)) return reply(410, { closed: 'link-closed' });
    this.#readKey(request, response, (key, rest) => {
      const link = this.#links.get(id);
      if (link === undefined || !timingSafeEqual(key, Buffer.from(link.key))) return reply(410, { closed: 'link-closed' });
      link.charge(bytesOfRequest(request));
      if (!this.#links.has(id)) return reply(410, { closed: 'link-closed' });
      if (way === 'up') return readUpload(link, { number: Number(number), first: rest }, request, reply);
      const poll: Poll = { answer: (content) => reply(200, content) };
      response.once('close', () => link.pollCut(poll));
      if (!link.poll(Number(number), poll)) reply(409, { closed: 'bad-request' });
    });
  }

  /** Answers a preflight or a page that may not connect. The caller answers any other. */
  #checkOrigin(request: IncomingMessage, response: ServerResponse): Reply | undefined {
    const { headers, url = '' } = request;
    const [, name, , , step] = QUERY.exec(url) ?? [];
    const reply: Reply = (status, content) => send(response, status, { to: `${name}/${step}`, ...content });
    if (!this.#table.allowsOrigin(request, clientAddress(request, this.#table.options.isProxied))) {
      reply(403, { closed: 'origin-refused' });
      return undefined;
    }
    // Any page that may open a socket sends its cookies with it. They prove nothing here either.
    response.setHeader('Access-Control-Allow-Origin', headers.origin ?? '*');
    response.setHeader('Access-Control-Allow-Credentials', 'true');
    if (request.method !== 'OPTIONS') return reply;
    response.setHeader('Access-Control-Allow-Headers', headers['access-control-request-headers'] ?? '');
    endResponse(response.writeHead(204));
    return undefined;
  }

  #open(address: string, reply: Reply): void {
    const table = this.#table;
    if (!table.makeRoom(address)) return reply(503, { closed: 'too-many-links' });
    const id = `${this.place}-${randomBytes(12).toString('hex')}`;
    const link = new PolledLink({
      address, table, strangers: this.#strangers, forget: () => this.#links.delete(id),
    });
    this.#links.set(id, link);
    table.add(link);
    link.start();
    reply(200, { link: id, key: link.key });
  }

  /** A request is a stranger's until the beginning of its body has arrived. */
  #readKey(
    request: IncomingMessage, response: ServerResponse, done: (key: Buffer, rest: Buffer) => void,
  ): void {
    const timer = setTimeout(() => holder.cut(), socketLimits.transferSilentMs).unref();
    const holder = { cut: (): void => void response.destroy() };
    let head = Buffer.alloc(0);
    const stop = (): void => {
      clearTimeout(timer);
      this.#strangers.release(holder);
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
    this.#strangers.charge(holder, bytesOfRequest(request));
  }
}

type Reply = (status: number, content: Partial<PollAnswer>) => void;

/** A slow upload needs no timer, because the node ends a link that stays silent. */
function readUpload(
  link: PolledLink, { number, first }: { readonly number: number; readonly first: Buffer },
  request: IncomingMessage, reply: Reply,
): void {
  // Small parts would each take more memory than they have bytes, so they share one buffer.
  let body = Buffer.alloc(0);
  let bytes = 0;
  const stop = (): void => {
    request.off('data', onData).off('end', onEnd);
    body = Buffer.alloc(0);
    link.cutUpload = undefined;
  };
  const onData = (part: Buffer): void => {
    const needed = bytes + part.length;
    if (needed > BODY_BYTES_MAX) return link.cut('message-too-large');
    if (needed > body.length) body = Buffer.concat([body], Math.max(needed, 2 * body.length));
    bytes += part.copy(body, bytes);
    link.arrived(part.length);
  };
  const onEnd = (): void => {
    const text = body.toString('utf8', 0, bytes);
    stop();
    if (link.upload(number, text)) reply(200, {});
    else reply(409, { closed: 'bad-request' });
  };
  link.cutUpload?.();
  link.cutUpload = () => {
    stop();
    // If a repeat has replaced this request, the link goes on, so this is no answer to it.
    reply(409, link.reason === undefined ? { to: '' } : { closed: link.reason });
  };
  request.on('data', onData).once('end', onEnd);
  onData(first);
}

function send(response: ServerResponse, status: number, answer: PollAnswer): void {
  // In an app's own server, other code may have answered.
  if (response.headersSent) return;
  const body = JSON.stringify(answer);
  response.writeHead(status, {
    'Content-Type': 'application/json',
    'Content-Length': Buffer.byteLength(body),
    'Cache-Control': 'no-store, no-transform',
    'X-Content-Type-Options': 'nosniff',
  });
  endResponse(response, body);
}
