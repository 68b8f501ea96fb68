import * as net from 'node:net';
import { once } from 'node:events';
import { inflateSync } from 'node:zlib';
import { WebSocket } from 'ws';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { listenHttp, type HttpServer, type Readiness } from '../../admin/http.js';
import { createMetrics } from '../process/metrics.js';
import { failAccept } from '../testing/accept-failure.js';
import { socketLinks } from './client-links.js';
import { LinkTable, type LinkTableOptions } from './link-table.js';
import { mayConnect, mustBeOrigin } from './origins.js';
import type { ServerLink } from './server-link.js';

let links: LinkTable;
let http: HttpServer;
let readiness: Readiness;
let accepted: ServerLink[];
let received: string[];
let closed: string[];
/** How often the text of the metrics was made. */
let readings: number;
const unaccepted: Error[] = [];

beforeEach(() => start({}));
afterEach(() => stop());

test('the address of a client is the one that the proxy added last, or the socket\'s if there is no proxy', async () => {
  const headers = { 'x-forwarded-for': '203.0.113.9, 198.51.100.7' };
  const connected = async (): Promise<string | undefined> => {
    const socket = new WebSocket(`ws://127.0.0.1:${http.address.port}/sync`, 'oxbow', { headers });
    await once(socket, 'open');
    socket.terminate();
    return accepted.at(-1)?.address;
  };
  expect(await connected()).toBe('127.0.0.1');
  await stop();
  await start({ isProxied: true });
  expect(await connected()).toBe('198.51.100.7');
  headers['x-forwarded-for'] = 'not an address\t';
  expect(await connected()).toBe('127.0.0.1');
});

async function start(
  options: Partial<LinkTableOptions>, connectionsMax = 100,
): Promise<void> {
  [accepted, received, closed] = [[], [], []];
  unaccepted.length = 0;
  readings = 0;
  readiness = { ready: true, state: 'ready', warnings: [] };
  const gauges = {
    links: 3, spacesBytes: 0, spacesBytesMax: 0, spaceFullest: 0, userQuotaUsed: 0, spaces: 0, slotsInFlight: 0, entriesInFlight: 0, slotsUnapplied: 0,
    linksWaiting: 0, spacesStuck: 0, logBytesInFlight: 0,
    get ready() {
      readings += 1;
      return true;
    },
  };
  const metrics = createMetrics({ engine: 'embedded', version: '1', figures: () => ({ node: gauges }) });
  metrics.count('frames_received', 5);
  metrics.observe('commit_ms', 1.5);
  metrics.barrier(0.1);
  metrics.linkClosed('slow-reader');
  metrics.linkClosed('a text from outside\n');
  links = new LinkTable({
    greetingBytesMax: 2_000_000, frameBytesMax: 1_000_000, bufferedBytesMax: 4_000_000,
    bufferedBytesInAllMax: 100_000_000, linksMax: 3, originRefused: () => undefined,
    full: () => undefined, isProxied: false, ...options,
    accept: (link) => {
      accepted.push(link);
      return { received: (frame) => received.push(frame), closed: (code) => closed.push(code) };
    },
  });
  http = await listenHttp({
    host: '127.0.0.1', port: 0, connectionsMax,
    readiness: () => readiness,
    metrics: () => metrics.render(),
    admin: (_request, response) => void response.writeHead(404).end(),
    files: (_request, response) => void response.writeHead(404).end(),
    upgrade: socketLinks(links),
    failedToAccept: (error) => unaccepted.push(error),
  });
}

async function stop(): Promise<void> {
  links.closeAll('stopping');
  await new Promise<void>((done) => http.close(done));
}

test('only large frames are compressed, and only for a client that has asked', async () => {
  const heard = (await Promise.all([connect(), connect()])).map((client) => {
    const frames: [boolean, string][] = [];
    client.on('message', (data: Buffer, isBinary) => frames.push([isBinary, String(isBinary ? inflateSync(data) : data)]));
    return frames;
  });
  accepted[0]?.compress?.(false);
  // The last two have the same length.
  const texts = ['small', 'ü'.repeat(5_000), 'é'.repeat(5_000)];
  for (const link of accepted) for (const text of texts) link.send(text);
  await expect.poll(() => heard.flat().length).toBe(6);
  expect(heard).toContainEqual(texts.map((text) => [false, text]));
  expect(heard).toContainEqual(texts.map((text) => [text !== 'small', text]));
});

