/** `replica.spaces` and `reauthorize` beside the clients and nodes of versions 0.1 and 0.2. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as sdk from '@oxbow/sdk/node';
import { describe, test } from 'vitest';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { nameOf, Nodes } from '../../servers/cluster/nodes.js';
import { app } from './app.js';
import { runsProgramsOf } from './builds.js';
import { startNode } from './servers.js';

const WAIT = { timeout: 30_000, interval: 20 };
const builds = ['a0870e5', '4166b556'].filter(runsProgramsOf);

describe.concurrent.each(builds)('build %s:', (build) => {
  const client = pathToFileURL(join(import.meta.dirname, build, 'client.mjs')).href;
  // reason: the module has the SDK of that build, and the app.
  const load = async () => await import(client) as typeof sdk & { readonly app: typeof app };
  const command = join(import.meta.dirname, build, 'server.mjs');
  const appIn = (folder: string): string => {
    const file = join(folder, 'released-app.mjs');
    writeFileSync(file, `export { app as default } from '${client}';\n`);
    return file;
  };

  test('its server cannot list spaces, tells no right, and keeps the link', async ({ expect }) => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-list-'));
    const nodes = await Nodes.start({ folder, command, app: appIn(folder), count: 1, isAlone: true });
    let links = 0;
    const token = (): string => {
      links += 1;
      return 'dev:ann';
    };
    const replica = await sdk.openReplica({
      app, storage: sdk.memory(), sync: [sdk.server(nodes.urls, { token })],
    });
    try {
      await expect(replica.spaces('*', { timeoutMs: WAIT.timeout })).rejects.toMatchObject({ code: 'server-outdated' });
      const team = await replica.open('team');
      await team.read(() => 0, { timeoutMs: WAIT.timeout });
      expect([links, team.right]).toEqual([1, undefined]);
    } finally {
      await replica.close();
      await nodes.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  });

  test('its nodes are named as not answering, and go on serving', async ({ expect }) => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-nodes-'));
    const nodes = await Nodes.start({ folder, command, app: appIn(folder) });
    const replica = await sdk.openReplica({
      app, storage: sdk.memory(), sync: [sdk.server(nodes.urls, { token: 'dev:bob' })],
    });
    try {
      await nodes.signal(0, 'SIGTERM');
      nodes.spawn(0, { command: 'packages/server/bin/oxbow.js', app: await bundledApp(folder, 'booking-app') });
      await nodes.ready();
      const authorization = `Bearer ${adminTokenOf(readFileSync(nodes.secretFile, 'utf8'))}`;
      const answer = await fetch(nodes.http(0, '/cluster/reauthorize?user=ann'), { method: 'POST', headers: { authorization } });
      expect(await answer.text()).toContain(`No answer from ${nameOf(1)}, ${nameOf(2)}:`);
      await expect.poll(() => Promise.all(nodes.numbers.map((node) => nodes.isReady(node))), WAIT).toEqual([true, true, true]);
      await (await replica.open('team')).read(() => 0, { timeoutMs: WAIT.timeout });
    } finally {
      await replica.close();
      await nodes.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  });

  test('its client comes back with a fresh token after reauthorize', async ({ expect }) => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-renewal-'));
    const [old, servers] = [await load(), await startNode(folder)];
    let tokens = 0;
    const token = (): string => {
      tokens += 1;
      return 'dev:ann';
    };
    const replica = await old.openReplica({
      app: old.app, storage: old.memory(), sync: [old.server(servers.urls, { token })],
    });
    try {
      const team = await replica.open('team');
      await team.read(() => 0, { timeoutMs: WAIT.timeout });
      await servers.all[0]?.reauthorize('ann');
      await team.read(() => 0, { timeoutMs: WAIT.timeout });
      expect(tokens).toBe(2);
    } finally {
      await replica.close();
      await servers.close();
      rmSync(folder, { recursive: true, force: true });
    }
  });
});
