/** Files beside the clients and nodes of released builds, which know none. */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as sdk from '@oxbow/sdk/node';
import type { Effect } from '@oxbow/sdk/protocol';
import { describe, test } from 'vitest';
import { cutFile, FileClient, ticketOf } from '../../packages/server/src/drivers/testing/file-client.js';
import { RawClient } from '../../packages/server/src/drivers/testing/raw-client.js';
import { Nodes } from '../cluster/nodes.js';
import { app } from './app.js';
import { startNode } from './servers.js';

const WAIT = { timeout: 30_000, interval: 50 };
const photo = cutFile(randomBytes(100));
const builds = readdirSync(import.meta.dirname, { withFileTypes: true })
  .filter((entry) => entry.isDirectory()).map(({ name }) => name);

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
