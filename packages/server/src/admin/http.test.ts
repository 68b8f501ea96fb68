import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { listenHttp, type SharedPort } from './http.js';

/** Another server listens, and hands over its clients. */
async function sharedPort(): Promise<SharedPort> {
  const owner = createServer().listen(0, '127.0.0.1').unref();
  await once(owner, 'listening');
  return {
    // reason: a TCP server that listens has an address with a port.
    address: owner.address() as AddressInfo,
    clients: (accept) => void owner.on('connection', (socket: Socket) => accept(socket)),
  };
}

test.each([
  ['its own port', () => undefined], ['a shared port', sharedPort],
])('a client that sends only half of its HTTP headers to %s is disconnected after the time limit', async (_, share) => {
  const server = await listenHttp({
    host: '127.0.0.1',
    port: 0,
    shared: await share(),
    connectionsMax: 10,
    headersMs: 200,
    readiness: () => ({ ready: true, state: 'ready', warnings: [] }),
    metrics: () => Promise.resolve({ type: 'text/plain', text: '' }),
    upgrade: () => undefined,
    failedToAccept: () => undefined,
    admin: () => undefined,
    files: () => undefined,
  });
  const client = connect(server.address.port, '127.0.0.1');
  client.resume().write('GET /livez HTTP/1.1\r\nhost: ');
  const end = await Promise.race([
    once(client, 'close').then(() => 'cut'),
    // By default, Node looks for late requests only every 30 s. The server must do it more often.
    new Promise((resolve) => { setTimeout(() => resolve('open'), 20_000); }),
  ]);
  expect(end).toBe('cut');
  await new Promise<void>((resolve) => { server.close(resolve); });
});

test('a request that offers an upgrade to HTTP/2 is answered like any other', async () => {
  const server = await listenHttp({
    host: '127.0.0.1',
    port: 0,
    connectionsMax: 10,
    readiness: () => ({ ready: true, state: 'ready', warnings: [] }),
    metrics: () => Promise.resolve({ type: 'text/plain', text: '' }),
    upgrade: () => undefined,
    failedToAccept: () => undefined,
    admin: () => undefined,
    files: () => undefined,
  });
  const client = connect(server.address.port, '127.0.0.1').setEncoding('utf8');
  client.write('GET /readyz HTTP/1.1\r\nhost: a\r\nconnection: Upgrade\r\nupgrade: h2c\r\n\r\n');
  const [answer] = await once(client, 'data');
  expect(answer).toMatch(/^HTTP\/1.1 200 /);
  await new Promise<void>((resolve) => { server.close(resolve); });
});
