/** How a tab sends lost updates if it has started in the middle of a recovery. */
import { expect, test } from 'vitest';
import { TestServer } from '../../host/testing/test-server.js';
import { app, world } from './testing/world.js';

test('a restarted tab names the waiting work of other spaces in the first space it opens', async () => {
  const { server, device, pass } = world();
  const laptop = device();
  const before = await laptop.tab();
  await before.put('first', 'hall');
  await before.put('second', 'room');
  server.stop();

  const restored = new TestServer(app);
  restored.history = 'restored-recover';
  restored.space('hall').isCommitting = false;
  restored.space('room').isCommitting = false;
  server.adopt(restored);
  server.isDown = false;
  await pass(10_000);
  await before.end();

  // A server forgets the updates that it has told to wait.
  const restarted = new TestServer(app);
  restarted.history = restored.history;
  restarted.space('hall').isCommitting = false;
  restarted.space('room').isCommitting = false;
  server.adopt(restarted);
  server.isDown = true;
  const after = await laptop.tab();
  await after.open('hall');
  await after.open('room');
  server.heard.length = 0;
  server.isDown = false;
  await pass(10_000);

  const named = server.heard.flatMap((message) => (message.kind === 'updates'
    ? message.updates.map(({ context }) => [message.space, Object.keys(context.was?.next ?? {})])
    : []));
  expect(Object.fromEntries(named)).toEqual({ hall: ['room'], room: ['hall'] });
});
