/**
 * The server inside the HTTP servers of common frameworks, as docs/operate/embedding.md shows it.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer as createWebServer, type IncomingMessage, type Server } from 'node:http';
import { connect as connectHttp2, createServer as createHttp2 } from 'node:http2';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createAdaptorServer } from '@hono/node-server';
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response';
import { files } from '@oxbow/sdk/files';
import { defineApp, memory, mutation, openReplica, server, table, unchecked } from '@oxbow/sdk/node';
import express from 'express';
import Fastify, { type FastifyInstance } from 'fastify';
import { Hono } from 'hono';
import { cors } from 'hono/cors';
import { expect, onTestFinished, test, vi } from 'vitest';
import { isWebSocketUpgrade } from '../admin/websocket-upgrade.js';
import { silentLogger } from '../drivers/process/log.js';
import { createServer } from './create-server.js';
import type { OxbowServer } from './server-options.js';

const app = defineApp({
  name: 'photos', version: 1, files: {}, tables: { photo: table<{ id: string }>()({ key: 'id' }) },
  mutations: { put: mutation({ args: unchecked<{ id: string }>(), apply: (tx, row) => tx.photo.put(row, { overwrite: true }) }) },
});

function withHooks(web: FastifyInstance, sync: OxbowServer): FastifyInstance {
  web.addHook('onRequest', (request, reply, done) => {
    if (sync.handleRequest(request.raw, reply.raw)) reply.hijack();
    else done();
  });
  return web.addHook('preClose', () => sync.close());
}

const options = { shouldUpgradeCallback: isWebSocketUpgrade };

const HOSTS: Readonly<Record<string, (sync: OxbowServer) => Server | Promise<Server>>> = {
  'node:http': (sync) => createWebServer(options, (request, response) =>
    sync.handleRequest(request, response) || response.end('own')),
  Express(sync) {
    const web = express();
    web.use((request, response, next) => sync.handleRequest(request, response) || next());
    web.use(express.raw({ type: () => true }), (_request, response) => void response.send('own'));
    return createWebServer(options, web);
  },
  async Fastify(sync) {
    const web = withHooks(Fastify({ http: options }), sync);
    await web.get('/*', () => 'own').ready();
    return web.server;
  },
  Hono(sync) {
    // Hono replaces these globals, and its middleware behaves differently without that.
    vi.stubGlobal('Request', Request).stubGlobal('Response', Response);
    onTestFinished(() => void vi.unstubAllGlobals());
    const web = new Hono().use(cors()).get('*', (context) => context.text('own'));
    return createAdaptorServer({
      serverOptions: options,
      fetch: (request, env) => (sync.handleRequest(env.incoming, env.outgoing) ? RESPONSE_ALREADY_SENT : web.fetch(request, env)),
    }) as Server;
  },
};

async function mounted(host: (sync: OxbowServer) => Server | Promise<Server>, logger = silentLogger) {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-mount-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  const sync = createServer({ app, data, port: 0, auth: { devAuth: true }, mountFallback: true, logger });
  onTestFinished(() => sync.close());
  const web = await host(sync);
  web.on('upgrade', (request, socket, head) => sync.handleUpgrade(request, socket, head) || socket.destroy());
  if (!web.listening) await once(web.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void web.close().closeAllConnections());
  const { port } = web.address() as AddressInfo;
  const open = async (user: string) => {
    const transport = server(`ws://127.0.0.1:${port}/sync`, { token: `dev:${user}` });
    const replica = await openReplica({ app, user, storage: memory(), sync: [transport], onReport: () => undefined });
    onTestFinished(() => replica.close({ discard: true }));
    return replica.open('home');
  };
  return { sync, web, port, open, get: (path: string) => fetch(`http://127.0.0.1:${port}${path}`) };
}

test.each(Object.entries(HOSTS))('in %s it syncs rows and files, and leaves all other routes alone', async (_, host) => {
  const { sync, port, open, get } = await mounted(host);
  expect((await get('/sync/files/a')).status).toBe(503);
  await sync.listen();
  const [ann, bob] = [await open('ann'), await open('bob')];
  const bytes = new Uint8Array(1_200_000).fill(7);
  const id = await files(ann).add(bytes);
  await ann.mutate.put({ id }).until('decided');
  await files(ann).stored(id);
  await expect.poll(() => bob.query((tx) => tx.photo.all())).toEqual([{ id }]);
  expect(Buffer.from(await (await files(bob).blob(id)).arrayBuffer()).equals(bytes)).toBe(true);

  const odd = connect(port, '127.0.0.1').end('GET /sync/files/a HTTP/1.1\r\nHost: a\r\nTrailer: X-Checksum\r\nConnection: close\r\n\r\n');
  expect(await text(odd)).toMatch(/^HTTP\/1.1 400/);
  const offering = connect(port, '127.0.0.1');
  offering.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, close\r\nUpgrade: h2c\r\n\r\n');
  expect(await text(offering)).toMatch(/^HTTP\/1.1 200/);
  for (const path of ['/', '/metrics', '/readyz', '/cluster/status']) expect(await (await get(path)).text()).toBe('own');
});

test.each(Object.entries(HOSTS))('in %s it syncs over HTTP if no WebSocket gets through', async (_, host) => {
  const { sync, web, open } = await mounted(host);
  web.removeAllListeners('upgrade').on('upgrade', (_request, socket) => socket.destroy());
  await sync.listen();
  const ann = await open('ann');
  await ann.mutate.put({ id: 'roof' }).until('decided');
  expect(ann.health.links[0]?.via).toBe('http');
});

test('one check in both listeners keeps a client out until it passes the check', async () => {
  let hasSession = false;
  const refused = new Set<string | undefined>();
  function isRefused({ url = '', method }: IncomingMessage): boolean {
    if (!url.startsWith('/sync') || hasSession) return false;
    refused.add(method);
    return true;
  }
  const events: string[] = [];
  const { sync, web, open } = await mounted((made) => createWebServer((request, response) => {
    if (isRefused(request)) response.writeHead(403).end();
    else if (!made.handleRequest(request, response)) response.end('own');
  }), { log: (_level, event) => events.push(event) });
  web.removeAllListeners('upgrade').on('upgrade', (request, socket, head) => {
    if (isRefused(request) || !sync.handleUpgrade(request, socket, head)) socket.destroy();
  });
  await sync.listen();
  const ann = await open('ann');
  await expect.poll(() => [...refused], { timeout: 20_000 }).toEqual(['GET', 'POST']);
  expect(events).not.toContain('client-connected');
  hasSession = true;
  await ann.mutate.put({ id: 'roof' }).until('decided');
  expect(events).toContain('client-connected');
});

test('Fastify closes while a device is connected', async () => {
  const web = Fastify();
  const { sync, open } = await mounted(async (made) => {
    await withHooks(web, made).listen({ port: 0, host: '127.0.0.1' });
    return web.server;
  });
  await sync.listen();
  const ann = await open('ann');
  await ann.mutate.put({ id: 'roof' }).until('decided');
  await web.close();
  await expect.poll(() => ann.health.links[0]?.state).not.toBe('live');
});

test('if a framework answers a request for a file, too, the log says how to mount the server', async () => {
  const lines: unknown[] = [];
  const { sync, open } = await mounted((made) => createWebServer((request, response) => {
    made.handleRequest(request, response);
    response.end();
  }), { log: (_level, event, fields) => lines.push({ event, ...fields }) });
  await sync.listen();
  const ann = await open('ann');
  ann.mutate.put({ id: await files(ann).add(new Uint8Array(100)) });
  await expect.poll(() => lines, { timeout: 20_000 })
    .toContainEqual(expect.objectContaining({ event: 'request-answered-twice' }));
});

test('over HTTP/2 it sends a range of a file', async () => {
  const { sync, open } = await mounted(HOSTS['node:http'] ?? expect.fail());
  await sync.listen();
  const ann = await open('ann');
  // Only a large file has an address of the server.
  const id = await files(ann).add(Buffer.alloc(17 * 2 ** 20, '0123456789'));
  await ann.mutate.put({ id }).until('decided');
  await files(ann).stored(id);
  const { pathname, search } = new URL((await files(await open('bob')).url(id)).url);
  const web = createHttp2((request, response) => sync.handleRequest(request, response)).listen(0, '127.0.0.1');
  await once(web, 'listening');
  const session = connectHttp2(`http://127.0.0.1:${(web.address() as AddressInfo).port}`);
  onTestFinished(() => void session.close(() => web.close()));
  expect(await text(session.request({ ':path': pathname + search, range: 'bytes=2-4' }))).toBe('234');
});
