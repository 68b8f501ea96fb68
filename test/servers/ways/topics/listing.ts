/** `replica.spaces`. In the cards app, a card of a site has a user as id and the right as title. */
import { expect, it } from 'vitest';
import { MAP_SPACE } from '../../../../packages/server/src/cluster/placement/map-space.js';
import { grant, PATIENT, put, type Device, type Site } from '../site.js';

async function pagesOf(device: Device, pattern: string, limit = 100): Promise<(readonly string[])[]> {
  const pages: (readonly string[])[] = [];
  let after: string | undefined;
  do {
    const page = await device.spaces(pattern, { after, limit, timeoutMs: PATIENT.timeout });
    pages.push(page.names);
    after = page.next;
  } while (after !== undefined);
  return pages;
}

export function listing(site: Site): void {
  it('lists in pages the spaces that token and rule let a user read, without deleted ones', async () => {
    const stem = site.own('list');
    const frames: string[] = [];
    const sites = ['A', 'b', 'c', 'hidden', 'z'].map((name) => `{${stem}.${name}}`);
    const [note, letter] = [`${stem}/note`, `${stem}/hidden-letter`];
    const boss = await site.device('boss');
    await Promise.all([note, letter, ...sites.map((name) => `${name}/may`)].map((name) => put(boss, name, 'card')));
    await Promise.all(sites.map((name) => grant(boss, name, site.own('ann'), name.includes('hidden') ? 'w' : 'r')));
    const ann = await site.device('ann', {
      rights: { '{*': 'ask', [note]: 'r', [letter]: 'w', [`${stem}/empty`]: 'rw' },
      onFrame: (frame) => void frames.push(frame),
    });
    const readable = sites.filter((name) => !name.includes('hidden')).flatMap((name) => [name, `${name}/may`]);
    expect(await pagesOf(ann, `{${stem}.*`, 3)).toEqual([0, 3, 6].map((at) => readable.slice(at, at + 3)));
    expect((await pagesOf(ann, '*')).flat()).toEqual([note, ...readable]);
    expect(frames.join()).not.toContain('hidden');

    // The command would also wait until the disks are purged.
    expect((await site.request(`/cluster/space/delete?name=${note}`, 0, 'POST')).status).toBe(200);
    expect(await pagesOf(boss, `${stem}/*`)).toEqual([[letter]]);
    await put(await site.device('clerk'), note, 'again');
    expect(await pagesOf(boss, `${stem}/*`)).toEqual([[letter, note]]);
    expect(await pagesOf(boss, MAP_SPACE)).toEqual([[]]);
  });
}
