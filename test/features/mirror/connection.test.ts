/** A real PostgreSQL hits this moment only now and then, so a socket plays its part. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import pg from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import type { Clock } from '../../../packages/sdk/src/drivers/clock.js';
import { quickQuery } from '../../../packages/sdk/src/features/mirror/base/connection.js';

const message = (type: string, body: string): string => `${type}\0\0\0${String.fromCharCode(body.length + 4)}${body}`;

test('a backend survives if PostgreSQL shuts down just as it has accepted a connection', async () => {
  const readyAndFatal = message('R', '\0\0\0\0') + message('Z', 'I') + message('E', 'SFATAL\0C57P01\0Mterminating\0\0');
  const server = createServer((socket) => socket.once('data', () => socket.end(readyAndFatal))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  // reason: the server listens on TCP.
  const pool = new pg.Pool({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, user: 'ann' });
  onTestFinished(() => pool.end().finally(() => server.close()));
  // reason: a connection only sets timers, and none is due here.
  const clock = { after: () => () => undefined } as unknown as Clock;
  await expect(quickQuery({ pool, clock, patienceMs: 1 }, 'select')).rejects.toThrow(/connection error/);
  expect(pool.totalCount).toBe(0);
});
