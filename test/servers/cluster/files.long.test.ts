/** Files on nodes that are real processes: damage, repair, and nodes that leave. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test, vi } from 'vitest';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import type { Finding } from '../../../packages/server/src/admin/finding.js';
import { oxbow } from '../../../packages/server/src/cli/files/testing/files-site.js';
import {
  cutFile, FileClient, ticketOf, type CutFile,
} from '../../../packages/server/src/drivers/testing/file-client.js';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { bytesFrom, randomFor } from '../../chance.js';
import { Nodes } from './nodes.js';
import { Served } from './served.js';

const random = randomFor('files');
const WAIT = { timeout: 60_000, interval: 200 };
const [A, B, C] = [0, 1, 2];

async function appWithFiles(folder: string): Promise<string> {
  const outfile = join(folder, 'files-app.mjs');
  const contents = "import { app } from './list-app.ts';\nexport default { ...app, files: {} };\n";
  await build({
    stdin: { contents, resolveDir: import.meta.dirname, loader: 'ts' }, outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return outfile;
}

/** Tries again while the server starts, or its groups move. */
const filesAt = (url: string, space: string): Promise<FileClient> => vi.waitFor(async () => {
  const client = await RawClient.connect({ url, replica: 'ann', token: 'dev:ann', app: 'lists' });
  try {
    await client.open(space);
    return new FileClient(url, await ticketOf(client, space));
  } finally {
    client.close();
  }
}, WAIT);

const upload = (files: FileClient, file: CutFile): Promise<void> =>
  vi.waitFor(() => files.upload(file), WAIT);

/** The ids that the pieces in a data directory would have as files, by their paths. */
function piecesIn(data: string): Record<string, string> {
  const root = join(data, 'files');
  const entries = existsSync(root) ? readdirSync(root, { recursive: true, withFileTypes: true }) : [];
  return Object.fromEntries(entries
    .filter((entry) => entry.isFile() && /^(list|\d+)$/.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))
    .map((path) => [relative(root, path), cutFile(readFileSync(path)).id]));
}

