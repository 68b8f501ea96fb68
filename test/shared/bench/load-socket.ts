/**
 * The client's side of a WebSocket connection (RFC 6455), with only what the benchmark needs: whole
 * messages of ASCII text without compression. A complete client would need as much processor time
 * for a message as the server that is measured. The tools of etcd and PostgreSQL are compiled
 * programs for the same reason.
 *
 * Messages that are sent at the same time leave in one write. RFC 6455 requires a mask that changes
 * the bytes; this client uses zero, which leaves them as they are.
 */
import { randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';

const FIN_TEXT = '\x81';
const TEXT = 1;
const CLOSE = 8;
const MASKED = 0x80;
const NO_MASK = '\0\0\0\0';
const SHORT_MAX = 125;
const WIDE = 126;
const WIDE_MAX = 0xffff;
/** The benchmark reads only this many characters at the beginning of a message. */
const TOLD_CHARS = 512;
/**
 * All connections read into this buffer. Each one must take its bytes out before the next one
 * reads.
 */
const INBOX = Buffer.allocUnsafe(256 * 1024);
const UPGRADED = 'HTTP/1.1 101 ';
const HEAD_END = '\r\n\r\n';

export interface LoadSocket {
  send(text: string): void;
  close(): void;
}

export interface LoadSocketEvents {
  /**
   * Called for each message. `frame` is the beginning of its text, and `chars` the length of the
   * whole message.
   */
  received(frame: string, chars: number): void;
  failed(error: Error): void;
}

/** Connects to the server. Resolves when messages can be sent. */
export function loadSocket(url: string, events: LoadSocketEvents): Promise<LoadSocket> {
  const { hostname: host, port, pathname } = new URL(url);
  return new Promise((resolve, reject) => {
    let isOpen = false;
    const frames = new Frames(events);
    const read = (chunk: Buffer): void => {
      if (isOpen) return frames.take(chunk);
      const text = chunk.toString('latin1');
      const end = text.indexOf(HEAD_END);
      if (!text.startsWith(UPGRADED) || end < 0) return reject(new Error(`no WebSocket: ${text}`));
      isOpen = true;
      resolve(new Sender(socket));
      frames.take(chunk.subarray(end + HEAD_END.length));
    };
    const callback = (size: number): boolean => {
      read(INBOX.subarray(0, size));
      return true;
    };
    const socket = connect({ host, port: Number(port), onread: { buffer: INBOX, callback } });
    socket.setNoDelay(true);
    socket.on('error', (error: Error) => {
      reject(error);
      events.failed(error);
    });
    socket.write(
      `GET ${pathname} HTTP/1.1\r\nHost: ${host}:${port}\r\nConnection: Upgrade\r\n` +
        `Upgrade: websocket\r\nSec-WebSocket-Key: ${randomBytes(16).toString('base64')}\r\n` +
        `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: oxbow${HEAD_END}`,
    );
  });
}

class Sender implements LoadSocket {
  readonly #socket: Socket;
  /** The messages that were sent since the last write. */
  #frames = '';
  readonly #flush = (): void => {
    const frames = this.#frames;
    this.#frames = '';
    if (!this.#socket.destroyed) this.#socket.write(frames, 'latin1');
  };

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  send(text: string): void {
    if (this.#frames === '') process.nextTick(this.#flush);
    this.#frames += frameHead(text.length) + text;
  }

  close(): void {
    this.#socket.destroy();
  }
}

function frameHead(chars: number): string {
  if (chars > WIDE_MAX) throw new Error('A load has no frames of this size');
  const size = chars <= SHORT_MAX ? String.fromCharCode(MASKED | chars) :
    String.fromCharCode(MASKED | WIDE, chars >>> 8, chars & 0xff);
  return FIN_TEXT + size + NO_MASK;
}

/** Splits the received bytes into messages. */
class Frames {
  readonly #events: LoadSocketEvents;
  #rest: Buffer | undefined;

  constructor(events: LoadSocketEvents) {
    this.#events = events;
  }

  take(more: Buffer): void {
    const bytes = this.#rest === undefined ? more : Buffer.concat([this.#rest, more]);
    let at = 0;
    for (;;) {
      const [from, to] = frameAt(bytes, at);
      if (to > bytes.length) break;
      this.#read(bytes[at] ?? 0, bytes, from, to);
      at = to;
    }
    // Copy the rest, because the next connection reads into the same buffer.
    this.#rest = at === bytes.length ? undefined : Buffer.from(bytes.subarray(at));
  }

  #closed(reason: string): void {
    this.#events.failed(new Error(`closed by the server: ${reason}`));
  }

  #read(first: number, bytes: Buffer, from: number, to: number): void {
    const kind = first & 0x0f;
    if (kind === TEXT) {
      const told = bytes.toString('latin1', from, Math.min(to, from + TOLD_CHARS));
      this.#events.received(told, to - from);
    } else if (kind === CLOSE) this.#closed(bytes.toString('latin1', from + 2, to));
  }
}

/**
 * Returns where the text of the next message begins and ends. If the end is after the received
 * bytes, the message is not complete yet.
 */
function frameAt(bytes: Buffer, at: number): readonly [from: number, to: number] {
  const known = bytes.length - at;
  if (known < 2) return [at, Infinity];
  const short = bytes[at + 1] ?? 0;
  if (short < WIDE) return [at + 2, at + 2 + short];
  const wide = short === WIDE ? 2 : 8;
  if (known < 2 + wide) return [at, Infinity];
  const size = wide === 2 ? bytes.readUInt16BE(at + 2) : Number(bytes.readBigUInt64BE(at + 2));
  return [at + 2 + wide, at + 2 + wide + size];
}
