/** `reauthorize` reaches the clients and the nodes of the last release. */
import { readFileSync } from 'node:fs';
import type * as sdk from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { Scene, WAIT } from './accounts-scene.js';
import type { app } from './app.js';
import { releasedProgram, releasedSdk } from './builds.js';

test('in a half updated cluster, the clients of both kinds of node come back with a fresh token', async () => {
  const scene = new Scene();
  const nodes = await Nodes.start({ folder: scene.folder, ...releasedProgram(scene.folder, 'app') });
  scene.atEnd(() => nodes.stop());
  await nodes.signal(0, 'SIGTERM');
  nodes.spawn(0, { command: 'packages/server/bin/oxbow.js', app: await bundledApp(scene.folder, 'booking-app') });
  await nodes.ready();
  const released = await releasedSdk<typeof sdk & { readonly app: typeof app }>();
  const devices = await Promise.all([0, 1].map(async (node) => {
    let tokens = 0;
    const token = (): string => {
      tokens += 1;
      return 'dev:ann';
    };
    const replica = await scene.running(released.openReplica({
      app: released.app, storage: released.memory(), sync: [released.server(nodes.url(node), { token })],
    }));
    const team = await replica.open('team');
    return { tokensUsed: () => team.read(() => 0, { timeoutMs: WAIT.timeout }).then(() => tokens) };
  }));
  const before = await Promise.all(devices.map((device) => device.tokensUsed()));

  const authorization = `Bearer ${adminTokenOf(readFileSync(nodes.secretFile, 'utf8'))}`;
  const answer = await fetch(nodes.http(0, '/cluster/reauthorize?user=ann'), { method: 'POST', headers: { authorization } });

  expect(answer.status, await answer.text()).toBe(200);
  for (const [at, device] of devices.entries()) expect(await device.tokensUsed()).toBeGreaterThan(before[at] ?? Infinity);
});
