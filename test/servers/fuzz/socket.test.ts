/**
 * Sends bad input to a server: messages that are nearly right, random text, and bytes that are
 * neither HTTP nor WebSocket. The server runs in its own process. It must stay up, refuse all
 * access without a right, and keep serving a client that does nothing wrong.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { WebSocket } from 'ws';
import {
  encodeListQuestion, encodeMessage, type Message, type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { startServer, type ServerProcess } from '../../../packages/server/src/cli/testing/server-process.js';
import { mintToken } from '../../../packages/server/src/cli/token.js';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { bytesFrom, randomFor, runs } from '../../chance.js';
import type { Random } from '../../shared/sim/world/random.js';

const FRAMES = runs(20_000);
const HTTP_TRIES = runs(1_000);
const FUZZERS = 8;
/** The server closes a connection after a bad message, so open a new one after this many. */
const FRAMES_PER_LINK = 6;

const alphabet = ['{', '}', '[', ']', '"', ':', ',', '0', '-1', '1e999', 'null', 'true', '\\u0000', '\ud800', '9'.repeat(30), '😀', '__proto__'];

test(`a server survives ${FRAMES} bad messages and ${HTTP_TRIES} bad handshakes, and still serves others`, async () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-fuzz-'));
  const secretFile = join(data, 'secret');
  writeFileSync(secretFile, 'a secret of more than thirty-two bytes, for tests');
  const token = (user: string, space: string): Promise<string> =>
    mintToken({ user, space: [space], secretFile, expires: '1h' });
  const server = await startServer(join(data, 'data'), ['--jwt-secret-file', secretFile]);
  const good = await RawClient.connect({
    url: server.url, replica: 'good', token: await token('ann', 'team'),
  });
  await good.open('team');
  const run = { isOver: false };
  const committed = commitUntil(good, run);

  const strangers = await token('mallory', 'fuzz/*');
  const fuzzers = Array.from({ length: FUZZERS }, (_, index) =>
    fuzz(server, { random: randomFor(`fuzz-${index}`), token: strangers, name: `fuzz-${index}` }));
  await Promise.all([...fuzzers, knock(server, randomFor('handshakes'))]);

  run.isOver = true;
  const count = await committed;
  expect(server.hasEnded()).toBe(false);
  const http = server.url.replace('ws:', 'http:').replace('/sync', '');
  for (const path of ['/livez', '/readyz']) expect((await fetch(http + path)).status).toBe(200);
  const metrics = await (await fetch(`${http}/metrics`)).text();
  // Make sure that the bad messages were refused for different reasons, and that the server has
  // accepted some others.
  const codes = [...metrics.matchAll(/links_closed_total\{code="([^"]+)"\}/g)].map(([, code]) => code);
  expect(codes).toEqual(expect.arrayContaining(['bad-message', 'bad-frame', 'unexpected-message']));
  expect(metrics).toMatch(/updates_received_total [1-9]/);
  const reader = await RawClient.connect({
    url: server.url, replica: 'reader', token: await token('eve', 'team'),
  });
  // Only the client that does nothing wrong has written to this space.
  expect((await reader.open('team')).summary.csn).toBe(count);
  expect(await reader.commit('team', 'put', { id: 'last', text: 'x' })).toMatchObject({ csn: count + 1 });
  for (const client of [good, reader]) client.close();
  expect(await server.end('SIGTERM')).toBe(0);
  rmSync(data, { recursive: true, force: true });
}, 240_000);

async function commitUntil(client: RawClient, run: { isOver: boolean }): Promise<number> {
  let count = 0;
  while (!run.isOver || count < 50) {
    const entry = await client.commit('team', 'put', { id: String(count % 9), text: 'steady' });
    count += 1;
    expect(entry).toMatchObject({ csn: count, outcome: { kind: 'applied' } });
    await turn();
  }
  return count;
}

interface Fuzzer {
  readonly random: Random;
  readonly token: string;
  readonly name: string;
}

async function fuzz({ url }: ServerProcess, { random, token, name }: Fuzzer): Promise<void> {
  let sent = 0;
  while (sent < FRAMES / FUZZERS) {
    const socket = new WebSocket(url, 'oxbow', { perMessageDeflate: false });
    socket.on('error', () => undefined);
    await once(socket, 'open');
    const replica = `${name}-${random.int(0, 5)}`;
    if (random.chance(0.9)) {
      socket.send(encodeMessage(hello(replica, token)));
      // On most connections, wait for the answer to the first message, because the server refuses
      // everything else before that.
      await once(socket, 'message');
    }
    if (random.chance(0.8)) socket.send(encodeMessage(open('fuzz/1')));
    for (let n = 0; n < FRAMES_PER_LINK && socket.readyState === WebSocket.OPEN; n++, sent++) {
      const frame = random.pick([mutated, mutated, swapped, noise, valid, valid])(random, replica);
      if (random.chance(0.02)) socket.send(Buffer.from(frame));
      else socket.send(frame);
      if (n % 2 === 0) await turn();
    }
    const isBroken = random.chance(0.1);
    // These bytes may look like the beginning of a long message that never ends. The server then
    // waits for its end, and answers nothing.
    if (isBroken) rawSocket(socket).write(someBytes(random, 40));
    if (isBroken || random.chance(0.3)) socket.terminate();
    else await farewell(socket);
  }
}

