/**
 * The servers that introduce members to each other. Both listen on this machine only. They end
 * before the measurement of updates, so that nothing goes through them.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer, silentLogger } from '@oxbow/server';
import { WebSocketServer, type WebSocket } from 'ws';
import { addPeersKey } from '../../../../packages/server/src/drivers/peers/peers-file.js';
import { app } from './app.js';

export interface Introducer {
  readonly url: string;
  end(): Promise<void>;
}

/** An Oxbow server that certifies replicas. */
export async function oxbowServer(scratch: string): Promise<Introducer> {
  const folder = mkdtempSync(join(scratch, 'peers-server-'));
  const file = join(folder, 'peers.json');
  addPeersKey(file);
  const server = createServer({
    app, data: join(folder, 'data'), port: 0, auth: { devAuth: true }, logger: silentLogger,
    peers: { file },
  });
  const { url } = await server.listen();
  return {
    url,
    end: async () => {
      await server.close();
      rmSync(folder, { recursive: true });
    },
  };
}

interface Signal {
  readonly type: 'subscribe' | 'unsubscribe' | 'publish' | 'ping';
  readonly topics?: readonly string[];
  readonly topic?: string;
}

/**
 * The signalling server of y-webrtc. The one in its package does the same, but listens on all
 * addresses of the machine.
 */
export async function signallingServer(): Promise<Introducer> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  const topics = new Map<WebSocket, Set<string>>();
  server.on('connection', (socket) => {
    const joined = new Set<string>();
    topics.set(socket, joined);
    socket.on('close', () => topics.delete(socket));
    socket.on('message', (data) => {
      const text = String(data);
      // reason: only y-webrtc connects here.
      const { type, topics: named = [], topic = '' } = JSON.parse(text) as Signal;
      for (const one of named) {
        if (type === 'subscribe') joined.add(one);
        else joined.delete(one);
      }
      if (type === 'ping') socket.send('{"type":"pong"}');
      if (type !== 'publish') return;
      for (const [member, of] of topics) if (of.has(topic)) member.send(text);
    });
  });
  await new Promise((resolve) => server.once('listening', resolve));
  // reason: a TCP server that listens has an address with a port.
  const { port } = server.address() as AddressInfo;
  return {
    url: `ws://127.0.0.1:${port}`,
    end: () => new Promise((resolve) => {
      for (const socket of topics.keys()) socket.terminate();
      server.close(() => resolve());
    }),
  };
}
