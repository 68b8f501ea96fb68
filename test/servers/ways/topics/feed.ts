import { feed } from '@oxbow/sdk/backend';
import { expect, it } from 'vitest';
import { endsOf, PATIENT, put, type Site } from '../site.js';

export function changeFeed(site: Site): void {
  it('a feed keeps a copy of many spaces, with updates over several and a deleted one', async () => {
    const stem = site.own('fed');
    const spaces = Array.from({ length: 8 }, (_, n) => `${stem}/${n}`);
    const [first = '', ...others] = spaces;
    const ann = await site.device('ann');
    await Promise.all(spaces.map((space) => put(ann, space, 'card', 'old')));
    const copy = new Map<string, string | undefined>();
    const titles = () => spaces.map((space) => copy.get(space));
    const end = new AbortController();
    const backend = await site.device('backend', { rights: { [`${stem}/*`]: 'r', 'feeds/*': 'all' } });
    const running = feed(backend, { name: stem, spaces: '*', signal: end.signal }, (change) => {
      const last = (change.kind === 'rows' ? change.rows : change.commits.flatMap(({ writes }) => writes)).at(-1);
      copy.set(change.space, last?.table === 'card' ? last.row?.title : undefined);
    });
    await expect.poll(titles, PATIENT).toEqual(spaces.map(() => 'old'));
    const { mutate } = await ann.open(first);
    await endsOf(others.map((to) => mutate.send({ to, id: 'card', title: 'new' })));
    expect((await site.request(`/cluster/space/delete?name=${first}`, 0, 'POST')).status).toBe(200);
    await expect.poll(titles, PATIENT).toEqual([undefined, ...others.map(() => 'new')]);
    expect(copy.size).toBe(spaces.length);
    end.abort();
    await running;
  });
}
