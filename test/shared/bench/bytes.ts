/**
 * Counts what a server sends for a first load and for a catch-up: to a client as it is, and to one
 * whose hello announces no feature, as that of a released version.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { file, memory, openReplica, server } from '@oxbow/sdk/node';
import { WebSocket } from 'ws';
import { zlibReader } from '../../../packages/sdk/src/drivers/transport/inflate-node.js';
import { socketTransport } from '../../../packages/sdk/src/drivers/transport/transport-websocket.js';
import { Nodes, type NodesOptions } from '../../servers/cluster/nodes.js';
import { app } from './bench-app.js';
import { bundle } from './bundle.js';
import { newItem } from './items.js';
import { scratch } from './own-server.js';
import { MISSING, Postgres } from './postgres.js';
import { spread } from './server-metrics.js';

const ROWS = 10_000;
const UPDATES = 10;
const COMMITS = 1_000;
const PATIENCE_MS = 60_000;
const SPACE = 'large';

export async function measureBytes(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const database = await Postgres.start(scratch);
  if (database === undefined) throw new Error(MISSING);
  try {
    return {
      ...await measureWay('single', { count: 1, isAlone: true }),
      ...await measureWay('routed', { count: 3, flags: ['--partitions'] }),
      ...await measureWay('postgres', { count: 1, isAlone: true, engine: database.url }),
    };
  } finally {
    database.stop();
  }
}

async function measureWay(way: string, options: Partial<NodesOptions>): Promise<Record<string, number>> {
  const folder = mkdtempSync(join(scratch, 'bytes-'));
  const nodes = await Nodes.start({ folder, app: await bundle('bench-app.ts', scratch), ...options });
  const sync = [server(nodes.urls, { token: 'dev:writer' })];
  const writer = await openReplica({ app, user: 'writer', storage: memory(), sync, dev: false });
  const figures: Record<string, number> = {};
  // Each node serves a reader, so one is behind a router that forwards. The most bytes count.
  const read = async (figure: string, rows: number): Promise<void> => {
    for (const client of ['plain', 'oxbow'] as const) {
      const bytes = await Promise.all(nodes.urls.map((url, node) =>
        bytesUntil(rows, url, join(folder, `${client}-${node}`), client === 'plain')));
      figures[`${way}.${client}.${figure}`] = Math.max(...bytes) / 1_000;
    }
  };
  try {
    if (nodes.urls.length > 1) await spread(nodes);
    const space = await writer.open(SPACE);
    for (let update = 0; update < UPDATES; update++) {
      await space.mutate.putAll({ items: Array.from({ length: ROWS / UPDATES }, newItem) }).until('decided');
    }
    await read('first_load_kb', ROWS);
    await Promise.all(Array.from({ length: COMMITS }, () => space.mutate.put(newItem()).until('decided')));
    await read('catch_up_kb', ROWS + COMMITS);
    return figures;
  } finally {
    await writer.close({ discard: true });
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Opens the replica in `folder`, and counts the bytes of the frames until it has all rows. */
async function bytesUntil(rows: number, url: string, folder: string, isPlain: boolean): Promise<number> {
  let bytes = 0;
  // The socket ignores the address that it is given, so the client cannot move to the leader.
  const open = (_to: string, protocol: string): WebSocket => {
    const socket = new WebSocket(url, protocol);
    const send = socket.send.bind(socket);
    if (isPlain) socket.send = (frame: string) => send(withoutFeatures(frame));
    return socket.on('message', (data: Buffer | ArrayBuffer) => (bytes += data.byteLength));
  };
  const sync = [socketTransport(url, { token: 'dev:reader' }, open, zlibReader)];
  const replica = await openReplica({ app, user: 'reader', storage: file(folder), sync, dev: false });
  try {
    const space = await replica.open(SPACE);
    for (const endMs = performance.now() + PATIENCE_MS; space.query((tx) => tx.item.all().length) < rows; await sleep(50)) {
      if (performance.now() > endMs) throw new Error(`The reader has not got ${rows} rows.`);
    }
    return bytes;
  } finally {
    await replica.close();
  }
}

const withoutFeatures = (frame: string): string =>
  (frame.startsWith('{"kind":"hello"') ? JSON.stringify({ ...JSON.parse(frame), features: undefined }) : frame);
