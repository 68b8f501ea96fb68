import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { FILE_TABLE } from '@oxbow/sdk/model';
import type { SpaceId } from '@oxbow/sdk/protocol';
import type { Claims } from '../clients/outputs.js';
import { silentLogger } from '../drivers/process/log.js';
import { cutFile, FileClient, refusalOf, ticketOf } from '../drivers/testing/file-client.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { app as plainApp } from '../drivers/testing/test-app.js';
import { createNode, type NodeServer } from './create-server.js';
import type { ServerOptions } from './server-options.js';

const CHUNK = 100;
const app = { ...plainApp, files: { bytesMax: 1_000, chunkBytes: CHUNK } };
const photo = cutFile(randomBytes(250), CHUNK);
const RIGHTS: Readonly<Record<string, Claims['spaces']>> = {
  ann: { '*': 'rw' }, reader: { team: 'r' }, eve: { other: 'rw' }, guest: { '*': 'ask' },
};

let data = '';
let server: NodeServer;
let url = '';
let clients: RawClient[] = [];
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-files-'));
});
afterEach(async () => {
  for (const client of clients) client.close();
  clients = [];
  await server.close();
  rmSync(data, { recursive: true, force: true });
});

async function serve(options: Partial<ServerOptions> = {}): Promise<void> {
  server = createNode({
    app, data, port: 0, logger: silentLogger, ...options,
    auth: { authorize: (user = '') => ({ user, spaces: RIGHTS[user] ?? {} }) },
  });
  ({ url } = await server.listen());
}

async function link(user: string): Promise<RawClient> {
  const client = await RawClient.connect({ url, replica: `r${clients.length}`, token: user });
  clients.push(client);
  return client;
}

async function member(user: string, space = 'team'): Promise<{ client: RawClient; files: FileClient }> {
  const client = await link(user);
  await client.open(space);
  return { client, files: new FileClient(url, await ticketOf(client, space)) };
}

const onDisk = (): string[] => readdirSync(join(data, 'files'), { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name)).sort();

const statesSeenBy = ({ received }: RawClient): unknown[] => received
  .flatMap((message) => (message.kind === 'commits' ? message.entries : []))
  .flatMap(({ effects }) => effects.filter(({ table }) => table === FILE_TABLE))
  .map(({ row }) => row?.['state']);

test('an upload goes on after a restart, with the same ticket, and others see it come', async () => {
  await serve();
  const { files: before } = await member('ann');
  expect(await before.postList(photo)).toEqual({ state: 'coming', missing: [0, 1, 2] });
  expect((await before.post(photo.id, 1, photo.chunks[1])).status).toBe(204);
  await server.close();
  await serve();
  const ann = new FileClient(url, before.ticket);
  expect(await ann.postList(photo)).toEqual({ state: 'coming', missing: [0, 2] });
  const reader = await member('reader');
  await expect(reader.files.postList(photo)).rejects.toThrow('403 forbidden');
  await expect(reader.files.download(photo.id)).rejects.toThrow('404 file-missing');
  await ann.upload(photo);
  expect(await reader.files.download(photo.id)).toEqual(photo.bytes);
  expect(await reader.files.download(photo.id, 'list')).toEqual(photo.list);
  expect(await reader.files.download(photo.id, 2)).toEqual(photo.chunks[2]);
  await vi.waitFor(() => expect(statesSeenBy(reader.client)).toEqual(['coming', 'stored']));
});

test('an empty file, and one with chunks of the real size, come back as they were', async () => {
  await serve({ app: { ...app, files: {} } });
  const { files } = await member('ann');
  for (const file of [cutFile(Buffer.alloc(0)), cutFile(randomBytes(2 * 2 ** 20 + 1))]) {
    await files.upload(file);
    expect((await files.download(file.id)).equals(file.bytes)).toBe(true);
  }
});

test('a user without the right to the space gets no byte, also with the id of the file', async () => {
  await serve();
  const ann = await member('ann');
  await ann.files.upload(photo);
  const eve = await member('eve', 'other');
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
    const changed = new FileClient(url, { ...ticket, grant });
    await expect(changed.download(photo.id)).rejects.toThrow('401 ticket-invalid');
  }
});

