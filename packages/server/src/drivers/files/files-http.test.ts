/** The routes on a real port and a real folder. The leader runs in virtual time. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';
import { bytesFrom, randomFor } from '../../../../../test/chance.js';
import { listenHttp } from '../../admin/http.js';
import type { ChunkStore } from '../../files/chunk-store.js';
import { testApp } from '../../group/testing/test-app.js';
import { spaceOf, TestServer } from '../../group/testing/test-server.js';
import { NodeFiles, ticketsOf } from '../../host/node-files.js';
import type { NodeQuestions } from '../../host/questions/node-questions.js';
import type { Answered, Question } from '../../host/questions/question-kinds.js';
import type { FileAnswer } from '../../space/file-requests.js';
import { systemClock } from '../process/host-clock.js';
import { cutFile, FileClient, refusalOf, type Wanted } from '../testing/file-client.js';
import { FilesHttp, type FilesHttpOptions } from './files-http.js';
import { FolderStore } from './folder-store.js';

const random = randomFor('files http');
const CHUNK = 100;
const WAIT_MS = 30_000;
const GIB = 2 ** 30;
const TEAM = spaceOf('team');
const photo = cutFile(bytesFrom(random, 250), CHUNK);
const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

async function serve(
  limits: Partial<FilesHttpOptions['limits']> = {}, origins?: readonly string[], headersMs = 60_000,
) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-files-'));
  ends.push(() => rmSync(folder, { recursive: true }));
  const disk = { bavail: 50 * GIB, blocks: 100 * GIB, bsize: 1 };
  const store = new FolderStore(folder, { measure: () => Promise.resolve(disk) });
  ends.push(() => store.close());
  const leader = new TestServer().start();
  const app = { ...testApp, files: { chunkBytes: CHUNK } };
  const logged: string[] = [];
  const logger = { log: (_: string, event: string) => void logged.push(event) };
  const drivers = { store, key: 'key', random: () => 'ab' };
  const tickets = ticketsOf(app, drivers);
  const { routes, service } = new NodeFiles({
    app, logger, name: 'a', limits: leader.limits, clock: systemClock,
    engine: { groupOf: () => 0, leaderOf: () => 'a', nodes: ['a'] },
    questions: {
      ask: ((_: string, question: Question<'files'> | Question<'sweep'>, done: Answered<'files'>) => {
        if (question.what !== 'files') return done();
        const { space, order } = question;
        leader.machine.request<FileAnswer>(
          ({ group }, answer) => group.files.begin(space, order, answer), (answer) => setImmediate(done, answer), leader.now);
        leader.settle();
      }) as NodeQuestions['ask'],
    },
  }, drivers, tickets);
  if (routes === undefined || tickets === undefined) throw new Error('the app has files');
  const files = new FilesHttp({
    origins, logger, routes: () => routes, limits: { transfersMax: 64, transferSilentMs: 60_000, ...limits },
  });
  const http = await listenHttp({
    host: '127.0.0.1', port: 0, connectionsMax: 100, headersMs,
    readiness: () => ({ ready: true, state: 'ready', warnings: [] }),
    metrics: () => Promise.resolve({ type: '', text: '' }),
    upgrade: () => undefined, failedToAccept: () => undefined, admin: () => undefined,
    files: (request, response) => files.answer(request, response),
  });
  ends.push(() => new Promise<void>((done) => http.close(done)));
  const { port } = http.address;
  const as = (user: string): FileClient => new FileClient(`ws://127.0.0.1:${port}/sync`,
    tickets.issue({ user, space: TEAM, right: 'rw', endsAt: Date.now() + 3_600_000, csn: 0 }, 0));
  const ann = as('ann');
  const headOf = (wanted: Wanted, method: 'GET' | 'POST', header = ''): string => {
    const { pathname, search } = new URL(ann.url(wanted, method));
    return `${method} ${pathname}${search} HTTP/1.1\r\nHost: localhost\r\n${header}\r\n`;
  };
  /** Sends the headers of the first chunk, and none of its bytes. */
  const beginChunk = (): Socket => {
    const socket = connect(port, '127.0.0.1');
    socket.write(headOf({ id: photo.id, piece: 0 }, 'POST', `Content-Length: ${CHUNK}\r\n`));
    ends.push(() => socket.destroy());
    return socket;
  };
  return { ann, as, port, headOf, beginChunk, disk, folder, store, service, logged };
}

