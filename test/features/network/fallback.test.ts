/** Devices on a network that doesn't carry WebSockets, with a real server. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { randomBytes } from 'node:crypto';
import { memory, openReplica, server, type ServerOptions } from '@oxbow/sdk/node';
import { expect, test, type TestContext } from 'vitest';
import { app } from '../spaces/cards-app.js';
import { BadLink } from '../../shared/stage/bad-link.js';
import { Stage, type StageOptions } from '../../shared/stage/stage.js';
import { WebProxy } from '../../shared/stage/web-proxy.js';

const PATIENT = { timeout: 60_000, interval: 50 };

async function behindProxy({ onTestFinished }: TestContext, options: StageOptions = {}) {
  const stage = await Stage.start(app, { ...options, onTestFinished });
  const route = { portOf: (_url: string) => stage.port };
  const proxy = await WebProxy.to((url) => route.portOf(url));
  onTestFinished(() => proxy.close());
  const device = async (more: ServerOptions = {}) => {
    const replica = await openReplica({
      app, storage: memory(), onReport: () => undefined, sync: [server(proxy.url, { token: 'ann', ...more })],
    });
    onTestFinished(() => replica.close({ discard: true }));
    const space = await replica.open('team');
    const put = async (id: string, title = id) => (await space.mutate.put({ id, title }).until('decided')).kind;
    return { replica, space, put, link: () => replica.health.links[0] };
  };
  const logged = (event: string) => stage.log.filter((line) => line.event === event);
  const metric = async () => /^oxbow_links_over_http (\d+)/m.exec(await (await fetch(`http://127.0.0.1:${stage.port}/metrics`)).text())?.[1];
  return { stage, proxy, route, device, logged, metric };
}

async function mountedBehindProxy(context: TestContext, options: NonNullable<StageOptions['server']>) {
  const scene = await behindProxy(context, { server: options });
  const web = createServer((request, response) => scene.stage.server.handleRequest(request, response) || response.end('own'));
  await once(web.listen(0, '127.0.0.1'), 'listening');
  context.onTestFinished(() => web.close().closeAllConnections());
  const { port } = web.address() as AddressInfo;
  scene.route.portOf = () => port;
  return { ...scene, port };
}

test.concurrent('devices sync over HTTP, say so, and return to WebSockets when the proxy allows them', async (context) => {
  const { stage, proxy, device, logged, metric } = await behindProxy(context);
  const ann = await device();
  const bob = await (await stage.device('bob')).open('team');
  expect(await ann.put('roof')).toBe('applied');
  await context.expect.poll(() => bob.query((tx) => tx.card.all().length), PATIENT).toBe(1);
  bob.mutate.put({ id: 'door', title: '€😀 '.repeat(5_000) });
  await context.expect.poll(() => ann.space.query((tx) => tx.card.get('door')?.title), PATIENT).toBe('€😀 '.repeat(5_000));
  expect([ann.link()?.via, bob.health.links[0]?.via]).toEqual(['http', 'websocket']);
  expect(await metric()).toBe('1');
  await device();
  expect(logged('upgrade-removed')).toHaveLength(1);

  proxy.sockets = 'passed';
  await context.expect.poll(() => ann.link()?.via, PATIENT).toBe('websocket');
  expect(await ann.put('wall')).toBe('applied');
  await context.expect.poll(metric, PATIENT).toBe('0');
}, 90_000);

test.concurrent('a device whose handshake gets no answer syncs over HTTP', async (context) => {
  const { proxy, device } = await behindProxy(context);
  proxy.sockets = 'ignored';
  const ann = await device();
  expect(await ann.put('roof')).toBe('applied');
  expect(ann.link()?.via).toBe('http');
}, 90_000);

test.concurrent("a device whose frames are swallowed syncs over HTTP, although it gets the server's complaint", async (context) => {
  const { proxy, device } = await behindProxy(context, { server: { limits: { helloMs: 2_000 } } });
  proxy.sockets = 'muted';
  const ann = await device();
  expect(await ann.put('roof')).toBe('applied');
  expect(ann.link()?.via).toBe('http');
}, 90_000);

test.concurrent('a server that is mounted in another one takes links over HTTP, and leaves other requests for /sync alone', async (context) => {
  const { port, device, logged } = await mountedBehindProxy(context, { mountFallback: true });
  expect(await (await device()).put('roof')).toBe('applied');
  expect(logged('upgrade-removed')).toHaveLength(1);
  expect(await (await fetch(`http://127.0.0.1:${port}/sync`, { method: 'POST' })).text()).toBe('own');
  expect(logged('fallback-not-mounted')).toEqual([]);
}, 90_000);

test.concurrent('a mounted server refuses links over HTTP unless its program asks for them, and logs the option once', async (context) => {
  const { stage, route, device, logged } = await mountedBehindProxy(context, {});
  const ann = await device();
  const bob = await device();
  for (const { space } of [ann, bob]) {
    await context.expect.poll(() => space.health.stalled?.message, PATIENT).toContain('websocket-only');
  }
  expect(logged('client-connected')).toEqual([]);
  expect(logged('fallback-not-mounted'))
    .toMatchObject([{ level: 'warn', fields: { message: expect.stringContaining('`mountFallback: true`') } }]);
  expect(logged('upgrade-removed')).toMatchObject([{ fields: { message: expect.stringContaining('cannot sync') } }]);

  route.portOf = () => stage.port;
  expect(await ann.put('roof')).toBe('applied');
}, 90_000);

test.concurrent.for([{ websocketOnly: true }, { websocketOnly: true, mountFallback: true }])('a mounted server with %o refuses links over HTTP without a warning', { timeout: 90_000 }, async (options, context) => {
  const { device, logged } = await mountedBehindProxy(context, options);
  const { space } = await device();
  await context.expect.poll(() => space.health.stalled?.message, PATIENT).toContain('websocket-only');
  expect(logged('fallback-not-mounted')).toEqual([]);
});

test.concurrent('a long update passes a firewall that blocks large requests', async (context) => {
  const { proxy, device } = await behindProxy(context);
  proxy.faultOf = (_url, body) => (body.length > 8_192 ? 'block page' : undefined);
  expect(await (await device()).put('roof', randomBytes(15_000).toString('hex'))).toBe('applied');
}, 90_000);

test.concurrent('a device loads and writes over HTTP although its connections break after every 40 kB', async (context) => {
  const { stage, proxy } = await behindProxy(context);
  const bob = await (await stage.device('bob')).open('team');
  const title = (bytes: number): string => randomBytes(bytes).toString('base64');
  for (let count = 0; count < 30; count++) await bob.mutate.put({ id: `${count}`, title: title(7_500) }).until('decided');
  const link = await BadLink.to(proxy.url, { cutEveryBytes: 40_000 });
  context.onTestFinished(() => link.close());
  const ann = await (await stage.device('ann', { link })).open('team');
  await context.expect.poll(() => ann.query((tx) => tx.card.all().length), PATIENT).toBe(30);
  expect(await ann.mutate.put({ id: 'long', title: title(150_000) }).until('committed')).toMatchObject({ kind: 'applied' });
  expect(ann.health.links[0]?.via).toBe('http');
  expect(link.bytes.up + link.bytes.down).toBeLessThan(3_000_000);
}, 90_000);

test.concurrent('devices that load at once take turns if the memory for links is too small, and the log names the limit', async (context) => {
  const { stage, proxy, logged } = await behindProxy(context, { server: { limits: { httpLinksBytesMax: 1_500_000 } } });
  const bob = await (await stage.device('bob')).open('team');
  for (let count = 0; count < 40; count++) {
    await bob.mutate.put({ id: `${count}`, title: randomBytes(7_500).toString('base64') }).until('decided');
  }
  const link = await BadLink.to(proxy.url, { bytesPerSecond: 1_000_000 });
  context.onTestFinished(() => link.close());
  const pupils = await Promise.all(Array.from({ length: 8 }, async (_, at) => (await stage.device(`pupil${at}`, { link })).open('team')));
  await context.expect.poll(() => pupils.map((space) => space.query((tx) => tx.card.all().length)), PATIENT).toEqual(pupils.map(() => 40));
  expect(logged('http-links-full')).toMatchObject([{ fields: { message: expect.stringContaining('httpLinksBytesMax') } }]);
}, 90_000);

test.concurrent('either side can switch the fallback off', async (context) => {
  const { stage, proxy, device } = await behindProxy(context);
  const ann = await device({ websocketOnly: true });
  await context.expect.poll(() => ann.link()?.reason, PATIENT).toContain('426');
  expect(proxy.requests).toEqual([]);
  await stage.restart({ websocketOnly: true });
  const bob = await device();
  await context.expect.poll(() => bob.space.health.stalled?.message, PATIENT).toContain('websocket-only');
}, 90_000);

test.concurrent('a server without the fallback is reported with the reasons of both ways', async (context) => {
  const { proxy, device } = await behindProxy(context);
  proxy.faultOf = () => 'foreign JSON';
  const ann = await device();
  await context.expect.poll(() => ann.link()?.reason, PATIENT).toBe('code 1006: Unexpected server response: 426; '
    + 'code 1006: over HTTP: an answer with the status 403 did not come from the sync server');
}, 90_000);

test.concurrent('the user and the operator learn that a load balancer lacks sticky routing, and routing by `poll` cures it', async (context) => {
  const { stage, route, device } = await behindProxy(context);
  const other = await Stage.start(app, { onTestFinished: context.onTestFinished });
  route.portOf = (url) => (url.endsWith('open') ? stage.port : other.port);
  const ann = await device();
  await context.expect.poll(() => ann.space.health.stalled?.message, PATIENT).toContain('sticky routing');
  expect(other.log.map(({ event }) => event)).toContain('sticky-routing-missing');
  route.portOf = (url) => (/poll=[0-7]/.test(url) ? stage.port : other.port);
  expect(await ann.put('roof')).toBe('applied');
}, 90_000);

test.concurrent('a device over HTTP goes on after a restart, which is not taken for missing sticky routing', async (context) => {
  const { stage, device, logged } = await behindProxy(context);
  const ann = await device();
  await ann.put('roof');
  await stage.restart();
  expect(await ann.put('wall')).toBe('applied');
  expect(logged('sticky-routing-missing')).toEqual([]);
}, 90_000);
