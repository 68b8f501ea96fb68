/**
 * Accepts the WebSocket connections of clients (`ws`), and passes on their messages without looking
 * into them. It enforces the limits that only the socket knows: the size of a message (a frame),
 * the bytes that wait for a slow reader, and the number of connections.
 *
 * WebSocket's own compression is off. It keeps buffers of zlib for each connection, browsers then
 * compress even a ping, and a client without a token could make the server inflate megabytes. Large
 * frames to a client are compressed one by one instead (deflated-frame.ts), and the small frames
 * of a busy space against those before them (busy-spaces.ts).
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocket, WebSocketServer } from 'ws';
import { socketLimits } from '../../clients/limits.js';
import { afterTurnEnd } from '../process/turn-end.js';
import { BusySpaces, SWEEP_MS, type BinaryLink } from './busy-spaces.js';
import { clientAddress } from './client-address.js';
import { DEFLATE_CHARS_MIN, DeflatedFrames } from './deflated-frame.js';
import { hasBody } from './end-response.js';
import { Inbox } from './inbox.js';
import { mayConnect, type Origins } from './origins.js';
import type { Accept, ServerLinkEvents } from './server-link.js';
import { binaryFrame, textFrame } from './text-frame.js';

/**
 * The WebSocket subprotocol. A client that does not name it is refused, because it expects another
 * protocol.
 */
export const SUBPROTOCOL = 'oxbow';
export const SYNC_PATH = '/sync';

/**
 * WebSocket close codes (RFC 6455 §7.4). The codes from 4000 on are free for applications. With
 * 4000 we send an error code of docs/errors.md as the reason.
 */
const CLOSE_UNSUPPORTED = 1003;
const CLOSE_OURS = 4000;
/**
 * Frames for one client are collected until the end of the turn of the event loop, and sent in one
 * write. If they take more than this, they are sent at once.
 */
const JOINED_BYTES_MAX = 64 * 1024;

export interface ClientLinksOptions {
  readonly accept: Accept;
  /**
   * The limit for a client that has not shown a valid token yet. If it sends more, its link is cut,
   * even in the middle of a frame.
   */
  readonly greetingBytesMax: number;
  /** A larger frame ends the link with close code 1009. */
  readonly frameBytesMax: number;
  /**
   * If more bytes than this wait because a client does not read them, its link ends with
   * `slow-reader`.
   */
  readonly bufferedBytesMax: number;
  /**
   * If more bytes than this wait on all links together, the links with the most waiting bytes are
   * ended.
   */
  readonly bufferedBytesInAllMax: number;
  /**
   * How many links may be open, including those of clients that have not shown a valid token yet.
   * The oldest of these is cut if a new link needs its place.
   */
  readonly linksMax: number;
  /** Which web pages may connect. Undefined: all, because a token proves the user, not a cookie. */
  readonly origins?: Origins | undefined;
  /** Called when a page of another origin was refused. */
  readonly originRefused: (origin: string, address: string) => void;
  /**
   * Called when a new link was refused, because `linksMax` clients with valid tokens are connected.
   */
  readonly full: (address: string) => void;
  /**
   * True if there is a proxy in front of the server, which adds the client's address to
   * `X-Forwarded-For`.
   */
  readonly isProxied: boolean;
}

export interface ClientLinks {
  /**
   * Accepts or refuses a WebSocket handshake, for the `upgrade` event of an HTTP server. The caller
   * has checked the path.
   */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void;
  /** Ends every link, and cuts those that do not answer the close in time. */
  closeAll(code: string): void;
}

export function clientLinks(options: ClientLinksOptions): ClientLinks {
  // A variable instead of a literal argument, because the types of `ws` lack `closeTimeout`.
  const settings = {
    noServer: true,
    perMessageDeflate: false,
    maxPayload: options.frameBytesMax,
    // We keep our own set of links.
    clientTracking: false,
    closeTimeout: socketLimits.goodbyeMs,
    handleProtocols: (protocols: Set<string>) => protocols.has(SUBPROTOCOL) && SUBPROTOCOL,
  };
  const server = new WebSocketServer(settings);
  const links = new Set<SocketLink>();
  /** Links of clients that have not shown a valid token yet, the oldest first. */
  const strangers = new Set<SocketLink>();
  const wrote = boundBuffered(links, options.bufferedBytesInAllMax);
  const [inbox, deflated] = [new Inbox(), new DeflatedFrames()];
  const busy = new SweptSpaces();
  return {
    upgrade(request, socket, head) {
      const [silent] = strangers;
      const isFull = links.size >= options.linksMax;
      const address = clientAddress(request, options.isProxied);
      const refusal = refuse(request, address, options, isFull && silent === undefined);
      if (refusal !== undefined) {
        endHandshake(socket, refusal);
        return;
      }
      if (isFull && silent !== undefined) {
        // Remove the link from the list now. Its `close` event comes later, and until then the next
        // new link would choose it again.
        strangers.delete(silent);
        silent.cut('hello-timeout');
      }
      server.handleUpgrade(request, socket, head, (webSocket) => {
        const letIn = (): void => void strangers.delete(link);
        const forget = (): void => {
          letIn();
          links.delete(link);
          busy.forget(link);
        };
        const link = new SocketLink({
          webSocket, stream: socket, address, options, letIn, forget, wrote, inbox, deflated, busy,
        });
        links.add(link);
        strangers.add(link);
        link.start(options.accept);
      });
    },
    closeAll(code) {
      for (const link of links) link.close(code);
    },
  };
}