test('a refused client that does not hang up is disconnected', async () => {
  const { port } = http.address;
  const knocks = [
    'GET /sync HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n', 'nonsense\r\n\r\n',
  ];
  await Promise.all(knocks.map(async (knock) => {
    const socket = net.connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    // The system decides whether the end arrives as a normal end or as a reset.
    socket.on('error', () => undefined);
    const closed = new Promise<void>((done) => socket.on('close', () => done()));
    socket.write(knock);
    const [answer] = await once(socket, 'data') as [Buffer];
    expect(answer.toString()).toMatch(/^HTTP\/1.1 400 /);
    // Write until the server has closed its end.
    const words = setInterval(() => socket.write('still here'), 20);
    await closed;
    clearInterval(words);
  }));
});

test('frames arrive in order in both directions, and the end is reported once', async () => {
  const client = await connect();
  for (let n = 0; n < 100; n++) client.send(`up ${n}`);
  await expect.poll(() => received).toHaveLength(100);
  expect(received[99]).toBe('up 99');
  const frames: string[] = [];
  client.on('message', (data: Buffer) => frames.push(data.toString()));
  for (let n = 0; n < 100; n++) accepted[0]?.send(`down ${n} ä€😀`);
  await expect.poll(() => frames).toHaveLength(100);
  expect(frames[7]).toBe('down 7 ä€😀');
  client.close();
  await expect.poll(() => closed).toEqual(['link-closed']);
});

test('frames of every length arrive unchanged, with any characters', async () => {
  const client = await connect();
  const lengths = [0, 1, 125, 126, 127, 65_535, 65_536];
  const texts = lengths.flatMap((length) =>
    ['x', 'é', '€', '\u{1f600}'].map((character) => character.repeat(length)));
  const frames: string[] = [];
  client.on('message', (data: Buffer, isBinary) => frames.push(isBinary ? 'binary' : data.toString()));
  for (const text of texts) accepted[0]?.send(text);
  await expect.poll(() => frames).toHaveLength(texts.length);
  expect(frames.every((frame, at) => frame === texts[at])).toBe(true);
  client.close();
  await expect.poll(() => closed).toEqual(['link-closed']);
});

test('if the server closes a link, the client gets the reason after all earlier frames', async () => {
  const client = await connect();
  const frames: string[] = [];
  client.on('message', (data: Buffer) => frames.push(data.toString()));
  accepted[0]?.send('last words');
  accepted[0]?.close('bad-message');
  accepted[0]?.send('too late');
  const [code, reason] = await end(client);
  expect([frames, code, reason]).toEqual([['last words'], 4000, 'bad-message']);
  await expect.poll(() => closed).toEqual(['bad-message']);
});

test('a frame that is binary, not UTF-8, malformed or too large ends the link with its own code', async () => {
  const cases: [task: (client: WebSocket) => void, wire: number, code: string][] = [
    [(client) => client.send(Buffer.from('{}')), 1003, 'bad-frame'],
    [(client) => client.send(Buffer.from([0xff, 0xfe]), { binary: false }), 1007, 'bad-frame'],
    [(client) => rawSocket(client).write(Buffer.from([0xff, 0xff, 0xff])), 1002, 'bad-frame'],
    [(client) => client.send('x'.repeat(1_000_001)), 1009, 'message-too-large'],
  ];
  for (const [task, wire, code] of cases) {
    closed.length = 0;
    const client = await connect();
    task(client);
    expect((await end(client))[0]).toBe(wire);
    await expect.poll(() => closed).toEqual([code]);
  }
  expect(received).toEqual([]);
});

test('a client that has shown no token is disconnected if it sends too much, even within one message', async () => {
  await stop();
  await start({ greetingBytesMax: 20_000 });
  const [stranger, guest] = [await connect(), await connect()];
  accepted[1]?.letIn?.();
  for (const client of [stranger, guest]) client.send('x'.repeat(15_000), { fin: false });
  for (const client of [stranger, guest]) client.send('x'.repeat(15_000), { fin: true });
  expect((await end(stranger))[0]).toBe(1006);
  await expect.poll(() => received).toEqual(['x'.repeat(30_000)]);
  expect(closed).toEqual(['message-too-large']);
  guest.close();
  await expect.poll(() => closed).toHaveLength(2);
});

test('a client that does not read is disconnected, and other clients are not delayed', async () => {
  const lazy = await connect();
  rawSocket(lazy).pause();
  const other = await connect();
  const frame = 'x'.repeat(900_000);
  for (let n = 0; n < 200 && closed.length === 0; n++) {
    accepted[0]?.send(frame);
    await new Promise((later) => setImmediate(later));
  }
  expect(closed).toEqual(['slow-reader']);
  accepted[1]?.send('still here');
  const [data] = (await once(other, 'message')) as [Buffer];
  expect(data.toString()).toBe('still here');
  lazy.terminate();
});

