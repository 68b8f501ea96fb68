/** The laws and limits of a link over HTTP, with both drivers but without a replica or a node. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { server } from '@oxbow/sdk/node';
import type { Link } from '../../packages/sdk/src/drivers/transport/transport.js';
import { listenHttp } from '../../packages/server/src/admin/http.js';
import { socketLinks } from '../../packages/server/src/drivers/client-links/client-links.js';
import { LinkTable, type LinkTableOptions } from '../../packages/server/src/drivers/client-links/link-table.js';
import { PollingHttp } from '../../packages/server/src/drivers/client-links/polling-http.js';
import type { ServerLink } from '../../packages/server/src/drivers/client-links/server-link.js';
import { randomFor } from '../chance.js';
import { FAULTS, WebProxy } from '../stage/web-proxy.js';

const PATIENT = { timeout: 30_000, interval: 20 };

interface End<L> {
  readonly link: L;
  readonly frames: string[];
  readonly closed: string[];
}

async function start(options: Partial<LinkTableOptions> = {}) {
  const accepted: End<ServerLink>[] = [];
  const table = new LinkTable({
    greetingBytesMax: 10_000, frameBytesMax: 2_000_000, bufferedBytesMax: 8_000_000, bufferedBytesInAllMax: 100_000_000,
    linksMax: 100, isProxied: false, originRefused: () => undefined, full: () => undefined, ...options,
    accept(link) {
      const end: End<ServerLink> = { link, frames: [], closed: [] };
      accepted.push(end);
      return { received: (frame) => end.frames.push(frame), closed: (code) => end.closed.push(code) };
    },
  });
  const polling = new PollingHttp(table, { isOff: false, misrouted: () => undefined });
  const unused = (): never => expect.unreachable();
  const http = await listenHttp({
    host: '127.0.0.1', port: 0, connectionsMax: 100, upgrade: socketLinks(table),
    poll: (request, response) => polling.answer(request, response),
    readiness: unused, metrics: unused, admin: unused, files: unused, failedToAccept: unused,
  });
  const { port } = http.address;
  const proxy = await WebProxy.to(port);
  onTestFinished(async () => {
    table.closeAll('server-stopping');
    await proxy.close();
    await new Promise<void>((done) => http.close(done));
  });
  const pair = async () => {
    const near = await new Promise<End<Link>>((resolve) => {
      const frames: string[] = [];
      const closed: string[] = [];
      onTestFinished(server(`${proxy.url}?room=1`).connect({
        opened: (link) => resolve({ link, frames, closed }), received: (frame) => frames.push(frame), closed: (why) => closed.push(why),
      }));
    });
    return { near, far: accepted.at(-1) ?? expect.unreachable() };
  };
  const post = async (query: string, body = '', headers = {}) => {
    const response = await fetch(`http://127.0.0.1:${port}/sync?poll=a&${query}`, { method: 'POST', body, headers });
    return { status: response.status, headers: response.headers, ...await response.json() as { link: string; key: string; closed?: string; parts?: string[] } };
  };
  return { accepted, port, proxy, pair, post };
}

test('frames of any length arrive once and in order, while requests and answers are lost, repeated and replaced', async () => {
  const random = randomFor('polling');
  const { proxy, pair } = await start();
  const { near, far } = await pair();
  far.link.letIn?.();
  far.link.compress?.(false);
  // Each request meets one fault, so every kind occurs and no link ends.
  const seen = new Set<string>();
  proxy.faultOf = (url) => (seen.has(url) ? undefined : FAULTS[seen.add(url).size % FAULTS.length]);
  const frameOf = (): string => '😀"\n\u0000é'.repeat(Math.floor(30_000 ** random.unit()) - 1);
  const up = Array.from({ length: 40 }, frameOf);
  const down = Array.from({ length: 40 }, frameOf);
  up.push('😀'.repeat(200_000));
  down.push(Array.from({ length: 100_000 }, () => random.unit().toString(36).slice(2, 6)).join(''));
  for (const [at, frame] of up.entries()) {
    near.link.send(frame);
    far.link.send(down[at] ?? '');
    if (at % 3 === 0) await expect.poll(() => far.frames.length + near.frames.length, PATIENT).toBe(2 * at + 2);
  }
  await expect.poll(() => far.frames.length + near.frames.length, PATIENT).toBe(2 * up.length);
  expect(far.frames).toEqual(up);
  expect(near.frames).toEqual(down);
  expect([near.closed, far.closed]).toEqual([[], []]);
}, 60_000);

test('the side that closes a link delivers its last frames first, and each side hears of the end once', async () => {
  const { pair } = await start();
  const first = await pair();
  first.near.link.send('last');
  first.near.link.close();
  first.near.link.send('too late');
  await expect.poll(() => [first.near.closed, first.far.closed], PATIENT).toEqual([['code 1000'], ['link-closed']]);
  expect(first.far.frames).toEqual(['last']);

  const second = await pair();
  second.far.link.send('a'.repeat(300_000));
  second.far.link.close('token-expired');
  second.far.link.send('too late');
  await expect.poll(() => [second.near.closed, second.far.closed], PATIENT).toEqual([['code 4000: token-expired'], ['token-expired']]);
  expect(second.near.frames).toEqual(['a'.repeat(300_000)]);
});

test('a link ends if its requests keep failing', async () => {
  const { proxy, pair } = await start();
  const { near } = await pair();
  proxy.faultOf = () => 'foreign JSON';
  near.link.send('a');
  await expect.poll(() => near.closed, PATIENT).toEqual([expect.stringMatching(/^code 1006: .*status 403/)]);
});

test('a link has the limits of a socket for strangers, long frames and slow readers', async () => {
  const { accepted, pair, post } = await start();
  const stranger = await pair();
  stranger.near.link.send('a'.repeat(10_001));
  await expect.poll(() => stranger.far.closed, PATIENT).toEqual(['message-too-large']);
  const user = await pair();
  user.far.link.letIn?.();
  user.near.link.send('€'.repeat(700_000));
  await expect.poll(() => user.far.closed, PATIENT).toEqual(['message-too-large']);
  expect([stranger.far.frames, user.far.frames]).toEqual([[], []]);
  await post('step=open');
  for (let count = 0; count < 9; count++) accepted[2]?.link.send('a'.repeat(1_000_000));
  await expect.poll(() => accepted[2]?.closed, PATIENT).toEqual(['slow-reader']);
});

test('sockets and links over HTTP share the places, and a stranger gives way', async () => {
  const { accepted, port, post } = await start({ linksMax: 1 });
  await post('step=open');
  await once(new WebSocket(`ws://127.0.0.1:${port}/sync`, 'oxbow'), 'open');
  await expect.poll(() => accepted[0]?.closed, PATIENT).toEqual(['hello-timeout']);
  accepted[1]?.link.letIn?.();
  expect(await post('step=open')).toMatchObject({ status: 503, closed: 'too-many-links' });
});

test('only pages of the allowed origins get a link, with any headers that they add', async () => {
  const { accepted, port, post } = await start({ origins: ['https://app.example'] });
  expect(await post('step=open', '', { origin: 'https://other.example' })).toMatchObject({ status: 403, closed: 'origin-refused' });
  expect(accepted).toEqual([]);
  const { headers } = await fetch(`http://127.0.0.1:${port}/sync?poll=a&step=open`, {
    method: 'OPTIONS', headers: { 'origin': 'https://app.example', 'access-control-request-headers': 'baggage,traceparent' },
  });
  expect(Object.fromEntries(headers)).toMatchObject({
    'access-control-allow-origin': 'https://app.example', 'access-control-allow-headers': 'baggage,traceparent',
  });
});

test('the address of a link, as a log has it, is of no use without the key', async () => {
  const { accepted, post } = await start();
  const { link, key } = await post('step=open');
  accepted[0]?.link.send('secret');
  for (const wrong of ['', key.slice(1), '0'.repeat(key.length), '€'.repeat(key.length)]) {
    expect(await post(`link=${link}&step=down-0`, wrong)).toMatchObject({ status: 410 });
    expect(await post(`link=${link}&step=up-0`, `${wrong}{"parts":["a",""],"end":true}`)).toMatchObject({ status: 410 });
  }
  expect(await post(`link=${link}&step=down-0`, key)).toMatchObject({ parts: ['tsecret', ''] });
  expect(accepted[0]).toMatchObject({ frames: [], closed: [] });
});

test('a damaged upload delivers only text or ends its link, and a wrong number is refused', async () => {
  const random = randomFor('damaged uploads');
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random.unit() * from.length)] as T;
  const { accepted, post } = await start();
  const pieces = ['{"parts":', '["a",', '""]', '}', '[', 'null', '1', '"\\ud800"', ',"end":', '\u0000'];
  for (let count = 0; count < 40; count++) {
    const { link, key } = await post('step=open');
    const body = pieces.slice(0, 4).map((piece) => (random.unit() < 0.3 ? pick(pieces) : piece)).join('');
    expect(await post(`link=${link}&step=${pick(['up-1', 'down-1', 'down-999999999999999'])}`, key + body)).toMatchObject({ status: 409 });
    await post(`link=${link}&step=up-0`, key + body);
  }
  await expect.poll(() => new Set(accepted.flatMap(({ closed }) => closed)), PATIENT).toEqual(new Set(['bad-frame']));
  expect(new Set(accepted.flatMap(({ frames }) => frames))).toEqual(new Set(['a']));
});

test('requests cannot pile up behind a poll on one connection', async () => {
  const { port, post } = await start();
  const { link, key } = await post('step=open');
  const socket = connect(port, '127.0.0.1').on('error', () => undefined).resume();
  socket.write(`POST /sync?poll=a&link=${link}&step=down-0 HTTP/1.1\r\nHost: a\r\nContent-Length: ${key.length}\r\n\r\n${key}`
    + 'GET /livez HTTP/1.1\r\nHost: a\r\n\r\n'.repeat(100));
  await expect.poll(() => socket.destroyed, PATIENT).toBe(true);
});
