/** A proxy sends "Connection: close", and blames the node if it cannot write the whole body. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { DISCARDED_BYTES_MAX } from '../../../packages/server/src/drivers/client-links/end-response.js';
import { REFUSALS, type Refusal } from './refusals.js';
import { Shop, tokenOf } from './shop.js';

const shop = new Shop({ origins: ['https://shop.example'] });
beforeAll(() => shop.start());
afterAll(() => shop.close());

const PART = Buffer.alloc(2 ** 20, 'x');

/** Sends the body only after the answer has come. Rejects if the connection is reset. */
async function statusOf(line: string, headers: object, parts: number): Promise<number> {
  const all = {
    host: 'shop', connection: 'close', authorization: `Bearer ${await tokenOf('ann')}`,
    'content-type': 'application/json', 'content-length': parts * PART.length, ...headers,
  };
  const socket: Socket = connect({ port: Number(new URL(shop.http).port), host: '127.0.0.1', allowHalfOpen: true });
  onTestFinished(() => void socket.destroy());
  socket.write([`${line} HTTP/1.1`, ...Object.entries(all).map((header) => header.join(': ')), '', ''].join('\r\n'));
  const [answer] = await once(socket, 'data') as [Buffer];
  for (let i = 0; i < parts; i++) socket.write(PART);
  await once(socket.end(), 'close');
  return Number(answer.toString().split(' ')[1]);
}

it.each<Refusal>([...REFUSALS, ['an import', 'POST /cluster/space/import', {}, 403]])(
  '%s is answered early, and its sender can finish the body', async (_, line, headers, status) => {
    expect(await statusOf(line, headers, 8)).toBe(status);
  });

it('a refused body is discarded only up to a bound', async () => {
  await expect(statusOf('POST /sync/call/note', {}, 4 * DISCARDED_BYTES_MAX / PART.length)).rejects.toThrow(/EPIPE|ECONNRESET/);
});
