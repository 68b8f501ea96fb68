import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { FILE_TABLE, type SpaceId } from '@oxbow/sdk/internal';
import { bytesFrom, randomFor } from '../../../../test/chance.js';
import type { Claims } from '../clients/outputs.js';
import { silentLogger } from '../drivers/process/log.js';
import { cutFile, FileClient, refusalOf, ticketOf } from '../drivers/testing/file-client.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { app as plainApp } from '../drivers/testing/test-app.js';
import { createNode, type NodeServer } from './create-server.js';
import type { ServerOptions } from './server-options.js';

const random = randomFor('files');
const CHUNK = 100;
const WAIT_MS = 20_000;
const app = { ...plainApp, files: { bytesMax: 1_000, chunkBytes: CHUNK } };
const photo = cutFile(bytesFrom(random, 250), CHUNK);
const RIGHTS: Readonly<Record<string, Claims['spaces']>> = {
  ann: { '*': 'rw' }, reader: { team: 'r' }, eve: { other: 'rw' }, guest: { '*': 'ask' },
  backend: { '*': 'all' },
};

/** A server with its clients. Most of a test is waiting for the disk, so they run at once. */
class Site {
  readonly data = mkdtempSync(join(tmpdir(), 'oxbow-files-'));
  url = '';
  server: NodeServer | undefined;
  readonly #clients: RawClient[] = [];

  async serve(options: Partial<ServerOptions> = {}): Promise<void> {
    await this.server?.close();
    this.server = createNode({
      app, data: this.data, port: 0, logger: silentLogger, ...options,
      auth: { authorize: (user = '') => ({ user, spaces: RIGHTS[user] ?? {} }) },
    });
    ({ url: this.url } = await this.server.listen());
  }

  async member(user: string, space = 'team'): Promise<{ client: RawClient; files: FileClient }> {
    const { url } = this;
    const client = await RawClient.connect({ url, replica: `r${this.#clients.length}`, token: user });
    this.#clients.push(client);
    await client.open(space);
    return { client, files: new FileClient(url, await ticketOf(client, space)) };
  }

  onDisk(): string[] {
    return readdirSync(join(this.data, 'files'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name)).sort();
  }