test('a handshake is refused without our subprotocol, on another path, and if there are too many links', async () => {
  expect(await refusal('/sync', 'chat')).toBe(400);
  expect(await refusal('/sync', undefined)).toBe(400);
  expect(await refusal('/other', 'oxbow')).toBe(404);
  const many = [await connect(), await connect(), await connect()];
  for (const link of accepted) link.letIn?.();
  expect(await refusal('/sync', 'oxbow')).toBe(503);
  many[0]?.terminate();
  await expect.poll(() => closed).toHaveLength(1);
  await connect();
});

test('if there are too many links, a new one replaces the link that has waited longest without a token', async () => {
  const [guest, silent, newer] = [await connect(), await connect(), await connect()];
  accepted[0]?.letIn?.();
  const ends = Promise.all([end(silent), end(newer)]);
  await connect();
  await expect.poll(() => closed).toContain('hello-timeout');
  await expect.poll(() => [silent, newer].map(({ readyState }) => readyState === WebSocket.OPEN)).toEqual([false, true]);
  await connect();
  await ends;
  expect(guest.readyState).toBe(WebSocket.OPEN);
});

test('idle connections do not keep other clients from connecting', async () => {
  await stop();
  await start({}, 3);
  const guest = await connect();
  const idle = Array.from({ length: 5 }, () => net.connect(http.address.port, '127.0.0.1'));
  for (const socket of idle) socket.on('error', () => undefined).resume();
  await Promise.all(idle.slice(0, 3).map((socket) => once(socket, 'close')));
  expect((await get('/livez')).status).toBe(200);
  expect(guest.readyState).toBe(WebSocket.OPEN);
  for (const socket of idle) socket.destroy();
});

test('if slow clients together leave too many bytes unread, those with the most unread bytes are disconnected', async () => {
  await stop();
  await start({ bufferedBytesMax: 100_000_000, bufferedBytesInAllMax: 40_000_000 });
  const lazy = [await connect(), await connect(), await connect()];
  for (const client of lazy) rawSocket(client).pause();
  const frame = 'x'.repeat(900_000);
  for (let n = 0; n < 60; n++) {
    accepted[[0, 1, 1, 2, 2, 2][n % 6] ?? 0]?.send(frame);
    await new Promise((later) => setImmediate(later));
  }
  const fates = lazy.map((client) => new Promise((done) => {
    client.on('message', (data: Buffer) => data.length < 100 && done('served'));
    client.on('close', () => done('cut'));
  }));
  for (const link of accepted) link.send('still here');
  for (const client of lazy) rawSocket(client).resume();
  expect(await Promise.all(fates)).toEqual(['served', 'served', 'cut']);
});

test('only web pages of the listed origins may connect, and programs that are no browsers', async () => {
  await stop();
  await start({ origins: ['https://calendar.example'] });
  expect(await refusal('/sync', 'oxbow', 'https://evil.example')).toBe(403);
  await connect('https://calendar.example');
  await connect();
});

test('if an operator gives the address of a page as an origin, its path is ignored', () => {
  const named = ['https://cal.example/', 'https://Cal.example:443/day?x#y', 'http://a.b:8080', 'capacitor://localhost', 'null'];
  expect(named.map(mustBeOrigin)).toEqual([
    'https://cal.example', 'https://cal.example', 'http://a.b:8080', 'capacitor://localhost', 'null',
  ]);
  for (const text of ['cal.example', 'cal.example:443', 'localhost:5173', '*', '']) {
    expect(() => mustBeOrigin(text)).toThrow(expect.objectContaining({ code: 'config-invalid' }));
  }
});

test('with the option `near`, only web pages from this computer or from the server\'s IP address may connect', () => {
  const cases: [host: string, mayConnect: string[], mayNot: string[]][] = [
    [
      'localhost:8787',
      ['http://localhost:5173', 'https://app.localhost', 'http://127.0.0.1:5173', 'http://[::1]:5173'],
      [
        'https://evil.example', 'http://localhost.evil.example', 'http://127.0.0.1.evil.example',
        'http://192.168.1.7:5173', 'null', 'file://',
      ],
    ],
    ['192.168.1.7:8787', ['http://192.168.1.7:5173'], ['http://192.168.1.8:5173']],
    ['[fd00::7]:8787', ['http://[fd00::7]:5173'], ['http://[fd00::8]:5173']],
    // The owner of `evil.example` can let this name point to this machine.
    ['evil.example:8787', [], ['http://evil.example:8787']],
  ];
  for (const [host, may, mayNot] of cases) {
    const isLetIn = (origin: string): boolean => mayConnect('near', { host, origin });
    expect([may.filter(isLetIn), mayNot.filter(isLetIn)]).toEqual([may, []]);
  }
  expect(mayConnect('near', { host: 'localhost:8787' })).toBe(true);
});

