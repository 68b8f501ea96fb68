/** The laws and limits of a link over HTTP, with both drivers but without a replica or a node. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { server } from '@oxbow/sdk/node';
import type { Link } from '../../../packages/sdk/src/drivers/transport/transport.js';
import { listenHttp } from '../../../packages/server/src/admin/http.js';
import { socketLinks } from '../../../packages/server/src/drivers/client-links/client-links.js';
import { LinkTable, type LinkTableOptions } from '../../../packages/server/src/drivers/client-links/link-table.js';
import { PollingHttp } from '../../../packages/server/src/drivers/client-links/polling-http.js';
import type { ServerLink } from '../../../packages/server/src/drivers/client-links/server-link.js';
import { randomFor } from '../../chance.js';
import { FAULTS, WebProxy } from '../../shared/stage/web-proxy.js';

const PATIENT = { timeout: 30_000, interval: 20 };

interface End<L> {
  readonly link: L;
  readonly frames: string[];
  readonly closed: string[];
}

async function start(options: Partial<LinkTableOptions> = {}, bytesMax = 100_000_000) {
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
  const polling = new PollingHttp(table, { bytesMax, misrouted: () => undefined, crowdedOut: () => undefined });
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

describe('the size of a batch', () => {
  const LONG = 'a'.repeat(600_000);

  async function opened() {
    const scene = await start();
    const { near, far } = await scene.pair();
    far.link.letIn?.();
    /** Sends a frame in one direction, and returns how many requests it has needed. */
    const carry = async (way: 'up' | 'down', frame: string): Promise<number> => {
      const [from, to] = way === 'up' ? [near, far] : [far, near];
      const requestsBefore = scene.proxy.requests.length;
      to.frames.length = 0;
      from.link.send(frame);
      await expect.poll(() => to.frames.length + near.closed.length, PATIENT).toBe(1);
      expect(near.closed).toEqual([]);
      expect(to.frames[0] === frame).toBe(true);
      return scene.proxy.requests.slice(requestsBefore).filter((url) => url.includes(`step=${way}`)).length;
    };
    return { ...scene, carry };
  }

  test.each(['up', 'down'] as const)('grows on a good network (%s)', async (way) => {
    const { carry } = await opened();
    // Batches of the first size would need 19.
    expect(await carry(way, LONG)).toBeLessThan(12);
  });

  test.each(['up', 'down'] as const)('shrinks until it gets through without ending the link, and grows back (%s)', async (way) => {
    const { proxy, carry } = await opened();
    await carry(way, LONG);
    proxy.faultOf = (_url, body) => (body.length > 10_000 ? 'request lost' : undefined);
    proxy.answerBytesMax = 10_000;
    // The smallest batches would need 40.
    expect(await carry(way, LONG.slice(0, 80_000))).toBeLessThan(25);
    proxy.faultOf = () => undefined;
    proxy.answerBytesMax = Infinity;
    await carry(way, LONG);
    expect(await carry(way, LONG)).toBeLessThan(12);
  });

  test('stays when a proxy answers that there are too many requests', async () => {
    const { proxy, carry } = await opened();
    const sizes: number[] = [];
    proxy.faultOf = (url, body) => (url.includes('step=up') && sizes.push(body.length) <= 2 ? 'too many requests' : undefined);
    await carry('up', LONG.slice(0, 30_000));
    expect(sizes).toEqual([sizes[0], sizes[0], sizes[0]]);
  });

  test('is small for a client that names none, whose repeats get the same frames', async () => {
    const { accepted, post } = await start();
    const { link, key } = await post('step=open');
    const poll = async (number: number) => (await post(`link=${link}&step=down-${number}`, key)).parts;
    accepted[0]?.link.send('first');
    expect(await poll(0)).toEqual(['tfirst', '']);
    accepted[0]?.link.send(LONG);
    expect(await poll(0)).toEqual(['tfirst', '']);
    expect(await poll(1)).toEqual([`t${LONG}`.slice(0, 32 * 1_024)]);
    expect(await post(`link=${link}&batch=40000-1000&step=down-2`, key)).toMatchObject({ status: 409 });
  });
});

test.each<[string, (url: string) => string]>([
  ['adds a parameter', (url) => `${url}&trace=1&step=proxy`],
  ['sorts the parameters', (url) => `/sync?${url.slice('/sync?'.length).split('&').sort().reverse().join('&')}`],
])('a link works behind a proxy that %s', async (_what, rewrite) => {
  const { proxy, pair } = await start();
  proxy.rewrite = rewrite;
  const { near, far } = await pair();
  near.link.send('up');
  far.link.send('down');
  await expect.poll(() => [far.frames, near.frames], PATIENT).toEqual([['up'], ['down']]);
});