test('files are read right and their copies come back, after a wiped folder and a flipped bit', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-copies-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const nodes = await Nodes.start({ folder, app: await appWithFiles(folder) });
  onTestFinished(() => nodes.stop());
  const findings = async (): Promise<string[]> => {
    const authorization = `Bearer ${adminTokenOf(readFileSync(nodes.secretFile, 'utf8'))}`;
    const answer = await fetch(nodes.http(A, '/cluster/doctor'), { headers: { authorization } });
    const told = await answer.json() as { findings: Finding[] };
    return told.findings.map(({ code }) => code).filter((code) => code.startsWith('file'));
  };
  const lost = async (): Promise<number> => {
    const texts = await Promise.all(nodes.numbers.map(async (node) => (await fetch(nodes.http(node, '/metrics'))).text()));
    return texts.reduce((sum, text) => sum + Number(/^oxbow_files_lost (\d+)$/m.exec(text)?.[1]), 0);
  };
  await expect.poll(async () => (await nodes.status(A))?.voters, WAIT).toBe(3);
  const { ticket } = await filesAt(nodes.url(await nodes.mustLeader()), 'team');
  const at = (node: number): FileClient => new FileClient(nodes.url(node), ticket);
  const video = cutFile(bytesFrom(random, 2.5 * 2 ** 20));
  const files = [video, cutFile(bytesFrom(random, 1_000)), cutFile(bytesFrom(random, 2_000))];
  for (const [node, file] of files.entries()) await upload(at(node), file);
  await expect.poll(() => nodes.numbers.map((node) => Object.keys(piecesIn(nodes.data(node))).length), WAIT)
    .toEqual([8, 8, 8]);
  const whole = piecesIn(nodes.data(C));
  const areAllWhole = (): Promise<void> =>
    expect.poll(() => nodes.numbers.map((node) => piecesIn(nodes.data(node))), WAIT).toEqual([whole, whole, whole]);
  const chunkAt = (node: number): string =>
    join(nodes.data(node), 'files', Object.keys(whole).find((path) => path.endsWith('/1')) ?? '');

  rmSync(join(nodes.data(A), 'files'), { recursive: true });
  const chunk = readFileSync(chunkAt(B));
  writeFileSync(chunkAt(B), chunk.map((byte, index) => (index === 1_234 ? byte ^ 1 : byte)));
  // Only the video is read at A. That is enough for it to notice that the others are gone, too.
  expect((await at(A).download(video.id)).equals(video.bytes)).toBe(true);
  for (const node of [B, C]) {
    for (const { id, bytes } of files) expect((await at(node).download(id)).equals(bytes)).toBe(true);
  }
  await areAllWhole();
  for (const { id, bytes } of files) expect((await at(A).download(id)).equals(bytes)).toBe(true);
  expect(nodes.logs[B]).toContain('chunk-damaged');
  await expect.poll(findings, WAIT).toEqual(['files']);

  for (const node of nodes.numbers) rmSync(chunkAt(node));
  await expect(at(B).download(video.id, 1)).rejects.toThrow('404 file-missing');
  await expect.poll(findings, WAIT).toEqual(['file-lost']);
  expect(await lost()).toBe(1);

  // As the doctor advises: the chunk comes from a backup, and that node is restarted.
  await nodes.signal(C, 'SIGTERM');
  writeFileSync(chunkAt(C), chunk);
  nodes.spawn(C);
  await areAllWhole();
  await expect.poll(findings, WAIT).toEqual(['files']);
  expect(await at(A).postList(video)).toEqual({ state: 'stored', missing: [] });

  // Now C dies with the only copy of that chunk.
  await nodes.signal(C, 'SIGKILL');
  for (const node of [A, B]) rmSync(chunkAt(node));
  await nodes.signal(A, 'SIGTERM');
  nodes.spawn(A);
  const remove = (...flags: string[]) =>
    oxbow('cluster', 'remove', 'c', '--url', nodes.http(A, ''), '--cluster-secret-file', nodes.secretFile, ...flags);
  await expect.poll(findings, WAIT).toContain('files-missing');
  await expect.poll(async () => (await remove()).out, WAIT).toContain('1 file on no running node');
  await expect.poll(() => remove('--force'), WAIT).toMatchObject({ code: 0 });
}, 240_000);

test('files follow their spaces to a second process, and come back before its folder is deleted', async () => {
  const served = await Served.prepare(appWithFiles);
  onTestFinished(() => served.end());
  const second = join(served.data, 'processes', '2');
  const count = (data: string): number => Object.keys(piecesIn(data)).length;
  const spaces = Array.from({ length: 8 }, (_, at) => ({ space: `team-${at}`, file: cutFile(bytesFrom(random, 1_000)) }));
  const readAll = async (): Promise<void> => {
    for (const { space, file } of spaces) {
      const files = await filesAt(served.url, space);
      expect(await vi.waitFor(() => files.download(file.id), WAIT)).toEqual(file.bytes);
    }
  };
  served.start();
  for (const { space, file } of spaces) await upload(await filesAt(served.url, space), file);
  const whole = piecesIn(served.data);
  await served.stop();

  served.start('--processes', '2');
  await vi.waitFor(() => {
    expect(count(second)).toBeGreaterThan(0);
    expect(count(served.data) + count(second)).toBe(2 * spaces.length);
  }, WAIT);
  await readAll();
  await served.stop();

  // A plain file in the place of a space's folder keeps the first process from taking its files.
  const obstacle = join(served.data, 'files', readdirSync(join(second, 'files'))[0] ?? '');
  writeFileSync(obstacle, '');
  served.start('--processes', '1', '--log-level', 'debug');
  await served.until('files hold up the removal', () => JSON.stringify(served.log).includes('is handing over 1 file'));
  await served.stop();
  rmSync(obstacle);
  served.start('--processes', '1');
  await served.until('the second process has left', () => !existsSync(second));
  expect(piecesIn(served.data)).toEqual(whole);
  await readAll();
  expect(served.log.filter(({ event }) => event === 'file-lost')).toEqual([]);
}, 240_000);
