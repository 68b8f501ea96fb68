/** A job whose handler has committed something that a restored server no longer has. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { enqueue, work } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { app } from './rooms-app.js';
import { gate, SOON } from './rooms-server.js';

const WAIT = { ...SOON, timeout: 20_000 };

/** Each of these servers has its own history and the same single job, like copies of one backup. */
async function serverWithJob(port: number) {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-restored-jobs-'));
  const authorize = () => ({ user: 'backend', spaces: { '*': 'all' } as const });
  const node = createServer({ app, data, port, logger: silentLogger, auth: { authorize }, resetsDevices: true });
  const { url } = await node.listen();
  const backend = await openReplica({
    app, storage: memory(), sync: [server(url, { token: 'backend' })], onReport: () => undefined,
  });
  onTestFinished(async () => {
    await backend.close({ discard: true });
    await node.close();
    rmSync(data, { recursive: true });
  });
  await backend.transact(['jobs'], { id: 'order' }, (tx) => enqueue(tx.in('jobs'), 'book'));
  return { node, backend, port: Number(new URL(url).port) };
}

test.each(['before', 'after'])('a job runs again if it ends %s its worker learns of a restore', async (when) => {
  const { node, backend, port } = await serverWithJob(0);
  const [booked, mayEnd, stop] = [gate<AbortSignal>(), gate(), new AbortController()];
  const working = work(await backend.open('jobs'), {
    book: async (_, { key, signal }) => {
      await backend.transact(['jobs'], { id: key }, (tx) => tx.in('jobs').booking.put({ id: 'hall', by: null }));
      booked.open(signal);
      await mayEnd.opened;
    },
  }, { signal: stop.signal });
  const signal = await booked.opened;
  backend.goOffline();
  await node.close();
  const restored = await serverWithJob(port);

  if (when === 'before') {
    mayEnd.open();
    await setTimeout(10);
  }
  backend.goOnline();
  if (when === 'after') {
    await expect.poll(() => signal.aborted, WAIT).toBe(true);
    mayEnd.open();
  }
  const space = await restored.backend.open('jobs');
  await expect.poll(() => space.read((tx) => tx.oxbowJob.all()), WAIT).toEqual([]);
  expect(await space.read((tx) => tx.booking.all(), { timeoutMs: 60_000 })).toEqual([{ id: 'hall', by: null }]);
  stop.abort();
  await working;
});
