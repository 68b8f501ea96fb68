/**
 * The links of all clients, over WebSocket and over HTTP. Both kinds share the allowed origins, the
 * number of places, the bytes that may wait for slow readers, and the work of compressing.
 */
import type { IncomingMessage } from 'node:http';
import { BusySpaces, SWEEP_MS, type BinaryLink } from './busy-spaces.js';
import { DeflatedFrames } from './deflated-frame.js';
import { Inbox } from './inbox.js';
import { mayConnect, type Origins } from './origins.js';
import type { Accept, ServerLink } from './server-link.js';

export interface LinkTableOptions {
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

export interface TableLink extends ServerLink, BinaryLink {
  /** The bytes that wait for the client to read them. */
  readonly bufferedBytes: number;
  /** Ends the link without sending what waits. */
  cut(code: string): void;
}

export class LinkTable {
  readonly options: LinkTableOptions;
  readonly inbox = new Inbox();
  readonly deflated = new DeflatedFrames();
  readonly busy = new SweptSpaces();
  /** A link calls this with the number of bytes that it has written. */
  readonly wrote: (bytes: number) => void;
  readonly #links = new Set<TableLink>();
  /** Links of clients that have not shown a valid token yet, the oldest first. */
  readonly #strangers = new Set<TableLink>();

  constructor(options: LinkTableOptions) {
    this.options = options;
    this.wrote = boundBuffered(this.#links, options.bufferedBytesInAllMax);
  }

  /** Reports a refusal. */
  allowsOrigin({ headers }: IncomingMessage, address: string): boolean {
    const { origins, originRefused } = this.options;
    const host = headers.host ?? String(headers[':authority']);
    if (origins === undefined || mayConnect(origins, { origin: headers.origin, host })) return true;
    originRefused(headers.origin ?? '', address);
    return false;
  }

  /** Returns false, and reports it, if clients with valid tokens have all places. */
  makeRoom(address: string): boolean {
    if (this.#links.size < this.options.linksMax) return true;
    const [silent] = this.#strangers;
    if (silent === undefined) {
      this.options.full(address);
      return false;
    }
    // Remove the link from the list now. A socket's `close` event comes later, and until then the
    // next new link would choose it again.
    this.#strangers.delete(silent);
    silent.cut('hello-timeout');
    return true;
  }

  add(link: TableLink): void {
    this.#links.add(link);
    this.#strangers.add(link);
  }

  letIn(link: TableLink): void {
    this.#strangers.delete(link);
  }

  forget(link: TableLink): void {
    this.#strangers.delete(link);
    this.#links.delete(link);
    this.busy.forget(link);
  }

  /** Ends every link, and cuts those that do not answer the close in time. */
  closeAll(code: string): void {
    for (const link of this.#links) link.close(code);
  }
}

/**
 * Limits the bytes that wait on all links together. The acknowledgements of clients cannot do this:
 * a client can send them without reading.
 *
 * The returned function must be told how many bytes were written. Sockets do not tell when their
 * buffers shrink. So it adds up all buffers whenever a quarter of the limit was written.
 */
function boundBuffered(
  links: ReadonlySet<TableLink>,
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