test('a range of a file is served, also across chunks', async () => {
  const { ann } = await serve();
  await ann.upload(photo);
  const get = (range: string, method = 'GET'): Promise<Response> =>
    fetch(ann.url({ id: photo.id }), { method, headers: { range } });
  for (const [range, from, to] of [['99-200', 99, 201], ['100-', 100, 250], ['-1', 249, 250]] as const) {
    const response = await get(`bytes=${range}`);
    expect(response.status).toBe(206);
    expect(response.headers.get('content-range')).toBe(`bytes ${from}-${to - 1}/250`);
    expect(Buffer.from(await response.arrayBuffer())).toEqual(photo.bytes.subarray(from, to));
  }
  expect(await refusalOf(get('bytes=250-'))).toBe('416 range-invalid');
  expect((await get('', 'HEAD')).headers.get('content-length')).toBe('250');
});

test('only types that run no script are served as they are, and a name cannot add a header', async () => {
  const { ann } = await serve();
  await ann.upload(photo);
  const headersOf = async (type: string, name?: string): Promise<object> =>
    Object.fromEntries((await fetch(ann.url({ id: photo.id, type, name }))).headers);
  expect(await headersOf('Image/JPEG; q=1')).toMatchObject({
    'content-type': 'image/jpeg', 'content-disposition': 'inline', 'cache-control': 'no-store',
    'content-security-policy': 'sandbox allow-same-origin', 'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
  });
  expect(await headersOf('image/svg+xml', 'ä"\r\nA: \'b')).toMatchObject({
    'content-type': 'application/octet-stream', 'content-security-policy': 'sandbox',
    'content-disposition': "attachment; filename*=UTF-8''%C3%A4%22%0D%0AA%3A%20%27b",
  });
});

test('only pages of the allowed origins can use the routes', async () => {
  const { ann } = await serve({}, ['https://app.example']);
  await ann.upload(photo);
  const from = (origin: string): Promise<Response> =>
    fetch(ann.url({ id: photo.id }), { headers: { origin } });
  const { headers } = await from('https://app.example');
  expect(headers.get('access-control-allow-origin')).toBe('https://app.example');
  expect(await refusalOf(from('https://other.example'))).toBe('403 origin-refused');
});

test('a copied URL opens one file, and only for reading', async () => {
  const { ann } = await serve();
  const other = cutFile(bytesFrom(random, 10), CHUNK);
  await ann.upload(other);
  const copied = ann.url({ id: photo.id, piece: 'list' });
  expect(await refusalOf(fetch(copied.replace(photo.id, other.id)))).toBe('401 ticket-invalid');
  const body = Uint8Array.from(photo.list);
  expect(await refusalOf(fetch(copied, { method: 'POST', body }))).toBe('401 ticket-invalid');
});

test('uploads stop before the disk is full, and go on when there is room', async () => {
  const { ann, disk, logged } = await serve();
  await ann.postList(photo);
  disk.bavail = 5 * GIB;
  await expect(ann.upload(photo)).rejects.toThrow('507 files-disk-full');
  expect(await ann.download(photo.id, 'list')).toEqual(photo.list);
  disk.bavail += CHUNK;
  await ann.upload(photo);
  expect(logged).toEqual(['files-failed']);
});

test('a chunk may take longer than any other request', async () => {
  const { ann, beginChunk } = await serve({}, undefined, 200);
  // On a busy machine even the headers may be late. Only a late body must never be cut.
  await vi.waitFor(async () => {
    await ann.postList(photo);
    const socket = beginChunk();
    const answer = once(socket, 'data');
    await sleep(400);
    socket.write(photo.bytes.subarray(0, CHUNK));
    expect(String(await answer)).toMatch(/^HTTP\/1.1 204/);
  }, WAIT_MS);
});

