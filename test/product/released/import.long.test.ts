/** `oxbow space import` with the files, clients and nodes of version 0.2. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type * as sdk from '@oxbow/sdk/node';
import type { SpaceId } from '@oxbow/sdk/internal';
import { expect, onTestFinished, test, vi } from 'vitest';
import { giveThrough, importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { nameOf, Nodes } from '../../servers/cluster/nodes.js';
import type { app } from './app.js';

const WAIT = { timeout: 60_000, interval: 100 };

test('a file of the released build is imported once all nodes are updated, and its client goes on in the space', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-import-'));
  const [build, file] = [join(import.meta.dirname, '4166b556'), join(folder, 'team.jsonl')];
  const client = pathToFileURL(join(build, 'client.mjs')).href;
  const released = { command: join(build, 'server.mjs'), app: join(folder, 'old.mjs') };
  const updated = { command: 'packages/server/bin/oxbow.js', app: await bundledApp(folder, 'booking-app') };
  writeFileSync(released.app, `export { app as default } from '${client}';\n`);
  const nodes = await Nodes.start({ folder, ...released, readyMs: 60_000 });
  // reason: the module has the SDK of that build, and the app.
  const old = await import(client) as typeof sdk & { readonly app: typeof app };
  const replica = await old.openReplica({
    app: old.app, storage: old.memory(), sync: [old.server(nodes.urls, { token: 'dev:ann' })], onReport: () => undefined,
  });
  onTestFinished(async () => {
    await replica.close();
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  });
  const door = (node: number) => ({ url: nodes.url(node), clusterSecretFile: nodes.secretFile });
  const oxbow = ({ command }: typeof updated, node: number, ...args: string[]) => promisify(execFile)(process.execPath, [
    command, ...args, '--url', nodes.url(node), '--cluster-secret-file', nodes.secretFile,
  ]);
  const load = (node: number) => importFile(file, { space: 'copy' as SpaceId, dates: 'dates' }, giveThrough(door(node)));
  const update = async (node: number): Promise<void> => {
    await nodes.signal(node, 'SIGTERM');
    nodes.spawn(node, updated);
    await nodes.ready();
  };

  const booking = { id: '1', room: 'a', hour: 9, title: 'Grüße', day: new Date(5), guests: new Set<string>() };
  await (await replica.open('team')).mutate.book({ ...booking, orElse: [] }).until('committed');
  await oxbow(released, await nodes.mustLeader(), 'space', 'export', 'team', '--to', file);
  await expect(load(0)).rejects.toMatchObject({ code: 'nodes-outdated' });
  await update(0);
  await update(1);
  await vi.waitFor(async () => {
    if (await nodes.mustLeader() === 2) await oxbow(updated, 0, 'cluster', 'transfer-leader', nameOf(0));
    await expect(load(0)).rejects.toThrow(`know imports: ${nameOf(2)}.`);
  }, WAIT);
  await update(2);
  await vi.waitFor(() => load(0), WAIT);

  const copy = await replica.open('copy');
  // Without a schema, nothing says that the list was a set.
  await expect.poll(() => copy.query((tx) => tx.booking.all()), WAIT).toEqual([{ ...booking, edits: 0, guests: [] }]);
  expect(await copy.mutate.retitle({ id: '1', title: 'new' }).until('committed')).toMatchObject({ kind: 'applied' });
}, 300_000);
