/** `keepOffline`. In the cards app, a card of a site has a user as id and the right as title. */
import { keepOffline } from '@oxbow/sdk/offline';
import { expect, it } from 'vitest';
import { grant, PATIENT, put, type Site } from '../site.js';

export function offline(site: Site): void {
  it('follows commits and rights of several lists with one watch, and tells nothing else', async () => {
    const siteOf = (name: string): string => `{${site.own('kept')}.${name}}`;
    const pageOf = (name: string): string => `${siteOf(name)}/page`;
    const names = ['changed', 'lost', 'erased', 'won', 'hidden'];
    const boss = await site.device('boss');
    const give = (name: string, right: string) => grant(boss, siteOf(name), site.own('ann'), right);
    await Promise.all([...names, 'unlisted'].map((name) => put(boss, pageOf(name), 'first')));
    await Promise.all(['changed', 'lost', 'erased', 'unlisted'].map((name) => give(name, 'r')));
    const watches = new Set<number>();
    const told: string[] = [];
    const ann = await site.device('ann', {
      rights: { '{*': 'ask' },
      onFrame: (frame) => {
        if (!frame.startsWith('{"kind":"heads"')) return;
        const { id, heads = [] } = JSON.parse(frame) as { id: number; heads?: [string, number][] };
        watches.add(id);
        told.push(...heads.map(([space, csn]) => `${space} ${csn}`));
      },
    });
    const kept = keepOffline(ann, names.map(pageOf));
    const states = () => names.map((name) => kept.stateOf(pageOf(name)));
    await Promise.all([kept.whenCurrent(), keepOffline(ann, [siteOf('changed')]).whenCurrent()]);
    expect(states()).toEqual(['current', 'current', 'current', 'refused', 'refused']);

    told.length = 0;
    await Promise.all(['changed', 'hidden', 'unlisted'].map((name) => put(boss, pageOf(name), 'second')));
    await Promise.all([give('lost', 'w'), give('won', 'r')]);
    await put(boss, pageOf('lost'), 'second');
    const erasure = `/cluster/space/delete?name=${encodeURIComponent(siteOf('erased'))}`;
    expect((await site.request(erasure, 0, 'POST')).status).toBe(200);
    await expect.poll(states, PATIENT).toEqual(['current', 'refused', 'refused', 'current', 'refused']);
    await kept.whenCurrent();
    expect(await ann.stored()).toEqual([siteOf('changed'), pageOf('changed'), pageOf('won')]);
    expect(told.sort()).toEqual(Object.entries({ changed: 2, erased: 0, lost: 0, won: 1 })
      .map(([name, csn]) => `${pageOf(name)} ${csn}`));
    expect(watches.size).toBe(1);
  });
}
