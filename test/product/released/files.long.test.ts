/** Files beside the clients and nodes of versions 0.1 and 0.2, which know none. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type * as sdk from '@oxbow/sdk/node';
import type { Effect } from '@oxbow/sdk/internal';
import { describe, test, vi } from 'vitest';
import { cutFile, FileClient, ticketOf } from '../../../packages/server/src/drivers/testing/file-client.js';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { bytesFrom, randomFor } from '../../chance.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { nameOf, Nodes } from '../../servers/cluster/nodes.js';
import { app } from './app.js';
import { runsProgramsOf } from './builds.js';
import { testWithProgramOf } from './old-programs.js';
import { startNode } from './servers.js';

const WAIT = { timeout: 30_000, interval: 50 };
const photo = cutFile(bytesFrom(randomFor('photo'), 100));
const builds = ['a0870e5', '4166b556'].filter(runsProgramsOf);

async function opened(url: string): Promise<RawClient> {
  const client = await RawClient.connect({ url, app: app.name, replica: 'raw', token: 'dev:bob' });
  await client.open('team');
  return client;
}

describe.concurrent.each(builds)('build %s:', (build) => {
  const client = pathToFileURL(join(import.meta.dirname, build, 'client.mjs')).href;

  test('its client syncs a space with files, and its commit clears a mark', async ({ expect, onTestFinished }) => {
    // reason: the module has the SDK of that build, and the app.
    const old = await import(client) as typeof sdk & { readonly app: typeof app };
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-files-'));
    const servers = await startNode(folder, { fileSearchMs: 100, keptEntriesMax: 32 }, undefined, { app: { ...app, files: {} } });
    const [url = ''] = servers.urls;
    const reports: unknown[] = [];
    const replicas: sdk.Replica<typeof app>[] = [];
    const openTeam = async (): Promise<sdk.Space<typeof app>> => {
      const replica = await old.openReplica({
        app: old.app, storage: old.memory(), sync: [old.server(url, { token: 'dev:ann' })],
        onReport: (report) => void reports.push(report),
      });
      replicas.push(replica);
      return replica.open('team');
    };
    const bob = await opened(url);
    onTestFinished(async () => {
      bob.close();
      await Promise.all(replicas.map((replica) => replica.close()));
      await servers.close();
      rmSync(folder, { recursive: true, force: true });
    });
    const team = await openTeam();
    const effects = (): Effect[][] => bob.received
      .flatMap((message) => (message.kind === 'commits' ? message.entries : []))
      .map((entry) => entry.effects.filter(({ table }) => table !== '.outcome'))
      .filter(({ length }) => length > 0);
    await new FileClient(url, await ticketOf(bob, 'team')).upload(photo);
    await expect.poll(() => effects().at(-1), WAIT)
      .toMatchObject([{ row: { state: 'stored', unnamedAt: expect.any(Number) as number } }]);

    const booking = { id: '1', room: 'a', hour: 9, title: photo.id, day: new Date(0), guests: new Set<string>() };
    const receipt = team.mutate.book({ ...booking, orElse: [] });
    expect(await receipt.until('committed')).toMatchObject({ kind: 'applied' });
    await expect.poll(() => effects().at(-1)?.map(({ table }) => table), WAIT).toEqual(['booking', '.file']);

    // After so many commits, the next replica gets all rows instead.
    await Promise.all(Array.from({ length: 40 }, () =>
      team.mutate.retitle({ id: '1', title: photo.id }).until('committed')));
    const late = await openTeam();
    await expect.poll(() => late.query((tx) => tx.booking.get('1')?.title), WAIT).toBe(photo.id);
    await receipt.undo();
    await expect.poll(() => late.query((tx) => tx.booking.all()), WAIT).toEqual([]);
    expect(reports).toEqual([]);
  });

  test('its server gives no ticket, and keeps the link', async ({ expect, onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-tickets-'));
    const file = join(folder, 'released-app.mjs');
    writeFileSync(file, `export { app as default } from '${client}';\n`);
    const command = join(import.meta.dirname, build, 'server.mjs');
    const nodes = await Nodes.start({ folder, command, app: file, count: 1, isAlone: true });
    onTestFinished(async () => {
      await nodes.stop();
      rmSync(folder, { recursive: true, force: true });
    });
    const bob = await opened(nodes.url(0));
    await expect(ticketOf(bob, 'team')).rejects.toThrow(/^(no ticket|history-off)$/);
    await bob.open('other');
    bob.close();
  });
});

testWithProgramOf('4166b556', 'a cluster with one released node takes no file until it is updated, and keeps files when it goes back', async ({ expect, onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-mixed-'));
  const build = join(import.meta.dirname, '4166b556');
  const old = { command: join(build, 'server.mjs'), app: join(folder, 'old.mjs') };
  const updated = { command: 'packages/server/bin/oxbow.js', app: join(folder, 'new.mjs') };
  const urlOf = (path: string): string => pathToFileURL(path).href;
  writeFileSync(old.app, `export { app as default } from '${urlOf(join(build, 'client.mjs'))}';\n`);
  const plain = urlOf(await bundledApp(folder, 'booking-app'));
  writeFileSync(updated.app, `import app from '${plain}';\nexport default { ...app, files: {} };\n`);
  const nodes = await Nodes.start({ folder, ...old, readyMs: 60_000 });
  onTestFinished(async () => {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  });
  const restart = async (node: number, program: typeof old): Promise<void> => {
    await nodes.signal(node, 'SIGTERM');
    nodes.spawn(node, program);
    await nodes.ready();
  };
  const soon = <T>(call: () => Promise<T>): Promise<T> => vi.waitFor(call, WAIT);
  const lead = (node: number): Promise<void> => soon(async () => {
    if (await nodes.mustLeader() === node) return;
    await promisify(execFile)(process.execPath, [
      updated.command, 'cluster', 'transfer-leader', nameOf(node),
      '--url', nodes.url(0), '--cluster-secret-file', nodes.secretFile,
    ]);
    expect(await nodes.leader()).toBe(node);
  });

  await restart(0, updated);
  await restart(1, updated);
  await lead(0);
  const bob = await soon(() => opened(nodes.url(0)));
  const client = new FileClient(nodes.url(1), await ticketOf(bob, 'team'));
  bob.close();
  await expect(client.upload(photo)).rejects.toThrow('503 nodes-outdated');
  await restart(2, updated);
  await soon(() => client.upload(photo));

  await restart(2, old);
  const second = cutFile(bytesFrom(randomFor('second'), 100));
  await soon(() => client.upload(second));
  await lead(2);
  await expect(client.download(photo.id)).rejects.toThrow(/^503 /);
  await lead(0);
  expect(await soon(() => client.download(second.id))).toEqual(second.bytes);

  await restart(2, updated);
  const chunksAt = (node: number): string[] =>
    readdirSync(join(nodes.data(node), 'files'), { recursive: true, encoding: 'utf8' })
      .filter((path) => basename(path) === '0');
  await expect.poll(() => chunksAt(2), WAIT).toHaveLength(2);
  expect(nodes.numbers.filter((node) => !nodes.isRunning(node))).toEqual([]);
  expect(nodes.logs.join('')).not.toMatch(/file-lost|internal-error/);
});
