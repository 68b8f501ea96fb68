import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { bytesFrom, randomFor } from '../../chance.js';
import { app } from '../../features/spaces/cards-app.js';
import { BadLink } from './bad-link.js';
import { Stage } from './stage.js';

test('a slow link delivers every byte in order, even after the sender has hung up', async () => {
  const echo = createServer((socket) => socket.pipe(socket)).listen(0, '127.0.0.1');
  await once(echo, 'listening');
  const link = await BadLink.to(`ws://127.0.0.1:${(echo.address() as AddressInfo).port}`, { roundTripMs: 20, bytesPerSecond: 2e6 });
  onTestFinished(() => link.close().then(() => void echo.close()));

  const sent = bytesFrom(randomFor('link'), 600_000);
  const received = await buffer(connect(Number(new URL(link.url).port), '127.0.0.1').end(sent));
  expect(received.equals(sent)).toBe(true);
  expect(link.bytes).toEqual({ up: sent.length, down: sent.length });
});

test('a device commits its updates over a link that keeps breaking', async () => {
  const stage = await Stage.start(app);
  const link = await stage.link({ roundTripMs: 20, bytesPerSecond: 200_000, cutEveryBytes: 12_000 });
  const team = await (await stage.device('ann', { link })).open('team');
  for (let card = 0; card < 10; card++) await team.mutate.put({ id: `${card}`, title: 'x'.repeat(2_000) }).until('decided');
  expect(team.query((tx) => tx.card.all(), { view: 'committed' })).toHaveLength(10);
  expect(link.connections).toBeGreaterThan(1);
});