test('the paths /livez, /readyz and /metrics answer, and others are refused', async () => {
  expect(await get('/livez')).toMatchObject({ status: 200, text: 'ok\n' });
  expect((await get('/readyz')).status).toBe(200);
  readiness = { ready: false, state: 'draining', warnings: ['development'] };
  const notReady = await get('/readyz');
  expect(notReady.status).toBe(503);
  expect(JSON.parse(notReady.text)).toEqual(readiness);
  const { text } = await get('/metrics');
  expect(text).toContain('oxbow_links 3');
  expect(text).toContain('oxbow_frames_received_total 5');
  expect(text).toContain('oxbow_links_closed_total{code="slow-reader"} 1');
  expect(text).toContain('oxbow_links_closed_total{code="other"} 1');
  expect(text).toContain('oxbow_commit_seconds_bucket{le="0.002"} 1');
  expect(text).toContain('nodejs_eventloop_lag_seconds');
  expect((await get('/secret')).status).toBe(404);
  expect((await get('/sync')).status).toBe(426);
  expect((await get('/livez', 'POST')).status).toBe(405);
});

test('the text of the metrics is made at most once a second, however often it is requested', async () => {
  const socket = net.connect(http.address.port, '127.0.0.1');
  socket.write('GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(500));
  await once(socket, 'data');
  expect(readings).toBe(1);
  socket.destroy();
  await vi.waitFor(async () => {
    await get('/metrics');
    expect(readings).toBe(2);
  }, 10_000);
});

test('a client that sends invalid HTTP is disconnected, and the server keeps running', async () => {
  const garbage = [
    Buffer.from('GET / HTTP/9.9\r\n\r\n'),
    Buffer.from([0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0xfc]),
    Buffer.from(`GET /livez HTTP/1.1\r\nX: ${'y'.repeat(40_000)}\r\n\r\n`),
    Buffer.from('GET /sync HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'),
    Buffer.from('GET /sync HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n'),
  ];
  for (const bytes of garbage) {
    const socket = net.connect(http.address.port, '127.0.0.1');
    socket.on('error', () => undefined);
    socket.resume();
    socket.end(bytes);
    await once(socket, 'close');
  }
  expect((await get('/livez')).status).toBe(200);
});

test('a connection that cannot be accepted is reported, and the next one is served', async () => {
  await failAccept(http.address.port);
  expect(unaccepted).toEqual([expect.objectContaining({ code: 'EMFILE' })]);
  await failAccept(http.address.port);
  expect((await get('/livez')).status).toBe(200);
});

test('a port that another program uses is reported as `port-in-use`', async () => {
  const again = listenHttp({
    host: '127.0.0.1', port: http.address.port, connectionsMax: 1, readiness: () => readiness,
    metrics: () => Promise.resolve({ type: '', text: '' }), upgrade: () => undefined,
    admin: () => undefined, files: () => undefined, failedToAccept: () => undefined,
  });
  await expect(again).rejects.toMatchObject({ code: 'port-in-use' });
});

const address = (path: string): string => `127.0.0.1:${http.address.port}${path}`;

async function connect(origin?: string): Promise<WebSocket> {
  const client = new WebSocket(`ws://${address('/sync')}`, 'oxbow', origin === undefined ? {} : { origin });
  client.on('error', () => undefined);
  await once(client, 'open');
  return client;
}

async function refusal(path: string, protocol: string | undefined, origin?: string): Promise<number | undefined> {
  const client = new WebSocket(`ws://${address(path)}`, protocol, origin === undefined ? {} : { origin });
  client.on('error', () => undefined);
  const [, response] = (await once(client, 'unexpected-response')) as [unknown, { statusCode?: number; resume(): void }];
  response.resume();
  client.terminate();
  return response.statusCode;
}

async function end(client: WebSocket): Promise<[code: number, reason: string]> {
  const [code, reason] = (await once(client, 'close')) as [number, Buffer];
  return [code, reason.toString()];
}

function rawSocket(client: WebSocket): net.Socket {
  return (client as unknown as { _socket: net.Socket })._socket;
}

async function get(path: string, method = 'GET'): Promise<{ status: number; text: string }> {
  const response = await fetch(`http://${address(path)}`, { method });
  return { status: response.status, text: await response.text() };
}
