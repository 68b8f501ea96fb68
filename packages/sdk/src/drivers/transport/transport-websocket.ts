/**
 * Links over WebSocket, in browsers and in Node (where node.ts passes in `ws`). The driver decides
 * nothing. A state machine (replica/links/session.ts) decides where to connect, how long an attempt
 * may take, when to try again, and what to send. It also limits how much unsent data can wait in
 * the socket's buffer. Where no socket gets through, fallback.ts turns to HTTP.
 */
import { CLOSE_UNREADABLE, DEFLATE, errorMessage, OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { withCure } from '../../protocol/data/with-cure.js';
import * as limits from '../../protocol/data/limits.js';
import { DEFLATE_PAST, QUIET, SLICES } from '../../protocol/wire/message.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { isReactNative } from '../react-native.js';
import { systemClock } from '../system-clock.js';
import { withFallback, type Connect, type ConnectOverHttp } from './fallback.js';
import type { ReadBinary } from './inflate.js';
import type { Link, LinkEvents, Transport } from './transport.js';

/** The used part of a WebSocket. The browser's class and that of `ws` both have it. */
export interface Socket {
  binaryType: string;
  onopen: ((event: never) => void) | null;
  onmessage: ((event: { readonly data: string | ArrayBuffer }) => void) | null;
  onclose: ((event: { readonly code: number; readonly reason: string }) => void) | null;
  onerror: ((event: { readonly message?: unknown }) => void) | null;
  send(text: string): void;
  close(code?: number, reason?: string): void;
}

/** Creates a WebSocket, of the browser or of `ws`. Throws for a bad URL. */
export type OpenSocket = (url: string, protocol: string) => object;

/** The name of the WebSocket subprotocol. The server refuses any other. */
export const SUBPROTOCOL = 'oxbow';

/**
 * A first check of an address. In a page it can be a path. Other mistakes in it are reported when
 * the socket opens.
 */
const ADDRESS = /^((ws|http)s?:\/)?\//i;

const CLOSE_NORMAL = 1000;
/**
 * How many bytes or chars may wait behind a frame that is being inflated. A server sends far less
 * before it needs an acknowledgement.
 */
const WAITING_MAX = 2 * limits.frameBytesMax;
/** A waiting frame counts as larger by this much, so that empty frames are bounded, too. */
const FRAME_COST = 256;

/** The options of {@link server}. */
export interface ServerOptions {
  /**
   * Proves who the user is. Pass a string, or a function that is called before each connection and
   * again when the server says that the token has expired. If the function throws or rejects, the
   * attempt counts as failed, and the function is called again later.
   */
  readonly token?: string | (() => string | Promise<string>);
  /** The name that `health.links` shows. Default: the first URL without its query string. */
  readonly name?: string;
  /**
   * If true, the first URL is tried first, which is useful if that node is nearby. By default, a
   * random one is tried first, which spreads clients over the nodes.
   */
  readonly preferFirst?: boolean;
  /**
   * If true, the client never falls back to HTTP, and so stays offline on networks that block
   * WebSockets.
   */
  readonly websocketOnly?: boolean | undefined;
}

/** See transport-http.ts. */
type HttpLinks = (over: (open: OpenSocket) => Connect, socket: Connect) => ConnectOverHttp;

interface TransportOptions extends ServerOptions {
  /** Without it, there is no fallback. */
  readonly loadHttp?: () => Promise<HttpLinks>;
}

/**
 * `urls`: one or more addresses of the same service. Without `newReader`, the server sends plain
 * frames. Errors: `bad-server-url`.
 */
export function socketTransport(
  urls: string | readonly string[], options: TransportOptions, open: OpenSocket,
  newReader?: () => ReadBinary,
): Transport {
  mustKnowOptions('server', options, {
    token: true, name: true, preferFirst: true, websocketOnly: true, loadHttp: 'internal',
  });
  // `String` turns an environment variable that is not set into the text 'undefined', which is then
  // refused as an address.
  const addresses = mustBeSome([urls].flat().map(String));
  const [first] = addresses;
  // reason: each kind of socket declares its handlers with its own event classes. The parts used
  // here agree.
  const over = (openSocket: OpenSocket): Connect => (events, address) =>
    connect(() => openSocket(asSocketUrl(address), SUBPROTOCOL) as Socket, events, newReader?.());
  const socket = over(open);
  const { loadHttp, websocketOnly } = options;
  const best = loadHttp === undefined || websocketOnly === true ? socket
    : withFallback(socket, onDemand(async () => (await loadHttp())(over, socket)), systemClock);
  const transport: Transport = {
    name: options.name ?? withoutQuery(first),
    addresses, preferFirst: options.preferFirst,
    features: newReader ? [QUIET, SLICES, DEFLATE, DEFLATE_PAST] : [QUIET, SLICES],
    // This can't be checked earlier, because a page's modules also run on its web server.
    check: () => mustResolve(addresses),
    connect: (events, address = first) => best(events, address),
  };
  const { token } = options;
  if (token === undefined) return transport;
  return { ...transport, token: (done) => askToken(token, done) };
}

/** If the code can't be loaded, the attempt fails, and the next one asks for it again. */
function onDemand(load: () => Promise<ConnectOverHttp>): ConnectOverHttp {
  let http: ConnectOverHttp | undefined;
  return (events, ...rest) => {
    let isAbandoned = false;
    let abandon: (() => void) | undefined;
    load().then(
      (loaded) => { if (!isAbandoned) abandon = (http ??= loaded)(events, ...rest); },
      (error: unknown) => { if (!isAbandoned) events.closed(errorMessage(error)); },
    );
    return () => {
      isAbandoned = true;
      abandon?.();
    };
  };
}

function mustBeSome(urls: readonly string[]): readonly [string, ...string[]] {
  // If a wrong address were accepted and tried again and again, it would look like a server that is
  // down.
  const bad = urls.find((url) => !ADDRESS.test(url));
  const [first, ...others] = urls;
  const isFew = urls.length <= limits.addressesMax;
  if (first !== undefined && isFew && bad === undefined) return [first, ...others];
  const problem = explain(() => (bad === undefined
    ? `A server has 1 to ${limits.addressesMax} addresses, not ${urls.length}.`
    : `'${withoutQuery(bad)}' is not the address of a server.`));
  throw new OxbowError('bad-server-url', explain(() => `${problem} Use a ws: or wss: URL.`));
}

/** Expo has a `location` during development, but its sockets don't use it. */
function mustResolve(urls: readonly string[]): void {
  const path = urls.find((url) => url.startsWith('/'));
  if (path === undefined || (!isReactNative() && /^http/.test(globalThis.location?.href))) return;
  throw new OxbowError(
    'bad-server-url',
    explain(() => `'${withoutQuery(path)}' is a path, which works only in a web page. Use a ws: or wss: URL.`),
  );
}

/** The query of a URL may contain secrets. */
const withoutQuery = (url: string): string => url.replace(/[?#].*$/, '');

/** Older browsers accept only ws and wss. */
const asSocketUrl = (url: string): string => url.replace(/^http/, 'ws');

function connect(open: () => Socket, events: LinkEvents, readBinary?: ReadBinary): () => void {
  let listener: LinkEvents | undefined = events;
  const closed = (reason: string): void => {
    const told = listener;
    listener = undefined;
    told?.closed(reason);
  };
  let socket: Socket;
  try {
    socket = open();
  } catch (error) {
    queueMicrotask(() => closed(errorMessage(error)));
    return () => { listener = undefined; };
  }
  const link: Link = {
    via: 'websocket',
    send: (frame: string) => quietly(() => { if (listener !== undefined) socket.send(frame); }),
    close: () => quietly(() => socket.close(CLOSE_NORMAL)),
  };
  socket.onopen = () => listener?.opened(link);
  const inOrder = newOrder();
  const received = (frame: string | undefined): void => {
    if (frame !== undefined) listener?.received(frame);
  };
  const refuse = (error: unknown): void => {
    quietly(() => socket.close(CLOSE_UNREADABLE, 'a binary frame cannot be read'));
    closed(`code ${CLOSE_UNREADABLE}: a binary frame cannot be read: ${errorMessage(error)}`);
  };
  socket.binaryType = 'arraybuffer';
  const read = (data: string | ArrayBuffer): void | Promise<void> => {
    if (typeof data === 'string') return received(data);
    if (listener === undefined) return undefined;
    let frame: ReturnType<ReadBinary>;
    try {
      if (readBinary === undefined) throw new TypeError('none was asked for');
      frame = readBinary(new Uint8Array(data));
    } catch (error) {
      return refuse(error);
    }
    return typeof frame === 'object' ? frame.then(received, refuse) : received(frame);
  };
  let waiting = 0;
  socket.onmessage = ({ data }) => {
    const size = FRAME_COST + (typeof data === 'string' ? data.length : data.byteLength);
    if (waiting > WAITING_MAX) return refuse('too much waits behind it');
    waiting += size;
    inOrder(() => {
      waiting -= size;
      return read(data);
    });
  };
  let failure = '';
  socket.onclose = ({ code, reason }) =>
    inOrder(() => closed(`code ${code}${reason === '' ? failure : `: ${reason}`}`));
  // `onclose` is called after this. Browsers do not tell the reason of the error, but `ws` does.
  socket.onerror = ({ message }) => {
    if (typeof message === 'string') failure = `: ${message}`;
  };
  return () => {
    listener = undefined;
    quietly(() => socket.close(CLOSE_NORMAL));
  };
}

type Step = () => void | Promise<void>;

/**
 * Returns a function that runs steps in order: at once, or when the promise of an earlier one has
 * settled.
 */
function newOrder(): (step: Step) => void {
  let last: Promise<void> | undefined;
  return (step) => {
    const running = last === undefined ? step() : last.finally(step);
    if (running === undefined) return;
    const mine = running.finally(() => {
      if (last === mine) last = undefined;
    });
    last = mine;
  };
}

/**
 * `send` and `close` throw if a socket is still connecting or already closed. `onclose` reports its
 * end anyway.
 */
function quietly(task: () => void): void {
  try {
    task();
  } catch {
    return;
  }
}

type TokenDone = Parameters<NonNullable<Transport['token']>>[0];

function askToken(token: NonNullable<ServerOptions['token']>, done: TokenDone): void {
  const source = typeof token === 'string' ? () => token : token;
  // Within an async function, an error that the source throws becomes a rejection, too.
  const asked = (async () => {
    // The app's function may return anything, such as the HTML of a sign-in page.
    const text: unknown = await source();
    if (text === undefined) return text;
    if (typeof text !== 'string') {
      throw new TypeError(explain(() =>
        `it returned a value of type ${text === null ? text : typeof text} instead of a token`));
    }
    if (text.length <= limits.tokenCharsMax) return text;
    throw new TypeError(withCure(
      `it returned ${text.length} chars, but a token can have at most ${limits.tokenCharsMax};`,
      explain('name fewer spaces, or several at once, as in cal/*'),
    ));
  })();
  asked.then((text) => done(text), (cause: unknown) => done(undefined, tokenError(cause)));
}

function tokenError(cause: unknown): OxbowError {
  if (Object(cause).status === 401) {
    return new OxbowError('login-required', 'The session has ended. Log in again to sync your changes.', { cause });
  }
  return new OxbowError(
    'token-unavailable',
    withCure(
      `The token function failed (${errorMessage(cause)}).`,
      explain('That is normal while offline. It is called again later.'),
    ),
    { cause },
  );
}
