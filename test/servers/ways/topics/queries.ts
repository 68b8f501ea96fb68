/** Named queries, through every node. */
import { expect, it } from 'vitest';
import { fetchQuery, openQuery } from '@oxbow/sdk/queries';
import { grant, PATIENT, put, type Site } from '../site.js';

export function queries(site: Site): void {
  it('follow commits, rights, a deletion and a restart in spaces that are not open', async () => {
    const boss = await site.device('boss');
    const ann = await site.device('ann', { rights: { '{*': 'ask' }, urls: site.nodes.urls.slice(-1) });
    const roots = Array.from({ length: 6 }, (_, at) => `{${site.own(`asked${at}`)}}`);
    const spaces = roots.map((root) => `${root}/may`);
    const give = (at: number, right: string) => grant(boss, roots[at] ?? '', ann.user ?? '', right);
    await Promise.all(spaces.flatMap((space, at) => [give(at, 'r'), put(boss, space, 'card', `${at}`)]));
    expect((await fetchQuery(ann, 'titles', { spaces, timeoutMs: PATIENT.timeout })).value).toEqual([...'012345']);

    const live = openQuery(ann, 'titles', { spaces });
    const shows = (titles: string, missing: unknown[] = []) =>
      expect.poll(() => live.get(), PATIENT).toMatchObject({ value: [...titles], missing });
    await shows('012345');
    await Promise.all([put(boss, spaces[0] ?? '', 'card', 'a'), give(1, 'w')]);
    expect((await site.request(`/cluster/space/delete?name=${spaces[2]}`, 0, 'POST')).status).toBe(200);
    await shows('a345', [spaces[1]]);

    await site.nodes.signal(0, 'SIGKILL');
    await site.resume();
    await Promise.all([put(boss, spaces[3] ?? '', 'card', 'b'), give(1, 'rw')]);
    await shows('a1b45');
    expect(await ann.stored()).toEqual([]);
  });
}
