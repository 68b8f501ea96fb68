/**
 * Measures what 50 cursors that move 20 times a second cost the server, with Oxbow and with the
 * server of y-websocket. One more client only listens, and measures how old each position is when
 * it arrives.
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { server } from '@oxbow/sdk/node';
import { encodeMessage, isOthersFrame, protocolVersions, type SpaceId } from '@oxbow/sdk/internal';
import { WebSocket } from 'ws';
import { encodePresence } from '../../../../packages/sdk/src/protocol/presence/frames.js';
import { fetchedPackages } from '../../../product/install/fetched-packages.js';
import { freePorts } from '../free-ports.js';
import { startClock } from '../processor-time.js';
import { median } from '../statistics.js';
import app, { type Cursor } from './app.js';
import { scratch, withNodes } from './served.js';

/** Later versions have no server. */
const VERSIONS = { 'y-websocket': '2.1.0', yjs: '13.6.33' };
const CURSORS = 50;
const MOVE_EVERY_MS = 50;
const WARM_UP_MS = 2_000;
const QUIET_MS = 500;

interface Room {
  readonly pid: number;
  readonly cursors: readonly ((cursor: Cursor) => void)[];
  /** The listener adds the age of each position, in ms. */
  readonly delays: number[];
}

type Figures = Record<string, number>;

export async function measurePresence({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const measure = (name: string) => async (room: Room): Promise<Figures> => {
    await move(room, WARM_UP_MS);
    room.delays.length = 0;
    const clock = startClock(room.pid);
    const moves = await move(room, isQuick ? 2_000 : 8_000);
    return {
      [`${name}.arrived_percent`]: 100 * room.delays.length / moves,
      [`${name}.cpu_us_per_move`]: clock().allUs / moves,
      [`${name}.delay_p50_ms`]: median(room.delays),
    };
  };
  return { ...await withOxbow(measure('oxbow')), ...await withYWebsocket(measure('y-websocket')) };
}

/** The cursors move at different moments, as those of real users do. Returns how often. */
async function move({ cursors, delays }: Room, forMs: number): Promise<number> {
  const sinceMs = performance.now();
  let moves = 0;
  for (let passedMs = 0; passedMs < forMs; passedMs = performance.now() - sinceMs) {
    for (; moves < passedMs * CURSORS / MOVE_EVERY_MS; moves++) {
      cursors[moves % CURSORS]?.({ x: moves % 1_280, y: moves % 720, at: performance.now() });
    }
    await sleep(1);
  }
  // A server that has fallen behind still has work to do for these moves.
  for (let arrived = -1; arrived < delays.length; await sleep(QUIET_MS)) arrived = delays.length;
  return moves;
}

const withOxbow = (use: (room: Room) => Promise<Figures>): Promise<Figures> => withNodes(1, async (connect, nodes, token) => {
  const { presence: listener, id: space } = await (await connect()).open('board');
  const [delays, seen]: [number[], WeakSet<object>] = [[], new WeakSet()];
  listener.subscribe(() => {
    for (const entry of listener.others) {
      if (!seen.has(entry)) delays.push(performance.now() - entry.value.at);
      seen.add(entry);
    }
  });
  const cursors = await Promise.all(Array.from({ length: CURSORS }, () => mover(nodes.urls, token, space)));
  return use({ pid: nodes.pid(0) ?? NaN, delays, cursors });
});

/**
 * A client that acknowledges the lists without reading them. Fifty replicas in one process would
 * fall behind, and send fewer moves. Its link ends with the server.
 */
const mover = (urls: readonly string[], token: string, space: SpaceId) => new Promise<(cursor: Cursor) => void>((resolve, reject) => {
  let send = (_frame: string): void => undefined;
  let read = 0;
  const show = (cursor: Cursor): void => {
    send(encodePresence({ space, tabs: [[0, JSON.stringify(cursor)]], read }));
    read = 0;
  };
  server(urls).connect({
    opened: (link) => {
      send = (frame) => link.send(frame);
      send(JSON.stringify({ kind: 'hello', versions: protocolVersions, app: app.name, appVersion: 1, replica: randomUUID(), token }));
    },
    received: (frame) => {
      if (isOthersFrame(frame)) read += frame.length;
      else if (frame.startsWith('{"kind":"opened"')) resolve(show);
      else if (frame.startsWith('{"kind":"welcome"')) {
        const summary = { history: '', csn: 0, vector: {} };
        send(encodeMessage({ kind: 'open', space, round: 1, wants: 'all', summary, settledSeq: 0 }));
      }
    },
    closed: (reason) => reject(new Error(reason)),
  }, urls[0]);
});

/** The parts of lib0 that write a message of y-protocols. */
interface Encoding {
  encode(write: (encoder: unknown) => void): Uint8Array;
  writeVarUint(encoder: unknown, value: number): void;
  writeVarString(encoder: unknown, text: string): void;
  writeVarUint8Array(encoder: unknown, bytes: Uint8Array): void;
}
const AWARENESS = 1;

/**
 * The clients send only their own moves. Those of y-websocket also send back what they receive,
 * which would cost its server much more.
 */
async function withYWebsocket(use: (room: Room) => Promise<Figures>): Promise<Figures> {
  const modules = fetchedPackages(join(scratch, 'y-websocket'), VERSIONS);
  // reason: see `Encoding`.
  const lib = createRequire(`${modules}/`)('lib0/encoding') as Encoding;
  const [port] = await freePorts(1);
  const child = spawn(process.execPath, [join(modules, 'y-websocket/bin/server.cjs')], {
    env: { HOST: '127.0.0.1', PORT: `${port}`, NODE_ENV: 'production' }, stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(child, 'exit');
  const sockets: WebSocket[] = [];
  const enter = async (): Promise<WebSocket> => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/board`);
    sockets.push(socket);
    await once(socket, 'open');
    return socket;
  };
  try {
    await Promise.race([once(child.stdout, 'data'), ended]);
    const delays: number[] = [];
    (await enter()).on('message', (data) => {
      const [, at] = /"at":([\d.]+)/.exec(String(data)) ?? [];
      if (at !== undefined) delays.push(performance.now() - Number(at));
    });
    const movers = await Promise.all(Array.from({ length: CURSORS }, enter));
    // oxlint-disable-next-line no-unused-vars -- the linter misses the read in the loop below.
    let clock = 0;
    const cursors = movers.map((socket, client) => (cursor: Cursor): void => {
      const update = lib.encode((encoder) => {
        for (const number of [1, client + 1, ++clock]) lib.writeVarUint(encoder, number);
        lib.writeVarString(encoder, JSON.stringify(cursor));
      });
      socket.send(lib.encode((encoder) => {
        lib.writeVarUint(encoder, AWARENESS);
        lib.writeVarUint8Array(encoder, update);
      }));
    });
    return await use({ pid: child.pid ?? NaN, cursors, delays });
  } finally {
    for (const socket of sockets) socket.terminate();
    child.kill();
    await ended;
  }
}
