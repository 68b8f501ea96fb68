import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { freePort, freePorts } from './free-ports.js';

test('free ports differ, can be listened on, and are not given to outgoing connections', async () => {
  const ports = await freePorts(20);
  expect(new Set(ports).size).toBe(20);
  expect(Math.max(...ports)).toBeLessThan(32_768);
  for (const port of ports) {
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening');
    await once(server.close(), 'close');
  }
});

test('a free port is marked, so that no other test process takes it', async () => {
  const port = await freePort();
  const mark = createSocket('udp4');
  onTestFinished(() => void mark.close());
  await expect(once(mark.bind(port + 11_000, '127.0.0.1'), 'listening')).rejects.toMatchObject({ code: 'EADDRINUSE' });
});
