/** Files in rows. Each request of a device may reach another node or process. */
import { randomBytes } from 'node:crypto';
import { files } from '@oxbow/sdk/files';
import { expect, it } from 'vitest';
import { PATIENT, put, type Site } from '../site.js';

export function filesInRows(site: Site): void {
  it('takes a file at one node, gives it to a reader at each node, and to nobody else', async () => {
    const [team, other] = [site.own('photos'), site.own('other-photos')];
    const bytes = randomBytes(2 ** 20 + 1);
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
}