test("a ticket has the right that the app's access gives", async () => {
  const access = {
    from: (space: string) => space,
    right: (tx: unknown, user: string) =>
      (tx as { item: { get(id: string): { text: 'r' } | undefined } }).item.get(user)?.text,
  };
  await serve({ app: { ...app, access } });
  const ann = await member('ann');
  await ann.client.commit('team', 'put', { id: 'guest', text: 'r' });
  const guest = await member('guest');
  expect(guest.files.ticket.right).toBe('r');
  await ann.client.commit('team', 'put', { id: 'guest', text: 'rw' });
  expect((await ticketOf(guest.client, 'team')).right).toBe('rw');
  await ann.client.commit('team', 'put', { id: 'guest' });
  await expect(ticketOf(guest.client, 'team')).rejects.toThrow('space-not-open');
});

test('a wrong hash, a file that is too large and a used quota are refused, and nothing is stored', async () => {
  await serve({ limits: { spaceFileBytesMax: 300, spaceFilesMax: 2 } });
  const { files } = await member('ann');
  const { id, list, chunks: [first, second] } = photo;
  expect(await refusalOf(files.post(id, 0, first))).toBe('404 file-missing');
  expect(await refusalOf(files.post(id, 'list', randomBytes(list.length)))).toBe('422 file-hash-wrong');
  await files.postList(photo);
  for (const bytes of [second, first?.subarray(1), randomBytes(CHUNK + 1)]) {
    expect(await refusalOf(files.post(id, 0, bytes))).toBe('422 file-hash-wrong');
  }
  expect(await refusalOf(files.post(id, 3, first))).toBe('400 bad-request');
  const ofSize = (size: number): Promise<unknown> => files.postList(cutFile(randomBytes(size), CHUNK));
  await expect(ofSize(1_001)).rejects.toThrow('413 file-too-large');
  await expect(ofSize(51)).rejects.toThrow('507 files-quota-used');
  expect(onDisk()).toEqual([expect.stringMatching(/list$/)]);
  await ofSize(1);
  await expect(ofSize(1)).rejects.toThrow('507 files-quota-used');
});

test('a client that posts a whole chunk with an ended ticket learns why it is refused', async () => {
  await serve({ app: { ...app, files: {} }, limits: { fileTicketMs: 1 } });
  const { files } = await member('ann');
  const file = cutFile(randomBytes(2 ** 20));
  await vi.waitFor(async () =>
    expect(await refusalOf(files.post(file.id, 0, file.bytes))).toBe('401 ticket-ended'));
});

test('an app without files gets no ticket and no route', async () => {
  await serve({ app: plainApp });
  await expect(member('ann')).rejects.toThrow('files-off');
  const files = new FileClient(url, { grant: '', key: '', right: 'rw', lastsMs: 0 });
  await expect(files.postList(photo)).rejects.toThrow('501 files-off');
  expect(readdirSync(data).filter((name) => name.startsWith('files'))).toEqual([]);
});

test('a damaged chunk is not served, and the file is coming until a device has sent it again', async () => {
  await serve();
  const { client, files } = await member('ann');
  await files.upload(photo);
  const [, second = ''] = onDisk();
  writeFileSync(second, readFileSync(second).reverse());
  await expect(files.download(photo.id)).rejects.toThrow('terminated');
  await vi.waitFor(async () =>
    expect(await files.postList(photo)).toEqual({ state: 'coming', missing: [1] }));
  await files.upload(photo);
  expect(await files.download(photo.id)).toEqual(photo.bytes);
  await vi.waitFor(() =>
    expect(statesSeenBy(client)).toEqual(['coming', 'stored', 'coming', 'stored']));
});

test('a file that no row names goes from the disk after the grace time, and a named one stays', async () => {
  await serve({ limits: { fileSearchMs: 50, fileGraceMs: 100 } });
  const { client, files } = await member('ann');
  await client.commit('team', 'put', { id: '1', text: `See ![it](${photo.id}).` });
  await files.upload(photo);
  const named = onDisk();
  const other = cutFile(randomBytes(10), CHUNK);
  await files.postList(other);
  await vi.waitFor(() => expect(onDisk()).toEqual(named), 5_000);
  expect(await files.download(photo.id)).toEqual(photo.bytes);
});

test('deleting a space deletes its files, and an older ticket cannot bring them back', async () => {
  await serve();
  const [team, other] = [await member('ann'), await member('ann', 'other')];
  await other.files.upload(photo);
  const ofOther = onDisk();
  await team.files.upload(photo);
  await new Promise((done) => server.order({ kind: 'delete-space', name: 'team' as SpaceId }, done));
  await vi.waitFor(() => expect(readdirSync(join(data, 'files'))).toHaveLength(1), 5_000);
  expect(onDisk()).toEqual(ofOther);
  await expect(team.files.upload(photo)).rejects.toThrow('401 ticket-ended');
  await (await member('ann')).files.upload(photo);
});