describe('when the memory for links is full', () => {
  const BYTES_MAX = 4_000_000;
  /** It counts as a tenth of the memory. */
  const PAGE = 'a'.repeat(195_000);

  async function crowd() {
    const { accepted, port, post } = await start({}, BYTES_MAX);
    const join = async (user: string) => {
      const { link: name, key } = await post('step=open');
      const far = accepted.at(-1) ?? expect.unreachable();
      far.link.letIn?.(Infinity, user);
      /** Sends the beginning of a request, and leaves its connection open. */
      const begin = (step: string, body: string, length: number): void => {
        const socket = connect(port, '127.0.0.1').on('error', () => undefined);
        onTestFinished(() => void socket.destroy());
        socket.write(`POST /sync?poll=a&link=${name}&step=${step} HTTP/1.1\r\nHost: a\r\n`
          + `Content-Length: ${key.length + length}\r\n\r\n${key}${body}`);
      };
      return { ...far, begin, post: (step: string, body = '') => post(`link=${name}&step=${step}`, key + body) };
    };
    const ends = async (): Promise<string[]> => {
      await new Promise(setImmediate);
      return accepted.map(({ closed }) => closed.join());
    };
    return { join, ends };
  }

  test('the newest loads give way, so that earlier ones can finish, and small frames still pass', async () => {
    const { join, ends } = await crowd();
    for (let count = 0; count < 14; count++) (await join(`pupil ${count}`)).link.send(PAGE.slice(1_000 * count));
    const writer = await join('teacher');
    writer.link.send('commit');
    expect(await writer.post('down-0')).toMatchObject({ parts: ['tcommit', ''] });
    expect(await ends()).toEqual([...Array(10).fill(''), ...Array(4).fill('server-busy'), '']);
  });

  test('a user who takes more than a share gives way to later ones', async () => {
    const { join, ends } = await crowd();
    for (let count = 0; count < 10; count++) (await join('greedy')).link.send(PAGE);
    for (const user of ['ann', 'bob']) (await join(user)).link.send(PAGE);
    expect(await ends()).toEqual([...Array(8).fill(''), 'server-busy', 'server-busy', '', '']);
  });

  test('frames that the client has confirmed no longer count', async () => {
    const { join, ends } = await crowd();
    const ann = await join('ann');
    for (let count = 0; count < 80; count++) {
      ann.link.send(PAGE.slice(0, 32_000));
      await ann.post(`down-${count}`);
      await ann.post(`up-${count}`, JSON.stringify({ parts: ['', PAGE.slice(0, 32_000)] }));
    }
    expect(await ends()).toEqual(['']);
  });

  type Joined = Awaited<ReturnType<Awaited<ReturnType<typeof crowd>>['join']>>;
  test.each<[string, number, (greedy: Joined) => unknown]>([
    ['unfinished frames', 12, (greedy) => greedy.post('up-0', JSON.stringify({ parts: [PAGE] }))],
    ['unfinished bodies', 6, (greedy) => greedy.begin('up-0', 'a'.repeat(900_000), 1_000_000)],
  ])('%s count', async (_what, links, misuse) => {
    const { join, ends } = await crowd();
    await join('ann');
    for (let count = 0; count < links; count++) await misuse(await join('greedy'));
    await expect.poll(ends, PATIENT).toContain('server-busy');
    expect((await ends())[0]).toBe('');
  });

  test('requests that a client has left open count, even after others have replaced them', async () => {
    const { accepted, port, post } = await start({}, 500_000);
    const { link, key } = await post('step=open');
    accepted[0]?.link.letIn?.(Infinity, 'greedy');
    for (let count = 0; count < 40 && accepted[0]?.closed.length === 0; count++) {
      const socket = connect(port, '127.0.0.1').on('error', () => undefined);
      onTestFinished(() => void socket.destroy());
      socket.write(`POST /sync?poll=a&link=${link}&step=up-0 HTTP/1.1\r\nHost: a\r\nX-Long: ${'a'.repeat(15_000)}\r\n`
        + `Content-Length: 1000\r\n\r\n${key}`);
      await post('step=down-0');
    }
    await expect.poll(() => accepted[0]?.closed, PATIENT).toEqual(['server-busy']);
  });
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
