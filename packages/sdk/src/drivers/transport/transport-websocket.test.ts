import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { deflateSync } from 'node:zlib';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { frameBytesMax } from '../../protocol/data/limits.js';
import { streamReader } from './inflate.js';
import type { Link } from './transport.js';
import { socketTransport, type ServerOptions } from './transport-websocket.js';

const servers: WebSocketServer[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) {
    for (const client of server.clients) client.terminate();
    server.close();
  }
});

async function listening(onConnection: (socket: WebSocket, protocol: string) => void): Promise<string> {
  const server = new WebSocketServer({ port: 0, host: '127.0.0.1' });
  servers.push(server);
  server.on('connection', (socket) => onConnection(socket, socket.protocol));
  await once(server, 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  return `ws://127.0.0.1:${address.port}/sync?secret=1`;
}

const viaWs = (url: string | readonly string[], options: ServerOptions = {}) =>
  socketTransport(url, options, (to, protocol) => new WebSocket(to, protocol), streamReader);

/** Connects and returns all events of the link up to its end. */
function story(url: string, onOpened: (link: Link) => void, onFrame?: (link: Link, frame: string) => void) {
  return new Promise<string[]>((resolve) => {
    const told: string[] = [];
    let link: Link | undefined;
    viaWs(url).connect({
      opened: (opened) => { told.push('opened'); link = opened; onOpened(opened); },
      received: (frame) => {
        told.push(`got ${frame}`);
        if (link !== undefined) onFrame?.(link, frame);
      },
      closed: (reason) => { told.push(`closed: ${reason}`); resolve(told); },
    });
  });
}

describe('a link over WebSocket', () => {
  it('uses the subprotocol and delivers text in both directions', async () => {
    let spoken = '';
    const url = await listening((socket, protocol) => {
      spoken = protocol;
      socket.on('message', (data) => socket.send(`echo ${String(data)}`));
    });
    const told = await story(url, (link) => link.send('hi'), (link) => link.close());
    expect(told).toEqual(['opened', 'got echo hi', 'closed: code 1000']);
    expect(spoken).toBe('oxbow');
  });

  it('inflates binary frames, and keeps their order with plain frames and the end', async () => {
    const long = '€😀 '.repeat(50_000);
    const url = await listening((socket) => {
      for (const frame of ['a', deflateSync(long), 'b', deflateSync('c'), 'd']) socket.send(frame);
      socket.close(1013);
    });
    expect(await story(url, () => undefined))
      .toEqual(['opened', 'got a', `got ${long}`, 'got b', 'got c', 'got d', 'closed: code 1013']);
  });

  it('inflates where a Blob cannot be made from bytes, as in React Native', async () => {
    vi.stubGlobal('Blob', class {
      constructor() { throw new Error('no Blob from bytes'); }
    });
    onTestFinished(() => void vi.unstubAllGlobals());
    expect(await streamReader()(deflateSync('text'))).toBe('text');
  });

  it.each([
    ['is not compressed', Buffer.from('bytes')],
    ['is cut off', deflateSync('a'.repeat(1_000)).subarray(0, -5)],
    ['is no UTF-8', deflateSync(Buffer.of(0xff))],
    ['inflates beyond the limit', deflateSync(Buffer.alloc(frameBytesMax + 1, 'a'))],
  ])('ends at a binary frame that %s, and delivers nothing after it', async (_what, frame) => {
    const url = await listening((socket) => {
      socket.send(frame);
      socket.send('after');
    });
    expect(await story(url, () => undefined)).toEqual(['opened', expect.stringMatching(/^closed: code 4003/)]);
  });

  it.each([['long', 'a'.repeat(2 ** 20), 30], ['empty', '', 100_000]])('ends if too many %s frames wait behind an inflation', (_what, data, count) => {
    // reason: the driver uses only this part of a browser's socket.
    const socket = { close: () => undefined } as unknown as WebSocket;
    const told: string[] = [];
    socketTransport('wss://a.example', {}, () => socket, () => () => new Promise(() => undefined))
      .connect({ opened: () => undefined, received: () => told.push('frame'), closed: (reason) => told.push(reason) });
    // reason: the driver reads only this property of the event.
    const arrive = (frame: unknown): unknown => socket.onmessage?.({ data: frame } as never);
    arrive(new ArrayBuffer(1));
    for (let at = 0; at < count / 2; at++) arrive(data);
    expect(told).toEqual([]);
    for (let at = 0; at < count / 2; at++) arrive(data);
    expect(told).toEqual([expect.stringMatching(/^code 4003/)]);
  });

  it('asks for compressed frames only if it can inflate them', () => {
    expect(viaWs('ws://a.example/').features).toEqual(['quiet', 'slices', 'deflate', 'deflate-past']);
    expect(socketTransport('ws://a.example/', {}, () => ({})).features).toEqual(['quiet', 'slices']);
  });

  it('reports why the server closed it', async () => {
    const url = await listening((socket) => socket.close(1013, 'try later'));
    expect(await story(url, () => undefined)).toEqual(['opened', 'closed: code 1013: try later']);
  });

  it('reports a missing server and an invalid URL, always in a later turn', async () => {
    expect((await story('ws://127.0.0.1:1/', () => undefined))[0]).toMatch(/^closed: /);
    let isSameTurn = true;
    const told = new Promise<string>((resolve) => {
      viaWs('ws://a.example/').connect({
        opened: () => undefined,
        received: () => undefined,
        closed: (reason) => resolve(`${isSameTurn}: ${reason}`),
      }, 'nonsense');
      isSameTurn = false;
    });
    expect(await told).toMatch(/^false: /);
  });

  it('reports why it could not be opened if the socket knows it', async () => {
    const server = createServer((_request, response) => response.end());
    server.on('upgrade', (_request, socket) => socket.end('HTTP/1.1 404 Not Found\r\n\r\n'));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    // reason: the server listens on a port.
    const { port } = server.address() as AddressInfo;
    const [refused] = await story(`ws://127.0.0.1:${port}/`, () => undefined);
    expect(refused).toBe('closed: code 1006: Unexpected server response: 404');
    server.close();
  });

  it('sends no events for an attempt that was abandoned', async () => {
    const told: string[] = [];
    let seesClose: (() => void) | undefined;
    const closed = new Promise<void>((resolve) => { seesClose = resolve; });
    const url = await listening((socket) => socket.on('close', () => seesClose?.()));
    const abandon = viaWs(url).connect({
      opened: () => { told.push('opened'); abandon(); },
      received: () => told.push('received'),
      closed: () => told.push('closed'),
    });
    await closed;
    expect(told).toEqual(['opened']);
  });

  it('takes a token as text or from a function, and reports an error of the function', async () => {
    const ask = (options: ServerOptions) => new Promise<string>((resolve) => {
      viaWs('ws://x', options).token?.((token, error) => resolve(token ?? error?.code ?? 'nothing'));
    });
    expect(await ask({ token: 'fixed' })).toBe('fixed');
    expect(await ask({ token: async () => 'fetched' })).toBe('fetched');
    expect(await ask({ token: () => { throw new Error('offline'); } })).toBe('token-unavailable');
    // reason: a function may return the result of a request, which can have any type.
    for (const odd of [{ token: 'fetched' } as unknown as string, '<p>Sign in</p>'.repeat(5_000)]) {
      expect(await ask({ token: () => odd })).toBe('token-unavailable');
    }
    expect(viaWs('ws://x').token).toBeUndefined();
  });

  it('takes a token with 300 spaces, and explains what is wrong with a longer one', async () => {
    const ask = (token: string) => new Promise<string>((resolve) => {
      viaWs('ws://x', { token: () => token }).token?.((given, error) => resolve(given ?? error?.message ?? ''));
    });
    const spaces = Array.from({ length: 300 }, (_, i) => `project-${i}`.padEnd(128, 'x'));
    const token = Buffer.from(JSON.stringify({ spaces })).toString('base64url');
    expect(await ask(token)).toBe(token);
    expect(await ask(token.repeat(2))).toContain('name fewer spaces');
  });

  it('is closed only with codes that browsers allow', () => {
    const codes: (number | undefined)[] = [];
    // reason: the driver uses only this part of a browser's socket.
    const socket = { close: (code?: number) => codes.push(code) } as unknown as WebSocket;
    const abandon = socketTransport('wss://a.example', {}, () => socket)
      .connect({ opened: () => undefined, received: () => undefined, closed: () => undefined });
    // reason: the driver reads only this property of the event.
    socket.onmessage?.({ data: new ArrayBuffer(1) } as never);
    abandon();
    expect(codes).toHaveLength(2);
    for (const code of codes) expect(code === 1000 || (code ?? 0) >= 3000).toBe(true);
  });

  it('connects to the given address, by default to the first one', async () => {
    const connectTo = (urls: readonly string[], address?: string) => {
      const asked: string[] = [];
      socketTransport(urls, {}, (url) => {
        asked.push(url);
        throw new Error('As told.');
      }).connect({ opened: () => undefined, received: () => undefined, closed: () => undefined }, address);
      return asked;
    };
    const urls = ['wss://a.example/sync', 'wss://b.example/sync'];
    expect(viaWs(urls).addresses).toEqual(urls);
    expect(connectTo(urls)).toEqual(['wss://a.example/sync']);
    expect(connectTo(urls, 'wss://b.example/sync')).toEqual(['wss://b.example/sync']);
    expect(connectTo(urls, 'https://c.example/sync')).toEqual(['wss://c.example/sync']);
  });

  it('needs at least one address', () => {
    expect(() => viaWs([])).toThrow(expect.objectContaining({ code: 'bad-server-url' }));
  });

  it.each([
    'localhost:8787/sync', 'nonsense', '', 'ftp://a.example/sync', 'ws:a.example', 'a.example/?key=1',
  ])('refuses an invalid address at once: %j', (url) => {
    const error: unknown = expect.objectContaining({
      code: 'bad-server-url', message: expect.not.stringContaining('key=1') as string,
    });
    expect(() => viaWs(['wss://a.example/sync', url])).toThrow(error as Error);
  });

  it.each([undefined, null, [undefined]])('refuses %j as an address, as from an environment variable that is not set', (url) => {
    // reason: the compiler does not know the values of environment variables.
    expect(() => viaWs(url as never)).toThrow(expect.objectContaining({
      code: 'bad-server-url', message: expect.stringContaining('Use a ws: or wss: URL') as string,
    }) as Error);
  });

  it('is named after its URL without the query, which may contain secrets', () => {
    expect(viaWs('wss://sync.example/sync?secret=1').name).toBe('wss://sync.example/sync');
    expect(viaWs('wss://sync.example', { name: 'home' }).name).toBe('home');
  });
});