  async close(): Promise<void> {
    for (const client of this.#clients) client.close();
    await this.server?.close();
    rmSync(this.data, { recursive: true, force: true });
  }
}

function test(name: string, run: (site: Site) => Promise<void>): void {
  it.concurrent(name, async ({ onTestFinished }) => {
    const site = new Site();
    onTestFinished(() => site.close());
    await run(site);
  });
}

const statesSeenBy = ({ received }: RawClient): unknown[] => received
  .flatMap((message) => (message.kind === 'commits' ? message.entries : []))
  .flatMap(({ effects }) => effects.filter(({ table }) => table === FILE_TABLE))
  .map(({ row }) => row?.['state']);

test('an upload goes on after a restart, with the same ticket, and others see it come', async (site) => {
  await site.serve();
  const { files: before } = await site.member('ann');
  expect(await before.postList(photo)).toEqual({ state: 'coming', missing: [0, 1, 2] });
  expect((await before.post(photo.id, 1, photo.chunks[1])).status).toBe(204);
  await site.serve();
  const ann = new FileClient(site.url, before.ticket);
  expect(await ann.postList(photo)).toEqual({ state: 'coming', missing: [0, 2] });
  const reader = await site.member('reader');
  await expect(reader.files.postList(photo)).rejects.toThrow('403 forbidden');
  await expect(reader.files.download(photo.id)).rejects.toThrow('404 file-missing');
  await ann.upload(photo);
  expect(await reader.files.download(photo.id)).toEqual(photo.bytes);
  expect(await reader.files.download(photo.id, 'list')).toEqual(photo.list);
  expect(await reader.files.download(photo.id, 2)).toEqual(photo.chunks[2]);
  await vi.waitFor(() => expect(statesSeenBy(reader.client)).toEqual(['coming', 'stored']), WAIT_MS);
});

test('an empty file, and one with chunks of the real size, come back as they were', async (site) => {
  await site.serve({ app: { ...app, files: {} } });
  const { files } = await site.member('ann');
  for (const file of [cutFile(Buffer.alloc(0)), cutFile(bytesFrom(random, 2 * 2 ** 20 + 1))]) {
    await files.upload(file);
    expect((await files.download(file.id)).equals(file.bytes)).toBe(true);
  }
});

test('a user without the right to the space gets no byte, also with the id of the file', async (site) => {
  await site.serve();
  const ann = await site.member('ann');
  await ann.files.upload(photo);
  const eve = await site.member('eve', 'other');
  eve.client.ask('team');
  await expect(ticketOf(eve.client, 'team')).rejects.toThrow('space-not-open');
  for (const piece of [undefined, 'list', 0] as const) {
    await expect(eve.files.download(photo.id, piece)).rejects.toThrow('404 file-missing');
  }
  // Knowing the list does not give her the chunks, or show that another space has them.
  expect(await eve.files.postList(photo)).toEqual({ state: 'coming', missing: [0, 1, 2] });
  await expect(eve.files.download(photo.id, 0)).rejects.toThrow('404 file-missing');
  const { ticket } = eve.files;
  for (const grant of [ticket.grant.replace('other', 'team'), ann.files.ticket.grant]) {
    const changed = new FileClient(site.url, { ...ticket, grant });
    await expect(changed.download(photo.id)).rejects.toThrow('401 ticket-invalid');
  }
});

test("a ticket has the right that the app's access gives", async (site) => {
  const access = {
    tables: ['item'],
    from: (space: string) => space,
    right: (tx: unknown, user: string) =>
      (tx as { item: { get(id: string): { text: 'r' } | undefined } }).item.get(user)?.text,
  };
  await site.serve({ app: { ...app, access } });
  const backend = await site.member('backend');
  await backend.client.commit('team', 'put', { id: 'guest', text: 'r' });
  const guest = await site.member('guest');
  expect(guest.files.ticket.right).toBe('r');
  await backend.client.commit('team', 'put', { id: 'guest', text: 'rw' });
  expect((await ticketOf(guest.client, 'team')).right).toBe('rw');
  await backend.client.commit('team', 'put', { id: 'guest' });
  await expect(ticketOf(guest.client, 'team')).rejects.toThrow('space-not-open');
});

test('a wrong hash, a file that is too large and a used quota are refused, and nothing is stored', async (site) => {
  await site.serve({ limits: { spaceFileBytesMax: 300, spaceFilesMax: 2 } });
  const { files } = await site.member('ann');
  const { id, list, chunks: [first, second] } = photo;
  expect(await refusalOf(files.post(id, 0, first))).toBe('404 file-missing');
  expect(await refusalOf(files.post(id, 'list', bytesFrom(random, list.length)))).toBe('422 file-hash-wrong');
  await files.postList(photo);
  for (const bytes of [second, first?.subarray(1), bytesFrom(random, CHUNK + 1)]) {
    expect(await refusalOf(files.post(id, 0, bytes))).toBe('422 file-hash-wrong');
  }
  expect(await refusalOf(files.post(id, 3, first))).toBe('400 bad-request');
  const ofSize = (size: number): Promise<unknown> => files.postList(cutFile(bytesFrom(random, size), CHUNK));
  await expect(ofSize(1_001)).rejects.toThrow('413 file-too-large');
  await expect(ofSize(51)).rejects.toThrow('507 files-quota-used');
  expect(site.onDisk()).toEqual([expect.stringMatching(/list$/)]);
  await ofSize(1);
  await expect(ofSize(1)).rejects.toThrow('507 files-quota-used');
});

test('a client that posts a whole chunk with an ended ticket learns why it is refused', async (site) => {
  await site.serve({ app: { ...app, files: {} }, limits: { fileTicketMs: 1 } });
  const { files } = await site.member('ann');
  const file = cutFile(bytesFrom(random, 2 ** 20));
  await vi.waitFor(async () =>
    expect(await refusalOf(files.post(file.id, 0, file.bytes))).toBe('401 ticket-ended'), WAIT_MS);
});

test('an app without files gets no ticket and no route', async (site) => {
  await site.serve({ app: plainApp });
  await expect(site.member('ann')).rejects.toThrow('files-off');
  const files = new FileClient(site.url, { grant: '', key: '', right: 'rw', lastsMs: 0 });
  await expect(files.postList(photo)).rejects.toThrow('501 files-off');
  expect(readdirSync(site.data).filter((name) => name.startsWith('files'))).toEqual([]);
});

test('a damaged chunk is not served, and the file is coming until a device has sent it again', async (site) => {
  await site.serve();
  const { client, files } = await site.member('ann');
  await files.upload(photo);
  const [, second = ''] = site.onDisk();
  writeFileSync(second, readFileSync(second).reverse());
  await expect(files.download(photo.id)).rejects.toThrow('terminated');
  await vi.waitFor(async () =>
    expect(await files.postList(photo)).toEqual({ state: 'coming', missing: [1] }), WAIT_MS);
  await files.upload(photo);
  expect(await files.download(photo.id)).toEqual(photo.bytes);
  await vi.waitFor(() =>
    expect(statesSeenBy(client)).toEqual(['coming', 'stored', 'coming', 'stored']), WAIT_MS);
});

test('a file that no row names goes from the disk after the grace time, and a named one stays', async (site) => {
  await site.serve();
  const { client, files } = await site.member('ann');
  await client.commit('team', 'put', { id: '1', text: `See ![it](${photo.id}).` });
  await files.upload(photo);
  const named = site.onDisk();
  const other = cutFile(bytesFrom(random, 10), CHUNK);
  await files.upload(other);
  await site.serve({ limits: { fileSearchMs: 50, fileGraceMs: 100 } });
  await vi.waitFor(() => expect(site.onDisk()).toEqual(named), WAIT_MS);
  expect(await new FileClient(site.url, files.ticket).download(photo.id)).toEqual(photo.bytes);
});

test('deleting a space deletes its files, and an older ticket cannot bring them back', async (site) => {
  await site.serve();
  const [team, other] = [await site.member('ann'), await site.member('ann', 'other')];
  await other.files.upload(photo);
  const ofOther = site.onDisk();
  await team.files.upload(photo);
  await new Promise((done) => site.server?.command({ kind: 'delete-space', name: 'team' as SpaceId }, done));
  await vi.waitFor(() => expect(readdirSync(join(site.data, 'files'))).toHaveLength(1), WAIT_MS);
  expect(site.onDisk()).toEqual(ofOther);
  await expect(team.files.upload(photo)).rejects.toThrow('401 ticket-ended');
  await (await site.member('ann')).files.upload(photo);
});