test('a silent upload is answered before it is cut, so that a proxy does not blame the node', async () => {
  const { beginChunk, logged } = await serve({ transferSilentMs: 50 });
  expect(await text(beginChunk())).toMatch(/^HTTP\/1.1 503 .*no progress/s);
  expect(logged).toEqual([]);
});

test('one user gets only half of the transfers, and gets them back when they are cut', async () => {
  const { ann, as, beginChunk } = await serve({ transfersMax: 4 });
  const sockets = [beginChunk(), beginChunk()];
  await vi.waitFor(() => expect(ann.postList(photo)).rejects.toThrow('503 server-busy'), WAIT_MS);
  await as('bob').postList(photo);
  for (const socket of sockets) socket.destroy();
  await vi.waitFor(() => ann.postList(photo), WAIT_MS);
});

test('pipelined requests are answered in order', async () => {
  const { ann, port, headOf } = await serve();
  await ann.upload(photo);
  const socket = connect(port, '127.0.0.1');
  socket.write(photo.chunks.map((_, piece) =>
    headOf({ id: photo.id, piece }, 'GET', piece === 2 ? 'Connection: close\r\n' : '')).join(''));
  const parts: Buffer[] = [];
  await once(socket.on('data', (part: Buffer) => parts.push(part)), 'close');
  const places = photo.chunks.map((chunk) => Buffer.concat(parts).indexOf(chunk));
  expect(Math.min(...places)).toBeGreaterThan(0);
  expect(places).toEqual([...places].sort((a, b) => a - b));
});

test('a chunk that is stored after its file was deleted does not stay', async () => {
  const { ann, store, service, folder } = await serve();
  await ann.postList(photo);
  const put = store.put.bind(store);
  store.put = (...args: Parameters<ChunkStore['put']>) => service.collect(TEAM, true, () => put(...args));
  expect(await refusalOf(ann.post(photo.id, 0, photo.chunks[0]))).toBe('404 file-missing');
  expect(readdirSync(folder)).toEqual([]);
});

test('a collection completes a file whose device has left after the last chunk', async () => {
  const { ann, service } = await serve();
  await ann.postList(photo);
  for (const [n, chunk] of photo.chunks.entries()) await ann.post(photo.id, n, chunk);
  await new Promise((done) => service.collect(TEAM, false, done));
  expect(await new Promise((done) => service.ask(TEAM, { kind: 'list' }, done)))
    .toMatchObject({ files: [{ state: 'stored' }] });
});

test('a chunk can be sent and read in parts, and is checked as a whole', async () => {
  const { ann, as } = await serve();
  const chunk = photo.bytes.subarray(0, CHUNK);
  const address = (part: string, method: 'GET' | 'POST', who = ann): string => `${who.url({ id: photo.id, piece: 0 }, method)}&part=${part}`;
  const post = async (from: number, to: number, bytes = chunk, who = ann): Promise<unknown> => {
    const answer = await fetch(address(`${from}-${to}`, 'POST', who), { method: 'POST', body: new Uint8Array(bytes.subarray(from, to)) });
    return answer.status === 202 ? answer.json() : answer.status;
  };
  await fetch(ann.url({ id: photo.id, piece: 'list' }, 'POST'), { method: 'POST', body: new Uint8Array(photo.list) });
  expect([await post(0, 40), await post(60, 100), await post(0, 0, chunk, as('bob'))]).toEqual([{ have: 40 }, { have: 40 }, { have: 0 }]);
  expect([await post(40, 100, Buffer.alloc(CHUNK)), await post(0, 0)]).toEqual([422, { have: 0 }]);
  expect([await post(0, 70), await post(40, 100)]).toEqual([{ have: 70 }, 204]);
  expect([...new Uint8Array(await (await fetch(address('10-30', 'GET'))).arrayBuffer())]).toEqual([...chunk.subarray(10, 30)]);
  for (const part of ['30-10', '0-101', '-1-5', 'a']) expect((await fetch(address(part, 'GET'))).status, part).toBe(400);
});
