/** "Roll it out" of docs/build/upgrades.md, with an app whose new version migrates its rows. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { bundledVersion } from '../cluster/bundled-app.js';
import { nameOf, Nodes } from '../cluster/nodes.js';
import { apps } from '../../product/e2e/upgrade-app.js';
import { PATIENT } from '../ways/site.js';

const SPACES = ['a', 'b', 'c', 'd', 'e', 'f'];

async function scene(isOnDatabase: boolean) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-rollout-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'new'));
  const [old, next] = [await bundledVersion(folder, 1), await bundledVersion(join(folder, 'new'), 2)];
  const database = isOnDatabase ? await SharedPostgres.join() : undefined;
  onTestFinished(() => database?.close());
  writeFileSync(join(folder, 'token'), 't'.repeat(32));
  const flags = ['--admin-token-file', join(folder, 'token')];
  const nodes = await Nodes.start({ folder, app: old, engine: database?.url, count: database ? 2 : 3, flags });
  onTestFinished(() => nodes.stop());
  const replica = await openReplica({
    app: apps[1], storage: memory(), sync: [server(nodes.urls, { token: 'dev:ann' })], onReport: () => undefined,
  });
  onTestFinished(() => replica.close({ discard: true }));
  const spaces = await Promise.all(SPACES.map((name) => replica.open(name)));
  let count = 0;
  return {
    nodes, old, next, spaces,
    oxbow: (node: number, ...args: string[]) => promisify(execFile)(
      process.execPath, ['packages/server/bin/oxbow.js', 'cluster', ...args, '--url', nodes.http(node, ''), ...flags],
    ).then(({ stdout }) => stdout, (error: { stdout: string; stderr: string }) => error.stdout + error.stderr),
    /** Writes to each space. Returns how often their rows have been migrated. */
    async write() {
      const id = `task-${++count}`;
      await Promise.all(spaces.map(({ mutate }) => mutate.add({ id, title: '' }).until('decided')));
      return [...new Set(spaces.flatMap((space) => space.query((tx) => tx.task.all().map(({ migrations = 0 }) => migrations))))];
    },
    async restart(node: number, app: string, ...more: string[]) {
      await nodes.signal(node, 'SIGTERM');
      nodes.spawn(node, { app, flags: [...flags, ...more] });
      await nodes.ready();
    },
  };
}

test('on a database, a new app is tried on one node and taken back, and migrates when the last old node stops', async () => {
  const { nodes, old, next, oxbow, write, restart } = await scene(true);
  expect(await write()).toEqual([0]);
  await restart(1, next);
  await expect.poll(() => oxbow(0, 'doctor'), PATIENT).toMatch(/different versions of the app: a 1, b 2/);
  expect(await (await fetch(nodes.http(1, '/metrics'))).text()).toMatch(/^oxbow_app_version\S* 2$/m);
  expect(await write()).toEqual([0]);
  await restart(1, old);
  expect(await write()).toEqual([0]);
  await restart(1, next);
  await restart(0, next);
  await expect.poll(write, PATIENT).toEqual([1]);
});

test('a leader with a new app migrates nothing while older nodes run, unless the operator says so', async () => {
  const { nodes, old, next, spaces, oxbow, write, restart } = await scene(false);
  const lead = (node: number) => expect.poll(async () => {
    await oxbow(node, 'transfer-leader', nameOf(node));
    return nodes.leader();
  }, PATIENT).toBe(node);
  expect(await write()).toEqual([0]);
  await restart(1, next);
  await lead(1);
  spaces[0]?.mutate.add({ id: 'waits', title: '' });
  await expect.poll(() => spaces[0]?.health.stalled?.code, PATIENT).toBe('migration-waits');
  await restart(1, old);
  expect(await write()).toEqual([0]);
  await restart(1, next, '--migrate-at-once');
  await lead(1);
  await expect.poll(write, PATIENT).toEqual([1]);
});
