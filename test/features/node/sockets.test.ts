/** The WebSocket of a Node program, in processes of their own. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect, type AddressInfo, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { TestAuthority } from '../../../packages/server/src/drivers/testing/test-certificates.js';
import { followGuide } from '../../product/docs/node-guide.js';

const OPEN = `
  import { memory, openReplica } from '@oxbow/sdk/node';
  import app from './app.js';
  import { sync } from './connection.js';
  const replica = await openReplica({ app, storage: memory(), sync });
  await replica.open('team');
  await replica.sync({ timeoutMs: 60_000 });
`;

function join(near: Socket, far: Socket): void {
  near.on('error', () => far.destroy()).pipe(far).on('error', () => near.destroy()).pipe(near);
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

test('after close, only a short timer keeps a process with a dead connection alive', async () => {
  const { stage, save, start } = await followGuide();
  const link = await stage.link();
  save('closing.js', `${OPEN}
    import { once } from 'node:events';
    console.log('live');
    await once(process.stdin, 'data');
    process.stdin.destroy();
    const { setTimeout } = globalThis;
    let longestMs = 0;
    globalThis.setTimeout = (task, ms, ...args) => setTimeout(() => {
      longestMs = Math.max(longestMs, ms);
      task(...args);
    }, ms);
    await replica.close();
    process.on('exit', () => console.log(longestMs));
  `);
  const program = start(['closing.js'], { SYNC_URL: link.url });
  await expect.poll(() => program.printed.stdout).toBe('live\n');
  link.holdsAnswers = true;
  program.child.stdin.write('close');
  expect(await program.ended).toEqual({ code: 0, stdout: 'live\n500\n', stderr: '' });
});

describe('with NODE_USE_ENV_PROXY', () => {
  test.each(['ws', 'wss'])('a socket to a %s: URL goes through the proxy', async (scheme) => {
    const { stage, save, start } = await followGuide();
    const authority = new TestAuthority();
    save('ca.pem', authority.ca);
    const tlsPort = await listen(createTlsServer(authority.issue('localhost'), (near) => {
      join(near, connect(stage.port, '127.0.0.1'));
    }));
    const seen: string[] = [];
    const proxy = createServer((_, response) => response.writeHead(502).end())
      .on('connect', ({ url }, near: Socket) => {
        seen.push(`CONNECT ${url}`);
        near.write('HTTP/1.1 200 OK\r\n\r\n');
        join(near, connect(tlsPort, '127.0.0.1'));
      })
      .on('upgrade', ({ url, headers }, near: Socket) => {
        seen.push(`GET ${url}`);
        request({ host: '127.0.0.1', port: stage.port, path: '/sync', headers })
          .on('upgrade', (answer, far, head) => {
            const lines = Object.entries(answer.headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
            near.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`);
            near.write(head);
            join(near, far);
          }).end();
      });
    const proxyUrl = `http://127.0.0.1:${await listen(proxy)}`;
    save('proxied.js', `${OPEN}
      console.log(replica.health.links[0].via, 'require' in globalThis);
      await replica.close();
    `);
    const { ended } = start(['proxied.js'], {
      SYNC_URL: scheme === 'ws' ? stage.url : `wss://localhost:${tlsPort}/sync`,
      NODE_USE_ENV_PROXY: '1', HTTP_PROXY: proxyUrl, HTTPS_PROXY: proxyUrl, NODE_EXTRA_CA_CERTS: 'ca.pem',
    });
    expect(await ended).toMatchObject({ code: 0, stdout: 'websocket false\n' });
    expect(seen[0]).toBe(scheme === 'ws' ? `GET http://127.0.0.1:${stage.port}/sync` : `CONNECT localhost:${tlsPort}`);
  });
});
