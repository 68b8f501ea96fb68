/** Files in rows. Each request of a device may reach another node or process. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import type { SpaceId } from '@oxbow/sdk/internal';
import { expect, it } from 'vitest';
import { bytesFrom, randomFor } from '../../../chance.js';
import { spaceKey } from '../../../../packages/server/src/files/chunk-store.js';
import { PATIENT, put, type Site } from '../site.js';

export function filesInRows(site: Site): void {
  it('takes a file at one node, gives it to a reader at each node, and to nobody else', async () => {
    const [team, other] = [site.own('photos'), site.own('other-photos')];
    const bytes = bytesFrom(randomFor('two chunks'), 2 ** 20 + 1);
    const timeoutMs = PATIENT.timeout;
    const ann = await site.device('ann', { urls: site.nodes.urls.slice(-1) });
    const photos = files(await ann.open(team));
    const id = await photos.add(new Blob([bytes]));
    await put(ann, team, 'card', id);
    await photos.stored(id);

    for (const url of site.nodes.urls) {
      const bob = await site.device('bob', { urls: [url], rights: { [team]: 'r' } });
      const blob = await files(await bob.open(team)).blob(id, { timeoutMs });
      expect(bytes.equals(Buffer.from(await blob.arrayBuffer()))).toBe(true);
    }
    const eve = await site.device('eve', { rights: { [other]: 'rw' } });
    await put(eve, other, 'card', id);
    expect(files(await eve.open(other)).state(id).server).toBe('missing');
  });

  it('backs up a file through any node, and has no chunk of a deleted space', async () => {
    const team = site.own('photos');
    const key = spaceKey(team as SpaceId);
    const chunksIn = (paths: readonly string[]): string[] =>
      paths.filter((path) => path.includes(key) && /[\\/]0$/.test(path));
    const below = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: 'utf8' });
    const kept = async (): Promise<string[]> => (site.s3 ? site.s3.server.keysIn(site.s3.place)
      : site.nodes.numbers.flatMap((node) => below(site.nodes.data(node))));
    const ann = await site.device('ann');
    const photos = files(await ann.open(team));
    const id = await photos.add(new Blob([bytesFrom(randomFor('small file'), 100)]));
    await put(ann, team, 'card', id);
    await photos.stored(id);
    await expect.poll(async () => chunksIn(await kept()), PATIENT).toHaveLength(site.way.copies);
    await site.agree();

    const backups = site.path(site.own('backups'));
    await site.must('backup', '--to', backups, '--files', join(backups, 'files'), ...site.door(site.way.nodes - 1));
    expect(chunksIn(below(backups))).toHaveLength(1);
    await site.must('space', 'delete', team, '--yes', ...site.door());
    expect((await kept()).filter((path) => path.includes(key))).toEqual([]);
  });
}