/**
 * Limits the bytes that wait on all links together. The acknowledgements of clients cannot do this:
 * a client can send them without reading.
 *
 * The returned function must be told how many bytes were written. Sockets do not tell when their
 * buffers shrink. So it adds up all buffers whenever a quarter of the limit was written.
 */
function boundBuffered(
  links: ReadonlySet<SocketLink>,
  bytesMax: number,
): (bytes: number) => void {
  const stepBytes = bytesMax / 4;
  let writtenBytes = 0;
  return (bytes) => {
    writtenBytes += bytes;
    if (writtenBytes < stepBytes) return;
    writtenBytes = 0;
    let excessBytes = stepBytes - bytesMax;
    for (const link of links) excessBytes += link.bufferedBytes;
    if (excessBytes <= 0) return;
    for (const link of [...links].sort((a, b) => b.bufferedBytes - a.bufferedBytes)) {
      if (excessBytes <= 0) return;
      excessBytes -= link.bufferedBytes;
      link.cut('slow-reader');
    }
  };
}

/** Gives `BusySpaces` its clock, and a timer that runs only while some link gets commits. */
class SweptSpaces {
  readonly #spaces = new BusySpaces();
  #timer: NodeJS.Timeout | undefined;

  send(link: BinaryLink, frame: string): boolean {
    const isSent = this.#spaces.send(link, frame, performance.now());
    this.#maybeSweepLater();
    return isSent;
  }

  forget(link: BinaryLink): void {
    this.#spaces.forget(link);
  }

  #maybeSweepLater(): void {
    if (this.#timer !== undefined || this.#spaces.isEmpty) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#spaces.sweep(performance.now());
      this.#maybeSweepLater();
    }, SWEEP_MS).unref();
  }
}

interface SocketLinkParts {
  readonly webSocket: WebSocket;
  readonly stream: Duplex;
  readonly address: string;
  readonly options: ClientLinksOptions;
  readonly letIn: () => void;
  readonly forget: () => void;
  readonly wrote: (bytes: number) => void;
  readonly inbox: Inbox;
  readonly deflated: DeflatedFrames;
  readonly busy: SweptSpaces;
}

