/** After a request has failed, chunks travel in parts. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { expect, onTestFinished, test, vi } from 'vitest';
import { album } from './album-app.js';
import { bytesOf, content } from './device-world.js';

const BYTES = 200_000;
const app = { ...album, files: { bytesMax: BYTES, chunkBytes: BYTES } };

test('a file goes up in parts, and comes down through a cache that answers a part with the whole chunk', async () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-parts-'));
  const node = createServer({ app, data, port: 0, auth: { devAuth: true }, logger: silentLogger });
  const { url } = await node.listen();
  const ann = await openReplica({ app, user: 'ann', storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
  const bob = await openReplica({ app, user: 'bob', storage: memory(), sync: [server(url, { token: 'dev:bob' })] });
  onTestFinished(async () => {
    await Promise.all([ann, bob].map((one) => one.close({ discard: true })));
    await node.close();
    rmSync(data, { recursive: true, force: true, maxRetries: 5 });
    vi.restoreAllMocks();
  });
  const realFetch = fetch;
  const inParts = new Set<string | undefined>();
  vi.spyOn(globalThis, 'fetch').mockImplementation(async (input, init) => {
    const target = new URL(String(input));
    if (target.port !== new URL(url).port || !target.pathname.endsWith('/0')) return realFetch(input, init);
    if (!target.searchParams.has('part')) throw new TypeError('the link was cut');
    inParts.add(init?.method);
    if (init?.method === 'GET') target.searchParams.delete('part');
    return realFetch(target, init);
  });

  const bytes = content(BYTES);
  const team = await ann.open('team');
  const photo = await files(team).add(bytes);
  await team.mutate.put({ id: 'cover', photo }).until('decided');
  await files(team).stored(photo);
  const bobsTeam = await bob.open('team');
  await vi.waitUntil(() => bobsTeam.query((tx) => tx.page.has('cover')), { timeout: 30_000 });
  expect(await bytesOf(files(bobsTeam).blob(photo))).toEqual(bytes);
  expect([...inParts]).toEqual(['POST', 'GET']);
});
