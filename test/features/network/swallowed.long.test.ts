/** A firewall that passes the handshake and the hello, and then only the server's frames. */
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { app } from '../spaces/cards-app.js';
import { Stage } from '../../shared/stage/stage.js';
import { WebProxy } from '../../shared/stage/web-proxy.js';

test('a device says that nothing moves, and syncs over HTTP after the server has ended two silent sockets', async () => {
  const stage = await Stage.start(app, { server: { limits: { silentMs: 35_000 } } });
  const proxy = await WebProxy.to(stage.port);
  onTestFinished(() => proxy.close());
  proxy.sockets = 'muted later';
  const replica = await openReplica({ app, storage: memory(), onReport: () => undefined, sync: [server(proxy.url, { token: 'ann' })] });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('team', { wait: false });
  const outcome = space.mutate.put({ id: 'roof', title: 'Roof' }).until('decided');
  await expect.poll(() => space.health.stalled?.code, { timeout: 60_000 }).toBe('no-progress');
  expect((await outcome).kind).toBe('applied');
  expect(replica.health.links[0]?.via).toBe('http');
}, 180_000);
