/**
 * Accepts the WebSocket connections of clients (`ws`), and passes on their messages without looking
 * into them. It enforces the limits that only the socket knows: the size of a message (a frame),
 * and the bytes that wait for a slow reader. link-table.ts has the limits for all links together.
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
import { clientAddress } from './client-address.js';
import { DEFLATE_CHARS_MIN } from './deflated-frame.js';
import { hasBody } from './end-response.js';
import type { LinkTable, TableLink } from './link-table.js';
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

/**
 * Accepts or refuses a WebSocket handshake, for the `upgrade` event of an HTTP server. The caller
 * has checked the path.
 */
export type Upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

export function socketLinks(table: LinkTable): Upgrade {
  const { options } = table;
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
  return (request, socket, head) => {
    const address = clientAddress(request, options.isProxied);
    const refusal = admit(request, address, table);
    if (refusal !== undefined) return endHandshake(socket, refusal);
    server.handleUpgrade(request, socket, head, (webSocket) => {
      const link = new SocketLink(webSocket, socket, address, table);
      table.add(link);
      link.start(options.accept);
    });
  };
}

class SocketLink implements TableLink {
  readonly address: string;
  readonly #socket: WebSocket;
  /** The TCP or TLS stream below the WebSocket. */
  readonly #stream: Duplex;
  readonly #table: LinkTable;
  #isLetIn = false;
  #compresses: 'nothing' | 'large' | 'large and busy' = 'nothing';
  #events: ServerLinkEvents | undefined;
  /** Why the link ends, if this class knows it. Otherwise the socket's error tells. */
  #reason: string | undefined;
  #greetingBytes = 0;
  readonly #countGreeting = (chunk: Buffer): void => {
    this.#greetingBytes += chunk.length;
    if (this.#greetingBytes > this.#table.options.greetingBytesMax) this.cut('message-too-large');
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
      this.#table.wrote(frames.length);
    }
  };

  constructor(webSocket: WebSocket, stream: Duplex, address: string, table: LinkTable) {
    this.address = address;
    this.#socket = webSocket;
    this.#stream = stream;
    this.#table = table;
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
      if (this.#isLetIn) this.#table.inbox.add(data.length, handOn);
      else handOn();
    });
    // `close` follows every error. Without this handler an error would end the process.
    socket.on('error', (error) => {
      this.#table.inbox.flush();
      this.#reason ??= codeOf(error);
    });
    socket.on('close', () => {
      this.#table.inbox.flush();
      this.#table.forget(this);
      const events = this.#events;
      this.#events = undefined;
      events?.closed(this.#reason ?? 'link-closed');
    });
  }

  letIn(): void {
    this.#isLetIn = true;
    this.#stream.off('data', this.#countGreeting);
    this.#table.letIn(this);
  }

  compress(withPast: boolean): void {
    this.#compresses = withPast ? 'large and busy' : 'large';
  }

  send(frame: string): void {
    if (!this.#isOpen) return;
    if (this.#compresses === 'large and busy' && this.#table.busy.send(this, frame)) return;
    const isLarge = this.#compresses !== 'nothing' && frame.length >= DEFLATE_CHARS_MIN;
    this.#write(isLarge ? this.#table.deflated.of(frame) : textFrame(frame));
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
    if (this.bufferedBytes <= this.#table.options.bufferedBytesMax) return;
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

function admit(
  request: IncomingMessage, address: string, table: LinkTable,
): HandshakeRefusal | undefined {
  if (!table.allowsOrigin(request, address)) {
    return { status: '403 Forbidden', text: 'origin-refused: name it in `origins` of the server' };
  }
  const spoken = (request.headers['sec-websocket-protocol'] ?? '').split(',');
  if (!spoken.some((protocol) => protocol.trim() === SUBPROTOCOL)) {
    return { status: '400 Bad Request', text: `bad-request: subprotocol '${SUBPROTOCOL}' expected` };
  }
  // `ws` would close the socket without reading the body.
  if (hasBody(request)) return { status: '400 Bad Request', text: 'bad-request: a handshake has no body' };
  if (table.makeRoom(address)) return undefined;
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