class SocketLink implements BinaryLink {
  readonly address: string;
  readonly #socket: WebSocket;
  /** The TCP or TLS stream below the WebSocket. */
  readonly #stream: Duplex;
  readonly #options: ClientLinksOptions;
  readonly #letIn: () => void;
  readonly #forget: () => void;
  readonly #wrote: (bytes: number) => void;
  readonly #inbox: Inbox;
  readonly #deflated: DeflatedFrames;
  readonly #busy: SweptSpaces;
  #isLetIn = false;
  #compresses: 'nothing' | 'large' | 'large and busy' = 'nothing';
  #events: ServerLinkEvents | undefined;
  /** Why the link ends, if this class knows it. Otherwise the socket's error tells. */
  #reason: string | undefined;
  #greetingBytes = 0;
  readonly #countGreeting = (chunk: Buffer): void => {
    this.#greetingBytes += chunk.length;
    if (this.#greetingBytes > this.#options.greetingBytesMax) this.cut('message-too-large');
  };
  /**
   * Frames that were sent in this turn of the event loop. They leave in one write, because the
   * spaces that a client has open often change together.
   */
  #frames = '';
  readonly #flush = (): void => {
    const frames = this.#frames;
    this.#frames = '';
    if (frames !== '' && this.#socket.readyState === WebSocket.OPEN) {
      this.#stream.write(frames, 'latin1');
      this.#wrote(frames.length);
    }
  };

  constructor(parts: SocketLinkParts) {
    const { webSocket, stream, address, options, letIn, forget, wrote, inbox, deflated } = parts;
    this.address = address;
    this.#socket = webSocket;
    this.#stream = stream;
    this.#options = options;
    this.#letIn = letIn;
    this.#forget = forget;
    this.#wrote = wrote;
    this.#inbox = inbox;
    this.#deflated = deflated;
    this.#busy = parts.busy;
  }

  /**
   * Bytes that were written, but which the operating system has not accepted yet, because the
   * client reads too slowly.
   */
  get bufferedBytes(): number {
    return this.#stream.writableLength;
  }

  start(accept: Accept): void {
    const socket = this.#socket;
    // Count the bytes here, because `ws` buffers a message until it is complete.
    this.#stream.prependListener('data', this.#countGreeting);
    this.#events = accept(this);
    socket.on('message', (data: Buffer, isBinary: boolean) => {
      if (this.#reason !== undefined) return;
      const handOn = (): void => {
        if (this.#reason !== undefined) return;
        // `ws` has checked that the text is valid UTF-8 (otherwise it closes with code 1007).
        if (!isBinary) this.#events?.received(data.toString());
        else this.#end('bad-frame', CLOSE_UNSUPPORTED);
      };
      if (this.#isLetIn) this.#inbox.add(data.length, handOn);
      else handOn();
    });
    // `close` follows every error. Without this handler an error would end the process.
    socket.on('error', (error) => {
      this.#inbox.flush();
      this.#reason ??= codeOf(error);
    });
    socket.on('close', () => {
      this.#inbox.flush();
      this.#forget();
      const events = this.#events;
      this.#events = undefined;
      events?.closed(this.#reason ?? 'link-closed');
    });
  }

  letIn(): void {
    this.#isLetIn = true;
    this.#stream.off('data', this.#countGreeting);
    this.#letIn();
  }

  compress(withPast: boolean): void {
    this.#compresses = withPast ? 'large and busy' : 'large';
  }

  send(frame: string): void {
    if (!this.#isOpen) return;
    if (this.#compresses === 'large and busy' && this.#busy.send(this, frame)) return;
    const isLarge = this.#compresses !== 'nothing' && frame.length >= DEFLATE_CHARS_MIN;
    this.#write(isLarge ? this.#deflated.of(frame) : textFrame(frame));
  }

  sendBinary(bytes: string): void {
    if (this.#isOpen) this.#write(binaryFrame(bytes));
  }

  get #isOpen(): boolean {
    return this.#reason === undefined && this.#socket.readyState === WebSocket.OPEN;
  }

  #write(encoded: string): void {
    if (this.#frames === '') afterTurnEnd(this.#flush);
    this.#frames += encoded;
    if (this.#frames.length > JOINED_BYTES_MAX) this.#flush();
    if (this.bufferedBytes <= this.#options.bufferedBytesMax) return;
    this.cut('slow-reader');
  }

  close(code: string): void {
    if (this.#reason === undefined) this.#end(code, CLOSE_OURS);
  }

  /** Ends the link without a close frame, which a client that does not read would never see. */
  cut(code: string): void {
    this.#reason ??= code;
    this.#socket.terminate();
  }

  #end(code: string, closeCode: number): void {
    this.#reason = code;
    this.#flush();
    this.#socket.close(closeCode, code);
  }
}

/** Translates the socket's errors into our codes. */
function codeOf(error: Error): string {
  const code = 'code' in error ? error.code : undefined;
  if (code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') return 'message-too-large';
  return typeof code === 'string' && code.startsWith('WS_ERR') ? 'bad-frame' : 'link-closed';
}

interface HandshakeRefusal {
  readonly status: string;
  readonly text: string;
}

function refuse(
  request: IncomingMessage,
  address: string,
  options: ClientLinksOptions,
  isFull: boolean,
): HandshakeRefusal | undefined {
  if (options.origins !== undefined && !mayConnect(options.origins, request.headers)) {
    options.originRefused(request.headers.origin ?? '', address);
    return { status: '403 Forbidden', text: 'origin-refused: name it in `origins` of the server' };
  }
  const spoken = (request.headers['sec-websocket-protocol'] ?? '').split(',');
  if (!spoken.some((protocol) => protocol.trim() === SUBPROTOCOL)) {
    return { status: '400 Bad Request', text: `bad-request: subprotocol '${SUBPROTOCOL}' expected` };
  }
  // `ws` would close the socket without reading the body.
  if (hasBody(request)) return { status: '400 Bad Request', text: 'bad-request: a handshake has no body' };
  if (!isFull) return undefined;
  options.full(address);
  return { status: '503 Service Unavailable', text: 'too-many-links: try again later' };
}

const LINGER_MS = 5_000;

/** Answers a handshake that is refused. */
export function endHandshake(socket: Duplex, refusal: HandshakeRefusal): void {
  const body = `${refusal.text}\n`;
  socket.on('error', () => socket.destroy());
  // The rest of the request is discarded (see end-response.ts). HTTP sockets may stay half open, so
  // a client that does not hang up would keep this one for ever.
  const timer = setTimeout(() => socket.destroy(), LINGER_MS).unref();
  socket.once('close', () => clearTimeout(timer)).resume();
  socket.end(
    `HTTP/1.1 ${refusal.status}\r\nConnection: close\r\nContent-Type: text/plain\r\n` +
      `Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
  );
}
