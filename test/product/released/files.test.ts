/** A client of the last release that doesn't use files, in a space that has some. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as sdk from '@oxbow/sdk/node';
import type { Effect } from '@oxbow/sdk/internal';
import { expect, onTestFinished, test } from 'vitest';
import { cutFile, FileClient, ticketOf } from '../../../packages/server/src/drivers/testing/file-client.js';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { bytesFrom, randomFor } from '../../chance.js';
import { app } from './app.js';
import { releasedSdk } from './builds.js';
import { startNode } from './servers.js';

const WAIT = { timeout: 30_000, interval: 50 };
const photo = cutFile(bytesFrom(randomFor('photo'), 100));

async function opened(url: string): Promise<RawClient> {
  const client = await RawClient.connect({ url, app: app.name, replica: 'raw', token: 'dev:bob' });
  await client.open('team');
  return client;
}

test('a client of the last release syncs a space with files, and its commit clears a mark', async () => {
  const old = await releasedSdk<typeof sdk & { readonly app: typeof app }>();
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
    await Promise.all(replicas.map((replica) => replica.close({ discard: true })));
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
