import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import type { StateExport } from '../snapshots/state-transfer.js';
import { answerBackup } from './backup-http.js';

test('if a client stops reading a backup, the server closes the snapshot', async () => {
  const bytes = Buffer.alloc(1024 * 1024);
  let isClosed = false;
  const endless: StateExport = {
    head: { slot: 1, cluster: 'K1', bytes: Infinity },
    read: (_cursor, _bytesMax, done) => setImmediate(() => done({ bytes, next: bytes })),
    digest: () => undefined,
    sharedDigest: () => undefined,
    close: () => (isClosed = true),
  };
  const server = createServer();
  const answered = new Promise((done, failed) => {
    server.on('request', (_request, response) => {
      answerBackup(response, endless, { takenAt: '2026-01-02T03:04:05.006Z' }, 50).then(done, failed);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  // reason: the server listens on a port, so it has an address object.
  const reader = connect((server.address() as AddressInfo).port, '127.0.0.1').pause();
  reader.write('GET / HTTP/1.1\r\nHost: a\r\n\r\n');
  await answered;
  expect(isClosed).toBe(true);
  reader.destroy();
  server.close();
});