/** Closes a connection that the server has not closed. */
async function farewell(socket: WebSocket): Promise<void> {
  if (socket.readyState === WebSocket.CLOSED) return;
  const closed = once(socket, 'close');
  // A ping is answered after all earlier messages.
  socket.once('pong', () => socket.terminate());
  if (socket.readyState === WebSocket.OPEN) socket.ping();
  await closed;
}

const turn = (): Promise<void> => new Promise((later) => setImmediate(later));

/**
 * Opens network connections and sends random bytes, and broken requests for a WebSocket connection.
 */
async function knock({ url }: ServerProcess, random: Random): Promise<void> {
  const port = Number(new URL(url).port);
  const request =
    `GET /sync HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n` +
    `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n` +
    `Sec-WebSocket-Protocol: oxbow\r\n\r\n`;
  for (let n = 0; n < HTTP_TRIES; n++) {
    const socket = net.connect(port, '127.0.0.1');
    socket.on('error', () => undefined);
    socket.resume();
    await once(socket, 'connect');
    const text = random.chance(0.5) ? mutate(random, request) : request;
    socket.write(random.chance(0.3) ? someBytes(random, 300) : text);
    if (random.chance(0.7)) socket.write(someBytes(random, 100));
    // Some connections are closed before the answer can arrive, and some in the middle of it.
    for (let turns = random.int(0, 9); turns > 0; turns--) await turn();
    socket.destroy();
  }
}

function hello(replica: string, token: string): Message {
  return { kind: 'hello', versions: [2, 2], app: 'test', appVersion: 1, replica: replica as ReplicaId, token };
}

function open(space: string): Message {
  return {
    kind: 'open', space: space as SpaceId, round: 1, wants: 'all',
    summary: { history: '', csn: 0, vector: {} }, settledSeq: 0,
  };
}

/** Returns a correct message. It usually comes at the wrong moment. */
function valid(random: Random, replica: string): string {
  const space = random.pick(['fuzz/1', 'fuzz/2', 'team', 'secret']) as SpaceId;
  const id = { replica: random.pick([replica, 'good', 'nobody']) as ReplicaId, seq: 1 + random.int(0, 9) };
  const update = {
    id, lamport: 1 + random.int(0, 2 ** 40), context: { csn: random.int(0, 9), vector: {} },
    name: random.pick(['put', 'add', 'drop', '__proto__']), version: 1 + random.int(0, 3),
    args: random.pick([{ id: 'a', text: 'b' }, null, [], 'x', { id: { id: 1 } }, { __proto__: null }]),
    at: random.int(0, 2 ** 40),
  };
  if (random.chance(0.1)) {
    const question = { pattern: random.pick(['*', 'fuzz/*', space]), after: random.pick(['', space]), limit: 2 };
    return encodeListQuestion(1, { ...question, resumes: random.chance(0.5) });
  }
  return encodeMessage(random.pick<Message>([
    { kind: 'hello', versions: [2, 2], app: 'test', appVersion: 1, replica: id.replica, renewal: 1 },
    hello(replica, 'other'),
    open(space),
    { kind: 'updates', space, updates: [update, update] },
    { kind: 'commits', space, history: replica, entries: [] },
    { kind: 'have', space, csn: random.int(0, 9), hashes: ['00'] },
    { kind: 'transferred', space, csn: 1, pages: 0 },
    { kind: 'leave', space },
    { kind: 'ack', received: random.int(0, 2 ** 30) },
    { kind: 'welcome', version: 1, replica: replica as ReplicaId, user: null },
    { kind: 'fail', code: 'x', message: 'y', space },
    { kind: 'ping' },
    { kind: 'pong' },
  ]));
}

function mutated(random: Random, replica: string): string {
  return mutate(random, valid(random, replica));
}

/** Removes, repeats or replaces random parts of the text. */
function mutate(random: Random, text: string): string {
  let result = text;
  for (let n = 1 + random.int(0, 4); n > 0; n--) {
    const at = random.int(0, result.length);
    const length = random.int(0, 6);
    const insert = random.pick([random.pick(alphabet), result.slice(at, at + 20), '']);
    result = result.slice(0, at) + insert + result.slice(at + length);
  }
  return result;
}

/** Returns correct JSON in which some values have the wrong type. */
function swapped(random: Random, replica: string): string {
  const odd = random.pick(['-1', '1.5', '1e300', '"x"', 'null', '[]', '{}', '[[[[[[]]]]]]', '"' + 'x'.repeat(5_000) + '"']);
  return valid(random, replica).replace(/:("[^"]*"|-?\d+|\[|\{\})/g, (whole) =>
    random.chance(0.15) && whole !== ':[' ? `:${odd}` : whole);
}

function noise(random: Random): string {
  if (random.chance(0.05)) return '['.repeat(50_000);
  return Array.from({ length: random.int(0, 40) }, () => random.pick(alphabet)).join('');
}

function rawSocket(client: WebSocket): net.Socket {
  return (client as unknown as { _socket: net.Socket })._socket;
}

function someBytes(random: Random, max: number): Buffer {
  return bytesFrom(random, random.int(0, max));
}
